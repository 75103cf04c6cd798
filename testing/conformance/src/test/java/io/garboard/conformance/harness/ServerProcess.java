package io.garboard.conformance.harness;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.RangeRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server as a child process: free loopback ports, a data directory of its own below a temporary directory, its output
 * in a log file there. {@link #start} returns once it answers a linearizable read. It can be killed and started again
 * on the same data and ports. Not thread-safe. {@link #close} kills the child and deletes everything.
 */
public final class ServerProcess implements AutoCloseable {
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(4);
    private static final long END_TIMEOUT_SECONDS = 180;
    /** Flags that are for a proxy; others are for the etcd behind it. */
    private static final List<String> FOR_PROXY = List.of("--encryption-config", "--cors", "--host-whitelist");

    private ServerKind kind;
    private boolean namesBackend = true;
    private @Nullable Path release;
    private final ProcessLimits limits;
    private final List<String> moreClientUrls;
    private final List<String> extraFlags;
    private final Path home;
    private final Map<String, String> environment = new HashMap<>();
    /** What a proxy is in front of; null for all others. */
    private final @Nullable ServerProcess upstream;
    /** Whether that lives, dies and restarts with the proxy. */
    private final boolean ownsUpstream;

    private ClusterSeat seat;
    private @Nullable Process process;
    private String host = "127.0.0.1";
    private List<String> wrapper = List.of();
    private Supplier<EtcdClient> connector = () -> new EtcdClient(host, clientPort());

    private ServerProcess(
            ServerKind kind,
            ProcessLimits limits,
            ClusterSeat seat,
            List<String> moreClientUrls,
            List<String> extraFlags)
            throws IOException {
        this.kind = kind;
        this.limits = limits;
        this.seat = seat;
        this.moreClientUrls = moreClientUrls;
        home = Files.createTempDirectory("conformance-");
        if (kind == ServerKind.PROXY) {
            this.extraFlags = extraFlags.stream()
                    .filter(flag -> FOR_PROXY.stream().anyMatch(flag::startsWith))
                    .toList();
            List<String> others = new ArrayList<>(extraFlags);
            others.removeAll(this.extraFlags);
            // Its address is the proxy's for everybody.
            others.addAll(List.of("--advertise-client-urls", endpoint()));
            upstream = prepare(ServerKind.ETCD, others.toArray(String[]::new));
            ownsUpstream = true;
        } else {
            this.extraFlags = extraFlags;
            upstream = null;
            ownsUpstream = false;
        }
    }

    /** One of several proxies in front of a server that is there already. */
    private ServerProcess(ServerProcess upstream, String name, List<String> moreClientUrls, List<String> extraFlags)
            throws IOException {
        this.kind = ServerKind.PROXY;
        this.limits = ProcessLimits.ofHeap(512);
        this.seat = ClusterSeat.alone().named(name);
        this.moreClientUrls = moreClientUrls;
        this.extraFlags = extraFlags;
        this.home = Files.createTempDirectory("conformance-");
        this.upstream = upstream;
        this.ownsUpstream = false;
    }

    /** Starts a proxy in front of {@code upstream}, beside others, and waits until it serves. */
    public static ServerProcess launchInFrontOf(
            ServerProcess upstream, String name, List<String> moreClientUrls, String... extraFlags) throws IOException {
        return launch(new ServerProcess(upstream, name, moreClientUrls, List.of(extraFlags)));
    }

    /** A member of a cluster, not started yet. */
    static ServerProcess member(
            ServerKind kind,
            ProcessLimits limits,
            ClusterSeat seat,
            List<String> moreClientUrls,
            List<String> extraFlags)
            throws IOException {
        return new ServerProcess(kind, limits, seat, moreClientUrls, extraFlags);
    }

    /** A server that has not been started yet: its data directory can be made before. */
    public static ServerProcess prepare(ServerKind kind, String... extraFlags) throws IOException {
        return new ServerProcess(kind, ProcessLimits.ofHeap(512), ClusterSeat.alone(), List.of(), List.of(extraFlags));
    }

    /** The same for one that may take no more than this. */
    public static ServerProcess prepare(
            ServerKind kind, ProcessLimits limits, List<String> moreClientUrls, String... extraFlags)
            throws IOException {
        return new ServerProcess(kind, limits, ClusterSeat.alone(), moreClientUrls, List.of(extraFlags));
    }

    /** Starts a server and waits until it serves. */
    public static ServerProcess launch(ServerKind kind, String... extraFlags) throws IOException {
        return launch(kind, List.of(), extraFlags);
    }

    /** Starts a server that also listens on these addresses, and waits until it serves on its own. */
    public static ServerProcess launch(ServerKind kind, List<String> moreClientUrls, String... extraFlags)
            throws IOException {
        return launch(kind, ProcessLimits.ofHeap(512), moreClientUrls, extraFlags);
    }

    /** Starts a server that may take no more than this, and waits until it serves. */
    public static ServerProcess launch(
            ServerKind kind, ProcessLimits limits, List<String> moreClientUrls, String... extraFlags)
            throws IOException {
        return launch(prepare(kind, limits, moreClientUrls, extraFlags));
    }

    /** Starts a server with little memory, and waits until it serves. */
    public static ServerProcess launchSmall(ServerKind kind, String... extraFlags) throws IOException {
        return launch(kind, ProcessLimits.ofHeap(192), List.of(), extraFlags);
    }

    private static ServerProcess launch(ServerProcess server) throws IOException {
        try {
            server.start();
        } catch (IOException | RuntimeException | Error e) {
            server.close();
            throw e;
        }
        return server;
    }

    public ServerKind kind() {
        return kind;
    }

    public int clientPort() {
        return seat.clientPort();
    }

    public String name() {
        return seat.name();
    }

    /** Where it listens for the other members. */
    public int peerPort() {
        return seat.peerPort();
    }

    /** Where the other members reach it. */
    public String peerUrl() {
        return seat.peerUrl();
    }

    public String endpoint() {
        return "http://" + host + ":" + seat.clientPort();
    }

    /** Makes later starts run in a network namespace, and serve clients at that namespace's address. */
    public void moveTo(String namespace, String address) {
        wrapper = List.of("ip", "netns", "exec", namespace);
        host = address;
    }

    /** Further addresses that it listens on for clients. */
    public List<String> moreClientUrls() {
        return moreClientUrls;
    }

    public Path dataDirectory() {
        return home.resolve("data");
    }

    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** Waits until it ends by itself, and tells its exit code. */
    public int awaitEnd() {
        Await.until(
                READY_TIMEOUT,
                () -> kind + " does not end\n" + logTail(),
                () -> !running().isAlive());
        Children.remove(running());
        return running().exitValue();
    }

    public long pid() {
        return running().pid();
    }

    public ProcessHandle handle() {
        return running().toHandle();
    }

    /** SIGSTOP: the process stands still, with all its connections open. */
    public void pause() {
        signal("STOP");
    }

    /** SIGCONT: it goes on as if nothing had been. */
    public void unpause() {
        signal("CONT");
    }

    private void signal(String name) {
        try {
            int code = new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid())
                    .inheritIO()
                    .start()
                    .waitFor();
            if (code != 0) {
                throw new IllegalStateException("kill -" + name + " ended with " + code);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    public EtcdClient connect() {
        return connector.get();
    }

    /** Changes how {@link #connect} and the checks of readiness reach it, such as over TLS as a user. */
    public void connectWith(Supplier<EtcdClient> other) {
        connector = other;
    }

    /** Starts (again) on the same data and ports, and waits until it serves. */
    public void start() throws IOException {
        startWithoutWaiting();
        awaitReady();
    }

    /**
     * Starts (again) and returns as soon as there is a process.
     *
     * @param moreFlags for this start alone
     */
    public void startWithoutWaiting(String... moreFlags) throws IOException {
        List<String> command = new ArrayList<>(kind.command(limits, release));
        if (!namesBackend) {
            command.subList(command.indexOf("--backend"), command.size()).clear();
        }
        String listen = String.join(
                ",",
                Stream.concat(Stream.of(endpoint()), moreClientUrls.stream()).toList());
        command.addAll(List.of("--listen-client-urls", listen));
        if (upstream == null) {
            command.addAll(List.of("--data-dir", dataDirectory().toString(), "--advertise-client-urls", endpoint()));
            command.addAll(seat.flags());
        } else {
            if (ownsUpstream) {
                upstream.startWithoutWaiting();
            }
            command.addAll(List.of("--upstream", upstream.endpoint(), "--name", seat.name()));
        }
        command.addAll(extraFlags);
        command.addAll(List.of(moreFlags));
        if (command.stream().anyMatch(flag -> flag.startsWith("--cluster-file="))) {
            int list = command.indexOf("--initial-cluster");
            command.subList(list, list + 2).clear();
        }
        ProcessBuilder builder = new ProcessBuilder(Stream.concat(wrapper.stream(), limits.applyTo(command).stream())
                        .toList())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile().toFile()));
        builder.environment().putAll(environment);
        process = builder.start();
        Children.add(process);
    }

    /** From the next start on it is this kind of server, on the same data and ports; null for Garboard without --backend. */
    public void become(@Nullable ServerKind next) {
        kind = next == null ? ServerKind.GARBOARD_LMDB : next;
        namesBackend = next != null;
    }

    /** Runs this jar from the next start on; null for this build's. */
    public void release(@Nullable Path jar) {
        release = jar;
    }

    /** Sets these environment variables from the next start on. */
    public void environment(Map<String, String> variables) {
        environment.putAll(variables);
    }

    /** From the next start on it is told that it joins a cluster of these, {@code NAME=URL,…}, itself among them. */
    public void joins(String initialCluster) {
        seat = seat.joining(initialCluster);
    }

    /** What a new disk has. */
    public void deleteData() throws IOException {
        Directories.delete(dataDirectory());
    }

    /** SIGTERM, and waits for the end. */
    public void stop() {
        end(running()::destroy);
    }

    /** SIGTERM, and SIGKILL after the grace period, as the kubelet does. */
    public void stopOrKill(Duration grace) throws InterruptedException {
        running().destroy();
        if (!running().waitFor(grace.toMillis(), TimeUnit.MILLISECONDS)) {
            System.out.println(name() + " is killed, since it has not stopped within " + grace);
        }
        end(running()::destroyForcibly);
    }

    /** SIGTERM; {@link #awaitEnd} waits for the end. */
    public void stopWithoutWaiting() {
        running().destroy();
    }

    /** SIGKILL, and waits for the end. */
    public void kill() {
        end(running()::destroyForcibly);
    }

    /** How much it has printed since its first start. */
    public long logBytes() throws IOException {
        return Files.size(logFile());
    }

    public String log() {
        try {
            return Files.exists(logFile()) ? Files.readString(logFile(), StandardCharsets.UTF_8) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Empty while the server runs; after its death its exit code and the end of its log. */
    public String epitaph() {
        return running().isAlive() ? "" : kind + " ended with " + running().exitValue() + "\n" + logTail() + "\n";
    }

    /** Resident memory that is no file's, from /proc, in bytes: what a memory-mapped engine reads does not count. */
    public long anonymousBytes() throws IOException {
        try (Stream<String> lines = Files.lines(Path.of("/proc", Long.toString(pid()), "status"))) {
            String line = lines.filter(text -> text.startsWith("RssAnon:"))
                    .findFirst()
                    .orElseThrow();
            return Long.parseLong(line.replaceAll("[^0-9]", "")) << 10;
        }
    }

    @Override
    public void close() {
        if (isRunning()) {
            kill();
        }
        if (upstream != null && ownsUpstream) {
            upstream.close();
        }
        try {
            Directories.delete(home);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until it serves linearizable reads, which takes a majority. */
    public void awaitReady() {
        Await.until(READY_TIMEOUT, () -> kind + " does not listen\n" + threadsAndLog(), () -> listens() || ended());
        String[] last = {""};
        try (EtcdClient client = connect()) {
            Await.until(READY_TIMEOUT, () -> kind + " is not ready: " + last[0] + "\n" + threadsAndLog(), () -> {
                last[0] = refusalOfARead(client);
                return last[0].isEmpty() || ended();
            });
        }
    }

    /** Empty if it is answered: members of a cluster listen before there is a leader, and leaders change. */
    private static String refusalOfARead(EtcdClient client) {
        RangeRequest read = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("health"))
                .build();
        try {
            var _ = client.kv().withWaitForReady().range(read);
            return "";
        } catch (StatusRuntimeException e) {
            // One that wants to know who asks is there.
            return e.getStatus().getCode() == Status.Code.INVALID_ARGUMENT
                    ? ""
                    : e.getStatus().toString();
        }
    }

    private boolean ended() {
        if (!running().isAlive()) {
            throw new IllegalStateException(kind + " ended with " + running().exitValue() + "\n" + logTail());
        }
        return false;
    }

    private boolean listens() {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, seat.clientPort()), 1_000);
            // The system may choose the very port as the client's own, and then nobody but the client itself is there.
            return socket.getLocalPort() != seat.clientPort() && (!kind.isGarboard() || answersHttp2(socket));
        } catch (IOException _) {
            return false;
        }
    }

    /** A waiting member closes the connection, and a gRPC client would back off for long. */
    private static boolean answersHttp2(Socket socket) throws IOException {
        socket.setSoTimeout(30_000);
        socket.getOutputStream()
                .write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII));
        return socket.getInputStream().read(new byte[1024]) > 0;
    }

    private void end(Runnable signal) {
        if (upstream != null && ownsUpstream && upstream.isRunning()) {
            upstream.kill();
        }
        signal.run();
        try {
            if (!running().waitFor(END_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                running().destroyForcibly().waitFor();
                throw new AssertionError(kind + " did not stop within " + END_TIMEOUT_SECONDS + " s\n" + logTail());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        } finally {
            Children.remove(running());
        }
    }

    private Process running() {
        if (process == null) {
            throw new IllegalStateException("never started");
        }
        return process;
    }

    private Path logFile() {
        return home.resolve("server.log");
    }

    /** What its threads are doing, if it is a JVM that runs, and the end of its output before that. */
    private String threadsAndLog() {
        String before = logTail();
        if (!kind.isGarboard() || !isRunning()) {
            return before;
        }
        signal("QUIT");
        try {
            Await.until(Duration.ofSeconds(60), () -> "no thread dump", () -> log().contains("JNI global refs"));
        } catch (AssertionError e) {
            return before + "\n" + e.getMessage();
        }
        String log = log();
        return before + "\n" + log.substring(log.indexOf("Full thread dump"));
    }

    /** The end of its output. */
    public String logTail() {
        String log = log();
        return log.substring(Math.max(0, log.length() - 3_000));
    }

    /** A port that nobody listens on. */
    public static int somePort() {
        return Ports.next();
    }

    /** The first of three free ports in a row, as a member from {@code garboard init} takes. */
    public static int threePorts() {
        while (true) {
            int port = somePort();
            if (somePort() == port + 1 && somePort() == port + 2) {
                return port;
            }
        }
    }
}
