"""Checks scripts/assets/convert_spleeter.py against Spleeter's own network, with made-up weights.

    spleeter_conversion.py CALOTYPE-LAB

Spleeter's code builds its network for four stems and saves random weights as a checkpoint. TensorFlow takes some noise apart with it,
and so does calotype-lab with the converted checkpoint. The stems must be the same.
Needs ffmpeg, and Python 3.11 or older with: pip install tensorflow==2.12.1 onnx==1.16.2 pandas==1.5.3 && pip install --no-deps spleeter==2.4.2
"""

import json
import pathlib
import subprocess
import sys
import tempfile

import numpy as np
import spleeter
import tensorflow.compat.v1 as tf
from spleeter.model.functions.unet import unet

CONVERTER = pathlib.Path(__file__).parent / "../assets/convert_spleeter.py"
WINDOW, HOP, SPECTRA, BINS = 4096, 1024, 512, 1024
LEAD, FRAMES = WINDOW - HOP, 200 * HOP
HANN = 0.5 - 0.5 * np.cos(2 * np.pi * np.arange(WINDOW) / WINDOW)
RANDOM = np.random.default_rng(1)


def noise() -> np.ndarray:
    """Frames × channels, below 10 kHz, at the level that calotype-lab gives to networks."""
    spectrum = np.fft.rfft(RANDOM.normal(size=(FRAMES, 2)), axis=0)
    spectrum[FRAMES * 10_000 // 44_100 :] = 0
    sound = np.fft.irfft(spectrum, axis=0)
    return sound * 0.14 / np.sqrt((sound**2).mean())


def made_up(name: str, shape: list[int]) -> np.ndarray:
    if "kernel" in name:
        return RANDOM.normal(size=shape) / np.sqrt(np.prod(shape[:2]) * max(shape[2:]))
    return RANDOM.uniform(0.5, 1.5, shape) if "gamma" in name or "variance" in name else RANDOM.normal(0, 0.2, shape)


def by_spleeter(sound: np.ndarray, checkpoint: pathlib.Path) -> dict[str, np.ndarray]:
    """Saves a checkpoint, and returns the stems that its weights make of the sound."""
    padded = np.pad(sound, ((LEAD, SPECTRA * HOP - FRAMES), (0, 0)))
    spectra = np.fft.rfft(np.lib.stride_tricks.sliding_window_view(padded, WINDOW, axis=0)[::HOP] * HANN).transpose(0, 2, 1)[:, :BINS]
    settings = json.loads((pathlib.Path(spleeter.__file__).parent / "resources/4stems.json").read_text())
    with tf.Graph().as_default(), tf.Session() as session:
        magnitudes = tf.placeholder(tf.float32, [1, SPECTRA, BINS, 2])
        outputs = unet(magnitudes, settings["instrument_list"], settings["model"]["params"])
        session.run([it.initializer for it in tf.global_variables()], {it.initializer.inputs[1]: made_up(it.name, it.shape.as_list()) for it in tf.global_variables()})
        tf.train.Saver().save(session, str(checkpoint / "model"), write_meta_graph=False)
        estimates = session.run(outputs, {magnitudes: np.abs(spectra)[None]})
    powers = {name.removesuffix("_spectrogram"): it[0] ** settings["separation_exponent"] for name, it in estimates.items()}
    stems = {}
    for name, power in powers.items():
        stem = np.zeros_like(padded)
        for number, window in enumerate(np.fft.irfft(spectra * power / (sum(powers.values()) + 1e-20), WINDOW, axis=1)):
            stem[number * HOP :][:WINDOW] += window * HANN[:, None] / 1.5
        stems[name] = stem[LEAD:][:FRAMES]
    return stems


def main(program: str, folder: pathlib.Path) -> None:
    sound = noise()
    expected = by_spleeter(sound, folder)
    subprocess.run([sys.executable, CONVERTER, folder, folder / "models"], check=True)
    raw = ["-f", "f64le", "-ac", "2", "-ar", "44100"]
    subprocess.run(["ffmpeg", "-v", "error", *raw, "-i", "-", folder / "noise.wav"], input=sound.tobytes(), check=True)
    subprocess.run([program, "separate", folder / "noise.wav", "-o", folder, "--models", folder / "models"], check=True)
    for name, stem in expected.items():
        samples = subprocess.check_output(["ffmpeg", "-v", "error", "-i", folder / f"{name}.flac", *raw, "-"])
        decibels = 10 * np.log10((stem**2).sum() / ((np.frombuffer(samples).reshape(-1, 2) - stem) ** 2).sum())
        print(f"{name}: the difference from Spleeter is {decibels:.0f} dB below the stem")
        if decibels < 45:
            sys.exit("that is more than rounding")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(sys.argv[1], pathlib.Path(temporary))
