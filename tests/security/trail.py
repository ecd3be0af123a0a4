"""Passes a name and identifiers in every text parameter of every read. The audit trail and the log may hold
none.

Usage: trail.py URL NODE_DIRECTORY
"""

import sys
import time

from probe import Node

SEARCHED = ["quintanilla", "uy-rut 214033020011", "container CSQU3054383"]
RESULTS = "/v1/records/control-result"
RECORD = {
    "reference": "quintanilla",
    "kind": "control",
    "controlled": "2026-06-02T09:00:00Z",
    "entered": "2026-06-02T10:00:00Z",
    "direction": "import",
    "transport_mode": "1",
    "hs_edition": "2022",
    "selection": {"reason": "officer"},
    "controls": ["40"],
    "result": "A1",
    "author": {"pseudonym": "a" * 32, "method": "goods", "remarks": "Driver Zacarias Quintanilla"},
}


def main() -> None:
    node = Node(*sys.argv[1:])
    filed = node.ok("officer", "POST", f"{RESULTS}?wait=committed&timeout_ms=30000", {"records": [RECORD]})
    for request in (it for it in node.requests() if it.method == "GET"):
        for parameter in request.operation.get("parameters", []):
            for text in SEARCHED if "string" in parameter["schema"].get("type", "") else []:
                node.send("auditor", "GET", request.target(**{parameter["name"]: text}))

    # The trail is written in order, so this search, which names its match, comes after all others.
    record = filed["results"][0]["id"]
    lines = []
    deadline = time.monotonic() + 60
    while not any('"account":"inspector"' in it and f'"records":["{record}"]' in it for it in lines):
        assert time.monotonic() < deadline, "the trail does not name the record that a search found"
        node.ok("inspector", "GET", f"{RESULTS}?text=Zacarias+Quintanilla")
        time.sleep(0.2)
        files = [*(node.directory / "audit").iterdir(), node.directory / "node.log"]
        lines = [line for it in files for line in it.read_text().lower().splitlines()]
    leaks = [line for line in lines if any(it.split()[-1].lower() in line for it in SEARCHED)]
    assert not leaks, "\n".join(leaks)
    print(f"trail: no searched text in {len(lines)} lines")


if __name__ == "__main__":
    main()
