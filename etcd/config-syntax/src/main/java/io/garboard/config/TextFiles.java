package io.garboard.config;

import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.encryption.KeyServiceOption;
import io.garboard.spi.encryption.KeyServiceOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Reads text files as editors and shells save them: UTF-8, or UTF-16 with a byte order mark (BOM). */
public final class TextFiles {

    private TextFiles() {}

    /**
     * Returns the file's content without its byte order mark.
     *
     * @throws IOException if it cannot be read; for common causes the message gives a remedy, but not the file's name
     */
    public static String read(Path file) throws IOException {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
            return skipBom(bytes).newDecoder().decode(bytes).toString();
        } catch (NoSuchFileException e) {
            throw new IOException("no such file; check the path", e);
        } catch (AccessDeniedException e) {
            throw new IOException("permission denied; check its owner and mode", e);
        } catch (CharacterCodingException e) {
            throw new IOException("invalid encoding; save it as UTF-8", e);
        }
    }

    /** Returns the content as UTF-8 without a BOM, and never as a String. The caller must wipe the array. */
    public static byte[] readSecret(Path file) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        CharBuffer chars = skipBom(bytes).decode(bytes);
        ByteBuffer utf8 = ByteBuffer.allocate(3 * chars.length());
        StandardCharsets.UTF_8.newEncoder().encode(chars, utf8, true);
        byte[] content = Arrays.copyOf(utf8.array(), utf8.position());
        Arrays.fill(bytes.array(), (byte) 0);
        Arrays.fill(chars.array(), '\0');
        Arrays.fill(utf8.array(), (byte) 0);
        return content;
    }

    /** Returns the path that a key service option names, or empty if the option is not set. */
    public static Optional<Path> path(KeyServiceOptions options, KeyServiceOption option) throws KeyServiceException {
        try {
            return options.optionalText(option).map(Path::of);
        } catch (InvalidPathException e) {
            throw options.badValue(option, "a path");
        }
    }

    private static Charset skipBom(ByteBuffer bytes) {
        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            ByteBuffer bom = charset.encode("\uFEFF");
            if (bytes.limit() >= bom.limit() && bytes.slice(0, bom.limit()).equals(bom)) {
                bytes.position(bom.limit());
                return charset;
            }
        }
        return StandardCharsets.UTF_8;
    }
}
