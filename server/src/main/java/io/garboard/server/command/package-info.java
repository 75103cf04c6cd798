/**
 * The command-line tools. picocli derives parsing, help, completion and the man page from each declaration. The server
 * parses its own flags, since picocli loads slowly: see {@link io.garboard.server.command.ServerHelp}.
 */
@NullMarked
package io.garboard.server.command;

import org.jspecify.annotations.NullMarked;
