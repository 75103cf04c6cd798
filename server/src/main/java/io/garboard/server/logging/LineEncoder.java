package io.garboard.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.garboard.config.Printable;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.event.KeyValuePair;

/** Encodes a log event with etcd's level names and time format. Subclasses define the layout of the line. */
abstract class LineEncoder extends EncoderBase<ILoggingEvent> {

    private static final int INITIAL_LINE_LENGTH = 256;
    private static final JsonFactory JSON = new JsonFactory();
    private static final byte[] NOTHING = {};
    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSXX").withZone(ZoneOffset.UTC);

    /** Appends the formatted event, without the final newline. */
    abstract void line(StringBuilder out, ILoggingEvent event);

    @Override
    public byte[] encode(ILoggingEvent event) {
        StringBuilder out = new StringBuilder(INITIAL_LINE_LENGTH);
        line(out, event);
        return out.append('\n').toString().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] headerBytes() {
        return NOTHING;
    }

    @Override
    public byte[] footerBytes() {
        return NOTHING;
    }

    /** The time of the event as etcd writes it: microseconds, UTC. */
    static String timestamp(ILoggingEvent event) {
        Instant instant = event.getInstant();
        return TIMESTAMP.format(instant != null ? instant : Instant.ofEpochMilli(event.getTimeStamp()));
    }

    /** Returns etcd's name for the event's level. etcd has no trace level, so trace becomes debug. */
    static String level(ILoggingEvent event) {
        return switch (event.getLevel().toInt()) {
            case Level.TRACE_INT, Level.DEBUG_INT -> "debug";
            case Level.INFO_INT -> "info";
            case Level.WARN_INT -> "warn";
            default -> "error";
        };
    }

    /**
     * Returns the logger's package and class, for the field in which etcd shows package and file. There is no line
     * number, because walking the stack is too expensive.
     */
    static String caller(ILoggingEvent event) {
        String name = event.getLoggerName();
        int last = name.lastIndexOf('.');
        int previous = name.lastIndexOf('.', last - 1);
        return last < 0 ? name : name.substring(previous + 1, last) + '/' + name.substring(last + 1);
    }

    /** The stack trace of the event's exception, or an empty text. */
    static String stackTrace(ILoggingEvent event) {
        IThrowableProxy thrown = event.getThrowableProxy();
        // Logback writes a missing message as "null".
        return thrown == null
                ? ""
                : ThrowableProxyUtil.asString(thrown).replaceAll("(?m)(?<=Exception|Error): null$", "");
    }

    /**
     * Writes etcd's JSON format: {@code {"level":"info","ts":"…","caller":"package/Class","msg":"…"}}, followed by the
     * event's key-value pairs, the MDC, and, for an exception, {@code error} and {@code stacktrace}.
     */
    static final class Json extends LineEncoder {

        @Override
        void line(StringBuilder out, ILoggingEvent event) {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("level", level(event));
            fields.put("ts", timestamp(event));
            fields.put("caller", caller(event));
            fields.put("msg", event.getFormattedMessage());
            pairs(event).forEach(fields::putIfAbsent);
            IThrowableProxy thrown = event.getThrowableProxy();
            if (thrown != null) {
                String message = thrown.getMessage();
                fields.put("error", message != null ? message : thrown.getClassName());
                fields.put("stacktrace", stackTrace(event));
            }
            out.append(json(fields));
        }
    }

    /** Writes etcd's console format, tab-separated: time, level, caller, message, and the other fields as JSON. */
    static final class Console extends LineEncoder {

        @Override
        void line(StringBuilder out, ILoggingEvent event) {
            out.append(timestamp(event))
                    .append('\t')
                    .append(level(event))
                    .append('\t')
                    .append(caller(event))
                    .append('\t')
                    .append(Printable.escape(String.valueOf(event.getFormattedMessage())));
            Map<String, Object> pairs = pairs(event);
            if (!pairs.isEmpty()) {
                out.append('\t').append(json(pairs));
            }
            // Indent the stack trace, so that a newline in an exception's message cannot forge a log entry.
            stackTrace(event)
                    .lines()
                    .forEach(line -> out.append("\n\t").append(Printable.escape(line.replace("\t", "    "))));
        }
    }

    /** Returns the event's key-value pairs, and then its MDC. */
    static Map<String, Object> pairs(ILoggingEvent event) {
        Map<String, Object> fields = new LinkedHashMap<>();
        List<KeyValuePair> pairs = event.getKeyValuePairs();
        if (pairs != null) {
            pairs.forEach(pair -> fields.put(pair.key, pair.value));
        }
        fields.putAll(event.getMDCPropertyMap());
        return fields;
    }

    /** Returns a JSON object that is safe on a terminal. Any value but an integer or a boolean becomes a string. */
    static String json(Map<String, Object> fields) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            json.writeStartObject();
            for (Map.Entry<String, Object> field : fields.entrySet()) {
                Object value = field.getValue();
                boolean isBare = value instanceof Boolean || value instanceof Integer || value instanceof Long;
                json.writeObjectField(field.getKey(), isBare ? value : String.valueOf(value));
            }
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Printable.escape(text.toString());
    }
}
