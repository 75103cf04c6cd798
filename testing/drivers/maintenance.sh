# Times the maintenance of a filled member. Sourced by large-cluster, whose variables it shares.
# shellcheck shell=bash disable=SC2154,SC2034
export ETCDCTL_CACERT=$PKI/ca.crt ETCDCTL_CERT=$PKI/tls.crt ETCDCTL_KEY=$PKI/tls.key
program=${server%% *}

ctl() { etcdctl --endpoints "https://${endpoints[0]}" --command-timeout 1h "$@"; }

# pods INDEX: how many that member has.
pods() {
  etcdctl --endpoints "https://${endpoints[$1]}" --dial-timeout 500ms get /registry/pods/ --prefix --limit 1 --keys-only --consistency s \
    -w fields 2>/dev/null | grep Count
}

revision() {
  etcdctl --endpoints "https://${endpoints[$1]}" get any --consistency s -w fields 2>/dev/null | awk '$1 == "\"Revision\"" { print $3 }'
}

await_pods() {
  local end=$((SECONDS + 3600))
  until [ "$(pods "$1")" = "$all_pods" ] && [ "$(revision "$1")" -ge "$last" ]; do
    kill -0 "${pids[$1]}" && [ $SECONDS -lt $end ] || return 1
    sleep 0.2
  done
}

# timed FUNCTION: prints its duration, and the first member's memory and failed liveness probes, with the chart's timeout.
timed() {
  local prober TIMEFORMAT="$1: %1R s"
  while sleep 2; do curl -fs -m 15 -o /dev/null "${metrics[0]}/livez" || echo; done >"$dir/probes" &
  prober=$!
  { time "$1" &>"$logs/$1.log"; } 2>&1 || { status=1; echo "$1 failed: $(tail -n 1 "$logs/$1.log")"; }
  kill $prober
  echo "      failed probes=$(wc -l <"$dir/probes") anonMiB=$(awk '/^RssAnon/ { print int($2 / 1024) }' "/proc/${pids[0]}/status")"
}

restart() {
  kill -9 "${pids[0]}"
  wait "${pids[0]}"
  start 0
  await_pods 0
}

defragmentation() { ctl defrag; }

if [ -n "${FEATURES:-}" ]; then
  backup() { "$program" backup now --endpoints "https://${endpoints[0]}"; }
  restore() { "$program" backup restore --backup-config "$dir/backup.yaml" --data-dir "$dir/restored"; }
else
  backup() { ctl snapshot save "$dir/saved.db"; }
  restore() { "$(dirname "$(command -v "$program")")/etcdutl" snapshot restore "$dir/saved.db" --data-dir "$dir/restored"; }
fi

catch_up() {
  endpoints+=("127.0.0.1:$((port + 3))") metrics+=("http://127.0.0.1:$((port + 5))") cluster+=("m1=https://127.0.0.1:$((port + 4))")
  ctl member add m1 --learner --peer-urls "${cluster[1]#*=}" || return
  start 1 --initial-cluster-state existing
  await_pods 1
}

all_pods=$(pods 0) last=$(revision 0)
[ -n "$all_pods" ] && [ -n "$last" ] || exit 1
for operation in restart defragmentation backup restore; do timed $operation; done
rm -rf "$dir/restored" "$dir/saved.db"
# A self-managed member would remove the learner, which its list omits.
flags=${flags/ --self-managed/}
restart 2>/dev/null
timed catch_up
