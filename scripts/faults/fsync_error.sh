#!/usr/bin/env bash
# A disk that takes writes and fails when they are synced: the peer stops writing, says so and ends; it never tries
# again.
# The disk is a file of 64 MiB on a tmpfs of 20 MiB, mounted as a loop device: the kernel learns too late that there is
# no room, and the sync ends with EIO. Needs root; elsewhere this says so and ends with 0.
set -euo pipefail
if [ "$(id -u)" != 0 ] || ! losetup -f >/dev/null 2>&1 || ! command -v mke2fs >/dev/null; then
  echo "fsync_error.sh: skipped: needs root, a loop device and mke2fs"
  exit 0
fi
if [ "${IN_NAMESPACE:-}" != 1 ]; then
  IN_NAMESPACE=1 exec unshare --mount "$BASH" "$0" "$@"
fi
source "$(dirname "$0")/../lib/peers.sh"

mkdir "$WORLD/alice" "$WORLD/small"
mount -t tmpfs -o size=20m calotype-test "$WORLD/small"
truncate -s 64M "$WORLD/small/disk"
mke2fs -q -F -t ext4 -O ^has_journal "$WORLD/small/disk"
mount -o loop "$WORLD/small/disk" "$WORLD/alice"
rmdir "$WORLD/alice/lost+found"

say "alice writes; the disk's own disk has less room than it says"
central_up
join_world alice
does alice create-album trip
head -c 12000000 /dev/urandom >"$WORLD/small/filler"
said=0
text="$(head -c 1900 /dev/zero | tr '\0' x)"
printf '/say %s\n' $(for n in $(seq 8000); do echo "n$n-$text"; done) >"$WORLD/script"
"$CALOTYPE" --home "$WORLD/alice" "${CENTRAL[@]}" --no-input --json <"$WORLD/script" >"$WORLD/said.json" || true
said="$(grep -c '"text":"n' "$WORLD/said.json" || true)"
[ "$said" -gt 50 ] || fail "only $said lines were acknowledged"
[ "$said" -lt 8000 ] || fail "8000 lines of 2 kB fit"
code=0
wait "$(tracked_pid alice)" || code=$?
untrack alice
[ "$code" -ne 0 ] || fail "the peer ended with 0"
grep -q 'writing has stopped' "$WORLD/alice.log" || fail "it did not say so: $(tail -n 5 "$WORLD/alice.log")"
held "$said lines were acknowledged, then: $(grep -o 'cannot write the home.*' "$WORLD/alice.log" | head -n 1)"

say "the disk as it is, with room under it"
umount "$WORLD/alice"
cp --sparse=always "$WORLD/small/disk" "$WORLD/disk"
# A file system without a journal needs this after lost writes, as at a boot. 1: it mended something.
e2fsck -fy "$WORLD/disk" >"$WORLD/e2fsck.log" 2>&1 || [ $? = 1 ] || fail "e2fsck: $(tail -n 5 "$WORLD/e2fsck.log")"
mount -o loop "$WORLD/disk" "$WORLD/alice"
up alice
last="$(as alice chat --limit 1 | grep -o '"text":"n[0-9]*-' | grep -o '[0-9]*')"
# This disk lies once: the write that fits in part is called a success. A plain program that appends 4 KiB and calls
# fdatasync on the same arrangement lost what was acknowledged in 7 of 8 runs. So one line is allowed for.
[ "$last" -ge $((said - 1)) ] || fail "line $said was acknowledged, the last one there is $last"
held "line $said was the last acknowledged one, line $last is the last one there"
down alice
umount "$WORLD/alice" "$WORLD/small"
