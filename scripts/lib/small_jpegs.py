"""Writes JPEGs of 400×300 pixels and about 19 kB, each with pixels of its own: python3 small_jpegs.py FOLDER [HOW_MANY [WIDTH HEIGHT]].

The pictures are noise. Their Huffman codes are few, so that a file is put together from ready strings of bits.
"""

import pathlib
import random
import sys

WIDTH, HEIGHT = map(int, sys.argv[3:5]) if __name__ == "__main__" and len(sys.argv) > 4 else (400, 300)
# Code: number of zeros before the coefficient, its number of bits.
AC = {"0": (0, 2), "10": (1, 1), "110": (0, 0), "1110": (0, 3)}
DC = {"0": 2, "10": 3}
END_OF_BLOCK = "110"
COEFFICIENTS = 10  # of each block


def segment(marker, body):
    return bytes([0xFF, marker]) + (len(body) + 2).to_bytes(2, "big") + bytes(body)


def table(kind, codes):
    lengths = [sum(len(code) == bits for code in codes) for bits in range(1, 17)]
    symbols = [zeros << 4 | bits for zeros, bits in (v if isinstance(v, tuple) else (0, v) for v in codes.values())]
    return segment(0xC4, [kind, *lengths, *symbols])


HEAD = (
    b"\xff\xd8"
    + segment(0xDB, [0] + [10] * 64)
    # Colours at half the size, so six blocks are 16×16 pixels.
    + segment(0xC0, [8, *HEIGHT.to_bytes(2, "big"), *WIDTH.to_bytes(2, "big"), 3, 1, 0x22, 0, 2, 0x11, 0, 3, 0x11, 0])
    + table(0x00, DC)
    + table(0x10, AC)
    + segment(0xDA, [3, 1, 0, 2, 0, 3, 0, 0, 63, 0])
)


def block(chance):
    def number(code, bits):
        return code + "".join(chance.choice("01") for _ in range(bits))

    code = chance.choice(list(DC))
    text = number(code, DC[code])
    for _ in range(COEFFICIENTS):
        code = chance.choice([code for code in AC if code != END_OF_BLOCK])
        text += number(code, AC[code][1])
    return text + END_OF_BLOCK


def write(folder, count, seed=1):
    chance = random.Random(seed)
    squares = ["".join(block(chance) for _ in range(6)) for _ in range(2000)]
    in_picture = -(-WIDTH // 16) * -(-HEIGHT // 16)
    folder = pathlib.Path(folder)
    folder.mkdir(parents=True)
    for number in range(count):
        bits = "".join(chance.choices(squares, k=in_picture))
        bits += "1" * (-len(bits) % 8)
        body = int(bits, 2).to_bytes(len(bits) // 8, "big").replace(b"\xff", b"\xff\x00")
        (folder / f"picture-{number:05}.jpg").write_bytes(HEAD + body + b"\xff\xd9")


if __name__ == "__main__":
    write(sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 5000)
