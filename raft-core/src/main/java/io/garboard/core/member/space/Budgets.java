package io.garboard.core.member.space;

import com.google.protobuf.ByteString;
import io.garboard.core.command.PrefixQuotas;
import io.garboard.core.member.state.MemberState;
import io.garboard.core.quota.Limits;
import io.garboard.core.quota.MemoryLimit;
import io.garboard.core.quota.SpaceConfig;
import io.garboard.core.service.PrefixUse;
import io.garboard.core.service.WriteRefusal;
import io.garboard.core.service.WriteRefusal.Cause;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Monitors a member's storage quota, memory limit and prefix quotas. Thread-safe, except {@link #tick}. */
public final class Budgets {

    private record LocalMeter(LongSupplier used, LongSupplier borrowed, Supplier<String> setting)
            implements BudgetMonitor.Meter {
        @Override
        public long borrowedBytes() {
            return borrowed.getAsLong();
        }

        @Override
        public long usedBytes() {
            return used.getAsLong();
        }

        @Override
        public String remedy() {
            return setting.get();
        }
    }

    private record Prefixes(PrefixQuotas quotas, List<BudgetMonitor> monitors) {}

    final BudgetMonitor storage;
    final BudgetMonitor heap;

    private final SpaceConfig config;
    private final MemberState state;
    private final Executor worker;

    private volatile Prefixes prefixes = new Prefixes(PrefixQuotas.getDefaultInstance(), List.of());

    Budgets(SpaceConfig config, QuotaMonitor quota, MemoryLimit memory, MemberState state, Executor worker) {
        this.config = config;
        this.state = state;
        this.worker = worker;
        storage = monitor(
                Cause.QUOTA, ByteString.EMPTY, Limits.ofQuota(quota.limitBytes(), config.reservePercent()), quota);
        heap = monitor(
                Cause.MEMORY,
                ByteString.EMPTY,
                memory.limits(),
                new LocalMeter(
                        memory::usedBytes,
                        state.heap()::borrowedByClients,
                        () -> "the memory limit to " + (memory.suggestedContainerBytes() >> 20) + "Mi"));
    }

    private BudgetMonitor monitor(Cause cause, ByteString prefix, Limits limits, BudgetMonitor.Meter meter) {
        return new BudgetMonitor(cause, prefix, limits, meter, config.kubernetes(), state, worker);
    }

    List<BudgetMonitor> prefixes() {
        Prefixes known = prefixes;
        return known.quotas.equals(state.quotas().prefixQuotas()) ? known.monitors : followPrefixQuotas();
    }

    private synchronized List<BudgetMonitor> followPrefixQuotas() {
        PrefixQuotas quotas = state.quotas().prefixQuotas();
        List<BudgetMonitor> monitors = prefixes.quotas.equals(quotas)
                ? prefixes.monitors
                : quotas.getQuotasList().stream()
                        .map(quota -> monitor(
                                Cause.PREFIX_QUOTA,
                                quota.getPrefix(),
                                Limits.ofPrefix(quota.getLimitBytes(), config.reservePercent()),
                                new LocalMeter(
                                        () -> state.store().liveBytes(quota.getPrefix()),
                                        () -> 0,
                                        () -> "--prefix-quota")))
                        .toList();
        prefixes = new Prefixes(quotas, monitors);
        return monitors;
    }

    private Stream<BudgetMonitor> all() {
        return Stream.concat(Stream.of(storage, heap), prefixes().stream());
    }

    /** Call on the scheduler thread. */
    void tick() {
        all().forEach(BudgetMonitor::tick);
    }

    public List<WriteRefusal> refusals() {
        return all().flatMap(budget -> budget.refusals().stream()).toList();
    }

    /** Returns the bytes of the quota that compacting all history would free, as last measured. */
    public long historyBytes() {
        return storage.garbageBytes();
    }

    public List<PrefixUse> prefixUse() {
        return state.quotas().prefixQuotas().getQuotasList().stream()
                .map(quota -> new PrefixUse(
                        quota.getPrefix().toStringUtf8(),
                        state.store().liveBytes(quota.getPrefix()),
                        quota.getLimitBytes()))
                .toList();
    }
}
