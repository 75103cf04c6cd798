package io.garboard.undelete.names;

import com.google.protobuf.ByteString;

/** Commands that users paste into a shell. */
public final class ShellText {

    private ShellText() {}

    /** Returns the command for one object or key. It names the control plane, so that it never acts on another. */
    public static String undelete(Registry registry, ByteString key, boolean byName) {
        String name = byName && registry.directoryOf(key) != null
                ? quoted(registry.name(key))
                : "--key=" + quoted(KeyText.of(key));
        return "garboard undelete " + name + " --etcd-prefix " + quoted(registry.etcdPrefix());
    }

    /** Quotes a word if it needs that. Object names are untrusted input. */
    public static String quoted(String word) {
        return word.matches("[\\w./:-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
