#!/usr/bin/env bash
# Prints how long a style takes beside onnxruntime with the same weights, for docs/internals/performance.md. Arguments: a folder with
# style_full.onnx and style_fixed.onnx (crates/media/painting/weights/README.md says where they are from), and rounds (9).
# onnxruntime is reached through Python: PYTHON names one that has it, numpy and Pillow (python3).
set -euo pipefail
cd "$(dirname "$0")/../.."
python="${PYTHON:-python3}"
models="${1:?a folder with style_full.onnx and style_fixed.onnx}"
if ! "$python" -c 'import numpy, onnxruntime, PIL' 2>/dev/null; then
  echo "$python lacks onnxruntime, numpy or Pillow. For example:" >&2
  echo "  python3 -m venv venv && venv/bin/pip install onnxruntime pillow" >&2
  echo "  PYTHON=venv/bin/python $0 $*" >&2
  exit 2
fi
cargo build --release --locked --quiet -p painting --example bench_styles
cargo build --release --locked --quiet -p calotype --bin calotype
target="$(realpath "${CARGO_TARGET_DIR:-target}")"
"$python" scripts/bench/bench_styles.py "$target/release" "$models" "${2:-9}"
