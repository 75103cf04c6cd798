package io.garboard.core.witness;

import io.garboard.spi.backup.BackupStore;
import java.util.function.Function;

/**
 * The store that holds a witness's records.
 *
 * @param location says where the store is. It is part of the files' names, so that a member that is pointed at a copy of
 *     the store does not take the copied records for its own
 * @param errorText words a failure of the store for the operator
 */
public record WitnessStore(BackupStore files, String location, Function<Throwable, String> errorText) {}
