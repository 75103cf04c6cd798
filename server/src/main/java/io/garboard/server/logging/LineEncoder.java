package io.garboard.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.garboard.config.Printable;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import org.slf4j.event.KeyValuePair;

/** Encodes a log event with etcd's level names and time format. Subclasses define the layout of the line. */
abstract class LineEncoder extends EncoderBase<ILoggingEvent> {

    private static final int INITIAL_LINE_LENGTH = 256;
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
            out.append('{');
            JsonText.field(out, "level", level(event));
            JsonText.field(out, "ts", timestamp(event));
            JsonText.field(out, "caller", caller(event));
            JsonText.field(out, "msg", event.getFormattedMessage());
            List<KeyValuePair> pairs = event.getKeyValuePairs();
            if (pairs != null) {
                pairs.forEach(pair -> JsonText.field(out, pair.key, pair.value));
            }
            event.getMDCPropertyMap().forEach((key, value) -> JsonText.field(out, key, value));
            IThrowableProxy thrown = event.getThrowableProxy();
            if (thrown != null) {
                String message = thrown.getMessage();
                JsonText.field(out, "error", message != null ? message : thrown.getClassName());
                JsonText.field(out, "stacktrace", stackTrace(event));
            }
            out.append('}');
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
            appendPairs(out, event);
            // Indent the stack trace, so that a newline in an exception's message cannot forge a log entry.
            stackTrace(event).lines().forEach(line -> out.append("\n\t")
                    .append(Printable.escape(line.replace("\t", "    "))));
        }

        private static void appendPairs(StringBuilder out, ILoggingEvent event) {
            StringBuilder object = new StringBuilder("{");
            List<KeyValuePair> pairs = event.getKeyValuePairs();
            if (pairs != null) {
                pairs.forEach(pair -> JsonText.field(object, pair.key, pair.value));
            }
            event.getMDCPropertyMap().forEach((key, value) -> JsonText.field(object, key, value));
            if (object.length() > 1) {
                out.append('\t').append(object).append('}');
            }
        }
    }

    /** A minimal JSON writer, sufficient for the small, flat objects in log lines. */
    private static final class JsonText {

        private JsonText() {}

        /** Appends {@code ,"key":"value"}, without the comma after an opening brace. */
        static void field(StringBuilder out, String key, String value) {
            name(out, key);
            string(out, value);
        }

        /** Appends a JSON field. Integers and booleans are unquoted, and any other value becomes a string. */
        static void field(StringBuilder out, String key, Object value) {
            name(out, key);
            if (value instanceof Boolean || value instanceof Integer || value instanceof Long) {
                out.append(value);
            } else {
                string(out, String.valueOf(value));
            }
        }

        private static void name(StringBuilder out, String key) {
            if (out.charAt(out.length() - 1) != '{') {
                out.append(',');
            }
            string(out, key);
            out.append(':');
        }

        private static void string(StringBuilder out, String text) {
            out.append('"');
            out.append(
                    Printable.escape(new String(JsonStringEncoder.getInstance().quoteAsString(text))));
            out.append('"');
        }
    }
}
