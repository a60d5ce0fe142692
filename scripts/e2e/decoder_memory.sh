#!/usr/bin/env bash
# Wine and qemu, like macOS, limit the memory of no process. There only the decoder's own count stops a picture of one pixel whose
# colour profile unpacks to 48 MB. scripts/ports.sh calls this.
#
#   scripts/e2e/decoder_memory.sh EMULATOR PROGRAM
set -euo pipefail
question="$(mktemp)"
trap 'rm "$question"' EXIT

# The question for the pixels, the file, and the byte that lets it decode: see crates/media/decoder/src/wire.
python3 - >"$question" <<'PYTHON'
import struct, sys, zlib
def chunk(kind, body): return struct.pack(">I", len(body)) + kind + body + struct.pack(">I", zlib.crc32(kind + body))
png = b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", struct.pack(">IIBBBBB", 1, 1, 8, 0, 0, 0, 0))
png += chunk(b"iCCP", b"large\0\0" + zlib.compress(bytes(48_000_000))) + chunk(b"IDAT", zlib.compress(b"\0\0")) + chunk(b"IEND", b"")
sys.stdout.buffer.write(b"p" + struct.pack("<Q", len(png)) + png + b"!")
PYTHON

# decode_with BYTES: of memory, besides that for the file and the pixels. A decoder may write to pipes only.
decode_with() { said="$("${program[@]}" __decode 1000 1000 1000000 "$1" 60 <"$question" 2>&1 >/dev/null)"; }
program=("$@")
decode_with 256000000 || { echo "NOT: it fails with the usual memory: $said" >&2; exit 1; }
if decode_with 16000000 || [[ $said != *'memory allocation of'* ]]; then
  echo "NOT: it was not stopped by its count: $said" >&2
  exit 1
fi
echo "  ok: in $1 a decoder ends at its limit of memory"
