"""What a node costs after purges, while it idles or watches a folder, and in an export. Prints a Markdown table with a row for each program. Linux only.

Each part takes at most two minutes for two programs. `idle` needs curl, and programs that know vaults and phones. `watch` takes
longer for a large folder, and with `--share` it needs bindfs.

The time until a watched photo is added includes the three seconds for which a file has to stay unchanged.
"""

import argparse
import contextlib
import ctypes
import hashlib
import json
import os
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parent.parent / folder) for folder in ("bench", "lib")]
import small_jpegs
from loopback import Peers
from syncthing import until

KEPT = 1000
ALBUMS = 200
ROUNDS = 5
PHOTOS_PER_FOLDER = 100


def processor_ms(peers: Peers) -> float:
    """Of the node since its start, with threads that have ended."""
    clock = ctypes.c_int()
    assert ctypes.CDLL(None).clock_getcpuclockid(peers.running["a"].pid, ctypes.byref(clock)) == 0
    return time.clock_gettime(clock.value) * 1000


def script(peers: Peers, lines: Iterable[str]) -> None:
    peers.run("a", input="\n".join(lines).encode())


def start_and_edit_ms(peers: Peers, photos: Iterable[Path]) -> str:
    """Medians of a start, a rating and a new photo, each with the work that follows it."""
    times: tuple[list[float], ...] = ([], [], [])
    for _ in range(ROUNDS):
        end(peers)
        peers.up("a")
        time.sleep(0.4)
        times[0].append(processor_ms(peers))
    for photo in photos:
        for of_edit, words in zip(times[1:], (["rate-image", f"kept-{int(photo.stem[-5:])}.jpg", "4"], ["add-image", str(photo)])):
            before = processor_ms(peers)
            peers.run("a", *words)
            time.sleep(0.4)
            of_edit.append(processor_ms(peers) - before)
    end(peers)
    return "; ".join(f"{statistics.median(it):.1f}" for it in times) + " ms"


def purges(all_peers: list[Peers], folder: Path, options: argparse.Namespace) -> None:
    small_jpegs.write(folder / "photos", 3 * ROUNDS)
    photos = sorted((folder / "photos").iterdir())
    print(f"| processor time of a start; a rating; a new photo | {KEPT} entries | and {options.count} more | those purged |\n|---|---|---|---|")
    for peers in all_peers:
        peers.down("a")
        cells = []
        for step, (name, count) in enumerate([("kept", KEPT), ("gone", options.count)]):
            names = (f"{name}-{number}.jpg" for number in range(count))
            script(peers, (f"/addImage {it} {hashlib.sha256(it.encode()).hexdigest()} 1000" for it in names))
            cells.append(start_and_edit_ms(peers, photos[step::3]))
        peers.run("a", "purge", "gone-*", "--yes")
        print("|", " | ".join([str(peers.program), *cells, start_and_edit_ms(peers, photos[2::3])]), "|")


def written(peers: Peers) -> tuple[int, set[tuple[Path, int]]]:
    """The bytes that the node has written to disks, and the times of all files of home, vault and central."""
    counts = Path(f"/proc/{peers.running['a'].pid}/io").read_text()
    return int(counts.split("\nwrite_bytes:")[1].split()[0]), {(path, path.stat().st_mtime_ns) for path in peers.at.rglob("*")}


def idle(all_peers: list[Peers], folder: Path, options: argparse.Namespace) -> None:
    small_jpegs.write(folder / "photos", 2)
    shared, of_phone = sorted((folder / "photos").iterdir())
    for peers in all_peers:
        # With `trip` and the phone's album.
        script(peers, (f"/createAlbum album-{number}\n/addImage {shared}" for number in range(ALBUMS - 2)))
        (peers.at / "vault").mkdir()
        peers.run("a", "add-vault", "vault", "--yes")
        told = json.loads(peers.run("a", "connect", "phone", "--json", stdout=subprocess.PIPE).stdout)
        # With a place for notices the node also looks for them. None is sent, as there is no other member.
        (peers.at / "config/calotype").mkdir(parents=True, exist_ok=True)
        (peers.at / "config/calotype/config.toml").write_text(f'notify_url = "{told["url"]}/notices"')
        peers.down("a")
        peers.up("a")
        account = f"{told['user']}:{told['password']}"
        subprocess.run(["curl", "-sSf", "--retry", "5", "--retry-connrefused", "-u", account, "-T", of_phone, told["dav"]], check=True)
    # The index and the check of files begin after 30 s.
    time.sleep(40)
    before = [(processor_ms(peers), *written(peers)) for peers in all_peers]
    time.sleep(options.seconds)
    print(f"| idle for {options.seconds} s with {ALBUMS} albums, a vault and a phone | of a core | bytes written | files changed |\n|---|---|---|---|")
    for peers, (ms, count, files) in zip(all_peers, before):
        percent, (count_now, files_now) = (processor_ms(peers) - ms) / options.seconds / 10, written(peers)
        changed = ", ".join(sorted({path.name for path, _ in files ^ files_now})) or "none"
        print(f"| {peers.program} | {percent:.2f} % | {count_now - count} | {changed} |")


def wake_ups_by_thread(peers: Peers) -> dict[str, int]:
    counts = {}
    for thread in Path(f"/proc/{peers.running['a'].pid}/task").iterdir():
        # The thread may have just ended.
        with contextlib.suppress(OSError):
            counts[thread.name] = int((thread / "status").read_text().split("\nvoluntary_ctxt_switches:")[1].split()[0])
    return counts


def wake_ups_during(peers: Peers, seconds: int) -> int:
    """Reads the counts each second, because a thread that ends takes its count with it."""
    counts = wake_ups_by_thread(peers)
    at_start = sum(counts.values())
    end_time = time.monotonic() + seconds
    while (left := end_time - time.monotonic()) > 0:
        time.sleep(min(left, 1))
        counts |= wake_ups_by_thread(peers)
    return sum(counts.values()) - at_start


def bitmap(shade: int) -> bytes:
    """A BMP of one pixel."""
    return struct.pack("<2sIIIIiiHH24x", b"BM", 58, 0, 54, 40, 1, 1, 1, 24) + bytes([shade, 0, 0, 0])


def ask(peers: Peers, command: str, key: str) -> list[dict[str, object]]:
    return list(json.loads(peers.run("a", command, "--json", stdout=subprocess.PIPE).stdout)[key])


def seconds_until_added(peers: Peers, path: Path, shade: int) -> float:
    count = len(ask(peers, "get-images", "images"))
    begun = time.monotonic()
    path.write_bytes(bitmap(shade))
    while len(ask(peers, "get-images", "images")) == count:
        assert time.monotonic() - begun < 600, f"{path} was not added"
        time.sleep(0.5)
    return time.monotonic() - begun


def watch_one(peers: Peers, options: argparse.Namespace, mounts: contextlib.ExitStack) -> str:
    # The files are copies of one picture, so that the album's index has no work. A quiet folder's cost does not depend on their bytes.
    photos = peers.at / "photos"
    photos.mkdir()
    for number in range(options.count):
        subfolder = photos / str(number // PHOTOS_PER_FOLDER)
        subfolder.mkdir(exist_ok=True)
        (subfolder / f"{number}.bmp").write_bytes(bitmap(0))

    # The files are written behind the mount, as by another computer.
    watched = photos
    if options.share:
        watched = peers.at / "share"
        watched.mkdir()
        subprocess.run(["bindfs", photos, watched], check=True)
        mounts.callback(subprocess.check_call, ["fusermount", "-uz", str(watched)])

    peers.run("a", "config", "set", "watch_folder", watched)
    peers.down("a")
    peers.up("a")
    mounts.callback(end, peers)

    def has_added_all() -> bool:
        time.sleep(1)
        return any(job["kind"] == "watch" and job["last_success"] for job in ask(peers, "status", "jobs"))

    if options.count:
        until(has_added_all)
    # The index and the check of files begin after 30 s, and idle threads end 10 s later.
    time.sleep(50)

    ms_before = processor_ms(peers)
    per_second = wake_ups_during(peers, options.seconds) / options.seconds
    per_minute = (processor_ms(peers) - ms_before) / 1000 * 60 / options.seconds

    (photos / "0").mkdir(exist_ok=True)
    new = seconds_until_added(peers, photos / "0/new.bmp", 1)
    time.sleep(10)
    overwritten = seconds_until_added(peers, photos / "0/new.bmp", 2)
    return f"| {peers.program} | {per_minute:.2f} s | {per_second:.1f} | {new:.0f} s | {overwritten:.0f} s |"


def watch(all_peers: list[Peers], folder: Path, options: argparse.Namespace) -> None:
    place = "on a share" if options.share else "on a local disk"
    print(f"| {options.count} photos {place} | processor time a minute | wake-ups a second | a new photo is added after | an overwritten one |")
    print("|---|---|---|---|---|")
    for peers in all_peers:
        with contextlib.ExitStack() as mounts:
            print(watch_one(peers, options, mounts))


def seconds(work: Callable[..., object], *arguments: object) -> float:
    os.sync()
    begun = time.monotonic()
    work(*arguments)
    return time.monotonic() - begun


def copy_and_sync(source: Path, to: Path) -> None:
    subprocess.run(["cp", "-r", source, to], check=True)
    os.sync()


def export(all_peers: list[Peers], folder: Path, options: argparse.Namespace) -> None:
    small_jpegs.write(folder / "small", options.count)
    small_jpegs.write(folder / "large", max(1, options.count // 50), seed=2)
    for photo in (folder / "large").iterdir():
        photo.write_bytes(photo.read_bytes() + os.urandom(3_000_000))
    print("| `export`, the best of three | files | ours | `cp -r` and `sync` | ratio |\n|---|---|---|---|---|")
    for peers in all_peers:
        peers.down("a")
    for name, size in [("small", "19 kB"), ("large", "3 MB")]:
        source = folder / name
        for peers in all_peers:
            script(peers, [f"/createAlbum {name}", f"/addImage {source}"])
            times = []
            for number in range(3):
                out = peers.at / f"{name}-{number}"
                # A node that has run for 30 s would index the photos meanwhile.
                peers.up("a")
                times.append((seconds(peers.run, "a", "export", out), seconds(copy_and_sync, source, out.with_suffix(".cp"))))
                peers.down("a")
            subprocess.run(["diff", "-r", source, out], check=True)
            own, other = map(min, zip(*times))
            print(f"| {peers.program} | {len(os.listdir(source))} of {size} | {own:.2f} s | {other:.2f} s | {own / other:.2f} × |")


def end(peers: Peers) -> None:
    for user in list(peers.running):
        peers.down(user)


def main() -> None:
    parts = {"purges": purges, "idle": idle, "watch": watch, "export": export}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=parts)
    parser.add_argument("programs", type=Path, nargs="+")
    parser.add_argument("--count", type=int, default=5000, help="purged images, watched photos, or small files to export")
    parser.add_argument("--share", action="store_true", help="watch the folder through FUSE, which reports no changes")
    parser.add_argument("--seconds", type=int, default=60, help="of idling")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as running:
        all_peers = [Peers(program.resolve(), Path(folder) / str(number)) for number, program in enumerate(options.programs)]
        for peers in all_peers:
            running.callback(end, peers)
            peers.up("a")
            peers.run("a", "create-album", "trip")
        parts[options.part](all_peers, Path(folder), options)


if __name__ == "__main__":
    main()
