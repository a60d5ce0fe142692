"""A preprocessor for mdBook that keeps links working which lead out of docs/.

The pages link to other files of the repository by relative paths, so that they can be read as plain files. Each such file becomes a
page in an appendix of the book, which therefore works wherever it is copied.
"""

import json
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
APPENDIX = Path("repository")

# Code is matched too, so that what only looks like a link inside it is passed over.
CODE_OR_LINK = re.compile(r"```.*?```|`[^`\n]*`|!?\[(?P<text>[^\[\]]*)\]\((?P<file>[^):#\s]+)(?P<anchor>#[^)\s]*)?\)", re.DOTALL)

Json = dict[str, Any]


def chapters_in(items: list[Json]) -> Iterator[Json]:
    for item in items:
        if "Chapter" in item:
            yield item["Chapter"]
            yield from chapters_in(item["Chapter"]["sub_items"])


def linked_files(text: str, source: Path) -> set[Path]:
    return {(source.parent / match["file"]).resolve() for match in CODE_OR_LINK.finditer(text) if match["file"]}


def path_in_book(file: Path) -> Path:
    # SUMMARY.md becomes the sidebar and has no page. The first page lists the same chapters.
    if file in (DOCS / "README.md", DOCS / "SUMMARY.md"):
        return Path("index.md")
    if file.is_relative_to(DOCS):
        return file.relative_to(DOCS)

    path = APPENDIX / file.relative_to(ROOT)
    return path if path.suffix == ".md" else path.with_name(f"{path.name}.md")


def with_book_links(text: str, source: Path, appended: set[Path]) -> str:
    """Makes the links in the text of `source` lead to the pages of the book."""

    def rewrite(match: re.Match[str]) -> str:
        if not match["file"]:
            return match[0]

        # Only the appendix has such links. Following them too would pull much of the source code into the book.
        target = (source.parent / match["file"]).resolve()
        is_in_book = target in appended or target.is_relative_to(DOCS)
        if source in appended and (target.is_dir() or not is_in_book):
            return match["text"]

        relative = Path(os.path.relpath(path_in_book(target), path_in_book(source).parent))
        return match[0].replace(f"]({match['file']}", f"]({relative.as_posix()}")

    return CODE_OR_LINK.sub(rewrite, text)


def new_chapter(name: str, path: Path, content: str, children: list[Json]) -> Json:
    return {"Chapter": {"name": name, "path": path.as_posix(), "content": content, "sub_items": children, "parent_names": []}}


def appendix_of(files: set[Path]) -> Json:
    title = "Files of the repository"
    overview = f"# {title}\n\nThe manual links to these files.\n\n"
    pages = []

    for file in sorted(files):
        name = file.relative_to(ROOT).as_posix()
        text = file.read_text(encoding="utf-8")
        if file.suffix == ".md":
            content = with_book_links(text, file, files)
        else:
            content = f"# `{name}`\n\n`````{file.suffix.lstrip('.')}\n{text.rstrip()}\n`````\n"

        page = new_chapter(name, path_in_book(file), content, [])
        pages.append(page)
        overview += f"- [{name}]({path_in_book(file).relative_to(APPENDIX).as_posix()})\n"

    # The sidebar nests and folds chapters by their numbers, which it does not show.
    appendix = new_chapter(title, APPENDIX / "index.md", overview, pages)
    appendix["Chapter"]["number"] = [0]
    for number, page in enumerate(pages, start=1):
        page["Chapter"]["number"] = [0, number]
    return appendix


def main() -> None:
    # mdBook first asks whether its output format is supported. Exit code 0 says yes.
    if sys.argv[1:2] == ["supports"]:
        return

    _context, book = json.load(sys.stdin.buffer)
    appended: set[Path] = set()

    for chapter in chapters_in(book["items"]):
        source = DOCS / chapter["source_path"]
        for file in linked_files(chapter["content"], source):
            if not file.is_file() or not file.is_relative_to(ROOT):
                sys.exit(f"{source} links to {file}, which is not a file of the repository")
            if not file.is_relative_to(DOCS):
                appended.add(file)

        chapter["content"] = with_book_links(chapter["content"], source, appended)

    book["items"].append(appendix_of(appended))
    json.dump(book, sys.stdout)


if __name__ == "__main__":
    main()
