package io.garboard.core.auth;

/** Hashes passwords, deliberately slowly to resist guessing. Thread-safe; every method is CPU-intensive. */
public interface PasswordHasher {

    /** Returns the salted bcrypt hash for {@code authpb.User}. The password may have at most 72 UTF-8 bytes. */
    byte[] hash(String password);

    boolean matches(String password, byte[] hash);
}
