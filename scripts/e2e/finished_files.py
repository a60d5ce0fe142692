"""Reads back the files that leave an album: are they upright, with their date, place and resolution, and without a second picture?

    python3 scripts/e2e/finished_files.py

It tries `export --shown`, the downloads of members and guests, a published link, `export --web`, `filter --separate` and `apply`.
Pillow, exiftool and ffprobe read the files. CALOTYPE names the program.
"""

import base64
import importlib.util
import io
import json
import random
import shutil
import subprocess
import sys
import tempfile
import urllib.request
import zipfile
from pathlib import Path
from typing import Any

sys.path += [str(Path(__file__).resolve().parent.parent / folder) for folder in ("vault", "publish")]

from storages import Machine, files_in, skip

if not all(map(importlib.util.find_spec, ("cryptography", "PIL"))):
    skip("no cryptography or Pillow for Python")
    sys.exit()

if not all(map(shutil.which, ("exiftool", "ffmpeg", "ffprobe"))):
    skip("no exiftool or ffmpeg")
    sys.exit()

from page_client import open_page
from PIL import Image, ImageChops, ImageOps, ImageStat
from reader import DIRECT, Visit

# Stands for a preview in a form that only the camera's maker knows.
PREVIEW = b"the whole photo \x01\x02" * 30
MAKE, ORIENTATION, X_RESOLUTION, EXIF_IFD, MAKER_NOTE, PRIVATE_TAG = 0x010F, 0x0112, 0x011A, 0x8769, 0x927C, 0xC634
CROP, CROP_BOX = "crop:8,8,48,32", (8, 8, 56, 40)
DPI = 600
# The names of the edited photos, and of their finished files.
EDITED = {"camera.jpg": "camera.jpg", "bare.jpg": "bare.jpg", "scan.png": "scan.png", "film.tif": "film.png", "deep.png": "deep.png"}
# CROP in the pixels of each of them, once it is turned by 90 degrees. Only camera.jpg stands upright before that.
TURNED_CROPS = {name: "crop:56,8,32,48" if name == "camera.jpg" else "crop:24,8,32,48" for name in EDITED}
MEDIA = Path(__file__).resolve().parents[2] / "crates/media/codec/tests/media"
# The date and the place that the files state, and those that a member sets.
SCANNED, SYDNEY = "2024:01:01 10:00:00", (-33.8568, 151.2153)
TAKEN, LIMA = "1974:08:17 10:00:00", (-12.0464, -77.0428)
Place = tuple[float, float]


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
                download = answer.read()
            check(f"a guest's {name}", download, upright(finished[finished_name]))
            assert not has_preview(download) and b"edited" not in download, f"a guest's {name} has a preview or the album's tags"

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
        separate = alice("filter", name, TURNED_CROPS[name], "--separate", "--as", f"own-{name}")["image"]["name"]
        alice("save", separate, separate, "--original")

        applied = ["applied.png"] if name == "deep.png" else ["applied.png", "applied.jpg", "applied.webp"]
        for out in applied:
            alice("apply", f"photos/{name}", out, CROP, "--force")

        for out in separate, *applied:
            content = (alice.folder / out).read_bytes()
            check(f"{out} of {name}", content, upright(originals[name]).crop(CROP_BOX))
            assert not has_preview(content), f"{out} of {name}"


def exiftool(*words: str | Path) -> bytes:
    return subprocess.run(["exiftool", "-q", *words], check=True, capture_output=True).stdout


def read_tags(content: bytes) -> dict[str, Any]:
    """Each tag with its group, as in `XMP:DateCreated`."""
    words = ["exiftool", "-j", "-n", "-a", "-G", "-"]
    return json.loads(subprocess.run(words, input=content, check=True, capture_output=True).stdout)[0]


def check_origin(what: str, content: bytes, taken: str | None, place: Place | None) -> None:
    """All kinds of metadata in the file have to agree. `taken` is None if the date does not matter."""
    tags = read_tags(content)
    assert "ExifTool:Warning" not in tags, f"{what}: {tags}"

    if taken:
        assert tags.get("EXIF:DateTimeOriginal") == taken, f"{what}: {tags}"
        dates = [value for tag, value in tags.items() if tag.endswith((":DateTimeOriginal", ":DateCreated", ":CreateDate"))]
        assert all(date.startswith(taken[:10]) for date in dates), f"{what}: {dates}"

    if place is None:
        assert not any("GPSL" in tag or "Location" in tag for tag in tags), f"{what} tells a place: {tags}"
        return

    stated = [float(degrees) for degrees in tags["Composite:GPSPosition"].split()]
    assert all(abs(one - other) < 1e-4 for one, other in zip(stated, place, strict=True)), f"{what} was taken at {stated}"
    assert abs(tags.get("XMP:GPSLatitude", place[0]) - place[0]) < 1e-4, what


def write_dated_photos(folder: Path) -> None:
    folder.mkdir()
    for name in "moved.jpg", "kept.jpg", "untouched.jpg", "stripped.jpg", "scan.tif", "turned.tif", "moved.png", "moved.webp":
        paint(name).save(folder / name, dpi=(DPI, DPI), lossless=True)
    shutil.copy(MEDIA / "like-a.nef", folder / "raw.nef")
    shutil.copy(MEDIA / "420.heic", folder / "phone.heic")

    dates = [f"-{tag}={SCANNED}" for tag in ("EXIF:DateTimeOriginal", "EXIF:CreateDate")]
    place = [f"-GPSLatitude={SYDNEY[0]}", "-GPSLatitudeRef=S", f"-GPSLongitude={SYDNEY[1]}", "-GPSLongitudeRef=E", "-GPSAltitude=58"]
    exiftool("-m", "-overwrite_original", *dates, "-OffsetTimeOriginal=+11:00", *place, *files_in(folder))

    in_xmp = [f"-XMP:DateCreated={SCANNED}", f"-XMP:GPSLatitude={SYDNEY[0]}", f"-XMP:GPSLongitude={SYDNEY[1]}", "-XMP:Title=Harbour"]
    exiftool("-overwrite_original", *in_xmp, "-XMP:City=Sydney", *folder.glob("moved.*"))
    exiftool("-overwrite_original", "-IPTC:DateCreated=2024:01:01", "-IPTC:City=Sydney", folder / "moved.jpg")


def check_dated_export(alice: Machine) -> dict[str, bytes]:
    alice("export", "dated-out", "--shown")
    finished = {path.name: path.read_bytes() for path in files_in(alice.folder / "dated-out")}

    for name in "moved.jpg", "moved.png", "moved.webp", "phone.jpg", "untouched.jpg":
        check_origin(name, finished[name], TAKEN, LIMA)
        tags = read_tags(finished[name])
        assert "EXIF:GPSAltitude" not in tags and "EXIF:OffsetTimeOriginal" not in tags, name
        assert not name.startswith("moved") or tags["XMP:Title"] == "Harbour", name
        assert "Sydney" not in json.dumps(tags), f"{name} names its old place"

    for name in "scan.png", "turned.png", "raw.jpg":
        check_origin(name, finished[name], TAKEN, SYDNEY)
    check_origin("stripped.jpg", finished["stripped.jpg"], SCANNED, None)

    # What a file states already is left alone.
    check_origin("kept.jpg", finished["kept.jpg"], SCANNED, SYDNEY)
    assert read_tags(finished["kept.jpg"])["EXIF:GPSAltitude"] == 58

    assert alice("export", "dated-out", "--shown")["already"] == len(finished)
    return finished


def check_export_for_others(alice: Machine) -> None:
    """A small JPEG has the corrected date, and its place only on request. `--strip-gps` leaves the dates but no place."""
    alice("export", "small", "--size", "1000", "--keep-gps")
    files = {path.name: path.read_bytes() for path in files_in(alice.folder / "small")}
    check_origin("a small original", files["untouched.jpg"], TAKEN, LIMA)

    film = "-v error -f lavfi -i testsrc=d=0.2:s=64x48 -metadata location=-33.8568+151.2153/ film.mp4"
    subprocess.run(["ffmpeg", *film.split()], cwd=alice.folder, check=True)
    assert "Composite:GPSPosition" in read_tags((alice.folder / "film.mp4").read_bytes())
    alice("add-image", "film.mp4")

    for folder, flags in ("no-place", ["--strip-gps"]), ("small-no-place", ["--size", "50"]):
        reply = alice("export", folder, *flags)
        assert reply["written"] == len(files) + 1, reply
        for path in files_in(alice.folder / folder):
            check_origin(path.name, path.read_bytes(), TAKEN if path.stem == "moved" else None, None)


def check_words_for_others(alice: Machine) -> None:
    """A small JPEG says what is listed, and nothing else."""
    caption, creator, rights = 'A "day" <out> 🌞', "Åsa Öberg", "© Åsa & Co"
    private = ["-XMP:PersonInImage=Wilhelmine", "-XMP:Subject=diagnosis", "-IPTC:Keywords=diagnosis", "-OwnerName=Ottokar", "-SerialNumber=4711"]
    private += ["-XMP:Description=old words", "-ImageDescription=old words", "-Comment=46.9481, 7.4474", f"-DateTimeOriginal={SCANNED}"]
    credits = {
        "xmp.jpg": [f"-XMP:Creator={creator}", f"-XMP:Rights={rights}"],
        "exif.jpg": [f"-EXIF:Artist={creator}", f"-EXIF:Copyright={rights}"],
        "iptc.jpg": ["-charset", "iptc=utf8", f"-IPTC:By-line={creator}", f"-IPTC:CopyrightNotice={rights}"],
    }

    alice("create-album", "words")
    for name, tags in credits.items():
        paint(name).save(alice.folder / name)
        exiftool("-overwrite_original", *private, *tags, alice.folder / name)
        alice("add-image", name)
        alice("caption", name, caption)

    alice("export", "worded", "--size", "1000")
    for name in credits:
        said = {tag: value for tag, value in read_tags((alice.folder / "worded" / name).read_bytes()).items() if tag.startswith(("EXIF", "XMP", "IPTC"))}
        assert said == {
            **dict.fromkeys(["EXIF:ImageDescription", "XMP:Description", "IPTC:Caption-Abstract"], caption),
            **dict.fromkeys(["EXIF:Artist", "XMP:Creator", "IPTC:By-line"], creator),
            **dict.fromkeys(["EXIF:Copyright", "XMP:Rights", "IPTC:CopyrightNotice"], rights),
            **dict(zip(["IPTC:DateCreated", "IPTC:TimeCreated"], SCANNED.split(), strict=True)),
            **dict.fromkeys(["IPTC:EnvelopeRecordVersion", "IPTC:ApplicationRecordVersion"], 4),
            "IPTC:CodedCharacterSet": "\x1b%G",
            **dict.fromkeys(["EXIF:DateTimeOriginal", "EXIF:CreateDate"], SCANNED),
            "EXIF:ExifVersion": "0232",
        }, f"{name}: {said}"
        assert b"46.9481" not in (alice.folder / "worded" / name).read_bytes()


def fetch(address: str, browser: urllib.request.OpenerDirector = DIRECT) -> bytes:
    with browser.open(address) as answer:
        return answer.read()


def check_members_gallery(alice: Machine, shown: dict[str, str], finished: dict[str, bytes]) -> None:
    with open_page(alice) as page:
        link, browser = page.address, page.browser
        assert fetch(f"{link}original/{shown['scan.tif']}?finished", browser) == finished["scan.png"]
        assert fetch(f"{link}original/{shown['moved.jpg']}?finished", browser) == finished["moved.jpg"]

        wish = {"images": [{"hash": shown["kept.jpg"], "name": "kept.sepia.jpg"}], "finished": True, "jpegs": {}, "strip_gps": True}
        with browser.open(urllib.request.Request(f"{link}api/download", json.dumps(wish).encode(), page.headers)) as answer:
            check_origin("a download without its place", fetch(link + json.load(answer)["path"], browser), SCANNED, None)

        shared = fetch(f"{link}large/{shown['moved.jpg']}?taken=1974-08-17T10:00:00", browser)
        check_origin("a shared picture", shared, TAKEN, None)


def check_no_place_is_added_for_outsiders(alice: Machine, shown: dict[str, str]) -> None:
    """With `--originals` they get the place that a stored file has, but never one that the album would have to add."""
    places = {"scan.tif": None, "turned.tif": None, "raw.nef": None, "stripped.jpg": None, "moved.jpg": SYDNEY}
    alice("set-place", "stripped.jpg", "--to", f"geo:{LIMA[0]},{LIMA[1]}")

    guest_link = alice("guest-link", "--originals")["url"]
    url = alice("publish", "space", "--url", "http://127.0.0.1:0", "--originals")["url"]
    visit = Visit(url.replace("http://127.0.0.1:0", (alice.folder / "space").as_uri()), "")
    for name, place in places.items():
        taken = SCANNED if name == "stripped.jpg" else TAKEN
        check_origin(f"a guest's {name}", fetch(f"{guest_link}original/{shown[name]}?finished"), taken, place)
        check_origin(f"a visitor's {name}", visit.read(visit.items[name]["original"]), None, place)

    check_origin("a guest's large picture", fetch(f"{guest_link}large/{shown['moved.jpg']}?taken=1974-08-17T10:00:00"), TAKEN, None)

    alice("export", "--web", "web")
    pictures = [path for path in files_in(alice.folder / "web") if path.suffix == ".jpg"]
    assert len(pictures) >= len(shown)
    assert exiftool("-GPS*", *pictures) == b""


def check_apply_keeps_origin(alice: Machine) -> None:
    def applied(source: str, out: str, *flags: str) -> bytes:
        alice("apply", source, out, "sepia", "--force", *flags)
        return (alice.folder / out).read_bytes()

    # Its results are larger than the pieces in which `apply` moves a file to make room for the metadata.
    noise = Image.frombytes("RGB", (900, 700), random.Random(1).randbytes(900 * 700 * 3))
    noise.save(alice.folder / "noise.tif", dpi=(DPI, DPI))
    noise.save(alice.folder / "noise.png")
    exiftool("-overwrite_original", "-TagsFromFile", alice.folder / "dated/scan.tif", "-ExifIFD:all", "-GPS:all", alice.folder / "noise.tif")

    for out in "applied.jpg", "applied.png", "applied.webp":
        content = applied("noise.tif", out)
        check_origin(f"{out} of a TIFF", content, SCANNED, SYDNEY)
        check(f"{out} of a TIFF", content, upright(applied("noise.png", out)))
    check_origin("a RAW", applied("dated/raw.nef", "applied.jpg"), SCANNED, SYDNEY)
    check_origin("a TIFF with --strip-gps", applied("dated/scan.tif", "applied.jpg", "--strip-gps"), SCANNED, None)

    tags = {
        "creation_time": "2023-12-31T23:00:00Z",
        "com.apple.quicktime.creationdate": "2024-01-01T10:00:00+1100",
        "com.apple.quicktime.location.ISO6709": f"{SYDNEY[0]}+{SYDNEY[1]}/",
    }
    words = ["ffmpeg", "-v", "error", "-f", "lavfi", "-i", "testsrc=size=48x32:duration=0.2", "-movflags", "use_metadata_tags"]
    words += [word for tag, value in tags.items() for word in ("-metadata", f"{tag}={value}")]
    subprocess.run([*words, alice.folder / "phone.mov"], check=True)

    for flags, place in (["--strip-gps"], None), ([], SYDNEY):
        for out in "applied.jpg", "applied.webp":
            check_origin(f"{out} of a film", applied("phone.mov", out, *flags), SCANNED, place)
        check_origin("a film", applied("phone.mov", "applied.mp4", *flags), None, place)

        probed = subprocess.check_output(["ffprobe", "-v", "error", "-show_format", "-of", "json", alice.folder / "applied.mp4"])
        stated = json.loads(probed)["format"]["tags"]
        assert stated["creation_time"].startswith("2023-12-31T23:00:00") and stated["date"] == "2024-01-01T10:00:00+1100", stated
        assert ("location" in stated) == bool(place), stated

    assert alice("add-image", "applied.mp4")["added"][0]["taken"] == "2024-01-01T10:00:00"

    with (alice.folder / ".config/calotype/config.toml").open("a") as settings:
        settings.write("strip_gps = true\n")
    check_origin("a film under strip_gps", applied("phone.mov", "applied.mp4"), None, None)
    for source in "phone.mov", "dated/scan.tif":
        check_origin(f"{source} under strip_gps", applied(source, "applied.jpg"), SCANNED, None)


def check_dates_and_places(alice: Machine) -> None:
    write_dated_photos(alice.folder / "dated")
    alice("create-album", "dated")
    alice("add-image", "dated/stripped.jpg", "--strip-gps")
    alice("add-image", *(path for path in files_in(alice.folder / "dated") if path.name != "stripped.jpg"))

    alice("filter", "moved.*", "kept.jpg", "stripped.jpg", "scan.tif", "raw.nef", "phone.heic", "sepia", "--show")
    alice("turn", "turned.tif", "90")
    alice("set-date", "moved.*", "untouched.jpg", "scan.tif", "turned.tif", "raw.nef", "phone.heic", "--to", "1974-08-17")
    alice("set-place", "moved.*", "untouched.jpg", "phone.heic", "--to", f"geo:{LIMA[0]},{LIMA[1]}")

    photos = {name: image for name, image in alice.images().items() if (alice.folder / "dated" / name).exists()}
    shown = {name: (image.get("stack") or {}).get("shows", image)["hash"] for name, image in photos.items()}

    check_members_gallery(alice, shown, check_dated_export(alice))
    check_no_place_is_added_for_outsiders(alice, shown)
    check_apply_keeps_origin(alice)
    check_export_for_others(alice)


def write_files_with_places(folder: Path) -> None:
    """Each has its place in one way only, but for those called `bare`. No two share a stem, or they would be a Live Photo."""
    folder.mkdir()
    coordinates = [f"-GPSLatitude={SYDNEY[0]}", f"-GPSLongitude={SYDNEY[1]}"]
    for name in "bare1.jpg", "exif.jpg", "iptc1.jpg", "iptc2.tif", "xmp1.jpg", "xmp2.png", "xmp3.webp":
        paint(f"place {name}").save(folder / name)

    (folder.parent / "flight.srt").write_text(f"1\n00:00:00,000 --> 00:00:00,200\nGPS ({SYDNEY[1]}, {SYDNEY[0]}, 18)\n")
    exiftool("-overwrite_original", *coordinates, folder / "exif.jpg")
    location = f"-metadata location={SYDNEY[0]}+{SYDNEY[1]}/"
    films = {
        "bare2.mp4": "",
        "xmp4.mp4": "-metadata title=Harbour",
        "phone.mov": location,
        "cover.mp4": "-i exif.jpg -map 0 -map 1 -c:v:1 copy -disposition:v:1 attached_pic",
        "tagged.mkv": location,
        "drone.mp4": "-i ../flight.srt -f lavfi -i sine=d=0.2 -c:s mov_text",
        "dashboard.mov": "-i ../flight.srt -f lavfi -i sine=d=0.2 -c:s mov_text -c:a pcm_s24le -ac 2 -timecode 01:00:00:00",
        "fragments.mp4": f"{location} -movflags frag_keyframe+empty_moov",
    }
    for name, words in films.items():
        subprocess.run(f"ffmpeg -v error -f lavfi -i testsrc=d=0.2:s=64x48 {words} {name}".split(), cwd=folder, check=True)

    exiftool("-overwrite_original", "-IPTC:City=Sydney", *folder.glob("iptc*"))
    exiftool("-overwrite_original", "-XMP:City=Sydney", *folder.glob("xmp*"))


def tells_place(file: Path) -> bool:
    """Asks exiftool and ffprobe, also about the subtitles and the cover of a film."""
    said = exiftool("-n", "-a", "-ee", file) + subprocess.run(["ffprobe", "-hide_banner", file], check=True, capture_output=True).stderr
    if cover := exiftool("-b", "-CoverArt", file):
        said += json.dumps(read_tags(cover)).encode()
    return b"Sydney" in said or b"151.215" in said


def frames_of(film: Path) -> bytes:
    """A hash of each decoded picture and piece of sound. ffmpeg must have no complaint."""
    run = subprocess.run(["ffmpeg", "-v", "error", "-i", film, "-map", "0:V", "-map", "0:a?", "-f", "framemd5", "-"], check=True, capture_output=True)
    assert run.stderr == b"", run.stderr
    return run.stdout


def check_every_place_is_removed(alice: Machine) -> None:
    write_files_with_places(alice.folder / "places")
    alice("create-album", "places")
    alice("add-image", "places")
    with_place = {path.name for path in files_in(alice.folder / "places") if tells_place(path)}
    assert {path.name for path in files_in(alice.folder / "places")} - with_place == {"bare1.jpg", "bare2.mp4"}

    alice("export", "as-shown", "--shown")
    assert {path.name for path in files_in(alice.folder / "as-shown") if tells_place(path)} == with_place

    for folder, flags in ("stripped", ["--strip-gps"]), ("size-1000", ["--size", "1000"]):
        alice("export", folder, *flags)

        written = files_in(alice.folder / folder)
        assert {path.stem for path in written} == {path.stem for path in files_in(alice.folder / "places")}
        assert [path for path in written if tells_place(path) or b"151.215" in path.read_bytes()] == []
        for film in (path for path in written if path.suffix in (".mp4", ".mov")):
            assert frames_of(film) == frames_of(alice.folder / "places" / film.name), film

    with open_page(alice) as page:
        for name, image in alice.images().items():
            wish = {"images": [{"hash": image["hash"], "name": name}], "finished": True, "jpegs": {}, "strip_gps": True}
            request = urllib.request.Request(f"{page.address}api/download", json.dumps(wish).encode(), page.headers)
            with page.browser.open(request) as answer:
                (alice.folder / "download").write_bytes(fetch(page.address + json.load(answer)["path"], page.browser))
            assert not tells_place(alice.folder / "download"), name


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
            for name, crop in TURNED_CROPS.items():
                alice("filter", name, crop, "--show")

            # The stored versions have the previews, or the checks below would show nothing.
            alice("export", "stored", "--filter", "any")
            assert sum(has_preview(path.read_bytes()) for path in files_in(alice.folder / "stored")) == 3

            check_outsiders(alice, check_export(alice, originals))
            check_loose_files(alice, originals)
            check_every_place_is_removed(alice)
            check_words_for_others(alice)
            check_dates_and_places(alice)

    print(f"the files of {len(originals)} photos are upright and have their resolution; no edit has a second picture")
    print("finished files have their date and place, and outsiders get no added place")


main()
