"""The world of losses.py: machines, two sticks and a bucket, and the plain model of which photos must still exist."""

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parent.parent / "lib"))

from driver import Driver, Failed, environment
from ledger import Ledger
from mock_bucket import MockBucket
from storages import PROGRAM, Words, fake_clock

COMMAND_SECONDS_MAX = 120
# Exit codes above this one mean a panic.
EXIT_CODE_MAX = 7
AS_ONE_TEXT: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}


class Broken(Exception):
    """The program has broken a promise."""


@dataclass(frozen=True)
class Photo:
    name: str
    album: str
    blob: str
    author: str
    content: bytes = field(repr=False)


@dataclass
class Computer:
    name: str
    user: str
    home: Path
    albums: list[str] = field(default_factory=list)
    # The vaults that it was told of, as album and name.
    vaults: list[tuple[str, str]] = field(default_factory=list)
    # The folder of the embedded central that it uses.
    central: str = "central"

    def has(self, photo: Photo) -> bool:
        path = self.home / "blobs" / photo.blob[:2] / photo.blob
        return path.exists() and path.read_bytes() == photo.content


@dataclass
class Place:
    """A stick, or the bucket. Each album's vault is a folder in it, and `all` is the place for all albums."""

    name: str
    mount_point: Path
    bucket: MockBucket | None = None
    is_plugged: bool = True

    @property
    def folder(self) -> Path:
        """Where its files are now."""
        return self.mount_point if self.is_plugged else self.mount_point.with_suffix(".drawer")

    def words(self, inner: str) -> Words:
        return self.bucket.place(inner) if self.bucket else [self.mount_point / inner]

    def vault_folders(self) -> list[Path]:
        return sorted(log.parent for log in self.folder.rglob("log") if any(log.iterdir()))

    def set_plugged(self, is_plugged: bool) -> None:
        before = self.folder
        self.is_plugged = is_plugged
        if self.folder.exists():
            raise Broken(f"something was written to the mount point of {self.name} while it was unplugged")
        before.rename(self.folder)


@dataclass
class Result:
    code: int
    text: str

    @property
    def reply(self) -> dict[str, Any]:
        """The last object that a command printed with --json."""
        objects = [line for line in self.text.splitlines() if line.startswith("{")]
        return json.loads(objects[-1]) if objects else {}


class Household:
    """Commands run one at a time, so machines meet only in vaults, or where a step lets them."""

    def __init__(self, folder: Path, other_disk: Path, stack: ExitStack) -> None:
        self.folder = folder
        (folder / ".config/calotype").mkdir(parents=True)
        (folder / ".config/calotype/config.toml").write_text('purge_delay = "0s"\nlan = false\nmdns = false\ninternet = false\n')
        (folder / "password").write_text("a password of tests\n")

        bucket = MockBucket(folder / "bucket", stack)
        self.places = [Place("stick", other_disk / "stick"), Place("disk", other_disk / "disk"), Place("cloud", bucket.data, bucket)]
        for place in self.places:
            place.folder.mkdir(exist_ok=True)

        self.ledger = Ledger()
        self.days_passed = 0
        self.story: list[str] = []
        self.computer_count = 0
        # Those that are neither lost nor shut out.
        self.computers: list[Computer] = []
        # Acknowledged and not purged. The trash counts.
        self.photos: list[Photo] = []

    def tell(self, line: str) -> None:
        self.story.append(line.replace(f"{self.folder}/", ""))

    def new_computer(self, user: str) -> Computer:
        self.computer_count += 1
        name = f"{user}{self.computer_count}"
        return Computer(name, user, self.folder / name)

    def driver(self, computer: Computer) -> Driver:
        command: Words = [PROGRAM, "--home", computer.home, "--device-name", computer.name, "--no-input", "--no-lan", "--no-mdns"]
        clock = fake_clock(f"+{self.days_passed}d") if self.days_passed else {}
        return Driver(command, self.folder, environment(self.folder, CALOTYPE_CENTRAL_DIR=str(self.folder / computer.central), **clock))

    def start(self, computer: Computer, *words: str | Path) -> subprocess.Popen[str]:
        self.tell(f"{computer.name}$ {' '.join(map(str, words))}")
        return self.driver(computer).start(*words, **AS_ONE_TEXT)

    def finish(self, process: subprocess.Popen[str]) -> Result:
        try:
            text, _ = process.communicate(timeout=COMMAND_SECONDS_MAX)
        except subprocess.TimeoutExpired as error:
            process.kill()
            process.wait()
            raise Broken(f"the command has not ended after {COMMAND_SECONDS_MAX} s") from error

        result = Result(process.returncode, text)
        if result.code != 0:
            self.tell(f"    exit {result.code}: {result.reply.get('error', {}).get('message') or text.strip()[-300:]}")
        if not 0 <= result.code <= EXIT_CODE_MAX:
            raise Broken(f"the command has crashed: {text}")
        return result

    def run_for_text(self, computer: Computer, *words: str | Path) -> Result:
        """The command may refuse."""
        return self.finish(self.start(computer, *words))

    def run(self, computer: Computer, *words: str | Path) -> Result:
        return self.run_for_text(computer, *words, "--json")

    def must(self, computer: Computer, *words: str | Path) -> dict[str, Any]:
        result = self.run(computer, *words)
        if result.code != 0:
            raise Broken(f"{words[0]} has failed")
        return result.reply

    @contextmanager
    def switched_on(self, computer: Computer) -> Iterator[None]:
        self.tell(f"{computer.name}$ up")
        try:
            node = self.driver(computer).serve("up", ready=self.folder / "ready", **AS_ONE_TEXT)
        except Failed as failure:
            raise Broken(str(failure)) from failure

        try:
            yield
        finally:
            node.terminate()
            self.tell(f"{computer.name} is switched off")
            self.finish(node)

    def welcome(self, computer: Computer) -> None:
        self.computers.append(computer)
        self.ledger.add_reader(computer.home)

    def lose(self, computer: Computer) -> None:
        self.tell(f"{computer.name} is gone")
        self.computers.remove(computer)
        shutil.rmtree(computer.home)

    def read_new_files(self) -> None:
        for place in self.places:
            for folder in place.vault_folders():
                self.ledger.read_new_files(folder)

    def intact_in(self, folder: Path) -> set[Photo]:
        blobs = self.ledger.intact_blobs(folder)
        return {photo for photo in self.photos if photo.blob in blobs}

    def in_vaults(self) -> set[Photo]:
        return {photo for place in self.places for photo in self.intact_in(place.folder)}

    def existing(self) -> set[Photo]:
        """The photos whose bytes are still somewhere: on a computer, or in a vault, be it in the drawer."""
        return self.in_vaults() | {photo for photo in self.photos for computer in self.computers if computer.has(photo)}

    def listed(self, computer: Computer, album: str) -> set[Photo]:
        """The photos that an album has on a computer, with or without their originals."""
        images = self.run(computer, "get-images", "--album", album, "--no-sync").reply.get("images", [])
        blobs = {image["hash"] for image in images}
        return {photo for photo in self.photos if photo.blob in blobs}

    def folder_of(self, address: str) -> Path:
        """The folder that has the files of a vault, by its place in the reply of `vaults`."""
        if not address.startswith("s3://"):
            return Path(address)
        inner = address.partition("?")[0].split("/", 3)[3]
        return self.places[-1].folder / inner


def require_none(photos: set[Photo], complaint: str) -> None:
    if photos:
        raise Broken(f"{complaint}: {', '.join(sorted(photo.name for photo in photos))}")
