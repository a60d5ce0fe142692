"""The steps of scripts/bench/bench_find.sh and scripts/people/bench.sh: python3 find_figures.py STEP ARGUMENT…; `STEPS` lists them.

A step that misses a goal ends with 1.
"""

import json
import os
import pathlib
import random
import re
import shutil
import statistics
import struct
import subprocess
import sys
import time
import zlib
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

Reply = dict[str, Any]

# What ImageMagick does to make each kind of copy.
COPIES = {
    "shrunk": "-resize 40% -quality 70",
    "encoded": "-quality 40",
    "turned": "-rotate 90 -resize 60% -quality 75",
    "mirrored": "-flop -resize 60% -quality 75",
}
CAPTIONS = ["Zoë at the lake", "Dinner in the garden", "The first snow", "Grandma's birthday", "On the way to the summit"]
WORDS = ["garden", "zoe lake", "july 2015", "Rome 2019", "IMG_0123", "beach", "alice", "iphone", "nothing like it"]
SIGHTS = ["dog on a beach", "a red bicycle", "children playing football", "a cake with candles", "fog in a valley"]
TOWNS = [(41.89, 12.49), (48.86, 2.35), (38.72, -9.14), (35.68, 139.69), (40.71, -74.01)]
PAGE = ["--limit", "100"]
# Of the made-up fingerprints, one in so many is a copy of the one before it; and so many show nearly the same.
COPY_EVERY = 10
CROWD_SHARE = 0.03


def ask(home: str, *words: str) -> Reply:
    command = [os.environ["CALOTYPE"], "--home", home, "--no-lan", "--no-input", "--json", *words]
    return json.loads(subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, check=True).stdout)


def timed(home: str, *words: str) -> tuple[float, Reply]:
    """Milliseconds from the start of the command to its end, and its reply."""
    start = time.monotonic()
    reply = ask(home, *words)
    return (time.monotonic() - start) * 1000, reply


def report(what: str, figure: str, goal: str = "", is_met: bool = True) -> bool:
    print(f"{what:<58} {figure:>20}   {goal}{'' if is_met else '   MISSED'}", flush=True)
    return is_met


def copies(home: str, photos_folder: str, work_folder: str) -> bool:
    photos = [path for path in sorted(pathlib.Path(photos_folder).iterdir()) if path.suffix.lower() in (".jpg", ".jpeg")]
    work = pathlib.Path(work_folder)
    work.mkdir()

    def make_copies(number: int) -> None:
        shutil.copy(photos[number], work / f"{number}-original.jpg")
        command = ["convert", str(work / f"{number}-original.jpg"), "-auto-orient", "-colorspace", "sRGB", "-strip"]
        for kind, options in COPIES.items():
            command += ["(", "+clone", *options.split(), "-write", str(work / f"{number}-{kind}.jpg"), "+delete", ")"]
        subprocess.run([*command, "null:"], check=True, env={**os.environ, "MAGICK_THREAD_LIMIT": "1"})

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        list(pool.map(make_copies, range(len(photos))))
    ask(home, "create-album", "Copies")
    ask(home, "add-image", str(work))
    milliseconds, reply = timed(home, "duplicates")
    groups = [[name.removesuffix(".jpg").split("-") for name in group] for group in reply["groups"]]
    found = [kind for group in groups for number, kind in group if [number, "original"] in group]
    mixed = [numbers for group in groups if len(numbers := {int(number) for number, _ in group}) > 1]
    best = sum(group[0][1] == "original" for group in groups)

    print(f"{len(photos)} photos of {photos_folder}, and {len(COPIES)} copies of each")
    met = []
    for kind, options in COPIES.items():
        count = found.count(kind)
        met.append(report(f"found, {kind} ({options})", f"{count} of {len(photos)}", "≥ 99 %", count >= 0.99 * len(photos)))
    met.append(report("groups with different photos", str(len(mixed)), "0", not mixed))
    for numbers in mixed:
        print("  " + " = ".join(photos[number].name for number in sorted(numbers)))
    report("groups whose best copy is the original", f"{best} of {len(groups)}")
    report("files without a fingerprint", str(reply["compared"]["blank"] + reply["compared"]["waiting"]))
    report("duplicates, with making the missing fingerprints", f"{milliseconds / 1000:.1f} s")
    return all(met)


def describe(home: str) -> bool:
    """Gives half of the photos a caption and a year's a tag, and prints the hashes of all."""
    ask(home, "enter-album", "Family")
    for digit, caption in enumerate(CAPTIONS):
        ask(home, "caption", f"IMG_*{digit}.jpg", caption)
    ask(home, "tag", "beach", "--taken", "2015")
    print("\n".join(image["hash"] for image in ask(home, "get-images")["images"]))
    return True


def people(home: str) -> bool:
    """Names two people in each photo, by the last digits of its name, and asks for them."""
    ask(home, "enter-album", "Family")
    for digit in range(10):
        ask(home, "name-person", f"Anna {digit}", f"IMG_*{digit}.jpg", "--box", "0.1,0.1,0.2,0.2")
        ask(home, "name-person", f"Bo {digit}", f"IMG_*{digit}?.jpg")
    one = ["get-images", "--person", "Anna 1", *PAGE]
    met = []
    for what, words, after_naming in [
        ("--person, first page", one, False),
        ("the same for two people", [*one, "--person", "Bo 2"], False),
        ("the same right after a naming", one, True),
        ("people", ["people"], False),
    ]:
        runs = []
        for number in range(9):
            if after_naming:
                ask(home, "name-person", f"Cy {number}", "--person", "Bo 1", "--limit", "1")
            runs.append(timed(home, *words))
        median, total = statistics.median(ms for ms, _ in runs), runs[0][1]["total"]
        goal = "≤ 200 ms" if "--person" in words else ""
        met.append(report(f"{what} ({total} found), median of 9", f"{median:.0f} ms", goal, total > 0 and (median <= 200 or not goal)))
    return all(met)


def write_table(path: pathlib.Path, bytes_max: int, rows: Iterable[tuple[bytes, bytes]]) -> None:
    """A file of the index, as crates/sync/store/src/cache_table.rs reads it, with values that count as made here."""
    with path.open("wb") as file:
        for key, value in rows:
            row = bytes(33) + b"\x01" + value
            slot = key + struct.pack("<H", len(row)) + row.ljust(34 + bytes_max, b"\0")
            file.write(slot + struct.pack("<I", zlib.crc32(slot)))


def make_up(home: str, hashes_file: str, model: str) -> bool:
    chance = random.Random(1)
    files = [bytes.fromhex(line) for line in pathlib.Path(hashes_file).read_text().split()]

    def near(bits: int) -> int:
        return bits ^ sum(1 << bit for bit in chance.sample(range(256), 12))

    def camera() -> bytes:
        latitude, longitude = (round(chance.gauss(degrees, 0.2) * 1e7) for degrees in chance.choice(TOWNS))
        return struct.pack("<ii", latitude, longitude) + chance.choice([b"Apple iPhone 15", b"Nikon D750"])

    fingerprints = [chance.getrandbits(256)]
    for number in range(1, len(files)):
        if number < CROWD_SHARE * len(files):
            fingerprints.append(near(fingerprints[0]))
        else:
            fingerprints.append(near(fingerprints[-1]) if number % COPY_EVERY == 0 else chance.getrandbits(256))
    index = pathlib.Path(home, "index")
    shutil.rmtree(index, ignore_errors=True)
    index.mkdir(mode=0o700)
    write_table(index / "fingerprints", 32, zip(files, (bits.to_bytes(32, "little") for bits in fingerprints), strict=True))
    write_table(index / "cameras", 72, ((file, camera()) for file in files))
    write_table(index / "lenses", 65, ((file, b"\0") for file in files))
    if model:
        name = re.sub("[^A-Za-z0-9]", "-", model)
        write_table(index / f"vectors-{name}", 768, ((file, chance.randbytes(768)) for file in files))
    return True


def rest(pid: str) -> bool:
    """Prints the memory in kB that a process has for itself, once it has done next to nothing for 15 s."""
    process = pathlib.Path("/proc", pid)

    def ticks() -> int:
        return sum(map(int, (process / "stat").read_text().rsplit(")", 1)[1].split()[11:13]))

    for _ in range(8):
        before = ticks()
        time.sleep(15)
        if ticks() - before < 30:
            print((process / "status").read_text().split("RssAnon:")[1].split()[0])
            return True
    sys.exit("the node does not come to rest")


def memory(now: str, before: str) -> bool:
    report("memory of the node without a search (RssAnon)", f"{int(now) / 1000:.1f} MB")
    if not before:
        return report("more than without Find", "not measured", "set BEFORE")
    growth = (int(now) - int(before)) / 1000
    return report("more than without Find", f"{growth:+.1f} MB", "≤ 10 MB", growth <= 10)


def times(home: str, model: str) -> bool:
    met = []

    def search(what: str, goal: int | None, *words: str) -> Reply:
        milliseconds, reply = timed(home, *words, *PAGE)
        is_met = goal is None or milliseconds <= goal
        met.append(report(f"{what} ({reply['total']} hits)", f"{milliseconds:.0f} ms", f"≤ {goal} ms" if goal else "", is_met))
        return reply

    listings = [timed(home, "get-images", *PAGE) for _ in range(5)]
    print(f"{listings[0][1]['total']} photos; fingerprints, places and vectors are made up. Times are of the whole command, for 100 hits")
    report("get-images, for comparison", f"{statistics.median(it[0] for it in listings):.0f} ms")
    search(f"first search by words: {WORDS[0]}", 100, "search", "--words-only", WORDS[0])
    for words in WORDS:
        search(f"by words: {words}", 100, "search", "--words-only", words)
    if model:
        reply = search("first search by content, which loads the model", None, "search", "a cat")
        indexed = reply["indexed"]
        met.append(report("vectors searched", str(indexed["images"]), "all", indexed["images"] == indexed["of"]))
        for words in SIGHTS:
            search(f"by content: {words}", 500, "search", words)
    else:
        report("by content", "not measured", "set MODELS")
    reply = search("duplicates", 10_000, "duplicates")
    count = reply["compared"]["images"]
    met.append(report("fingerprints compared", str(count), "all", count == listings[0][1]["total"]))
    search("duplicates again", None, "duplicates")
    return all(met)


STEPS: dict[str, Callable[..., bool]] = {
    "copies": copies,
    "describe": describe,
    "people": people,
    "make-up": make_up,
    "rest": rest,
    "memory": memory,
    "times": times,
}

if __name__ == "__main__":
    sys.exit(not STEPS[sys.argv[1]](*sys.argv[2:]))
