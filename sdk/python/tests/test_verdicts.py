"""After every random act, all routes and verifiers agree, and no act of the issuer ends a withholding.

The stories of all seeds run in step on one network. It begins with the aeo contract of release 0.5, which
records no extension. `VERDICT_SEEDS` sets the number of stories.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import tarfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import asdict
from datetime import UTC, datetime, timedelta

import pytest

from network import CONTRACTS, ROOT, Network, eventually
from precinto.verify import Trust, verify, verify_list
from verdict_story import BACKDATED, ISSUER, PARTY, PAST, ROLES, TERMS, Account, Story, cnpj, form_of

SEEDS = sorted({108, 174, *range(int(os.environ.get("VERDICT_SEEDS", "4")))})
"""In story 108, an identifier leads to a withheld operator, and to one whose TIN was released. In story
174, a branch's head office leads to a withheld operator that has only a site's role."""
STEPS = 18
UPGRADE_STEP = 8
RESTARTS = {6: 2, 13: 1, 15: 2}
"""The node that is killed after a step."""
BENEFIT = {"mra": "south", "partner": ISSUER, "member": PARTY, "role": "exporter", "type": "AEOS"}
DECLARATION = {
    **{"reference": "D-1", "direction": "import", "transport_mode": "1", "hs_edition": "2022"},
    **{"lines": [{"line": 1, "hs": "080390"}], "identifiers": [{"scheme": "ucr", "value": "D1"}]},
}
TYPESCRIPT = """
import { readFileSync } from "node:fs";
import { readTrust, verify, verifyList } from "%s/sdk/typescript/src/index.ts";
const trust = readTrust(readFileSync("trust"));
const covered = ({ covers = [] }) =>
  covers.flatMap(({ number, roles }) => roles.map((it) => number + ":" + it));
const summary = (it) => [it.reason, ...covered(it).sort()].join(" ");
const reasons = async (name, file = readFileSync(name)) =>
  name.startsWith("list")
    ? (await verifyList(file, trust)).rows.map(summary)
    : [verify(file, trust).answer.result];
Promise.all(process.argv.slice(2).map((it) => reasons(it))).then((it) => console.log(JSON.stringify(it)));
"""


@pytest.fixture(scope="module")
def network(tmp_path_factory):
    directory = tmp_path_factory.mktemp("verdicts")
    contracts = shutil.copytree(CONTRACTS, directory / "contracts")
    with tarfile.open(ROOT / "tests/compat/75f83027/network.tar.xz") as kit:
        modules = (kit.extractfile(it).read() for it in kit if it.name.endswith(".wasm"))
        (contracts / "aeo.wasm").write_bytes(next(it for it in modules if b"aeo.withheld" in it))
    (contracts / "aeo.toml").write_text((CONTRACTS / "aeo.toml").read_text().split("[methods.extend]")[0])
    network = Network(directory, contracts=contracts)
    try:
        network.start()
        yield network
    finally:
        network.close()


def run(network, member, account, line):
    def succeeded():
        done = network.run("--at", member, "--account", account, "--json", *line.split())
        return done.returncode == 0 and done.stdout

    # A node may not have the proposal yet on which it is to decide.
    return json.loads(eventually(line, succeeded, 60))


def manuals_lookup():
    """Returns the function with which the manual tells a national system to use its copy."""
    blocks = (ROOT / "docs/integrating/FEED.md").read_text().split("```python\n")
    names = {}
    exec(next(it for it in blocks if it.startswith("def authorizations")).split("```")[0], names)  # noqa: S102
    return names["authorizations"]


def covered(row):
    """Returns the eligible pairs of a number and a role in a row of the node or of a verifier."""
    return {(it["number"], role) for it in row.get("covers", []) for role in it["roles"]}


def summary(row):
    return " ".join([row["reason"], *sorted(map(":".join, covered(row)))])


class Routes:
    """Asks every route of the party's node, and compares the answers."""

    def __init__(self, party, issuer, directory):
        self.party = party
        self.issuer = issuer
        self.directory = directory
        self.lookup = manuals_lookup()
        trust = party.checked(party.http.get("trust")).content
        (directory / "trust").write_bytes(trust)
        self.trust = Trust.from_json(trust)
        self.copy = {}
        self.cursor = {}
        self.proofs = {}
        """The reasons that each saved proof must give."""
        self.refused = {}
        """The questions of each story that a recorded entry made ineligible at the last step."""
        self.extensions = set()
        self.branch_answers = set()
        """For each modelled answer: whether a head office did not cover it, and whether one decided it."""
        self.can_record = False
        """Whether the channel has a contract that records extensions."""
        self.failures = {}
        """The acts and the failure of each story that has ended, while the others go on."""

    def follow(self, stories):
        """Waits for the issuer's last act, shows the party all identifiers, and updates the copy."""
        expected = {number: it.name for story in stories for number, it in story.granted.items()}
        self.party.get("aeo/mras/south", consistency="linearizable")

        def has_records():
            rows = self.party.post("aeo/check", {"entries": list(expected)})["rows"]
            return {it["entry"]: it["authorization"].get("name") for it in rows} == expected

        eventually("the party holds the records", has_records)
        entries = [f"{scheme} {value}" for story in stories for scheme, value in story.identifiers]
        for time in ({}, {"date": PAST.isoformat()}):
            self.party.post("aeo/check", {"entries": entries, **time})
        if self.can_record:
            eventually("the extensions are recorded", lambda: self.is_settled(list(expected)))
        self.follow_feed()
        self.issuer.get("aeo/mras/south", consistency="linearizable")

    def is_settled(self, numbers):
        """Whether the ledger has every extension, also those that cover only past days."""
        times = ({}, {"date": PAST.isoformat()})
        checks = [self.party.post("aeo/check", {"entries": numbers, **time}) for time in times]
        return not any(row.get("withheld", {}).get("unrecorded") for it in checks for row in it["rows"])

    def follow_feed(self):
        while True:
            page = self.party.get("feed", types="authorization", **self.cursor)
            self.copy |= {it["key"]: it for it in page["items"] if it["kind"] == "authorization"}
            self.cursor = {"after": page["next"]}
            if not page["more"]:
                break

    def compare(self, story):
        try:
            refused = set()
            for time in (PAST, datetime.now(UTC).replace(microsecond=0) + timedelta(hours=1)):
                refused |= self.compare_at(story, time.strftime("%Y-%m-%dT%H:%M:%SZ"), is_past=time is PAST)
            if not story.log[-1].startswith("lift"):
                assert self.refused.get(story.seed, set()) <= refused, "only a lifting ends a withholding"
            self.refused[story.seed] = refused
        except AssertionError as error:
            self.failures[story.seed] = "\n".join([f"seed {story.seed}:", *story.log, str(error)])

    def compare_at(self, story, time, is_past):
        """Returns the operators that are withheld by a recorded entry."""
        numbers = list(story.granted)
        entries = numbers + [f"{scheme} {value}" for scheme, value in story.identifiers]
        rows = self.party.post("aeo/check", {"entries": entries, "date": time})["rows"]
        by_number = dict(zip(numbers, rows, strict=False))
        withheld = {story.granted[it].holder for it, row in by_number.items() if "withheld" in row}
        assert story.must_be_withheld(is_past) <= withheld, f"at {time}"
        if not is_past:
            assert withheld <= story.may_be_withheld()
            story.see(by_number)
        for number, row in by_number.items():
            self.compare_number(number, row, time, is_past)
        is_recorded = not any(it.get("withheld", {}).get("unrecorded") for it in rows)
        self.extensions |= {is_recorded for it in rows if "extends" in it.get("withheld", {})}
        role = story.role_random.choice(ROLES)
        asked = {"entries": entries[len(numbers) :], "date": time, "role": role}
        rows_in_role = self.party.post("aeo/check", asked)["rows"]
        is_recorded = is_recorded and not any(
            it.get("withheld", {}).get("unrecorded") for it in rows_in_role
        )
        # A declaration has no role for a warehouse.
        if role != "warehouse-keeper":
            declared = self.declared(story.identifiers, role, time)
            assert list(map(summary, declared)) == list(map(summary, rows_in_role)), role
        lookups = self.party.post("aeo/tags", {"identifiers": list(map(form_of, story.identifiers))})
        for identifier, row, row_in_role, lookup in zip(
            story.identifiers, rows[len(numbers) :], rows_in_role, lookups["lookups"], strict=True
        ):
            assert covered(row_in_role) == {it for it in covered(row) if it[1] == role}, (identifier, role)
            assert row["eligible"] == bool(covered(row)), identifier
            self.compare_benefit(identifier, row_in_role, {"role": role, "date": time}, is_recorded)
            self.compare_identifier(identifier, row, time)
            # An identifier may be withheld although its authorization is not, but never the reverse.
            if deciding := by_number.get(row.get("authorization", {}).get("number")):
                tags = lookup["own"] + lookup["head_office"] + [it["operator"] for it in row["others"]]
                is_covered = row.get("withheld", {}).get("operator") in tags and not row["eligible"]
                assert row["reason"] == deciding["reason"] or is_covered, identifier
            assert not (identifier in withheld and row["eligible"]), identifier
            if not is_past:
                self.compare_copy(identifier, lookup, row)
                self.compare_model(story, identifier, row, withheld)
        self.prove_list(story, rows, {"date": time})
        self.prove_list(story, rows_in_role, {"date": time, "role": role})
        self.prove_benefit(story, rows_in_role, {"date": time, "role": role})
        kept = (
            it
            for it, row in by_number.items()
            if not row.get("withheld", {"unrecorded": True}).get("unrecorded")
        )
        return {(story.granted[it].holder, is_past) for it in kept}

    def compare_copy(self, identifier, lookup, row):
        """The copy gives the node's verdict, or refers to the node because of a withholding."""
        found = self.lookup(lookup, self.copy)
        if not found and row["match"] == "identifier":
            tags = {*lookup["own"], *lookup["head_office"]}
            rows = (it["authorization"] for it in self.copy.values())
            assert any("withheld" in it and tags & set(it["tags"]) for it in rows), identifier
        else:
            pairs = {
                (it["number"], role)
                for it in found
                for each in it["arrangements"]
                for role in each["roles"]
            }
            assert pairs == (covered(row) if row["match"] == "identifier" else set()), identifier
            assert any(it["eligible"] for it in found) == bool(pairs), identifier

    def compare_model(self, story, identifier, row, withheld):
        """A yes covers the model's roles, and no role is missing unless the party withholds an operator."""
        if row["match"] == "other-identifier":
            return
        pairs, lost = story.expected(identifier)
        self.branch_answers.add((bool(row.get("head_office_only")), "branch" in row.get("evidence", [])))
        assert covered(row) <= pairs, identifier
        if not withheld & story.related(identifier):
            assert covered(row) == pairs, identifier
            named = {it["number"] for it in row.get("suspended_or_revoked", [])}
            assert named == (lost if pairs else set()), identifier

    def declared(self, identifiers, role, time):
        operators = ({"role": role, "scheme": scheme, "value": value} for scheme, value in identifiers)
        declarations = [{**DECLARATION, "accepted": time, "operators": [it]} for it in operators]
        answer = self.party.post("aeo/eligibility", {"declarations": declarations})
        return [it["operators"][0]["result"] for it in answer["declarations"]]

    def compare_number(self, number, row, time, is_past):
        verdict = (row["reason"], row.get("withheld"))
        assert not ("withheld" in row and row["eligible"]), number
        page = self.party.get(f"aeo/numbers/{ISSUER}/{number}/eligibility", date=time)
        assert (page["arrangements"][0]["reason"], page.get("withheld")) == verdict, number
        listed = self.party.get("aeo/register", operator=row["authorization"]["operator"], effective=time)
        listed = next(it for it in listed["authorizations"] if it["number"] == number)
        assert (listed["reason"], listed.get("withheld")) == verdict, number
        if not is_past:
            item = self.copy[f"authorization/{ISSUER}/{number}"]["authorization"]
            assert (item["reason"], item.get("withheld")) == verdict, number

    def compare_benefit(self, identifier, row, asked, is_recorded):
        question = {**BENEFIT, **form_of(identifier), **asked}
        reason = row["reason"] if "authorization" in row else "unknown-operator"
        answer = self.party.get("aeo/benefit", **question)
        assert answer["reason"] == reason, question
        named = [[it["number"] for it in of.get("suspended_or_revoked", [])] for of in (answer, row)]
        assert named[0] == named[1], question
        if is_recorded and row["match"] == "identifier":
            assert self.issuer.get("aeo/benefit", **question)["reason"] == reason, question

    def compare_identifier(self, identifier, row, time):
        shown = self.party.get("aeo/operators/{}/{}".format(*identifier), effective=time)
        shown = {it["number"]: it for operator in shown["operators"] for it in operator["authorizations"]}
        found = [row["authorization"], *row["others"]] if "authorization" in row else []
        assert shown.keys() == {it["number"] for it in found}, identifier
        if row["reason"] == "withheld":
            assert any(it.get("withheld_by") for it in shown.values()), identifier

    def prove_list(self, story, rows, asked):
        """A proof gives the node's verdict. The node refuses one only if the ledger lacks an extension."""
        is_recorded = [not it.get("withheld", {}).get("unrecorded") for it in rows]
        provable = [
            it for it, kept in zip(rows, is_recorded, strict=True) if kept and "authorization" in it
        ]
        if provable:
            form = {"entries": [it["entry"] for it in provable], **asked}
            file = self.party.checked(self.party.proof("POST", "aeo/check/proof", json=form)).content
            proven = [asdict(it) for it in verify_list(file, self.trust).rows]
            for row, result in zip(provable, proven, strict=True):
                assert summary(result) == summary(row), (row["entry"], asked)
                assert result["authorization"]["number"] == row["authorization"]["number"], row["entry"]
            self.keep("list", story, file, list(map(summary, provable)))

    def prove_benefit(self, story, rows, asked):
        at = story.random.randrange(-len(story.identifiers), 0)
        query = {**BENEFIT, **form_of(story.identifiers[at]), **asked}
        response = self.party.proof("GET", "aeo/benefit/proof", params=query)
        if response.is_success:
            reason = rows[at]["reason"] if "authorization" in rows[at] else "unknown-operator"
            assert verify(response.content, self.trust).answer.reason == reason, query
            self.keep("benefit", story, response.content, [reason])
        else:
            assert not rows[at]["eligible"] or rows[at]["match"] == "other-identifier", response.text
            assert response.json()["code"] in ("withholding-not-recorded", "invalid-parameter"), (
                response.text
            )

    def keep(self, kind, story, file, reasons):
        """Saves a story's proof of each step for the other verifiers, if a row is withheld or eligible."""
        if any(it.startswith(("withheld", "due ")) for it in reasons):
            # The list without a role comes first, and shows more.
            name = f"{kind}-{story.seed}-{len(story.log)}"
            if name in self.proofs and len(reasons) < len(self.proofs[name]):
                return
            (self.directory / name).write_bytes(file)
            self.proofs[name] = reasons


@pytest.mark.network
def test_every_route_gives_one_verdict_whatever_the_issuer_does(network, tmp_path):
    parties = f"--party {ISSUER} --party {PARTY} --from 2020-01-01"
    run(
        network,
        ISSUER,
        "supervisor",
        f"aeo mra propose south {parties} --types AEOS --roles {'+'.join(ROLES)}",
    )
    run(network, PARTY, "supervisor", "aeo mra accept south")
    shared = "--share aeo --purpose mutual-recognition"
    run(network, ISSUER, "supervisor", f"agreement propose data {parties} {shared}")
    run(network, PARTY, "supervisor", "agreement sign data")
    with ExitStack() as stack:
        accounts = [Account(network, *it) for it in [(1, "officer"), (1, "supervisor"), (2, "supervisor")]]
        for it in accounts:
            stack.enter_context(it.http)
        pool = stack.enter_context(ThreadPoolExecutor(4))
        stories = [Story(it, accounts) for it in SEEDS]
        routes = Routes(accounts[2], accounts[0], tmp_path)
        for step in range(STEPS):
            list(pool.map(Story.step, stories))
            if step == UPGRADE_STEP:
                install = f"proposal new --reason upgrade --install {CONTRACTS / 'aeo.wasm'}"
                proposal = run(network, ISSUER, "admin", install)["id"]
                for member in (ISSUER, PARTY, "pe-sunat"):
                    run(network, member, "admin", f"proposal vote {proposal} yes")
                eventually("the upgrade", lambda it=proposal: is_enacted(accounts[2], it))
                routes.can_record = True
            routes.follow(stories)
            if node := RESTARTS.get(step):
                network.kill(node)
                network.start(node)
                routes.follow(stories)
            list(pool.map(routes.compare, stories))
            stories = [it for it in stories if it.seed not in routes.failures]
            assert stories, "\n\n".join(routes.failures.values())
        assert not routes.failures, "\n\n".join(routes.failures.values())
        assert routes.extensions == {False, True}, "the stories had recorded and unrecorded extensions"
        assert len(routes.branch_answers) == 3, "head offices covered some branches, and not others"
        assert not any(
            it.get("unrecorded") for it in accounts[2].get("aeo/withholdings", limit=1000)["withholdings"]
        )
        verify_elsewhere(network, routes, pool)
        check_link_after_lifting(accounts[0], accounts[2])
        check_link_that_only_a_copy_sees(routes)


def check_link_that_only_a_copy_sees(routes):
    """A withheld firm's branch is refused, although nobody has published or checked its identifier."""
    identifiers = {number: form_of(("br-cnpj", cnpj(39_000_000, number))) for number in (1, 2)}
    for branch, identifier in identifiers.items():
        form = {**identifier, **TERMS, "consent": True, "publish": False}
        routes.issuer.commit("aeo/authorizations", number=f"UNSEEN-{branch}", **form)
    routes.party.get("aeo/mras/south", consistency="linearizable")
    routes.party.commit("aeo/withholdings", number="UNSEEN-1", **{"class": "security"})

    def reason(branch):
        routes.follow_feed()
        item = routes.copy.get(f"authorization/{ISSUER}/UNSEEN-{branch}")
        return item and item["authorization"]["reason"]

    eventually("the withholding in the copy", lambda: reason(1) == "withheld")
    assert reason(2) == "due", "the ledger shows only unrelated tags"
    [lookup] = routes.party.post("aeo/tags", {"identifiers": [identifiers[2]]})["lookups"]
    assert routes.lookup(lookup, routes.copy) == []
    eventually("the extension in the copy", lambda: reason(2) == "withheld", 60)
    assert [it["eligible"] for it in routes.lookup(lookup, routes.copy)] == [False]


def check_link_after_lifting(issuer, party):
    """A branch that is certified after the lifting is withheld on the past days, also at another node."""
    identifiers = {number: form_of(("br-cnpj", cnpj(40_000_000, number))) for number in (1, 2)}

    def certify(branch):
        form = {**identifiers[branch], **TERMS, "consent": True, "publish": True}
        issuer.commit("aeo/authorizations", number=f"LATE-{branch}", **form)
        party.get("aeo/mras/south", consistency="linearizable")

    def reason(**time):
        return issuer.get("aeo/benefit", **BENEFIT, **identifiers[2], **time)["reason"]

    def notices():
        extensions = party.get("aeo/changes")["extensions"]
        return [it for it in extensions if it["authorizations"][0]["number"] == "LATE-2"]

    certify(1)
    decision = {"number": "LATE-1", "class": "security"}
    party.commit("aeo/withholdings", **decision, effective=BACKDATED.isoformat())
    party.commit("aeo/withholdings/lift", **decision)
    certify(2)
    eventually("the extension", lambda: reason(date=PAST.isoformat()) == "withheld")
    assert reason() == "due"
    [notice] = eventually("the notice", notices)
    dismissal = {key: notice[key] for key in ("party", "operator", "recorded_ms")}
    party.checked(party.http.post("aeo/changes/dismiss", json={"withholdings": [dismissal]}))
    assert not notices()


def is_enacted(account, proposal):
    return account.get(f"proposals/{proposal}")["proposal"]["status"] == "enacted"


def verify_elsewhere(network, routes, pool):
    directory = routes.directory
    (directory / "verify.mts").write_text(TYPESCRIPT % ROOT)
    command = [ROOT / "explorer/node_modules/.bin/tsx", "verify.mts", *routes.proofs]
    found = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    assert json.loads(found.stdout or "null") == list(routes.proofs.values()), found.stderr

    def reasons(name):
        done = network.run("verify", str(directory / name), "--trust", str(directory / "trust"), "--json")
        proven = json.loads(done.stdout)
        return [summary(it) for it in proven["proves"][0].get("rows") or [proven["answer"]]]

    assert list(pool.map(reasons, routes.proofs)) == list(routes.proofs.values())
