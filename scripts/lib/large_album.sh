# shellcheck shell=bash
# The album "Family" with the photos of twenty years, for benchmarks. Sourced after lib/machines.sh, with `kept` naming the folder
# of its home.

# shellcheck disable=SC2154 # `kept` is the caller's
export CALOTYPE_CENTRAL_DIR="$kept/central"
mkdir -p "$kept"
in_home() { "$CALOTYPE" --home "$kept/home" --no-lan --no-input --json "$@" </dev/null; }

# serve [FLAG…]: starts the node.
serve() {
  rm -f "$WORLD/node.ready"
  "$CALOTYPE" --home "$kept/home" --no-lan --no-input up "$@" --ready-file "$WORLD/node.ready" </dev/null >>"$WORLD/node.log" 2>&1 &
  track node $!
  until_true "the node gets ready" is_ready node
}

# sources NAME WIDTH HEIGHT: three wide pictures and an upright one.
sources() {
  python3 scripts/lib/small_jpegs.py "$WORLD/sources/$1/wide" 3 "$2" "$3"
  python3 scripts/lib/small_jpegs.py "$WORLD/sources/$1/upright" 1 "$3" "$2"
}

# make_album PHOTOS [ALBUMS]: unless it is there. Further albums take their share of the photos, and a tenth of it is in Family too.
make_album() {
  [ ! -e "$kept/made" ] || return 0
  [ ! -e "$kept/home" ] || fail "$kept has a home that was not finished; remove it"
  say "making $1 photos"
  sources camera 4000 3000
  sources plain 1200 800
  sources tiny 16 12
  python3 scripts/lib/dated_jpegs.py "$WORLD/sources" "$WORLD/photos" "$1"
  serve --register --user alice --password-file "$WORLD/password"
  local albums="${2:-1}" number
  for ((number = 1; number < albums; number++)); do
    mkdir "$WORLD/share"
    find "$WORLD/photos" -type f | sort | awk -v left=$((albums - number + 1)) 'NR % left == 0' | xargs -d '\n' mv -t "$WORLD/share"
    in_home create-album "Trip $number" >/dev/null
    in_home --album "Trip $number" add-image "$WORLD/share" >/dev/null || fail "the photos were not added"
    rm -r "$WORLD/share"
  done
  in_home create-album Family >/dev/null
  in_home --album Family add-image "$WORLD/photos" >"$WORLD/added.json" || fail "the photos were not added"
  rm -r "$WORLD/photos"
  for ((number = 1; number < albums; number++)); do
    in_home --album "Trip $number" copy-image --limit $(($1 / albums / 10 + 1)) --to Family >/dev/null
  done
  down node
  touch "$kept/made"
}
