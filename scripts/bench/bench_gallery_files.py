"""Times the gallery's uploads, ZIP downloads and converted videos. `beside.py` has the method and the flags.

    python3 scripts/bench/bench_gallery_files.py PROGRAM [--rows ROW…] [--sizes small large]

The script sends the requests that the page sends, so no browser is in the times. The baselines make the same files on the same
disk, without HTTP, which favours them:

- An upload ends when the photos are in the album, with their previews. It is beside `cp`, `sync` and two `vipsthumbnail`.
- A download is beside `zip -0`, since the gallery does not compress either. Both archives are written to a file.
- A video in HEVC is converted for a browser that cannot play it. It is beside ffmpeg with the same encoder, preset and quality.

It needs ffmpeg with x264 and x265, libvips-tools, zip and b3sum.
"""

import hashlib
import json
import shutil
import subprocess
import urllib.parse
import urllib.request
import zipfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any

from bench_films import import_by_plain_tools, run
from beside import (
    Bench,
    Comparison,
    Page,
    files_in,
    hashes_of,
    images_in,
    main,
    open_gallery,
)
from loopback import Peers
from syncthing import until

# As in crates/ui/gallery-page/assets/upload/sending.js and fingerprint.js.
GROUP_FILES, FILES_AT_ONCE, PIECE_BYTES, BLOCK_BYTES = 32, 2, 4 << 20, 1 << 20


def address_of_trip(peers: Peers, page: Page) -> str:
    (album,) = peers.ask("a", "list")["albums"]
    return f"{page.address}albums/{album['album_id']}/"


def post(page: Page, address: str, body: bytes | dict[str, Any]) -> dict[str, Any]:
    if isinstance(body, bytes):
        request = urllib.request.Request(address, body, page.headers | {"Content-Type": "application/octet-stream"})
    else:
        request = urllib.request.Request(address, json.dumps(body).encode(), page.headers)
    with page.browser.open(request) as answer:
        return dict(json.load(answer))


def fetch(page: Page, address: str, file: Path) -> bool:
    """False while the server is still making the file."""
    with page.browser.open(address) as answer, file.open("wb") as output:
        shutil.copyfileobj(answer, output, BLOCK_BYTES)
        return bool(answer.status == HTTPStatus.OK)


def offer_of(photo: Path) -> dict[str, Any]:
    content = photo.read_bytes()
    blocks = [hashlib.sha256(content[start : start + BLOCK_BYTES]).digest() for start in range(0, len(content), BLOCK_BYTES)]
    return {"name": photo.name, "size": len(content), "fingerprint": hashlib.sha256(b"".join(blocks)).hexdigest(), "sampled": False}


def send_pieces(page: Page, album: str, photo: Path, offer: dict[str, Any]) -> None:
    content = photo.read_bytes()
    for offset in range(0, len(content), PIECE_BYTES):
        query = urllib.parse.urlencode(offer | {"sampled": "false", "offset": offset})
        post(page, f"{album}api/uploads/send?{query}", content[offset : offset + PIECE_BYTES])


def send_photos(page: Page, album: str, photos: list[Path]) -> None:
    for first in range(0, len(photos), GROUP_FILES):
        group = photos[first : first + GROUP_FILES]
        offers = [offer_of(photo) for photo in group]
        post(page, f"{album}api/uploads/check", {"files": offers})
        with ThreadPoolExecutor(FILES_AT_ONCE) as pool:
            list(pool.map(partial(send_pieces, page, album), group, offers))
        post(page, f"{album}api/uploads/add", {"files": offers})


def upload(bench: Bench) -> Comparison:
    photos = bench.photos

    def ours() -> float:
        with bench.new_album() as peers, open_gallery(peers) as page:
            album = address_of_trip(peers, page)
            took, _ = bench.timed(lambda: send_photos(page, album, photos))
            assert {image["hash"] for image in images_in(peers, "trip")} == hashes_of(photos)
            assert hashes_of(photos) <= hashes_of(files_in(peers.at / "a/blobs"))
        return took

    def theirs() -> float:
        with bench.scratch() as folder:
            took, _ = bench.timed(lambda: import_by_plain_tools(photos, folder / "copies"))
            assert len(files_in(folder)) == 2 * len(photos)
        return took

    return Comparison(f"an upload of {len(photos)} photos", ours, "`cp`, `sync` and two `vipsthumbnail`", theirs)


def download(bench: Bench) -> Comparison:
    page = bench.stack.enter_context(open_gallery(bench.home))
    album = address_of_trip(bench.home, page)
    images = [{"name": image["name"], "hash": image["hash"]} for image in images_in(bench.home, "trip")]

    def seconds_to_write(write: Callable[[Path], object]) -> float:
        with bench.scratch() as folder:
            took, _ = bench.timed(lambda: write(folder / "photos.zip"))
            with zipfile.ZipFile(folder / "photos.zip") as archive:
                archive.extractall(folder / "unpacked")
            assert hashes_of(files_in(folder / "unpacked")) == hashes_of(bench.photos)
        return took

    def by_gallery(archive: Path) -> None:
        prepared = post(page, f"{album}api/download", {"images": images})
        fetch(page, album + prepared["path"], archive)

    def by_zip(archive: Path) -> None:
        run("zip", "-0", "--junk-paths", archive, *bench.photos)

    return Comparison(f"a ZIP download of {len(images)} photos", partial(seconds_to_write, by_gallery), "`zip -0`", partial(seconds_to_write, by_zip))


def codec_and_frames(film: Path) -> tuple[str, int]:
    entries = ["-select_streams", "v:0", "-count_packets", "-show_entries", "stream=codec_name,nb_read_packets"]
    (stream,) = json.loads(subprocess.check_output(["ffprobe", "-v", "error", *entries, "-of", "json", film]))["streams"]
    return stream["codec_name"], int(stream["nb_read_packets"])


def video(bench: Bench) -> Comparison:
    film, length = bench.folder / "film.mp4", bench.size.film_seconds
    sources = ["-f", "lavfi", "-i", "testsrc2=size=1920x1080:rate=30", "-f", "lavfi", "-i", "sine"]
    run("ffmpeg", "-nostdin", *sources, "-t", str(length), "-c:v", "libx265", "-preset", "ultrafast", "-pix_fmt", "yuv420p", film)
    _, frames = codec_and_frames(film)

    def seconds_to_convert(convert: Callable[[Path], object]) -> float:
        with bench.scratch() as folder:
            took, _ = bench.timed(lambda: convert(folder / "copy.mp4"))
            assert codec_and_frames(folder / "copy.mp4") == ("h264", frames)
        return took

    def ours() -> float:
        # A home keeps the copy, so each turn has a new one.
        with bench.new_album() as peers, open_gallery(peers) as page:
            peers.ask("a", "add-image", film)
            (image,) = images_in(peers, "trip")
            address = f"{address_of_trip(peers, page)}film/{image['hash']}?copy=true"
            return seconds_to_convert(lambda copy: until(lambda: fetch(page, address, copy)))

    encoding = ["-c:v", "libx264", "-preset", "veryfast", "-crf", "22", "-c:a", "aac", "-ac", "2", "-movflags", "+faststart"]
    theirs = partial(seconds_to_convert, partial(run, "ffmpeg", "-nostdin", "-i", film, *encoding))
    return Comparison(f"converting {length} s of HEVC in full HD, until it is downloaded", ours, "`ffmpeg`", theirs)


if __name__ == "__main__":
    main(__doc__, {"upload": upload, "zip": download, "video": video})
