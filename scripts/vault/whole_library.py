"""One command protects 30 albums. Every home is deleted, and one command gets all back, byte for byte.

    python3 scripts/vault/whole_library.py [folder] [minio]

CALOTYPE names the program.
"""

import shutil
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from storages import Machine, Minio, Storage, files_in, make_photos, skip

KINDS = {"folder": Storage, "minio": Minio}
ALBUM_COUNT = 30
PHOTOS_AN_ALBUM = 2
# Above 64 KiB a photo has a preview of its own.
PHOTO_BYTES = 70_000


def protect_and_recover(world: Path, storage: Storage) -> None:
    pictures = make_photos(world / "pictures", (ALBUM_COUNT + 1) * PHOTOS_AN_ALBUM, PHOTO_BYTES, (64, 48))
    albums = {f"album-{number}": pictures[number :: ALBUM_COUNT + 1] for number in range(ALBUM_COUNT + 1)}
    *first_albums, later_album = albums

    alice = Machine(world, "alice")
    (world / "words").write_text(alice.register())
    alice.script(line for album in first_albums for line in (f"/createAlbum {album}", f"/addImage {' '.join(map(str, albums[album]))}"))
    alice("add-vault", storage.place(alice), "--all-albums", *storage.secret_flags)
    alice("create-album", later_album)
    alice("add-image", *albums[later_album])
    shutil.rmtree(alice.folder)

    new = Machine(world, "new")
    secrets = ["--words-file", str(world / "words"), "--password-file", "password"]
    new("recover", "alice", "--vault", storage.place(new), *storage.secret_flags, *secrets)

    # Without the storage, `export` can write only what `recover` has brought.
    storage.stack.close()
    shutil.rmtree(storage.data)
    new.script(f"/export {world}/back/{album} --album {album}" for album in albums)
    for album, photos in albums.items():
        back = {path.name: path.read_bytes() for path in files_in(world / "back" / album) if not path.name.startswith(".")}
        assert back == {path.name: path.read_bytes() for path in photos}, f"{album} came back with {list(back)}"


def main() -> None:
    if set(sys.argv[1:]) - set(KINDS):
        sys.exit(__doc__)
    for kind in sys.argv[1:] or KINDS:
        if not KINDS[kind].is_installed():
            skip(f"no {kind} here")
            continue

        world = Path(tempfile.mkdtemp(prefix="calotype-library."))
        begun = time.monotonic()
        print(f"- {kind}, in {world}, which stays after a failure", flush=True)
        with ExitStack() as stack:
            protect_and_recover(world, KINDS[kind](world, stack))
        shutil.rmtree(world)
        print(f"{kind}: {ALBUM_COUNT} albums and a later one are back after {time.monotonic() - begun:.0f} s")


main()
