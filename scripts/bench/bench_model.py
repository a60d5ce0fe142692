"""Measures the model: its processor time for a picture against onnxruntime's, and how often `search` finds a photo by its caption.

    python3 scripts/bench/bench_model.py PROGRAM PHOTOS CAPTIONS [--models DIR] [--count 300] [--only time|recall]

CAPTIONS has lines of a file name in the folder PHOTOS, optionally `#` and a number, white space, and a caption, as Flickr8k.token.txt
has. The first caption of each photo counts. The documented figures are for the test split of Flickr8k (Hodosh, Young and Hockenmaier,
"Framing Image Description as a Ranking Task", 2013). The times need `pip install onnxruntime numpy pillow`. Not 0 if a goal is missed.

The documented run used a copy that was scaled to 224 × 224 pixels without keeping the aspect ratio
(github.com/RlNZLER/Image-Text-Matching at 56a15d91).
"""

import argparse
import json
import math
import os
import shutil
import struct
import sys
import tempfile
import time
from pathlib import Path
from subprocess import PIPE, Popen

from loopback import Peers

EDITION = "siglip-base-patch16-224"
GRAPH = Path(__file__).parent.parent.parent / "crates/features/search/models/siglip" / "reference" / "siglip-vision.onnx"
# `search` takes a word that names a member for that member, so this one must be in no caption.
USER = "benchmarker"
TIMED_PICTURES = 40
RATIO_MAX, COSINE_MIN, RECALL_MIN = 1.3, 0.99, 0.9


def first_captions(photos: Path, captions: Path, count: int) -> dict[str, str]:
    found: dict[str, str] = {}
    for line in filter(str.strip, captions.read_text().splitlines()):
        key, caption = line.split(maxsplit=1)
        if (photos / (name := key.split("#")[0])).is_file():
            found.setdefault(name, caption)
    if len(found) < count:
        sys.exit(f"only {len(found)} photos in {photos} have a caption")
    return dict(sorted(found.items())[:count])


def processor_seconds(pid: int) -> float:
    user, system = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def compare_times(program: Path, cache: Path, photos: list[Path]) -> bool:
    """Gives each picture to both in turn, on one processor. Both scale it; neither decodes it in the measured time."""
    import numpy
    import onnxruntime
    from PIL import Image

    # onnxruntime follows no links to weights.
    shutil.copy(cache / EDITION / "model.safetensors", cache / "siglip.data")
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(shutil.copy(GRAPH, cache), options)
    processors = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(processors)})
    ours, theirs, cosines = [], [], []
    # crates/features/search/models/runner/src/wire.rs describes what is said to this process.
    with Popen([program, "--run-model", "pictures", EDITION, cache], stdin=PIPE, stdout=PIPE) as model:
        assert model.stdin and model.stdout
        for photo in photos[:1] + photos:
            picture = Image.open(photo).convert("RGB")
            rgb, begun = picture.tobytes(), processor_seconds(model.pid)
            model.stdin.write(struct.pack("<II", 4 + len(rgb), picture.width) + rgb)
            model.stdin.flush()
            vector = numpy.frombuffer(bytes(json.loads(model.stdout.readline())["Ok"]), numpy.int8).astype(float)
            ours.append(processor_seconds(model.pid) - begun)

            begun = time.process_time()
            square = numpy.asarray(picture.resize((224, 224), Image.Resampling.BICUBIC), numpy.float32) / 127.5 - 1
            reference = session.run(None, {"x": square.transpose(2, 0, 1)[None]})[0].ravel()
            theirs.append(time.process_time() - begun)
            cosines.append(vector @ reference / numpy.linalg.norm(vector) / numpy.linalg.norm(reference))
        peak_mb = int(Path(f"/proc/{model.pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1000
    os.sched_setaffinity(0, processors)
    # The first turn loads the model.
    our_ms, their_ms = (1000 * sum(times[1:]) / len(photos) for times in (ours, theirs))
    print(f"a picture: {our_ms:.0f} ms, onnxruntime {onnxruntime.__version__}: {their_ms:.0f} ms, {our_ms / their_ms:.2f} ×")
    print(f"loading and the first picture: {ours[0]:.2f} s; {peak_mb:.0f} MB; least cosine to onnxruntime's: {min(cosines):.4f}")
    return our_ms / their_ms <= RATIO_MAX and min(cosines) >= COSINE_MIN


def measure_recall(peers: Peers, photos: Path, captions: dict[str, str]) -> bool:
    peers.run(USER, "add-image", *(photos / name for name in captions), stderr=None)
    begun = time.monotonic()
    peers.run(USER, "index", stderr=None)
    indexed = time.monotonic()
    places: list[float] = []
    for name, caption in captions.items():
        hits = json.loads(peers.run(USER, "--json", "--no-sync", "search", "--", caption, stdout=PIPE, stderr=None).stdout)
        names = [image["name"] for image in hits["images"]]
        places.append(names.index(name) if name in names else math.inf)
    recall = {first: sum(place < first for place in places) / len(places) for first in (1, 5, 10)}
    shares = ", ".join(f"among the first {first}: {share:.1%}" for first, share in recall.items())
    print(f"{len(captions)} photos, the right one {shares}")
    print(f"indexed in {indexed - begun:.0f} s; a search took {1000 * (time.monotonic() - indexed) / len(places):.0f} ms")
    return recall[5] >= RECALL_MIN


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("program", "photos", "captions"):
        parser.add_argument(name, type=lambda path: Path(path).resolve())
    parser.add_argument("--models", type=Path, help="a folder with the model's files; without it they are downloaded")
    parser.add_argument("--count", type=int, default=300, help="how many photos, the first by name")
    parser.add_argument("--only", choices=["time", "recall"])
    arguments = parser.parse_args()
    captions = first_captions(arguments.photos, arguments.captions, arguments.count)
    with tempfile.TemporaryDirectory() as folder:
        cache, peers = Path(folder) / "models", Peers(arguments.program, Path(folder) / "peers")
        peers.env["CALOTYPE_MODEL_CACHE"] = str(cache)
        peers.up(USER)
        try:
            peers.run(USER, "create-album", "trip")
            source = ["--models", arguments.models.resolve()] if arguments.models else ["--yes"]
            peers.run(USER, "index", *source, stderr=None)
            timed = [arguments.photos / name for name in captions][:TIMED_PICTURES]
            is_quick = arguments.only == "recall" or compare_times(arguments.program, cache, timed)
            does_find = arguments.only == "time" or measure_recall(peers, arguments.photos, captions)
        finally:
            peers.down(USER)
    sys.exit(0 if is_quick and does_find else "a goal is missed")


if __name__ == "__main__":
    main()
