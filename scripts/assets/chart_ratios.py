"""Draws docs/internals/performance.svg from the first table of performance.md. Run it after changing that table."""

import re
from html import escape
from pathlib import Path

PAGE = Path(__file__).resolve().parents[2] / "docs/internals/performance.md"
ROW = re.compile(r"^\| \[(.+)\]\(#.+\) \| (.+) \| ([\d.]+) × \|$", re.MULTILINE)

# In pixels.
WIDTH = 860
BARS_LEFT = 390
LONGEST_BAR = 410
ROW_HEIGHT = 38
TOP = 40


def main() -> None:
    first_section = PAGE.read_text(encoding="utf-8").split("\n## ")[1]
    rows = ROW.findall(first_section.replace("`", ""))

    scale = LONGEST_BAR / max(float(ratio) for _, _, ratio in rows)
    height = TOP + ROW_HEIGHT * len(rows)
    equal_at = round(BARS_LEFT + scale)
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="14">',
        '<rect width="100%" height="100%" fill="white"/>',
        f'<text x="{equal_at - 8}" y="22" text-anchor="end">calotype is faster</text>',
        f'<text x="{equal_at + 8}" y="22">calotype is slower</text>',
        f'<path d="M{equal_at} 8V{height}" stroke="#555" stroke-dasharray="4"/>',
    ]

    for number, (task, other, ratio) in enumerate(rows):
        top = TOP + ROW_HEIGHT * number
        length = round(scale * float(ratio))
        colour = "#0072b2" if float(ratio) <= 1 else "#d55e00"
        lines += [
            f'<text x="{BARS_LEFT - 10}" y="{top + 10}" text-anchor="end">{escape(task)}</text>',
            f'<text x="{BARS_LEFT - 10}" y="{top + 25}" text-anchor="end" font-size="12" fill="#555">beside {escape(other)}</text>',
            f'<rect x="{BARS_LEFT}" y="{top}" width="{length}" height="24" fill="{colour}"/>',
            f'<text x="{max(BARS_LEFT + length, equal_at) + 8}" y="{top + 17}">{ratio} ×</text>',
        ]

    PAGE.with_suffix(".svg").write_text("\n".join([*lines, "</svg>\n"]), encoding="utf-8")


if __name__ == "__main__":
    main()
