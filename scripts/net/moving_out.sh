#!/usr/bin/env bash
# A household that has never invited anybody, so that all of it listens on its own computer only. Mia moves out to a laptop in the
# same network. Nobody types a code, and a later photo crosses each way.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh

# has_photo MACHINE FILE [FLAG…]: whether the album has the very bytes there.
has_photo() {
  local name="$1" file="$2"
  shift 2
  rm -f "$WORLD/saved.bmp"
  on "$name" "$@" save "$(basename "$file")" "$WORLD/saved.bmp" --album family >/dev/null && cmp -s "$file" "$WORLD/saved.bmp"
}

say "Alice, Ben and Mia share one computer and the album family"
machine alice 192.168.7.20
works alice register alice --password-file "$WORLD/password" >/dev/null
works alice create-album family >/dev/null
before="$(picture before.bmp 10 90 200)"
works alice add-image "$before" >/dev/null
stays alice
bens_home="$(works alice household add ben --album family | text home)"
mias_home="$(works alice household add mia --album family | text home)"
mkdir "$WORLD/vault"
works alice add-vault "$WORLD/vault" --all-albums >/dev/null
works alice --home "$mias_home" add-image "$(picture early.bmp 50 50 50)" --album family >/dev/null
works alice --home "$mias_home" sync --album family --timeout "${DEADLINE_SECONDS}s" >/dev/null

say "Mia moves out"
works alice household remove mia --to "$WORLD/stick" --yes >/dev/null
machine laptop 192.168.7.30
works laptop restore-backup "$WORLD/stick" >/dev/null
has_photo laptop "$before" || fail "she lacks the album's original"
stays laptop
held "she has the album on her laptop"

say "both add a photo"
from_alice="$(picture alice.bmp 200 90 10)"
from_mia="$(picture mia.bmp 90 200 10)"
works alice add-image "$from_alice" >/dev/null
works laptop add-image "$from_mia" --album family >/dev/null
until_true "Alice's photo reaches Mia" has_photo laptop "$from_alice"
until_true "Mia's photo reaches Alice" has_photo alice "$from_mia"
until_true "Mia's photo reaches Ben" has_photo alice "$from_mia" --home "$bens_home"
held "a photo has crossed each way"

# Four originals, each with a preview.
vault_has_all() { on alice vaults --album family | grep -q '"files":8,"lacking_files":0'; }
until_true "the vault has Mia's photo" vault_has_all
held "the household's vault does not wait for her to send it"

ends laptop
ends alice
