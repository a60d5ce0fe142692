"""A web server that shows a folder, and takes answers by the rule that docs/reference/visitor-uploads.md gives for nginx. It has the seed's clock."""

import re
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

SLOT = re.compile(r"/[0-9a-f]{16}/in/[0-9a-f]{32}/[0-9a-f]{32}")
PIECE_SIZES = (4096, 1 << 20)
DAY_SECONDS = 86400


class WebSpace(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, folder: Path, today: Callable[[], int]) -> None:
        super().__init__(("127.0.0.1", 0), partial(Connection, directory=str(folder)))
        folder.mkdir()
        self.folder = folder
        self.today = today
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Connection(SimpleHTTPRequestHandler):
    server: WebSpace

    def handle(self) -> None:
        # A node may be killed in the middle of a request.
        with suppress(ConnectionError):
            super().handle()

    def log_message(self, format: str, *arguments: object) -> None:
        pass

    def date_time_string(self, timestamp: float | None = None) -> str:
        return super().date_time_string((timestamp or time.time()) + self.server.today() * DAY_SECONDS)

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(self.store(body))
        self.send_header("Content-Length", "0")
        self.end_headers()

    def store(self, body: bytes) -> int:
        path = Path(self.translate_path(self.path))
        if not SLOT.fullmatch(self.path):
            return 405
        if not path.with_name("open").exists():
            return 403
        if path.exists():
            return 412
        if len(body) not in PIECE_SIZES:
            return 411

        # The node must never see half a piece.
        unfinished = self.server.folder.with_name(path.name)
        unfinished.write_bytes(body)
        unfinished.rename(path)
        return 201
