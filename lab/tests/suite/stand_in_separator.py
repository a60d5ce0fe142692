"""Stands in for a program that separates songs, for the tests in separators.rs.

    stand_in_separator.py BEHAVIOUR BLOCK.wav FOLDER

Its stems are made of the block's channels, so a test can compute them from the song.
"""

import sys
import wave
from array import array
from pathlib import Path


def stereo(left: array, right: array) -> bytes:
    samples = left + right
    samples[0::2] = left
    samples[1::2] = right
    return samples.tobytes()


def write_wav(path: Path, frames: bytes) -> None:
    with wave.open(str(path), "wb") as file:
        file.setnchannels(2)
        file.setsampwidth(2)
        file.setframerate(44_100)
        file.writeframes(frames)


def main(behaviour: str, block: Path, output: Path) -> None:
    with wave.open(str(block)) as file:
        frames = file.readframes(file.getnframes())

    samples = array("h", frames)
    left, right = samples[0::2], samples[1::2]
    nothing = array("h", bytes(2 * len(left)))
    silence = bytes(len(frames))
    stems = {"vocals": stereo(left, nothing), "drums": stereo(nothing, right), "bass": stereo(right, left), "other": silence}

    # Demucs writes into such a subfolder.
    folder = output / "model" / block.stem
    folder.mkdir(parents=True)

    if behaviour == "undecided":
        # A block that begins with a positive sample is all vocals, and any other is all drums.
        stems = dict.fromkeys(stems, silence)
        stems["vocals" if left[0] > 0 else "drums"] = frames
    elif behaviour == "missing":
        del stems["drums"]
        print("this model knows no drums", file=sys.stderr)
    elif behaviour == "short":
        stems["bass"] = frames[: len(frames) // 2]
    elif behaviour == "long":
        stems["bass"] = frames * 5
    elif behaviour == "silent":
        stems = dict.fromkeys(stems, silence)
    elif behaviour == "twice":
        write_wav(output / "other.wav", frames)
    elif behaviour == "garbage":
        del stems["vocals"]
        (folder / "vocals.wav").write_text("no sound")
    elif behaviour == "crash":
        sys.exit("out of memory")

    for name, stem in stems.items():
        write_wav(folder / f"{name}.wav", stem)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3]))
