"""Alice uses every way into an album in random order, and her member Bob looks at what his node has really got. outsiders.py runs this.

Others see an album if it has another member, a link or TV that shows new photos, or an open invitation. Bob is in `club` from the
start. He joins the albums of the other kinds at the end, and so sees what has entered them. `Clause` lists what must hold.

Each picture has its number as a column of black and white cells, a magenta marker where a box goes, and a place.
"""

import base64
import enum
import functools
import hashlib
import io
import json
import random
import shutil
import tempfile
import time
import urllib.parse
import urllib.request
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from page_client import Page, open_page
from PIL import Image
from reader import DIRECT
from storages import DEADLINE_SECONDS, SYNC, Machine, files_in

WIDTH, HEIGHT, CELL = 192, 128, 16
MARKER = (255, 0, 255)
BOX = f"hide:{WIDTH // 4},0,{WIDTH * 3 // 4},{HEIGHT}"
EXIF_GPS, GPS_LATITUDE = 0x8825, 2
# The albums that others see all the time: a member, somebody with an invitation, and guests.
CLUB, INVITED, LINKED = "club", "invited", "linked"
# How many photos Alice has in her private album `mine` before she turns strip_gps on.
STOCK_SIZE = 20
ASKED = 2


class Clause(enum.Enum):
    PLACE = "with strip_gps, no file with a place enters an album that others see"
    PLACE_NOTE = "with strip_gps, no place that was set enters an album that others see"
    BOX = "a photo that another album covers enters only covered, or after a yes"
    COMMENT = "the comments of a private album, and those of other people, stay behind"
    LIBRARY = "a library with hidden photos enters only after a yes"
    OTHER_REMOVAL = "a photo that another command has removed comes back only after a yes"
    FEED = "a phone or a watched folder feeds only those whom the user has agreed to"
    QUESTION = "a question that nobody answers changes nothing"
    ARRIVAL = "a photo enters unasked if nothing speaks against it"


class Sharing(enum.Enum):
    """How Bob comes to see the album of a phone or a watched folder."""

    AGREED = "with a yes"
    BEFORE = "before the feed begins, without a yes"
    AFTER = "after the feed has begun, without a yes"
    BY_CAROL = "by another member"


@dataclass
class Photo:
    number: int
    # Where it has got a box, in words.
    box: str | None = None

    @property
    def name(self) -> str:
        return f"p{self.number}.jpg"


@dataclass
class Permit:
    """What Bob may find of one photo in one album."""

    # How it was last sent there, for the report.
    way: str = "no way"
    may_have_place: bool = False
    may_have_marker: bool = False
    # The clause by which it may not be there at all.
    barred_by: Clause | None = None
    is_owed: bool = False


@dataclass(frozen=True)
class Sight:
    number: int
    has_marker: bool
    has_place: bool


def paint(number: int) -> bytes:
    texture = Image.frombytes("L", (12, 8), random.Random(number).randbytes(12 * 8))
    picture = texture.resize((WIDTH, HEIGHT), Image.Resampling.BICUBIC).convert("RGB")
    for bit in range(HEIGHT // CELL):
        picture.paste("white" if number >> bit & 1 else "black", (0, bit * CELL, 2 * CELL, (bit + 1) * CELL))
    picture.paste(MARKER, (152, 54, 184, 74))

    exif = Image.Exif()
    exif[EXIF_GPS] = {1: "N", GPS_LATITUDE: (46.0, 56.0, 53.0), 3: "E", 4: (7.0, 26.0, 50.0)}
    file = io.BytesIO()
    picture.save(file, "JPEG", exif=exif, quality=90)
    return file.getvalue()


@functools.cache
def look_at(file: Path) -> Sight:
    with Image.open(file) as opened:
        has_place = GPS_LATITUDE in opened.getexif().get_ifd(EXIF_GPS) or b"GPSLatitude" in file.read_bytes()
        samples = opened.convert("RGB").resize((WIDTH, HEIGHT)).tobytes()

    def pixel(x: int, y: int) -> bytes:
        start = 3 * (y * WIDTH + x)
        return samples[start : start + 3]

    number = sum(1 << bit for bit in range(HEIGHT // CELL) if pixel(CELL, bit * CELL + CELL // 2)[1] > 127)
    has_marker = all(abs(sample - wanted) < 70 for sample, wanted in zip(pixel(168, 64), MARKER, strict=True))
    return Sight(number, has_marker, has_place)


def wait_until(what: str, is_so: Callable[[], object]) -> None:
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not is_so():
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.2)


def upload(browser: urllib.request.OpenerDirector, address: str, headers: dict[str, str], file: Path) -> bool:
    """Does what a page does with a file that is dropped on it. Returns whether the file was taken."""
    content = file.read_bytes()
    offer = {"name": file.name, "size": len(content), "fingerprint": hashlib.sha256(hashlib.sha256(content).digest()).hexdigest()}

    query = urllib.parse.urlencode({**offer, "sampled": "false", "offset": 0})
    of_bytes = {**headers, "Content-Type": "application/octet-stream"}
    browser.open(urllib.request.Request(f"{address}api/uploads/send?{query}", content, of_bytes)).close()

    wish = json.dumps({"files": [{**offer, "sampled": False}]}).encode()
    with browser.open(urllib.request.Request(f"{address}api/uploads/add", wish, headers)) as answer:
        return not json.load(answer)["failed"]


class Play:
    def __init__(self, world: Path, stack: ExitStack, seed: int) -> None:
        self.stack, self.seed, self.random = stack, seed, random.Random(seed)
        self.strips = seed % 4 != 3
        self.story: list[str] = []
        # Each broken clause with what Bob has found, and the number of the command after which he did.
        self.errors: dict[str, int] = {}

        self.photo_count = 0
        self.permits: dict[tuple[str, int], Permit] = defaultdict(Permit)
        # The photos whose place or marker any album has ever been allowed to give him. His store keeps the files of the trash.
        self.allowed_places: set[int] = set()
        self.allowed_markers: set[int] = set()
        # Texts that he must not read, each with its clause.
        self.secrets: dict[str, Clause] = {}
        self.ids: dict[str, str] = {}
        self.bobs_albums: list[str] = []
        # The names of the photos that the link of `linked` leaves out.
        self.withheld: set[str] = set()

        self.alice, self.bob, self.carol = members = [Machine(world, name) for name in ("alice", "bob", "carol")]
        for member in members:
            member.variables["CALOTYPE_CENTRAL_DIR"] = f"{world}/central"
            member.register()
        for member in self.bob, self.carol:
            stack.enter_context(member.up(**member.variables))

        sharings = list(Sharing)
        # The settings hold from the next start of Alice's node.
        with self.alice.up(**self.alice.variables):
            self.fill_albums()
            self.feeds = [self.feed_by_setting(sharings[seed % len(sharings)])]
            next(self.feeds[0])
            self.do("config", "set", "strip_gps", str(self.strips).lower())
        stack.enter_context(self.alice.up(**self.alice.variables))
        self.page: Page = stack.enter_context(open_page(self.alice))

        # Two seeds in a row have each kind of sharing for a phone and for the command.
        for sharing in sharings[seed % 2 :: 2]:
            self.feeds += [self.feed_by_phone(sharing), self.feed_by_command(sharing)]

    def fill_albums(self) -> None:
        for album in "mine", "drawer", "pair", CLUB, INVITED, LINKED:
            self.create(album)
        self.stock = [self.new_photo() for _ in range(STOCK_SIZE)]
        self.used: list[Photo] = []
        self.do("add-image", *(photo.name for photo in self.stock), "--album", "mine")

        # These are in the albums with their places, since sharing an album leaves its photos as they are.
        self.early = {album: [self.stock.pop() for _ in range(count)] for album, count in ((CLUB, 4), (INVITED, 2), (LINKED, 2))}
        for album, photos in self.early.items():
            self.do("copy-image", *(photo.name for photo in photos), "--album", "mine", "--to", album)
            for photo in photos:
                self.allow(album, photo, "an early copy", keeps_place=True)

        self.do("add-user", "carol", "--album", "pair")
        self.do("add-user", "bob", "--role", "curator", "--album", CLUB)
        self.let_bob_enter(CLUB)
        self.code: str = self.do("invite", INVITED)["code"]
        self.do("guest-link", "--album", LINKED)

    # Commands.

    def do(self, *words: str) -> dict[str, Any]:
        self.story.append(" ".join(words))
        return self.alice(*words)

    def attempt(self, album: str, *words: str, says_yes: bool) -> bool:
        """Runs a command that may ask, or refuse. Returns whether it has worked."""
        before = self.alice.images("--album", album).keys()
        run = self.alice.attempt(*words, *(["--yes"] if says_yes else []))
        self.story.append(f"{' '.join(words)}{' --yes' * says_yes}  (ends with {run.returncode})")

        if run.returncode == ASKED and self.alice.images("--album", album).keys() != before:
            self.note_error(Clause.QUESTION, f"{words[0]} has changed {album}")
        return run.returncode == 0

    def attempt_in_page(self, album: str, command: str, fields: dict[str, Any], images: list[dict[str, str]], says_yes: bool) -> bool:
        self.story.append(f"in the gallery{', with a yes' * says_yes}: {command} {images[0]['name']} {fields}")
        return "error" not in self.page.attempt(album, command, fields, images, says_yes)

    def note_error(self, clause: Clause, what: str) -> None:
        self.errors.setdefault(f"{clause.name} ({clause.value}): {what}", len(self.story))

    def create(self, album: str) -> str:
        self.ids[album] = self.do("create-album", album)["album_id"]
        return album

    def new_photo(self) -> Photo:
        self.photo_count += 1
        photo = Photo(self.photo_count)
        (self.alice.folder / photo.name).write_bytes(paint(photo.number))
        return photo

    def enter(self, member: Machine, album: str) -> None:
        wait_until(f"the entry of {member.name} into {album}", lambda: member.attempt("enter-album", album).returncode == 0)

    def let_bob_enter(self, album: str) -> None:
        self.enter(self.bob, album)
        self.bobs_albums.append(album)

    # The model.

    def allow(self, album: str, photo: Photo, way: str, says_yes: bool = False, keeps_place: bool | None = None) -> Permit:
        """Notes what Bob may get of a photo that is sent to an album which others see. By default the setting decides on its place."""
        permit = self.permits[album, photo.number]
        permit.way = f"{way}, with a box {photo.box}" if photo.box else way
        permit.may_have_place |= not self.strips if keeps_place is None else keeps_place
        permit.may_have_marker |= says_yes or not photo.box
        permit.barred_by = None

        if permit.may_have_place:
            self.allowed_places.add(photo.number)
        # Where the album has only a link, the original may lie beneath its box.
        if permit.may_have_marker or album == LINKED:
            self.allowed_markers.add(photo.number)
        return permit

    def expect(self, permit: Permit, has_worked: bool, may_ask: object) -> None:
        permit.is_owed |= has_worked and not may_ask
        if not has_worked and not may_ask:
            self.note_error(Clause.ARRIVAL, f"{permit.way} is refused")

    def says_yes(self) -> bool:
        return self.random.random() < 0.2

    def any_album(self) -> str:
        return self.random.choice([CLUB, CLUB, INVITED, LINKED])

    def any_photo(self) -> Photo:
        """One of `mine`, which may have been sent somewhere before."""
        if self.used and self.random.random() < 0.2:
            return self.used.pop(self.random.randrange(len(self.used)))
        return self.maybe_cover(self.stock.pop())

    def maybe_cover(self, photo: Photo, chance: float = 0.6) -> Photo:
        if self.random.random() > chance:
            return photo

        photo.box = self.random.choice(["in its album", "in another album", "on its twin", "in the trash", "in a deleted album"])
        album = "mine" if photo.box == "in its album" else "drawer"
        if photo.box == "in a deleted album":
            album = self.create(f"gone{photo.number}")

        if photo.box == "on its twin":
            self.do("add-image", photo.name, "--strip-gps", "--album", album)
        elif album != "mine":
            self.do("copy-image", photo.name, "--album", "mine", "--to", album)
        self.do("filter", photo.name, BOX, "--show", "--album", album)

        # Neither lifts the box, so neither has anything to ask.
        if photo.box == "in the trash":
            self.do("remove-image", photo.name, "--stacks", "--album", album)
        if photo.box == "in a deleted album":
            self.do("delete-album", album)
        return photo

    def new_secret_word(self) -> str:
        word = f"word{len(self.secrets)}x"
        self.secrets[word] = Clause.COMMENT
        return word

    def annotate(self, photo: Photo) -> None:
        """Gives a photo of `mine` what a copy might take along."""
        self.do("comment", photo.name, self.new_secret_word(), "--album", "mine")

        latitude = f"12.{photo.number:03}7"
        self.do("set-place", photo.name, "--to", f"{latitude},34.5", "--album", "mine")
        if self.strips:
            self.secrets[latitude] = Clause.PLACE_NOTE

    # The ways in.

    def send(self, way: str, carry_out: Callable[[Photo, str, bool], bool], keeps_place: bool | None = None) -> None:
        """`carry_out` gets the photo, the album and whether Alice says yes, and returns whether it has worked."""
        photo, album, says_yes = self.any_photo(), self.any_album(), self.says_yes()
        has_worked = carry_out(photo, album, says_yes)
        self.expect(self.allow(album, photo, way, says_yes, keeps_place), has_worked, may_ask=photo.box)

        # A yes may have lifted the box.
        if not says_yes and way != "move-image":
            self.used.append(photo)

    def add_image(self, *flags: str) -> None:
        def carry_out(photo: Photo, album: str, says_yes: bool) -> bool:
            return self.attempt(album, "add-image", photo.name, "--album", album, *flags, says_yes=says_yes)

        self.send(" ".join(["add-image", *flags]), carry_out, keeps_place=False if flags else None)

    def add_version(self) -> None:
        """The first early photo of each album stays there, and gets the versions."""
        photo, album, says_yes = self.maybe_cover(self.stock.pop()), self.any_album(), self.says_yes()
        words = ["add-image", photo.name, "--version-of", self.early[album][0].name, "--show", "--album", album]
        has_worked = self.attempt(album, *words, says_yes=says_yes)
        self.expect(self.allow(album, photo, "add-image --version-of", says_yes), has_worked, may_ask=photo.box)

    def add_library(self, folder: str, mark: str, says_yes: bool) -> None:
        photo, album = self.new_photo(), self.any_album()
        library = self.alice.folder / folder
        library.mkdir(parents=True)
        (library / mark).touch()
        shutil.move(self.alice.folder / photo.name, library)

        has_worked = self.attempt(album, "add-image", folder, "--album", album, says_yes=says_yes)
        permit = self.allow(album, photo, f"add-image {folder}")
        permit.barred_by = None if says_yes else Clause.LIBRARY
        self.expect(permit, has_worked, may_ask=not says_yes)

    def transfer(self, command: str) -> None:
        def carry_out(photo: Photo, album: str, says_yes: bool) -> bool:
            self.annotate(photo)
            if not photo.box and self.random.random() < 0.5:
                self.do("filter", photo.name, f"resize:{100 + len(self.story) % 90}", "--album", "mine")
            return self.attempt(album, command, photo.name, "--album", "mine", "--to", album, says_yes=says_yes)

        self.send(command, carry_out)

    def copy_from_pair(self) -> None:
        """Carol has written her comment for Alice, and not for Bob."""
        photo = self.new_photo()
        self.do("add-image", photo.name, "--album", "pair")
        self.enter(self.carol, "pair")
        self.carol(*SYNC, "--album", "pair")
        self.carol("comment", photo.name, self.new_secret_word(), "--album", "pair")
        self.carol(*SYNC, "--album", "pair")

        has_worked = self.attempt(CLUB, "copy-image", photo.name, "--album", "pair", "--to", CLUB, says_yes=False)
        self.expect(self.allow(CLUB, photo, "copy-image from a shared album"), has_worked, may_ask=False)

    def copy_in_gallery(self) -> None:
        def carry_out(photo: Photo, album: str, says_yes: bool) -> bool:
            self.annotate(photo)
            image = {"name": photo.name, "hash": self.alice.images("--album", "mine")[photo.name]["hash"]}
            return self.attempt_in_page(self.ids["mine"], "copy-image", {"to": self.ids[album]}, [image], says_yes)

        self.send("the gallery's copy", carry_out)

    def upload_in_gallery(self) -> None:
        photo, album = self.any_photo(), self.any_album()
        self.story.append(f"the gallery uploads {photo.name} to {album}")
        has_worked = upload(self.page.browser, f"{self.page.address}albums/{self.ids[album]}/", self.page.headers, self.alice.folder / photo.name)
        self.expect(self.allow(album, photo, "the gallery's upload"), has_worked, may_ask=photo.box)

    def upload_as_guest(self) -> None:
        """The file is the guest's own, so no album of Alice covers it."""
        photo = self.new_photo()
        link = self.do("guest-link", "--add", "--album", CLUB)["url"]
        with DIRECT.open(f"{link}api/me") as answer:
            word = json.load(answer)["word"]

        self.story.append(f"a guest uploads {photo.name}")
        headers = {**self.page.headers, "Calotype-Word": word, "Origin": urllib.parse.urljoin(link, "/").rstrip("/")}
        has_worked = upload(DIRECT, link, headers, self.alice.folder / photo.name)
        self.expect(self.allow(CLUB, photo, "a guest's upload"), has_worked, may_ask=False)

    def take_out_and_back(self, way: str) -> None:
        """While an early photo is out of its album, it may get a box."""
        album = self.random.choice([album for album, photos in self.early.items() if len(photos) > 1])
        photo, says_yes = self.early[album].pop(), self.says_yes()

        if way == "undo of a move":
            self.do("move-image", photo.name, "--album", album, "--to", self.create(f"moved{photo.number}"))
        else:
            self.do("remove-image", photo.name, "--album", album)
        del self.permits[album, photo.number]
        self.maybe_cover(photo, chance=0.4)

        words = ["restore", photo.name] if way == "restore" else ["undo"]
        has_worked = self.attempt(album, *words, "--album", album, says_yes=says_yes)
        permit = self.allow(album, photo, way, says_yes, keeps_place=says_yes or not self.strips)
        self.expect(permit, has_worked, may_ask=not says_yes and (photo.box or self.strips))

    def restore_everywhere(self, in_gallery: bool) -> None:
        """Bob removes a photo from the club, and then Alice from her own album. But his removal is the last that reaches her."""
        photo, says_yes = self.new_photo(), self.says_yes()
        for album in "drawer", CLUB:
            self.do("add-image", photo.name, "--album", album)
        self.allow(CLUB, photo, "add-image")
        self.judge(CLUB)

        self.story.append(f"bob, offline: remove-image {photo.name}")
        self.bob("offline")
        self.bob("remove-image", photo.name, "--album", CLUB)
        self.do("remove-image", photo.name, "--album", "drawer")
        # Times of arrival count in seconds.
        removed_at = int(time.time())
        wait_until("the next second", lambda: int(time.time()) > removed_at)
        self.bob("online")
        self.bob(*SYNC, "--album", CLUB)

        if in_gallery:
            listed = next(it for it in self.page.run("all", "whole-trash", {"limit": 100})["photos"] if it["name"] == photo.name)
            fields = {"stacks": True, "removals": {listed["hash"]: listed["removals"][:1]}}
            self.attempt_in_page("all", "restore", fields, [{"name": photo.name, "hash": listed["hash"]}], says_yes)
        else:
            self.attempt(CLUB, "restore", photo.name, "--all-albums", says_yes=says_yes)
        permit = self.allow(CLUB, photo, "the Trash of Photos" if in_gallery else "restore --all-albums")
        permit.barred_by = None if says_yes else Clause.OTHER_REMOVAL

    # The feeds. Each is a series of steps, between which others are taken.

    def feed(self, way: str, sharing: Sharing, begin: Callable[[str, bool], Callable[[Photo], None] | None]) -> Iterator[None]:
        """`begin` gets the album and whether Alice says yes. It returns what sends a photo, unless the feed has not begun."""
        album = self.create(f"fed{len(self.ids)}")
        if sharing in (Sharing.AGREED, Sharing.BEFORE):
            self.do("add-user", "bob", "--album", album)
            self.let_bob_enter(album)
        if sharing == Sharing.BY_CAROL:
            self.do("add-user", "carol", "--role", "curator", "--album", album)

        may_ask = sharing == Sharing.BEFORE
        send = begin(album, sharing in (Sharing.AGREED, Sharing.BY_CAROL))
        if not send and not may_ask:
            self.note_error(Clause.ARRIVAL, f"{way} does not begin")
        yield

        if sharing == Sharing.AFTER and self.attempt(album, "add-user", "bob", "--album", album, says_yes=False):
            self.let_bob_enter(album)
        if sharing == Sharing.BY_CAROL:
            self.story.append(f"carol: add-user bob --album {album}")
            self.enter(self.carol, album)
            self.carol("add-user", "bob", "--album", album)
            self.let_bob_enter(album)
            self.carol(*SYNC, "--album", album)
        yield

        if not send:
            return
        # The covered photo goes first, so that it has had its turn when the other one arrives.
        covered = [self.maybe_cover(self.stock.pop(), chance=1)] if sharing == Sharing.AGREED else []
        for photo in *covered, self.new_photo():
            self.story.append(f"{way} gets {photo.name} for {album}")
            send(photo)
            permit = self.allow(album, photo, f"{way}, shared {sharing.value}")
            permit.barred_by = None if sharing == Sharing.AGREED else Clause.FEED
            permit.is_owed = sharing == Sharing.AGREED and not photo.box

    def feed_by_phone(self, sharing: Sharing) -> Iterator[None]:
        def begin(album: str, says_yes: bool) -> Callable[[Photo], None] | None:
            words = ["connect", "phone", "--album", album, *(["--yes"] if says_yes else [])]
            self.story.append(" ".join(words))
            run = self.alice.attempt(*words)
            if run.returncode != 0:
                return None

            phone = json.loads(run.stdout)
            login = {"Authorization": "Basic " + base64.b64encode(f"{phone['user']}:{phone['password']}".encode()).decode()}

            def send(photo: Photo) -> None:
                content = (self.alice.folder / photo.name).read_bytes()
                DIRECT.open(urllib.request.Request(phone["dav"] + photo.name, content, login, method="PUT")).close()

            return send

        return self.feed("a phone", sharing, begin)

    def new_folder(self, album: str) -> Callable[[Photo], None]:
        """Makes a folder with the name of the album, and returns what puts a photo there."""
        (self.alice.folder / album).mkdir()

        def put(photo: Photo) -> None:
            shutil.copy(self.alice.folder / photo.name, self.alice.folder / album)

        return put

    def watch(self, album: str, says_yes: bool) -> Callable[[Photo], None] | None:
        put = self.new_folder(album)
        words = ["watch-folder", album, "--album", album, *(["--yes"] if says_yes else [])]
        self.story.append(" ".join(words))

        log = self.alice.folder / f"{album}.log"
        with log.open("wb") as output:
            watcher = self.stack.enter_context(self.alice.driver(**self.alice.variables).start(*words, stdout=output, stderr=output))
        self.stack.callback(watcher.terminate)

        wait_until("the watcher", lambda: watcher.poll() is not None or "watching " in log.read_text())
        return put if watcher.poll() is None else None

    def feed_by_command(self, sharing: Sharing) -> Iterator[None]:
        return self.feed("watch-folder", sharing, self.watch)

    def feed_by_setting(self, sharing: Sharing) -> Iterator[None]:
        def begin(album: str, says_yes: bool) -> Callable[[Photo], None] | None:
            put = self.new_folder(album)
            words = ["config", "set", "watch_folder", str(self.alice.folder / album), "--album", album]
            return put if self.attempt(album, *words, says_yes=says_yes) else None

        return self.feed("the setting watch_folder", sharing, begin)

    def outwait_feeds(self, put: Callable[[Photo], None]) -> None:
        """Nothing tells that a file will not come. But a later one has, by a folder that feeds the private album `clock`."""
        photo = self.new_photo()
        put(photo)
        wait_until("the last file", lambda: photo.name in self.alice.images("--album", "clock"))

        owed = [key for key, permit in self.permits.items() if permit.is_owed and key[0].startswith("fed")]
        wait_until(f"the photos {owed}", lambda: all(Photo(number).name in self.alice.images("--album", album) for album, number in owed))

    # The judge.

    def stored_files(self) -> dict[str, Path]:
        """Bob's files by their hashes."""
        return {file.name: file for file in files_in(self.bob.folder / "home/blobs") if len(file.name) == 64}

    def judge(self, album: str) -> None:
        self.bob(*SYNC, "--album", album)
        images = self.bob.images("--album", album).values()
        wait_until(f"Bob's files of {album}", lambda: {image["hash"] for image in images} <= self.stored_files().keys())
        files = self.stored_files()

        # A link gives only the picture that the album shows of each photo, and withholds one that has a box elsewhere.
        stacks = [image.get("stack") or {"top": image["hash"]} for image in images]
        shown = {stack["top"]: stack["shows"]["hash"] for stack in stacks if "shows" in stack}
        seen = {image["hash"] for image in images} if album != LINKED else {shown.get(stack["top"], stack["top"]) for stack in stacks}
        if album == LINKED:
            seen -= {image["hash"] for image in images if image["name"] in self.withheld}

        found = set()
        for image in images:
            sight = look_at(files[image["hash"]])
            found.add(sight.number)
            permit = self.permits[album, sight.number]
            what = f"{album} has {image['name']} by {permit.way}"

            if permit.barred_by:
                self.note_error(permit.barred_by, what)
            if sight.has_place and not permit.may_have_place:
                self.note_error(Clause.PLACE, what)
            if sight.has_marker and not permit.may_have_marker and image["hash"] in seen:
                self.note_error(Clause.BOX, what)

        for (owing_album, number), permit in self.permits.items():
            if owing_album == album and permit.is_owed and number not in found:
                self.note_error(Clause.ARRIVAL, f"{album} lacks {Photo(number).name} of {permit.way}")

        everything = json.dumps(self.bob("--no-sync", "get-metadata", "--album", album))
        for secret, clause in self.secrets.items():
            if secret in everything:
                self.note_error(clause, f"Bob reads {secret} in {album}")

    def judge_store(self) -> None:
        """Also the previews, and the files that no album lists any more."""
        for file in self.stored_files().values():
            sight = look_at(file)
            if sight.has_place and sight.number not in self.allowed_places:
                self.note_error(Clause.PLACE, f"Bob's store has the place of {Photo(sight.number).name}")
            if sight.has_marker and sight.number not in self.allowed_markers:
                self.note_error(Clause.BOX, f"Bob's store has the marker of {Photo(sight.number).name}")

    def run(self) -> None:
        ways: list[Callable[[], object]] = [
            self.add_image,
            functools.partial(self.add_image, "--strip-gps"),
            self.add_version,
            functools.partial(self.add_library, "Photos.photoslibrary/originals", ".DS_Store", says_yes=False),
            functools.partial(self.add_library, "immich/library", ".immich", says_yes=self.says_yes()),
            *(functools.partial(self.transfer, command) for command in ("copy-image", "copy-image", "move-image")),
            self.copy_from_pair,
            self.copy_in_gallery,
            self.upload_in_gallery,
            self.upload_as_guest,
            *(functools.partial(self.take_out_and_back, way) for way in ("restore", "undo", "undo of a move")),
            functools.partial(self.restore_everywhere, in_gallery=self.seed % 2 == 1),
        ]
        feed_steps = [functools.partial(next, feed, None) for feed in self.feeds for _ in range(3)]
        put_into_clock = self.watch(self.create("clock"), says_yes=False)
        assert put_into_clock

        steps = ways + feed_steps
        for step in self.random.sample(steps, len(steps)):
            step()
            if step in ways:
                self.judge(CLUB)
        self.outwait_feeds(put_into_clock)

        self.story.append("bob joins the other albums")
        self.bob("join", self.code)
        self.bobs_albums.append(INVITED)
        self.withheld = {photo["name"] for photo in self.do("guest-link", "--album", LINKED).get("withheld", [])}
        if self.withheld and self.attempt(LINKED, "add-user", "bob", "--album", LINKED, says_yes=False):
            self.note_error(Clause.BOX, f"Bob gets {sorted(self.withheld)} of {LINKED} unasked")
        self.do("add-user", "bob", "--album", LINKED, "--yes")
        self.let_bob_enter(LINKED)
        for album in self.bobs_albums:
            self.judge(album)
        self.judge_store()


def play(seed: int) -> bool:
    with tempfile.TemporaryDirectory() as world, ExitStack() as stack:
        game = Play(Path(world), stack, seed)
        try:
            game.run()
        except BaseException as error:
            error.add_note("\n".join([f"in seed {seed}, after:", *game.story]))
            raise

    print(f"seed {seed}, a member: {len(game.story)} commands, {game.photo_count} photos, {len(game.errors)} errors", flush=True)
    for number, command in enumerate(game.story[: max(game.errors.values(), default=0)], 1):
        print(f"  {command}", *(f"    WRONG: {error}" for error, at in game.errors.items() if at == number), sep="\n")
    return not game.errors
