/** Drives the real keyring code of members and proxies by a seed. Start at {@code KeySimulationTest}. */
package io.garboard.simulation.keys;
