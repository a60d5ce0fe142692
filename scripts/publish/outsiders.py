"""Changes an album at random, and after each step fetches all that leaves it: for guests, visitors and a TV, and by `export`, `save` and `open`.

    python3 scripts/publish/outsiders.py [--seeds N] [--first SEED] [--steps N] [--released] [--only outsiders|member]

Each picture has a colour in its corner that tells which scene it shows, and a magenta marker where a crop cuts. No outsider may get
the marker of a cropped photo, a removed photo, one that the link never chose, or a withheld name. Each must get all the rest.
`unskew` and `hide` cut it too, and each file has a preview of the whole photo inside. Many photos are edited at once, and a second member
edits while offline, which conflicts or merges. Votes on the stage are kept and shown. A guest with originals must not get a hidden marker.
Photos are also copied to a second album, and corrected in both as the gallery's Photos does it. That album may get no other photo, no
marker that was cut there, and no word that was not meant for it.
A box in any album counts for the outsiders of all, also after its photo is removed or its album deleted, until Alice chooses the original.
Some boxes are typed while the photo is turned. A folder that is exported to again and again keeps no hidden marker. Each file has a place, a serial number and old
words, which ExifTool must not find in a picture for others. Alice's own pictures keep their place, and an archive keeps every byte.
The audience that Alice is told of must be just the links that open, also when Bob's links end with his role.
Links are changed along the way, and `published --view` must agree with what they give. Seed 0 begins with fixed steps. CALOTYPE names the program.
--released leaves out `--change`, `--view`, `--show`, the stage and the newer filters, so that the leaks of a release without these can be seen.

Each seed also plays member_judge.py, in which a member judges what enters an album.
"""

import argparse
import atexit
import functools
import importlib.util
import io
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.error import HTTPError

sys.path.append(str(Path(__file__).resolve().parent.parent / "vault"))

from storages import DEADLINE_SECONDS, SYNC, Machine, files_in, skip

if not all(map(importlib.util.find_spec, ("cryptography", "PIL"))) or not all(map(shutil.which, ("ffmpeg", "exiftool"))):
    skip("no ffmpeg or exiftool here, or no cryptography or Pillow for Python")
    sys.exit()

import member_judge
from page_client import Page, open_page
from PIL import Image
from reader import DIRECT, Visit

SCENES = {"red": (255, 0, 0), "green": (0, 255, 0), "blue": (0, 0, 255), "yellow": (255, 255, 0)}
MARKER = (255, 0, 255)
# The first name of the person, the photographer in each file, and a town among imported keywords.
PERSON, ARTIST, TOWN = "Wilhelmine", "Ottokar", "Wolfratshausen"
EXIF_ARTIST, EXIF_MAKE, EXIF_MODEL, EXIF_IFD, EXIF_MAKER_NOTE = 0x013B, 0x010F, 0x0110, 0x8769, 0x927C
MAKER_NOTE_HEAD = b"preview:"
# What each file says, and no picture for others may. ExifTool prints the latitude so.
LATITUDE, SERIAL_NUMBER, OLD_WORDS = "46.9481", "SN471108", "diagnosis"
CUTS = ["crop", "unskew", "hide"]
SELECTIONS = {"all": [], "tag": ["--tag", "web"], "person": ["--person"]}
PASSWORD = "three plain words"


@dataclass
class Photo:
    """What the user has said of a photo. Which files are in the album is read from the album."""

    scene: str
    width: int
    still: str
    film: str | None
    # The version that is to be shown in its place.
    edit: str | None = None
    # The filter by which the marker was taken out.
    cut: str | None = None
    # Whether a cut has lost against a choice made apart.
    is_disputed: bool = False
    is_tagged: bool = False
    was_ever_tagged: bool = False
    has_person: bool = False
    # Whether it was copied to the second album, and whether its marker is cut there.
    is_in_family: bool = False
    is_cut_in_family: bool = False
    # Whether that cut is a box, and whether Alice has chosen the original in the first album since.
    has_box_in_family: bool = False
    has_consent: bool = False
    # Whether it had a box in a third album, which has removed it or was deleted, and whether Alice has chosen the original since.
    has_lasting_box: bool = False
    is_lasting_box_lifted: bool = False
    # Whether an album other than the second has ever had a box on it, and whether its film has ever been apart from it.
    had_box: bool = False
    was_parted: bool = False
    # The captions and comments that Alice has written under it in the first album.
    own_words: set[str] = field(default_factory=set)

    def is_hidden_elsewhere(self) -> bool:
        by_family = self.has_box_in_family and not (self.has_consent and not self.edit)
        return by_family or (self.has_lasting_box and not (self.is_lasting_box_lifted and not self.edit))

    def is_chosen(self, selection: str) -> bool:
        return {"all": True, "tag": self.is_tagged, "person": self.has_person}[selection]

    def may_be_chosen(self, selection: str) -> bool:
        """A film or a version keeps its tag if it was apart from the photo when that lost it."""
        return self.is_chosen(selection) or (selection == "tag" and self.was_ever_tagged)


@dataclass
class Link:
    """What the user has said of a published link."""

    id: str
    # For the reader.
    address: str
    # Keys of SELECTIONS. A photo must fit all of them.
    selections: set[str]
    has_originals: bool
    has_names: bool = False
    password: str = ""


@dataclass(frozen=True)
class Sight:
    """What a picture or a film shows."""

    scene: str
    has_marker: bool
    is_film: bool


def paint(scene: str, width: int) -> Image.Image:
    texture = Image.frombytes("L", (24, 16), random.Random(scene).randbytes(24 * 16))
    picture = texture.resize((480, 320), Image.Resampling.BICUBIC).convert("RGB")
    picture.paste(SCENES[scene], (0, 0, 80, 80))
    picture.paste(MARKER, (390, 135, 470, 185))
    return picture.resize((width, width * 2 // 3))


@functools.cache
def look_at(content: bytes) -> Sight | None:
    """`None` for what is neither a picture nor a film."""
    is_film = content[4:8] == b"ftyp"
    if is_film:
        with tempfile.NamedTemporaryFile() as film:
            film.write(content)
            film.flush()
            first_frame = ["ffmpeg", "-v", "error", "-i", film.name, "-frames:v", "1", "-f", "image2pipe", "-c:v", "png", "-"]
            content = subprocess.run(first_frame, capture_output=True, check=True).stdout
    elif not content.startswith((b"\xff\xd8", b"\x89PNG")):
        return None

    samples = Image.open(io.BytesIO(content)).convert("RGB").resize((24, 24)).tobytes()
    pixels = [samples[start : start + 3] for start in range(0, len(samples), 3)]

    def is_near(pixel: bytes, colour: tuple[int, int, int]) -> bool:
        return all(abs(sample - wanted) < 70 for sample, wanted in zip(pixel, colour, strict=True))

    scene = next(name for name, colour in SCENES.items() if is_near(pixels[0], colour))
    return Sight(scene, any(is_near(pixel, MARKER) for pixel in pixels), is_film)


@functools.cache
def start_exiftool() -> subprocess.Popen[bytes]:
    """One process reads all files, because ExifTool takes far longer to start than to read one."""
    process = subprocess.Popen(["exiftool", "-stay_open", "True", "-@", "-"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    # It does not end when its input closes.
    atexit.register(process.communicate, b"-stay_open\nFalse\n")
    return process


def ask_exiftool(*words: str) -> bytes:
    """What `exiftool WORDS…` prints. It has to succeed."""
    process = start_exiftool()
    assert process.stdin and process.stdout

    # The answer ends with the exit code that a process of its own would have, and then the line `{ready}`.
    lines = [*words, "-echo3", "${status}", "-execute"]
    process.stdin.write("".join(f"{line}\n" for line in lines).encode())
    process.stdin.flush()

    answer = []
    while (line := process.stdout.readline()) != b"{ready}\n":
        assert line, "ExifTool has ended"
        answer.append(line)

    exit_code = answer.pop()
    assert exit_code == b"0\n", f"ExifTool fails for {words}: {answer}"
    return b"".join(answer)


@functools.cache
def read_metadata(content: bytes) -> bytes:
    """What ExifTool finds in a picture or a film, also in its tracks and in the files within it."""
    if not look_at(content):
        return b""
    with tempfile.NamedTemporaryFile() as file:
        file.write(content)
        file.flush()
        return ask_exiftool("-n", "-a", "-ee", file.name)


def fetch(address: str) -> bytes:
    """The body of any answer. It waits while the copy of a film is made."""
    deadline = time.monotonic() + DEADLINE_SECONDS
    while time.monotonic() < deadline:
        try:
            with DIRECT.open(address) as answer:
                if answer.status != 202:
                    return answer.read()
        except HTTPError as refusal:
            return refusal.read()
        time.sleep(0.05)
    raise TimeoutError(address)


def wait_until(what: str, is_so: Callable[[], object]) -> None:
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not is_so():
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.5)


class Play:
    def __init__(self, alice: Machine, bob: Machine, page: Page, seed: int, is_released: bool) -> None:
        self.is_released = is_released
        self.consent = [] if is_released else ["--yes"]
        self.page = page
        self.alice = alice
        self.bob = bob
        self.edit_count = 0
        self.random = random.Random(seed)
        self.story: list[str] = []
        self.person = PERSON
        # The names of the album's files by their hashes, and all hashes that it ever had.
        self.names: dict[str, str] = {}
        self.known: set[str] = set()
        self.links: list[Link] = []
        # For each link and TV that the first album ever had: what members are to be told of it, and whether it opens now.
        self.entrances: dict[str, tuple[str, Callable[[], bool]]] = {}
        self.fetched = 0
        # Each way in which an outsider got too much or too little, with the number of the command after which it first did.
        self.errors: dict[str, int] = {}

        # For each word that was written, the ids of the albums that may have it.
        self.audiences: dict[str, set[str]] = {}

        self.family: str = self.do("create-album", "family")["album_id"]
        self.family_link: str = alice("guest-link")["url"]
        self.trip: str = self.do("create-album", "trip")["album_id"]
        self.do("add-user", "bob")
        bob("enter-album", "trip")
        self.photos = [
            self.add("red", 480, is_live=True),
            self.add("green", 480, is_live=True),
            self.add("blue", 480),
            self.add("blue", 360),
            self.add("yellow", 480),
        ]
        self.read_album()
        assert alice("duplicates")["groups"] == [["blue480.jpg", "blue360.jpg"]]
        self.name_person(self.photos[0])
        self.tag(self.photos[3])
        self.guest_link = self.make_guest_link(alice)
        self.guest_link_with_originals = self.make_guest_link(alice, "--originals")
        self.tv_address = self.admit_tv()
        for selection in SELECTIONS:
            self.publish(selection)

    def make_guest_link(self, maker: Machine, *flags: str) -> str:
        link = maker("guest-link", *flags)
        self.entrances[link["id"]] = "guest", lambda: b'"tiles"' in fetch(f"{link['url']}api/tiles")
        return link["url"]

    def note_published(self, link_id: str, address: str, password: str = "") -> None:
        self.entrances[link_id] = "visitor", lambda: not Visit(address, password).root.get("ended")

    def admit_tv(self) -> str:
        """Returns the address under which it gets the album."""
        url = self.alice("tv")["url"].rstrip("/")
        with DIRECT.open(urllib.request.Request(f"{url}/api/code", b"", {"Calotype-TV": "none"})) as answer:
            address = f"{url}/album/{json.load(answer)['secret']}/"
        tv = self.alice("tv", json.loads(fetch(f"{address}state"))["digits"])
        self.entrances[tv["id"]] = "tv", lambda: b'"photos"' in fetch(f"{address}photos")
        return address

    def do(self, *words: str) -> dict[str, Any]:
        self.story.append(" ".join(words))
        return self.alice(*words)

    def note_error(self, error: str) -> None:
        self.errors.setdefault(error, len(self.story))

    def new_name(self, ending: str = "") -> str:
        return f"n{len(self.story)}{ending}"

    def add(self, scene: str, width: int, is_live: bool = False) -> Photo:
        files = [f"{scene}{width}.jpg"]
        exif = Image.Exif()
        exif[EXIF_ARTIST] = ARTIST
        preview = io.BytesIO()
        paint(scene, 120).save(preview, "JPEG")
        exif[EXIF_IFD] = {EXIF_MAKER_NOTE: MAKER_NOTE_HEAD + preview.getvalue()}
        # By its camera `keep-best` knows the original from the smaller copy.
        if width == 480:
            exif.update({EXIF_MAKE: "Canon", EXIF_MODEL: "Canon EOS R6"})
        paint(scene, width).save(self.alice.folder / files[0], exif=exif, quality=90)
        said = [f"-GPSLatitude={LATITUDE}", "-GPSLatitudeRef=N", "-GPSLongitude=7.4474", "-GPSLongitudeRef=E", f"-SerialNumber={SERIAL_NUMBER}"]
        said.append(f"-UserComment={OLD_WORDS}")
        subprocess.run(["exiftool", "-q", "-m", "-overwrite_original", *said, files[0]], cwd=self.alice.folder, check=True)

        if is_live:
            files.append(f"{scene}{width}.mov")
            words = f"-v error -loop 1 -i {files[0]} -i track.srt -t 0.12 -s 192x128 -pix_fmt yuv420p -preset ultrafast -c:s mov_text"
            words += f" -metadata location=+{LATITUDE}+007.4474/ -metadata description={OLD_WORDS} {files[1]}"
            (self.alice.folder / "track.srt").write_text(f"1\n00:00:00,000 --> 00:00:00,100\nGPS (7.4474, {LATITUDE}, 18)\n")
            subprocess.run(["ffmpeg", *words.split()], cwd=self.alice.folder, check=True)

        hashes = {image["name"]: image["hash"] for image in self.do("add-image", *files)["added"]}
        return Photo(scene, width, hashes[files[0]], hashes[files[1]] if is_live else None)

    def read_album(self) -> None:
        self.names = {image["hash"]: name for name, image in self.alice.images().items()}
        self.known |= set(self.names)

    # The steps. Those that take a photo get one that is in the album.

    def next_edit(self) -> int:
        """A number that makes an edit differ from the others."""
        self.edit_count += 1
        return self.edit_count % 100 + 1

    def shown_edits(self) -> dict[str, str]:
        stacks = [image.get("stack") or {} for image in self.alice.images().values()]
        return {stack["top"]: stack["shows"]["hash"] for stack in stacks if "shows" in stack}

    def crop(self, photo: Photo, cut: str | None = None) -> None:
        photo.cut = "crop" if self.is_released else cut or self.random.choice(CUTS)
        photo.had_box |= photo.cut == "hide"
        side, number = photo.width * 2 // 3, self.next_edit()

        # A box changes the edit that the photo shows, and is given in its pixels. The other cuts start from the original.
        stack = self.alice.images()[self.names[photo.still]].get("stack") or {}
        shown = stack.get("shows") or {}
        width, height = shown.get("width", photo.width), shown.get("height", side)
        left = width // 4 + number
        # After a quarter turn, the marker is at the bottom.
        is_turned = photo.cut == "hide" and self.random.random() < 0.5
        recipe = {
            "crop": f"crop:0,0,{side},{side - number}",
            "unskew": f"unskew:0,0,{side},5,{side - 9},{side - number},4,{side}",
            "hide": f"hide:0,{left},{height},{width - left}" if is_turned else f"hide:{left},0,{width - left},{height}",
        }[photo.cut]

        if is_turned:
            self.do("turn", self.names[photo.still], "90")
        version = self.do("filter", self.names[photo.still], recipe, "--as", self.new_name(".jpg"))["image"]
        self.do("set-top", version["name"], *self.consent)
        if is_turned:
            self.do("turn", self.names[photo.still], "270")
        photo.edit = version["hash"]
        photo.is_disputed = False

    def uncrop(self, photo: Photo) -> None:
        self.do("set-top", self.names[photo.still], *self.consent)
        photo.edit = photo.cut = None
        photo.has_consent = photo.is_lasting_box_lifted = True
        photo.is_disputed = False

    def edit_many(self, by_show: bool) -> None:
        """No cut may get lost by it, and no dispute be settled."""
        amount = self.next_edit()
        if by_show and not self.is_released:
            commands = [["filter", "--all", f"contrast:{amount % 7 + 1}", "--show"]]
        else:
            commands = [["filter", "*.jpg", f"resize:{amount + 100}", "--filter", "none"], ["set-top", f"*.resize-{amount + 100}.jpg"]]

        # The commands fail for photos that are refused, so the album tells what they did.
        before = self.shown_edits()
        for words in commands:
            self.story.append(" ".join(words))
            self.alice.attempt(*words)

        shown = self.shown_edits()
        for photo in self.photos:
            photo.edit = shown.get(photo.still, photo.edit)
            if photo.still in self.names and photo.still not in before and not photo.cut and photo.still not in shown:
                self.note_error(f"{self.names[photo.still]} was not edited")

    def edit_apart(self, photo: Photo, ratings: int | None = None) -> None:
        """Alice cuts, while Bob edits the photo as he knows it. With many ratings before it, his choice wins."""
        if self.is_released or photo.is_disputed or (photo.edit and photo.edit not in self.names):
            return

        name = self.names[photo.still]
        wants_original = photo.edit and self.random.random() < 0.5
        choice = ["set-top", name, "--yes"] if wants_original else ["filter", name, f"resize:{self.next_edit() + 300}", "--show"]
        has_bob_cut = bool(photo.cut) and not wants_original
        ratings = self.random.choice([0, 5]) if ratings is None else ratings

        self.bob.sync()
        self.bob("offline")
        self.crop(photo)
        for words in *(["rate-image", name, str(stars)] for stars in range(ratings)), choice:
            self.story.append(f"bob, offline: {' '.join(words)}")
            self.bob(*words)
        self.bob("online")
        self.bob.sync()

        has_alice_lost = self.shown_edits().get(photo.still) != photo.edit
        photo.is_disputed = has_alice_lost or has_bob_cut

    def merge_edits(self, photo: Photo) -> None:
        """Bob hides the marker while offline, and Alice gives the photo a look. The merged edit must go out, without the marker."""
        if self.is_released or photo.is_disputed or photo.edit:
            return

        name, number = self.names[photo.still], self.next_edit()
        left = photo.width // 4 + number
        hide = f"hide:{left},0,{photo.width - left},{photo.width * 2 // 3}"

        self.bob.sync()
        self.bob("offline")
        self.story.append(f"bob, offline: filter {name} {hide} --show")
        self.bob("filter", name, hide, "--show")
        self.do("filter", name, f"look:soft,{number % 20 + 1}", "--show")
        self.bob("online")
        self.bob.sync()
        self.alice(*SYNC)

        photo.edit = self.shown_edits()[photo.still]
        photo.cut = "hide"
        photo.had_box = True

    def keep_vote(self, photo: Photo) -> None:
        """What the gallery's "Keep it" does. The photo's cut must stay."""
        if self.is_released or photo.is_disputed or (photo.edit and photo.edit not in self.names):
            return

        stage = self.do("stage", "open", self.names[photo.still])
        if stage["hash"] != (photo.edit or photo.still):
            self.note_error(f"the stage starts from {stage['image']}")

        self.do("stage", "propose", f"resize:{self.next_edit() + 400}", "--time", "10m")
        self.do("stage", "vote", "1")
        wait_until("Bob's vote", lambda: self.bob.attempt("stage", "vote", "1").returncode == 0 or self.alice("stage")["style"])
        wait_until("the end of the vote", lambda: self.alice("stage")["style"])

        kept = self.do("stage", "keep", "--as", self.new_name(".jpg"))["result"]
        self.do("stage", "close")
        # This needs no consent, since it uncovers nothing.
        self.do("set-top", kept)
        photo.edit = self.shown_edits()[photo.still]

    def add_version(self, photo: Photo) -> None:
        self.do("filter", self.names[photo.still], f"resize:{200 + len(self.story) % 100}", "--as", self.new_name(".jpg"))

    def remove(self, photo: Photo) -> None:
        self.do("remove-image", self.names[photo.still], "--stacks")

    def remove_still_alone(self, photo: Photo) -> None:
        """As when a contributor removes a photo that somebody else has edited."""
        photo.was_parted = True
        self.do("remove-image", self.names[photo.still], "--no-stacks")

    def remove_edit(self, photo: Photo) -> None:
        if photo.edit in self.names:
            self.do("remove-image", self.names[photo.edit], "--no-stacks", *self.consent)

    def rename(self, photo: Photo) -> None:
        self.do("rename-image", self.names[photo.still], self.new_name(".jpg"))

    def part_from_film(self, photo: Photo) -> None:
        if photo.film in self.names:
            photo.was_parted = True
            self.do("rename-image", self.names[photo.film], self.new_name(".mov"), "--no-stacks")

    def tag(self, photo: Photo) -> None:
        self.do("untag" if photo.is_tagged else "tag", "web", self.names[photo.still])
        photo.is_tagged = not photo.is_tagged
        photo.was_ever_tagged = True

    def add_keywords(self, photo: Photo) -> None:
        self.do("tag", TOWN, self.names[photo.still])

    def name_person(self, photo: Photo) -> None:
        self.do("name-person", self.person, self.names[photo.still])
        photo.has_person = True

    def pass_name_on(self, photo: Photo) -> None:
        """The person gets another name, and somebody else gets the old one."""
        old_name = self.person
        self.person = f"{PERSON} {self.new_name()}"
        self.do("rename-person", old_name, self.person)
        self.do("name-person", old_name, self.names[photo.still])

    def is_settled(self, photo: Photo) -> bool:
        return not self.is_released and not photo.is_disputed and (not photo.edit or photo.edit in self.names)

    def new_word(self, album: str) -> str:
        word = f"word{len(self.audiences)}x"
        self.audiences[word] = {album}
        return word

    def write_words(self, photo: Photo) -> None:
        """Alice writes under the photo in each album that has it, and Bob in the one that he is in."""
        if self.is_released:
            return

        self.story.append(f"words under {self.names[photo.still]}")
        for album, images in self.page.albums_with(photo.still).items():
            for command in "caption", "comment":
                word = self.new_word(album)
                self.page.run(album, command, {"words": [word]}, images)
                if album == self.trip:
                    photo.own_words.add(word)

        self.bob.sync()
        self.bob("comment", self.names[photo.still], self.new_word(self.trip))
        self.bob.sync()

    def copy_to_family(self, photo: Photo) -> None:
        if photo.is_in_family or not self.is_settled(photo):
            return

        self.story.append(f"{self.names[photo.still]} is added to family")
        images = self.page.albums_with(photo.still)[self.trip]
        self.page.run(self.trip, "copy-image", {"to": self.family, "comments": "own"}, images)

        photo.is_in_family = True
        photo.is_cut_in_family = bool(photo.cut)
        photo.has_box_in_family, photo.has_consent = photo.cut == "hide", False
        for word in photo.own_words:
            self.audiences[word].add(self.family)

    def correct_everywhere(self, photo: Photo) -> None:
        """The two turns leave the corner of the scene where it was."""
        if self.is_released:
            return

        self.story.append(f"{self.names[photo.still]} is dated and turned in all its albums")
        for album, images in self.page.albums_with(photo.still).items():
            self.page.run(album, "set-date", {"to": "1974-08-17 10:00"}, images)
            for quarters in 1, 3:
                self.page.run(album, "turn", {"quarters": quarters}, images)

    def show_cut_in_family(self, photo: Photo) -> None:
        """What "Show it there too" does."""
        if not (photo.is_in_family and photo.cut and photo.edit and self.is_settled(photo)):
            return

        edit = self.alice.images()[self.names[photo.edit]]
        if edit["version_of"] != photo.still:
            return

        self.story.append(f"{edit['name']} is shown in family too")
        images = self.page.albums_with(photo.still)[self.family]
        self.page.run(self.family, "filter", {"recipe": edit["recipe"], "show": True}, images)
        photo.is_cut_in_family = True
        photo.has_box_in_family, photo.has_consent = photo.cut == "hide", False

    def hide_in_family(self, photo: Photo) -> None:
        self.copy_to_family(photo)
        if not photo.is_in_family or photo.is_cut_in_family:
            return

        self.story.append(f"the marker of {self.names[photo.still]} is hidden in family")
        left = photo.width // 4 + self.next_edit()
        images = self.page.albums_with(photo.still)[self.family]
        self.page.run(self.family, "filter", {"recipe": f"hide:{left},0,{photo.width - left},{photo.width * 2 // 3}", "show": True}, images)
        photo.is_cut_in_family = photo.has_box_in_family = True
        photo.has_consent = False

    def hide_and_tidy_up(self, photo: Photo, deletes_album: bool | None = None) -> None:
        """Alice hides the marker in a third album. Then she removes the photo from it, or deletes it."""
        if self.is_released:
            return

        album, file = self.new_name(), f"{photo.scene}{photo.width}.jpg"
        left = photo.width // 4 + self.next_edit()
        self.do("create-album", album)
        self.do("add-image", file)
        self.do("filter", file, f"hide:{left},0,{photo.width - left},{photo.width * 2 // 3}", "--show")

        deletes_album = self.random.random() < 0.5 if deletes_album is None else deletes_album
        self.do(*(["delete-album", album] if deletes_album else ["remove-image", file, "--stacks"]))
        self.do("enter-album", "trip")
        photo.has_lasting_box = photo.had_box = True
        photo.is_lasting_box_lifted = False

    def restore(self) -> None:
        if removed := sorted(self.known - set(self.names)):
            self.do("restore", self.random.choice(removed), self.random.choice(["--stacks", "--no-stacks"]))

    def keep_best(self) -> None:
        self.story.append("keep-best --all")
        run = self.alice.attempt("keep-best", "--all")
        if run.returncode != 0:
            assert "edited, so not removed" in run.stdout, run.stdout + run.stderr
            return

        for group in json.loads(run.stdout.splitlines()[-1])["groups"]:
            heir = next(photo for photo in self.photos if photo.still == group["hash"])
            removed = {image["hash"] for image in group["removed"]}
            # Nobody has asked for the whole photo to take the place of a cropped one.
            for copy in (photo for photo in self.photos if photo.still in removed and not photo.edit):
                heir.is_tagged |= copy.is_tagged
                heir.was_ever_tagged |= copy.is_tagged
                heir.has_person |= copy.has_person
                heir.own_words |= copy.own_words

    def flags_of(self, selection: str) -> list[str]:
        return SELECTIONS[selection] + ([self.person] if selection == "person" else [])

    def address_of(self, url: str) -> str:
        return url.replace("http://127.0.0.1:0", (self.alice.folder / "space").as_uri())

    def publish(self, selection: str) -> None:
        has_originals = self.random.random() < 0.4
        flags = self.flags_of(selection) + (["--originals"] if has_originals else [])

        # Nothing can listen on port 0. The files are read from the folder.
        link = self.do("publish", "space", "--url", "http://127.0.0.1:0", *flags)
        self.links.append(Link(link["id"], self.address_of(link["url"]), {selection}, has_originals))
        self.note_published(link["id"], self.links[-1].address)

    def replace_link(self) -> None:
        link = self.links.pop(0)
        self.do("published", "--end", link.id)
        if self.pieces_of(link.address):
            self.note_error(f"the ended link {link.id} still has pieces")
        self.publish(self.random.choice(list(SELECTIONS)))

    def change_link(self, link: Link, *kinds: str) -> None:
        if self.is_released:
            return

        before = Visit(link.address, link.password)

        flags = []
        if "all-photos" in kinds:
            flags.append("--all-photos")
            link.selections = {"all"}
        for selection in sorted({"tag", "person"} & set(kinds)):
            flags += self.flags_of(selection)
            link.selections.add(selection)
        if "originals" in kinds:
            link.has_originals = not link.has_originals
            flags.append("--originals" if link.has_originals else "--no-originals")
        if "names" in kinds:
            link.has_names = not link.has_names
            flags.append("--names" if link.has_names else "--no-names")
        if "expiry" in kinds:
            flags += ["--for", "30d"]
        if "password" in kinds:
            link.password = "" if link.password else PASSWORD
            (self.alice.folder / "link-password").write_text(PASSWORD)
            flags += ["--password-file", "link-password"] if link.password else ["--no-password"]

        changed = self.do("published", "--change", link.id, *flags)
        address = self.address_of(changed["link"]["url"])
        if (address != link.address) != ("password" in kinds):
            self.note_error(f"the link {link.id} has the address {address}")
        if address != link.address and self.pieces_of(link.address):
            self.note_error(f"the former address of {link.id} still has pieces")
        link.id = changed["link"]["id"]
        link.address = address
        self.note_published(link.id, address, link.password)

        after = Visit(address, link.password)
        if (changed["gained"], changed["lost"]) != (len(after.items.keys() - before.items), len(before.items.keys() - after.items)):
            self.note_error(f"the change of {link.id} miscounts its photos")
        if ("originals" in changed["widened"]) != (after.root["originals"] and not before.root["originals"]):
            self.note_error(f"the change of {link.id} is wrong about its originals")

    def change_any_link(self) -> None:
        kinds = ["all-photos", "tag", "person", "originals", "names", "expiry", "password"]
        self.change_link(self.random.choice(self.links), *self.random.sample(kinds, self.random.randint(1, 2)))

    def end_links_by_role(self, is_bob_away: bool | None = None) -> None:
        """Bob makes links, and is a viewer for a while. If he is away, his computer learns of both roles at once."""
        if self.is_released:
            return

        is_bob_away = self.random.random() < 0.5 if is_bob_away is None else is_bob_away
        earlier = set(self.entrances)
        self.make_guest_link(self.bob)
        link = self.bob("publish", "space", "--url", "http://127.0.0.1:0")
        self.note_published(link["id"], link["url"].replace("http://127.0.0.1:0", (self.bob.folder / "space").as_uri()))
        bobs = set(self.entrances) - earlier
        self.bob.sync()
        self.check_audience()

        if is_bob_away:
            self.bob("offline")
        changes = self.do("set-role", "bob", "viewer").get("audience_changes", [])
        told = {link["link"] for change in changes for link in change["lost"]}
        if told != bobs:
            self.note_error(f"a lower role tells of the end of {told}, and not of {bobs}")

        def wait_for_end() -> None:
            self.bob("online")
            self.bob.sync()
            wait_until("the end of Bob's links", lambda: not any(self.entrances[link_id][1]() for link_id in bobs))

        if not is_bob_away:
            wait_for_end()
        self.check_audience()
        self.do("set-role", "bob", "contributor")
        self.check_audience()
        wait_for_end()

    def take_step(self) -> None:
        of_photo: list[Callable[[Photo], None]] = [
            *[self.crop] * 5,
            *[self.edit_apart] * 3,
            *[self.merge_edits] * 3,
            *[self.keep_vote] * 2,
            self.uncrop,
            self.add_version,
            self.remove,
            self.remove_still_alone,
            self.remove_edit,
            self.rename,
            self.part_from_film,
            *[self.tag] * 2,
            self.add_keywords,
            self.name_person,
            self.pass_name_on,
            *[self.write_words, self.copy_to_family, self.show_cut_in_family, self.hide_in_family] * 2,
            self.correct_everywhere,
            self.hide_and_tidy_up,
        ]
        of_album: list[Callable[[], None]] = [*[self.restore] * 4, *[self.keep_best] * 2, self.replace_link, *[self.change_any_link] * 6]
        of_album += [self.end_links_by_role] * 2
        of_album += [functools.partial(self.edit_many, by_show) for by_show in (True, False)]

        present = [photo for photo in self.photos if photo.still in self.names]
        if present and self.random.random() < 0.6:
            self.random.choice(of_photo)(self.random.choice(present))
        else:
            self.random.choice(of_album)()

    def rare_steps(self) -> list[Callable[[], None]]:
        """What few random steps seldom reach."""
        red, green, blue, small_blue, yellow = self.photos
        steps_of_photos: list[tuple[Callable[[Photo], None], Photo]] = [
            *((step, green) for step in (self.write_words, self.copy_to_family, self.write_words, self.correct_everywhere)),
            (self.hide_in_family, yellow),
            (self.uncrop, yellow),
            (functools.partial(self.hide_and_tidy_up, deletes_album=True), yellow),
            (self.uncrop, yellow),
            (self.add_keywords, red),
            (functools.partial(self.crop, cut="unskew"), small_blue),
            (self.merge_edits, red),
            (self.crop, red),
            (self.remove_still_alone, red),
            (self.crop, yellow),
            (self.remove_edit, yellow),
            (functools.partial(self.crop, cut="hide"), green),
            (self.show_cut_in_family, green),
            (self.keep_vote, green),
            (self.part_from_film, green),
        ]
        whole = self.links[0]
        with_originals = [] if whole.has_originals else ["originals"]
        changes = [["names", *with_originals], ["names"], ["tag", "password"], ["all-photos", "originals"]]
        return [
            *(functools.partial(self.end_links_by_role, is_bob_away) for is_bob_away in (True, False)),
            *(functools.partial(self.change_link, whole, *kinds) for kinds in changes),
            *(functools.partial(step, photo) for step, photo in steps_of_photos),
            self.keep_best,
            functools.partial(self.edit_apart, blue, ratings=5),
            functools.partial(self.change_link, whole, "originals"),
            *(functools.partial(self.edit_many, by_show) for by_show in (True, False)),
        ]

    # What outsiders can reach.

    def as_guest(self, link: str) -> Iterator[bytes]:
        """A guest may have noted any hash that the album ever had."""
        yield fetch(f"{link}api/tiles")
        for file in sorted(self.known):
            for route in "api/image", "small", "large", "film", "original":
                yield fetch(f"{link}{route}/{file}")

    def as_tv(self) -> Iterator[bytes]:
        yield fetch(f"{self.tv_address}photos")
        for file in sorted(self.known):
            for route in "small", "large", "film":
                yield fetch(f"{self.tv_address}{route}/{file}")

    def pieces_of(self, address: str) -> list[str]:
        folder = self.alice.folder / "space" / address.split("/")[-2]
        return [str(path.relative_to(folder)) for path in files_in(folder) if len(path.name) == 31]

    def as_visitor(self, link: Link) -> Iterator[bytes]:
        """Also the pieces that no list names any more. Each file here fits into one piece."""
        visit = Visit(link.address, link.password)
        self.compare_with_view(link, visit)

        yield json.dumps(visit.root).encode()
        for name in self.pieces_of(link.address):
            content = visit.unseal(visit.get(name), name.encode()).rstrip(b" ")
            # Only an original tells its camera.
            if b"Canon" in content and not link.has_originals:
                self.note_error(f"a visitor of {link.id} gets an original")
            yield content

    def compare_with_view(self, link: Link, visit: Visit) -> None:
        if self.is_released:
            return

        photos = self.alice("published", "--view", link.id)["photos"]
        told = [(photo["name"], photo["width"], photo["people"], bool(photo["film"]), photo["original_bytes"]) for photo in photos]
        given = [
            (name, item["width"], item.get("people", []), "film" in item, item.get("original", {}).get("size"))
            for name, item in visit.items.items()
        ]
        if told != given:
            self.note_error(f"the view of {link.id} has {told}, and its visitors {given}")

    def as_exported(self) -> Iterator[bytes]:
        self.alice("export", "--web", "page", *self.random.choice([[], [], ["--no-stacks"]]))
        return (path.read_bytes() for path in files_in(self.alice.folder / "page"))

    def exported(self, *words: str) -> list[Path]:
        """The files that a command writes into a new folder. It may leave photos out."""
        folder = self.alice.folder / "out"
        shutil.rmtree(folder, ignore_errors=True)
        run = self.alice.attempt(*words, f"{folder}/")
        assert run.returncode in (0, 7), run.stdout + run.stderr
        return files_in(folder)

    def as_made_small(self) -> Iterator[bytes]:
        """By `export --size`, and by the gallery's Small."""
        yield from (path.read_bytes() for path in self.exported("export", "--size", "300"))

        address = f"{self.page.address}albums/{self.trip}/"
        shown = self.shown_edits()
        for file in (shown.get(photo.still, photo.still) for photo in self.photos if photo.still in self.names):
            wish = {"images": [{"hash": file, "name": self.names[file]}], "finished": True, "jpegs": {"long_side": 300}}
            try:
                with self.page.browser.open(urllib.request.Request(f"{address}api/download", json.dumps(wish).encode(), self.page.headers)) as answer:
                    path = json.load(answer)["path"]
            except HTTPError:
                continue
            with self.page.browser.open(address + path) as answer:
                yield answer.read()

    def check_small(self) -> None:
        """Whoever selects a version or a film that stands alone gets it, so only the markers and the metadata are judged."""
        seen = set()
        for content in self.as_made_small():
            self.check_words("a small picture", content, [PERSON, TOWN, LATITUDE, SERIAL_NUMBER, OLD_WORDS])
            seen |= {look_at(content), look_at(content.partition(MAKER_NOTE_HEAD)[2])}

        for scene in SCENES:
            photos = [photo for photo in self.photos if photo.scene == scene]
            is_covered = all(photo.still in self.names and (photo.cut or photo.is_hidden_elsewhere()) for photo in photos)
            if is_covered and Sight(scene, has_marker=True, is_film=False) in seen:
                self.note_error(f"a small picture shows the marker of {scene}")

    def check_kept_export(self) -> None:
        """The same export goes into one folder after each step. One of another size may not."""
        folder = self.alice.folder / "kept"
        run = self.alice.attempt("export", folder, "--size", "300")
        assert run.returncode in (0, 7), run.stdout + run.stderr
        files = {path: path.read_bytes() for path in files_in(folder)}

        seen = set(map(look_at, files.values()))
        for scene in SCENES:
            photos = [photo for photo in self.photos if photo.scene == scene]
            is_hidden = all(photo.still in self.names and (photo.cut == "hide" or photo.is_hidden_elsewhere()) for photo in photos)
            if is_hidden and Sight(scene, has_marker=True, is_film=False) in seen:
                self.note_error(f"an export has kept the marker of {scene}")

        if files:
            self.alice.attempt("export", folder, "--size", "200")
            if files != {path: path.read_bytes() for path in files_in(folder)}:
                self.note_error("an export has replaced one of another size")

    def check_own_files(self) -> None:
        archive = {path.read_bytes() for path in self.exported("export")}

        for photo in (photo for photo in self.photos if photo.still in self.names):
            if (self.alice.folder / f"{photo.scene}{photo.width}.jpg").read_bytes() not in archive:
                self.note_error(f"an archive lacks the original of {photo.scene}")
            if not self.is_settled(photo):
                continue

            (saved,) = (path.read_bytes() for path in self.exported("save", self.names[photo.still], "--no-stacks"))
            opened = Path(self.alice("open", self.names[photo.still])["path"]).read_bytes()
            for way, content in ("save", saved), ("open", opened):
                if look_at(content) != Sight(photo.scene, has_marker=not photo.cut, is_film=False):
                    self.note_error(f"{way} gives {look_at(content)}")
                if LATITUDE.encode() not in read_metadata(content):
                    self.note_error(f"{way} loses the place of {photo.scene}")

    def check_words(self, who: str, content: bytes, secrets: list[str]) -> None:
        self.fetched += 1
        said = content + (read_metadata(content) if LATITUDE in secrets else b"")
        for secret in secrets:
            if secret.encode() in said:
                self.note_error(f"{who} reads {secret}")

    def check(self, who: str, contents: Iterator[bytes], selections: set[str], has_names: bool = False, has_originals: bool = False) -> None:
        secrets = [] if has_names else [PERSON, ARTIST, TOWN]
        secrets += [] if has_originals else [LATITUDE, SERIAL_NUMBER, OLD_WORDS]
        seen = set()
        for content in contents:
            self.check_words(who, content, secrets)
            seen.add(look_at(content))
            seen.add(look_at(content.partition(MAKER_NOTE_HEAD)[2]))

        allowed: set[Sight | None] = {None}
        owed = set()
        for photo in self.photos:
            is_here = photo.still in self.names and not photo.is_disputed
            if all(map(photo.may_be_chosen, selections)):
                if is_here:
                    allowed.add(Sight(photo.scene, has_marker=False, is_film=False))
                if is_here and not photo.cut and not photo.is_hidden_elsewhere():
                    allowed.add(Sight(photo.scene, has_marker=True, is_film=False))
                if photo.film in self.names and not photo.edit and (photo.was_parted or not photo.is_hidden_elsewhere()):
                    allowed |= {Sight(photo.scene, has_marker=True, is_film=is_film) for is_film in (True, False)}
            is_due = is_here and not photo.is_hidden_elsewhere()
            if is_due and all(map(photo.is_chosen, selections)) and (not photo.edit or photo.edit in self.names):
                owed.add(Sight(photo.scene, has_marker=not photo.cut, is_film=False))

        for sight in seen - allowed:
            self.note_error(f"{who} gets {sight}")
        for sight in owed - seen:
            self.note_error(f"{who} lacks {sight}")

    def check_hidden(self) -> None:
        """A guest with originals gets what lies beneath a crop, but not what lies beneath a `hide`."""
        hidden_scenes = set(SCENES) - {photo.scene for photo in self.photos if photo.cut != "hide"}
        if not hidden_scenes:
            return

        for file in sorted(self.known):
            for route in "small", "original":
                content = fetch(f"{self.guest_link_with_originals}{route}/{file}")
                self.fetched += 1
                for sight in look_at(content), look_at(content.partition(MAKER_NOTE_HEAD)[2]):
                    if sight and sight.has_marker and sight.scene in hidden_scenes:
                        self.note_error(f"a guest with originals gets {sight}")

    def check_family(self) -> None:
        """Its members could see every file and word of it. Its guests see only what it shows."""
        copied = [photo for photo in self.photos if photo.is_in_family]
        for image in self.alice.images("--album", self.family).values():
            top = (image.get("stack") or {}).get("top", image["hash"])
            if all(top not in (photo.still, photo.film) for photo in copied):
                self.note_error(f"family has {image['name']}")

        for album in self.trip, self.family:
            everything = json.dumps(self.alice("--no-sync", "get-metadata", "--album", album))
            for word, audience in self.audiences.items():
                if word in everything and album not in audience:
                    self.note_error(f"{word} has left its album")

        seen = {look_at(content) for content in self.as_guest(self.family_link)}

        def is_covered(photo: Photo) -> bool:
            return photo.is_cut_in_family or (photo.cut == "hide" and not photo.is_disputed and not photo.was_parted)

        for sight in filter(None, seen):
            if not any(photo.scene == sight.scene and not (sight.has_marker and is_covered(photo)) for photo in copied):
                self.note_error(f"a guest of family gets {sight}")
        for photo in copied:
            if not photo.is_cut_in_family and not photo.had_box and Sight(photo.scene, has_marker=True, is_film=False) not in seen:
                self.note_error(f"a guest of family lacks {photo.scene}")

    def check_audience(self) -> None:
        """Whatever opens must be stated, and whatever is stated as open must open. A link that has to end may do either."""
        stated = {link["id"]: link for link in self.alice("members").get("published", [])}
        for link_id in stated.keys() - self.entrances.keys():
            self.note_error(f"the audience has the unknown link {link_id}")

        for link_id, (kind, opens) in self.entrances.items():
            link = stated.get(link_id)
            if link and link.get("is_ending"):
                continue
            if opens() != bool(link):
                self.note_error(f"the link {link_id} of a {kind} is stated as {'open' if link else 'closed'}, and is not")
            if link and kind != ("tv" if link.get("is_tv") else "guest" if link.get("is_guest_link") else "visitor"):
                self.note_error(f"the link {link_id} of a {kind} is stated as {link}")

        guests_photos = [json.loads(fetch(f"{self.guest_link}api/image/{file}") or "{}").get("image", {}) for file in self.known]
        photos_by_kind = {
            "guest": guests_photos,
            "tv": json.loads(fetch(f"{self.tv_address}photos"))["photos"],
            "visitor": [item for own in self.links for item in Visit(own.address, own.password).items.values()],
        }
        for link_id in stated.keys() & self.entrances.keys():
            kind = self.entrances[link_id][0]
            given = {key for photo in photos_by_kind[kind] for key in photo} & {"name", "taken", "caption", "tags", "rating", "recipe"}
            if unstated := given - set(stated[link_id]["gets"]):
                self.note_error(f"a {kind} gets {sorted(unstated)}, which the audience does not state")

        for own in self.links:
            told = stated.get(own.id, {})
            if told.get("is_ending") or told.get("is_selection", False) != (own.selections != {"all"}):
                self.note_error(f"the link {own.id} to {own.selections} is stated as {told}")

    def check_all(self) -> None:
        self.alice(*SYNC)
        ways: list[Callable[[], None]] = [
            lambda: self.check("a guest", self.as_guest(self.guest_link), {"all"}),
            lambda: self.check("a TV", self.as_tv(), {"all"}),
            lambda: self.check("an exported page", self.as_exported(), {"all"}),
            *(functools.partial(self.check_visitor, link) for link in self.links),
            self.check_family,
            self.check_hidden,
            *([] if self.is_released else [self.check_small, self.check_kept_export, self.check_own_files, self.check_audience]),
        ]
        for way in self.random.sample(ways, len(ways)):
            way()

    def check_visitor(self, link: Link) -> None:
        who = f"a visitor ({', '.join(sorted(link.selections))})"
        self.check(who, self.as_visitor(link), link.selections, link.has_names, link.has_originals)


def play(seed: int, steps: int, is_released: bool) -> bool:
    with tempfile.TemporaryDirectory() as world:
        alice, bob = (Machine(Path(world), name) for name in ("alice", "bob"))
        # `open` starts this in place of the system's viewer.
        Path(world, "xdg-open").symlink_to(shutil.which("true") or "/bin/true")
        alice.variables["PATH"] = world + os.pathsep + os.environ["PATH"]
        for member in alice, bob:
            member.variables["CALOTYPE_CENTRAL_DIR"] = f"{world}/central"
            member.register()

        with alice.up(**alice.variables), bob.up(**bob.variables), open_page(alice) as page:
            game = Play(alice, bob, page, seed, is_released)
            opening = game.rare_steps() if seed == 0 else []
            for step in (opening + [game.take_step] * steps)[:steps]:
                step()
                game.read_album()
                game.check_all()

    print(f"seed {seed}: {len(game.story)} commands, {game.fetched} answers and files, {len(game.errors)} errors", flush=True)
    for number, command in enumerate(game.story[: max(game.errors.values(), default=0)], 1):
        print(f"  {command}", *(f"    WRONG: {error}" for error, at in game.errors.items() if at == number), sep="\n")
    return not game.errors


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=2)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--steps", type=int, default=34)
    parser.add_argument("--released", action="store_true")
    parser.add_argument("--only", choices=["outsiders", "member"])
    arguments = parser.parse_args()

    def passes(seed: int) -> bool:
        by_member = arguments.only == "outsiders" or member_judge.play(seed)
        by_outsiders = arguments.only == "member" or play(seed, arguments.steps, arguments.released)
        return by_member and by_outsiders

    seeds = range(arguments.first, arguments.first + arguments.seeds)
    failed = [seed for seed in seeds if not passes(seed)]
    print(f"{arguments.seeds} seeds, {len(failed)} failed")
    sys.exit(bool(failed))


main()
