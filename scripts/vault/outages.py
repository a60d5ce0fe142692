"""A bucket that misbehaves as providers do: it fails for one file, throttles, loses answers, gets a new key, is full, or loses a file.

    python3 scripts/vault/outages.py [CASE…]

CALOTYPE names the program. The cases mostly wait, so they run side by side, each with a bucket of its own.
"""

import shutil
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from mock_bucket import Answer, MockBucket, Request, error
from storages import FAKETIME, SYNC, Machine, fake_clock, files_in, make_photos, skip

# Above 64 KiB a photo has a preview of its own.
PHOTO_BYTES = 70_000
ALBUM_COUNT = 30
CONNECTIONS_MAX = 8
RETRY_AFTER_SECONDS = 10
EXIT_PARTIAL = 7


class Case:
    def __init__(self, world: Path, stack: ExitStack) -> None:
        self.world = world
        self.bucket = MockBucket(world / "bucket", stack)
        self.place = self.bucket.place("vault")
        self.photos = make_photos(world / "pictures", 6, PHOTO_BYTES, (64, 48))
        self.machine_count = 0
        self.alice = Machine(world, "alice")
        (world / "words").write_text(self.alice.register())

    def begin_with_one_album(self) -> None:
        self.alice("create-album", "trip")
        self.alice("add-vault", *self.place)

    def add(self, photos: list[Path]) -> list[str]:
        """Returns the names of the objects that this has made, the largest first."""
        before = self.bucket.names_with("")
        self.alice("add-image", *photos)
        made = [name for name in self.bucket.names_with("") if name not in before]
        return sorted(made, key=lambda name: -(self.bucket.data / name).stat().st_size)

    def assert_recovers(self, photos: list[Path], exit_code: int) -> str:
        """A new machine gets exactly these photos. Returns what `recover` has printed."""
        self.machine_count += 1
        new = Machine(self.world, f"new{self.machine_count}")
        run = new.attempt("recover", "alice", "--vault", *self.place, "--words-file", self.world / "words", "--password-file", "password")
        assert run.returncode == exit_code, f"recover ended with {run.returncode}: {run.stdout}{run.stderr}"

        stored = {path.read_bytes() for path in files_in(new.folder / "home/blobs")}
        came = [photo for photo in self.photos if photo.read_bytes() in stored]
        assert came == photos, f"{[photo.name for photo in came]} came: {run.stdout}{run.stderr}"
        return run.stdout + run.stderr

    def make_unavailable(self, names: list[str]) -> None:
        self.bucket.fault = lambda request: error(503, "ServiceUnavailable") if request.name in names else None

    def count_answers(self, status: int) -> int:
        return sum(request.status == status for request in self.bucket.requests)

    def log_file(self) -> None:
        """a log file always gives 503: its copy stands in, and without both the earlier photos come"""
        self.begin_with_one_album()
        self.add(self.photos[:2])
        log_files = sorted(name for name in self.add(self.photos[2:4]) if "/log/" in name)

        self.make_unavailable([name for name in log_files if not name.endswith(".copy")])
        self.assert_recovers(self.photos[:4], 0)
        assert self.count_answers(503) > 0

        # That recovery has written files too, which must not stand in.
        self.make_unavailable(sorted(name for name in self.add(self.photos[4:]) if "/log/" in name))
        self.assert_recovers(self.photos[:4], EXIT_PARTIAL)

    def pack(self) -> None:
        """a pack always gives 503: the other packs' photos come, and its own are named"""
        self.begin_with_one_album()
        self.add(self.photos[:2])
        self.add(self.photos[2:4])
        # The newest photos are fetched first.
        originals, *_ = self.add(self.photos[4:])

        self.make_unavailable([originals])
        said = self.assert_recovers(self.photos[:4], EXIT_PARTIAL)
        assert all(photo.name in said for photo in self.photos[4:]), said

    def throttle_at_next_pack(self) -> None:
        self.bucket.requests.clear()
        ends_at: float | None = None

        def fault(request: Request) -> Answer | None:
            nonlocal ends_at
            if ends_at is None and "/packs/" in request.name and not request.is_listing:
                ends_at = request.at + RETRY_AFTER_SECONDS
            if ends_at is None or request.at >= ends_at:
                return None
            return Answer(429, headers={"Retry-After": str(RETRY_AFTER_SECONDS)})

        self.bucket.fault = fault

    def assert_has_waited(self) -> None:
        # Requests that were under way at the first refusal are refused too.
        assert 1 <= self.count_answers(429) <= CONNECTIONS_MAX, f"{self.count_answers(429)} requests were throttled"

    def throttling(self) -> None:
        """429 with Retry-After: `sync` and `recover` wait for that time, and finish"""
        self.begin_with_one_album()
        self.add(self.photos[:2])
        with self.alice.up():
            self.throttle_at_next_pack()
            self.alice("add-image", *self.photos[2:], "--no-sync")
            self.alice(*SYNC)
        self.assert_has_waited()

        self.throttle_at_next_pack()
        self.assert_recovers(self.photos, 0)
        self.assert_has_waited()

    def lost_answers(self) -> None:
        """a gateway says 504 for packs that were stored: four commands leave one copy"""

        def fault(request: Request) -> Answer | None:
            is_upload = request.method == "PUT" and "/packs/" in request.name
            return Answer(504, is_carried_out=True) if is_upload else None

        self.begin_with_one_album()
        self.bucket.fault = fault
        self.alice.attempt("add-image", *self.photos)
        for _ in range(3):
            self.alice.attempt("sync")
        assert self.count_answers(504) > 0

        self.bucket.fault = lambda request: None
        self.alice.sync()
        sizes = [path.stat().st_size for path in files_in(self.bucket.data / "vault/packs")]
        assert len(sizes) == 2, f"one pack of previews and one of originals would do, but there are packs of {sizes} bytes"
        self.assert_recovers(self.photos, 0)

    def full(self) -> None:
        """a vault that takes no further byte gets room by `purge` and `vaults --tidy`"""
        self.begin_with_one_album()
        self.add(self.photos[:4])
        self.add(self.photos[4:5])
        quota = self.bucket.stored_bytes()

        def fault(request: Request) -> Answer | None:
            is_too_much = request.method == "PUT" and self.bucket.stored_bytes() + request.body_bytes > quota
            return error(403, "QuotaExceeded") if is_too_much else None

        self.bucket.fault = fault
        self.alice.attempt("add-image", self.photos[5])
        assert self.alice.attempt("sync", "--timeout", "5s").returncode != 0

        self.alice.attempt("purge", *(photo.name for photo in self.photos[:4]), "--yes")
        self.alice("vaults", "--tidy")
        self.alice.sync()
        self.assert_recovers(self.photos[4:], 0)

    def deleted_pack(self) -> None:
        """the only copies of photos are deleted in the bucket: 20 days later a plain `sync` fails, and `--check` names them"""
        self.begin_with_one_album()
        originals, *_ = self.add(self.photos[:2])
        self.alice("storage", "trust", "s3")
        assert len(self.alice("free-space")["freed"]) == 2
        (self.bucket.data / originals).unlink()

        self.alice.variables = fake_clock("+20d")
        for words in ["sync"], ["sync"], ["vaults", "--check"], ["vaults", "--check"]:
            run = self.alice.attempt(*words)
            assert run.returncode != 0, f"{words}: {run.stdout}"
        assert all(photo.name in run.stdout for photo in self.photos[:2]), run.stdout

    def many_albums(self) -> None:
        """30 albums share 8 connections; a changed key is tried a few times, and one command replaces it"""

        def be_slow(request: Request) -> None:
            # On loopback, requests would else seldom overlap.
            time.sleep(0.005)

        self.alice.script(line for number in range(ALBUM_COUNT) for line in (f"/createAlbum album-{number}", f"/addImage {self.photos[0]}"))
        self.bucket.fault = be_slow
        self.alice("add-vault", *self.place, "--all-albums")
        self.alice.sync()
        assert self.bucket.most_connections <= CONNECTIONS_MAX, f"{self.bucket.most_connections} connections at once"

        self.bucket.change_key("another-key")
        with self.alice.up():
            assert self.alice.attempt("sync").returncode != 0
            self.alice.attempt("status")
        assert 1 <= self.count_answers(403) <= CONNECTIONS_MAX, f"{self.count_answers(403)} logins were refused"

        self.alice("add-vault", *self.place, "--all-albums")
        self.bucket.requests.clear()
        self.alice("vaults", "--all-albums")
        self.alice.sync()
        visited = {request.name.split("/")[1] for request in self.bucket.requests if request.name.endswith("/log/")}
        assert (len(visited), self.count_answers(403)) == (ALBUM_COUNT, 0), (len(visited), self.count_answers(403))


def holds(case: Callable[[Case], None]) -> bool:
    world = Path(tempfile.mkdtemp(prefix="calotype-outage."))
    try:
        with ExitStack() as stack:
            case(Case(world, stack))
    except AssertionError:
        print(f"  NOT: {case.__doc__} ({case.__name__}, in {world})\n{traceback.format_exc()}", flush=True)
        return False
    shutil.rmtree(world)
    print(f"  ok: {case.__doc__}", flush=True)
    return True


def main() -> None:
    cases = [Case.many_albums, Case.log_file, Case.pack, Case.throttling, Case.lost_answers, Case.full, Case.deleted_pack]
    by_name = {case.__name__: case for case in cases}
    if set(sys.argv[1:]) - set(by_name):
        sys.exit(f"{__doc__}\nCases: {', '.join(by_name)}")

    chosen = [by_name[name] for name in sys.argv[1:] or by_name]
    if Case.deleted_pack in chosen and not FAKETIME:
        skip("no libfaketime here")
        chosen.remove(Case.deleted_pack)

    with ThreadPoolExecutor(len(cases)) as pool:
        results = list(pool.map(holds, chosen))
    sys.exit(0 if all(results) else 1)


main()
