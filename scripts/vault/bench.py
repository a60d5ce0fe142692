"""Measures a vault in MinIO, beside `rclone copy` of the same files to the same server, and prints a Markdown table.

CALOTYPE names the program. At full size it needs 30 GB in TMPDIR and hours, four of them for `idle`. Linux only.
`many` needs libfaketime.

calotype's download counts as finished only when the files are decrypted, hashed and synced to disk, whereas rclone does not sync.
"""

import argparse
import datetime
import os
import random
import shutil
import socket
import subprocess
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from pathlib import Path

from mock_bucket import MockBucket
from storages import (
    FAKETIME,
    SECRET,
    USER,
    Machine,
    Minio,
    environment,
    fake_clock,
    files_in,
    make_photos,
    until,
)

# isort: split
from dated_jpegs import NEWEST, with_date

UP, DOWN = 0, 1
CAMERA = (3_000_000, (1600, 1200))
PHOTOS_A_DAY = 20
MANY_ALBUMS = 200
# Of `many`. A vault looks at the clock after 0.5 to 4 s, which makes its pauses up to a sixth too long.
REAL_SECONDS_A_DAY = 144
Rows = Iterator[tuple[str, str, str]]


class Line:
    """Passes connections on to a port, counts what passes, and limits it to `rate` bytes a second each way."""

    def __init__(self, target: int) -> None:
        self.target, self.listener, self.rate = target, socket.create_server(("127.0.0.1", 0)), float("inf")
        self.port, self.lock = self.listener.getsockname()[1], threading.Lock()
        self.bytes, self.free_at = [0, 0], [0.0, 0.0]
        self.requests: list[float] = []
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            client, _ = self.listener.accept()
            server = socket.create_connection(("127.0.0.1", self.target))
            for ends in (client, server, UP), (server, client, DOWN):
                threading.Thread(target=self.carry, args=ends, daemon=True).start()

    def carry(self, source: socket.socket, sink: socket.socket, way: int) -> None:
        with suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while piece := source.recv(1 << 16):
                with self.lock:
                    now = time.monotonic()
                    # The 50 ms make up for a thread that woke late.
                    due = self.free_at[way] = max(self.free_at[way], now - 0.05) + len(piece) / self.rate
                    self.bytes[way] += len(piece)
                    self.requests += [now] * piece.count(b" HTTP/1.1\r\n")
                time.sleep(max(0, due - now))
                sink.sendall(piece)
            sink.shutdown(socket.SHUT_WR)


def seconds(work: Callable[[], object]) -> float:
    os.sync()
    begun = time.monotonic()
    work()
    return time.monotonic() - begun


def size_of(folder: Path) -> int:
    return sum(path.stat().st_size for path in files_in(folder))


def peak_mb(node: subprocess.Popen[bytes]) -> float:
    return int(Path(f"/proc/{node.pid}/status").read_text().split("VmHWM:")[1].split()[0]) * 1024 / 1e6


def processor_seconds(node: subprocess.Popen[bytes]) -> float:
    user_ticks, system_ticks = Path(f"/proc/{node.pid}/stat").read_text().split()[13:15]
    return (int(user_ticks) + int(system_ticks)) / os.sysconf("SC_CLK_TCK")


class Bench:
    """Alice sends the files in `source` to the vault, and Bob fetches them. The two nodes never run together."""

    def __init__(self, stack: ExitStack, scale: float) -> None:
        self.world, self.scale = Path(stack.enter_context(tempfile.TemporaryDirectory())), scale
        self.minio, self.source = Minio(self.world, stack), self.world / "source"
        self.line = Line(self.minio.port)
        self.alice, self.bob = Machine(self.world, "alice"), Machine(self.world, "bob")
        self.alice.register()
        self.bob.register()
        self.alice("create-album", "bench")
        self.peaks: list[float] = []
        self.stack = stack

    def scaled(self, number: int) -> int:
        return max(1, round(number * self.scale))

    def send(self, port: int) -> float:
        """The time includes the trial of the place."""
        self.place = self.minio.place_at(port)
        self.alice("add-image", self.source)
        with self.alice.up() as node:
            took = seconds(lambda: (self.alice("add-vault", self.place, *self.minio.secret_flags, "--share"), self.alice.sync()))
            self.requests = self.alice("status")["vaults"][0]["requests"]
            self.link = self.alice("invite", "--link", "--yes")["link"]
            self.peaks.append(peak_mb(node))
        return took

    def fetch(self) -> float:
        with self.bob.up() as node:
            took = seconds(lambda: (self.bob("join", self.link, "--vault", self.place), self.bob.sync()))
            self.peaks.append(peak_mb(node))
            assert sum(image["local"] for image in self.bob.images().values()) == len(files_in(self.source))
        return took

    def rclone(self, *words: str | Path) -> float:
        flags = ["--s3-provider=Minio", f"--s3-endpoint=http://127.0.0.1:{self.minio.port}", "--s3-no-check-bucket", "-q"]
        env = environment(self.world, RCLONE_S3_ACCESS_KEY_ID=USER, RCLONE_S3_SECRET_ACCESS_KEY=SECRET)
        return seconds(lambda: subprocess.run(["rclone", *flags, *words], env=env, check=True))

    def beside_rclone(self, what: str, goal: str) -> Rows:
        theirs = self.rclone("copy", self.source, ":s3:photos/plain"), self.rclone("copy", ":s3:photos/plain", self.world / "back")
        self.rclone("purge", ":s3:photos/plain")
        shutil.rmtree(self.world / "back")
        for way, ours, other in zip(("up", "down"), (self.send(self.minio.port), self.fetch()), theirs):
            yield f"{what}, {way}", f"{ours:.1f} s, rclone {other:.1f} s: {other / ours:.2f} × its rate", goal
        yield self.memory(what)

    def memory(self, what: str) -> tuple[str, str, str]:
        return f"{what}, the node's memory", f"{self.peaks[UP]:.0f} MB up, {self.peaks[DOWN]:.0f} MB down", "≤ 150 MB"

    def photos(self) -> Rows:
        count = len(make_photos(self.source, self.scaled(2000), *CAMERA))
        yield from self.beside_rclone(f"{count:,} photos of 3 MB", "≥ 0.7 ×")
        yield "requests to send them", f"{self.requests}: one for {count / self.requests:.1f} photos", "≥ 3"
        beyond = size_of(self.minio.data) / size_of(self.alice.folder / "home/blobs") - 1
        yield "bytes beyond originals and previews", f"{100 * beyond:.1f} %", "≤ 8 %"

    def small(self) -> Rows:
        yield from self.beside_rclone(f"{len(make_photos(self.source, self.scaled(20_000))):,} files of 19 kB", "≥ 3 ×")

    def slow(self) -> Rows:
        """The place is tried before the line is narrowed, as that would weigh little among 2,000 photos."""
        count = len(make_photos(self.source, self.scaled(100), *CAMERA))
        self.place = self.minio.place_at(self.line.port)
        self.alice("add-vault", self.place, *self.minio.secret_flags, "--share")
        self.link = self.alice("invite", "--link", "--yes")["link"]
        self.line.rate = 5e6 / 8
        for way, took in ("up", seconds(lambda: (self.alice("add-image", self.source), self.alice.sync()))), ("down", self.fetch()):
            yield f"{count} photos on 5 Mbit/s, {way}", f"{size_of(self.source) / took / self.line.rate:.2f} × the line", "≥ 0.9 ×"

    def film(self) -> Rows:
        self.source.mkdir()
        path, mebibytes = self.source / "film.mp4", self.scaled(4096)
        subprocess.run(["ffmpeg", "-v", "error", "-f", "lavfi", "-i", "testsrc=duration=1", "-pix_fmt", "yuv420p", path], check=True)
        with path.open("ab") as film:
            film.write(b"\0\0\0\1free" + ((mebibytes << 20) + 16).to_bytes(8, "big"))
            film.writelines(os.urandom(1 << 20) for _ in range(mebibytes))
        self.send(self.minio.port)
        self.fetch()
        yield self.memory(f"a film of {mebibytes:,} MiB")

    def newcomer(self) -> Rows:
        """With photos of 100 kB, since 3 MB would need 600 GB. Larger originals make the share smaller."""
        photos = make_photos(self.source, self.scaled(50_000), 100_000, (160, 120))
        random.Random(1).shuffle(photos)
        for number, path in enumerate(photos):
            path.write_bytes(with_date(path.read_bytes(), NEWEST - datetime.timedelta(days=number // PHOTOS_A_DAY)))
        self.send(self.line.port)
        total, self.line.bytes[DOWN] = size_of(self.minio.data), 0
        self.line.rate = total / 500
        # Another machine makes the same previews of the same photos.
        probe = Machine(self.world, "probe")
        probe.register()
        probe("create-album", "day")
        probe("add-image", *photos[:PHOTOS_A_DAY])
        previews = [path.relative_to(probe.folder) for path in files_in(probe.folder / "home/blobs") if path.stat().st_size < 100_000]
        assert previews and all((self.alice.folder / path).exists() for path in previews)
        with self.bob.up():
            self.bob("join", self.link, "--vault", self.place)
            until(lambda: all((self.bob.folder / path).exists() for path in previews))
            got, self.line.rate = self.line.bytes[DOWN], float("inf")
        what = f"a newcomer sees the newest day of {len(photos):,} photos of 100 kB"
        yield what, f"after {got / 1e6:.1f} MB: {100 * got / total:.1f} % of the vault", "≤ 5 %"

    def idle(self) -> Rows:
        """The rest of the day is reckoned from the last pause between visits, and so is too high while the pauses still grow."""
        make_photos(self.source, 3)
        self.send(self.line.port)
        self.line.requests.clear()
        minutes = self.scaled(240)
        with self.alice.up():
            time.sleep(60 * minutes)
            times = list(self.line.requests)
        last_visit = [at for at in times if at > times[-1] - 20]
        assert len(last_visit) < len(times), "too short to see two visits"
        pause = times[-1] - times[-1 - len(last_visit)]
        day = len(times) + len(last_visit) * (86_400 - (times[-1] - times[0])) / pause
        seen = f"{len(times)} requests in {minutes} min, at last {len(last_visit)} in {pause / 60:.0f} min"
        yield "an idle member", f"{seen}: {day:.0f} a day at that pace", "≤ 100"

    def many(self) -> Rows:
        """Eight days pass on a fast clock. MinIO would refuse that clock, so the bucket is a mock."""
        assert FAKETIME, "no libfaketime here"
        bucket = MockBucket(self.world / "bucket", self.stack)
        (photo,) = make_photos(self.source, 1, 100_000, (160, 120))
        self.alice("add-image", photo)
        self.alice.script(line for number in range(1, MANY_ALBUMS) for line in (f"/createAlbum album-{number}", f"/addImage {photo}"))

        status_without = min(seconds(lambda: self.alice("status")) for _ in range(3))
        took = seconds(lambda: self.alice("add-vault", *bucket.place("library"), "--all-albums"))
        yield f"`add-vault --all-albums` for {MANY_ALBUMS} albums", f"{took:.1f} s, {len(bucket.requests):,} requests", ""

        bucket.requests.clear()
        status_with = min(seconds(lambda: self.alice("status")) for _ in range(3))
        yield "one `status` then", f"{status_with:.2f} s, {len(bucket.requests) // 3} requests; {status_without:.2f} s without vaults", ""

        with self.alice.up() as node:
            # The index and the check of files begin after 30 s.
            time.sleep(60)
            before = processor_seconds(node)
            time.sleep(60)
            share = (processor_seconds(node) - before) / 60
        yield "the idle node", f"{100 * share:.2f} % of a core", ""

        days = self.scaled(8)
        bucket.requests.clear()
        begun = time.monotonic()
        with self.alice.up(**fake_clock(f"+0 x{86_400 // REAL_SECONDS_A_DAY}")):
            time.sleep(days * REAL_SECONDS_A_DAY)
        by_day = Counter(int((request.at - begun) / REAL_SECONDS_A_DAY) for request in bucket.requests)
        counts = [by_day[day] for day in range(days)]
        seen = f"{sum(counts) / days:,.0f} requests a day ({', '.join(map(str, counts))})"
        yield f"an idle member with {MANY_ALBUMS} albums, for {days} days", seen, ""

        # The weekly check waits on a timer that the false clock does not reach. It reads at most what `--check` reads.
        bucket.requests.clear()
        self.alice("vaults", "--check", "--all-albums")
        for_checks = len(bucket.requests) / 7
        yield "its busiest day and a seventh of a full check", f"{max(counts)} + {for_checks:.0f} = {max(counts) + for_checks:,.0f}", "≤ 2,000"


def main() -> None:
    parts = {part.__name__: part for part in (Bench.photos, Bench.small, Bench.slow, Bench.film, Bench.newcomer, Bench.idle, Bench.many)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--scale", type=float, default=1, help="the share of the full sizes and times")
    parser.add_argument("--parts", nargs="+", choices=parts, default=parts)
    arguments = parser.parse_args()
    print("| | measured | goal |\n|---|---|---|")
    for name in arguments.parts:
        with ExitStack() as stack:
            for row in parts[name](Bench(stack, arguments.scale)):
                print("|", " | ".join(row), "|", flush=True)


main()
