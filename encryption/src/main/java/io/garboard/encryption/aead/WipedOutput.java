package io.garboard.encryption.aead;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/** A buffer for secrets. It must be made large enough never to grow: an outgrown array is not wiped. */
public final class WipedOutput extends ByteArrayOutputStream {

    public WipedOutput(int capacityBytes) {
        super(capacityBytes);
    }

    /** Wipes the buffer, and returns a copy of its former contents, which the caller must wipe. */
    public byte[] takeAll() {
        byte[] all = toByteArray();
        Arrays.fill(buf, (byte) 0);
        return all;
    }
}
