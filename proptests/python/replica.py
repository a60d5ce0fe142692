"""Section 2 of the protocol, second half: receipt, and the checks that need an op's past."""

from ops import MEMBER_KINDS, Fact, Op, Reference, parse_op, read_reference
from text import Refused, binary, is_signed, require


class Replica:
    """One device's copy of an album. Unlike a real device, it does not limit how many ops may wait."""

    def __init__(self, album: bytes) -> None:
        self.album = album
        self.received: dict[bytes, Op] = {}
        self.by_reference: dict[Reference, Op] = {}

        # For each `accept` fact, the ops that it names.
        self.accepted: dict[Fact, set[Op]] = {}

        # These two are keyed by an op's whole text. A copy with a wrong signature must not count against the real op.
        self.waiting: dict[str, Op] = {}
        self.refused: dict[str, str] = {}

    @property
    def owner(self) -> bytes:
        return self.received[self.album].author.user

    def deliver(self, text: str) -> None:
        """Takes an op from the network, and receives every op whose past is now complete."""
        try:
            op = parse_op(text)
            require((op.album or op.hash) == self.album, "the op belongs to this album")
            self.waiting[text] = op
        except Refused as refusal:
            self.refused[text] = str(refusal)

        self.receive_ready_ops()

    def receive_ready_ops(self) -> None:
        while ready := [text for text, op in self.waiting.items() if self.has_past_of(op)]:
            for text in ready:
                try:
                    self.receive(self.waiting.pop(text))
                except Refused as refusal:
                    self.refused[text] = str(refusal)

    def has_past_of(self, op: Op) -> bool:
        has_genesis = op.album is None or self.album in self.received
        has_prev = op.prev is None or op.prev in self.received
        return has_genesis and has_prev and all(dep in self.by_reference for dep in op.deps)

    def receive(self, op: Op) -> None:
        parents = [self.by_reference[dep] for dep in op.deps]

        if op.prev is not None:
            prev = self.received[op.prev]
            require(prev.actor == op.actor, "`prev` is an op of the same actor")
            require(op.first == prev.last + 1, "seqs are consecutive")
            parents.append(prev)
            op.author = prev.author
        elif op.intro is not None:
            op.author = op.intro

        require(is_signed(op.author.device, "calotype 1 op\n", op.header, op.signature), "the signature is right")
        require(op.lamport == 1 + max((parent.lamport for parent in parents), default=0), "the Lamport time is right")

        op.past = set(parents).union(*(parent.past for parent in parents))
        seen_facts = [fact for earlier in op.past for fact in earlier.facts]
        self.check_author(op, seen_facts)

        op.removed = [fact for fact in seen_facts if (fact.op.actor, fact.seq) in op.removes and fact.kind not in MEMBER_KINDS]
        require({(fact.op.actor, fact.seq) for fact in op.removed} == op.removes, "each removed dot has a content fact in the past")

        accepted = {fact: self.ops_named_by(fact) for fact in op.facts if fact.kind == "accept"}

        if op.hash not in self.received:
            self.received[op.hash] = op
            self.by_reference[op.actor, op.last, op.hash[:16]] = op
            self.accepted.update(accepted)

    def check_author(self, op: Op, seen_facts: list[Fact]) -> None:
        revokes = any(fact.kind == "revoke" for fact in op.facts)

        if op.author.is_root:
            require(not op.removes and (revokes or not op.facts), "a root actor writes only empty ops and revocations")
        else:
            require(not revokes, "only a root actor revokes")

        if op.album is not None and op.author.user != self.owner:
            require(any(is_grant_of(fact, op.author.user) for fact in seen_facts), "the past has a grant of the author")

    def ops_named_by(self, accept: Fact) -> set[Op]:
        named = set()

        for *reference, length in accept.keys["ops"]:
            op = self.by_reference.get(read_reference(*reference))
            for _ in range(length):
                if op is None or not accept.op.sees(op):
                    raise Refused("an accept fact names only ops of its past")
                named.add(op)
                op = self.received[op.prev] if op.prev else None

        return named


def is_limit_on(fact: Fact, user: bytes) -> bool:
    return fact.kind == "role" and binary(fact.keys["user"], 32) == user


def is_grant_of(fact: Fact, user: bytes) -> bool:
    return fact.kind in ("grant", "role") and fact.keys["role"] != "none" and binary(fact.keys["user"], 32) == user
