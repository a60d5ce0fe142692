"""nginx, as docs/reference/visitor-uploads.md sets it up for the visitors of a published link."""

import re
import sys
from contextlib import ExitStack
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "vault"))

from storages import SCRIPTS, running


def from_how_to(language: str) -> str:
    [block] = re.findall(f"```{language}\n(.*?)```", (SCRIPTS.parent / "docs/reference/visitor-uploads.md").read_text(), re.DOTALL)
    return str(block)


def start_nginx(world: Path, root: str, port: int, rule: str) -> ExitStack:
    """Shows the folder `root` of `world` until the result is closed."""
    temp = "".join(f"{kind}_temp_path tmp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (world / "web.conf").write_text(
        f"""daemon off; master_process off; pid pid; events {{}} http {{ {temp} access_log off;
        types {{ text/html html; text/javascript js; text/css css; }} server {{ listen 127.0.0.1:{port}; root {root}; {rule} }} }}"""
    )

    stack = ExitStack()
    stack.enter_context(running(["nginx", "-e", "stderr", "-c", "web.conf", "-p", world], world, (world / "pid").exists))
    return stack
