"""Sends to a member's gallery the commands that its page sends."""

import json
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from storages import Machine


class Page:
    def __init__(self, link: str) -> None:
        self.browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())

        # The link pairs a browser by a cookie, and its page has a link to the gallery.
        with self.browser.open(link) as page:
            self.address = urllib.parse.urljoin(page.url, page.read().decode().split('<a href="')[1].split('"')[0])

        with self.browser.open(f"{self.address}api/home") as home:
            word = json.load(home)["word"]
        origin = urllib.parse.urljoin(self.address, "/").rstrip("/")
        self.headers = {"Calotype-Word": word, "Origin": origin, "Sec-Fetch-Site": "same-origin", "Content-Type": "application/json"}

    def run(self, album: str, command: str, fields: dict[str, Any], images: list[dict[str, str]] | None = None) -> dict[str, Any]:
        """`album` is an id, or `all` for Photos. The command has to work, and the node's questions are answered with yes."""
        reply = self.attempt(album, command, fields, images, says_yes=True)
        assert "error" not in reply, f"{command}: {reply}"
        return reply

    def attempt(self, album: str, command: str, fields: dict[str, Any], images: list[dict[str, str]] | None, says_yes: bool) -> dict[str, Any]:
        """A refusal has the key `error`, and so has a question that is not answered with yes."""
        wish: dict[str, Any] = {"command": command, "fields": fields, "images": images}
        while True:
            request = urllib.request.Request(f"{self.address}albums/{album}/api/command", json.dumps(wish).encode(), self.headers)
            with self.browser.open(request) as answer:
                reply = json.loads(answer.read().splitlines()[-1])
            if "agreed" not in reply or not says_yes:
                return reply
            wish["agreed"] = reply["agreed"]

    def albums_with(self, file: str) -> dict[str, list[dict[str, str]]]:
        """By the id of each album that Photos names for this file, the photo as a command of that album takes it."""
        tiles = self.run("all", "tiles", {"files": [file]})["tiles"]
        albums = [album for tile in tiles for album in tile["album_ids"]]

        own_tiles = {album: self.run(album, "tiles", {"files": [file]})["tiles"] for album in albums}
        return {album: [{"name": tile["name"], "hash": tile["hash"]} for tile in tiles] for album, tiles in own_tiles.items()}


@contextmanager
def open_page(member: Machine) -> Iterator[Page]:
    with member.driver(**member.variables).start("--json", "gallery", stdout=subprocess.PIPE) as gallery:
        try:
            assert gallery.stdout
            yield Page(json.loads(gallery.stdout.readline())["url"])
        finally:
            gallery.terminate()
