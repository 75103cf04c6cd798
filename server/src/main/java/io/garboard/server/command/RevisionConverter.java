package io.garboard.server.command;

import io.garboard.config.Revisions;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a revision argument with the same syntax as the server's settings. */
final class RevisionConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
        return Revisions.parse(text)
                .orElseThrow(
                        () -> new TypeConversionException("'" + text + "' (expected: " + Revisions.EXPECTED + ")"));
    }
}
