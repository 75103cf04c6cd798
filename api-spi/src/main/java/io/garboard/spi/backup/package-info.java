/**
 * The backup SPI: a store of write-once files. A plug-in implements {@link io.garboard.spi.backup.BackupStoreProvider}
 * and registers it in {@code META-INF/services}.
 */
@NullMarked
package io.garboard.spi.backup;

import org.jspecify.annotations.NullMarked;
