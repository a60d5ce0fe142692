"""Converts Spleeter's weights for four stems to a network for `calotype-lab separate --models` (docs/lab/sound.md).

    convert_spleeter.py CHECKPOINT-FOLDER MODELS-FOLDER

CHECKPOINT-FOLDER is Spleeter's 4stems.tar.gz, unpacked. Writes MODELS-FOLDER/stems.onnx. Needs: pip install tensorflow onnx

Spleeter has one U-Net for each stem (Jansson et al. 2017), whose layers are numbered through all four. Each estimates its stem's
magnitudes; a stem's share is in proportion to the square of that.
"""

import pathlib
import sys
from collections import Counter

import numpy as np
import onnx
import tensorflow as tf
from onnx import helper, numpy_helper

STEMS = ["vocals", "drums", "bass", "other"]
SHAPE = [1, 2, 512, 1024]
DEPTH = 6
# TensorFlow's "same" padding for a kernel of 5 and a stride of 2: one before, two after.
HALVING = {"kernel_shape": [5, 5], "strides": [2, 2], "pads": [1, 1, 2, 2]}
# That of Keras, which differs from that of ONNX.
NORM_EPSILON = 1e-3


class Graph:
    """The nodes and weights of an ONNX graph, taken from a checkpoint in the order in which Keras numbered its layers."""

    def __init__(self, folder: str) -> None:
        self.checkpoint = tf.train.load_checkpoint(folder)
        self.layer_counts: Counter[str] = Counter()
        self.nodes: list[onnx.NodeProto] = []
        self.weights: list[onnx.TensorProto] = []

    def node(self, operator: str, inputs: list[str], output: str = "", **attributes: object) -> str:
        output = output or f"value{len(self.nodes)}"
        node = helper.make_node(operator, inputs, [output])
        node.attribute.extend(helper.make_attribute(name, value) for name, value in attributes.items())
        self.nodes.append(node)
        return output

    def next_layer(self, kind: str, parts: list[str]) -> list[str]:
        """Adds the weights of the next layer of this kind, and returns their names."""
        number = self.layer_counts[kind]
        self.layer_counts[kind] += 1
        names = [f"{kind}_{number}/{part}" if number else f"{kind}/{part}" for part in parts]
        for name in names:
            if not self.checkpoint.has_tensor(name):
                sys.exit(f"these are not Spleeter's weights for four stems: {name} is missing")
            values = self.checkpoint.get_tensor(name)
            # A kernel has its rows and columns first in TensorFlow, and last in ONNX.
            values = values.transpose(3, 2, 0, 1) if values.ndim == 4 else values
            self.weights.append(numpy_helper.from_array(np.ascontiguousarray(values), name))
        return names

    def convolution(self, operator: str, source: str, shape: dict[str, list[int]]) -> str:
        kind = "conv2d" if operator == "Conv" else "conv2d_transpose"
        return self.node(operator, [source, *self.next_layer(kind, ["kernel", "bias"])], "", **shape)

    def norm(self, source: str) -> str:
        weights = self.next_layer("batch_normalization", ["gamma", "beta", "moving_mean", "moving_variance"])
        return self.node("BatchNormalization", [source, *weights], epsilon=NORM_EPSILON)

    def u_net(self, source: str, stem: str) -> None:
        """Adds the network of one stem, with the output `stem`."""
        levels = [self.convolution("Conv", source, HALVING)]
        for _ in range(DEPTH - 1):
            levels.append(self.convolution("Conv", self.node("Elu", [self.norm(levels[-1])]), HALVING))
        # Spleeter normalises the deepest level too, and does not use the result.
        self.layer_counts["batch_normalization"] += 1
        value = levels.pop()
        for _ in range(DEPTH):
            value = self.norm(self.node("Elu", [self.convolution("ConvTranspose", value, HALVING)]))
            if levels:
                value = self.node("Concat", [levels.pop(), value], axis=1)
        last = self.convolution("Conv", value, {"kernel_shape": [4, 4], "dilations": [2, 2], "pads": [3, 3, 3, 3]})
        mask = self.node("Sigmoid", [last])
        self.node("Mul", [mask, mask], stem)


def convert(checkpoint: str, models: pathlib.Path) -> pathlib.Path:
    graph = Graph(checkpoint)
    for stem in STEMS:
        graph.u_net("magnitudes", stem)
    if graph.checkpoint.has_tensor(f"conv2d_{graph.layer_counts['conv2d']}/kernel"):
        sys.exit("these weights are for more than four stems")
    source, *outputs = (helper.make_tensor_value_info(name, onnx.TensorProto.FLOAT, SHAPE) for name in ["magnitudes", *STEMS])
    whole = helper.make_graph(graph.nodes, "spleeter-4stems", [source], outputs, graph.weights)
    model = helper.make_model(whole, opset_imports=[helper.make_opsetid("", 13)], ir_version=8)
    onnx.checker.check_model(model)
    models.mkdir(parents=True, exist_ok=True)
    onnx.save(model, models / "stems.onnx")
    return models / "stems.onnx"


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    if not any(pathlib.Path(sys.argv[1]).glob("*.index")):
        sys.exit(f"there is no checkpoint (model.index) in {sys.argv[1]}; unpack Spleeter's 4stems.tar.gz there")
    print(f"wrote {convert(sys.argv[1], pathlib.Path(sys.argv[2]))}")
