#!/usr/bin/env bash
# A song taken apart by three workers of which two crash: every part must be, byte for byte, what one steady worker makes of it. Then a reset ends
# what runs on all workers. bench/speed_limits.sh allows a second for that.
#
# The song is made here. CALOTYPE_LAB names the program (default: that of target/debug).
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/waiting.sh
CALOTYPE_LAB="$(realpath "${CALOTYPE_LAB:-${CARGO_TARGET_DIR:-target}/debug/calotype-lab}")"
# Three blocks. The song is made of pieces of two seconds.
SECONDS_OF_SONG=22

work="$(mktemp -d)"
pids=()
finish() {
  local pid
  for pid in "${pids[@]}"; do kill -9 "$pid" 2>/dev/null || true; done
  wait 2>/dev/null || true
  rm -rf "$work"
}
trap finish EXIT
fail() { echo "failed: $*" >&2; exit 1; }
now() { echo $(($(date +%s%N) / 1000000)); }

# Half a second of a drum, a bass and a tune of this many hertz, as samples of 16 bits on both sides.
beat() {
  printf '%b' "$(LC_ALL=C awk -v tune="$1" 'BEGIN {
    for (at = 0; at < 22050; at++) {
      t = at / 44100; noise = rand() - .5
      both = 9000 * sin(376 * t) * exp(-18 * t) + 7000 * noise * exp(-40 * t) + 7000 * sin(345.6 * t)
      side = 5000 * sin(6.2832 * tune * t) * exp(-2 * t)
      for (s = 1; s >= -1; s -= 2) {
        v = int(both + s * side); if (v < 0) v += 65536
        printf "\\0%03o\\0%03o", v % 256, int(v / 256)
      }
    }
  }')"
}
little() { printf '%b' "$(printf '\\x%02x\\x%02x\\x%02x\\x%02x' $(($1 & 255)) $(($1 >> 8 & 255)) $(($1 >> 16 & 255)) $(($1 >> 24)))"; }
for tune in 440 523 392 330; do beat "$tune" >"$work/$tune"; done
size=$((SECONDS_OF_SONG * 176400))
{
  printf 'RIFF'; little $((size + 36)); printf 'WAVEfmt \x10\0\0\0\x01\0\x02\0\x44\xac\0\0\x10\xb1\x02\0\x04\0\x10\0data'; little "$size"
  for ((at = 0; at < SECONDS_OF_SONG; at += 2)); do (cd "$work" && cat 440 523 392 330); done
} >"$work/The Testers - Song.wav"

"$CALOTYPE_LAB" serve --http 127.0.0.1:0 --workers 0 --data "$work/data" --ready-file "$work/ready" >/dev/null &
server=$!
pids+=("$server")
is_ready() {
  kill -0 "$server" || fail "the service does not start"
  [ -e "$work/ready" ]
}
until_true "the service gets ready" is_ready
at="http://$(sed 's/.*"http":"\([^"]*\)".*/\1/' "$work/ready")"
worker() {
  "$CALOTYPE_LAB" worker --controller "${at#http://}" --worker-name "$1" --jobs 1 "${@:2}" >/dev/null 2>&1 &
  worker=$!
  pids+=("$worker")
  # Or bash tells of each crash.
  disown
}
# On the service's own machine these routes need no login.
ask() { curl -sS --fail-with-body "$@"; }
number() { sed "s/.*\"$1\":\([0-9]*\).*/\1/"; }
bring() { ask -F "body=@$work/The Testers - Song.wav" "$at/music" | number music_id; }

# Watches a song to its end and fetches its parts.
await() {
  local song=$1 last=0 state progress part deadline=$((SECONDS + DEADLINE_SECONDS))
  while true; do
    state="$(ask "$at/music/$song")"
    progress="$(number progress <<<"$state")"
    [ "$progress" -ge "$last" ] || fail "the progress went back: $last, $progress"
    last=$progress
    [ "$progress" != 100 ] || break
    grep -q '"status":"running"' <<<"$state" || fail "$state"
    [ "$SECONDS" -lt "$deadline" ] || fail "not done: $state"
    sleep 0.1
  done
  mkdir "$work/$song"
  for part in vocals drums bass other mix; do ask "$at/music/$song/$part.wav" >"$work/$song/$part.wav"; done
}

worker steady
steady=$worker
first="$(bring)"
ask -d '' "$at/music/$first" >/dev/null
await "$first"
echo "one worker: $(ask "$at/job" | tr -cd , | wc -c | xargs -I{} expr {} + 1) blocks"
kill "$steady"

second="$(bring)"
ask -d '' "$at/music/$second" >/dev/null
worker unhealthy --crash-after 1s
crashed=("$worker")
worker unwell --crash-after 2s
crashed+=("$worker")
worker healthy
healthy=$worker
await "$second"
# On a quick machine the song may be done before the second crash.
has_ended() { ! kill -0 "$1" 2>/dev/null; }
for pid in "${crashed[@]}"; do
  until_true "a worker crashes" has_ended "$pid"
done
for part in vocals drums bass other mix; do
  cmp "$work/$first/$part.wav" "$work/$second/$part.wav" || fail "$part differs"
done
echo "three workers, two of them crashed: the same bytes"

# Whether a process that a worker has started computes. Sets `computing` to its PID.
busy() {
  local child
  for child in $(cat /proc/{"$healthy","$another"}/task/*/children 2>/dev/null); do
    if grep -qs ') R ' /proc/"$child"/task/*/stat; then
      computing=$child
      return 0
    fi
  done
  return 1
}
worker another
another=$worker
third="$(bring)"
ask -d '' "$at/music/$third" >/dev/null
# A block that is simply finished would end the work too. So one process is stopped in its block, and only a kill can end that one.
stop_a_block() {
  ! ask "$at/music/$third" | grep -q '"blocks":0' || return 1
  busy || return 1

  # A worker has other children too, and one that is stopped before its `exec` would block the worker.
  grep -qszx separate "/proc/$computing/cmdline" && kill -STOP "$computing" 2>/dev/null
}
until_true "the third song begins" stop_a_block
stopped=$computing
pids+=("$stopped")

# A killed process is a zombie until its worker has waited for it.
is_killed() { [ ! -e "/proc/$stopped" ] || grep -qs ') Z ' "/proc/$stopped/stat"; }
# It looks twice, because a process that computes may wait for a moment.
is_idle() { ! busy && sleep 0.01 && ! busy; }
begun="$(now)"
ask -d '' "$at/reset" >/dev/null
# After ten minutes a worker gives a block up by itself, so this wait has to end before that.
until_true_within 300 "the reset kills the stopped process" is_killed
until_true "the work ends" is_idle
took=$(($(now) - begun))
echo "a reset ended the work on both workers in $took ms"
judge_speed "$took" 1
ask "$at/music/$third" | grep -q '"status":"cancelled"' || fail "the song was not cancelled"
echo "all held"
