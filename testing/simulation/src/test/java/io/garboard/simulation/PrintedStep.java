package io.garboard.simulation;

import java.util.regex.Pattern;

/** The steps that {@code garboard status} prints besides a waiting member's actions, by their words. */
enum PrintedStep {
    START_MEMBER("Check that its machine runs|[Ss]tart it[,.]|Start the missing members"),
    CHECK_NETWORK("the network|routes"),
    CHECK_CERTIFICATES("certificates"),
    REMOVE_MEMBER("etcdctl member remove (\\p{XDigit}+)"),
    UPDATE_MEMBER("etcdctl member update (\\p{XDigit}+) --peer-urls=(\\S+\\d)"),
    PROMOTE_MEMBER("etcdctl member promote (\\p{XDigit}+)"),
    STOP_CLONE("If another machine still runs this member at (\\S+), this is a copy of its disk: stop"),
    KEEP_ONE_CLUSTER("Choose the cluster to keep"),
    FORCE_NEW_CLUSTER("the highest revision once with --force-new-cluster"),
    REMOVE_FORCE_FLAG("Remove --force-new-cluster .*?restart"),
    DELETE_KEPT_WAL("Otherwise delete the kept WAL"),
    SHORTEN_LIST("gone for good out of every member's initial-cluster"),
    EXTEND_LIST("add them to every member's initial-cluster"),
    REMOVE_SETTINGS("Remove ([a-z -]+) from every member"),
    RESTORE_LINEAGE("To get the later writes back, set (restore: \\{.*?})"),
    SUPERSEDE_LINEAGE("garboard backup supersede .*?--timeline (\\w+) --by (\\w+)");

    final Pattern words;

    PrintedStep(String words) {
        this.words = Pattern.compile(words);
    }
}
