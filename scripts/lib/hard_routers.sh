# shellcheck shell=bash
# Alice and Bob, each behind a router that gives each connection another port, so that knocking cannot work. Sourced after
# machines.sh and internet.sh.

# miniupnpd maps nothing at the addresses that are set aside for examples. This network is closed, so any other will do.
NORTH=11.0.1.1
router north west "$NORTH" drop fully-random
router south east 11.0.2.1 drop fully-random
lives alice north 192.168.1.20
lives bob south 192.168.2.20
for name in north south; do
  ip netns exec "$name" nft insert rule ip home through ct status dnat accept
done

# alice_has_album: she has one with a picture, and her calotype stays on.
alice_has_album() {
  works alice register alice --password-file "$WORLD/password" >/dev/null
  works alice create-album trip >/dev/null
  noise 64 64 >"$WORLD/first.bmp"
  works alice add-image "$WORLD/first.bmp" >/dev/null
  stays alice
}

# bob_joins CODE: bench/speed_limits.sh allows ten seconds from Enter to the open album.
bob_joins() {
  local begun took
  begun="$(millis)"
  on bob join "$1" --user bob --password-file "$WORLD/password" >"$WORLD/joined.json" 2>"$WORLD/join.log" ||
    fail "$(cat "$WORLD/joined.json")"
  took="$(($(millis) - begun))"
  [ "$(pictures_of bob)" = 1 ] || fail "he does not see the picture"
  held "the album was open after $took ms"
  judge_speed "$took" 10
}

# doctor_says NAME TEXT
doctor_says() {
  on "$1" doctor >"$WORLD/doctor.json" || true
  grep -qF "$2" "$WORLD/doctor.json" || fail "the doctor does not say \"$2\": $(cat "$WORLD/doctor.json")"
  held "the doctor says: $2"
}
