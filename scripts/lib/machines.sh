# Machines on one wire: network namespaces of their own, joined by a bridge, inside a namespace where nothing reaches this
# machine's own network. Sourced first, as `source scripts/lib/machines.sh`: the script starts anew in there.
#
# Skips, and says so, where this system gives a user no namespaces (not Linux, or user namespaces turned off).

source scripts/lib/skip.sh
SCRIPT="$(basename "$0")"
if [ "${CALOTYPE_INSIDE:-}" != "$SCRIPT" ]; then
  for tool in unshare ip nsenter; do
    command -v "$tool" >/dev/null || skip "no $tool here"
  done
  if ! unshare --user --map-root-user --net --mount --pid --mount-proc --fork true 2>/dev/null; then
    skip "no namespaces for this user here"
  fi
  export CALOTYPE_INSIDE="$SCRIPT"
  exec unshare --user --map-root-user --net --mount --pid --mount-proc --fork --kill-child bash "$(find scripts -name "$SCRIPT")" "$@"
fi

source scripts/lib/peers.sh
mount -t tmpfs tmpfs /run 2>/dev/null || fail "no folder of our own for the namespaces' names"
mkdir /run/netns
ip link set lo up
ip link add wire type bridge
ip link set wire up

# machine NAME ADDRESS: a namespace with one link to the wire.
machine() {
  ip netns add "$1"
  ip link add "to-$1" type veth peer name net netns "$1"
  ip link set "to-$1" master wire up
  ip -n "$1" link set lo up
  ip -n "$1" link set net up
  ip -n "$1" addr add "$2/24" dev net
}
# moves NAME ADDRESS: the machine gets another address, as a router gives it after a while.
moves() {
  ip -n "$1" addr flush dev net
  ip -n "$1" addr add "$2/24" dev net
}

# What a person's config.toml says; there is no internet here unless a script makes one.
SETTINGS="internet = false"
# on NAME COMMAND…: the program as that person has it: a computer and a home of its own, and no flags or variables.
on() {
  local name="$1" config="$WORLD/$1/.config/calotype"
  shift
  mkdir -p -m 700 "$WORLD/$name/run" "$config"
  [ -e "$config/config.toml" ] || echo "$SETTINGS" >"$config/config.toml"
  ip netns exec "$name" env -i PATH="$PATH" HOME="$WORLD/$name" XDG_RUNTIME_DIR="$WORLD/$name/run" CALOTYPE_COMPUTER="$name" \
    ${TRACE:+CALOTYPE_LOG="$TRACE"} "$CALOTYPE" --json "$@" </dev/null
}
# works NAME COMMAND…: the same for something that has to work; its answer.
works() { on "$@" || fail "$* did not work"; }
# stays NAME: the program goes on running there.
stays() {
  rm -f "$WORLD/$1.ready"
  on "$1" up --ready-file "$WORLD/$1.ready" >>"$WORLD/$1.log" 2>&1 &
  track "$1" $!
  until_true "$1 gets ready" is_ready "$1"
  track "$1" "$(tracked_pid "$1")" "$(pid_of "$1")"
}
# ends NAME: as `down`; what was started is a subshell around the program.
ends() {
  kill "$(pid_of "$1")"
  wait "$(tracked_pid "$1")" || fail "$1 did not end with 0"
  untrack "$1"
}
pictures_of() { on "$1" get-images | grep -o '"name":"[^"]*"' | wc -l; }
# with_central: reads the reply of `invite`, and prints its code with the address of the built-in central, as `-v` shows it.
with_central() {
  sed -E 's/.*"code":"([^"]*)".*"addresses":\["([^"]*)".*"ports":\[([0-9]*).*/\1@\2:\3/'
}
# count_in_logs TEXT NAME…: in how many lines of these people's logs the text is. TRACE says what is logged.
count_in_logs() {
  local name
  for name in "${@:2}"; do cat "$WORLD/$name.log"; done | grep -cF "$1" || true
}
# contents FOLDER…: the hashes of the files, whatever their names.
contents() { find "$@" -type f -exec sha256sum {} + | cut -c 1-64 | sort; }
millis() { date +%s%3N; }
# pid_of NAME: the process that stays there.
pid_of() { grep -o '"pid":[0-9]*' "$WORLD/$1.ready" | cut -d : -f 2; }
