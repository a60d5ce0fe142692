#!/usr/bin/env bash
# How long a single `ls` takes with the default settings: in an album without other devices, with a member online, and while that
# member's computer is off. The two computers are network namespaces in one local network, and nothing leaves this machine.
#
#   CALOTYPE=PROGRAM scripts/bench/bench_first_sync.sh [REPEATS]
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh

REPEATS="${1:-25}"
# shellcheck disable=SC2034 # machines.sh writes this into the settings of each home.
SETTINGS=""
machine alice 192.168.7.20
machine bob 192.168.7.30

# measure TITLE ALBUM: prints the median. The clock runs inside the namespace, so that entering it is not counted.
measure() {
  local milliseconds
  milliseconds="$(ip netns exec bob env -i PATH="$PATH" HOME="$WORLD/bob" XDG_RUNTIME_DIR="$WORLD/bob/run" python3 -B -c '
import statistics, subprocess, sys, time
times = []
for _ in range(1 + int(sys.argv[1])):
    began = time.monotonic()
    listed = subprocess.run(sys.argv[2:], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True).stdout
    times.append(time.monotonic() - began)
    assert "red.bmp" in listed, listed
print(f"{statistics.median(times[1:]) * 1000:.1f}")' "$REPEATS" "$CALOTYPE" ls --album "$2")"
  held "$1: $milliseconds ms"
}

say "Alice invites Bob to an album, and Bob has one of his own"
red="$(picture red.bmp 200 0 0)"
works alice register alice --password-file "$WORLD/password" >/dev/null
works alice create-album trip >/dev/null
works alice add-image "$red" >/dev/null
stays alice
code="$(works alice invite trip | text code)"
works bob join "$code" --user bob --password-file "$WORLD/password" >/dev/null
works bob sync --timeout "${DEADLINE_SECONDS}s" >/dev/null
works bob create-album diary >/dev/null
works bob add-image "$red" >/dev/null

measure alone diary
measure online trip

# A computer that is off does not even refuse a connection.
ends alice
ip link set to-alice down
measure off trip
