"""Measures faces. Not 0 if a goal is missed.

    python3 scripts/faces/measure.py [--photos LFW] [--models DIR] [--people 20] [--faces 100000] PART…

| part | what it measures |
|---|---|
| purity | the groups of an album with 20 photos of each person, beside half as many strangers; suggestions for 3 more of each |
| opencv | boxes and vectors against OpenCV's; pictures of odd shapes, close-ups and a crowd |
| time | the processor time for a photo with three faces, against onnxruntime's |
| many | grouping made-up faces, half of them strangers; it needs neither photos nor models |

CALOTYPE names the program. LFW has a folder of photos for each person, who is in their middle, as Labeled Faces in the Wild has
(Huang, Ramesh, Berg and Learned-Miller, University of Massachusetts Amherst, 2007). Without DIR the models are downloaded.
It needs `pip install 'opencv-python-headless<5' onnx onnxruntime`; OpenCV 5.1 cannot run this file of SFace.

The copy of LFW behind the documented figures is in greyscale, so half of the photos are tinted for the comparison with OpenCV.
"""

import argparse
import json
import os
import random
import struct
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from subprocess import PIPE, Popen

import cv2
import numpy
import onnx
import onnxruntime

sys.path.append(str(Path(__file__).parent.parent / "bench"))
from bench_model import processor_seconds
from loopback import Peers

PROGRAM = Path(os.environ.get("CALOTYPE", "target/debug/calotype")).resolve()
EDITION = "yunet-sface"
DETECTOR, RECOGNISER = "face_detection_yunet_2023mar.onnx", "face_recognition_sface_2021dec_int8bq.onnx"
FIRST_PHOTOS, LATER_PHOTOS = 20, 3
ALL = ("--limit", "5000")


class Album:
    """An album with faces on, and its running node."""

    def __init__(self, peers: Peers) -> None:
        self.peers, self.cache = peers, peers.at / "models"

    def ask(self, *words: str | Path) -> dict:
        return json.loads(self.peers.run("a", "--json", *words, stdout=PIPE).stdout)

    def timed(self, *words: str) -> tuple[dict, float]:
        begun = time.monotonic()
        return self.ask(*words), time.monotonic() - begun

    def add(self, photos: list[Path]) -> tuple[dict, float]:
        self.ask("add-image", *photos)
        return self.timed("index", "--faces")


@contextmanager
def new_album(at: Path, models: Path | None, test_model: str = "") -> Iterator[Album]:
    album = Album(Peers(PROGRAM, at))
    album.peers.env |= {"CALOTYPE_MODEL_CACHE": str(album.cache), "CALOTYPE_TEST_MODEL": test_model}
    album.peers.up("a")
    try:
        album.ask("create-album", "trip")
        album.peers.run("a", "index", "--faces", f"--models={models.resolve()}" if models else "--yes", stderr=None)
        yield album
    finally:
        album.peers.down("a")


def purity(album: Album, folders: list[list[Path]], count: int) -> bool:
    """Only the face in the middle has a label. Any other counts as a stranger's, though it may be one of the people."""
    chance = random.Random(1)
    people = chance.sample([it for it in folders if len(it) >= FIRST_PHOTOS + LATER_PHOTOS], count)
    strangers = chance.sample([it[0] for it in folders if len(it) == 1], count * FIRST_PHOTOS // 2)
    names = {photo.name: photo.parent.name for photos in people for photo in photos}

    def label(face: dict) -> str:
        x, y, width, height = face["box"]
        return names.get(face["name"], face["id"]) if x < 0.5 < x + width and y < 0.5 < y + height else face["id"]

    report, _ = album.add([photo for photos in people for photo in photos[:FIRST_PHOTOS]] + strangers)
    numbers = [str(group["group"]) for group in album.ask("faces", *ALL)["groups"]]
    groups = {number: Counter(map(label, album.ask("faces", number, *ALL)["groups"][0]["faces"])) for number in numbers}
    pure = sum(max(it.values()) for it in groups.values()) / sum(it.total() for it in groups.values())
    mains = {name: max((it[name], number) for number, it in groups.items()) for name in set(names.values())}
    together = sum(size for size, _ in mains.values()) / (count * FIRST_PHOTOS)
    print(f"{count} people in {report['counts']['of']} photos with {report['counts']['faces']} faces: {len(groups)} groups,", end=" ")
    print(f"purity {pure:.1%}, {together:.1%} in their main group (at least {min(mains.values())[0]} of {FIRST_PHOTOS})")

    for name, (_, number) in mains.items():
        album.ask("name-faces", name, number)
    later = {photo.name: photo for photos in people for photo in photos[FIRST_PHOTOS:][:LATER_PHOTOS]}
    album.add(list(later.values()))
    lists = [it for name in mains for it in album.ask("faces", "--person", name, *ALL)["suggestions"]]
    verdicts = Counter(label(face) == it["person"] for it in lists for face in it["faces"] if face["name"] in later)
    print(f"{len(later)} later photos: {verdicts[True]} right suggestions, {verdicts[False]} others")
    return pure >= 0.98 and together >= 0.95 and verdicts[True] >= 0.9 * len(later)


def find(model: Popen[bytes], picture: numpy.ndarray) -> dict:
    """crates/features/search/models/runner/src/wire.rs describes what is said to this process."""
    assert model.stdin and model.stdout
    model.stdin.write(struct.pack("<II", 4 + picture.size, picture.shape[1]) + picture[..., ::-1].tobytes())
    model.stdin.flush()
    return json.loads(model.stdout.readline())["Ok"]


def opencv(model: Popen[bytes], files: Path, pictures: list[numpy.ndarray]) -> bool:
    recogniser = cv2.FaceRecognizerSF.create(str(files / RECOGNISER), "")
    distances, cosines, unequal = [], [], 0
    # Half are tinted: some copies of LFW are grey, and would hide a swap of red and blue.
    for picture in pictures[::2] + [(it * (0.7, 0.8, 1.0)).astype(numpy.uint8) for it in pictures[1::2]]:
        size = picture.shape[1::-1]
        found = cv2.FaceDetectorYN.create(str(files / DETECTOR), "", size, 0.7, 0.3).detect(picture)[1]
        theirs = sorted((it for it in ([] if found is None else found) if it[2] >= 24), key=lambda it: -it[2])
        ours = find(model, picture)["faces"]
        unequal += len(ours) != len(theirs)
        for face, other in zip(ours, theirs):
            corners = numpy.reshape(list(face["area"].values()), (2, 2)).cumsum(0) * size
            distances.append(abs(corners - other[:4].reshape(2, 2).cumsum(0).clip(0, size)).max())
            vector = numpy.frombuffer(bytes(face["vector"]), numpy.int8).astype(float)
            reference = recogniser.feature(recogniser.alignCrop(picture, other))[0]
            cosines.append(vector @ reference / numpy.linalg.norm(vector) / numpy.linalg.norm(reference))
    print(f"{len(cosines)} faces against OpenCV {cv2.__version__}: {unequal} photos with another count,", end=" ")
    print(f"boxes within {max(distances):.3f} px, cosines from {min(cosines):.4f}")
    for shape in ((1, 1), (1, 2048), (2048, 1), (33, 641)):
        assert not find(model, numpy.zeros((*shape, 3), numpy.uint8))["faces"], shape
    close_ups = [find(model, cv2.resize(it[61:189, 77:173], (480, 640)))["faces"] for it in pictures[:20]]
    clear = sum(len(faces) == 1 and faces[0]["is_clear"] for faces in close_ups)
    print(f"{clear} of {len(close_ups)} faces that fill their picture are found clearly")
    crowd = find(model, numpy.tile(cv2.resize(pictures[0], (100, 100)), (15, 20, 1)))
    assert crowd["is_crowd"] and len(crowd["faces"]) == 100
    return not unequal and max(distances) < 0.5 and min(cosines) >= 0.999 and clear >= 0.8 * len(close_ups)


def session(file: Path) -> onnxruntime.InferenceSession:
    """At its best: any size of picture, and weights that are constants and become floats once."""
    network, options = onnx.load(file), onnxruntime.SessionOptions()
    del network.graph.input[1:], network.graph.value_info[:]
    if file.name == DETECTOR:
        for tensor in (*network.graph.input, *network.graph.output):
            tensor.type.tensor_type.ClearField("shape")
    options.intra_op_num_threads, options.log_severity_level = 1, 3
    options.add_session_config_entry("session.disable_quant_qdq", "1")
    return onnxruntime.InferenceSession(network.SerializeToString(), options)


def compare_times(model: Popen[bytes], files: Path, pictures: list[numpy.ndarray]) -> bool:
    """Ours is all that the model's process does. Theirs is shrinking and the networks, without choosing and aligning faces."""
    detector, recogniser = session(files / DETECTOR), session(files / RECOGNISER)
    singles = [it for it in pictures[:12] if len(find(model, it)["faces"]) == 1][:3]
    photo = numpy.zeros((1536, 2048, 3), numpy.uint8)
    photo[:600, :1800] = cv2.resize(numpy.hstack(singles), (1800, 600))
    turns, theirs, ours = 40, 0.0, -processor_seconds(model.pid)
    for _ in range(turns):
        assert len(find(model, photo)["faces"]) == 3
        theirs -= time.process_time()
        detector.run(None, {"input": cv2.dnn.blobFromImage(cv2.resize(photo, (640, 480), interpolation=cv2.INTER_AREA))})
        for single in singles:
            recogniser.run(None, {"data": cv2.dnn.blobFromImage(single, size=(112, 112))})
        theirs += time.process_time()
    ours += processor_seconds(model.pid)
    print(f"three faces: {ours / turns * 1000:.0f} ms, onnxruntime {onnxruntime.__version__}: {theirs / turns * 1000:.0f} ms, {ours / theirs:.2f} ×")
    return ours <= 1.5 * theirs


def many(at: Path, count: int) -> bool:
    """crates/features/search/models/faces/src/made_up.rs says how a colour becomes a face. A photo has 50 of 200 people, and 50 strangers."""
    chance = random.Random(1)

    def draw(number: int, people: list[int], columns: int) -> Path:
        squares = numpy.array([(chance.randrange(256), it % 256, it // 256 % 256) for it in people], numpy.uint8)
        cv2.imwrite(str(at / f"{number}.png"), squares.reshape(-1, columns, 3).repeat(48, 0).repeat(48, 1))
        return at / f"{number}.png"

    for name in (DETECTOR, RECOGNISER):
        (at / name).write_text(name)
    photos = [draw(it, [*chance.sample(range(1, 201), 50), *range(201 + 50 * it, 251 + 50 * it)], 10) for it in range(count // 100)]
    with new_album(at / "made-up", at, "made-up") as album:
        report, seconds = album.add(photos)
        album.peers.down("a")
        album.peers.up("a")
        _, one_more = album.add([draw(count, [1], 1)])
        groups, listing = album.timed("faces")
        print(f"{report['counts']['faces']} faces read and grouped in {seconds:.1f} s; one more after a restart {one_more:.2f} s;", end=" ")
        print(f"{groups['total']} groups listed in {listing:.2f} s; {album.peers.resident_mb('a'):.0f} MB")
    return seconds <= 60 and report["counts"]["faces"] == count


def with_real_models(at: Path, given: argparse.Namespace) -> Iterator[bool]:
    folders = [sorted(folder.glob("*.jpg")) for folder in sorted(given.photos.resolve().iterdir())]
    with new_album(at / "real", given.models) as album:
        if "purity" in given.parts:
            yield purity(album, folders, given.people)
    pictures = [cv2.imread(str(photos[0])) for photos in random.Random(1).sample(folders, 5 * given.people)]
    with Popen([PROGRAM, "--run-face-model", EDITION, album.cache], stdin=PIPE, stdout=PIPE) as model:
        for part, measure in (("opencv", opencv), ("time", compare_times)):
            if part in given.parts:
                yield measure(model, album.cache / EDITION, pictures)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="+", choices=["purity", "opencv", "time", "many"])
    parser.add_argument("--photos", type=Path, default=os.environ.get("FACES_PHOTOS"))
    parser.add_argument("--models", type=Path, default=os.environ.get("FACES_MODELS"))
    parser.add_argument("--people", type=int, default=20)
    parser.add_argument("--faces", type=int, default=100_000)
    given = parser.parse_args()
    if (is_real := given.parts != ["many"]) and not given.photos:
        parser.error("these parts need --photos")
    cv2.setNumThreads(1)
    with tempfile.TemporaryDirectory() as folder:
        results = list(with_real_models(Path(folder), given)) if is_real else []
        results += [many(Path(folder), given.faces)] if "many" in given.parts else []
    sys.exit(0 if all(results) else "a goal is missed")


if __name__ == "__main__":
    main()
