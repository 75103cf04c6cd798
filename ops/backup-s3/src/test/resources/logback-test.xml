<configuration>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{30} %msg%n%ex{5}</pattern>
    </encoder>
  </appender>
  <root level="OFF">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>
