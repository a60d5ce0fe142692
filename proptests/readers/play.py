"""Plays a GIF or WebP with Pillow. A still picture has one frame.

Prints a line with the width, the height, how often it plays (0: for ever) and the milliseconds of each frame;
then the frames as RGBA.
"""

import sys

from PIL import Image, ImageSequence


def play(path: str) -> None:
    with Image.open(path) as clip:
        plays = clip.info.get("loop", 1)
        # A GIF counts the repetitions after the first time.
        if clip.format == "GIF" and clip.info.get("loop"):
            plays += 1
        frames = [frame.convert("RGBA") for frame in ImageSequence.Iterator(clip)]
        print(*clip.size, plays, *(int(frame.info.get("duration", 0)) for frame in frames), flush=True)
    for frame in frames:
        sys.stdout.buffer.write(frame.tobytes())


play(sys.argv[1])
