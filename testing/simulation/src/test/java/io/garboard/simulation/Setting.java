package io.garboard.simulation;

import java.util.SplittableRandom;

/**
 * What kind of run it is, drawn from the seed first.
 *
 * @param voters how many members found the cluster
 * @param clockSkew by which part clocks run fast or slow at most
 * @param clockJumps whether they jump ahead
 * @param diskFaults whether disks fail, fill up and rot
 * @param crashes whether machines and processes die
 * @param networkFaults whether messages are lost and links cut
 * @param membershipChanges whether members come and go
 * @param lostDisks whether members lose all their data; only where nothing else changes the membership, since a quorum
 *     could be lost for good
 * @param lastingFault whether one thing stays broken for a while after all others are mended
 * @param quorumLost whether only one member is left in the end, and goes on as a cluster of its own
 * @param nanos how long faults go on
 * @param faultPauseNanos the mean time between two faults
 */
record Setting(
        int voters,
        double clockSkew,
        boolean clockJumps,
        boolean diskFaults,
        boolean crashes,
        boolean networkFaults,
        boolean membershipChanges,
        boolean lostDisks,
        boolean lastingFault,
        boolean quorumLost,
        long nanos,
        long faultPauseNanos) {

    /** The same for longer, with as many faults a second. */
    Setting lasting(long runNanos) {
        return new Setting(
                voters,
                clockSkew,
                clockJumps,
                diskFaults,
                crashes,
                networkFaults,
                membershipChanges,
                lostDisks,
                lastingFault,
                quorumLost,
                runNanos,
                faultPauseNanos);
    }

    /** The same with two voters, and with time for them to lose and find each other. */
    Setting ofPair() {
        return new Setting(
                2,
                clockSkew,
                clockJumps,
                diskFaults,
                crashes,
                networkFaults,
                membershipChanges && !lastingFault,
                lostDisks,
                lastingFault || voters == 5,
                quorumLost,
                nanos * 8 / 5,
                faultPauseNanos);
    }

    static Setting draw(SplittableRandom random) {
        int kind = random.nextInt(20);
        int voters = kind < 2 ? 1 : kind < 14 ? 3 : 5;
        boolean membershipChanges = random.nextInt(3) != 0;
        return new Setting(
                voters,
                random.nextInt(3) == 0 ? 0.2 : 0.001,
                random.nextInt(3) == 0,
                random.nextInt(2) == 0,
                random.nextInt(8) != 0,
                random.nextInt(8) != 0,
                membershipChanges,
                !membershipChanges && voters > 1,
                voters > 1 && random.nextInt(3) == 0,
                voters > 1 && random.nextInt(4) == 0,
                5_000_000_000L,
                150_000_000L + random.nextLong(600_000_000L));
    }
}
