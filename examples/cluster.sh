# Sourced by the examples: `weir` works on the cluster at $WEIR_BROKERS, or else on one that is started here and ends with the script.
cd "$(dirname "${BASH_SOURCE[1]}")"
weir() { "${WEIR_BIN:-../../build/release/weir}" "$@"; }

# at_exit COMMAND…: runs the command when the script ends, before those of earlier calls.
at_exit() {
  cleanup="$(printf '%q ' "$@"); ${cleanup:-}"
  trap "{ $cleanup } > /dev/null" EXIT
}

if [ -z "${WEIR_BROKERS:-}" ]; then
  dir=$(mktemp -d "${TMPDIR:-/tmp}/weir-example.XXXXXX")
  at_exit rm -rf "$dir"
  at_exit weir cluster down --dir "$dir"
  weir cluster up --dir "$dir"
  export WEIR_BROKERS=127.0.0.1:19092
fi

# views FROM TO: page views as JSON, ten for each second, from number FROM up to number TO.
views() {
  awk -v from="$1" -v to="$2" 'BEGIN {
    for (i = from; i < to; ++i) printf "{\"ts\":%.0f,\"page\":\"/%d\"}\n", 1700000000000 + i * 100, i * i % 7
  }'
}

# close_windows: writes a much later record to each partition, so that every window before it is written.
close_windows() {
  for partition in 0 1 2; do
    echo '{"ts":1800000000000,"page":"none"}' | weir produce views -p "$partition"
  done
}

# wait_for COUNT COMMAND…: waits until the command prints that number.
wait_for() {
  for _ in $(seq 300); do
    count=$("${@:2}")
    [ "$count" = "$1" ] && return
    sleep 0.2
  done
  echo "${*:2} gives $count, and not $1" >&2
  exit 1
}
