"""Measures how quickly a phone's photos come in and are shown, beside other programs. Prints a Markdown table with the goals.

FOLDER has real HEICs of 12 megapixels; the test folders of pillow_heif and of Immich's test-assets have some. The larger numbers of
files are copies of these that differ in a few bytes behind their pictures. The phone's JPEGs are those in FOLDER, or else the HEICs
as JPEGs of quality 92.

It needs heif-convert, vipsthumbnail, rclone, chromium, `npm ci --prefix crates/ui/gallery-server/tests`, and room for three times the JPEGs.
It ends with 1 if a goal is missed by more than a tenth.

`vipsthumbnail` is given 512 pixels, the size of calotype's previews. The comparison is fair only if no file contains a larger
thumbnail, so that both programs have to decode the full picture.
"""

import argparse
import json
import os
import shutil
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from bench_films import run, seconds
from loopback import Peers

ROOT = Path(__file__).resolve().parent.parent.parent
# The long side of calotype's previews.
PREVIEW_SIDE = 512
VIEWED_PHOTOS = 9


@dataclass
class Row:
    what: str
    measured: str
    value: float
    goal: float
    unit: str

    def is_met(self) -> bool:
        return self.value <= 1.1 * self.goal

    def __str__(self) -> str:
        digits = 0 if self.unit == "ms" else 2
        verdict = "" if self.is_met() else ", MISSED"
        return f"| {self.what} | {self.measured} | {self.value:.{digits}f} {self.unit} | ≤ {self.goal:g} {self.unit}{verdict} |"


def files_named(folder: Path, *endings: str) -> list[Path]:
    return sorted(path for path in folder.iterdir() if path.suffix.lower() in endings)


def write_copies(sources: list[Path], folder: Path, count: int) -> list[Path]:
    """Each copy ends in an empty box of ISO/IEC 14496-12 with its number. A JPEG's reader ignores that too."""
    folder.mkdir()
    contents = [source.read_bytes() for source in sources]
    copies = []
    for number in range(count):
        which = number % len(sources)
        copy = folder / f"IMG_{number:06}{sources[which].suffix}"
        copy.write_bytes(contents[which] + struct.pack(">I4sQ", 16, b"free", number))
        copies.append(copy)
    return copies


def measure_apply(peers: Peers, heics: list[Path], options: argparse.Namespace) -> Row:
    """The two programs take turns. Each file counts with its best times, and the worst file is the result."""
    result = peers.at / "result.jpg"
    pairs = []
    for heic in heics:
        ours = []
        theirs = []
        for _ in range(options.rounds):
            result.unlink(missing_ok=True)
            ours.append(seconds(partial(peers.run, "a", "apply", heic, result, "grayscale", "--force")))
            theirs.append(seconds(partial(run, "heif-convert", heic, result)))
        pairs.append((min(ours), min(theirs)))

    own, other = max(pairs, key=lambda pair: pair[0] / pair[1])
    what = f"`apply x.heic out.jpg grayscale`, the worst of {len(heics)} files"
    return Row(what, f"{own:.2f} s; `heif-convert` {other:.2f} s", own / other, 1, "×")


def measure_import(peers: Peers, heics: list[Path], options: argparse.Namespace) -> Row:
    copies = write_copies(heics, peers.at / "heics", options.heics)
    cores = len(os.sched_getaffinity(0))

    def make_thumbnail(heic: Path) -> None:
        run("vipsthumbnail", heic, "--size", str(PREVIEW_SIDE), "-o", peers.at / f"{heic.stem}.jpg[Q=80]")

    def make_all_thumbnails() -> None:
        with ThreadPoolExecutor(cores) as pool:
            list(pool.map(make_thumbnail, copies))

    peers.run("a", "create-album", "heics")
    other = seconds(make_all_thumbnails)
    own = seconds(lambda: peers.run("a", "--album", "heics", "add-image", peers.at / "heics"))
    assert len(peers.ask("a", "--album", "heics", "get-images")["images"]) == len(copies)
    measured = f"{own:.1f} s; {cores} `vipsthumbnail --size {PREVIEW_SIDE}` at once {other:.1f} s"
    return Row(f"`add-image` of {len(copies)} HEICs", measured, own / other, 0.7, "×")


def measure_viewer(peers: Peers, heics: list[Path], _options: argparse.Namespace) -> Row:
    write_copies(heics, peers.at / "viewed", VIEWED_PHOTOS)
    peers.run("a", "create-album", "viewed")
    peers.run("a", "--album", "viewed", "add-image", peers.at / "viewed")

    with peers.start("a", "--json", "--album", "viewed", "gallery", stdout=subprocess.PIPE) as gallery:
        try:
            assert gallery.stdout
            link = json.loads(gallery.stdout.readline())["url"]
            script = ROOT / "crates/ui/gallery-server/tests/benchmark_viewer.js"
            browser = shutil.which(os.environ.get("CHROMIUM", "chromium"))
            assert browser, "chromium is not installed"
            times = json.loads(subprocess.check_output(["node", script, link, browser]))
        finally:
            gallery.terminate()
    measured = f"the slowest of {len(times)}"
    return Row("the gallery's next HEIC, after a second on the last", measured, max(times), 100, "ms")


def phone_jpegs(peers: Peers, heics: list[Path]) -> list[Path]:
    real_jpegs = files_named(heics[0].parent, ".jpg", ".jpeg")
    if real_jpegs:
        return real_jpegs
    converted = [peers.at / f"converted-{number}.jpg" for number in range(len(heics))]
    for heic, jpeg in zip(heics, converted):
        run("heif-convert", "-q", "92", heic, jpeg)
    return converted


def measure_phone(peers: Peers, heics: list[Path], options: argparse.Namespace) -> Row:
    folder = peers.at / "camera"
    copies = write_copies(phone_jpegs(peers, heics), folder, options.jpegs)
    megabytes = sum(copy.stat().st_size for copy in copies) / len(copies) / 1e6
    connection = peers.ask("a", "connect", "phone")
    password = subprocess.check_output(["rclone", "obscure", connection["password"]], text=True).strip()
    server = ["--webdav-url", connection["dav"], "--webdav-user", connection["user"], f"--webdav-pass={password}"]

    upload = seconds(lambda: run("rclone", "copy", folder, ":webdav:camera", "--webdav-vendor=rclone", *server))
    uploaded_at = time.monotonic()
    while True:
        state = peers.ask("a", "connections")["connections"][0]
        assert not state["warnings"] and not state["kept"], state
        if state["received"] == len(copies) and not state["waiting"]:
            break
        time.sleep(0.2)
    in_all = upload + time.monotonic() - uploaded_at

    what = f"a phone's {len(copies):,} JPEGs of {megabytes:.1f} MB, until all are in the album"
    return Row(what, f"{in_all:.1f} s; the upload {upload:.1f} s", in_all / upload, 1.4, "×")


def measure_search(peers: Peers, _heics: list[Path], options: argparse.Namespace) -> Row:
    """The photos are tiny, since a search reads no pixels."""
    for size in ("camera", "plain", "tiny"):
        run(sys.executable, ROOT / "scripts/lib/small_jpegs.py", peers.at / "sources" / size, "3", "16", "12")
    run(sys.executable, ROOT / "scripts/lib/dated_jpegs.py", peers.at / "sources", peers.at / "years", str(options.searched))
    peers.run("a", "create-album", "years")
    importing = seconds(lambda: peers.run("a", "--album", "years", "add-image", peers.at / "years"))

    begun = time.monotonic()
    found = peers.ask("a", "--album", "years", "search", "IMG_000042")
    searching = time.monotonic() - begun
    assert "IMG_000042" in json.dumps(found["images"]), found
    return Row(f"the first search after importing {options.searched:,}", f"the import {importing:.0f} s", searching, 1, "s")


MEASURES: dict[str, Callable[[Peers, list[Path], argparse.Namespace], Row]] = {
    "apply": measure_apply,
    "import": measure_import,
    "viewer": measure_viewer,
    "phone": measure_phone,
    "search": measure_search,
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--rows", nargs="+", choices=list(MEASURES), default=list(MEASURES))
    parser.add_argument("--rounds", type=int, default=3, help="how often each file is converted by each program")
    parser.add_argument("--heics", type=int, default=100, help="how many are added")
    parser.add_argument("--jpegs", type=int, default=1000, help="how many the phone sends")
    parser.add_argument("--searched", type=int, default=100_000, help="how many photos are imported before the search")
    options = parser.parse_args()
    heics = files_named(options.folder.resolve(), ".heic", ".heif")
    if not heics:
        parser.error(f"there is no HEIC in {options.folder}")

    print("| | measured | result | goal |\n|---|---|---|---|")
    are_all_met = True
    for name in options.rows:
        # Each row has a new home, so that none meets the spare-time work that another has left.
        with tempfile.TemporaryDirectory() as folder:
            peers = Peers(options.program.resolve(), Path(folder) / "world")
            peers.up("a")
            try:
                row = MEASURES[name](peers, heics, options)
            finally:
                peers.down("a")
        print(row, flush=True)
        are_all_met &= row.is_met()
    return 0 if are_all_met else 1


if __name__ == "__main__":
    sys.exit(main())
