#!/usr/bin/env python3
"""Checks that no released verifier finds an operator eligible whose benefits the party withholds.

    verifiers.py [RELEASED_PRECINTO_BINARY...]

Needs the git history, the packages of sdk/typescript, and a Python with the dependencies of sdk/python.
Prints the results of each verifier by label. The exit code is 0 only if nothing failed.
"""

import base64
import hashlib
import json
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import cbor2

ROOT = Path(__file__).resolve().parents[2]
PARTY = "br-rfb"
RELEASES = {
    "8103445": (0, 1),
    "f60a54c1": (0, 2),
    "b50b1146": (0, 3),
    "06c50852": (0, 4),
    "75f83027": (0, 5),
    "ed107089": (0, 6),
}
LABELS = {
    "proof/1": (0, 3),
    "proof/2": (0, 4),
    "proof/3": (0, 5),
    "answer/1": (0, 4),
    "answer/2": (0, 5),
    "list/1": (0, 3),
    "list/2": (0, 4),
}
"""The released labels, each with the first release that decides eligibility from such a file."""
REFUSED = (1, 6)

DRIVER = """
import { readFileSync } from "node:fs";
import * as sdk from "./src/index.ts";
const args = process.argv.slice(2);
const option = (name) => args[args.indexOf(name) + 1];
const time = (name) => BigInt(Date.parse(option(name)));
const [file, trust] = [readFileSync(args[0]), sdk.readTrust(readFileSync(option("--trust")))];
async function decide() {
  if (sdk.isListProof?.(file)) return { rows: (await sdk.verifyList(file, trust)).rows };
  const proven = sdk.verify(file, trust);
  if (proven.answer) return { reason: proven.answer.result, yes: proven.answer.yes };
  const asked = () => ({ party: option("--party"), effectiveMs: time("--effective"), knownMs: time("--known") });
  return sdk.benefits?.(proven, asked()) ?? [];
}
try {
  console.log(JSON.stringify(await decide(), (_, it) => (typeof it === "bigint" ? Number(it) : it)));
  process.exitCode = 5; // 0 would mean yes
} catch (error) {
  process.exitCode = error instanceof sdk.Refused ? 1 : 70;
}
"""


@dataclass(frozen=True)
class Case:
    """A file, and the part of its result that concerns the party."""

    label: str
    body: bytes
    times: tuple[int, int] | None = None
    """The effective and the recorded time, for a file without a question."""
    rows: tuple[int, ...] = ()

    def file(self) -> bytes:
        tag = f"precinto/{self.label}".removesuffix("/1").encode()
        digest = hashlib.sha256(bytes([len(tag)]) + tag + self.body).digest()
        return cbor2.dumps([f"precinto/{self.label}", self.body, digest])


def relabelled(encoded: str, times: tuple[int, int] | None = None, rows: tuple[int, ...] = ()) -> Iterator[Case]:
    """Yields a file under its own label, and under each released label of its kind."""
    label, body, _ = cbor2.loads(base64.b64decode(encoded))
    case = Case(label.removeprefix("precinto/"), body, times, rows)
    assert case.file() == base64.b64decode(encoded)
    kind = case.label.split("/")[0]
    yield from (replace(case, label=it) for it in {case.label, *LABELS} if it.startswith(kind))


def cases(reason: str, proofs: list[Any], answers: list[Any], listed: Any) -> Iterator[Case]:
    """Yields each form of each question to which the vectors give the party this reason."""
    for proof in proofs:
        times = {
            (it["effective_ms"], it["known_ms"])
            for it in proof["questions"]
            if {row.split(",")[3] for row in it["results"] if row.startswith(PARTY)} & {"due", reason} == {reason}
        }
        yield from (case for it in times for case in relabelled(proof["bundle"], it))
    for answer in (it for it in answers if it["reason"] == reason):
        yield from relabelled(answer["file"])
        ((effective, known), _), bundle, _ = cbor2.loads(cbor2.loads(base64.b64decode(answer["file"]))[1])
        bare = Case("proof/3", cbor2.dumps(bundle), (effective, known))
        yield from relabelled(base64.b64encode(bare.file()).decode(), bare.times)
    rows = tuple(at for at, it in enumerate(listed["rows"]) if it["reason"] == reason)
    yield from relabelled(listed["file"], rows=rows)


def objects(value: Any) -> Iterator[dict[str, Any]]:
    """Yields the JSON objects at any depth."""
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    for it in value if isinstance(value, list) else ():
        yield from objects(it)


def outcome(command: list[str], version: tuple[int, ...], case: Case, directory: Path) -> str:
    """Returns `yes`, `no`, `unproven`, `refused`, or `undecided` for a verified file without a decision."""
    (directory / "file").write_bytes(case.file())
    options = ["--check"] if (decides := version >= LABELS["proof/1"]) else []
    if decides and case.times:
        effective, known = (datetime.fromtimestamp(it / 1000, UTC).isoformat() for it in case.times)
        options += ["--party", PARTY, "--effective", effective, "--known", known]
    arguments = [*command, str(directory / "file"), "--trust", str(directory / "trust"), "--json", *options]
    ran = subprocess.run(arguments, capture_output=True, text=True, timeout=60, check=False)
    if ran.returncode in REFUSED and "Traceback" not in ran.stderr:
        return "refused"
    if ran.returncode not in (0, 5):
        sys.exit(f"{arguments} failed with exit code {ran.returncode}: {ran.stderr}")
    found = list(objects(json.loads(ran.stdout)))
    if case.rows:
        rows = next(it["rows"] for it in found if "rows" in it)
        found = [rows[at] for at in case.rows]
    reasons = {it.get("reason") for it in found} - {None}
    is_flagged = any(it.get(name) is True for it in found for name in ("due", "eligible", "yes"))
    if "due" in reasons or is_flagged or (decides and ran.returncode == 0):
        return "yes"
    if "unproven" in reasons or any(it.get("complete") is False for it in found):
        return "unproven"
    return "no" if decides and reasons else "undecided"


def verifiers(directory: Path) -> Iterator[tuple[str, list[str], tuple[int, ...]]]:
    """Yields the name, the command and the version of each verifier."""
    modules = ROOT / "sdk/typescript/node_modules"
    for commit, version in RELEASES.items():
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", "--prefix", f"{commit}/", commit, "sdk"])
        subprocess.run(["tar", "x", "-C", directory], input=archive, check=True)
        sdk = directory / commit / "sdk"
        python = ["env", f"PYTHONPATH={sdk / 'python/src'}", sys.executable, "-m", "precinto.verify"]
        yield f"Python {commit}", python, version
        source = sdk / "typescript/driver.js"
        driver = sdk / "driver.mjs"
        source.write_text(DRIVER)
        options = ["--bundle", "--platform=node", "--format=esm", "--log-level=error", f"--outfile={driver}"]
        environment = os.environ | {"NODE_PATH": str(modules)}
        subprocess.run([modules / ".bin/esbuild", source, *options], env=environment, check=True)
        yield f"TypeScript {commit}", ["node", str(driver)], version
    for binary in sys.argv[1:]:
        numbers = re.findall(r"\d+", subprocess.check_output([binary, "--version"], text=True))
        yield binary, [binary, "verify"], tuple(map(int, numbers[:2]))


def main() -> int:
    withholding, benefit, question, lists = (
        json.loads((ROOT / f"schemas/vectors/{it}.json").read_text())
        for it in ("withholding", "benefit", "question", "list")
    )
    withheld = list(cases("withheld", withholding["proofs"], withholding["answers"], withholding["list"]))
    for it in withholding["joined"]:
        if it["reason"] != "due":
            withheld += relabelled(it["bundle"], (it["effective_ms"], it["known_ms"]))
    for it in withholding["released"]:
        rows = tuple(at for at, reason in enumerate(it["reasons"]) if reason == "withheld")
        withheld += relabelled(it["file"], rows=rows)
    # The positive control: files without a withholding, relabelled and read by the same code.
    due = cases("due", benefit["proofs"][:1], question["accepted"], lists["accepted"][0])
    controls = {it.label: it for it in due if it.label in LABELS}
    assert controls.keys() == LABELS.keys() <= {it.label for it in withheld}
    failed = 0
    with tempfile.TemporaryDirectory() as temporary:
        directory = Path(temporary)
        (directory / "trust").write_text(json.dumps(question["trust"]))
        for name, command, version in verifiers(directory):
            print(name)
            for label in sorted({it.label for it in withheld}):
                found = Counter(outcome(command, version, it, directory) for it in withheld if it.label == label)
                control = outcome(command, version, controls[label], directory) if label in LABELS else "none"
                is_able = label in LABELS and version >= LABELS[label]
                # Every release reads the first label, even if it cannot decide eligibility.
                is_blind = control != "yes" if is_able else (label, control) == ("proof/1", "refused")
                failed += (fails := "yes" in found or is_blind)
                counts = ", ".join(f"{count} {it}" for it, count in sorted(found.items()))
                print(f"  {label}: {counts}; control: {control}{' FAILED' if fails else ''}", flush=True)
    print(f"{failed} failed")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
