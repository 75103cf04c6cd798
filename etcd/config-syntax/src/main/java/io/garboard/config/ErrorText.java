package io.garboard.config;

import java.io.EOFException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Objects;
import java.util.regex.Pattern;

/** Formats an exception as one line for an operator, without class names. */
public final class ErrorText {
    private static final Pattern CLASS_NAME = Pattern.compile("\\b(?:[a-z]\\w*\\.){2,}[\\w$]*(?:Exception|Error): ");

    private static final Pattern QUOTED_OR_BREAK = Pattern.compile("'[^']*'|\\R\\s*");

    private ErrorText() {}

    public static String of(Throwable failure) {
        String text = CLASS_NAME.matcher(describe(failure)).replaceAll("");
        // Libraries and servers break longer messages into lines. A quoted value is the user's, and keeps its breaks.
        return Printable.escape(QUOTED_OR_BREAK
                .matcher(text.strip())
                .replaceAll(found -> found.group().startsWith("'") ? "$0" : " "));
    }

    private static String describe(Throwable failure) {
        if (failure instanceof FileSystemException file && file.getReason() == null) {
            return file.getMessage() + ": " + reason(file);
        }
        if (failure instanceof CharacterCodingException) {
            return "not UTF-8 text; check that it is the right file";
        }
        String text = Objects.requireNonNullElse(
                failure.getMessage(), failure instanceof EOFException ? "unexpected end of file" : "no details");
        // A message may embed a cause's toString(), whose class name is the only explanation. Put that into words.
        for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
            text = text.replace(cause.toString(), describe(cause));
        }
        return text;
    }

    /** Returns the cause without the path, for a message that names the file itself. */
    public static String reason(FileSystemException failure) {
        if (failure.getReason() != null) {
            return failure.getReason();
        } else if (failure instanceof NoSuchFileException) {
            return "no such file or directory; check the path";
        } else if (failure instanceof AccessDeniedException) {
            return "permission denied; check the owner and mode";
        } else if (failure instanceof FileAlreadyExistsException || failure instanceof DirectoryNotEmptyException) {
            return "already exists; choose another path";
        }
        return failure instanceof NotDirectoryException ? "not a directory; check the path" : "I/O error";
    }
}
