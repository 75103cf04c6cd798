package io.garboard.undelete.history;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;

/** An unlinked temporary file, encrypted with a key that exists only in memory. Used by one thread at a time. */
public final class ScratchFile implements Closeable {
    private static final int BLOCK_BYTES = 16;

    /** The chunk size for cipher calls. It is small, as the JVM uses AES intrinsics only after thousands of calls. */
    private static final int CALL_BYTES = 512;

    private final FileChannel file;
    private final SecretKey key;
    private final Cipher writing;
    private final Cipher reading;
    private final Path directory;
    private byte[] buffer = new byte[0];
    private long size;

    public ScratchFile(Path directory) {
        this.directory = directory;
        try {
            key = KeyGenerator.getInstance("AES").generateKey();
            writing = Cipher.getInstance("AES/CTR/NoPadding");
            reading = Cipher.getInstance("AES/CTR/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
        seek(writing, 0);
        try {
            file = FileChannel.open(
                    Files.createTempFile(directory, "garboard-", ".tmp"),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        } catch (IOException e) {
            throw unwritable(directory, e);
        }
    }

    private static UncheckedIOException unwritable(Path directory, IOException e) {
        return new UncheckedIOException(
                "cannot write a temporary file in " + directory + " (" + e + "): choose another --temp-dir", e);
    }

    public long size() {
        return size;
    }

    public void append(byte[] bytes) {
        int length = bytes.length;
        ByteBuffer encrypted = ByteBuffer.wrap(crypt(writing, bytes, length), 0, length);
        try {
            while (encrypted.hasRemaining()) {
                size += file.write(encrypted, size);
            }
        } catch (IOException e) {
            throw unwritable(directory, e);
        }
    }

    /** Fills {@code target} as far as the file goes, and returns the number of bytes; -1 at its end. */
    public int read(ByteBuffer target, long position) throws IOException {
        if (position >= size) {
            return -1;
        }
        int skipped = (int) (position % BLOCK_BYTES);
        int length = (int) Math.min(target.remaining(), size - position);
        ByteBuffer encrypted = ByteBuffer.allocate(skipped + length);
        while (encrypted.hasRemaining()) {
            if (file.read(encrypted, position - skipped + encrypted.position()) < 0) {
                throw new EOFException("a temporary file in " + directory + " was truncated");
            }
        }
        seek(reading, position / BLOCK_BYTES);
        target.put(crypt(reading, encrypted.array(), skipped + length), skipped, length);
        return length;
    }

    private void seek(Cipher cipher, long block) {
        try {
            byte[] counter =
                    ByteBuffer.allocate(BLOCK_BYTES).putLong(Long.BYTES, block).array();
            cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(counter));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private byte[] crypt(Cipher cipher, byte[] input, int length) {
        if (buffer.length < length) {
            buffer = new byte[length];
        }
        try {
            for (int at = 0; at < length; at += CALL_BYTES) {
                cipher.update(input, at, Math.min(CALL_BYTES, length - at), buffer, at);
            }
            return buffer;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
