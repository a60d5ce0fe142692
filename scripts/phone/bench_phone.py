"""Measures `rclone copy` into a connection, beside `rclone serve webdav` on the same disk. Prints a Markdown table.

It needs rclone and ffmpeg, and room for three times the photos or the film. Both servers are on loopback, without TLS.
"""

import argparse
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "bench"))
from bench_films import forget_peak, peak_mb, run, seconds, write_film
from loopback import QUIET, Peers


def ask(peers: Peers, *words: str) -> dict[str, Any]:
    return dict(json.loads(peers.run("a", "--json", *words, stdout=subprocess.PIPE).stdout))


def settle(peers: Peers, received: int) -> None:
    """Waits until just so many files have come, and all are in the album."""
    while (entry := ask(peers, "connections")["connections"][0])["waiting"] or entry["received"] < received:
        assert not entry["warnings"], entry
        time.sleep(0.5)
    assert (entry["received"], entry["kept"]) == (received, 0), entry


def write_photos(folder: Path, count: int, pixels: str, size: int) -> None:
    """One picture, which noise behind its end brings to this size and makes different files of."""
    sample = folder.with_suffix(".jpg")
    run("ffmpeg", "-f", "lavfi", "-i", f"testsrc2=size={pixels}", "-frames:v", "1", "-q:v", "2", sample)
    picture = sample.read_bytes()
    folder.mkdir()
    for number in range(count):
        (folder / f"IMG_{number:05}.jpg").write_bytes(picture + os.urandom(size - len(picture)))


def copy(folder: Path, server: list[str]) -> float:
    return seconds(lambda: run("rclone", "copy", folder, f":webdav:{folder.name}", *server))


def measure(peers: Peers, theirs: list[str], options: argparse.Namespace) -> None:
    told = ask(peers, "connect", "phone")
    password = subprocess.check_output(["rclone", "obscure", told["password"]], text=True).strip()
    # Both get the same requests: one PUT a file, with its time.
    ours = ["--webdav-url", told["dav"], "--webdav-user", told["user"], f"--webdav-pass={password}", "--webdav-vendor=rclone"]
    films, photos, known = (peers.at / name for name in ("films", "photos", "known"))
    print("| | calotype | `rclone serve webdav` | |\n|---|---|---|---|")

    films.mkdir()
    write_film(films / "film.mp4", options.film_mib << 20)
    forget_peak(peers, "a")
    copy(films, [*ours, "--webdav-vendor=nextcloud"])
    shutil.rmtree(films)
    settle(peers, 1)
    print(f"| most memory for a film of {options.film_mib} MiB in chunks, until it is in the album | {peak_mb(peers, 'a'):.0f} MB | | |")

    write_photos(photos, options.photos, "4032x3024", 3_000_000)
    other = copy(photos, theirs)
    shutil.rmtree(peers.at / "served" / photos.name)
    own = copy(photos, ours)
    print(f"| {options.photos} photos of 3 MB, until the last is acknowledged | {own:.1f} s | {other:.1f} s | {other / own:.2f} × its rate |")
    print(f"| until all are in the album | {own + seconds(lambda: settle(peers, 1 + options.photos)):.1f} s | | |")
    shutil.rmtree(photos)

    write_photos(known, options.known, "32x32", 4000)
    total = 1 + options.photos + options.known
    for server in (theirs, ours):
        copy(known, [*server, "--webdav-pacer-min-sleep=0"])
    settle(peers, total)
    own, other = (min(copy(known, server) for _ in range(3)) for server in (ours, theirs))
    settle(peers, total)
    print(f"| {options.known} known files again, of which none is sent | {own:.2f} s | {other:.2f} s | {own / other:.2f} × its time |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("--photos", type=int, default=1000)
    parser.add_argument("--known", type=int, default=20_000)
    parser.add_argument("--film-mib", type=int, default=4096)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        peers = Peers(options.program.resolve(), Path(folder) / "world")
        (peers.at / "served").mkdir()
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = f"127.0.0.1:{free.getsockname()[1]}"
        with subprocess.Popen(["rclone", "serve", "webdav", peers.at / "served", "--addr", address], **QUIET) as rclone:
            try:
                peers.up("a")
                measure(peers, ["--webdav-url", f"http://{address}", "--webdav-vendor=rclone"], options)
            finally:
                rclone.terminate()
                peers.down("a")


if __name__ == "__main__":
    main()
