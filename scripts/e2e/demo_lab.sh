#!/usr/bin/env bash
# The job service as many machines run it: a server, three workers, one of them killed, one added, and a second server that takes
# over when the first one dies. Every result is compared with what `calotype apply` makes of the same picture.
#
# It starts a PostgreSQL of its own in a temporary folder; without PostgreSQL it says so and does nothing.
# CALOTYPE and CALOTYPE_LAB name the programs (default: those of target/debug).
set -euo pipefail
cd "$(dirname "$0")/../.."
target="${CARGO_TARGET_DIR:-target}/debug"
CALOTYPE="$(realpath "${CALOTYPE:-$target/calotype}")"
CALOTYPE_LAB="$(realpath "${CALOTYPE_LAB:-$target/calotype-lab}")"

postgres="$(find /usr/lib/postgresql/*/bin "${PATH//:/ }" -maxdepth 1 -name initdb -printf '%h\n' 2>/dev/null | head -n 1 || true)"
source scripts/lib/skip.sh
source scripts/lib/waiting.sh
[ -n "$postgres" ] || skip "PostgreSQL is not installed"

work="$(mktemp -d)"
pids=()
finish() {
  local pid
  for pid in "${pids[@]}"; do kill -9 "$pid" 2>/dev/null || true; done
  [ -z "${database:-}" ] || { kill -INT "$database" 2>/dev/null && wait "$database" 2>/dev/null || true; }
  rm -rf "$work"
}
trap finish EXIT
fail() { echo "failed: $*" >&2; exit 1; }

# PostgreSQL does not run as root.
as=()
mkdir "$work/db"
if [ "$(id -u)" = 0 ]; then
  chmod 755 "$work"
  chown nobody "$work/db"
  as=(setpriv --reuid=nobody --regid=nogroup --clear-groups)
fi
(cd "$work/db" && "${as[@]}" "$postgres/initdb" -D data -U lab --auth=trust --no-sync -E UTF8 --locale=C >/dev/null)
(cd "$work/db" && exec "${as[@]}" "$postgres/postgres" -D data -k "$work/db" -c listen_addresses= 2>log) &
database=$!
url="postgres://lab@${work//\//%2F}%2Fdb/postgres"

is_ready() {
  kill -0 "$server" || fail "$1 does not start"
  [ -e "$work/$1" ]
}
# Starts a server and prints its address.
serve() {
  "$CALOTYPE_LAB" serve --http 127.0.0.1:0 --workers 0 --database "$url" --ready-file "$work/$1" >/dev/null &
  pids+=($!)
  server=$!
  until_true "$1 gets ready" is_ready "$1"
  address="$(sed 's/.*"http":"\([^"]*\)".*/\1/' "$work/$1")"
}
worker() {
  "$CALOTYPE_LAB" worker --controller "$1" --worker-name "$2" --jobs 1 >/dev/null 2>&1 &
  pids+=($!)
  worker=$!
}

serve first
first=$server at_first=$address
serve second
at_second=$address
worker "$at_first" one
killed=$worker
worker "$at_first" two
worker "$at_second" three

ask() { curl -sS --fail-with-body -H "Authorization: Bearer $token" "$@"; }
field() { sed "s/.*\"$1\":\"\([^\"]*\)\".*/\1/"; }
token="$(curl -sS --fail-with-body -u ann:secret "http://$at_first/login" | field token)"

recipe=median:4
order="$(ask -d "{\"filter\": \"$recipe\"}" "http://$at_first/workloads" | field workload_id)"
source=docs/pictures/filters.jpg
count=12
for ((number = 1; number <= count; number++)); do
  "$CALOTYPE" apply "$source" "$work/$number.png" "crop:$((20 * number)),0,200,160" >/dev/null
  ask -F "workload_id=$order" -F type=original -F "data=@$work/$number.png" "http://$at_first/images" >/dev/null
  case $number in
    4) kill -9 "$killed"; worker "$at_second" four ;;
    8) kill -9 "$first" ;;&
    8) at_first=$at_second ;;
  esac
done
echo "a worker and a server were killed; the other server has the rest"

deadline=$((SECONDS + DEADLINE_SECONDS))
while true; do
  state="$(ask "http://$at_second/workloads/$order")"
  [ "$(field status <<<"$state")" != completed ] || break
  [ "$SECONDS" -lt "$deadline" ] || fail "not done: $state"
  sleep 0.1
done

ask "http://$at_second/workloads/$order/files" | tr '{' '\n' | grep -o '"result_id":"[^"]*"' | field result_id >"$work/results"
[ "$(sort -u "$work/results" | wc -l)" = "$count" ] || fail "not $count results"
number=0
while read -r result; do
  number=$((number + 1))
  ask "http://$at_second/images/$result" >"$work/got.png"
  "$CALOTYPE" apply "$work/$number.png" "$work/wanted.png" "$recipe" --force >/dev/null
  cmp "$work/got.png" "$work/wanted.png" || fail "picture $number differs"
done <"$work/results"
echo "all held: $count results, each the same bytes as apply writes"
