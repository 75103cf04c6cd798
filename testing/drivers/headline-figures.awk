# Turns the output of one of headline's runs into lines of FIGURE|VALUE. Set the variable section.

function fail(text) { print "headline-figures: " FILENAME " has no " text >"/dev/stderr"; failed = 1; exit 1 }
function figure(name, value) { if (value == "") fail("'" name "'"); print name "|" value }

# The number after the first "NAME=" in a text.
function field(text, name) {
  return match(text, " " name "=[0-9.]+") ? substr(text, RSTART + length(name) + 2, RLENGTH - length(name) - 2) + 0 : ""
}

# The median of the values whose second is from first to last.
function median(series, first, last,    second, sorted, count, i) {
  for (second in series) {
    if (second + 0 < first || second + 0 > last) continue
    for (i = ++count; i > 1 && sorted[i - 1] > series[second]; i--) sorted[i] = sorted[i - 1]
    sorted[i] = series[second]
  }
  if (!count) fail("line for seconds " first " to " last)
  return (sorted[int((count + 1) / 2)] + sorted[int(count / 2) + 1]) / 2
}

function most(series,    second, result) {
  for (second in series) if (series[second] > result) result = series[second]
  return result
}

# large-cluster
/^filled in / { fill_cpu = field($0, "cpu") }
/^ *[0-9]+s write ms / {
  now = $1 + 0
  split($0, part, "|")
  p50[now] = field(part[1], "p50"); p99[now] = field(part[1], "p99"); watch[now] = field(part[2], "p99")
  cpu[now] = field($0, "cpu"); anonymous[now] = field($0, "anonMiB"); resident[now] = field($0, "rssMiB"); threads[now] = field($0, "threads")
}
/^ *listed / { list[now] = $(NF - 1) + 0 }
/^all p50=/ { whole = $0 }

# control-plane-load and side-by-side
/^all, resident memory/ { plane_cpu = $(NF - 3); plane_memory = $(NF - 1) }
/^ready empty:/ { ready = $3 }
/^cold put64 / { cold = $0 }
/^put64 / { warm = $0 }
/^put1 / { single = $0 }
section == "member" && /failed=[^0]/ { fail("run without failed requests") }

# faults
/ follower: gap_ms=/ {
  figure("`" $1 "`: longest gap, ms", field($0, "gap_ms"))
  figure("`" $1 "`: failed puts", field($0, "failed"))
}

END {
  if (failed) exit 1
  if (section == "ordinary") {
    # Compactions begin at seconds 30 and 330.
    figure("Filling the store, cold: CPU, s", fill_cpu)
    figure("First minute: cores of all members", (median(cpu, 30, 30) + median(cpu, 60, 60)) / 60)
    figure("First minute: write p50, ms", median(p50, 30, 60))
    figure("First list of 15,000 Pods, s", median(list, 60, 120))
    figure("Warm: cores of all members", median(cpu, 390, 600) / 30)
    figure("Warm: write p50, ms", median(p50, 390, 600))
    figure("Warm: write p99, ms", median(p99, 390, 600))
    figure("Warm: list of 15,000 Pods, s", median(list, 300, 600))
    figure("Warm: anonymous memory of a member, MiB", median(anonymous, 390, 600) / 3)
    figure("Warm: threads of a member", int(median(threads, 390, 600) / 3 + 0.5))
    figure("During a compaction: write p99, ms", median(p99, 360, 360))
  } else if (section == "busy") {
    figure("Cores of all members", median(cpu, 60, 60) / 60)
    figure("Write p50, ms", p50[60])
    figure("Write p99, ms", p99[60])
    figure("During a compaction: write p99, ms", p99[120])
    figure("Failed requests", field(whole, "failed"))
    figure("Anonymous memory of a member, MiB", most(anonymous) / 3)
  } else if (section == "largest") {
    figure("Write p99, ms", field(whole, "p99"))
    figure("Failed requests", field(whole, "failed"))
    figure("Watch delay, ms", most(watch))
    figure("List of all Pods, s", most(list))
    figure("CPU, s", field(whole, "cpu"))
    figure("Resident memory, MiB", most(resident))
  } else if (section == "member") {
    figure("Ready when empty, ms", ready)
    figure("Kubernetes starts and creates 3,000 Pods: CPU, s", plane_cpu)
    figure("The same: resident memory, MiB", plane_memory)
    figure("Cold, 64 in flight: puts/s", field(cold, "ops/s"))
    figure("Warm, 64 in flight: puts/s", field(warm, "ops/s"))
    figure("The same: CPU per 100,000 puts, s", field(warm, "cpu100k"))
    figure("Warm, one at a time: puts/s", field(single, "ops/s"))
  }
}
