/**
 * Automatic backups: periodic full backups, and change files every few seconds, in a store of write-once files.
 *
 * <p>Each file is a gzipped snapshot in etcd's format ({@code io.garboard.core.backup}). File names are described in
 * docs/backup-restore.md, and timelines in ADR 0023.
 *
 * <p>Writing starts at {@link io.garboard.backup.BackupTask}. Reading goes from {@link io.garboard.backup.Catalog}
 * through {@link io.garboard.backup.RestorePlan} to {@link io.garboard.backup.ChainReader}.
 */
@NullMarked
package io.garboard.backup;

import org.jspecify.annotations.NullMarked;
