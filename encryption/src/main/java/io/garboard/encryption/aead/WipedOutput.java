package io.garboard.encryption.aead;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/** A buffer for secrets. It must be made large enough never to grow: an outgrown array is not wiped. */
public final class WipedOutput extends ByteArrayOutputStream {

    public WipedOutput(int capacityBytes) {
        super(capacityBytes);
    }

    /** The content, for the caller to wipe. Wipes the buffer. */
    public byte[] takeAll() {
        byte[] all = toByteArray();
        Arrays.fill(buf, (byte) 0);
        return all;
    }
}
