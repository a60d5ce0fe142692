"""How steady painted films are, beside a program that does not steady them. Prints Markdown tables.

    bench_steady_films.py PROGRAM UNSTEADY_PROGRAM [--lab CALOTYPE_LAB] [--rounds N] [--keep FOLDER]

ffmpeg makes short H.264 films of a sample photo, with noise, and decodes the MP4 files that the programs write. A difference is
the mean absolute difference of red, green and blue, in levels of 255. Both programs must be of the same profile.

To detect trails behind moving objects, it compares each painted film with a painting of the same scene without noise.
"""

import argparse
import json
import operator
import os
import statistics
import subprocess
import tempfile
import urllib.request
from contextlib import ExitStack
from itertools import pairwise
from pathlib import Path

from bench_workers import (
    DEADLINE_SECONDS,
    Client,
    processor_seconds_of_children,
    start,
    wait_until,
)

SAMPLES = Path(__file__).resolve().parents[2] / "samples"
WIDTH, HEIGHT, FRAMES = 256, 144, 26
STYLE = "style:starry"
# The lab cuts a film of this size into pieces of so many frames.
PIECE_FRAMES = 12

# A square crosses the picture. Its top, its side and its speed are in pixels.
TOP, SIDE, SPEED = 50, 40, 6
# Each scene is a filter graph of ffmpeg, with two photos as its inputs.
PHOTO = f"scale={WIDTH}:{HEIGHT},setsar=1"
STILL = f"[0]{PHOTO}"
THING = f"{STILL}[back];[1]scale={SIDE}:{SIDE}[thing];[back][thing]overlay=x={SPEED}*25*t:y={TOP}"
SHADOW = f"{STILL}[back];color=black@0.08:{SIDE}x{SIDE},format=rgba[thing];[back][thing]overlay=x={SPEED}*25*t:y={TOP}"
DRIFT = f"{STILL},fade=out:0:200"
FADE = f"{STILL},fade=out:0:{FRAMES - 8}"
CUT = f"{STILL}[first];[1]{PHOTO}[second];[first][second]overlay=enable='gte(n,13)'"
PAN = f"[0]scale={4 * WIDTH + 200}:{4 * HEIGHT},crop={4 * WIDTH}:{4 * HEIGHT}:2*n:0,{PHOTO}"


def ffmpeg(*words: str | Path) -> bytes:
    return subprocess.run(["ffmpeg", "-nostdin", "-y", "-v", "error", *words], check=True, stdout=subprocess.PIPE).stdout


def make_film(path: Path, scene: str, noise: int) -> Path:
    """`noise` is the strength of ffmpeg's filter of that name."""
    inputs: list[str | Path] = []
    for photo in ["lake-sherburne.webp", "kitten-on-lawn.webp"]:
        inputs += ["-i", SAMPLES / photo]

    # Each photo is decoded once, and then repeated.
    repeated = "format=yuv420p,loop=-1:1,setpts=N/25/TB,"
    graph = scene.replace("[0]", f"[0]{repeated}").replace("[1]", f"[1]{repeated}")
    graph += f",format=yuv420p,noise=alls={noise}:allf=t"
    ffmpeg(*inputs, "-filter_complex", graph, "-frames:v", str(FRAMES), "-crf", "16", "-preset", "veryfast", path)
    return path


def paint(program: Path, film: Path, label: str, recipe: str = STYLE) -> Path:
    painted = film.with_name(f"{film.stem}-{label}.mp4")
    subprocess.run([program, "apply", film, painted, recipe, "--force"], check=True, stdout=subprocess.DEVNULL)
    return painted


def read_frames(film: Path, filters: str = "null") -> list[bytes]:
    samples = ffmpeg("-i", film, "-vf", f"format=rgb24,{filters}", "-f", "rawvideo", "-")
    length = len(samples) // FRAMES
    return [samples[number * length : (number + 1) * length] for number in range(FRAMES)]


def difference(first: bytes, second: bytes) -> float:
    return sum(map(abs, map(operator.sub, first, second))) / len(first)


def steps(film: Path) -> list[float]:
    """How much each frame differs from the one before it."""
    return [difference(before, after) for before, after in pairwise(read_frames(film))]


def measure_flicker(folder: Path, program: Path, unsteady: Path) -> None:
    print("| a still scene | successive frames of the source differ by | painted, not steadied | painted | goal |\n|---|---|---|---|---|")
    rows = [
        ("weak noise", STILL, 4, STYLE),
        ("medium noise", STILL, 8, STYLE),
        ("strong noise", STILL, 16, STYLE),
        ("medium noise, turned and resized", STILL, 8, f"rotate:90+resize:240+{STYLE}"),
        ("medium noise, and the exposure drifts", DRIFT, 8, STYLE),
        ("weak noise, and the exposure drifts", DRIFT, 4, STYLE),
    ]
    for number, (title, scene, noise, recipe) in enumerate(rows):
        film = make_film(folder / f"still{number}.mp4", scene, noise)
        source = statistics.mean(steps(film))
        old = statistics.mean(steps(paint(unsteady, film, "old", recipe)))
        new = statistics.mean(steps(paint(program, film, "new", recipe)))
        print(f"| {title} | {source:.2f} | {old / source:.2f} × | {new / source:.2f} × | ≤ 1.5 × |", flush=True)


def measure_trails(folder: Path, program: Path, unsteady: Path) -> None:
    """A trail or a delay moves a frame away from the painting of the same scene without noise, which is not steadied."""
    print("\n| distance from the painting of the scene without noise | not steadied | steadied | ratio | in the worst frame |\n|---|---|---|---|---|")
    # The three steps that the square has just left, from the fourth frame on.
    behind = f"crop={3 * SPEED}:{SIDE}:'max(0,{SPEED}*(n-3))':{TOP}"
    rows = [
        ("behind a moving thing", THING, behind),
        ("behind a faint shadow", SHADOW, behind),
        ("a fade to black", FADE, "null"),
        ("a cut", CUT, "null"),
        ("a pan of half a pixel a frame", PAN, "null"),
    ]
    for number, (title, scene, area) in enumerate(rows):
        clean = make_film(folder / f"change{number}-clean.mp4", scene, 0)
        noisy = make_film(folder / f"change{number}.mp4", scene, 8)
        expected = read_frames(paint(unsteady, clean, "old"), area)[3:]
        old = list(map(difference, expected, read_frames(paint(unsteady, noisy, "old"), area)[3:]))
        new = list(map(difference, expected, read_frames(paint(program, noisy, "new"), area)[3:]))

        worst = max(map(operator.truediv, new, old))
        old_mean, new_mean = statistics.mean(old), statistics.mean(new)
        print(f"| {title} | {old_mean:.1f} | {new_mean:.1f} | {new_mean / old_mean:.2f} × | {worst:.2f} × |", flush=True)


def measure_time(folder: Path, program: Path, unsteady: Path, rounds: int) -> None:
    print(f"\n| processor time with ffmpeg's, best of {rounds} | not steadied | steadied | ratio | goal |\n|---|---|---|---|---|")
    rows = [
        ("a still scene", STILL, STYLE),
        ("a pan", PAN, STYLE),
        # The frames are steadied at their full size, so this is where it costs most.
        ("1920×1080, with `resize:320`", "[0]scale=1920:1080", f"resize:320+{STYLE}"),
    ]
    for number, (title, scene, recipe) in enumerate(rows):
        film = make_film(folder / f"timed{number}.mp4", scene, 4)
        times: dict[str, list[float]] = {"old": [], "new": []}
        for _ in range(rounds):
            for label, painter in [("old", unsteady), ("new", program)]:
                before = processor_seconds_of_children()
                paint(painter, film, label, recipe)
                times[label].append(processor_seconds_of_children() - before)

        old, new = min(times["old"]), min(times["new"])
        print(f"| {title} | {old:.2f} s | {new:.2f} s | {new / old:.2f} × | ≤ 1.1 × |", flush=True)


def paint_in_lab(lab: Path, film: Path) -> Path:
    with tempfile.TemporaryDirectory() as folder, ExitStack() as processes:
        ready = Path(folder, "ready")
        start(processes, str(lab), "serve", "--http", "127.0.0.1:0", "--workers", "2", "--data", f"{folder}/data", "--ready-file", str(ready))
        wait_until(ready.exists)
        client = Client(json.loads(ready.read_text())["http"])

        workload = client.ask("/workloads", json.dumps({"filter": STYLE}).encode())["workload_id"]
        client.ask(f"/images?workload_id={workload}&name=film.mp4", film.read_bytes(), "video/mp4")
        wait_until(lambda: client.ask(f"/workloads/{workload}")["status"] == "completed")
        [result] = client.ask(f"/workloads/{workload}")["filtered_images"]

        request = urllib.request.Request(f"http://{client.address}/images/{result}", headers={"Authorization": client.authorization})
        painted = film.with_name(f"{film.stem}-lab.mp4")
        with client.opener.open(request, timeout=DEADLINE_SECONDS) as answer:
            painted.write_bytes(answer.read())
    return painted


def measure_joints(folder: Path, program: Path, lab: Path) -> None:
    film = make_film(folder / "pieces.mp4", STILL, 8)
    painted = paint_in_lab(lab, film)
    is_same = read_frames(painted) == read_frames(paint(program, film, "new"))

    all_steps = steps(painted)
    joints = all_steps[PIECE_FRAMES - 1 :: PIECE_FRAMES]
    print("\n| in the lab | between two pieces | between all frames | the frames of `apply` |\n|---|---|---|---|")
    print(f"| successive frames differ by | {statistics.mean(joints):.2f} | {statistics.mean(all_steps):.2f} | {'the same' if is_same else 'OTHERS'} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("unsteady_program", type=Path, help="such as the last release")
    parser.add_argument("--lab", type=Path, help="also paint a film in this job service")
    parser.add_argument("--rounds", type=int, default=3, help="of the timing; 0 leaves it out")
    parser.add_argument("--keep", type=Path, help="leave the films in this folder, to look at them")
    arguments = parser.parse_args()
    program, unsteady = arguments.program.resolve(), arguments.unsteady_program.resolve()

    with tempfile.TemporaryDirectory() as temporary:
        os.environ["CALOTYPE_HOME"] = f"{temporary}/home"
        folder = arguments.keep or Path(temporary)
        folder.mkdir(parents=True, exist_ok=True)

        measure_flicker(folder, program, unsteady)
        measure_trails(folder, program, unsteady)
        if arguments.rounds:
            measure_time(folder, program, unsteady, arguments.rounds)
        if arguments.lab:
            measure_joints(folder, program, arguments.lab.resolve())


if __name__ == "__main__":
    main()
