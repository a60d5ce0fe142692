"""Photos that come from phones and browsers."""

import base64
import json
import re
import signal
from hashlib import sha256
from http.client import HTTPException
from urllib.parse import urlencode, urljoin
from urllib.request import HTTPCookieProcessor, ProxyHandler, Request, build_opener

from driver import DEADLINE_SECONDS, stop

from ..drawing import draws
from ..things import NotPossible, Phone, Photo
from ..world import World

PHONES_MAX = 2


class Client:
    """Keeps cookies as a browser does. A request that fails ends the step."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.headers: dict[str, str] = {}
        self.opener = build_opener(ProxyHandler({}), HTTPCookieProcessor())

    def send(self, method: str, path: str, body: bytes | None = None, kind: str = "application/octet-stream") -> bytes:
        request = Request(urljoin(self.url, path), body, {**self.headers, "Content-Type": kind}, method=method)
        try:
            with self.opener.open(request, timeout=DEADLINE_SECONDS) as response:
                return bytes(response.read())
        except (OSError, HTTPException) as error:
            raise NotPossible from error


def connected_phones(world: World) -> list[Phone]:
    return [phone for phone in world.phones if phone.home in world.homes()]


def app_of(phone: Phone) -> Client:
    client = Client(phone.url)
    client.headers["Authorization"] = f"Basic {base64.b64encode(phone.login.encode()).decode()}"
    return client


@draws("connect", phones=2, household=1.5, backups=1)
def connect_phone(world: World) -> None:
    if len(connected_phones(world)) >= PHONES_MAX:
        raise NotPossible
    home, album = world.any_album()
    world.switch_on(home.computer)
    reply = world.do(home, "connect", "phone", "--yes", "--album", album.name)
    world.phones.append(Phone(home, album, reply["id"], reply["dav"], f"{reply['user']}:{reply['password']}"))


@draws("AddReceived", may_be_disturbed=True, phones=7, household=3, backups=2)
def phone_sends(world: World) -> None:
    phone = world.pick(phone for phone in connected_phones(world) if phone.home.computer.node)
    photo = world.new_photo(phone.home, phone.album)
    # Cameras use names again.
    name = world.pick(phone.sent) if phone.sent and world.happens(0.2) else photo.name

    app_of(phone).send("PUT", name, photo.content)
    world.tell(f"the phone {phone.id} has sent {photo.name} as {name}")
    phone.sent.append(name)
    world.acknowledge(photo)
    world.worked["AddReceived"] += 1


@draws(phones=1.5)
def phone_deletes(world: World) -> None:
    """An app that mirrors the phone does this when its user makes room there. The photo must stay."""
    phone = world.pick(connected_phones(world))
    name = world.pick(phone.sent)
    app_of(phone).send("DELETE", name)
    world.tell(f"the phone {phone.id} has deleted {name}")


@draws("connections", may_be_disturbed=True, phones=1)
def disconnect_phone(world: World) -> None:
    phone = world.pick(connected_phones(world))
    world.phones.remove(phone)
    world.do(phone.home, "connections", "--end", phone.id)


def upload_in_page(world: World, url: str, photo: Photo) -> None:
    browser = Client(url)
    # The page that pairs a browser sends it on to the gallery.
    if onward := re.search('url=([^"]+)"', browser.send("GET", "").decode()):
        browser.url = urljoin(url, onward[1])
    word = json.loads(browser.send("GET", "api/me"))["word"]
    browser.headers = {"Calotype-Word": word, "Origin": urljoin(url, "/").removesuffix("/")}

    # The fingerprint is the hash of the hashes of a file's blocks, and a small photo is one block.
    fingerprint = sha256(sha256(photo.content).digest()).hexdigest()
    file = {"name": photo.name, "size": len(photo.content), "fingerprint": fingerprint}
    browser.send("POST", f"api/uploads/send?{urlencode(file)}&sampled=false&offset=0", photo.content)

    request = json.dumps({"files": [{**file, "sampled": False}]}).encode()
    reply = json.loads(browser.send("POST", "api/uploads/add", request, "application/json").splitlines()[-1])
    if reply.get("added"):
        world.tell(f"a browser has added {photo.name}")
        world.acknowledge_added(photo)
        world.worked["AddUploads"] += 1


@draws("guest-link", "guest-links", "AddUploads", phones=1.5)
def guest_uploads(world: World) -> None:
    home, album = world.any_album()
    world.switch_on(home.computer)
    link = world.do(home, "guest-link", "--add", "--yes", "--album", album.name)
    upload_in_page(world, link["url"], world.new_photo(home, album))
    world.do(home, "guest-links", "--end", link["id"])


@draws("gallery", "browsers", "AddUploads", phones=1.5)
def member_uploads(world: World) -> None:
    home = world.pick(world.first_homes())
    album = world.pick(home.albums)
    world.switch_on(home.computer)
    world.do(home, "enter-album", album.name)

    gallery = world.start(home, "gallery", "--json")
    try:
        assert gallery.stdout
        url = next((json.loads(line).get("url") for line in gallery.stdout if line.startswith("{")), None)
        if not url:
            raise NotPossible
        upload_in_page(world, url, world.new_photo(home, album))
        world.worked["gallery"] += 1
    finally:
        stop(gallery, signal.SIGKILL)
    world.do(home, "browsers", "--end", "all")
