/**
 * Keeps Garboard's state in SQLite, in one file that any SQLite tool can open while the member is stopped.
 *
 * <p>{@link io.garboard.backend.sqlite.SqliteStorageProvider} opens a {@link io.garboard.backend.sqlite.SqliteStorage}.
 * {@link io.garboard.backend.sqlite.Database} manages the files and connections, and
 * {@link io.garboard.backend.sqlite.TableRows} defines the SQL schema.
 *
 * <p>SQLite has checksums in its WAL, but not in its data file. A corrupt structure is detected when it is read, but a
 * flipped bit within a value is not.
 */
@NullMarked
package io.garboard.backend.sqlite;

import org.jspecify.annotations.NullMarked;
