package io.garboard.server.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.garboard.client.MemberClient;
import io.garboard.config.ErrorText;
import io.garboard.core.service.MetricNames;
import io.garboard.etcd.rpc.ClusterGrpc;
import io.garboard.etcd.rpc.MemberListResponse;
import io.garboard.proxy.tls.ReloadingTls;
import io.garboard.server.kit.KitCertificates;
import io.garboard.server.kit.KitMember;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/**
 * Asks a kit's members whether they use its TLS files. It reads their metrics on the client port, since a firewall
 * usually keeps an administrator from the peer port.
 */
record LoadedCertificates(Path directory, KitCertificates certificates, List<KitMember> members) {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** A member looks at its files every two seconds. */
    private static final Duration RELOAD = Duration.ofSeconds(5);

    /** Fails unless every member of the cluster is in the kit, and has loaded its files. */
    void require() throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + RELOAD.toNanos();
        Set<String> faults = new LinkedHashSet<>();
        for (KitMember member : members) {
            try (MemberClient client = open(member)) {
                List<String> stale = stale(client, member);
                while (!stale.isEmpty() && System.nanoTime() - deadlineNanos < 0) {
                    Thread.sleep(500);
                    stale = stale(client, member);
                }
                if (!stale.isEmpty()) {
                    faults.add(member.name() + " has not loaded " + String.join(" and ", stale)
                            + ": install the files from " + directory.resolve(member.name()));
                }
                faults.addAll(strangers(client));
            } catch (IOException | ExecutionException e) {
                faults.add(member.name() + " does not respond at " + member.clientUrl() + " ("
                        + ErrorText.of(
                                e instanceof ExecutionException ? Objects.requireNonNullElse(e.getCause(), e) : e)
                        + "): start it with the files from " + directory.resolve(member.name())
                        + ", or take it off the list with garboard init");
            }
        }
        if (!faults.isEmpty()) {
            throw new IOException(
                    "the next step would cut a member off, so nothing has changed. " + String.join(". ", faults));
        }
    }

    private MemberClient open(KitMember member) throws IOException {
        Path admin = directory.resolve(KitCertificates.ADMIN);
        MemberConnection.Tls tls = new MemberConnection.Tls(directory.resolve(KitCertificates.TRUST), admin, admin);
        return new MemberClient(MemberConnection.config(member.clientUrl().toString(), tls, null, TIMEOUT), TIMEOUT);
    }

    private List<String> stale(MemberClient client, KitMember member)
            throws IOException, ExecutionException, InterruptedException {
        String metrics = new String(client.get("/metrics").get(), UTF_8);
        List<String> stale = new ArrayList<>();
        for (KitCertificates.MemberFile file : KitCertificates.MEMBER_FILES) {
            String series = MetricNames.TLS_HASH + "{file=\"" + file.kind() + "\",use=\"" + file.use() + "\"} ";
            long expected = ReloadingTls.hash(certificates.expected(member, file));
            if (metrics.lines()
                    .noneMatch(line -> line.startsWith(series)
                            && (long) Double.parseDouble(line.substring(series.length())) == expected)) {
                stale.add(file.name());
            }
        }
        return stale;
    }

    private List<String> strangers(MemberClient client) throws IOException {
        MemberListResponse.Builder list = MemberListResponse.newBuilder();
        client.call(ClusterGrpc.getMemberListMethod().getFullMethodName(), list::mergeFrom);
        return list.getMembersList().stream()
                .filter(listed ->
                        members.stream().noneMatch(member -> member.name().equals(listed.getName())))
                .map(listed -> "The cluster has a member at " + String.join(",", listed.getPeerURLsList())
                        + " that has not started yet, or that " + directory
                        + " does not list: wait until it has joined or left, or add it with garboard init")
                .toList();
    }
}
