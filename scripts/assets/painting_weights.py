#!/usr/bin/env python3
"""Writes crates/media/painting/weights from the ONNX files that its README names, and what onnxruntime makes of a small picture
for the tests. Needs numpy, onnx and onnxruntime.

    scripts/assets/painting_weights.py FOLDER_WITH_ONNX_FILES

Weights become integers. Each output channel has a scale of its own, as large as lets no sum of products leave 32 bits whatever
the picture is; the normalisation that follows takes the scale out again. What a file holds, little-endian, is said in
crates/media/painting/src/weights.rs.
"""

import sys
from pathlib import Path

import numpy as np
import onnx
from onnx import numpy_helper

OUT = Path(__file__).parent.parent.parent / "crates/media/painting/weights"
# The samples of a picture reach this, and so does what a layer hands on.
TOP = 32767
# What a layer hands on has this for 1.
ONE = 512
# Of numbers that are added after a layer, and of what they are multiplied with.
FINE = 1 << 16
# Steps of a style's numbers for 1.
STEPS = 12
# tf.contrib.layers.instance_norm's, in float32.
EPSILON = 9.999999747378752e-06


def tensors(path):
    graph = onnx.load(path).graph
    found = {it.name: numpy_helper.to_array(it).astype(np.float64) for it in graph.initializer}
    for node in graph.node:
        if node.op_type == "Constant":
            found[node.output[0]] = numpy_helper.to_array(node.attribute[0].t).astype(np.float64)
    return found


def convolution(weights, one):
    """Weights as (output, row, column, input) in 16 bits, then what epsilon is in squares of the sums, for each output."""
    weights = weights.transpose(0, 2, 3, 1)
    flat = np.abs(weights).reshape(len(weights), -1)
    # A sum of two neighbours must fit 16 bits too: they meet where a layer reads an enlarged one.
    scale = np.minimum((65_000 - flat.shape[1] / 2) / flat.sum(1), 16_383 / flat.max(1))
    whole = np.rint(weights * scale[:, None, None, None])
    assert np.abs(whole).reshape(len(weights), -1).sum(1).max() * (TOP + 1) < 2**31
    epsilon = np.rint(EPSILON * (scale * one) ** 2)
    return [whole.astype("<i2"), epsilon.astype("<u8")], scale


def styles(folder):
    """26 styles, each with two numbers for each channel of each layer."""
    found = tensors(folder / "style_full.onnx")
    names = [f"contract.{i}" for i in range(3)]
    names += [f"res.{i}.{j}" for i in range(6) for j in range(2)]
    names += [f"expand.{i}" for i in range(3)]
    parts = []
    for name in names:
        parts += convolution(found[f"{name}w"], TOP if name == "contract.0" else ONE)[0]
        for numbers in (found[f"{name}G"], found[f"{name}B"]):
            parts.append(np.rint(numbers * FINE).astype("<i4"))
    write("styles.bin", parts)


def any_style(folder):
    """A style by 100 numbers: each channel's deviation and mean are sums of them with weights of their own."""
    found = tensors(folder / "any_full.onnx")
    names = [f"contract_conv{i}" for i in (1, 2, 3)]
    names += [f"residual_residual{i}_conv{j}" for i in range(1, 6) for j in (1, 2)]
    names += [f"expand_conv{i}_conv" for i in (1, 2, 3)]
    parts = []
    for name in names:
        one = TOP if name == "contract_conv1" else ONE
        (weights, epsilon), scale = convolution(found[f"{name}w"], one)
        if f"{name}b" in found:
            # Not normalised: what takes the scale out again, and the bias, in 2**32 parts.
            times = np.rint(ONE * 2.0**32 / (scale * one))
            assert times.max() < 2**30
            parts += [weights, times.astype("<i4"), np.rint(found[f"{name}b"] * ONE * 2.0**32 + 2**31).astype("<i8")]
            continue
        parts += [weights, epsilon]
        for kind in ("g", "be"):
            rows = found[f"{name}{kind}w"].reshape(len(weights), 100) / STEPS
            parts += [np.rint(numbers * FINE).astype("<i4") for numbers in (rows, found[f"{name}{kind}b"])]
    write("any.bin", parts)


def graph(folder, name, to, kind):
    """A network as a list of steps, each with the steps that it reads: crates/media/painting/src/graph.rs runs it."""
    model = onnx.load(folder / name).graph
    found = {it.name: numpy_helper.to_array(it) for it in model.initializer}
    # Tensors are (row, column, channel) there, so what only changes the shape is left out.
    place, parts, count = {model.input[0].name: 0}, [], 0
    codes = {"Relu": 2, "HardSwish": 3, "Sigmoid": 4, "Add": 5, "Mul": 6, "AveragePool": 7, "GlobalAveragePool": 7, "Resize": 8}
    for node in model.node:
        reads = [place[it] for it in node.input if it in place]
        if node.op_type in ("Transpose", "Reshape", "Identity"):
            place[node.output[0]] = reads[0]
            continue
        set_ = {it.name: onnx.helper.get_attribute_value(it) for it in node.attribute}
        count += 1
        place[node.output[0]] = count
        if node.op_type == "Clip":
            assert [float(found[it].item()) for it in node.input[1:]] == [0, 6]
            parts.append(np.array([9, *reads], "<u2"))
        elif node.op_type in ("Conv", "ConvTranspose"):
            weights, bias = (found[it] for it in node.input[1:])
            turned = node.op_type == "ConvTranspose"
            if turned:
                # (input, output, row, column); each pixel gives its own four.
                weights = weights.transpose(1, 0, 2, 3)
            outputs, inputs, side, _ = weights.shape
            alone = set_.get("group", 1) > 1
            assert not alone or (inputs == 1 and set_["group"] == outputs)
            pads = set_.get("pads", [0] * 4)
            assert pads[0] == pads[1] and pads[2] == pads[3] and set_["strides"][0] == set_["strides"][1]
            most = np.iinfo(kind).max
            scale = (np.abs(weights).reshape(outputs, -1).max(1) / most).astype(np.float32)
            whole = np.rint(weights / np.where(scale > 0, scale, 1)[:, None, None, None])
            code = 1 if turned else 0
            header = [code, reads[0], outputs, inputs, side, set_["strides"][0], pads[0], pads[2], int(alone)]
            parts += [np.array(header, "<u2"), scale.astype("<f4"), bias.astype("<f4")]
            # By row, column, input, output: outputs are worked on side by side.
            parts.append(whole.transpose(2, 3, 1, 0).astype(kind))
        else:
            parts.append(np.array([codes[node.op_type], *reads], "<u2"))
    write(to, parts)


def picture(width, height):
    """As in crates/media/painting/tests/reference.rs."""
    y, x = np.mgrid[0:height, 0:width]
    disc = ((x - 20) ** 2 + (y - 25) ** 2 < 200) * 120
    return np.stack([x * 4, y * 5, disc + (x ^ y) % 100], 2).astype(np.float32) / 255


LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"


def references(folder):
    """What the networks make of it in floats: pictures of three styles and of its own one, its description, and who is in it."""
    import onnxruntime

    def run(name, **feeds):
        return onnxruntime.InferenceSession(str(folder / name)).run(None, feeds)[0]

    image = picture(61, 45)
    rows = image.transpose(2, 0, 1)[None]
    square = image[np.arange(256) * 45 // 256][:, np.arange(256) * 61 // 256][None]
    numbers = run("style_predict_f32.onnx", style_image=square)
    steps = np.clip(np.rint(numbers * STEPS), -32, 31)
    (OUT / "../tests/description.txt").write_text("".join(LETTERS[int(it) + 32] for it in steps.ravel()))
    made = [
        run("style_full.onnx", image=rows, style=np.eye(26, dtype=np.float32)[style : style + 1]) for style in (19, 15, 12)
    ]
    made.append(run("any_full.onnx", image=rows, style=(steps / STEPS).astype(np.float32)))
    parts = [np.rint(it[0, :, :45, :61].transpose(1, 2, 0) * 255).astype(np.uint8) for it in made]
    # Eileen Collins, a photo by NASA that is in the public domain.
    astronaut = np.frombuffer((OUT / "../tests/astronaut.rgb").read_bytes(), np.uint8).reshape(64, 64, 3)
    astronaut = astronaut.repeat(4, 0).repeat(4, 1)[None].astype(np.float32) / 255
    mask = run("selfie_fixed.onnx", input_1=astronaut)
    parts.append(np.rint(mask[0, ::16, ::16, 0] * 255).astype(np.uint8))
    write("../tests/reference.bin", parts)


def write(name, parts):
    data = b"".join(part.tobytes() for part in parts)
    (OUT / name).write_bytes(data)
    print(f"{name}: {len(data):,} bytes")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    styles(Path(sys.argv[1]))
    any_style(Path(sys.argv[1]))
    graph(Path(sys.argv[1]), "style_predict_f32.onnx", "describe.bin", "<i1")
    graph(Path(sys.argv[1]), "selfie_fixed.onnx", "person.bin", "<i2")
    references(Path(sys.argv[1]))
