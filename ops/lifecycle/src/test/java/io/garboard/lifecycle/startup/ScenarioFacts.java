package io.garboard.lifecycle.startup;

import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.ManagedStatus.State;
import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The lines above a scenario's divider. */
final class ScenarioFacts {

    private final Map<String, String> lines = new HashMap<>();

    ScenarioFacts(String text) {
        text.lines()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split(": ", 2))
                .forEach(parts -> lines.put(parts[0], parts[1]));
    }

    List<String> words(String key) {
        return lines.containsKey(key) ? List.of(lines.get(key).split(" ")) : List.of();
    }

    private String value(String key, String name, String otherwise) {
        return words(key).stream()
                .filter(word -> word.startsWith(name + "="))
                .map(word -> word.substring(name.length() + 1))
                .findFirst()
                .orElse(otherwise);
    }

    private boolean has(String flag) {
        return words("flags").contains(flag);
    }

    StartFlags flags() {
        return new StartFlags(
                value("flags", "--name", "m1"),
                TestHost.BACKEND,
                false,
                Set.of(TestHost.BACKEND),
                has("--initial-cluster-state=existing"),
                has("--force-new-cluster"),
                has("--drop-damaged-rows"),
                has("--self-managed") ? goal() : null);
    }

    ClusterGoal goal() {
        String name = value("flags", "--name", "m1");
        List<ManagedMember> members = members(value("flags", "--initial-cluster", "m1,m2,m3"));
        List<String> restore = words("restore");
        List<String> from = words("continue-from");
        boolean external = has("--external-membership");
        return new ClusterGoal(
                external ? members(name) : members,
                !has("--initial-cluster-state=existing"),
                true,
                restore.isEmpty() ? null : new ClusterGoal.Restore(value("restore", "id", ""), null, 0, ""),
                from.isEmpty()
                        ? null
                        : new ClusterGoal.ContinueFrom(
                                value("continue-from", "id", ""), value("continue-from", "member", "")),
                external
                        ? new ClusterGoal.External(
                                false,
                                members.stream()
                                        .filter(member -> !member.getName().equals(name))
                                        .toList())
                        : null);
    }

    private static List<ManagedMember> members(String names) {
        return Stream.of(names.split(","))
                .map(name -> ClusterGoal.member(name, List.of("https://" + name)))
                .toList();
    }

    Backups.Listing listing() {
        List<String> words = words("store");
        Backups.Lineages lineages = Backups.Lineages.valueOf(words.isEmpty() ? "NONE" : words.get(0));
        return new Backups.Listing(
                lineages,
                "DETAILS",
                Set.of(value("store", "restored", "")),
                lineages == Backups.Lineages.NONE ? "no files" : "");
    }

    /** Returns the responses of the targets to a member whose status is {@code own}. */
    Survey survey(List<List<String>> targets, ManagedStatus own) {
        Map<List<String>, ManagedStatus> responses = new LinkedHashMap<>();
        Map<List<String>, String> errors = new HashMap<>();
        for (List<String> urls : targets) {
            String name = urls.get(0).substring("https://".length());
            if (lines.containsKey(name)) {
                responses.put(urls, status(name, own));
            } else {
                errors.put(urls, "connection refused");
            }
        }
        return new Survey(responses, errors);
    }

    private ManagedStatus status(String name, ManagedStatus own) {
        List<String> words = words(name);
        boolean leads = words.get(0).equals("LEADER");
        ManagedStatus.Builder status = ManagedStatus.newBuilder()
                .setName(name)
                .setState(leads ? State.RUNNING : State.valueOf(words.get(0)))
                .setLeader(leads)
                .addAllWanted(members(value(name, "initial-cluster", value("flags", "--initial-cluster", "m1,m2,m3"))));
        if (Survey.hasUsableData(status.build())) {
            status.setClusterId(Long.parseLong(value(name, "cluster", "1")))
                    .setMemberId(10L + name.charAt(1) - '0')
                    .setAppliedIndex(5);
            status.addMembers(members(name).get(0).toBuilder().setId(status.getMemberId()));
        }
        ManagedMember.Builder self = members(own.getName()).get(0).toBuilder();
        if (words.contains("lists-us")) {
            status.addMembers(self.setId(StartPolicyTest.IDENTITY.memberId())
                    .setUnstarted(words.contains("unstarted"))
                    .setLearner(words.contains("learner")));
        } else if (words.contains("adds-us") && own.getCandidateId() != 0) {
            status.addMembers(self.setId(own.getCandidateId()).setUnstarted(true));
        }
        ClusterGoal.Restore restore = goal().restore();
        if (words.contains("prepared")) {
            status.setRestoreId(restore.id()).setRestoreValues(restore.values().marker());
        }
        if (words.contains("rejected")) {
            status.addDecisions(restore.rejection().marker());
        }
        if (!value(name, "decided", "").isEmpty()) {
            status.addDecisions(value(name, "decided", ""));
        }
        if (!value(name, "backups", "").isEmpty()) {
            status.getBackupsBuilder().setListed(true).setRevision(Long.parseLong(value(name, "backups", "")));
        }
        return status.build();
    }
}
