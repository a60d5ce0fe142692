"""Pillow reads back the files that leave an album: are they upright, with their resolution, and without a second picture?

    python3 scripts/e2e/finished_files.py

It tries `export --shown`, a guest's downloads, a published link, `filter --separate` and `apply`. CALOTYPE names the program.
"""

import base64
import importlib.util
import io
import random
import sys
import tempfile
import zipfile
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parent.parent / folder) for folder in ("vault", "publish")]

from storages import Machine, files_in, skip

if not all(map(importlib.util.find_spec, ("cryptography", "PIL"))):
    skip("no cryptography or Pillow for Python")
    sys.exit()

from PIL import Image, ImageChops, ImageOps, ImageStat
from reader import DIRECT, Visit

# Stands for a preview in a form that only the camera's maker knows.
PREVIEW = b"the whole photo \x01\x02" * 30
MAKE, ORIENTATION, X_RESOLUTION, EXIF_IFD, MAKER_NOTE, PRIVATE_TAG = 0x010F, 0x0112, 0x011A, 0x8769, 0x927C, 0xC634
CROP, CROP_BOX = "crop:8,8,48,32", (8, 8, 56, 40)
DPI = 600
# The names of the edited photos, and of their finished files.
EDITED = {"camera.jpg": "camera.jpg", "bare.jpg": "bare.jpg", "scan.png": "scan.png", "film.tif": "film.png", "deep.png": "deep.png"}


def paint(name: str) -> Image.Image:
    return Image.frombytes("RGB", (3, 2), random.Random(name).randbytes(18)).resize((96, 64), Image.Resampling.BICUBIC)


def camera_exif(orientation: int) -> bytes:
    """With a preview in the maker's notes, one in a private field, and one to which nothing points."""
    exif = Image.Exif()
    exif.update({MAKE: "Acme", ORIENTATION: orientation, PRIVATE_TAG: PREVIEW, EXIF_IFD: {MAKER_NOTE: PREVIEW}})
    return exif.tobytes() + PREVIEW


def add_preview_in_xmp(jpeg: Path) -> None:
    packet = (
        b"http://ns.adobe.com/xap/1.0/\0<x:xmpmeta xmlns:x='adobe:ns:meta/'><rdf:RDF xmlns:rdf='http://www.w3.org/1999/02/22-rdf-syntax-ns#'>"
        b"<rdf:Description xmlns:a='urn:acme' a:Mode='sunny' a:Before='" + base64.b64encode(PREVIEW) + b"'/></rdf:RDF></x:xmpmeta>"
    )
    content = jpeg.read_bytes()
    jfif_end = 20
    jpeg.write_bytes(content[:jfif_end] + b"\xff\xe1" + (len(packet) + 2).to_bytes(2, "big") + packet + content[jfif_end:])


def write_photos(folder: Path) -> None:
    folder.mkdir()
    for name in "bare.jpg", "film.tif", "plain.jpg", "turned.bmp":
        paint(name).save(folder / name, dpi=(DPI, DPI))
    for name, orientation in ("camera.jpg", 6), ("scan.png", 1), *((f"turned{number}.jpg", number) for number in range(1, 9)):
        paint(name).save(folder / name, dpi=(DPI, DPI), exif=camera_exif(orientation))
    add_preview_in_xmp(folder / "camera.jpg")

    # Albums keep an edit with 16 bits as a PNG.
    samples = bytes(byte for gray in paint("deep").convert("L").tobytes() for byte in (gray, 0))
    Image.frombytes("I;16", (96, 64), samples).save(folder / "deep.png", dpi=(DPI, DPI), exif=camera_exif(1))


def upright(content: bytes) -> Image.Image:
    picture = ImageOps.exif_transpose(Image.open(io.BytesIO(content)))
    assert picture
    return picture.convert("RGB")


def has_preview(content: bytes) -> bool:
    return PREVIEW[:18] in content or base64.b64encode(PREVIEW[:18]) in content


def check(what: str, content: bytes, expected: Image.Image) -> None:
    seen = upright(content)
    assert seen.size == expected.size, f"{what} has the size {seen.size}"
    assert max(ImageStat.Stat(ImageChops.difference(seen, expected)).mean) < 3, f"{what} shows something else"

    file = Image.open(io.BytesIO(content))
    dpi = file.getexif()[X_RESOLUTION] if file.format == "WEBP" else file.info["dpi"][0]
    assert round(float(dpi)) == DPI, f"{what} has {dpi} dpi"


def check_export(alice: Machine, originals: dict[str, bytes]) -> dict[str, bytes]:
    alice("export", "out", "--shown")
    finished = {path.name: path.read_bytes() for path in files_in(alice.folder / "out")}
    assert len(finished) == len(originals)
    assert finished["plain.jpg"] == originals["plain.jpg"]
    assert b"Acme" in finished["camera.jpg"]
    assert b"sunny" in finished["camera.jpg"]

    for name, content in originals.items():
        if name in EDITED:
            check(name, finished[EDITED[name]], upright(content).crop(CROP_BOX).rotate(-90, expand=True))
            assert not has_preview(finished[EDITED[name]]), name
        elif name != "plain.jpg":
            check(name, finished[name.replace(".bmp", ".png")], upright(content).rotate(-90, expand=True))

    alice("export", "--zip", "out.zip", "--shown")
    with zipfile.ZipFile(alice.folder / "out.zip") as archive:
        assert {name: archive.read(name) for name in archive.namelist()} == finished
    return finished


def check_outsiders(alice: Machine, finished: dict[str, bytes]) -> None:
    images = alice.images()
    for flags in [], ["--names"]:
        guest_link = alice("guest-link", "--originals", *flags)["url"]
        for name, finished_name in EDITED.items():
            address = f"{guest_link}original/{images[name]['stack']['shows']['hash']}"
            with DIRECT.open(address) as answer:
                content = answer.read()
            assert upright(content).size == (48, 32), name
            assert not has_preview(content), name

            with DIRECT.open(f"{address}?finished") as answer:
                assert answer.headers.get_filename() == finished_name
                assert answer.read() == finished[finished_name], name

        # Nothing can listen on port 0. The files are read from the folder.
        url = alice("publish", "space", "--url", "http://127.0.0.1:0", "--tag", "edited", "--originals", *flags)["url"]
        visit = Visit(url.replace("http://127.0.0.1:0", (alice.folder / "space").as_uri()), "")
        folder = alice.folder / "space" / url.split("/")[-2]
        names = [str(path.relative_to(folder)) for path in files_in(folder) if len(path.name) == 31]
        pieces = [visit.unseal(visit.get(name), name.encode()) for name in names]
        assert sum(b"Acme" in piece for piece in pieces) == 3
        assert not any(map(has_preview, pieces))

        for name, finished_name in EDITED.items():
            download = visit.read(visit.items[name]["original"])
            assert upright(download).tobytes() == upright(finished[finished_name]).tobytes(), f"a visitor's {name} is not upright"
            assert Image.open(io.BytesIO(download)).get_format_mimetype() == visit.items[name]["media"], name


def check_loose_files(alice: Machine, originals: dict[str, bytes]) -> None:
    for name in EDITED:
        separate = alice("filter", name, CROP, "--separate", "--as", f"own-{name}")["image"]["name"]
        alice("save", separate, separate)

        applied = ["applied.png"] if name == "deep.png" else ["applied.png", "applied.jpg", "applied.webp"]
        for out in applied:
            alice("apply", f"photos/{name}", out, CROP)

        for out in separate, *applied:
            content = (alice.folder / out).read_bytes()
            check(f"{out} of {name}", content, upright(originals[name]).crop(CROP_BOX))
            assert not has_preview(content), f"{out} of {name}"


def main() -> None:
    with tempfile.TemporaryDirectory() as world:
        alice = Machine(Path(world), "alice")
        alice.register()
        write_photos(alice.folder / "photos")
        originals = {path.name: path.read_bytes() for path in files_in(alice.folder / "photos")}

        with alice.up():
            alice("create-album", "trip")
            alice("add-image", "photos")
            alice("turn", *EDITED, "turned*", "90")
            alice("tag", "edited", *EDITED)
            alice("filter", *EDITED, CROP, "--show")

            # The stored versions have the previews, or the checks below would show nothing.
            alice("export", "stored", "--filter", "any")
            assert sum(has_preview(path.read_bytes()) for path in files_in(alice.folder / "stored")) == 3

            check_outsiders(alice, check_export(alice, originals))
            check_loose_files(alice, originals)

    print(f"the files of {len(originals)} photos are upright and have their resolution; no edit has a second picture")


main()
