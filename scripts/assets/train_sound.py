"""Trains the network that parts drums, bass and the rest (docs/lab/sound.md): train_sound.py FOLDER SONGS MINUTES SOUNDFONT…

It needs fluidsynth, NumPy, SciPy, soundfile, PyTorch and onnx. Songs are made by scripts/lib/songs.py and sound by the soundfonts in turn. Of each part the
energy in bands is kept in FOLDER; each step mixes parts of different songs, louder, softer or brighter. Training goes on from FOLDER/rest.onnx, or else from the network in
crates/lab/sound/models, and writes FOLDER/rest.onnx. MINUTES is for learning alone; 0 measures what is there.
"""

import pathlib
import sys
import time

import numpy as np
import onnx
import scipy.fft
import soundfile
import torch
from onnx import TensorProto, helper, numpy_helper

ROOT = pathlib.Path(__file__).parent.parent
sys.path.insert(0, str(ROOT / "lib"))
import songs  # noqa: E402

WINDOW, HOP, SECONDS, FRAMES = 4096, 1024, 12, 512
# What a step learns from: so many pieces of so many spectra.
CLIPS, CLIP = 16, 128
PARTS = ["drums", "bass", "other"]
# As in crates/lab/sound/src/separate/bands.rs.
EDGES = np.array([int(edge) for edge in (ROOT / "../crates/lab/sound/src/separate/bands.rs").read_text().split("= [")[1].split("]")[0].replace(",", " ").split()])
BANDS = len(EDGES) - 1
SIZES = torch.from_numpy(np.diff(EDGES)).float()


def energies(sound):
    """Both channels together: frames × bands."""
    window = (0.5 - 0.5 * np.cos(2 * np.pi * np.arange(WINDOW) / WINDOW)).astype(np.float32)
    pieces = np.lib.stride_tricks.sliding_window_view(sound, WINDOW, axis=0)[::HOP][:FRAMES]
    power = (np.abs(scipy.fft.rfft(pieces * window, axis=2)) ** 2).sum(1)
    return np.add.reduceat(power, EDGES[:-1], axis=1)


def prepare(folder, seed, soundfont):
    """A song's parts, each equally loud on the whole: parts × frames × bands."""
    kept = folder / f"{seed}.npy"
    if not kept.exists():
        where = songs.render(folder / "song", seed, SECONDS, soundfont, sung=False)
        parts = np.zeros((len(PARTS), SECONDS * 44100, 2), np.float32)
        for part, name in zip(parts, PARTS):
            sound = soundfile.read(where / f"{name}.wav", dtype="float32")[0][: len(part)]
            part[: len(sound)] = sound * 0.07 / (np.sqrt((sound**2).mean()) + 1e-4)
        np.save(kept, np.stack([energies(part) for part in parts]).astype(np.float32))
    return torch.from_numpy(np.load(kept))


class Network(torch.nn.Module):
    """Looks at 57 spectra around each: what a band gets depends on 1.4 s of sound."""

    def __init__(self):
        super().__init__()
        self.first = torch.nn.Conv1d(BANDS, 128, 3, padding=1)
        self.middle = torch.nn.ModuleList(torch.nn.Conv1d(128, 128, 3, dilation=far, padding=far) for far in (1, 2, 4, 8, 12))
        self.wide = torch.nn.Conv1d(128 + BANDS, 192, 1)
        self.last = torch.nn.Conv1d(192, len(PARTS) * BANDS, 1)

    def forward(self, loud):
        seen = torch.relu(self.first(loud))
        for layer in self.middle:
            seen = seen + torch.relu(layer(seen))
        seen = torch.relu(self.wide(torch.cat([seen, loud], 1)))
        return self.last(seen).unflatten(1, (len(PARTS), BANDS)).softmax(1)

    def layers(self):
        return {name: it for name, it in self.named_modules() if isinstance(it, torch.nn.Conv1d)}


def loudness(energy):
    """As in crates/lab/sound/src/separate/bands.rs; clips × bands × frames."""
    return torch.log10(torch.sqrt(energy * 2 * SIZES[:, None]) / 1024 + 1e-4)


def mixed(data, dice):
    """Parts of any songs from any time on, each with a loudness and brightness of its own: clips × parts × bands × frames."""
    clips = []
    place = torch.linspace(-1, 1, BANDS)
    together = torch.randn(CLIPS, generator=dice) * 5
    for clip in range(CLIPS):
        same = torch.rand(1, generator=dice) < 0.4
        chosen = torch.randint(len(data), (1 if same else 3,), generator=dice).expand(3)
        start = torch.randint(FRAMES - CLIP, (1 if same else 3,), generator=dice).expand(3)
        parts = torch.stack([data[chosen[at], at, start[at] : start[at] + CLIP] for at in range(3)])
        decibels = together[clip] + torch.randn(3, 1, 1, generator=dice) * 4
        bright = torch.randn(3, 1, 1, generator=dice) * 3 * place + torch.randn(3, 1, 1, generator=dice) * 2 * torch.cos(place * 5)
        clips.append(parts * 10 ** ((decibels + bright) / 10))
    return torch.stack(clips).transpose(2, 3)


def loss(shares, parts):
    """What is wrong in each part, in decibels of it. Of parts that have nothing to do with each other, mix·share − part has this energy."""
    mix = parts.sum(1, keepdim=True)
    wrong = (shares**2 * mix + (1 - 2 * shares) * parts).sum((2, 3))
    floor = mix.sum((2, 3)) * 1e-3 + 1e-3
    return 10 * torch.log10((wrong + floor) / (parts.sum((2, 3)) + floor)).mean()


def export(network, path):
    """Writes an ONNX file with weights in 8 bits, each row with a scale of its own."""
    nodes, weights = [], []

    def layer(name, source, after):
        it = network.layers()[name]
        weight = it.weight.detach().numpy()
        scale = np.abs(weight).max((1, 2)) / 127 + 1e-12
        values = {
            "small": np.round(weight / scale[:, None, None]).astype(np.int8),
            "scale": scale.astype(np.float32),
            "zero": np.zeros(len(scale), np.int8),
            "bias": it.bias.detach().numpy(),
        }
        weights.extend(numpy_helper.from_array(np.ascontiguousarray(value), f"{name}.{what}") for what, value in values.items())
        small = [f"{name}.{what}" for what in ("small", "scale", "zero")]
        nodes.append(helper.make_node("DequantizeLinear", small, [f"{name}.weight"], axis=0))
        shape = {"kernel_shape": it.kernel_size, "dilations": it.dilation, "pads": it.padding * 2, "strides": it.stride}
        nodes.append(helper.make_node("Conv", [source, f"{name}.weight", f"{name}.bias"], [name], **shape))
        nodes.append(helper.make_node("Relu", [name], [after]))

    layer("first", "loudness", "seen0")
    for at in range(len(network.middle)):
        layer(f"middle.{at}", f"seen{at}", f"new{at}")
        nodes.append(helper.make_node("Add", [f"seen{at}", f"new{at}"], [f"seen{at + 1}"]))
    nodes.append(helper.make_node("Concat", [f"seen{len(network.middle)}", "loudness"], ["both"], axis=1))
    layer("wide", "both", "wider")
    layer("last", "wider", "unused")
    nodes.pop()
    weights.append(numpy_helper.from_array(np.array([1, len(PARTS), BANDS, -1], np.int64), "shape"))
    nodes.append(helper.make_node("Reshape", ["last", "shape"], ["parts"]))
    nodes.append(helper.make_node("Softmax", ["parts"], ["shares"], axis=1))

    def value(name, shape):
        return helper.make_tensor_value_info(name, TensorProto.FLOAT, shape)

    graph = helper.make_graph(nodes, "rest", [value("loudness", [1, BANDS, "T"])], [value("shares", [1, len(PARTS), BANDS, "T"])], weights)
    model = helper.make_model(graph, opset_imports=[helper.make_opsetid("", 13)], ir_version=8)
    onnx.checker.check_model(model)
    onnx.save(model, path)


def load(network, path):
    """Takes the weights that `export` wrote."""
    kept = {it.name: torch.from_numpy(numpy_helper.to_array(it).copy()) for it in onnx.load(path).graph.initializer}
    for name, it in network.layers().items():
        it.weight.data = kept[f"{name}.small"].float() * kept[f"{name}.scale"][:, None, None]
        it.bias.data = kept[f"{name}.bias"]


def main():
    folder, count, minutes, fonts = pathlib.Path(sys.argv[1]), int(sys.argv[2]), float(sys.argv[3]), sys.argv[4:]
    folder.mkdir(parents=True, exist_ok=True)
    network, out = Network(), folder / "rest.onnx"
    load(network, out if out.exists() else ROOT / "../crates/lab/sound/models/rest.onnx")
    data = torch.stack([prepare(folder, seed, fonts[seed % len(fonts)]) for seed in range(count)])
    held = max(1, count // 10)

    def measure():
        dice = torch.Generator().manual_seed(2)
        with torch.no_grad():
            mixes = [mixed(data[-held:], dice) for _ in range(8)]
            return np.mean([loss(network(loudness(mix.sum(1))), mix).item() for mix in mixes])

    print(f"{count} songs of {SECONDS} s; wrong in {held} that are only measured: {measure():.2f} dB", flush=True)
    dice = torch.Generator().manual_seed(int(time.time()))
    learning = torch.optim.Adam(network.parameters())
    begun, step, recent = time.time(), 0, []
    while (done := (time.time() - begun) / 60 / (minutes or 1e-9)) < 1:
        for group in learning.param_groups:
            group["lr"] = 1e-3 * min(1, (step + 1) / 30) * (0.02 + 0.98 * (1 - done))
        mix = mixed(data[:-held], dice)
        wrong = loss(network(loudness(mix.sum(1))), mix)
        learning.zero_grad()
        wrong.backward()
        torch.nn.utils.clip_grad_norm_(network.parameters(), 1.0)
        learning.step()
        recent.append(wrong.item())
        step += 1
        if step % 100 == 0:
            print(f"step {step}, {done:.0%}: {np.mean(recent[-100:]):.2f} dB, measured {measure():.2f} dB", flush=True)
            export(network, out)
    export(network, out)
    print(f"{step} steps: {measure():.2f} dB")


if __name__ == "__main__":
    main()
