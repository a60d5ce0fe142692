"""Breaks each rule of the Python implementation in turn, and checks that a conformance vector fails.

This shows that the vectors test every rule. The script switches off each call of `require`, and makes each change that
`CHANGES` lists. It changes only copies of the modules in memory.
"""

import importlib
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType
from typing import Any

# Each module imports only modules that come before it.
MODULES = ["text", "ops", "replica", "rights", "state", "view", "arrangement", "check_vectors"]
SOURCES = {name: (Path(__file__).parent / f"{name}.py").read_text(encoding="utf-8") for name in MODULES}

# A vector for one of these limits would have more than 200 KiB, so there is none.
WITHOUT_VECTOR = ["an op has at most 220 KiB", "the facts have at most 200 KiB"]

# For each module: the rule that is broken, a text of the module, and what replaces that text. A second such pair may follow.
CHANGES: dict[str, list[tuple[str, ...]]] = {
    "replica": [
        ("every op waits for the genesis", "has_genesis and ", ""),
        ("a removal skips member facts", " and fact.kind not in MEMBER_KINDS", ""),
        ("an accept names only ops of its past", " or not accept.op.sees(op)", ""),
        ("an accept names a run of ops", "named.add(op)", "named.update([op] if _ == 0 else [])"),
        ("a role fact is a grant", 'fact.kind in ("grant", "role")', 'fact.kind == "grant"'),
        ("a role fact of none is no grant", ' and fact.keys["role"] != "none"', ""),
        ("a grant is no limit", 'fact.kind == "role"', 'fact.kind in ("grant", "role")'),
    ],
    "rights": [
        ("a revocation is by the same user", " if op.author.user == x.author.user", ""),
        ("a revocation names one device", ' if binary(op.facts[0].keys["device"], 32) == x.author.device', ""),
        ("no revocation applies to a root actor", "if x.author.is_root:", "if False:"),
        ("a revocation spares what it sees", " if not op.sees(x)", ""),
        ("a revocation names its past by hashes", " if not op.sees(x)", " if not any(old.actor == x.actor and old.last >= x.last for old in op.past)"),
        ("rule 1: a revocation is always valid", "ops - revocations - owners_ops if", "ops - owners_ops if", "return revocations | ", "return "),
        ("rule 1: a revocation holds the owner's ops", " if not revocations_against(x, revocations)", ""),
        (
            "rule 1: no accept releases the owner's ops",
            " if not revocations_against(x, revocations)",
            " if not revocations_against(x, revocations) or accepts_naming(replica, x, member_facts(owners_ops))",
        ),
        ("rule 2: a revocation holds an op if L is empty", "return bool(against)", "return False"),
        ("rule 2: a limit protects from later revocations", "if not limits:", "if True:"),
        ("rule 2: a limit does not protect from earlier revocations", "all(limit.past & against for limit in limits)", "False"),
        ("rule 2: one limit is enough to protect", "all(limit.past", "any(limit.past"),
        ("rule 2: L has only limits that see x", " and fact.op.sees(x)", ""),
        ("rule 2: L has only the owner's limits", "fact.op for fact in owners_facts", "fact.op for fact in member_facts(set(replica.received.values()))"),
        ("rule 2: L has only limits on the author", "is_limit_on(fact, x.author.user) and fact.op.sees(x)", "fact.op.sees(x)"),
        ("rule 2: the owner's accept releases an op", "if accepts_naming(replica, x, owners_facts):", "if False:"),
        ("rule 2: no other accept releases an op", "accepts_naming(replica, x, owners_facts)", "accepts_naming(replica, x, [*replica.accepted])"),
        ("rule 3: a grant counts only if x sees it", " and x.sees(fact.op)", ""),
        ("rule 3: the best grant counts", "max(map(result_for", "min(map(result_for"),
        ("rule 3: a limit lowers the role", "[grant, *counted]", "[grant]"),
        ("rule 3: a limit that the grant sees is left out", "came_before_grant or ", ""),
        ("rule 3: a limit that sees x is left out", " or came_after_x", ""),
        ("rule 3: a limit that an accept sees is left out", " or is_waived", ""),
        ("rule 3: an accept lifts only the limits that it sees", "accept.op.sees(limit.op)", "True"),
        ("rule 3: one accept that sees a limit is enough", "any(accept.op.sees(limit.op)", "accepts and all(accept.op.sees(limit.op)"),
        ("rule 3: an accept helps only the ops that it names", " and x in replica.accepted[fact]", ""),
        ("rule 4: pass 1 counts only the owner's valid facts", "member_facts(valid_owners_ops)", "member_facts(owners_ops)"),
        ("rule 4: curators do not decide who is a curator", "others if role_of(replica, x, owners_facts)", "others if role_of(replica, x, member_facts(ops))"),
        ("rule 4: a curator's op may not need the owner", " if need_of(x) <= Role.curator", ""),
        ("rule 4: pass 2 counts the curators' facts", " + member_facts(valid_curators_ops)", ""),
        ("rule 4: pass 2 counts only valid ops of curators", "member_facts(valid_curators_ops)", "member_facts(curators_ops)"),
        ("rule 4: pass 2 is capped at contributor", "all_facts), Role.contributor)", "all_facts), Role.curator)"),
        ("rule 5: the role must reach the need", "need_of(x) <= min(", "Role.viewer <= min("),
        ("rule 5: the highest need counts", "max([Role.viewer, *to_add, *to_remove])", "min([*to_add, *to_remove], default=Role.viewer)"),
        ("an empty op needs a viewer", "max([Role.viewer,", "max([Role.none,"),
        ("naming the album needs the owner", '("genesis", "album")', '("genesis",)'),
        ("giving the role curator needs the owner", 'fact.keys["role"] == "curator"', "False"),
        ("an accept needs a curator", '("grant", "role", "accept")', '("grant", "role")'),
        ("a grant needs a curator", '("grant", "role", "accept")', '("role", "accept")'),
        ("a role fact needs a curator", '("grant", "role", "accept")', '("grant", "accept")'),
        ("a viewer may rate", '("rating", "chat")', '("chat",)'),
        ("a viewer may chat", '("rating", "chat")', '("rating",)'),
        ("removing another user's fact needs a curator", "if fact.op.author.user != user:", "if False:"),
        ("removing the owner's name of the album needs the owner", 'if fact.kind == "album":', "if False:"),
        ("removing an own fact needs what adding it needs", "return need_to_add(fact)", "return Role.viewer"),
    ],
    "state": [
        ("a removed fact is not live", "added - removed", "added"),
        ("the past of a valid op is needed", "valid.union(*(op.past for op in valid))", "valid"),
        ("only `prev` ends a head", "{op.prev for op in needed}", "{old.hash for op in needed for old in op.past if old.actor == op.actor}"),
        ("the entries of a leaf are sorted", "sorted(entries)", "sorted(entries, reverse=True)"),
    ],
    "view": [
        ("the Lamport time orders facts first", "return fact.op.lamport,", "return 0,"),
        ("the author's clock orders nothing", "return fact.op.lamport,", 'return fact.keys["at"], fact.op.lamport,'),
        ("the actor orders facts next", "fact.op.actor,", 'b"",'),
        ("the position orders the facts of one op", "fact.op.hash, fact.seq", "fact.op.hash, -fact.seq"),
        ("a name has at least 6 digits of a header hash", "range(6, 65)", "range(1, 65)"),
        ("only an op with `batch` restores", "image.op.has_batch and ", ""),
        ("a restored image keeps who added it", "min(originals, key=order, default=image)", "image"),
        ("a rating needs a live image", ' if rating.keys["image"] in files', ""),
    ],
    "arrangement": [
        ("a malformed note arranges nothing", " and is_well_formed(fact.keys)", ""),
        ("the highest note of a slot counts", "for note in notes}", "for note in reversed(notes)}"),
        ("chapters are sorted by their ranks", 'ranks.get(chapter, "") + chapter', "chapter"),
        ("titles that differ only in case are one chapter", "titles[chapter].lower()", "titles[chapter]"),
        ("a chapter has the texts of all its ids", "[:64]", "[:1]"),
        ("a moved file is sorted by its key", "bytes.fromhex(key) or ", ""),
        ("a corrected date counts", 'dates.get(file, entry.get("taken", ""))', 'entry.get("taken", "")'),
        ("files without a date come last", '"~" * 14', '"0" * 14'),
        ("numbers in names are sorted by value", "bytes([len(digits)]) + digits", "digits"),
        ("names are sorted in any case of letters", ".encode().lower()", ".encode()"),
    ],
}


def broken_sources() -> Iterator[tuple[str, str, str]]:
    """Yields a rule, the name of a module, and the source of that module with the rule broken."""
    for name, source in SOURCES.items():
        for call in re.finditer(r'(?<!def )require\(.*"([^"]+)"\)$', source, re.MULTILINE):
            if call[1] not in WITHOUT_VECTOR:
                yield call[1], name, source[: call.start()] + "pass" + source[call.end() :]

        for rule, *texts in CHANGES.get(name, []):
            changed = source
            for old, new in zip(texts[::2], texts[1::2]):
                assert changed.count(old) == 1, f"{name}.py must contain `{old}` exactly once"
                changed = changed.replace(old, new)
            yield rule, name, changed


def first_failure(sources: dict[str, str], vectors: list[dict[str, Any]]) -> str | None:
    """Loads the implementation from these sources, and returns the name of the first vector that fails."""
    for name in MODULES:
        module = sys.modules[name] = ModuleType(name)
        module.__file__ = __file__
        exec(compile(sources[name], f"{name}.py", "exec"), module.__dict__)  # noqa: S102

    for vector in vectors:
        try:
            if next(sys.modules["check_vectors"].differences(vector), None):
                return vector["name"]
        except (AttributeError, KeyError) as error:
            # Later code relies on the rule, and finds a value missing without it.
            return f"{vector['name']} (with {type(error).__name__})"
    return None


def main() -> int:
    checker = importlib.import_module("check_vectors")

    # Each written vector aims at a rule, so trying them before the generated ones saves time.
    vectors = checker.read(sorted(checker.RELEASED, key=lambda path: path.stem == "generated"))

    if failure := first_failure(SOURCES, vectors):
        print(f"{failure} fails although no rule is broken")
        return 1

    unnoticed = 0
    cases = list(broken_sources())

    for rule, name, source in cases:
        failure = first_failure({**SOURCES, name: source}, vectors)
        print(f"{rule}: {failure or 'NO VECTOR FAILS'}")
        unnoticed += failure is None

    print(f"{len(cases)} rules broken, {unnoticed} unnoticed")
    return 1 if unnoticed else 0


if __name__ == "__main__":
    sys.exit(main())
