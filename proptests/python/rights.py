"""Section 3 of the protocol: which of the received ops are valid. All others are held."""

from copy import copy

from ops import MEMBER_KINDS, Author, Fact, Op, Role
from replica import Replica, is_grant_of, is_limit_on
from text import binary


def valid_ops(replica: Replica) -> set[Op]:
    """Judges the owner's ops, then the curators' ops, then the rest. No step depends on a later one."""
    ops = set(replica.received.values())
    revocations = {op for op in ops if any(fact.kind == "revoke" for fact in op.facts)}
    owners_ops = {op for op in ops - revocations if op.author.user == replica.owner}

    # Rule 1.
    valid_owners_ops = {x for x in owners_ops if not revocations_against(x, revocations)}
    owners_facts = member_facts(valid_owners_ops)

    # Rule 2.
    others = {x for x in ops - revocations - owners_ops if not is_held_by_revocation(replica, x, revocations, owners_facts)}

    # Rules 4 and 5, in pass 1.
    curators_ops = {x for x in others if role_of(replica, x, owners_facts) == Role.curator}
    valid_curators_ops = {x for x in curators_ops if need_of(x) <= Role.curator}

    # Rules 4 and 5, in pass 2.
    all_facts = owners_facts + member_facts(valid_curators_ops)
    valid_rest = {x for x in others - curators_ops if need_of(x) <= min(role_of(replica, x, all_facts), Role.contributor)}

    return revocations | valid_owners_ops | valid_curators_ops | valid_rest


def present_role(replica: Replica, valid: set[Op], user: bytes) -> Role:
    """The role that the user's next op would have, if it saw all ops of the album."""
    if user == replica.owner:
        return Role.owner

    # Rule 3 asks only who wrote an op and what it sees, so any op can stand in for the next one.
    x = copy(replica.received[replica.album])
    x.author = Author(user, device=b"", is_root=False)
    x.past = set(replica.received.values())

    owners_facts = member_facts({op for op in valid if op.author.user == replica.owner})
    if role_of(replica, x, owners_facts) == Role.curator:
        return Role.curator
    return min(role_of(replica, x, member_facts(valid)), Role.contributor)


def member_facts(ops: set[Op]) -> list[Fact]:
    return [fact for op in ops for fact in op.facts if fact.kind in MEMBER_KINDS]


def revocations_against(x: Op, revocations: set[Op]) -> set[Op]:
    """The revocations of x's device that do not see x."""
    if x.author.is_root:
        return set()

    by_same_user = {op for op in revocations if op.author.user == x.author.user}
    of_device = {op for op in by_same_user if binary(op.facts[0].keys["device"], 32) == x.author.device}
    return {op for op in of_device if not op.sees(x)}


def is_held_by_revocation(replica: Replica, x: Op, revocations: set[Op], owners_facts: list[Fact]) -> bool:
    """Rule 2."""
    if accepts_naming(replica, x, owners_facts):
        return False

    against = revocations_against(x, revocations)
    limits = {fact.op for fact in owners_facts if is_limit_on(fact, x.author.user) and fact.op.sees(x)}

    if not limits:
        return bool(against)
    return all(limit.past & against for limit in limits)


def accepts_naming(replica: Replica, x: Op, facts: list[Fact]) -> list[Fact]:
    return [fact for fact in facts if fact.kind == "accept" and x in replica.accepted[fact]]


def role_of(replica: Replica, x: Op, facts: list[Fact]) -> Role:
    """Rule 3, where `facts` is F."""
    grants = [fact for fact in facts if is_grant_of(fact, x.author.user) and x.sees(fact.op)]
    limits = [fact for fact in facts if is_limit_on(fact, x.author.user)]
    accepts = accepts_naming(replica, x, facts)

    def is_left_out(limit: Fact, grant: Fact) -> bool:
        came_before_grant = grant.op.sees(limit.op)
        came_after_x = limit.op.sees(x)
        is_waived = any(accept.op.sees(limit.op) for accept in accepts)
        return came_before_grant or came_after_x or is_waived

    def result_for(grant: Fact) -> Role:
        counted = [limit for limit in limits if not is_left_out(limit, grant)]
        return min(Role[fact.keys["role"]] for fact in [grant, *counted])

    return max(map(result_for, grants), default=Role.none)


def need_of(op: Op) -> Role:
    """The highest role that any change of the op needs, by the two tables of section 2."""
    to_add = [need_to_add(fact) for fact in op.facts]
    to_remove = [need_to_remove(fact, op.author.user) for fact in op.removed]
    return max([Role.viewer, *to_add, *to_remove])


def need_to_add(fact: Fact) -> Role:
    if fact.kind in ("genesis", "album"):
        return Role.owner
    if fact.kind in ("grant", "role") and fact.keys["role"] == "curator":
        return Role.owner
    if fact.kind in ("grant", "role", "accept"):
        return Role.curator
    if fact.kind in ("rating", "chat"):
        return Role.viewer
    return Role.contributor


def need_to_remove(fact: Fact, user: bytes) -> Role:
    if fact.kind == "album":
        return Role.owner
    if fact.op.author.user != user:
        return Role.curator
    return need_to_add(fact)
