# Peers for the demos, from outside: processes on loopback in a temporary folder, spoken to by one-shots with --json.
# Sourced, not run. Everything started here is ended, and the folder removed, however the demo ends.

source "$(dirname "${BASH_SOURCE[0]}")/waiting.sh"

CALOTYPE="${CALOTYPE:-$(dirname "${BASH_SOURCE[0]}")/../../target/debug/calotype}"
[ -x "$CALOTYPE" ] || { echo "no program at $CALOTYPE: cargo build, or set CALOTYPE" >&2; exit 2; }
CALOTYPE="$(cd "$(dirname "$CALOTYPE")" && pwd)/$(basename "$CALOTYPE")"

WORLD="$(mktemp -d "${TMPDIR:-/tmp}/calotype-demo.XXXXXX")"
mkdir -m 700 "$WORLD/run" "$WORLD/user" "$WORLD/pictures"
# Nothing of the user's own is touched or read.
export HOME="$WORLD/user" XDG_RUNTIME_DIR="$WORLD/run" XDG_CONFIG_HOME="$WORLD/user" XDG_DATA_HOME="$WORLD/user"
export CALOTYPE_CENTRAL_DIR="$WORLD/central" CALOTYPE_NO_DESKTOP=1 CALOTYPE_NO_PORT_MAPPING=1
unset CALOTYPE_HOME CALOTYPE_CENTRAL CALOTYPE_LOG
# No demo asks the public DHT.
mkdir "$WORLD/user/calotype"
echo "internet = false" >"$WORLD/user/calotype/config.toml"
echo "correct horse battery staple" >"$WORLD/password"
CENTRAL=()

# The processes of the world. Bash 3.2 has no associative arrays, so a process has the same index in each of these three.
TRACKED_NAMES=() TRACKED_PIDS=() TRACKED_PROGRAMS=()

# index_of NAME: its index in those arrays, or the next free one.
index_of() {
  local index=0
  while [ "$index" -lt "${#TRACKED_NAMES[@]}" ] && [ "${TRACKED_NAMES[index]}" != "$1" ]; do
    index=$((index + 1))
  done
  echo "$index"
}

# track NAME PID [PROGRAM_PID]: notes a process, so that it is ended with the script. If PID is a subshell, PROGRAM_PID is the program
# that it waits for. Ending only the subshell would leave that program writing into its home.
track() {
  local index
  index="$(index_of "$1")"
  TRACKED_NAMES[index]="$1"
  TRACKED_PIDS[index]="$2"
  TRACKED_PROGRAMS[index]="${3:-}"
}

# tracked_pid NAME: the PID that `track` was given.
tracked_pid() { echo "${TRACKED_PIDS[$(index_of "$1")]}"; }

# untrack NAME: for a process that has ended.
untrack() { unset "TRACKED_PIDS[$(index_of "$1")]"; }

end_all() {
  local code=$? index
  trap - EXIT
  for index in "${!TRACKED_PIDS[@]}"; do
    if [ -n "${TRACKED_PROGRAMS[index]}" ]; then kill -9 "${TRACKED_PROGRAMS[index]}"; else kill "${TRACKED_PIDS[index]}"; fi 2>/dev/null || true
  done
  for index in "${!TRACKED_PIDS[@]}"; do
    wait "${TRACKED_PIDS[index]}" 2>/dev/null || true
  done
  if [ "$code" -eq 0 ]; then
    rm -rf "$WORLD"
    [ -n "${SKIPPED:-}" ] || printf '%s: all held in %s s\n' "$(basename "$0")" "$SECONDS"
  else
    printf '%s: FAILED after %s s; homes and logs: %s\n' "$(basename "$0")" "$SECONDS" "$WORLD" >&2
  fi
  exit "$code"
}
trap end_all EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

say() { printf -- '- %s\n' "$*"; }
held() { printf '  ok: %s\n' "$*"; }
fail() {
  printf '  NOT: %s\n' "$*" >&2
  exit 1
}

# started NAME COMMAND…: runs a process of the world until its ready file is there.
started() {
  local name="$1"
  shift
  rm -f "$WORLD/$name.ready"
  "$CALOTYPE" "$@" --ready-file "$WORLD/$name.ready" </dev/null >>"$WORLD/$name.log" 2>&1 &
  track "$name" $!
  until_true "$name gets ready" is_ready "$name"
}
is_ready() {
  kill -0 "$(tracked_pid "$1")" 2>/dev/null || { cat "$WORLD/$1.log" >&2; fail "$1 ended at its start"; }
  [ -s "$WORLD/$1.ready" ]
}

# The central as a process of its own; later peers use it.
central_up() {
  started central central --listen 127.0.0.1:0 --data "$WORLD/central"
  CENTRAL=(--central "$(text address <"$WORLD/central.ready")")
}
# up NAME [FLAG…]: the always-on peer of a home.
up() {
  local name="$1"
  shift
  started "$name" --home "$WORLD/$name" ${CENTRAL[@]+"${CENTRAL[@]}"} --no-input up "$@"
}
join_world() { up "$1" --register --user "$1" --password-file "$WORLD/password"; }

# down NAME: SIGTERM; it has to end with 0.
down() {
  local pid
  pid="$(tracked_pid "$1")"
  kill "$pid"
  wait "$pid" || fail "$1 did not end with 0"
  untrack "$1"
}
# crash NAME: SIGKILL.
crash() {
  local pid
  pid="$(tracked_pid "$1")"
  kill -9 "$pid"
  wait "$pid" 2>/dev/null || true
  untrack "$1"
}

# as NAME COMMAND…: a one-shot in that home, its JSON on stdout.
as() {
  local name="$1"
  shift
  "$CALOTYPE" --home "$WORLD/$name" ${CENTRAL[@]+"${CENTRAL[@]}"} --no-input --json "$@" </dev/null
}
# does NAME COMMAND…: the same for something that has to work and whose answer nobody needs.
does() {
  as "$@" >"$WORLD/answer.json" || fail "$*: $(cat "$WORLD/answer.json")"
}
# text KEY: the first string of that key in the JSON on stdin.
text() { grep -o "\"$1\":\"[^\"]*\"" | head -n 1 | sed 's/^"[^"]*":"//; s/"$//'; }

digest() { as "$1" --no-sync get-or-set | text digest; }
names() { as "$1" --no-sync get-images | grep -o '"name":"[^"]*"' | sed 's/^"name":"//; s/"$//' | sort | tr '\n' ' '; }
# linked NAME USER: whether a device of that user is linked.
linked() { as "$1" peers | grep -q "\"user\":\"$2\",[^}]*\"state\":\"linked\""; }
apart() { ! linked "$1" "$2" && ! linked "$2" "$1"; }

# in_sync NAME…: every one of them says so itself, and the digests are the same.
in_sync() {
  local name first
  for name in "$@"; do
    as "$name" sync --timeout "${DEADLINE_SECONDS}s" >"$WORLD/sync.json" || fail "$name is not in sync: $(cat "$WORLD/sync.json")"
  done
  first="$(digest "$1")"
  [ -n "$first" ] || fail "$1 has no digest"
  for name in "$@"; do
    [ "$(digest "$name")" = "$first" ] || fail "$name has another digest than $1"
  done
  held "$* have the digest ${first:0:8}"
}

# picture NAME RED GREEN BLUE: a small BMP of one colour; its path.
picture() {
  local path="$WORLD/pictures/$1" pixel
  pixel="$(printf '\\x%02x\\x%02x\\x%02x' "$4" "$3" "$2")"
  {
    printf 'BM\x46\0\0\0\0\0\0\0\x36\0\0\0\x28\0\0\0\x02\0\0\0\x02\0\0\0\x01\0\x18\0\0\0\0\0\x10\0\0\0'
    printf '\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0'
    # Two rows of two pixels, each filled up to four bytes.
    printf "$pixel$pixel\\0\\0$pixel$pixel\\0\\0"
  } >"$path"
  printf '%s' "$path"
}
