/**
 * Backups as a part of the server: whole states now and then, and between them the changes every few seconds, in a
 * store of files that are written once.
 *
 * <p>Each file is a state in etcd's format ({@code io.garboard.core.backup}), compressed with gzip. File names are
 * described in docs/backup-restore.md, and timelines in ADR 0023.
 *
 * <p>Writing starts at {@link io.garboard.backup.BackupTask}. Reading goes from {@link io.garboard.backup.Catalog}
 * through {@link io.garboard.backup.RestorePlan} to {@link io.garboard.backup.ChainReader}.
 */
@NullMarked
package io.garboard.backup;

import org.jspecify.annotations.NullMarked;
