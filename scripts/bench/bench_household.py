"""Measures a household: the first home and four people, each with a camera of their own and one shared album. Prints a Markdown table
with the goals, and ends with 1 if one is missed by more than a tenth.

The cameras have tiny photos, so that they fit on a small disk. That makes the databases weigh far more than they do beside real photos.
The shared album has photos of 3 MB. RELEASED is a program of the last release, whose rate of uploads is the measure.
It needs Linux, rclone and ffmpeg.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(SCRIPTS / "phone"))
from bench_library import Row
from bench_phone import copy, write_photos
from loopback import Peers

PEOPLE = ("ann", "ben", "cy", "dee")
# The homes have indexed and checked their files once they have read no more than their records for this long.
QUIET_SECONDS = 35
# A large household can need longer than the deadline of the checks to become quiet.
QUIET_WAIT_SECONDS = 3600
# An idle home reads its small records, about 4 kB a second. The check of tiny photos reads five times that.
IDLE_BYTES_A_SECOND = 8000


def home_of(person: str) -> str:
    return f"a/household/{person}"


def process_ids(process_id: int) -> list[int]:
    """This process, and all that descend from it."""
    found = [process_id]
    for children in Path(f"/proc/{process_id}/task").glob("*/children"):
        for child in children.read_text().split():
            found += process_ids(int(child))
    return found


def processor_seconds(process_id: int) -> float:
    """Of that process and its descendants, also those that have ended."""
    ticks = 0
    for member in process_ids(process_id):
        fields = Path(f"/proc/{member}/stat").read_text().rsplit(")", 1)[1].split()
        ticks += sum(int(field) for field in fields[11:15])
    return ticks / os.sysconf("SC_CLK_TCK")


def percent_of_core(process_id: int, seconds: float) -> float:
    before = processor_seconds(process_id)
    time.sleep(seconds)
    return 100 * (processor_seconds(process_id) - before) / seconds


def is_reading(process_id: int) -> bool:
    def bytes_read() -> dict[int, int]:
        return {member: int(Path(f"/proc/{member}/io").read_text().split()[1]) for member in process_ids(process_id)}

    try:
        before = bytes_read()
        time.sleep(QUIET_SECONDS)
        after = bytes_read()
    except OSError:
        # A decoder has just ended.
        return True
    return any(count - before.get(member, 0) > IDLE_BYTES_A_SECOND * QUIET_SECONDS for member, count in after.items())


def memory_mb(process_id: int, key: str) -> float:
    """`Pss` counts the pages of the program, which all homes share, once. `Rss` counts them for each."""
    rollups = [Path(f"/proc/{member}/smaps_rollup").read_text() for member in process_ids(process_id)]
    return sum(int(rollup.split(f"\n{key}:")[1].split()[0]) for rollup in rollups) * 1024 / 1e6


def measure_disk(home: Path) -> Row:
    """Both sides count the blocks that the files take."""
    by_file: dict[int, int] = {}
    by_hash: dict[str, int] = {}
    for path in home.rglob("*"):
        about = path.lstat()
        by_file[about.st_ino] = about.st_blocks * 512
        if path.parent.parent.name == "blobs":
            by_hash[path.name] = about.st_blocks * 512

    used = sum(by_file.values())
    distinct = sum(by_hash.values())
    return Row("disk, beside the distinct originals and previews", f"{used / 1e6:,.0f} MB; {distinct / 1e6:,.0f} MB", used / distinct, 1.1, "×")


def write_camera(folder: Path, count: int, person: str) -> None:
    """The person's name behind each picture keeps the cameras from having files in common."""
    subprocess.run([sys.executable, SCRIPTS / "lib/small_jpegs.py", folder, str(count), "64", "48"], check=True)
    for photo in folder.iterdir():
        photo.write_bytes(photo.read_bytes() + person.encode())


def fill(peers: Peers, options: argparse.Namespace) -> None:
    peers.run("a", "create-album", "trip")
    for person in PEOPLE:
        peers.run("a", "household", "add", person, "--album", "trip")

        camera = peers.at / "camera"
        write_camera(camera, options.photos, person)
        peers.run(home_of(person), "create-album", "camera")
        peers.run(home_of(person), "add-image", camera)
        peers.run(home_of(person), "connect", "phone", "--album", "camera")
        shutil.rmtree(camera)

    write_photos(peers.at / "shared", options.shared, "1024x768", 3_000_000)
    peers.run("a", "add-image", peers.at / "shared", "--album", "trip")
    shutil.rmtree(peers.at / "shared")
    for person in PEOPLE:
        while peers.blobs(home_of(person)) < options.photos + peers.blobs("a"):
            time.sleep(1)
        peers.run(home_of(person), "sync", "--album", "trip")


def restart_and_settle(peers: Peers) -> int:
    """Returns the process id of the service, once it is idle."""
    # A service runs for weeks, and does not keep the memory of an import.
    peers.down("a")
    peers.up("a")
    service = peers.running["a"].pid

    # The index and the check of files begin after 30 s.
    time.sleep(40)
    deadline = time.monotonic() + QUIET_WAIT_SECONDS
    while is_reading(service) and time.monotonic() < deadline:
        pass
    return service


def measure_idling(peers: Peers, options: argparse.Namespace) -> list[Row]:
    service = restart_and_settle(peers)
    percent = percent_of_core(service, options.seconds)
    processes = f"{len(process_ids(service))} processes"
    return [
        Row("memory when idle (`Pss`)", f"{processes}; the sum of `Rss` is {memory_mb(service, 'Rss'):.0f} MB", memory_mb(service, "Pss"), 400, "MB"),
        Row("processor when idle", f"{options.seconds} s", percent, 1, "% of a core"),
    ]


def upload_seconds(peers: Peers, home: str, photos: Path) -> float:
    """Until the last photo is acknowledged. Then it waits until all are in the album, so that the next upload has the computer alone."""
    told = json.loads(peers.run(home, "--json", "connect", "phone", stdout=subprocess.PIPE).stdout)
    password = subprocess.check_output(["rclone", "obscure", told["password"]], text=True).strip()
    server = ["--webdav-url", told["dav"], "--webdav-user", told["user"], f"--webdav-pass={password}", "--webdav-vendor=rclone"]

    os.sync()
    taken = copy(photos, server)
    while any(entry["waiting"] for entry in json.loads(peers.run(home, "--json", "connections", stdout=subprocess.PIPE).stdout)["connections"]):
        time.sleep(0.5)
    return taken


def measure_uploads(folder: Path, options: argparse.Namespace) -> Row:
    """The two programs take turns, each time with new homes."""
    write_photos(folder / "uploads", options.uploads, "4032x3024", 3_000_000)
    ours: list[float] = []
    theirs: list[float] = []

    for _ in range(options.rounds):
        for program, times in ((options.released, theirs), (options.program, ours)):
            peers = Peers(program.resolve(), folder / "uploading")
            peers.up("a")
            try:
                if times is ours:
                    for person in PEOPLE:
                        peers.run("a", "household", "add", person)
                times.append(upload_seconds(peers, home_of(PEOPLE[0]) if times is ours else "a", folder / "uploads"))
            finally:
                peers.down("a")
            shutil.rmtree(peers.at)

    measured = f"{min(ours):.1f} s; a lone home of the release {min(theirs):.1f} s"
    return Row(f"a person's upload of {options.uploads} photos of 3 MB", measured, min(ours) / min(theirs), 1, "×")


def measure_full_homes(folder: Path, options: argparse.Namespace) -> list[Row]:
    peers = Peers(options.program.resolve(), folder / "world")
    peers.up("a")
    try:
        fill(peers, options)
        return [*measure_idling(peers, options), measure_disk(peers.at / "a")]
    finally:
        peers.down("a")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("released", type=Path)
    parser.add_argument("--parts", nargs="+", choices=["homes", "uploads"], default=["homes", "uploads"])
    parser.add_argument("--photos", type=int, default=20_000, help="how many each person has")
    parser.add_argument("--shared", type=int, default=300, help="how many the shared album has")
    parser.add_argument("--seconds", type=int, default=60, help="how long the idling is measured")
    parser.add_argument("--uploads", type=int, default=200, help="how many photos the phone sends")
    parser.add_argument("--rounds", type=int, default=3, help="how often it does; the best time counts")
    options = parser.parse_args()

    rows: list[Row] = []
    with tempfile.TemporaryDirectory() as folder:
        if "homes" in options.parts:
            rows += measure_full_homes(Path(folder), options)
        if "uploads" in options.parts:
            rows.append(measure_uploads(Path(folder), options))

    print("| | measured | result | goal |\n|---|---|---|---|", *rows, sep="\n")
    return 0 if all(row.is_met() for row in rows) else 1


if __name__ == "__main__":
    sys.exit(main())
