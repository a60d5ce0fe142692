#!/usr/bin/env bash
# Imports a folder as years of phones and cameras leave it: 1,500 photos and videos of all kinds, each of its own bytes, among other files.
# What is taken comes back byte for byte, what is not is named, and nothing is lost. FILES is another number.
set -euo pipefail
source "$(dirname "$0")/../lib/peers.sh"
cd "$(dirname "$0")/../.."
FILES="${FILES:-1500}"

say "a folder of $FILES photos and videos"
python3 - crates/media/codec/tests/media "$WORLD/phone" "$FILES" <<'PY'
import pathlib, struct, sys, zlib

samples, target, files = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), int(sys.argv[3])
kinds = sorted(path for path in samples.iterdir() if path.suffix not in (".md", ".jxl"))


def another(path, number):
    """The same picture, as a file of its own."""
    bytes_, mark = path.read_bytes(), b"%08d" % number
    if path.suffix == ".jpg":  # a comment
        return bytes_[:2] + b"\xff\xfe" + struct.pack(">H", 10) + mark + bytes_[2:]
    if path.suffix == ".png":  # a text, before the end
        chunk = b"tEXtComment\0" + mark
        return bytes_[:-12] + struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk)) + bytes_[-12:]
    if path.suffix == ".nef":  # bytes that no directory names
        return bytes_ + mark
    return bytes_ + struct.pack(">I", 16) + b"free" + mark  # a box without meaning


for number in range(files):
    kind = kinds[number % len(kinds)]
    folder = target / f"{2015 + number % 10}"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / f"IMG_{number:04}{kind.suffix.upper() if number % 3 else kind.suffix}").write_bytes(another(kind, number))
(target / "old.psd").write_bytes(b"8BPS" + bytes(64))
(target / "Thumbs.db").write_bytes(b"\xd0\xcf\x11\xe0" + bytes(64))
(target / "notes.txt").write_text("no picture\n")
PY

central_up
up alice
does alice register alice --password-file "$WORLD/password"
does alice create-album years
begun=$(date +%s%N)
code=0
as alice add-image "$WORLD/phone" >"$WORLD/told" 2>"$WORLD/failure" || code=$?
took=$((($(date +%s%N) - begun) / 1000000))
[ "$code" = 7 ] || fail "the import ended with $code, not 7: $(head -c 500 "$WORLD/failure")"
does alice export "$WORLD/back" >/dev/null
python3 - "$WORLD" "$FILES" <<'PY' || fail "something was lost"
import hashlib, pathlib, sys

world, files = pathlib.Path(sys.argv[1]), int(sys.argv[2])
hashes = lambda folder: {hashlib.sha256(path.read_bytes()).hexdigest() for path in folder.rglob("*") if path.is_file()}
brought = {hashlib.sha256(path.read_bytes()).hexdigest() for path in world.glob("phone/2*/*")}
back = hashes(world / "back")
assert len(brought) == files, len(brought)
assert back == brought, (len(back - brought), len(brought - back))
PY
grep -q old.psd "$WORLD/told" "$WORLD/failure" || fail "old.psd is not named"
held "$FILES photos and videos came in $took ms and back byte for byte; the PSD is named, exit code 7"
