package io.garboard.conformance.harness;

import java.util.List;

/**
 * A member's place in its cluster: its name, its ports, and whom it is told of at its first start.
 *
 * @param peerPort where it listens for the others
 * @param advertisedPort where the others reach it: another one if a proxy is between them
 * @param initialCluster {@code NAME=URL,…} with this member among them
 * @param state {@code new} or {@code existing}
 */
record ClusterSeat(String name, int clientPort, int peerPort, int advertisedPort, String initialCluster, String state) {

    /** A cluster of one. */
    static ClusterSeat alone() {
        int peerPort = Ports.next();
        return new ClusterSeat("default", Ports.next(), peerPort, peerPort, "default=" + peerUrl(peerPort), "new");
    }

    /** The same place with another name. */
    ClusterSeat named(String other) {
        return new ClusterSeat(other, clientPort, peerPort, advertisedPort, initialCluster, state);
    }

    /** The same place in a cluster that there is already. */
    ClusterSeat joining(String others) {
        return new ClusterSeat(name, clientPort, peerPort, advertisedPort, others, "existing");
    }

    static String peerUrl(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** The same place in a cluster whose members talk TLS. */
    ClusterSeat withPeerTls() {
        return new ClusterSeat(
                name, clientPort, peerPort, advertisedPort, initialCluster.replace("http://", "https://"), state);
    }

    String peerUrl() {
        return ownUrl(advertisedPort);
    }

    private String ownUrl(int port) {
        return initialCluster.contains("https://") ? "https://127.0.0.1:" + port : peerUrl(port);
    }

    List<String> flags() {
        return List.of(
                "--name", name,
                "--listen-peer-urls", ownUrl(peerPort),
                "--initial-advertise-peer-urls", peerUrl(),
                "--initial-cluster", initialCluster,
                "--initial-cluster-state", state);
    }
}
