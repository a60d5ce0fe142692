"""A small S3 server on loopback that keeps its objects as files, counts what it is asked, and fails where a test wants it to.

It knows put, copy, ranged get, delete and ListObjectsV2. It checks the key's id and no signature, so a client's clock may be wrong.
"""

import hashlib
import os
import re
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.sax.saxutils import escape

from storages import SECRET, USER, Words

BUCKET = "photos"
KEYS_A_PAGE = 1000


@dataclass
class Request:
    method: str
    # The object's name, or the prefix of a listing.
    name: str
    is_listing: bool
    body_bytes: int
    at: float = field(default_factory=time.monotonic)
    status: int = 0


@dataclass
class Answer:
    status: int
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)
    # For a fault: whether the request is carried out all the same, as behind a gateway that gave up waiting.
    is_carried_out: bool = False


def error(status: int, code: str) -> Answer:
    return Answer(status, f"<Error><Code>{code}</Code><Message>{code}</Message></Error>".encode())


class MockBucket:
    def __init__(self, folder: Path, stack: ExitStack) -> None:
        self.data = folder / "data"
        self.data.mkdir(parents=True)
        self.secret_file = folder / "secret"
        self.change_key(USER)

        # Returns the answer that a request gets instead of the right one.
        self.fault: Callable[[Request], Answer | None] = lambda request: None
        # If not, it ignores the header that asks for a copy, and stores an empty object.
        self.can_copy = True
        self.requests: list[Request] = []
        self.open_connections = 0
        self.most_connections = 0
        self.lock = threading.Lock()

        server = Server(self)
        self.port = server.server_address[1]
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.server_close)
        stack.callback(server.shutdown)

    def change_key(self, key_id: str) -> None:
        self.key_id = key_id
        self.secret_file.write_text(f"{key_id}:{SECRET}\n")

    def place(self, folder: str) -> Words:
        """The words that name a folder of the bucket to `add-vault` or `recover --vault`."""
        return [f"s3://{BUCKET}/{folder}", "--endpoint", f"http://127.0.0.1:{self.port}", "--secret-file", self.secret_file]

    def stored_bytes(self) -> int:
        return sum((self.data / name).stat().st_size for name in self.names_with(""))

    def names_with(self, prefix: str) -> list[str]:
        start = self.data / prefix.rpartition("/")[0]
        paths = (Path(folder, name) for folder, _, names in os.walk(start) for name in names)
        names = (str(path.relative_to(self.data)) for path in paths)
        return sorted(name for name in names if name.startswith(prefix))

    def listing(self, query: dict[str, str]) -> Answer:
        prefix = query.get("prefix", "")
        delimiter = query.get("delimiter")

        entries = {}
        for name in self.names_with(prefix):
            if delimiter and delimiter in name[len(prefix) :]:
                folder = name[: name.index(delimiter, len(prefix)) + len(delimiter)]
                entries[folder] = f"<CommonPrefixes><Prefix>{escape(folder)}</Prefix></CommonPrefixes>"
            else:
                stat = (self.data / name).stat()
                modified = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(stat.st_mtime))
                entries[name] = f"<Contents><Key>{escape(name)}</Key><Size>{stat.st_size}</Size><LastModified>{modified}</LastModified></Contents>"

        remaining = [name for name in entries if name > query.get("continuation-token", "")]
        page = remaining[: min(int(query.get("max-keys", KEYS_A_PAGE)), KEYS_A_PAGE)]
        ending = "<IsTruncated>false</IsTruncated>"
        if len(page) < len(remaining):
            ending = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{escape(page[-1])}</NextContinuationToken>"
        contents = "".join(entries[name] for name in page)
        return Answer(200, f"<ListBucketResult>{contents}{ending}</ListBucketResult>".encode())

    def access(self, request: Request, body: bytes, wanted_range: str) -> Answer:
        path = self.data / request.name
        if request.method == "PUT":
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(body)
            return Answer(200, headers={"ETag": f'"{hashlib.md5(body).hexdigest()}"'})
        if request.method == "DELETE":
            path.unlink(missing_ok=True)
            return Answer(204)
        if not path.is_file():
            return error(404, "NoSuchKey")

        content = path.read_bytes()
        bounds = re.fullmatch(r"bytes=(\d+)-(\d*)", wanted_range)
        if not bounds:
            return Answer(200, content)
        first = int(bounds[1])
        last = min(int(bounds[2] or len(content)), len(content) - 1)
        if first > last:
            return error(416, "InvalidRange")
        return Answer(206, content[first : last + 1], {"Content-Range": f"bytes {first}-{last}/{len(content)}"})


class Server(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, bucket: MockBucket) -> None:
        super().__init__(("127.0.0.1", 0), Connection)
        self.bucket = bucket


class Connection(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Server

    def handle(self) -> None:
        bucket = self.server.bucket
        with bucket.lock:
            bucket.open_connections += 1
            bucket.most_connections = max(bucket.most_connections, bucket.open_connections)
        # A command may end in the middle of a request.
        with suppress(ConnectionError):
            super().handle()
        with bucket.lock:
            bucket.open_connections -= 1

    def log_message(self, format: str, *arguments: object) -> None:
        pass

    def respond(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionError

        with self.server.bucket.lock:
            answer = self.answer(body)

        self.send_response(answer.status)
        for name, value in answer.headers.items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(answer.body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(answer.body)

    def answer(self, body: bytes) -> Answer:
        bucket = self.server.bucket
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query))
        is_listing = "list-type" in query
        name = query.get("prefix", "") if is_listing else unquote(url.path).removeprefix(f"/{BUCKET}/")
        request = Request(self.command, name, is_listing, len(body))

        if not query.get("X-Amz-Credential", "").startswith(f"{bucket.key_id}/"):
            answer: Answer | None = error(403, "InvalidAccessKeyId")
        else:
            answer = bucket.fault(request)

        if answer is None and bucket.can_copy and (source := self.headers.get("x-amz-copy-source")):
            try:
                body = (bucket.data / unquote(source).removeprefix(f"/{BUCKET}/")).read_bytes()
            except FileNotFoundError:
                answer = error(404, "NoSuchKey")

        if answer is None or answer.is_carried_out:
            result = bucket.listing(query) if is_listing else bucket.access(request, body, self.headers.get("Range", ""))
            answer = answer or result
        request.status = answer.status
        bucket.requests.append(request)
        return answer

    do_GET = do_HEAD = do_PUT = do_DELETE = respond
