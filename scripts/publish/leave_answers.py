"""Publishes a link and answers it, for the recording of a release (peer/tests/released).

    python3 scripts/publish/leave_answers.py PROGRAM FOLDER

It runs in the folder of the recording, for the home that CALOTYPE_HOME names, whose node is off. Afterwards a photo waits in the album
to be let out, and a comment waits in FOLDER to be taken in. A photo in FOLDER would add a megabyte to the recording.
"""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parent.parent / "vault"))

from sender import Sender
from storages import free_port
from web_server import from_how_to, start_nginx


def main(program: str, folder: str) -> None:
    def ask(*words: str) -> dict[str, Any]:
        return json.loads(subprocess.check_output([program, *words, "--json"]))

    port = free_port()
    address = f"http://127.0.0.1:{port}"
    with start_nginx(Path.cwd(), folder, port, from_how_to("nginx")):
        link = ask("publish", folder, "--url", address, "--add", "--comment")
        visitor = Sender(link["url"], "Oma")
        visitor.send_file("cake.bmp", Path("e.bmp").read_bytes())
        ask("published", "--update")
        visitor.send_words("a.bmp", text="What a day!")

    # The port may be another program's when the recording is used. Nothing can listen on port 0.
    gallery = Path(os.environ["CALOTYPE_HOME"], "gallery")
    [link_file] = gallery.glob("published-*.chosen")
    for file in link_file, gallery / "web-space.json":
        file.write_text(file.read_text().replace(address, "http://127.0.0.1:0"))


if __name__ == "__main__":
    main(*sys.argv[1:])
