package io.garboard.undelete.names;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Keys as text, with {@code \xNN} for a backslash and for bytes that are not printable, as in the console. */
public final class KeyText {
    private static final Pattern ESCAPE = Pattern.compile("\\\\x(\\p{XDigit}{2})");

    private KeyText() {}

    public static ByteString parse(String text) {
        ByteString key = ByteString.EMPTY;
        int next = 0;
        for (Matcher escape = ESCAPE.matcher(text); escape.find(); next = escape.end()) {
            key = key.concat(ByteString.copyFromUtf8(text.substring(next, escape.start())))
                    .concat(ByteString.fromHex(escape.group(1)));
        }
        return key.concat(ByteString.copyFromUtf8(text.substring(next)));
    }

    public static String of(ByteString key) {
        boolean isText = key.isValidUtf8();
        StringBuilder text = new StringBuilder();
        (isText ? key.toStringUtf8() : key.toString(StandardCharsets.ISO_8859_1))
                .chars()
                .forEach(c -> {
                    if (c < ' ' || c == '\\' || c == 0x7f || (c > 0x7f && !isText)) {
                        text.append("\\x").append(HexFormat.of().toHexDigits((byte) c));
                    } else {
                        text.append((char) c);
                    }
                });
        return text.toString();
    }
}
