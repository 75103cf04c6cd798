package io.garboard.encryption.vault;

import static io.garboard.spi.encryption.KeyServiceException.Kind.REFUSED;
import static io.garboard.spi.encryption.KeyServiceException.Kind.UNAVAILABLE;

import io.garboard.config.TextFiles;
import io.garboard.spi.encryption.KeyServiceException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The source of the Vault token: a file or an environment variable. The file is read for each call, since agents
 * replace it. The token is a String because the HTTP client requires one; it never appears in logs or errors.
 */
record VaultToken(Optional<Path> file, String variable, UnaryOperator<@Nullable String> environment)
        implements VaultClient.Tokens {

    @Override
    public String read() throws KeyServiceException {
        String token = file.isPresent() ? fromFile(file.get()) : environment.apply(variable);
        if (token == null || token.isBlank()) {
            throw new KeyServiceException(REFUSED, "there is no token for Vault: " + source() + " is empty or not set");
        }
        String stripped = token.strip();
        if (!stripped.chars().allMatch(c -> c > ' ' && c < 127)) {
            throw new KeyServiceException(REFUSED, "the content of " + source() + " is not a token");
        }
        return stripped;
    }

    private static String fromFile(Path path) throws KeyServiceException {
        try {
            return TextFiles.read(path);
        } catch (IOException e) {
            throw new KeyServiceException(
                    UNAVAILABLE, "cannot read Vault's token from " + path + ": " + e.getMessage(), e);
        }
    }

    private String source() {
        return file.map(path -> "file " + path).orElse("environment variable " + variable);
    }
}
