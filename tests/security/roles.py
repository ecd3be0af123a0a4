"""Calls every operation of a running node with every role, and compares the result with
docs/assurance/ROLES.md.

Usage: roles.py URL NODE_DIRECTORY. With UPDATE_DOCS=1, rewrites the page's tables instead.
"""

import difflib
import os
import sys
from collections import defaultdict
from itertools import groupby
from pathlib import Path

from probe import Node, Request

PAGE = Path(__file__).parents[2] / "docs/assurance/ROLES.md"
MARK = "<!-- The rest of this page is generated. -->\n"
ROLES = ["admin", "officer", "supervisor", "inspector", "annotator", "analyst", "auditor"]
# The kinds of token that have no role.
SCOPES = ["restore", "monitoring"]
CALLERS = ROLES + SCOPES


def permitted(node: Node, request: Request) -> tuple[bool, ...]:
    """Returns, for each caller, whether the node lets the request pass its role check."""
    responses = [node.send(it, request.method, request.target(), request.body) for it in CALLERS]
    passed = tuple(body.get("code") != "role-required" for _, body in responses)
    assert any(passed) and all(body.get("code") != "unauthorized" for _, body in responses), responses
    # A request that is invalid for every role may have ended before the role check.
    is_invalid = all(status in (400, 415) for status, _ in responses[: len(ROLES)])
    assert not is_invalid, f"probe.py needs valid input for {request.method} {request.route}: {responses[0]}"
    return passed


def tables(node: Node) -> str:
    sections = defaultdict(list)
    public = []
    for (method, route), group in groupby(node.requests(), lambda it: (it.method, it.route)):
        requests = list(group)
        first = requests[0]
        name = f"`{method} {route}`"
        summary = " ".join(first.operation["summary"].split()).rstrip(".")
        if node.send(None, method, first.target(), first.body)[1].get("code") != "unauthorized":
            public.append(f"* {name}: {summary}\n")
            continue
        outcomes = defaultdict(list)
        for it in requests:
            outcomes[permitted(node, it)].append(it.variant)
        for passed, variants in outcomes.items():
            case = f" ({', '.join(variants)})" if len(outcomes) > 1 and any(variants) else ""
            cells = " | ".join("yes" if it else "-" for it in passed)
            sections[first.operation["tags"][0]].append(f"| {summary}{case}<br>{name} | {cells} |\n")
    head = f"| Operation | {' | '.join(CALLERS)} |\n|---|{':-:|' * len(CALLERS)}\n"
    text = "\n## Without an account\n\n" + "".join(public)
    for tag, rows in sorted(sections.items()):
        text += f"\n## {'AEO' if tag == 'aeo' else tag.capitalize()}\n\n{head}{''.join(rows)}"
    return text


def main() -> None:
    node = Node(*sys.argv[1:])
    for scope in SCOPES:
        form = {"name": f"probe-{scope}", "roles": [], "days": 1, scope: True}
        node.tokens[scope] = node.ok("admin", "POST", "/v1/users/admin/tokens", form)["token"]
    committed = PAGE.read_text()
    try:
        observed = committed.split(MARK)[0] + MARK + tables(node)
    finally:
        for scope in SCOPES:
            node.ok("admin", "DELETE", f"/v1/users/admin/tokens/probe-{scope}")
    if os.environ.get("UPDATE_DOCS"):
        PAGE.write_text(observed)
    elif observed != committed:
        print(*difflib.unified_diff(committed.splitlines(), observed.splitlines(), n=0), sep="\n")
        sys.exit("ROLES.md differs from the node. If intended: UPDATE_DOCS=1 tests/security/schemathesis.sh")
    print("roles: docs/assurance/ROLES.md matches the node")


if __name__ == "__main__":
    main()
