#!/usr/bin/env bash
# What `connect` promises, where the tier `full` cannot look: the .local name follows a new address, a full disk is told to the phone, and
# gio and davfs2 read the albums and write into one. It runs in namespaces of its own, as root, which davfs2 needs.
#
# Needs: apt install curl davfs2 dbus gvfs-backends libglib2.0-bin
set -euo pipefail
source "$(dirname "$0")/../lib/skip.sh"
if [ "${1:-}" != --inside ]; then
  for program in curl dbus-run-session gio mount.davfs; do
    command -v "$program" >/dev/null || skip "$program is not installed"
  done
  [ "$(id -u)" = 0 ] || skip "davfs2 needs root"
  exec unshare --net --mount --pid --mount-proc --fork --kill-child "$BASH" "$0" --inside
fi
source "$(dirname "$0")/../lib/peers.sh"
export no_proxy='*'

mount -t tmpfs calotype-test /run
mount -t tmpfs calotype-test /var/cache/davfs2
ip link set lo up
ip netns add phone
ip link add lan type veth peer name wifi netns phone
ip link set lan up
ip -n phone link set wifi up
ip -n phone address add 192.168.77.9/24 dev wifi
gets_address() { ip address flush dev lan && ip address add "$1/24" dev lan; }
gets_address 192.168.77.2

mkdir "$WORLD/alice"
mount -t tmpfs -o size=200m,mode=0700 calotype-test "$WORLD/alice"
join_world alice
does alice connect phone
told() { text "$1" <"$WORLD/answer.json"; }
url="$(told lasting_url)" account="$(told user):$(told password)"
host="${url#https://}"
found() { ip netns exec phone python3 "$(dirname "$0")/../lib/mdns.py" ask 192.168.77.9 1 "${host%:*}"; }
is_at() { [ "$(found)" = "$1" ]; }
# sends FILE STATUS
sends() {
  [ "$(ip netns exec phone curl -sk --resolve "$host:$(found)" -u "$account" -T "$1" -o /dev/null -w '%{http_code}' "$url/remote.php/webdav/")" = "$2" ]
}
has() { [ "$(names alice)" = "$* " ]; }
is_closed() { [ -z "$(ss -Hltn "sport = :${host#*:}")" ]; }

say "the machine is carried into another network, and gets a new address when it is back"
until_true "the name is found" is_at 192.168.77.2
gets_address 10.5.0.2
until_true "the port is closed elsewhere" is_closed
gets_address 192.168.77.3
until_true "the name follows" is_at 192.168.77.3
sends "$(picture a.bmp 1 2 3)" 201 || fail "no upload at the new address"
held "the phone finds the new address by the name"

say "the disk fills before that photo is added"
cat /dev/zero >"$WORLD/alice/filler" 2>/dev/null || true
sends "$(picture b.bmp 4 5 6)" 507 || fail "no 507 on a full disk"
truncate -s -8M "$WORLD/alice/filler"
is_named() { as alice connections | grep -q "disk is full"; }
until_true "the refusal is named" is_named
rm "$WORLD/alice/filler"
sends "$WORLD/pictures/b.bmp" 201 || fail "no upload once there is room"
until_true "both are added" has a.bmp b.bmp
held "507 on a full disk, and nothing acknowledged is lost"

does alice connect folder --album camera
folder="$(told url)" photo=Albums/camera/undated/a.bmp
# shellcheck disable=SC2016
dbus-run-session -- bash -ec 'gio mount "$1"; gio list "$1" | grep -qx Albums; gio copy "$1$2" "$3"; gio copy "$4" "$1"; ! gio remove "$1$2"' \
  gio "dav${folder#http}" "$photo" "$WORLD/by-gio" "$(picture c.bmp 7 8 9)" >"$WORLD/gio.log" 2>&1 || fail "gio: $(cat "$WORLD/gio.log")"
cmp "$WORLD/by-gio" "$WORLD/pictures/a.bmp"
until_true "gio's photo is added" has a.bmp b.bmp c.bmp
held "gio lists, reads and writes, and deletes nothing in an album"

printf 'ask_auth 0\nuse_locks 0\nbuf_size 64\ndelay_upload 0\n' >/run/davfs2.conf
mkdir /run/mounted
mount.davfs -o conf=/run/davfs2.conf "$folder" /run/mounted
[ "$(ls /run/mounted/Albums)" = camera ] || fail "davfs2 does not list the album"
cmp "/run/mounted/$photo" "$WORLD/pictures/a.bmp"
cp "$(picture d.bmp 9 9 9)" /run/mounted/
until_true "davfs2's photo is added" has a.bmp b.bmp c.bmp d.bmp
umount -i /run/mounted
held "davfs2 lists, reads and writes"

does alice connections --end all
until_true "the name is withdrawn" is_at ""
down alice
umount -l "$WORLD/alice"
