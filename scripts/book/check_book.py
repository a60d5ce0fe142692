"""Checks the built manual: check_book.py FOLDER

Every page of docs/ must be in it, every link and picture must lead to a file and a heading in it, and table cells must be short.
Each picture must be shown somewhere and have a description, and all together must stay small.
Every address that a released book had must still lead to a page. Links to other sites are not followed.
"""

import re
import sys
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urljoin, urlsplit

import tomllib

DOCS = Path(__file__).resolve().parents[2] / "docs"

# The addresses of the pages of released books, one on each line.
RELEASED_PAGES = Path(__file__).with_name("released_pages.txt")

# A longer text reads better as a paragraph or a list.
CELL_WORDS_MAX = 60

# Every package and every checkout carries the pictures.
PICTURE_BYTES_MAX = 1_500_000


class Page(HTMLParser):
    """The anchors, links and table cells of one HTML file."""

    def __init__(self, file: Path) -> None:
        super().__init__()
        self.anchors: set[str] = set()
        self.links: list[str] = []
        self.cells: list[str] = []
        self.is_in_cell = False
        self.feed(file.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value and name == "id":
                self.anchors.add(value)
            if value and name in ("href", "src") and tag != "base":
                self.links.append(value)

        if tag == "td":
            self.is_in_cell = True
            self.cells.append("")

    def handle_endtag(self, tag: str) -> None:
        if tag == "td":
            self.is_in_cell = False

    def handle_data(self, data: str) -> None:
        if self.is_in_cell:
            self.cells[-1] += data


def missing_pages(book: Path) -> Iterator[str]:
    for source in sorted(DOCS.rglob("*.md")):
        name = source.relative_to(DOCS)
        if str(name) not in ("README.md", "SUMMARY.md") and not (book / name).with_suffix(".html").is_file():
            yield f"docs/SUMMARY.md lacks {name}"


def lost_addresses(book: Path, pages: dict[Path, Page]) -> Iterator[str]:
    for address in RELEASED_PAGES.read_text(encoding="utf-8").split():
        if book / address not in pages:
            yield f"a released book had {address}, so docs/book.toml needs a redirect for it"

    # mdBook writes the redirect of a single heading into a script, where the check of links does not see it.
    settings = tomllib.loads((DOCS / "book.toml").read_text(encoding="utf-8"))
    for former, link in settings["output"]["html"]["redirect"].items():
        url = urlsplit(urljoin(former, link))
        target = pages.get(book / url.path.lstrip("/"))
        if target is None or (url.fragment and url.fragment not in target.anchors):
            yield f"docs/book.toml: the redirect of {former} leads nowhere"


def broken_links(book: Path, pages: dict[Path, Page]) -> Iterator[str]:
    for file, page in pages.items():
        for link in page.links:
            url = urlsplit(link)
            if url.scheme:
                continue

            target = (file.parent / unquote(url.path)).resolve() if url.path else file
            if not target.is_file() or not target.is_relative_to(book):
                yield f"{file.relative_to(book)}: {link} leads to no file of the book"
            elif url.fragment and target in pages and unquote(url.fragment) not in pages[target].anchors:
                yield f"{file.relative_to(book)}: {link} leads to no heading"


def long_cells(book: Path, pages: dict[Path, Page]) -> Iterator[str]:
    for file, page in pages.items():
        for cell in page.cells:
            if len(cell.split()) > CELL_WORDS_MAX:
                yield f"{file.relative_to(book)}: a table cell has more than {CELL_WORDS_MAX} words: {cell[:50]}…"


def faults_of_pictures() -> Iterator[str]:
    shown = set()
    for source in [DOCS.parent / "README.md", *sorted(DOCS.rglob("*.md"))]:
        for description, path in re.findall(r"!\[([^\]]*)\]\(([^)]+)\)", source.read_text(encoding="utf-8")):
            shown.add((source.parent / path).resolve())
            if not description.strip():
                yield f"{source.relative_to(DOCS.parent)}: {path} has no description"

    pictures = sorted((DOCS / "pictures").iterdir())
    for picture in pictures:
        if picture not in shown:
            yield f"no page shows docs/pictures/{picture.name}"

    size = sum(picture.stat().st_size for picture in pictures)
    if size > PICTURE_BYTES_MAX:
        yield f"docs/pictures has {size:,} bytes, and may have {PICTURE_BYTES_MAX:,}"


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)

    book = Path(sys.argv[1]).resolve()
    pages = {file: Page(file) for file in sorted(book.rglob("*.html"))}

    complaints = [
        *missing_pages(book),
        *lost_addresses(book, pages),
        *broken_links(book, pages),
        *long_cells(book, pages),
        *faults_of_pictures(),
    ]
    if complaints:
        sys.exit("\n".join(complaints))


if __name__ == "__main__":
    main()
