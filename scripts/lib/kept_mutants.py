"""Runs the mutants of proptests/mutants.toml in a copy of the tree: kept_mutants.py TREE [NAME…].

Builds go into CARGO_TARGET_DIR; the environment variable CARGO_ARGS holds arguments for every cargo test.
"""

import os
import re
import signal
import subprocess
import sys
import time
import tomllib
from pathlib import Path

BUILD_SECONDS_MAX = 1800
TEST_SECONDS_MAX = 300


def pattern(text):
    """Finds a text whatever its white space."""
    return re.compile(r"\s+".join(re.escape(word) for word in text.split()))


def only_place(files, text, name):
    """The one file that has a text."""
    places = [path for path, source in files.items() for _ in pattern(text).finditer(source)]
    if len(places) != 1:
        sys.exit(f"{name}: {len(places)} places have `{text.strip()}`")
    return places[0]


def target(path, tree):
    """Arguments of cargo test for the test binary that a file belongs to."""
    package = next(folder for folder in path.parents if (folder / "Cargo.toml").exists())
    name = tomllib.loads((package / "Cargo.toml").read_text())["package"]["name"]
    # Its only test program fills the whole package.
    if name == "crdt-suite":
        return ("-p", name, "--test", "suite")
    kind, binary, *_ = path.relative_to(package).parts
    # Its two test programs share their folders.
    binary = "*" if name == "calotype" else binary
    return ("-p", name, "--lib") if kind == "src" else ("-p", name, "--test", Path(binary).stem)


def run(tree, seconds, *arguments):
    """The exit code and output of cargo test; the code is None if it took too long. Nothing of it outlives this call."""
    command = ["cargo", "test", *os.environ.get("CARGO_ARGS", "").split(), *arguments]
    child = subprocess.Popen(
        command, cwd=tree, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True
    )
    try:
        return child.communicate(timeout=seconds)[0], child.returncode
    except subprocess.TimeoutExpired:
        return "", None
    finally:
        try:
            os.killpg(child.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass


def outcome(tree, where, test):
    """What the test says of the tree as it is now, and the output that shows it."""
    output, code = run(tree, BUILD_SECONDS_MAX, *where, "--", "--list")
    if code != 0:
        return "does not build", output
    path = re.search(rf"^(\S+::)?{test}(?=: test$)", output, re.MULTILINE)
    if not path:
        return "is no test", output
    output, code = run(tree, TEST_SECONDS_MAX, *where, "--", "--exact", path[0])
    if code is None:
        return f"no end in {TEST_SECONDS_MAX} s", output
    return "passes" if code == 0 else "fails", output


def require_passing(tree: Path, targets: dict[str, tuple[str, ...]]) -> None:
    """A test that fails without its mutant proves nothing."""
    failed = 0
    for test, where in targets.items():
        said, output = outcome(tree, where, test)
        if said != "passes":
            failed += 1
            print(f"{output}\nwithout a mutant, {test}: {said}", flush=True)
    if failed:
        sys.exit(f"{failed} of {len(targets)} tests do not pass without a mutant")
    print(f"{len(targets)} tests pass without a mutant", flush=True)


def main():
    tree, names = Path(sys.argv[1]), sys.argv[2:]
    mutants = tomllib.loads((tree / "proptests/mutants.toml").read_text())
    for name in names:
        if name not in mutants:
            sys.exit(f"proptests/mutants.toml has no {name}")
    files = {path: path.read_text() for path in tree.rglob("*.rs")}

    names = names or list(mutants)
    tests = [mutants[name]["test"] for name in names]
    targets = {test: target(only_place(files, f"fn {test}(", test), tree) for test in tests}
    # Before the first mutant, so that the clean tree is built only once.
    require_passing(tree, targets)

    caught = 0
    for name in names:
        mutant, began = mutants[name], time.monotonic()
        path = only_place(files, mutant["find"], name)
        test = mutant["test"]
        path.write_text(pattern(mutant["find"]).sub(lambda _: mutant["replace"].strip(), files[path]))
        try:
            said, output = outcome(tree, targets[test], test)
        finally:
            path.write_text(files[path])
        result = {"fails": "caught", "passes": "SURVIVED"}.get(said, f"BROKEN ({said})")
        caught += result == "caught"
        if result.startswith("BROKEN"):
            print(output[-4000:], file=sys.stderr)
        print(f"{result} {name}: {mutant['protects']} ({time.monotonic() - began:.0f} s)", flush=True)
    print(f"{len(names)} kept mutants, {caught} caught")
    sys.exit(caught != len(names))


# So that a run that is ended restores the copy and ends its tests too.
signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
try:
    main()
except KeyboardInterrupt:
    sys.exit(130)
