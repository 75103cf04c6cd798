# Turns the output of one of headline's runs into lines of FIGURE|VALUE. Set the variable section.

function fail(text) { print "headline-figures: " FILENAME " has no " text >"/dev/stderr"; failed = 1; exit 1 }
function figure(name, value) { if (value == "") fail("'" name "'"); print name "|" value; figures++ }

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

# large-cluster
/^ *[0-9]+s write ms / {
  now = $1 + 0
  p50[now] = field($0, "p50"); p99[now] = field($0, "p99"); cpu[now] = field($0, "cpu"); anonymous[now] = field($0, "anonMiB")
}
/^ *listed / { list[now] = $(NF - 1) + 0 }

# zones
/^RTT 2: (leader|follower) / {
  role = $3 == "leader" ? "the leader" : "a follower"
  figure("Write on " role ": p50, ms", $5)
  figure("Write on " role ": p99, ms", $6)
  figure("Get on " role ": p50, ms", $8)
  figure("Get on " role ": p99, ms", $9)
  figure("Kubernetes 1.38 GET on " role ": p50, ms", $14)
}

# disk-wear
/ GB a day, / { figure("10 nodes: GB a day", $1) }

# control-plane-load and side-by-side
/^start  / { start_cpu = $(NF - 1) }
/^control plane boots / { boot_cpu = $(NF - 1) }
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
    # The second compaction begins at second 330, and is over by 360.
    figure("First minute: cores of all members", (median(cpu, 30, 30) + median(cpu, 60, 60)) / 60)
    figure("Warm: cores of all members", median(cpu, 390, 600) / 30)
    figure("Warm: write p50, ms", median(p50, 390, 600))
    figure("Warm: write p99, ms", median(p99, 390, 600))
    figure("Warm: list of 15,000 Pods, s", median(list, 300, 600))
    figure("Warm: anonymous memory of a member, MiB", median(anonymous, 390, 600) / 3)
  } else if (section == "member") {
    figure("Ready when empty, ms", ready)
    figure("The store starts: CPU, s", start_cpu)
    figure("Kubernetes boots: CPU, s", boot_cpu)
    figure("Both, and 3,000 Pods: CPU, s", plane_cpu)
    figure("The same: resident memory, MiB", plane_memory)
    figure("Cold, 64 in flight: puts/s", field(cold, "ops/s"))
    figure("Warm, 64 in flight: puts/s", field(warm, "ops/s"))
    figure("The same: CPU per 100,000 puts, s", field(warm, "cpu100k"))
    figure("Warm, one at a time: puts/s", field(single, "ops/s"))
  }
  if (!figures) fail("figures")
}
