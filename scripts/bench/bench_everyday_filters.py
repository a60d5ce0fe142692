"""Times the everyday filters beside ImageMagick and libvips, from JPEG to JPEG at 24 megapixels, and prints a Markdown table.

    bench_everyday_filters.py PROGRAM [ROUNDS]

The programs run in turn, and the best run of each counts. Needs Linux, `convert` and `vips`.
"""

import contextlib
import ctypes
import os
import re
import resource
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PHOTO = Path(__file__).resolve().parents[2] / "samples/lake-sherburne.webp"
MAGICK = "convert in.jpg {} -quality 92 other.jpg"
VIPS = "vips similarity in.jpg other.jpg[Q=92] {}"
CASES = [
    ("enhance", MAGICK, "-normalize", 0.5),
    ("balance", MAGICK, "-channel RGB -auto-level", 0.5),
    ("exposure:1", MAGICK, "-evaluate multiply 1.37", 0.5),
    ("unfade", MAGICK, "-channel RGB -contrast-stretch 0.2%", 0.5),
    ("straighten:3", VIPS, "--angle 3 --interpolate bicubic", 1),
]
PR_SET_CHILD_SUBREAPER = 36


def processor_seconds() -> float:
    """Waits for all children, and returns the time that they have used so far."""
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()

    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run_timed(command: list[str]) -> tuple[float, float]:
    """Returns the seconds on the clock and on the processors."""
    used, begun = processor_seconds(), time.monotonic()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return time.monotonic() - begun, processor_seconds() - used


def memory_of(pid: int) -> int:
    """The bytes that a process and its children use now. Shared pages count once."""
    try:
        own = re.findall(r"^Pss: +(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.MULTILINE)
        children = " ".join(path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/children"))
    except OSError:
        return 0
    return 1024 * sum(map(int, own)) + sum(memory_of(int(child)) for child in children.split())


def peak_megabytes(command: list[str]) -> float:
    peak = 0
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        while process.poll() is None:
            peak = max(peak, memory_of(process.pid))
            time.sleep(0.005)
    return peak / 1e6


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    program = str(Path(sys.argv[1]).resolve())
    rounds = int(sys.argv[2]) if len(sys.argv) == 3 else 5

    # Our decoder is a process of its own. Its time must count even if it ends after its parent.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)

    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        # The photo is repeated, since an enlarged one would lack the detail that takes a JPEG's time.
        subprocess.run(["convert", "-size", "6000x4000", f"tile:{PHOTO}", "-quality", "92", "in.jpg"], check=True)

        print("| filter | beside | our processor time | theirs | ratio | by the clock | goal | our memory |")
        print("|---|---|---|---|---|---|---|---|")
        for recipe, template, options, goal in CASES:
            ours = [program, "apply", "in.jpg", "out.jpg", recipe, "--force"]
            other = template.format(options).split()
            runs = [run_timed(ours) + run_timed(other) for _ in range(rounds)]
            clock, used, other_clock, other_used = map(min, zip(*runs, strict=True))

            times = f"{used:.2f} s | {other_used:.2f} s | {used / other_used:.2f} × | {clock / other_clock:.2f} ×"
            print(f"| `{recipe}` | `{other[0]} {options}` | {times} | ≤ {goal} × | {peak_megabytes(ours):.0f} MB |", flush=True)


if __name__ == "__main__":
    main()
