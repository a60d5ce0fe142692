"""Prints how well the everyday filters restore photos, beside ImageMagick and OpenCV, as a Markdown table.

    filter_quality.py PROGRAM [PHOTO...] [--detector YUNET.onnx --faces PHOTO...]

Each photo (by default those of samples/) is shrunk to 384 pixels, spoilt in a known way, and restored. The error is the mean CIE76
difference from the unspoilt photo. Needs ImageMagick's `convert`, and `pip install opencv-python-headless`.
Exits with 1 if a goal is missed. The goals are set for the Kodak test photos 1, 3, 4, 5, 7, 8, 13, 15, 19 and 23.
"""

import argparse
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from statistics import mean
from typing import TypeAlias

import cv2
import numpy as np

Picture: TypeAlias = np.ndarray  # rows of red, green and blue, from 0 to 255
Change = Callable[[Picture], Picture]

SIDE = 384
# Linear red, green and blue of two lights, as a camera set to daylight sees them.
LAMP = np.array([1.0, 0.6, 0.24])
GREEN_TUBE = np.array([0.7, 1.0, 0.62])
TILT = 3  # degrees


def read(path: Path) -> Picture:
    picture = cv2.imread(str(path))
    if picture is None:
        sys.exit(f"{path} is no picture")
    return cv2.cvtColor(picture, cv2.COLOR_BGR2RGB)


def shrink(picture: Picture, side: int) -> Picture:
    factor = min(1.0, side / max(picture.shape))
    return cv2.resize(picture, None, fx=factor, fy=factor, interpolation=cv2.INTER_AREA)


def through_files(picture: Picture, command: list[str]) -> Picture:
    """Runs a command that makes out.png of in.png."""
    with tempfile.TemporaryDirectory() as folder:
        cv2.imwrite(f"{folder}/in.png", cv2.cvtColor(picture, cv2.COLOR_RGB2BGR))
        subprocess.run(command, cwd=folder, check=True, stdout=subprocess.DEVNULL)
        return read(Path(folder, "out.png"))


def ours(program: Path, recipe: str) -> Change:
    return lambda picture: through_files(picture, [str(program), "apply", "in.png", "out.png", recipe, "--force"])


def magick(*options: str) -> Change:
    return lambda picture: through_files(picture, ["convert", "in.png", *options, "-quality", "10", "out.png"])


def to_bytes(fractions: np.ndarray) -> Picture:
    return np.rint(fractions.clip(0, 1) * 255).astype(np.uint8)


def lit_by(light: np.ndarray | float) -> Change:
    """Multiplies the linear light."""

    def change(picture: Picture) -> Picture:
        coded = picture / 255
        linear = light * np.where(coded <= 0.04045, coded / 12.92, ((coded + 0.055) / 1.055) ** 2.4)
        return to_bytes(np.where(linear <= 0.0031308, linear * 12.92, 1.055 * linear ** (1 / 2.4) - 0.055))

    return change


def tinted(light: np.ndarray) -> Change:
    """A camera exposes for the luminance, so only the colour changes."""
    return lit_by(light / np.dot(light, [0.2126, 0.7152, 0.0722]))


def hazy(picture: Picture) -> Picture:
    return to_bytes(0.2 + 0.65 * picture / 255)


def faded(picture: Picture) -> Picture:
    """A print that has turned red and pale, with black and white dust on it."""
    black, white, gamma = np.array([0.38, 0.22, 0.2]), np.array([0.95, 0.82, 0.68]), np.array([0.8, 1.0, 1.1])
    result = to_bytes(black + (white - black) * (picture / 255) ** gamma)

    dust = np.random.default_rng(1).random(picture.shape[:2])
    result[dust < 0.0003] = 0
    result[dust > 0.9997] = 255
    return result


def delta_e(first: Picture, second: Picture) -> float:
    one, other = (cv2.cvtColor(picture.astype(np.float32) / 255, cv2.COLOR_RGB2Lab) for picture in (first, second))
    return float(np.linalg.norm(one - other, axis=2).mean())


def stretch(picture: Picture) -> Picture:
    return cv2.normalize(picture, picture.copy(), 0, 255, cv2.NORM_MINMAX)


def stretch_channels(picture: Picture) -> Picture:
    return cv2.merge([stretch(channel) for channel in cv2.split(picture)])


def print_row(cells: list[str], is_met: bool) -> bool:
    print(f"| {' | '.join(cells)}{'' if is_met else ' (missed)'} |", flush=True)
    return is_met


def colour_rows(program: Path, photos: list[Picture]) -> list[bool]:
    def gray_card(light: np.ndarray) -> str:
        return "balance:" + ",".join(map(str, tinted(light)(np.full(3, 160))))

    auto_level = "-channel RGB -auto-level"
    cases: list[tuple[str, str, Change, str | None, Change | None, float]] = [
        ("enhance", "good photos", np.copy, "-normalize", stretch, 4),
        ("enhance", "two stops dark", lit_by(0.25), "-normalize", stretch, 7),
        ("enhance", "hazy", hazy, "-normalize", stretch, 6),
        ("balance", "lamp", tinted(LAMP), auto_level, stretch_channels, 8),
        ("balance", "green tube", tinted(GREEN_TUBE), auto_level, stretch_channels, 8),
        (gray_card(LAMP), "lamp", tinted(LAMP), None, None, 3.5),
        (gray_card(GREEN_TUBE), "green tube", tinted(GREEN_TUBE), None, None, 3.5),
        ("exposure:1", "one stop dark", lit_by(0.5), "-evaluate multiply 1.37", None, 3),
        ("unfade", "faded, with dust", faded, "-channel RGB -contrast-stretch 0.2%", stretch_channels, 12),
    ]

    def error(spoilt: list[Picture], restore: Change) -> float:
        return mean(delta_e(photo, restore(picture)) for photo, picture in zip(photos, spoilt, strict=True))

    results = []
    for recipe, name, spoil, options, opencv, goal in cases:
        spoilt = [spoil(photo) for photo in photos]
        own = error(spoilt, ours(program, recipe))
        by_magick = f"{error(spoilt, magick(*options.split())):.1f} `{options}`" if options else "–"
        by_opencv = f"{error(spoilt, opencv):.1f} `normalize`" if opencv else "–"
        cells = [f"`{recipe}`", f"ΔE, {name}", f"{error(spoilt, np.copy):.1f}", f"{own:.1f}", by_magick, by_opencv, f"≤ {goal}"]
        results.append(print_row(cells, own <= goal))
    return results


def detail(picture: Picture, radius: float) -> float:
    """The mean squared difference of neighbours, in a disc around the centre, which shows the same after a turn."""
    height, width = picture.shape[:2]
    y, x = np.mgrid[1:height, 1:width]
    samples = picture.astype(float)
    squares = np.diff(samples, axis=0)[:, 1:] ** 2 + np.diff(samples, axis=1)[1:] ** 2
    return float(squares[np.hypot(x - width / 2, y - height / 2) < radius].mean())


def straighten_row(program: Path, photos: list[Picture]) -> bool:
    def opencv(picture: Picture) -> Picture:
        height, width = picture.shape[:2]
        matrix = cv2.getRotationMatrix2D(((width - 1) / 2, (height - 1) / 2), -TILT, 1)
        return cv2.warpAffine(picture, matrix, (width, height), flags=cv2.INTER_CUBIC)

    def kept(turn: Change) -> float:
        radii = [0.4 * min(photo.shape[:2]) for photo in photos]
        return 100 * mean(detail(turn(photo), radius) / detail(photo, radius) for photo, radius in zip(photos, radii, strict=True))

    own = kept(ours(program, f"straighten:{TILT}"))
    others = [f"{kept(magick('-distort', 'SRT', str(TILT))):.0f} % `-distort SRT`", f"{kept(opencv):.0f} % `warpAffine`"]
    return print_row([f"`straighten:{TILT}`", "detail kept", "–", f"{own:.0f} %", *others, "≥ 80 %"], own >= 80)


def unskew_row(program: Path, photos: list[Picture]) -> bool:
    decibels = []
    for photo in photos:
        corners = (np.array([[0.15, 0.1], [0.85, 0.2], [0.95, 0.85], [0.05, 0.95]]) * photo.shape[1::-1]).astype(int)
        result = ours(program, "unskew:" + ",".join(map(str, corners.flat)))(photo)

        # OpenCV counts from the centre of the first pixel.
        height, width = result.shape[:2]
        rectangle = np.array([[0, 0], [width, 0], [width, height], [0, height]], np.float32)
        matrix = cv2.getPerspectiveTransform(corners.astype(np.float32) - 0.5, rectangle - 0.5)
        decibels.append(cv2.PSNR(result, cv2.warpPerspective(photo, matrix, (width, height), flags=cv2.INTER_CUBIC)))

    worst = min(decibels)
    return print_row(["`unskew`", "worst PSNR against `warpPerspective`", "–", f"{worst:.0f} dB", "–", "–", "≥ 40 dB"], worst >= 40)


def hide_row(program: Path, model: Path, photos: list[Picture]) -> bool:
    def find_faces(picture: Picture) -> list[list[int]]:
        """The boxes are grown by 15 % on each side, as in the editor."""
        detector = cv2.FaceDetectorYN.create(str(model), "", picture.shape[1::-1], 0.8)
        faces = detector.detect(cv2.cvtColor(picture, cv2.COLOR_RGB2BGR))[1]
        boxes = [] if faces is None else faces[:, :4]
        return [[max(0, round(part)) for part in (x - 0.15 * w, y - 0.15 * h, 1.3 * w, 1.3 * h)] for x, y, w, h in boxes]

    before, after_hide, after_blur = 0, 0, 0
    for photo in photos:
        boxes = find_faces(photo)
        if not boxes:
            continue

        blurred = photo.copy()
        for x, y, width, height in boxes:
            face = blurred[y : y + height, x : x + width]
            face[:] = cv2.GaussianBlur(face, (0, 0), width / 16)

        recipe = "+".join("hide:" + ",".join(map(str, box)) for box in boxes)
        before += len(boxes)
        after_hide += len(find_faces(ours(program, recipe)(photo)))
        after_blur += len(find_faces(blurred))

    cells = ["`hide`", "faces that YuNet finds", str(before), str(after_hide), "–", f"{after_blur} `GaussianBlur`", "0"]
    return print_row(cells, before > 0 and after_hide == 0)


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("photos", type=Path, nargs="*", default=sorted(Path(__file__).parents[2].glob("samples/*.webp")))
    parser.add_argument("--detector", type=Path)
    parser.add_argument("--faces", type=Path, nargs="+")
    arguments = parser.parse_args()

    program = arguments.program.resolve()
    photos = [shrink(read(path), SIDE) for path in arguments.photos]
    print("| filter | measure | before | ours | ImageMagick | OpenCV | goal |")
    print("|---|---|---|---|---|---|---|")
    results = [*colour_rows(program, photos), straighten_row(program, photos), unskew_row(program, photos)]

    if arguments.detector:
        people = [shrink(read(path), 800) for path in arguments.faces or arguments.photos]
        results.append(hide_row(program, arguments.detector, people))
    else:
        print("\n`hide` was not measured: that needs --detector, and photos with faces.")
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
