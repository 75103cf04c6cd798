package io.garboard.kubernetes;

import com.google.protobuf.ByteString;
import java.util.Base64;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.StreamDataWriter;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.NonPrintableStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.representer.StandardRepresenter;

/** Writes YAML in kubectl's style, truncated to a readable length. */
final class YamlText implements StreamDataWriter {
    private static final int MAX_CHARS = 256 << 10;

    /** The most values worth decoding. Each takes at least two characters of YAML, so more would be cut off. */
    static final int MAX_VALUES = MAX_CHARS / 2;

    private static final DumpSettings SETTINGS = DumpSettings.builder()
            .setDefaultFlowStyle(FlowStyle.BLOCK)
            .setNonPrintableStyle(NonPrintableStyle.ESCAPE)
            .setSplitLines(false)
            .build();

    private final StringBuilder text = new StringBuilder();
    private boolean cut;

    private YamlText() {}

    static String of(Map<String, @Nullable Object> fields) {
        YamlText yaml = new YamlText();
        new Dump(SETTINGS, new Representer()).dump(fields, yaml);
        return yaml.toString();
    }

    static String bounded(String text) {
        YamlText bounded = new YamlText();
        bounded.write(text);
        return bounded.toString();
    }

    @Override
    public void write(String part) {
        write(part, 0, part.length());
    }

    @Override
    public void write(String part, int offset, int length) {
        int taken = Math.min(length, MAX_CHARS - text.length());
        text.append(part, offset, offset + taken);
        cut |= taken < length;
    }

    @Override
    public String toString() {
        return cut ? text + "\n# The rest is left out: this is longer than 256 KiB.\n" : text.toString();
    }

    private static final class Representer extends StandardRepresenter {
        /** Matches strings that need quotes, because kubectl's YAML 1.1 parser would read them as another type. */
        private static final Pattern AMBIGUOUS = Pattern.compile(
                "|~|null|true|false|y|yes|n|no|on|off|=|<<|[-+]?\\.(inf|nan)|0[box][0-9a-f_]+"
                        + "|[-+]?\\.?[0-9][0-9_]*(\\.[0-9_]*)?(e[-+]?[0-9]+)?|[-+]?[0-9]+(:[0-9]{1,2}){1,9}"
                        + "|[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}([t ].*)?",
                Pattern.CASE_INSENSITIVE);

        Representer() {
            super(SETTINGS);
            representers.put(String.class, value -> representScalar(Tag.STR, (String) value, style((String) value)));
            parentClassRepresenters.put(
                    ByteString.class,
                    value -> representScalar(
                            Tag.STR, Base64.getEncoder().encodeToString(((ByteString) value).toByteArray())));
        }

        private static ScalarStyle style(String value) {
            if (AMBIGUOUS.matcher(value).matches()) {
                return ScalarStyle.DOUBLE_QUOTED;
            }
            return value.indexOf('\n') >= 0 ? ScalarStyle.LITERAL : ScalarStyle.PLAIN;
        }
    }
}
