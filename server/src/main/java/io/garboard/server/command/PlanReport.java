package io.garboard.server.command;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.garboard.config.Printable;
import io.garboard.undelete.history.PastState;
import io.garboard.undelete.names.Selection;
import io.garboard.undelete.plan.Alternatives;
import io.garboard.undelete.plan.Step;
import io.garboard.undelete.plan.Step.Action;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

record PlanReport(Output output, Selection selection, PastState past, Alternatives alternatives) {

    private static final int CHOICES_SHOWN = 20;

    void plan(List<Step> steps) {
        output.line(selection.name() + " as of revision " + past.revision()
                + (past.time() == null ? "" : " (about " + past.time().truncatedTo(ChronoUnit.SECONDS) + ")")
                + ", from " + past.source() + ":");
        Map<List<String>, Integer> skipped = new LinkedHashMap<>();
        for (Step step : steps) {
            if (step.action() == Action.SKIP && step.note().equals(Step.REGENERATED)) {
                skipped.merge(List.of(selection.registry().parse(step.key()).resource(), step.note()), 1, Integer::sum);
            } else {
                line(step);
            }
        }
        skipped.forEach((group, count) -> line(Action.SKIP, count + " " + group.get(0), group.get(1)));
        output.line(count(steps, Action.CREATE) + " to create, " + count(steps, Action.OVERWRITE) + " to overwrite, "
                + others(steps));
    }

    void choices(List<Step> plan) {
        print(alternatives.of(plan));
        if (!alternatives.forAll().isEmpty()) {
            output.line("To go back to before all of these deletions, " + alternatives.forAll());
        }
        if (!past.beforeDeletion() && (selection.withContents() || selection.anchor() == null)) {
            output.line("What was created or changed after revision " + past.revision()
                    + " is left out. To get a deleted object's last version, undelete it by name.");
        }
        if (past.oldestSearched() > 1) {
            output.line("Deletions before revision " + past.oldestSearched()
                    + " were not searched. garboard history --deleted lists those in the backups.");
        }
    }

    /** Prints the suggestions that have come up while the command ran. */
    void furtherChoices(List<Step> done, List<Alternatives.Choice> earlier) {
        Set<String> known = earlier.stream().map(Alternatives.Choice::command).collect(Collectors.toSet());
        print(alternatives.of(done).stream()
                .filter(choice -> !known.contains(choice.command()))
                .toList());
    }

    private void print(List<Alternatives.Choice> choices) {
        if (!choices.isEmpty()) {
            output.line(
                    "NOT part of this plan. To restore one, run its command with the same connection and source flags:");
            choices.stream()
                    .limit(CHOICES_SHOWN)
                    .forEach(choice -> output.line("  " + choice.command() + "    # " + choice.reason()));
        }
        if (choices.size() > CHOICES_SHOWN) {
            output.line("  and " + (choices.size() - CHOICES_SHOWN) + " more, which --dry-run -w json lists");
        }
    }

    /** Prints the keys whose outcome differs from the plan, and then the totals. */
    void result(List<Step> plan, List<Step> done) {
        for (int i = 0; i < plan.size(); i++) {
            if (done.get(i).action() != plan.get(i).action()) {
                line(done.get(i));
            }
        }
        output.line(count(done, Action.CREATE) + " created, " + count(done, Action.OVERWRITE) + " overwritten, "
                + others(done));
    }

    private static String others(List<Step> steps) {
        return count(steps, Action.KEEP) + " kept, " + count(steps, Action.SKIP) + " skipped, "
                + count(steps, Action.BLOCKED) + " blocked";
    }

    static long count(List<Step> steps, Action action) {
        return steps.stream().filter(step -> step.action() == action).count();
    }

    private void line(Step step) {
        line(step.action(), selection.registry().name(step.key()), step.note());
    }

    private void line(Action action, String name, String note) {
        output.line(String.format(Locale.ROOT, "  %-9s  %s%s", word(action), name, note.isEmpty() ? "" : ": " + note));
    }

    private static String word(Action action) {
        return action.name().toLowerCase(Locale.ROOT);
    }

    /** With {@code -w json}, prints the plan on one line. The output is streamed, because there may be many keys. */
    void json(List<Step> steps, boolean dryRun, @Nullable String error) {
        if (!output.isJson()) {
            return;
        }
        ObjectNode fields = Output.object();
        if (error != null) {
            fields.put(JsonFailure.FIELD, error);
        }
        ArrayNode choices = fields.putArray("alternatives");
        alternatives
                .of(steps)
                .forEach(choice ->
                        choices.addObject().put("command", choice.command()).put("reason", choice.reason()));
        String head = fields.put("revision", past.revision())
                .put("time", past.time() == null ? null : past.time().toString())
                .put("source", past.source())
                .put("dryRun", dryRun)
                .toString();
        output.out().print(Printable.escape(head.substring(0, head.length() - 1)) + ",\"objects\":[");
        String separator = "";
        for (Step step : steps) {
            ObjectNode object = Output.object()
                    .put("name", selection.registry().name(step.key()))
                    .put("key", step.key().toByteArray())
                    .put("action", word(step.action()))
                    .put("note", step.note());
            output.out().print(separator + Printable.escape(object.toString()));
            separator = ",";
        }
        output.out().println("]}");
    }
}
