# shellcheck shell=bash
# How the scripts wait, and how they judge speed. Sourced.

# The one deadline of all waits; driver.py reads the same file. It only ends a script that hangs, so it is far longer than anything
# takes on a busy computer.
DEADLINE_SECONDS="$(cat "$(dirname "${BASH_SOURCE[0]}")/deadline_seconds.txt")"

# until_true WHAT COMMAND…: waits until the command succeeds. At the deadline the script fails.
until_true() { until_true_within "$DEADLINE_SECONDS" "$@"; }

# until_true_within SECONDS WHAT COMMAND…: the same with a limit of its own. There are two reasons for one: a benchmark needs longer
# than the deadline, or a timer of the program would bring the same result later and so hide a fault. Say which at the call.
until_true_within() {
  local wait_seconds="$1" wait_end=$((SECONDS + $1)) awaited="$2"
  shift 2

  until "$@"; do
    if [ "$SECONDS" -ge "$wait_end" ]; then
      printf '  NOT: %s: not within %s s\n' "$awaited" "$wait_seconds" >&2
      exit 1
    fi
    sleep 0.05
  done
}

# judge_speed TOOK_MS LIMIT_SECONDS: fails if something took longer than its limit, but only with CALOTYPE_JUDGE_SPEED=1.
# bench/speed_limits.sh sets that. The checks do not, because they run beside other work.
judge_speed() {
  [ "${CALOTYPE_JUDGE_SPEED:-}" = 1 ] || return 0

  if [ "$1" -gt $(($2 * 1000)) ]; then
    printf '  NOT: %s ms are more than the limit of %s s\n' "$1" "$2" >&2
    exit 1
  fi
  printf '  ok: %s ms are within the limit of %s s\n' "$1" "$2"
}
