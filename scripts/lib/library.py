"""For scripts/e2e/library.sh: makes a library of ten years, and compares albums with what they should hold.

    library.py make FOLDER COUNT SAMPLES   writes COUNT photos and films, and prints what each should bring along
    library.py brought EXPECTED ALBUM      ALBUM, the answer of `get-metadata --json`, holds all of that
    library.py edited EXPECTED ALBUM       and, beside it, what the script's two members did
    library.py same ALBUM OTHER USER       OTHER, into which USER added an export of ALBUM, has lost nothing
    library.py files FOLDER EXPORT         the export has every file, byte for byte
"""

import hashlib
import json
import pathlib
import struct
import sys
import tempfile
from datetime import UTC, datetime, timedelta
from typing import Any
from xml.sax.saxutils import escape

import small_jpegs

Image = dict[str, Any]
EVENTS = ["Home", "Rome", "Ærø & Fyn"]
FIRST_DAY = datetime(2015, 1, 1, 9, tzinfo=UTC)


def xmp(caption: str, tag: str, stars: int, taken: str) -> bytes:
    return f"""<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#">
<rdf:Description xmlns:dc="http://purl.org/dc/elements/1.1/" xmlns:xmp="http://ns.adobe.com/xap/1.0/"
 xmlns:exif="http://ns.adobe.com/exif/1.0/" xmp:Rating="{stars}" exif:DateTimeOriginal="{taken}">
<dc:description><rdf:Alt><rdf:li xml:lang="x-default">{escape(caption)}</rdf:li></rdf:Alt></dc:description>
<dc:subject><rdf:Bag><rdf:li>{escape(tag)}</rdf:li></rdf:Bag></dc:subject>
</rdf:Description></rdf:RDF></x:xmpmeta>""".encode()


def segment(marker: int, body: bytes) -> bytes:
    return bytes([0xFF, marker]) + struct.pack(">H", len(body) + 2) + body


def exif(taken: datetime) -> bytes:
    """A first directory that only points to a second, which has DateTimeOriginal."""
    directories = struct.pack(">HHHIII", 1, 0x8769, 4, 1, 26, 0) + struct.pack(">HHHIII", 1, 0x9003, 2, 20, 44, 0)
    return segment(0xE1, b"Exif\0\0MM\0*\0\0\0\x08" + directories + f"{taken:%Y:%m:%d %H:%M:%S}\0".encode())


def iptc(caption: str, tag: str) -> bytes:
    texts = [(120, caption.encode("cp1252")), (25, tag.encode("cp1252"))]
    records = b"".join(struct.pack(">BBBH", 0x1C, 2, number, len(text)) + text for number, text in texts)
    return segment(0xED, b"Photoshop 3.0\x008BIM\x04\x04\0\0" + struct.pack(">I", len(records)) + records)


def taken_at(time: datetime, sample: pathlib.Path) -> bytes:
    """With another date than its JPEG, a RAW file or a film is another shot."""
    content = sample.read_bytes().replace(b"2024:07:14 18:30:05", f"{time:%Y:%m:%d %T}".encode())
    return content.replace(b"2024-07-14T18:30:05", f"{time:%FT%T}".encode())


def make(root: pathlib.Path, count: int, samples: pathlib.Path) -> dict[str, Image]:
    """Each ten files are eight shots: four JPEGs with their words in four places, two pairs, a film, and a scan without a date."""
    with tempfile.TemporaryDirectory() as scratch:
        small_jpegs.write(f"{scratch}/all", count)
        jpegs = [path.read_bytes() for path in sorted(pathlib.Path(scratch, "all").iterdir())]
    expected: dict[str, Image] = {}
    for number, jpeg in enumerate(jpegs):
        kind = number % 10
        shot = number - (kind in (5, 7))
        time = FIRST_DAY + timedelta(days=shot * 3650 // count, seconds=shot)
        event = EVENTS[shot % len(EVENTS)]
        stem = root / str(time.year) / event / f"IMG_{shot:05}"
        stem.parent.mkdir(parents=True, exist_ok=True)
        caption, tag, stars, taken = f'Grüße <{shot}> & "more"\nof {time:%B}', f"topic {shot % 7}", shot % 5 + 1, f"{time:%FT%T}"
        words: Image = {"caption": caption, "tags": [tag], "stars": stars, "taken": taken}
        packet = xmp(caption, tag, stars, taken)
        mark = struct.pack(">I", 16) + b"free" + b"%08d" % number
        ending, content = ".jpg", jpeg[:2] + exif(time) + jpeg[2:]
        if kind == 0:
            content = jpeg[:2] + exif(time) + segment(0xE1, b"http://ns.adobe.com/xap/1.0/\0" + packet) + jpeg[2:]
        elif kind == 1:
            content, words["stars"] = jpeg[:2] + exif(time) + iptc(caption, tag) + jpeg[2:], None
        elif kind == 2:  # The camera's clock was wrong.
            content = jpeg[:2] + exif(time - timedelta(days=400)) + jpeg[2:]
            stem.with_suffix(".jpg.xmp").write_bytes(packet)
        elif kind == 3:
            content, words["stars"] = jpeg, 5
            seconds = {"timestamp": str(int(time.timestamp()))}
            told = {"description": caption, "favorited": True, "people": [{"name": tag}], "photoTakenTime": seconds}
            stem.with_suffix(".jpg.supplemental-metadata.json").write_text(json.dumps(told))
        elif kind in (4, 6):
            stem.with_suffix(".XMP").write_bytes(packet)
        elif kind == 5:
            ending, content = ".NEF", taken_at(time, samples / "like-a.nef") + mark
        elif kind == 7:
            ending, content = ".MOV", taken_at(time, samples / "hevc-rotated.mov") + mark
        elif kind == 8:
            ending, content = ".mp4", (samples / "h264-rotated.mp4").read_bytes() + mark
            stem.with_suffix(".mp4.xmp").write_bytes(packet)
        else:
            content, words = jpeg, {"caption": None, "tags": [], "stars": None, "taken": None}
        stem.with_suffix(ending).write_bytes(content)
        expected[stem.name + ending] = words | {"tags": sorted([*words["tags"], root.name, str(time.year), event])}
    return expected


def read(path: str) -> dict[str, Any]:
    return json.loads(pathlib.Path(path).read_text())


def images(path: str) -> dict[str, Image]:
    return {image["name"]: image | {"stars": image["rating"]["mine"]} for image in read(path)["images"]}


def compare(expected: dict[str, Image], found: dict[str, Image]) -> None:
    assert expected.keys() == found.keys(), sorted(expected.keys() ^ found.keys())[:10]
    for name, image in expected.items():
        for key, value in image.items():
            assert found[name].get(key) == value, f"{name}: {key} is {found[name].get(key)!r}, not {value!r}"


def edited(expected: dict[str, Image], found: dict[str, Image]) -> None:
    """The edits of library.sh choose their images by the last digit of the name."""
    for name, image in expected.items():
        digit = name[8]
        if digit == "0":
            image["caption"] = "by alice"
            image["tags"].remove("library")
        elif digit == "1":
            image["tags"] = sorted([*image["tags"], "alice's", "bob's"])
        elif digit == "2":
            image |= {"turn": 90, "taken": f"{datetime.fromisoformat(image['taken']) - timedelta(hours=7):%FT%T}"}
        elif digit == "3":
            image |= {"stars": 2, "rating": {"mean": 3.0, "count": 2, "mine": 2}}
        elif digit == "9":
            image["taken"] = "1965-07-14T12:00:00"
    assert found["IMG_00001.jpg"]["caption"] in ("alice was first", "bob was first")
    del expected["IMG_00001.jpg"]["caption"]
    said = sorted((comment["user"], comment["text"]) for comment in found["IMG_00000.jpg"]["comments"])
    assert said == [("alice", "Who is <that>?"), ("bob", "Anna & Tom")], said
    expected["first scan.jpg"] = expected.pop("IMG_00009.jpg")
    expected["IMG_00000.sepia.jpg"] = {"source": "IMG_00000.jpg"}
    compare(expected, found)


def same(before: dict[str, Image], after: dict[str, Image], user: str) -> None:
    def quoted(comment: Image) -> Image:
        return comment if comment["user"] == user else comment | {"user": user, "text": f"{comment['user']}: {comment['text']}"}

    keys = ["hash", "caption", "tags", "stars", "taken", "turn", "version_of", "recipe", "stack"]
    kept = {name: {key: image.get(key) for key in keys} for name, image in before.items()}
    compare({name: image | {"comments": [quoted(it) for it in before[name]["comments"]]} for name, image in kept.items()}, after)


def hashes(folder: str) -> set[bytes]:
    files = [path for path in pathlib.Path(folder).rglob("*.*") if path.suffix.lower() not in (".xmp", ".json")]
    return {hashlib.sha256(path.read_bytes()).digest() for path in files}


if __name__ == "__main__":
    step, first, second, *more = sys.argv[1:]
    if step == "make":
        print(json.dumps(make(pathlib.Path(first), int(second), pathlib.Path(more[0]))))
    elif step == "brought":
        compare(read(first), images(second))
    elif step == "edited":
        edited(read(first), images(second))
    elif step == "same":
        same(images(first), images(second), more[0])
    else:
        assert step == "files", step
        assert hashes(first) <= hashes(second), f"{len(hashes(first) - hashes(second))} files are missing"
