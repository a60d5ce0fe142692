#!/usr/bin/env bash
# Lina on x86-64 Linux, Wim on Windows (Wine) and Armin on ARM Linux (qemu) share an album. Then each opens the homes and the
# backups of the other two. scripts/ports.sh builds the programs and calls this.
#
#   scripts/net/three_systems.sh CALOTYPE.EXE ARM_PROGRAM     CALOTYPE names Lina's; either of the two may be a native one as well
set -euo pipefail
cd "$(dirname "$0")/../.."
[ $# = 2 ] || { sed -n '5s/^# *//p' "$0" >&2; exit 2; }
source scripts/lib/cross.sh
source scripts/lib/machines.sh
ip address add 192.168.7.1/24 dev wire
PEOPLE=(lina wim armin)

# give NAME PROGRAM: that person's calotype, as a command in $WORLD/bin.
give() {
  local program launcher="$WORLD/bin/$1"
  program="$(realpath "$2")"
  if [[ $program == *.exe ]]; then
    own_wine "$WORLD/wine"
    start_wine
    # shellcheck disable=SC2016 # the launcher's
    printf '#!/bin/bash\nfor word; do [[ $word != /* ]] || word="Z:${word//\\//\\\\}"; words+=("$word"); done\nexec wine %q --no-internet "${words[@]}"\n' \
      "$program" >"$launcher"
  else
    printf '#!/bin/bash\nexec %q "$@"\n' "$program" >"$launcher"
  fi
  chmod +x "$launcher"
}
# by NAME FUNCTION…: a function of lib/peers.sh, with that person's program.
by() { CALOTYPE="$WORLD/bin/$1" "${@:2}"; }
# at NAME FUNCTION ARGUMENT…: the same in their own home.
at() { by "$1" "$2" "$1" "${@:3}"; }

# Wine hands SIGINT on as Ctrl-C. Windows has no SIGTERM.
stop() {
  kill -INT "$(tracked_pid "$1")"
  wait "$(tracked_pid "$1")" || fail "$1 did not end with 0: $(tail -n 5 "$WORLD/$1.log")"
  untrack "$1"
}

# Sets DIGEST to the one that all have.
all_meet() {
  local name
  for name in "${PEOPLE[@]}"; do at "$name" does sync --timeout "${DEADLINE_SECONDS}s"; done
  DIGEST="$(at lina digest)"
  [ -n "$DIGEST" ] || fail "lina has no digest"
  for name in wim armin; do
    [ "$(at "$name" digest)" = "$DIGEST" ] || fail "$name has another digest than lina"
  done
  held "all have the digest ${DIGEST:0:8}"
}

# A node starts its decoders as programs, so the kernel itself has to know qemu. From Linux 6.7 on this holds for one namespace alone.
mount -t binfmt_misc none /proc/sys/fs/binfmt_misc || skip "no binfmt_misc for a namespace here (Linux 6.7)"
printf '%s' ':arm64:M::\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00:' \
  '\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff:' "$(command -v qemu-aarch64):" >"$WORLD/binfmt"
cat "$WORLD/binfmt" >/proc/sys/fs/binfmt_misc/register
mkdir "$WORLD/bin"
give lina "$CALOTYPE"
give wim "$1"
give armin "$2"

say "Lina invites Wim, and Wim invites Armin"
started central central --listen 192.168.7.1:0 --data "$WORLD/central"
# shellcheck disable=SC2034 # read by lib/peers.sh
CENTRAL=(--central "$(text address <"$WORLD/central.ready")")
for name in "${PEOPLE[@]}"; do at "$name" up; done
at lina does register lina --password-file "$WORLD/password"
at lina does create-album trip
at lina does invite --role curator
at wim does join "$(text code <"$WORLD/answer.json")" --user wim --password-file "$WORLD/password"
at wim does invite
at armin does join "$(text code <"$WORLD/answer.json")" --user armin --password-file "$WORLD/password"
all_meet

say "each adds a photo; Lina also some with names that Windows forbids or takes for one"
python3 scripts/lib/small_jpegs.py "$WORLD/photos" 3 160 120
number=0
for name in "${PEOPLE[@]}"; do
  at "$name" does add-image "$WORLD/photos/picture-0000$((number++)).jpg" --as "$name.jpg"
done
at wim does add-image "$PWD/crates/media/codec/tests/media/420.heic"
for odd in con.bmp 'who?.bmp' 'who*.bmp' Sea.bmp sea.bmp Größe.bmp; do
  at lina does add-image "$(picture odd.bmp "$number" 0 0)" --as "$odd"
  number=$((number + 1))
done
all_meet

say "each filters what another has added, and the others make it again"
at lina does filter wim.jpg oil:3 --as lina-made.jpg
at wim does filter armin.jpg style:starry --as wim-made.webp
at armin does filter 420.heic blur:2 --as armin-made.png
all_meet
for name in "${PEOPLE[@]}"; do
  for version in lina-made.jpg wim-made.webp armin-made.png; do
    [[ $version != "$name"-* ]] || continue
    at "$name" does verify "$version"
    grep -q '"verified":true' "$WORLD/answer.json" || fail "$name about $version: $(cat "$WORLD/answer.json")"
  done
  for format in jpg webp png; do
    at "$name" does apply "$WORLD/photos/picture-00000.jpg" "$WORLD/$name.$format" vignette:50
    cmp "$WORLD/lina.$format" "$WORLD/$name.$format" || fail "$name makes another $format than lina"
  done
done
held "all verify each other's versions, and make the same JPEG, WebP and PNG to the bit"

say "Wim and Armin are killed right after a change, and Lina goes on"
for name in wim armin; do
  at "$name" does --no-sync add-image "$(picture "last-of-$name.bmp" 0 "${#name}" 0)"
  crash "$name"
done
at lina does --no-sync add-image "$(picture meanwhile.bmp 0 0 255)"
for name in wim armin; do at "$name" up; done
until_true "Wim is back" at lina linked wim
until_true "Armin is back" at lina linked armin
all_meet

say "each exports the album, and makes a backup"
for name in "${PEOPLE[@]}"; do
  at "$name" does export "$WORLD/export-$name"
  [ "$(contents "$WORLD/export-$name")" = "$(contents "$WORLD/export-lina")" ] || fail "$name has other files than lina"
  at "$name" does backup "$WORLD/backup-$name"
done
[ "$(contents "$WORLD/export-lina" | uniq | wc -l)" = 16 ] || fail "not 16 images: $(ls "$WORLD/export-lina")"
held "the same 16 files"
for name in "${PEOPLE[@]}"; do stop "$name"; done

say "homes and backups go to the other systems"
for name in "${PEOPLE[@]}"; do
  for other in "${PEOPLE[@]}"; do
    [ "$other" != "$name" ] || continue
    cp -r "$WORLD/$name" "$WORLD/$name-copied-to-$other"
    by "$other" does "$name-restored-by-$other" restore-backup "$WORLD/backup-$name"
    for home in "$name-copied-to-$other" "$name-restored-by-$other"; do
      [ "$(by "$other" digest "$home")" = "$DIGEST" ] || fail "$home has another digest: $(by "$other" as "$home" --no-sync get-or-set)"
      by "$other" does "$home" --no-sync export "$WORLD/export-$home"
      [ "$(contents "$WORLD/export-$home")" = "$(contents "$WORLD/export-lina")" ] || fail "$home has other files"
    done
  done
  held "the home and the backup of $name open on both, with the same digest and files"
done
down central
