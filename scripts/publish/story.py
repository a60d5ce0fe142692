"""Publishes an album on real servers, and reads it back with another library after each change.

    python3 scripts/publish/story.py [folder] [minio] [nginx]

CALOTYPE names the program.
"""

import importlib.util
import io
import json
import re
import shutil
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from unittest import TestCase
from urllib.error import HTTPError

sys.path.append(str(Path(__file__).resolve().parent.parent / "vault"))

from storages import (
    SECRET,
    USER,
    Machine,
    Minio,
    Nginx,
    Storage,
    files_in,
    free_port,
    make_photos,
    running,
    skip,
)

if not all(map(importlib.util.find_spec, ("cryptography", "PIL"))) or not all(map(shutil.which, ("ffmpeg", "curl", "nginx"))):
    skip("no ffmpeg, curl or nginx here, or no cryptography or Pillow for Python")
    sys.exit()

from cryptography.exceptions import InvalidTag
from PIL import Image
from reader import Visit, names_of

KINDS = {"folder": Storage, "minio": Minio, "nginx": Nginx}
ALBUM, CAPTION, PLACE, PERSON = "summer-by-the-lake", "The <b>first</b> swim, für Oma", "46.9480", "Wilhelmine"
raises = TestCase().assertRaises


class Story:
    def __init__(self, world: Path, storage: Storage) -> None:
        self.world, self.storage, self.alice = world, storage, Machine(world, "alice")
        self.port = storage.port if isinstance(storage, Minio) else free_port()
        self.space = storage.data / "album"
        for name, path in zip(("lake.jpg", "boat.jpg", "forest.jpg"), make_photos(world / "small", 3)):
            path.rename(self.alice.folder / name)
        wide = Image.new("RGB", (8192, 2048), "blue")
        wide.paste("red", (0, 0, 4096, 2048))
        wide.save(self.alice.folder / "wide.jpg")
        film = f"-v error -f lavfi -i testsrc2=d=1 -vf noise=alls=60:allf=t -preset ultrafast -crf 15 -metadata location=+{PLACE}+007.4474/"
        subprocess.run(["ffmpeg", *film.split(), self.alice.folder / "swim.mov"], check=True)

    def publish(self, *flags: str) -> dict[str, Any]:
        address = f"http://127.0.0.1:{self.port}/photos/album"
        return self.alice("publish", self.storage.place(self.alice), "--url", address, *self.storage.secret_flags, *flags)

    def open_to_all(self) -> None:
        if isinstance(self.storage, Minio):
            rule = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/album/*"}
            assert rule["Resource"] in self.link["problem"]["hint"]
            policy = json.dumps({"Version": "2012-10-17", "Statement": [rule]})
            signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{USER}:{SECRET}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
            subprocess.run(["curl", "-qsSf", "--noproxy", "*", *signed, "-XPUT", "-d", policy, f"http://127.0.0.1:{self.port}/photos?policy="], check=True)
            return
        temp = "".join(f"{kind}_temp_path tmp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.world / "web.conf").write_text(
            f"""daemon off; master_process off; pid pid; events {{}} http {{ {temp} access_log off;
            types {{ text/html html; text/javascript js; }} server {{ listen 127.0.0.1:{self.port}; root storage/data; }} }}"""
        )
        self.storage.stack.enter_context(running(["nginx", "-e", "stderr", "-c", "web.conf", "-p", self.world], self.world, (self.world / "pid").exists))

    def begin(self) -> None:
        """a link says that it does not work, until the web space is open"""
        self.alice.register()
        self.alice("create-album", ALBUM)
        self.alice("add-image", "lake.jpg", "boat.jpg", "wide.jpg", "swim.mov")
        self.alice("caption", "lake.jpg", CAPTION)
        self.alice("comment", "lake.jpg", "between us")
        self.alice("set-place", "lake.jpg", "--to", f"{PLACE},7.4474")
        self.alice("name-person", PERSON, "lake.jpg")
        self.link = self.publish()
        assert self.link["problem"] and (self.link["state"], self.link["images"]) == ("broken" if isinstance(self.storage, Minio) else "current", 4), self.link
        assert self.alice("published")["links"][0]["problem"]
        self.open_to_all()
        assert not (problem := self.alice("published", "--update")["links"][0]["problem"]), problem

    def read(self) -> None:
        """another library decrypts it, and finds no place, comment, member or original"""
        visit = Visit(self.link["url"])
        assert visit.root["album"] == ALBUM and visit.items["lake.jpg"]["caption"] == CAPTION
        assert not any(secret in str(visit.items) for secret in (PLACE, PERSON, "between", "alice", "original"))
        wide = Image.open(io.BytesIO(visit.read(visit.items["wide.jpg"]["large"])))
        red = wide.getchannel("R").tobytes()
        # A panorama is scaled to the area of 2048 × 2048 pixels.
        assert wide.size == (4096, 1024), wide.size
        assert red[-2100] > 240 and red[-2000] < 15
        film = visit.items["swim.mov"]["film"]
        assert PLACE.encode() not in visit.read(film)
        subprocess.run(["ffmpeg", "-v", "error", "-xerror", "-i", "-", "-f", "null", "-"], input=visit.read(film), check=True)
        first, second, *_ = names_of(film)
        with raises(InvalidTag):
            visit.unseal(visit.get(first), second.encode())
        pieces = [name for item in visit.items.values() for file in item.values() if isinstance(file, dict) for name in names_of(file)]
        assert len({visit.get(name)[:12] for name in pieces}) == len(pieces) > 8

    def select(self) -> None:
        """a selection with originals opens only with its password"""
        (self.alice.folder / "word").write_text("\ufeffgru\u0308ne Wiese \r\n")
        url = self.publish("--name", "lake*", "--originals", "--names", "--password-file", "word")["url"]
        with raises(PermissionError):
            Visit(url, "grune Wiese")
        visit = Visit(url, "grüne Wiese")
        assert visit.items["lake.jpg"]["people"] == [PERSON]
        assert [visit.read(item["original"]) for item in visit.items.values()] == [(self.alice.folder / "lake.jpg").read_bytes()]

    def look_at_space(self) -> None:
        """the web space has no name, caption, hash, key or JPEG header"""
        images = self.alice.images()
        digits = [image["hash"][:16] for image in images.values()] + [self.link["url"][-32:]]
        secrets = [*(text.encode() for text in (ALBUM, CAPTION, *images, *digits)), *map(bytes.fromhex, digits), b"\0\x10JFIF", b"\xff\xdb\0\x43\0", b"ftypisom"]
        assert len(files_in(self.space)) > 20
        for path in files_in(self.space):
            assert not [secret for secret in secrets if secret in bytes(path) + path.read_bytes()], path

    def change(self) -> None:
        """what is added appears, what is removed or purged is deleted, and the rest is not sent again"""
        before = Visit(self.link["url"])
        self.alice("add-image", "forest.jpg")
        self.alice("remove-image", "boat.jpg")
        self.alice("purge", "swim.mov", "--yes")
        after = Visit(self.link["url"])
        assert set(after.items) == {"lake.jpg", "wide.jpg", "forest.jpg"} and after.items["lake.jpg"] == before.items["lake.jpg"]
        assert after.items["forest.jpg"]["added"] > before.root["serial"]
        for file in before.items["boat.jpg"]["large"], before.items["swim.mov"]["film"], before.root["parts"][0]["file"]:
            for name in names_of(file):
                with raises(HTTPError):
                    after.get(name)

    def end(self) -> None:
        """ending deletes all pieces, and leaves the files of others and a root that tells of the end"""
        theirs = [] if isinstance(self.storage, Minio) else [self.space / self.link["url"].split("/")[-2] / "mine.txt", self.space / "index.html"]
        for path in theirs:
            path.touch()
        assert len(self.alice("published", "--end", "all")["ended"]) == 2
        assert all(path.exists() for path in theirs)
        assert not [path for path in files_in(self.space) if re.search("/[0-9a-f]/[0-9a-f]{31}", str(path))]
        visit = Visit(self.link["url"])
        assert visit.root["ended"] and not visit.root["album"] and not visit.items and visit.get("index.html")


def play(kind: str) -> None:
    begun = time.monotonic()
    with ExitStack() as stack:
        world = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        story = Story(world, KINDS[kind](world, stack))
        for step in story.begin, story.read, story.select, story.look_at_space, story.change, story.end:
            step()
            print(f"  ok: {step.__doc__}", flush=True)
    print(f"{kind}: all held in {time.monotonic() - begun:.0f} s")


def main() -> None:
    if set(sys.argv[1:]) - set(KINDS):
        sys.exit(__doc__)
    for kind in sys.argv[1:] or KINDS:
        if KINDS[kind].is_installed():
            play(kind)
        else:
            skip(f"no {kind} here")


main()
