#!/usr/bin/env bash
# Figures of docs/sound.md: how well songs are taken apart whose parts are known, and how long four minutes take.
# bench_sound.sh [SONGS] [MODELS]; PROFILE=debug takes programs that are built already. Needs: apt-get install fluidsynth espeak-ng timgm6mb-soundfont
# Songs: scripts/lib/songs.py. They sound by TimGM6mb (GPL-2) and espeak-ng (GPL-3), neither of which the networks learned from.
set -euo pipefail
cd "$(dirname "$0")/../.."
font=/usr/share/sounds/sf2/TimGM6mb.sf2
for need in fluidsynth espeak-ng "$font"; do
  command -v "$need" >/dev/null || [ -e "$need" ] || { echo "missing: $need (see the top of $0)" >&2; exit 1; }
done
profile="${PROFILE:-release}"
if [ "$profile" = release ]; then cargo build --release --locked -p calotype-lab -p sound --bin calotype-lab --example quality; fi
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
songs=()
for seed in $(seq 1001 $((1000 + ${1:-12}))); do
  python3 scripts/lib/songs.py "$folder/$seed" "$seed" 30 "$font"
  songs+=("$folder/$seed")
done
"target/$profile/examples/quality" "${2:-}" "${songs[@]}" | sed "s|$folder/||"

python3 scripts/lib/songs.py "$folder/long" 1000 240 "$font"
"target/$profile/examples/quality" "" "$folder/long" | sed -n "s|$folder/||; 3p"
echo "240 s of FLAC to four files, on $(nproc) processors:"
time "target/$profile/calotype-lab" separate "$folder/long/song.flac" -o "$folder/stems" >/dev/null

echo "the same by the job service, a worker on a processor:"
python3 scripts/bench/song_workers.py "target/$profile/calotype-lab" "$folder/long/song.flac" "$folder/workers" 3
