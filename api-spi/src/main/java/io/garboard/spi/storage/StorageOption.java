package io.garboard.spi.storage;

/**
 * An option that a backend supports, set by an operator as {@code --backend-option name=value}.
 *
 * @param name the option's name, in lower case with hyphens and the unit last ({@code map-size-bytes})
 * @param defaultValue the default, as an operator would write it
 * @param description one sentence that gives the option's effect, unit and range
 */
public record StorageOption(String name, String defaultValue, String description) {}
