#!/usr/bin/env bash
# How much quicker members who share work are than one alone: PICTURES painted in a style. KIND is `small` (BMP files of 1.5
# megapixels) or `camera` (JPEG files of 12 megapixels). Each member has one processor for itself and all that it starts, as if it were
# a machine of its own. So it needs an idle machine, and as many members take part as there are processors, at most three.
#
# Processors that share a core or a cache slow each other down. So it also prints what they gain when `calotype apply` runs on each of
# them by itself: no shared work can gain more.
#
#   scripts/bench_together.sh [PICTURES] [RECIPE] [ROUNDS] [KIND]
set -euo pipefail
cd "$(dirname "$0")/.."
pictures="${1:-12}" recipe="${2:-style:starry}" rounds="${3:-3}"
case "${4:-small}" in
small) ending=bmp ;;
camera) ending=jpg ;;
*) echo "KIND is small or camera" >&2 && exit 2 ;;
esac
calotype="$(realpath "${CALOTYPE:-${CARGO_TARGET_DIR:-target}/release/calotype}")"
dir="$(mktemp -d)"
peers=()
end() {
  for pid in "${peers[@]}"; do kill "$pid" 2>/dev/null || true; done
  wait 2>/dev/null || true
  rm -rf "$dir"
}
trap end EXIT
cd "$dir"
export XDG_RUNTIME_DIR="$dir" XDG_CONFIG_HOME="$dir/config" CALOTYPE_CENTRAL_DIR="$dir/central"
mkdir -p config/calotype
echo "share_work = true" >config/calotype/config.toml
echo "a password of benches" >pw
in_home() { "$calotype" --home "$1" --no-lan --no-mdns "${@:2}"; }
# Starts a member's process on the processor of this number. `end` ends it.
up() {
  taskset --cpu-list "$2" "$calotype" --home "$1" --no-lan --no-mdns up --user "$1" --password-file pw --register \
    --ready-file "$1.ready" >/dev/null 2>&1 &
  peers+=($!)
  until [ -s "$1.ready" ]; do sleep 0.05; done
}
linked() { until [ "$(in_home a peers --json | grep -o '"state":"linked"' | wc -l)" = "$1" ]; do sleep 0.1; done; }

# Noise of 1500 x 1000 pixels with a header of 54 bytes.
header='BM\x66\xaa\x44\x00\x00\x00\x00\x00\x36\x00\x00\x00\x28\x00\x00\x00\xdc\x05\x00\x00\xe8\x03\x00\x00\x01\x00\x18\x00'
for ((n = 0; n < pictures; n++)); do
  { printf "$header" && head -c 24 /dev/zero && head -c 4500000 /dev/urandom; } >"p$n.bmp"
  [ "$ending" = bmp ] || "$calotype" apply "p$n.bmp" "p$n.jpg" resize:4242x2828 >/dev/null
done
users=(a b c)
users=("${users[@]:0:$(nproc)}")
for ((n = 0; n < ${#users[@]}; n++)); do up "${users[n]}" "$n"; done
in_home a create-album trip >/dev/null
for user in "${users[@]:1}"; do
  in_home a add-user "$user" >/dev/null
  in_home "$user" enter-album trip >/dev/null 2>&1
done
in_home a add-image p*."$ending" >/dev/null 2>&1
for user in "${users[@]}"; do in_home "$user" sync >/dev/null; done

# Processor time of the peers that run and of their decoders, in hundredths of a second.
spent() {
  for pid in "${peers[@]}"; do
    [ ! -r "/proc/$pid/stat" ] || sed 's/.*) //' "/proc/$pid/stat"
  done | awk '{ all += $12 + $13 + $14 + $15 } END { print all }'
}
# Waits until the peers rest. After a run they still download and check its versions, which is no part of the next run.
settle() {
  local before=-2
  until [ "$(($(spent) - before))" -le 1 ]; do
    before="$(spent)"
    sleep 0.7
  done
}
# Milliseconds for all pictures, and the processor time; taken back afterwards, so that the next run finds nothing made.
run() {
  local begun before
  begun="$(date +%s%3N)" before="$(spent)"
  in_home a filter --all "$recipe" "$@" >/dev/null 2>&1
  echo $(($(date +%s%3N) - begun)) $(($(spent) - before))
  in_home a undo >/dev/null 2>&1
  settle
}
# Milliseconds for all pictures if this many processors each take their share by `apply`.
apart() {
  local begun jobs=()
  begun="$(date +%s%3N)"
  for ((core = 0; core < $1; core++)); do
    for ((n = core; n < pictures; n += $1)); do
      taskset --cpu-list "$core" "$calotype" apply "p$n.$ending" "made-$core.${ending/bmp/webp}" "$recipe" >/dev/null
    done &
    jobs+=($!)
  done
  wait "${jobs[@]}"
  echo $(($(date +%s%3N) - begun))
}
all="${#users[@]}"
linked $((all - 1))
# Each process tries its filters when they are first used.
run --together >/dev/null
# One and all take turns, so that both meet the same load on the machine.
for ((round = 0; round < rounds; round++)); do
  echo "$(run) $(run --together) $(apart 1) $(apart "$all")"
done | awk -v n="$pictures" -v all="$all" '
  { printf "alone %.1f s (%.1f s of processor time), together %.1f s (%.1f s); apart %.1f s and %.1f s\n", $1 / 1000, $2 / 100, $3 / 1000, $4 / 100, $5 / 1000, $6 / 1000 }
  # The best run of each counts, as other load on the machine only ever makes a run slower.
  { for (i = 1; i <= NF; i++) if (NR == 1 || $i < best[i]) best[i] = $i }
  END { printf "%d pictures, %d members: %.2f x one; as many processors apart: %.2f x\n", n, all, best[1] / best[3], best[5] / best[6] }'
