"""Sets web spaces up as docs/reference/visitor-uploads.md says, and sends honest and hostile answers to them with another library.

    python3 scripts/publish/answers.py [minio] [nginx] [folder]

CALOTYPE names the program.
"""

import fcntl
import importlib.util
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from unittest import TestCase
from urllib.error import HTTPError

sys.path.append(str(Path(__file__).resolve().parent.parent / "vault"))

from storages import (
    DEADLINE_SECONDS,
    FAKETIME,
    SECRET,
    USER,
    Machine,
    Minio,
    Nginx,
    Storage,
    environment,
    fake_clock,
    free_port,
    make_photos,
    skip,
    until,
)

if not importlib.util.find_spec("cryptography") or not FAKETIME or not all(map(shutil.which, ("minio", "mc", "exiftool"))) or not Nginx.is_installed():
    skip("no minio, mc, nginx, exiftool or faketime here, or no cryptography for Python")
    sys.exit()

from reader import Visit
from sender import CONTENT_BYTES, Sender
from web_server import from_how_to, start_nginx

# A folder is shown to browsers by nginx too.
KINDS = {"minio": Minio, "nginx": Nginx, "folder": Storage}
MARKUP = "<b>Oma</b> & co"
DAY = 86400
raises = TestCase().assertRaises


class Story:
    def __init__(self, world: Path, storage: Storage) -> None:
        self.world = world
        self.storage = storage
        self.alice = Machine(world, "alice")
        self.flags: list[str | Path] = []
        self.port = storage.port if isinstance(storage, Minio) else free_port()
        self.photos = make_photos(world / "photos", 6, size=2_500_000)
        self.small_photos = make_photos(world / "small", 5, pixels=(64, 48))

        with (self.alice.folder / ".config/calotype/config.toml").open("a") as settings:
            settings.write("strip_gps = true\n")
        self.alice.register()
        self.alice("create-album", "trip")
        self.alice("add-image", self.photos.pop(), "--as", "lake.jpg")

    def publishing(self) -> list[str | Path]:
        address = f"http://127.0.0.1:{self.port}/photos/album"
        return ["publish", self.storage.place(self.alice), "--url", address, *self.storage.secret_flags, "--add", "--comment"]

    def is_refused(self, harm: str, remedy: str) -> None:
        run = self.alice.attempt(*self.publishing())
        assert run.returncode == 5 and harm in run.stdout and remedy in run.stdout, run.stdout
        assert not self.alice("published")["links"]

    def web_server(self, rule: str) -> ExitStack:
        return start_nginx(self.world, "storage/data", self.port, rule)

    def set_up_minio(self) -> list[str | Path]:
        def shell(script: str) -> None:
            variables = environment(self.world, SECRET="another-long-secret", MC_HOST_home=f"http://{USER}:{SECRET}@127.0.0.1:{self.port}")
            subprocess.run(["sh", "-ec", script], cwd=self.world, env=variables, stdout=subprocess.DEVNULL, check=True)

        shell("mc anonymous set download home/photos")
        self.is_refused("copy and read any file", "--add-secret-file")
        (self.world / "answers.json").write_text(from_how_to("json"))
        shell(from_how_to("sh"))
        return ["--add-secret-file", self.world / "answers.key"]

    def set_up_nginx(self) -> list[str | Path]:
        rule = from_how_to("nginx")
        for needed, harm in ("412", "overwrite"), ("411", "any length"), ("403", "after the link has ended"):
            with self.web_server(re.sub(f".*return {needed}.*", "", rule)):
                self.is_refused(harm, f"return {needed}")
        with self.web_server(rule.replace('/[0-9a-f]{32}$"', '/[^/]+$"')):
            self.is_refused("web pages", "32 hex digits")

        self.storage.stack.enter_context(self.web_server(rule))
        return []

    def begin(self) -> None:
        """an unsafe web space is refused with the setting to change, and a clock that is 40 days ahead does no harm"""
        self.flags = self.set_up_minio() if isinstance(self.storage, Minio) else self.set_up_nginx()

        self.alice.variables = fake_clock("+40d")
        self.link = self.alice(*self.publishing(), *self.flags)
        self.alice.variables = {}

        self.oma = Sender(self.link["url"], MARKUP)
        offer = self.oma.offer
        assert 90 * DAY < offer["closes"] - self.oma.now <= 91 * DAY
        assert "folder" in offer or offer["slots"]["sets"][-1]["from"] + 7 * DAY > offer["closes"]

    def pieces(self) -> list[Path]:
        folder = self.storage.data / "album" / self.link["url"].split("/")[-2] / "in"
        return [path for path in folder.glob("*" if isinstance(self.storage, Minio) else "*/*") if path.name != "open"]

    def small_photo(self) -> bytes:
        return self.small_photos.pop().read_bytes()

    def take_in(self) -> dict[str, str]:
        self.alice("published", "--update")
        return dict(self.oma.read_offer()["receipts"])

    def comments(self) -> list[tuple[str, str]]:
        return [(comment["user"], comment["text"]) for comment in self.alice("comments", "lake.jpg")["comments"]]

    def amid_bad_input(self) -> None:
        """honest answers arrive once amid bad pieces, lose their place, and are withheld; each refusal has its reason"""
        oma = self.oma
        photo = self.photos.pop()
        subprocess.run(["exiftool", "-q", "-overwrite_original", "-GPSLatitude=57.27", "-GPSLatitudeRef=N", photo], check=True)
        honest, self.old_pieces = oma.file_pieces("\u200fcake.jpg", photo.read_bytes())
        first = self.old_pieces[0]

        for piece in os.urandom(4096), os.urandom(1 << 20), first[:4096], first[:9000].ljust(1 << 20, b"\0"), first, *self.old_pieces:
            oma.store(piece)
        stranger = Sender(self.link["url"], "stranger")
        stranger.offer["salt"] = "00" * 32
        stranger.send_words("lake.jpg", text="for another link")
        oma.store(oma.seal({"id": "0" * 16, "file": {"name": "huge.mp4", "size": 2**64 - 1, "index": 7}}, b""))
        oma.store(oma.seal({"id": "1" * 16, "words": {"item": "f" * 16}}))

        expected = {
            honest: "arrived",
            "0" * 16: "too-large",
            "1" * 16: "removed",
            oma.send_words("lake.jpg", text=MARKUP): "arrived",
            oma.send_words("lake.jpg", number=1): "arrived",
            oma.send_words("lake.jpg", number=2, take_back=True): "arrived",
            oma.send_words("lake.jpg", text="\x1b[2J"): "bad-text",
            oma.send_file("notes.jpg", b"no picture"): "no-picture",
            oma.send_file("../../up.jpg", self.photos[0].read_bytes()[:CONTENT_BYTES]): "no-picture",
            oma.send_file("all.zip\u200e", b"PK"): "no-picture",
        }
        assert (receipts := self.take_in()) == expected, (receipts, expected)
        assert not self.pieces()
        assert self.comments() == [(f"{MARKUP} (guest)", MARKUP)], self.comments()
        assert set(self.alice.images()) == {"lake.jpg", "cake.jpg"} and set(Visit(self.link["url"]).items) == {"lake.jpg"}

        self.alice("export", "out")
        tags = subprocess.run(["exiftool", "-GPSLatitude", "-ImageWidth", "out/cake.jpg"], cwd=self.alice.folder, capture_output=True, check=True)
        assert b"Width" in tags.stdout and b"GPS" not in tags.stdout, tags.stdout

    def in_charge(self) -> None:
        """a member lets photos out, and removes all of a sender in one step; copies of the pieces bring nothing back"""
        [sender] = self.alice("answers")["senders"]
        assert (sender["name"], sender["images"], sender["waiting"], sender["comments"]) == (MARKUP, 1, 1, 1), sender
        self.alice("answers", "--let-out", MARKUP)
        assert set(Visit(self.link["url"]).items) == {"lake.jpg", "cake.jpg"}

        self.alice("answers", "--remove", sender["id"])
        for piece in self.old_pieces:
            self.oma.store(piece)
        self.take_in()
        assert set(self.alice.images()) == {"lake.jpg"} and not self.comments() and not self.pieces()

    def left_the_link(self) -> None:
        """a comment arrives although its photo has left the link, and is set aside if the photo is in the trash"""
        self.alice("tag", "answer/waiting", "lake.jpg")
        late = self.oma.send_words("lake.jpg", text="late")
        assert self.take_in()[late] == "arrived" and not Visit(self.link["url"]).items
        assert [text for _, text in self.comments()] == ["late"], self.comments()

        self.oma.send_words("lake.jpg", text="late", take_back=True)
        self.take_in()
        self.alice("untag", "answer/waiting", "lake.jpg")

        self.alice("remove-image", "lake.jpg")
        later = self.oma.send_words("lake.jpg", text="later")
        assert self.take_in()[later] == "arrived"
        [kept] = (self.alice.folder / "home").glob("set-aside/*-answers/comments.txt")
        assert kept.read_text().endswith(" on lake.jpg: later\n"), kept.read_text()

        kept.unlink()
        self.alice("restore", "lake.jpg")
        self.take_in()

    def killed(self) -> None:
        """kills while taking in lose nothing and repeat nothing"""
        answers = [Sender(self.link["url"], f"cousin {number}").send_file(f"{number}.jpg", self.photos.pop().read_bytes()) for number in range(3)]
        answers.append(self.oma.send_words("lake.jpg", text="once"))
        count = len(self.pieces())

        # First while a file is being put together, then just after pieces were deleted.
        temp = self.alice.folder / "home"
        for has_come in (lambda: any(temp.glob("tmp/*/*/*.jpg")) or not self.pieces()), (lambda: len(self.pieces()) < count - 1):
            with self.alice.up() as node:
                deadline = time.monotonic() + DEADLINE_SECONDS
                while not has_come():
                    assert time.monotonic() < deadline, "the node takes nothing in"
                    time.sleep(0.002)
                node.send_signal(signal.SIGKILL)

        with self.alice.up():
            until(lambda: not self.pieces() and set(answers) <= set(self.oma.read_offer()["receipts"]))
            # The counts are stored at the end of the visit, after the receipts were sent.
            until(lambda: self.status()["files"] >= 4)
        assert [self.oma.offer["receipts"][answer] for answer in answers] == ["arrived"] * 4
        assert sorted(self.alice.images()) == ["0.jpg", "1.jpg", "2.jpg", "lake.jpg"] and len(self.comments()) == 1
        assert self.status()["files"] == 4, self.status()

    def status(self) -> dict[str, Any]:
        return dict(self.alice("published")["links"][0]["answers"])

    def changed(self) -> None:
        """a file beyond --up-to waits for the limit that status offers, and --show-answers lets it out at once"""
        self.alice("published", "--change", self.link["id"], "--show-answers", "--up-to", "20MB")
        small = self.oma.send_file("small.jpg", self.small_photo())
        large = self.oma.send_file("large.jpg", bytes(11_000_000))

        receipts = self.take_in()
        assert receipts[small] == "arrived" and large not in receipts and self.oma.offer["bytes_left"] == 0, receipts
        [waiting] = self.alice("published")["over_limit"]
        limit = f"{waiting['up_to'] // 1_000_000}MB"
        assert f"--up-to {limit}" in self.alice.attempt("status").stdout

        self.alice("published", "--change", self.link["id"], "--add", "--up-to", limit)
        assert self.take_in()[large] == "no-picture" and not self.status()["error"]
        assert self.alice("answers")["refused_answers"][-1]["name"] == "large.jpg"
        assert (self.alice.folder / "home/set-aside/trip-answers/large.jpg").read_bytes() == bytes(11_000_000)
        assert set(Visit(self.link["url"]).items) == {"lake.jpg", "small.jpg"}

    def flooded(self) -> None:
        """all slots for words can be filled, but not overwritten; the node clears them, and honest answers arrive"""
        before = self.oma.send_words("lake.jpg", text="before the flood")
        if "slots" in self.oma.offer:
            first = self.oma.offer["slots"]["files"]
            with ThreadPoolExecutor(4) as pool:
                numbers = range(first, first + self.oma.offer["slots"]["words"])
                were_empty = list(pool.map(lambda number: self.oma.put(self.oma.slot(number), bytes(4096)), numbers))
            assert were_empty.count(False) == 1
            with raises(OSError):
                self.oma.send_words("lake.jpg", text="during the flood")
        else:
            for _ in range(2000):
                self.oma.store(bytes(4096))

        assert self.take_in()[before] == "arrived" and not self.pieces()
        after = self.oma.send_words("lake.jpg", text="after the flood")
        assert self.take_in()[after] == "arrived"

    def switched(self) -> None:
        """turning answers off takes in what waits and closes the link; they can be turned on again"""
        self.oma.send_file("last.jpg", self.small_photo())
        self.alice("published", "--change", self.link["id"], "--no-add", "--no-comment")
        assert "last.jpg" in self.alice.images() and not self.pieces()
        assert "answers" not in Visit(self.link["url"]).root
        with raises(HTTPError):
            self.oma.read_offer()

        self.alice("published", "--change", self.link["id"], "--add", "--comment", "--show-answers")
        self.oma = Sender(self.link["url"], "Oma")
        again = self.oma.send_file("again.jpg", self.small_photo())
        assert self.take_in() == {again: "arrived"}

    def new_password(self) -> None:
        """a new password takes the former link's answers in, by the new terms, and the new link takes answers"""
        self.oma.send_file("former.jpg", self.small_photo())
        (self.alice.folder / "link-password").write_text("blue lake\n")
        record = self.alice.folder / f"home/gallery/published-{self.link['id']}.chosen"

        # The command's node would look for answers at its start, while the former terms still hold. The lock keeps it from that.
        with ThreadPoolExecutor() as pool, record.with_suffix(".answers-lock").open("a") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            changing = pool.submit(self.alice, "published", "--change", self.link["id"], "--password-file", "link-password", "--hold-answers")
            until(lambda: changing.done() or json.loads(record.read_text())["is_ended"])
        changed = changing.result()
        assert "former.jpg" in self.alice.images() and not self.pieces()

        self.link = changed["link"]
        self.oma = Sender(self.link["url"], "Oma", password="blue lake")
        later = self.oma.send_file("later.jpg", self.small_photo())
        assert self.take_in() == {later: "arrived"}

        shown = set(Visit(self.link["url"], "blue lake").items)
        assert "again.jpg" in shown and not shown & {"former.jpg", "later.jpg"}, shown

    def reported(self) -> None:
        """a damaged key is named as what needs attention, and nothing that waits is deleted"""
        waiting = self.oma.send_words("lake.jpg", text="while it is damaged")
        [ledger] = self.alice.folder.glob("home/gallery/published-*.answers")
        whole = ledger.read_bytes()
        ledger.write_bytes(whole[:100])

        with self.alice.up():
            until(lambda: "visitors' answers cannot be fetched" in self.alice.attempt("status").stdout)
        assert self.status()["error"]["code"] == "damaged" and len(self.pieces()) == 1

        ledger.write_bytes(whole)
        assert self.take_in()[waiting] == "arrived" and not self.status()["error"]

    def restored(self) -> None:
        """a home that is restored from a backup takes in what was sent while there was none"""
        self.alice("backup", self.world / "stick")
        shutil.rmtree(self.alice.folder / "home")
        waiting = self.oma.send_words("lake.jpg", text="after the fire")

        self.alice("restore-backup", self.world / "stick")
        assert self.take_in()[waiting] == "arrived" and self.comments()[-1][1] == "after the fire"

    def end(self) -> None:
        """ending takes in what waits, and leaves no piece and no key"""
        self.oma.send_words("lake.jpg", text="at the last moment")
        self.oma.store(self.oma.file_pieces("half.jpg", bytes(CONTENT_BYTES + 1))[1][0])
        self.alice("published", "--end", "all")

        assert self.comments()[-1][1] == "at the last moment" and not self.pieces()
        assert not list(self.alice.folder.glob("home/gallery/published-*"))
        with raises(HTTPError):
            self.oma.read_offer()

    def right_lost(self) -> None:
        """when the maker may no longer add to the album, what waits is set aside"""
        self.link = self.alice(*self.publishing(), *self.flags)
        oma = Sender(self.link["url"], "Oma")
        lock_file = self.alice.folder / f"home/gallery/published-{self.link['id']}.answers-lock"

        # The lock keeps the node from taking the answers in while it still may.
        with lock_file.open("a") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            oma.send_file("late.jpg", self.photos[0].read_bytes())
            oma.send_words("lake.jpg", text="too late")
            with self.alice.up():
                self.alice("delete-album", "trip")
                lock.close()
                until(lambda: not list(self.alice.folder.glob("home/gallery/published-*.answers")))

        aside = self.alice.folder / "home/set-aside/trip-answers"
        assert (aside / "late.jpg").read_bytes() == self.photos[0].read_bytes() and not self.pieces()
        assert (aside / "comments.txt").read_text() == "Oma: too late\n"


def play(kind: str) -> None:
    begun = time.monotonic()
    with ExitStack() as stack:
        world = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        story = Story(world, KINDS[kind](world, stack))
        changes = story.changed, story.switched, story.new_password
        endings = story.restored, story.end, story.right_lost
        beginning = story.begin, story.amid_bad_input, story.in_charge, story.left_the_link, story.killed
        for step in *beginning, *changes, story.flooded, story.reported, *endings:
            step()
            print(f"  ok: {step.__doc__}", flush=True)
    print(f"{kind}: all held in {time.monotonic() - begun:.0f} s")


if __name__ == "__main__":
    if set(sys.argv[1:]) - set(KINDS):
        sys.exit(__doc__)
    for name in sys.argv[1:] or KINDS:
        play(name)
