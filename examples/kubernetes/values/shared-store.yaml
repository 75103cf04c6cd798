# One store for several control planes, such as Kamaji's, each under a prefix of its own.
mode: cluster
# Without it, every tenant could read the others' data.
auth: {enabled: true}
extraArgs:
  - --kubernetes-prefix=/*
  # Kamaji turns the API servers' compaction off, so the store must do it.
  - --auto-compaction-mode=periodic
  - --auto-compaction-retention=5m
