package io.garboard.bench.workload;

import io.garboard.bench.load.LoadResult;

/**
 * The results of one run of a workload, or of one part of it. A figure that is unknown or does not apply is NaN.
 *
 * @param part the name of the workload's part; empty for the whole
 * @param serverCpuSecondsPer100k the CPU time of all members per 100,000 operations
 * @param clientCpuSecondsPer100k the benchmark's own CPU time per 100,000 operations
 * @param peakResidentBytes the highest resident memory of any member since its start
 * @param diskBytesPerByte bytes that the members wrote to disk per byte of values put
 * @param readyMillis the time from launching the members until each has responded
 */
public record Figures(
        String part,
        LoadResult load,
        double serverCpuSecondsPer100k,
        double clientCpuSecondsPer100k,
        double peakResidentBytes,
        double diskBytesPerByte,
        double readyMillis) {

    public double operationsPerSecond() {
        return load.operationsPerSecond();
    }

    public double p50Millis() {
        return load.p50Millis();
    }

    public double p99Millis() {
        return load.p99Millis();
    }

    public double p999Millis() {
        return load.p999Millis();
    }
}
