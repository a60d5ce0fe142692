#!/usr/bin/env bash
# Figures of docs/lab/sound.md: how well real songs are taken apart, and how long four minutes take.
#
#   [MODELS=DIR] bench_sound.sh SONG…
#
# A song is a .stem.mp4 as in MUSDB18, or a folder with vocals.wav, drums.wav, bass.wav and other.wav; docs/lab/sound.md says where short
# ones are. The first one, repeated, is also the long song. PROFILE=debug takes programs that are built already. Needs ffmpeg.
set -euo pipefail
[ $# -gt 0 ] || { sed -n '2,7s/^# \{0,1\}//p' "$0" >&2; exit 2; }
root="$(dirname "$0")/../.."
profile="${PROFILE:-release}"
programs="$root/target/$profile"
if [ "$profile" = release ]; then
  (cd "$root" && cargo build --release --locked -p calotype-lab -p sound --bin calotype-lab --example quality)
fi
"$programs/examples/quality" "${MODELS:-}" "$@"

folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
first="$1"
[ ! -d "$first" ] || first="$first/other.wav"
ffmpeg -v error -stream_loop -1 -i "$first" -map 0:0 -t 240 -sample_fmt s16 "$folder/song.flac"
echo "240 s of FLAC to four files, on $(nproc) processors:"
time "$programs/calotype-lab" separate "$folder/song.flac" -o "$folder/stems" >/dev/null

echo "the same by the job service, a worker on a processor:"
python3 "$root/scripts/bench/song_workers.py" "$programs/calotype-lab" "$folder/song.flac" "$folder/workers" 3
