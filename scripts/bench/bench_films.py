"""Measures a long film between two peers on loopback, and an import of camera JPEGs, beside plain tools.

It prints Markdown tables. It needs ffmpeg, b3sum and vipsthumbnail, and room for three times the film.

The film counts as received only when it is synced to disk, whereas `cp` and `b3sum` do not sync. Both peers share the processors.
"""

import argparse
import os
import shutil
import struct
import subprocess
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from loopback import QUIET, Peers

PHOTO_SIZE = (4032, 3024)


def run(*command: str | Path) -> None:
    subprocess.run(command, check=True, **QUIET)


def seconds(work: Callable[[], object]) -> float:
    """The time of some work, which begins with nothing waiting to be written."""
    os.sync()
    begun = time.monotonic()
    work()
    return time.monotonic() - begun


def write_film(path: Path, size: int) -> None:
    """Two seconds of a test picture, and a box of noise up to this size."""
    run("ffmpeg", "-f", "lavfi", "-i", "testsrc2=size=1920x1080:duration=2", "-pix_fmt", "yuv420p", "-preset", "ultrafast", path)
    noise = os.urandom(1 << 24)
    with path.open("ab") as file:
        file.write(struct.pack(">I4sQ", 1, b"mdat", size - file.tell()))
        while file.tell() < size:
            file.write(noise[: size - file.tell()])


def peak_mb(peers: Peers, user: str) -> float:
    status = Path(f"/proc/{peers.running[user].pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) * 1024 / 1e6


def forget_peak(peers: Peers, user: str) -> None:
    """Logging in takes 64 MiB for the password's hash, which is no part of the work."""
    Path(f"/proc/{peers.running[user].pid}/clear_refs").write_text("5")


def measure_film(peers: Peers, size: int) -> None:
    film, copy = peers.at / "film.mp4", peers.at / "copy.mp4"
    write_film(film, size)
    peers.up("b")
    peers.run("a", "create-album", "trip")
    peers.join("b")
    peers.run("b", "sync")
    peers.down("b")

    def by_plain_tools() -> None:
        run("cp", "--reflink=never", film, copy)
        run("b3sum", copy)

    def receive() -> None:
        """The download begins while the peer starts, so its start counts."""
        peers.up("b")
        forget_peak(peers, "b")
        peers.all_at("b", 1)

    plain = seconds(by_plain_tools)
    copy.unlink()
    forget_peak(peers, "a")
    added = seconds(lambda: peers.run("a", "add-image", film))
    film.unlink()
    sent = seconds(receive)
    saved = seconds(lambda: peers.run("b", "save", "film.mp4", copy))
    copy.unlink()
    zipped = seconds(lambda: peers.run("b", "export", "--zip", copy))
    copy.unlink()
    print(f"| a film of {size / 2**30:g} GiB | time | rate, beside `cp` + `b3sum` | goal |\n|---|---|---|---|")
    print(f"| `cp` + `b3sum`, which do not sync | {plain:.1f} s | {size / plain / 1e6:.0f} MB/s | – |")
    print(f"| from one peer to the other | {sent:.1f} s | {plain / sent:.2f} × | ≥ 0.6 × |")
    for title, took in [("add-image", added), ("save", saved), ("export --zip", zipped)]:
        print(f"| `{title}` | {took:.1f} s | {plain / took:.2f} × | – |")
    print(f"| most memory in all that: sender; receiver | {peak_mb(peers, 'a'):.0f}; {peak_mb(peers, 'b'):.0f} MB | – | ≤ 150 MB |\n", flush=True)


def with_own_pixels(jpeg: bytes, number: int) -> bytes:
    """Adds the number's digits to steps of the quantisation table. Photos with equal pixels would share their previews and edits."""
    changed = bytearray(jpeg)
    # The marker, the length and the table's id come first.
    table = jpeg.index(b"\xff\xdb") + 5
    # The lowest frequencies come first, since only they reach a preview.
    for step in 1, 2, 4, 3, 5, 6:
        number, digit = divmod(number, 6)
        changed[table + step] += digit
    return bytes(changed)


def write_photos(folder: Path, count: int, size: tuple[int, int] = PHOTO_SIZE) -> list[Path]:
    """JPEGs, by default of 12 megapixels and about 4 MB, as a phone's."""
    folder.mkdir()
    first = folder.with_name("first.jpg")
    source = "testsrc2=size={}x{},noise=alls=12:allf=u".format(*size)
    run("ffmpeg", "-f", "lavfi", "-i", source, "-frames:v", "1", "-pix_fmt", "yuvj420p", "-q:v", "2", "-huffman", "default", first)
    photo, paths = first.read_bytes(), [folder / f"{number:04}.jpg" for number in range(count)]
    for number, path in enumerate(paths):
        path.write_bytes(with_own_pixels(photo, number))
    return paths


def write_thumbnails(photos: list[Path], side: int, output: str) -> None:
    """By two processes at once. No photo is enlarged."""
    commands = [["vipsthumbnail", "-s", f"{side}>", "-o", output, *map(str, photos[half::2])] for half in (0, 1)]
    for process in [subprocess.Popen(command, **QUIET) for command in commands]:
        assert process.wait() == 0


def copy_and_sync(folder: Path, copy: Path) -> None:
    run("cp", "-r", "--reflink=never", folder, copy)
    run("sync")


def import_by_plain_tools(photos: list[Path], copies: Path) -> None:
    """Stores the photos' folder durably, and makes previews of calotype's size and quality."""
    copy_and_sync(photos[0].parent, copies)
    write_thumbnails(photos, 512, f"{copies}/small_%s.jpg[Q=80]")


def measure_import(peers: Peers, photos: list[Path], rounds: int) -> None:
    folder, copies, count = photos[0].parent, peers.at / "copies", len(photos)

    ours, theirs = [], []
    for number in range(rounds):
        user = f"c{number}"
        peers.up(user)
        peers.run(user, "create-album", "photos")
        ours.append(seconds(partial(peers.run, user, "add-image", folder)))
        peers.down(user)
        shutil.rmtree(peers.at / user)
        theirs.append(seconds(partial(import_by_plain_tools, photos, copies)))
        shutil.rmtree(copies)
    title = f"{count} JPEGs of 12 megapixels and {photos[0].stat().st_size / 1e6:.1f} MB, best of {rounds}"
    print(f"| {title} | ours | `cp`, `sync`, two `vipsthumbnail` at once | ratio | goal |\n|---|---|---|---|---|")
    print(f"| `add-image` | {min(ours):.1f} s | {min(theirs):.1f} s | {min(ours) / min(theirs):.2f} × | ≤ 0.8 × |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("--gib", type=float, default=4, help="size of the film; 0 leaves it out")
    parser.add_argument("--photos", type=int, default=200, help="number of JPEGs; 0 leaves them out")
    parser.add_argument("--rounds", type=int, default=3, help="of the import")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        peers = Peers(arguments.program.resolve(), Path(folder) / "peers")
        try:
            peers.up("a")
            if arguments.gib:
                measure_film(peers, int(arguments.gib * 2**30))
            if arguments.photos:
                photos = write_photos(peers.at / "photos", arguments.photos)
                measure_import(peers, photos, arguments.rounds)
        finally:
            for user in list(peers.running):
                peers.down(user)


if __name__ == "__main__":
    main()
