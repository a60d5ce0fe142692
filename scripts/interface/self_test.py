"""Changes a small crate in many ways, and checks that compare.py names each break and nothing else.

    python3 scripts/interface/self_test.py
"""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
# A second crate of the workspace, which does not change.
BASE = "mod inner { pub struct Moved { pub a: u8 } } pub use inner::Moved;"

# A module as released, the same module today, and what has to be reported.
BREAKS = [
    ("pub fn f() {}", "", "f is gone"),
    ("pub fn f() {}", "pub(crate) fn f() {}", "f is gone"),
    ("pub fn f(a: u8) {}", "pub fn f(a: u16) {}", "f has another type"),
    ("pub fn f() {}", "pub fn f(a: u8) {}", "f has another type"),
    ("pub fn f() {}", "pub async fn f() {}", "f has another type"),
    ("pub fn f() -> Option<u8> { None }", "pub fn f() -> Option<i8> { None }", "f has another type"),
    ("pub fn f(a: impl Clone) {}", "pub fn f(a: impl Copy) {}", "f has another type"),
    ("pub const fn f() {}", "pub fn f() {}", "no longer const"),
    ("pub const A: [u8; 1] = [0];", "pub const A: [u8; 2] = [0, 0];", "A has another type"),
    ("pub struct S { pub a: u8 }", "pub struct S { pub a: u8, pub b: u8 }", "new field b"),
    ("pub struct S { pub a: u8 }", "pub struct S { pub a: u8, #[doc(hidden)] pub b: u8 }", "new field b"),
    ("pub struct S { pub a: u8 }", "pub struct S { pub a: u8, b: u8 }", "the same literal"),
    ("pub struct S;", "#[non_exhaustive] pub struct S;", "the same literal"),
    ("pub struct S { pub a: Vec<u8> }", "pub struct S { pub a: Vec<u16> }", "S::a has another type"),
    ("pub struct S; impl S { pub fn f(&self) {} }", "pub struct S;", "S::f is gone"),
    ("pub struct S; impl S { pub fn f(&self) {} }", "pub struct S; impl S { pub fn f(&mut self) {} }", "S::f has another type"),
    ("#[derive(Clone)] pub struct S;", "pub struct S;", "implementation of Clone"),
    ("pub struct S(u8);", "pub struct S(*const u8);", "implementation of Send"),
    ("pub enum Request { A }", "pub enum Request { A, B }", "new variant B"),
    ("pub enum E { A, B }", "pub enum E { A }", "E::B is gone"),
    ("pub enum E { A }", "#[non_exhaustive] pub enum E { A }", "non-exhaustive"),
    ("pub enum E { A { a: u8 } }", "pub enum E { A { a: u8, b: u8 } }", "new field b"),
    ("pub trait T {}", "pub trait T { fn f(&self); }", "newly requires f"),
    ("pub trait T {}", "pub trait T { fn f() {} }", "with dyn"),
    ("pub trait T {} impl T for u8 {}", "pub trait T {}", "implementation of T"),
    ("pub struct Moved { pub a: u16 }", "pub use base::Moved;", "Moved::a has another type"),
    ("pub use base::Moved;", "pub struct Moved { pub a: u8 }", "no longer the same type"),
    ("mod a { pub struct S(pub u8); } pub fn f(s: a::S) {}", "mod a { pub struct S(pub i8); } pub fn f(s: a::S) {}", "S::0 has another type"),
    ("mod a { pub struct S; } pub use a::*;", "mod a { pub struct S; } pub use a::*; pub enum S {}", "S has another type"),
    (
        "pub struct S; pub mod a { pub struct S; } pub fn f(s: S) {}",
        "pub struct S; pub mod a { pub struct S; } pub fn f(s: a::S) {}",
        "f has another type",
    ),
]

HARMLESS = [
    ("pub fn f(a: u8) {}", "pub const fn f(b: u8) {} pub fn g() {}"),
    ("#[doc(hidden)] pub fn f() {}", ""),
    ("pub struct S { a: u8 }", "pub struct S { a: u16, pub b: u8 }"),
    ("#[non_exhaustive] pub enum E { A }", "#[non_exhaustive] pub enum E { A, B }"),
    ("pub trait T {}", "pub trait T { fn f(&self) {} }"),
    ("pub struct Moved { pub a: u8 } pub fn f(m: Moved) {}", "pub use base::*; pub fn f(m: base::Moved) {}"),
    ("pub mod a { pub fn f() {} }", "mod b { pub mod c { pub fn f() {} } } #[doc(hidden)] pub use b::c as a;"),
    ("mod a { pub struct S {} } pub fn f(s: a::S) {}", "mod b { pub struct S { pub a: u8 } } pub fn f(s: b::S) {}"),
    (
        "mod a { pub struct S; } pub use a::S; pub fn f(s: impl Into<a::S>) {}",
        "mod b { pub mod c { pub struct S; } } pub use b::c::*; pub fn f(s: impl Into<b::c::S>) {}",
    ),
]


def describe(folder: Path, modules: list[str], requests: str) -> Path:
    """Writes the JSON of `base`, and of a crate `commands` with these modules and these variants of `Request`."""
    source = "".join(f"pub mod case{number} {{ {module} }}\n" for number, module in enumerate(modules))
    folder.mkdir()
    (folder / "base.rs").write_text(BASE)
    (folder / "commands.rs").write_text(f"{source} pub mod api {{ pub enum Request {{ {requests} }} }}")

    def run(*command: str | Path) -> None:
        variables = os.environ | {"INTERFACE_JSON": str(folder)}
        subprocess.run([*command, "--edition=2024", "--crate-type=lib"], cwd=folder, env=variables, check=True)

    run("rustc", "base.rs", "--emit=metadata")
    run(HERE / "rustdoc_json.sh", "base.rs", "-o", ".")
    run(HERE / "rustdoc_json.sh", "commands.rs", "-o", ".", "--extern", "base=libbase.rmeta")
    return folder


def compare(old_modules: list[str], new_modules: list[str]) -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as folder:
        released = describe(Path(folder, "released"), old_modules, "A")
        today = describe(Path(folder, "today"), new_modules, "A, B")
        return subprocess.run([sys.executable, HERE / "compare.py", released, today], stdout=subprocess.PIPE, text=True, check=False)


def main() -> None:
    broken = compare([case[0] for case in BREAKS], [case[1] for case in BREAKS])
    assert broken.returncode == 1, broken.stdout
    for number, (old, new, expected) in enumerate(BREAKS):
        lines = [line for line in broken.stdout.splitlines() if line.startswith(f"commands::case{number}::")]
        assert any(expected in line for line in lines), f"from `{old}` to `{new}`: {lines}"

    harmless = compare([case[0] for case in HARMLESS], [case[1] for case in HARMLESS])
    assert harmless.returncode == 0, harmless.stdout


if __name__ == "__main__":
    main()
