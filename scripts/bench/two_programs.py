"""Times lists and `apply` of two builds of calotype in turn, and prints a Markdown table.

Arguments: the two programs, and optionally the number of rounds (7). The best run of each counts, as other load on the machine only
ever makes a run slower.
"""

import hashlib
import os
import random
import shutil
import struct
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ENTRIES = 100_000
WIDTH, HEIGHT = 1500, 1000
APPLY = [
    "big.jpg out.jpg grayscale",
    "big.jpg out.jpg blur:2",
    "big.jpg out.jpg resize:1024",
    "big.png out.png sepia",
    "medium.webp out.webp invert",
    "medium.png out.jpg style:starry",
    "small.png out.png grayscale",
]
LISTS = ["get-images --limit 40", "get-images --limit 40 --sort name", "get-images --json", "get-images"]


def command(program: Path, home: str, words: str) -> list[str]:
    return [str(program), "--home", home, "--no-lan", "--no-mdns", "--no-internet", *words.split()]


def seconds(words: list[str], script: bytes = b"") -> float:
    # `apply` replaces no file without --force, and not every build has that flag.
    for result in Path().glob("out.*"):
        result.unlink()

    begun = time.monotonic()
    subprocess.run(words, input=script, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return time.monotonic() - begun


def compare(title: str, words: str, programs: list[Path], rounds: int) -> None:
    times = [[seconds(command(program, f"home{n}", words)) for n, program in enumerate(programs)] for _ in range(rounds)]
    first, second = (min(column) * 1000 for column in zip(*times))
    print(f"| {title}`{words}` | {first:.0f} ms | {second:.0f} ms | {second / first:.2f} × |", flush=True)


def make_pictures(program: Path) -> None:
    """Soft noise, which a JPEG of 24 megapixels needs 7 MB for, like a photo."""
    size = WIDTH * HEIGHT * 3
    header = struct.pack("<IHHIIiiHHIIiiII", 54 + size, 0, 0, 54, 40, WIDTH, HEIGHT, 1, 24, 0, size, 0, 0, 0, 0)
    Path("noise.bmp").write_bytes(b"BM" + header + random.Random(1).randbytes(size))
    for name, width in [("big.jpg", 6000), ("big.png", 6000), ("medium.webp", 3000), ("medium.png", 1500), ("small.png", 64)]:
        seconds(command(program, "home0", f"apply noise.bmp {name} blur:1+resize:{width}"))


def make_albums(program: Path) -> None:
    """Two homes with the same album, whose bytes are elsewhere."""
    Path("password").write_text("a password of benches\n")
    lines = ["/register ann --password-file password", "/createAlbum trip"]
    for number in range(ENTRIES):
        # Names in no order.
        lines.append(f"/addImage image-{number * 7919 % ENTRIES:06}.jpg {hashlib.sha256(b'%d' % number).hexdigest()} 1000")
    seconds(command(program, "home0", ""), "\n".join(lines).encode())
    shutil.copytree("home0", "home1")


def main() -> None:
    programs = [Path(path).resolve() for path in sys.argv[1:3]]
    rounds = int(sys.argv[3]) if len(sys.argv) > 3 else 7
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        os.environ.update(CALOTYPE_NO_DESKTOP="1", CALOTYPE_NO_PORT_MAPPING="1", XDG_RUNTIME_DIR=folder, XDG_CONFIG_HOME=folder, CALOTYPE_CENTRAL_DIR=f"{folder}/central")
        make_pictures(programs[0])
        make_albums(programs[0])
        print("| command | first program | second program | ratio |\n|---|---|---|---|")
        for words in APPLY:
            compare("", f"apply {words}", programs, rounds)
        compare(f"{ENTRIES:,} entries, with the node's start: ", LISTS[0], programs, rounds)
        nodes = [
            subprocess.Popen(command(program, f"home{n}", f"up --ready-file ready{n}"), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            for n, program in enumerate(programs)
        ]
        try:
            while not (Path("ready0").exists() and Path("ready1").exists()):
                if any(node.poll() is not None for node in nodes):
                    sys.exit("a node has ended")
                time.sleep(0.05)
            # After a start each node reads its ops once more, in the background.
            time.sleep(5)
            for words in LISTS:
                compare("its node running: ", words, programs, rounds)
        finally:
            for node in nodes:
                node.terminate()
                node.wait()


main()
