#!/usr/bin/env bash
# Makes the packages of the built programs and tries them as their users would: the .deb installed by dpkg into an empty root
# folder, the .tar.gz unpacked; in each the installed programs register somebody, make an album, add and filter a picture.
# CALOTYPE names the program that is packed, calotype-central and calotype-lab lie beside it; else all are those of the last dev build.
set -euo pipefail
source "$(dirname "$0")/../lib/skip.sh"
for tool in dpkg dpkg-deb dpkg-shlibdeps strip desktop-file-validate gio; do
  command -v "$tool" >/dev/null || skip "no $tool here (apt install dpkg-dev binutils desktop-file-utils libglib2.0-bin)"
done
# Cargo's things lie in the home that peers.sh exchanges for an empty one.
own_home="$HOME"
source "$(dirname "$0")/../lib/peers.sh"
cd "$(dirname "$0")/../.."

# main_job FOLDER NAME: what docs/start/first-album.md begins with, done by the programs in FOLDER, in a home of that name.
main_job() {
  local programs="$1" name="$2"
  CALOTYPE="$programs/calotype-central" started central --listen 127.0.0.1:0 --data "$WORLD/$name-central"
  CENTRAL=(--central "$(text address <"$WORLD/central.ready")")
  CALOTYPE="$programs/calotype"
  # As the service does it: the peer runs, then the account is made.
  up "$name"
  does "$name" register alice --password-file "$WORLD/password"
  does "$name" create-album trip
  does "$name" add-image "$(picture red.bmp 200 40 40)"
  does "$name" filter red.bmp sepia
  down "$name"
  up "$name"
  [ "$(text user <"$WORLD/$name.ready")" = alice ] || fail "after a restart the account is gone"
  [ "$(names "$name")" = "red.bmp red.sepia.webp " ] || fail "the album has: $(names "$name")"
  down "$name"
  down central
  "$programs/calotype-lab" --version >/dev/null || fail "calotype-lab does not start"
  [ -x "$programs/../share/calotype/stable_diffusion.py" ] || fail "the script for Stable Diffusion is missing"
  held "registered, an album, a picture and its sepia version; all there after a restart"
}

# has_manual FOLDER: the users' pages are there, with their pictures and the internals that they rely on.
has_manual() {
  local page
  for page in README start/first-album guide/invite troubleshooting/lost-photos reference/commands lab/job-service \
    internals/{glossary,defences,media,platforms} networks places map; do
    [ -s "$1/$page.md" ] || fail "the manual lacks $page.md"
  done
  diff -r docs/pictures "$1/pictures" || fail "the manual has other pictures than docs/pictures"
}

say "packages of $CALOTYPE"
HOME="$own_home" scripts/package.sh --quick --programs "$(dirname "$CALOTYPE")" --out "$WORLD/packages"
deb=("$WORLD"/packages/*.deb) archive=("$WORLD"/packages/*.tar.gz)

say "the .deb in a root folder that has its dependencies and nothing else"
root="$WORLD/root"
mkdir -p "$root"/var/lib/dpkg/{info,updates}
for package in $(dpkg-deb -f "${deb[0]}" Depends | sed 's/([^)]*)//g; s/,/ /g'); do
  dpkg-query -s "$package"
  echo
  touch "$root/var/lib/dpkg/info/$package"{,":$(dpkg --print-architecture)"}.list
done >"$root/var/lib/dpkg/status"
# Works without root's rights and PATH, and installs manual pages also where this machine's dpkg is told to leave them out.
dpkg_in_root() {
  PATH="$PATH:/usr/sbin:/sbin" dpkg --root="$root" --force-not-root --path-include='*' "$@" >"$WORLD/dpkg.log" 2>&1
}
[ "$(dpkg-deb -f "${deb[0]}" Recommends)" = ffmpeg ] || fail "the .deb does not recommend ffmpeg"
grep -q 'apt-get install .* ffmpeg' Dockerfile || fail "the image lacks ffmpeg"
dpkg_in_root --install "${deb[0]}" || fail "dpkg: $(cat "$WORLD/dpkg.log")"
dpkg_in_root --verify calotype && [ ! -s "$WORLD/dpkg.log" ] || fail "other files than packed: $(cat "$WORLD/dpkg.log")"
main_job "$root/usr/bin" deb

say "what comes with the programs"
share="$root/usr/share"
for page in calotype calotype-central calotype-add-image; do
  gzip -t "$share/man/man1/$page.1.gz" || fail "no manual page $page"
done
bash --norc -c 'source "$0" && complete -p calotype' "$share/bash-completion/completions/calotype" >/dev/null || fail "bash completes nothing"
[ -s "$share/zsh/vendor-completions/_calotype" ] && [ -s "$share/fish/vendor_completions.d/calotype.fish" ] || fail "completions are missing"
has_manual "$share/doc/calotype"
unit="$root/usr/lib/systemd/user/calotype.service"
if command -v systemd-analyze >/dev/null; then
  # It wants to find the program as well, and does not look into ExecSearchPath.
  sed "s|^ExecStart=|ExecStart=$root/usr/bin/|" "$unit" >"$WORLD/calotype.service"
  said="$(systemd-analyze verify --user --man=no "$WORLD/calotype.service" 2>&1)" && [ -z "$said" ] || fail "the unit: $said"
  held "manual pages, completions, a unit that systemd takes"
else
  held "manual pages, completions; the unit was not looked at, there is no systemd-analyze here"
fi

say "the launcher, with a script in the place of the browser"
entry="$share/applications/calotype.desktop"
said="$(desktop-file-validate "$entry")" && [ -z "$said" ] || fail "the launcher: $said"
[ -s "$share/icons/hicolor/scalable/apps/calotype.svg" ] || fail "the launcher has no icon"
mkdir -p "$WORLD/desktop/calotype"
printf '%s = false\n' lan mdns internet >"$WORLD/desktop/calotype/config.toml"
# It ends the calotype that has started it, which would serve the page until the user logs out.
cat >"$WORLD/desktop/xdg-open" <<'BROWSER'
#!/bin/sh
cat "$1" >"$0.page"
kill "$PPID"
BROWSER
chmod +x "$WORLD/desktop/xdg-open"
# The pipe is open until that calotype has ended.
DISPLAY=none XDG_CONFIG_HOME="$WORLD/desktop" CALOTYPE_HOME="$WORLD/launched" PATH="$WORLD/desktop:$root/usr/bin:$PATH" gio launch "$entry" | cat
grep -q '?token=' "$WORLD/desktop/xdg-open.page" || fail "the launcher opens no browser"
held "the launcher is valid, and opens the gallery"

dpkg_in_root --remove calotype || fail "dpkg: $(cat "$WORLD/dpkg.log")"
[ ! -e "$root/usr" ] || fail "left behind: $(find "$root/usr")"
held "removed without a trace"

say "the .tar.gz"
mkdir "$WORLD/local"
tar -C "$WORLD/local" --strip-components 1 -xzf "${archive[0]}"
has_manual "$WORLD/local/share/doc/calotype"
main_job "$WORLD/local/bin" tar
