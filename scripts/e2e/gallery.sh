#!/usr/bin/env bash
# The gallery in a real browser: the specs in crates/ui/gallery-server/tests, at the sizes of a desktop and of a phone.
#
#   scripts/e2e/gallery.sh [WORDS FOR PLAYWRIGHT]     such as: viewer --project phone -g zoom
#
#   CALOTYPE=FILE   the program; calotype-lab is beside it, or CALOTYPE_LAB names it
#   ENGINE=NAME     firefox or webkit, in place of chromium
#   ASSETS=DIR      takes the page's files from there, so that a change of them needs no build: crates/ui/gallery-page/assets
#   SHOTS=DIR       leaves screenshots there, light and dark
#   PHOTOS=DIR      shows these JPEGs instead of painted ones
#   STEP_SECONDS=N  lets a step fail after N seconds in place of 120, while a spec is being written
#   KEEP=yes        leaves the homes and their logs
#
# Needs chromium (or CHROMIUM=…), ffmpeg, exiftool, and `npm ci --prefix crates/ui/gallery-server/tests`. What a failed test saw is in target-browser/.
set -euo pipefail
root="$(cd "$(dirname "$0")/../.." && pwd)"
source "$root/scripts/lib/skip.sh"

# A network of its own, with an address for the phones' page. Without one the nodes keep to loopback.
namespaces=(unshare --user --map-root-user --net --mount --pid --mount-proc --fork --kill-child)
if [ "${1:-}" = --inside ]; then
  shift
  export CALOTYPE_TEST_LAN=192.168.77.2
  ip link set lo up
  ip link add lan type veth peer name router
  ip address add "$CALOTYPE_TEST_LAN/24" dev lan
  ip link set lan up
  ip link set router up
  ip route add default via 192.168.77.1
elif "${namespaces[@]}" ip link add lan type veth peer name router 2>/dev/null; then
  exec "${namespaces[@]}" bash "$0" --inside "$@"
fi

case "${ENGINE:-chromium}" in
  chromium)
    # The headless shell is the same engine without the browser's own pages, and takes half the processor time.
    for name in "${CHROMIUM:-chromium-headless-shell}" chromium chromium-browser google-chrome; do
      CHROMIUM="$(command -v "$name")" && break
    done || skip "no chromium here"
    ;;
  firefox) FIREFOX="$(command -v "${FIREFOX:-firefox-esr}" || command -v firefox)" || skip "no firefox here" ;;
  webkit)
    { hash Xvfb xdotool && /usr/bin/python3 -c 'import gi; gi.require_version("WebKit2", "4.1")'; } 2>/dev/null ||
      skip "no WebKitGTK for Python, Xvfb or xdotool here"
    ;;
  *) echo "ENGINE is chromium, firefox or webkit" >&2; exit 2 ;;
esac
for tool in node ffmpeg exiftool; do
  command -v "$tool" >/dev/null || skip "no $tool here"
done
playwright="$root/crates/ui/gallery-server/tests/node_modules/.bin/playwright"
[ -x "$playwright" ] || skip "no Playwright here: npm ci --prefix crates/ui/gallery-server/tests"
export CHROMIUM FIREFOX CALOTYPE="${CALOTYPE:-${CARGO_TARGET_DIR:-$root/target}/debug/calotype}"
[ -x "$CALOTYPE" ] || { echo "no program at $CALOTYPE: cargo build, or set CALOTYPE" >&2; exit 2; }
for name in CALOTYPE ASSETS SHOTS PHOTOS; do
  [ -z "${!name:-}" ] || export "$name=$(realpath -m "${!name}")"
done

"$playwright" test --config "$root/crates/ui/gallery-server/tests" "$@"
[ -n "${CALOTYPE_TEST_LAN:-}" ] || skip "no network namespaces here: no phone was paired"
