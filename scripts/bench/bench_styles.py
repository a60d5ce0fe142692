"""Called by scripts/bench/bench_styles.sh with the folder of the built programs, that of the ONNX files, and rounds."""

import json
import resource
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np
import onnxruntime
from PIL import Image

WIDTH, HEIGHT, STYLE = 768, 512, 19


def landscape(width, height):
    """Soft shapes with noise: something for every layer to do."""
    y, x = np.mgrid[0:height, 0:width].astype(np.float32)
    waves = [np.sin(x / (31 + 17 * i) + np.cos(y / (23 + 9 * i)) * 3) * 90 + 128 for i in range(3)]
    noise = np.random.default_rng(1).normal(0, 12, (height, width, 3))
    return np.clip(np.stack(waves, 2) + noise, 0, 255).astype(np.uint8)


def processor_time(work):
    """Of this process: others on the machine do not count."""
    before = resource.getrusage(resource.RUSAGE_SELF)
    work()
    after = resource.getrusage(resource.RUSAGE_SELF)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def onnx(models, name, feeds):
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = options.inter_op_num_threads = 1
    options.log_severity_level = 3
    session = onnxruntime.InferenceSession(str(models / name), options)
    return lambda: session.run(None, feeds)


def main(programs, models, rounds):
    picture = landscape(WIDTH, HEIGHT)
    image = picture.transpose(2, 0, 1)[None].astype(np.float32) / 255
    choice = np.eye(26, dtype=np.float32)[STYLE : STYLE + 1]
    whole = onnx(models, "style_full.onnx", {"image": image, "style": choice})
    numbers = whole()[1]
    fixed = onnx(models, "style_fixed.onnx", {"image": image, "affine": numbers})
    fixed()
    times = {"calotype": [], "onnxruntime": [], "onnxruntime, its numbers given": []}
    for _ in range(rounds):
        command = [programs / "examples/bench_styles", "starry", str(WIDTH), str(HEIGHT), "1"]
        done = subprocess.run(command, input=picture.tobytes(), capture_output=True, check=True)
        times["calotype"].append(float(done.stderr.split()[0]))
        times["onnxruntime"].append(processor_time(whole))
        times["onnxruntime, its numbers given"].append(processor_time(fixed))
    ours = np.median(times["calotype"])
    print(f"{WIDTH}x{HEIGHT}, one thread, medians of {rounds} rounds, seconds of processor time")
    for name, found in times.items():
        print(f"  {name:32} {np.median(found):.3f}   calotype takes {ours / np.median(found):.2f} x")
    with tempfile.TemporaryDirectory() as folder:
        source = Path(folder, "large.png")
        Image.fromarray(landscape(6000, 4000)).save(source, compress_level=1)
        command = [programs / "calotype", "apply", source, Path(folder, "out.jpg"), "style:starry", "--threads", "2", "--force", "--json"]
        told = json.loads(subprocess.run(command, capture_output=True, check=True).stdout)
        print("24 megapixels by apply, two threads:", json.dumps(told))


main(Path(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3]))
