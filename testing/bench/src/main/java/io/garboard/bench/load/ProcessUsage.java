package io.garboard.bench.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The cumulative resource usage of one or more processes, read from {@code /proc}.
 *
 * @param cpuSeconds user and system time of all threads
 * @param peakResidentBytes {@code VmHWM}; for several processes, the maximum
 * @param writtenBytes the bytes written to disk
 */
public record ProcessUsage(double cpuSeconds, long peakResidentBytes, long writtenBytes) {

    public static final ProcessUsage NONE = new ProcessUsage(0, 0, 0);

    /** The usage of processes that cannot be observed, such as those of a remote server. */
    public static final ProcessUsage UNKNOWN = new ProcessUsage(Double.NaN, 0, 0);

    private static final double CLOCK_TICKS_PER_SECOND = 100;

    public static ProcessUsage of(long pid) throws IOException {
        return parse(
                Files.readString(Path.of("/proc/" + pid + "/stat")),
                Files.readString(Path.of("/proc/" + pid + "/status")),
                Files.readString(Path.of("/proc/" + pid + "/io")));
    }

    /** Reads the usage of the benchmark's own process. */
    public static ProcessUsage ofClient() throws IOException {
        return of(ProcessHandle.current().pid());
    }

    static ProcessUsage parse(String stat, String status, String io) {
        // Skip the process name, in parentheses, which may contain spaces. utime and stime are fields 14 and 15.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return new ProcessUsage(
                (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / CLOCK_TICKS_PER_SECOND,
                field(status, "VmHWM:") * 1024,
                field(io, "write_bytes:"));
    }

    private static long field(String text, String name) {
        return text.lines()
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(name.length()).replace("kB", "").strip())
                .mapToLong(Long::parseLong)
                .findFirst()
                .orElse(0);
    }

    /** Combines two usages: sums the CPU time and the written bytes, and takes the larger peak memory. */
    public ProcessUsage plus(ProcessUsage other) {
        return new ProcessUsage(
                cpuSeconds + other.cpuSeconds,
                Math.max(peakResidentBytes, other.peakResidentBytes),
                writtenBytes + other.writtenBytes);
    }
}
