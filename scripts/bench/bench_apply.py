"""Times `calotype apply` beside libvips and OpenCV on the same files, in turn, and prints a Markdown table.

Arguments: the program, an empty folder, rounds. libvips takes part where `vips` is installed (apt-get install libvips-tools), OpenCV
where the Python of the variable PYTHON has it. The best run of each counts, as other load on the machine only ever makes a run slower.

Each time covers the whole process. `vipsthumbnail` shrinks a picture while it decodes it, which `resize` must not do, as that would
change its result. To measure memory, read `Pss` from /proc/PID/smaps_rollup every 5 ms for `apply` and for its decoder process, and
take the largest sum.
"""

import os
import struct
import subprocess
import sys
import time

program, folder, rounds = sys.argv[1], sys.argv[2], int(sys.argv[3])
python = os.environ.get("PYTHON", sys.executable)
QUIET = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
WIDTH, HEIGHT = 1500, 1000
OPENCV = "import cv2, sys; picture = cv2.imread('big.jpg'); cv2.imwrite('cv.jpg', {}, [cv2.IMWRITE_JPEG_QUALITY, 92])"


def works(*command):
    """Says whether a command can be run here."""
    try:
        return subprocess.run(command, check=False, **QUIET).returncode == 0
    except FileNotFoundError:
        return False


def best_ms(commands):
    """Runs the commands in turn. Returns the shortest time of each, in milliseconds."""
    best = [float("inf")] * len(commands)
    for _ in range(rounds):
        for place, command in enumerate(commands):
            begun = time.monotonic()
            subprocess.run(command, check=True, **QUIET)
            best[place] = min(best[place], (time.monotonic() - begun) * 1000)
    return best


os.chdir(folder)
# Soft noise, which a JPEG of this size needs 7 MB for, like a photo.
samples = WIDTH * HEIGHT * 3
header = struct.pack("<IHHIIiiHHIIiiII", 54 + samples, 0, 0, 54, 40, WIDTH, HEIGHT, 1, 24, 0, samples, 0, 0, 0, 0)
with open("noise.bmp", "wb") as file:
    file.write(b"BM" + header + os.urandom(samples))
for name, recipe in [("big.jpg", "blur:1+resize:6000"), ("big.png", "blur:1+resize:6000"), ("small.png", "resize:64")]:
    subprocess.run([program, "apply", "noise.bmp", name, recipe, "--force"], check=True, **QUIET)

ROWS = [
    ("JPEG → grayscale → JPEG", "big.jpg", "out.jpg", "grayscale", ["vips", "colourspace", "big.jpg", "v.jpg[Q=92]", "b-w"],
     "cv2.cvtColor(picture, cv2.COLOR_BGR2GRAY)", "≤ 0.6 ×"),
    ("the same with `blur:2`", "big.jpg", "out.jpg", "blur:2", ["vips", "gaussblur", "big.jpg", "v.jpg[Q=92]", "2"],
     "cv2.GaussianBlur(picture, (0, 0), 2)", "≤ 0.6 ×"),
    ("the same with `resize:1024`; `vipsthumbnail` shrinks while it decodes", "big.jpg", "out.jpg", "resize:1024",
     ["vipsthumbnail", "big.jpg", "-s", "1024", "-o", "v.jpg[Q=92]"], None, "≤ 0.6 ×"),
    ("PNG → sepia → PNG; `vips copy`", "big.png", "out.png", "sepia", ["vips", "copy", "big.png", "v.png"], None, "≤ 0.8 ×"),
    ("a picture of 64×43", "small.png", "out.png", "grayscale", ["vips", "colourspace", "small.png", "v.png", "b-w"], None,
     "≤ 30 ms"),
]
has_vips, has_opencv = works("vips", "--version"), works(python, "-c", "import cv2")
print("| `apply`, 24 megapixels | ours | libvips | OpenCV | beside the better | goal |")
print("|---|---|---|---|---|---|")
for title, source, out, recipe, vips, opencv, goal in ROWS:
    commands = [[program, "apply", source, out, recipe, "--force"]]
    commands += [vips] if has_vips else []
    commands += [[python, "-c", OPENCV.format(opencv)]] if has_opencv and opencv else []
    ours, *others = best_ms(commands)
    shown = [f"{ms:.0f} ms" for ms in others]
    shown = ([] if has_vips else ["–"]) + shown + ["–"] * 2
    ratio = f"{ours / min(others):.2f} ×" if others else "–"
    print(f"| {title} | {ours:.0f} ms | {shown[0]} | {shown[1]} | {ratio} | {goal} |", flush=True)
