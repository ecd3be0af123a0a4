"""After every random act, two siblings screen and notify as an independent model does.

`SCREENING_SEEDS` sets the number of stories, each on its own network, and `SCREENING_STEPS` their length.
Nodes use the real clock, so the controls are dated on both sides of each limit instead of growing old.
"""

from __future__ import annotations

import json
import os
import threading
from collections import Counter
from contextlib import ExitStack
from datetime import timedelta
from functools import cache
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from network import eventually
from screening_story import (
    BANANAS,
    COFFEE,
    CONTAINERS,
    FIRMS,
    MARGIN,
    PARTNER,
    PARTNER_NODE,
    SIBLINGS,
    TRAINING,
    Consignment,
    Control,
    Story,
    mistyped,
    text_of,
)
from siblings import running_siblings, settled
from verdict_story import Account

SEEDS = range(int(os.environ.get("SCREENING_SEEDS", "1")))
STEPS = int(os.environ.get("SCREENING_STEPS", "19"))
RESTART_INTERVAL = 9
MAX_LISTED = 5
SCREENER = "analyst"
"""The only account with this role does all screening, so that the access reports show its reads apart."""


@pytest.fixture
def network(tmp_path):
    with running_siblings(tmp_path) as network:
        yield network


class Copy:
    """A national system's copy of the feed."""

    def __init__(self, **query):
        self.query = query
        self.items = {}
        self.stale = set()
        self.retracted = {}
        """The newest version of each result for which a retraction arrived."""
        self.lock = threading.Lock()

    def apply(self, page):
        with self.lock:
            for item in page["items"]:
                if item["kind"] == "reset":
                    self.stale = set(self.items)
                elif item["kind"] == "synced":
                    self.items = {key: it for key, it in self.items.items() if key not in self.stale}
                elif item["kind"] == "gone":
                    self.items.pop(item["key"], None)
                else:
                    self.items[item["key"]] = item
                    self.stale.discard(item["key"])
                if item.get("revision", {}).get("retracted"):
                    self.retracted[item["key"].split("/")[-1]] = item["revision"]["version"]

    def follow(self, account):
        page = account.get("feed", **self.query)
        self.apply(page)
        self.query["after"] = page["next"]
        assert not page["more"]

    def of_kind(self, kind):
        with self.lock:
            return {it[kind]["id"]: it[kind] for it in self.items.values() if it["kind"] == kind}

    def findings(self):
        return {
            key: (it["version"], set(it["concerns"]), it["news"])
            for key, it in self.of_kind("finding").items()
        }


def receive_webhook(stack, address, copy):
    """Returns the URL of a receiver that applies each page to the copy."""

    class Receiver(BaseHTTPRequestHandler):
        def do_POST(self):
            length = int(self.headers["Content-Length"])
            # A node that is killed may leave its request incomplete.
            if len(body := self.rfile.read(length)) == length:
                copy.apply(json.loads(body))
                self.send_response(204)
                self.end_headers()

        def log_message(self, *_):
            pass

    server = stack.enter_context(ThreadingHTTPServer((address, 0), Receiver))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stack.callback(server.shutdown)
    return f"http://{address}:{server.server_port}/"


def listed_ids(screenings):
    return {it["id"] for screening in screenings for it in screening["findings"] + screening["related"]}


class Sibling:
    """Asks every route of one node, and compares the answers with the story's model."""

    def __init__(self, network, node, story, file):
        self.network = network
        self.node = node
        self.story = story
        self.file = file
        self.form = {"declarations": list(map(json.loads, file.read_text().splitlines()))}
        self.screener = story.account(node, SCREENER)
        self.officer = story.account(node, "officer")
        self.default_feed = Copy()
        self.full_feed = Copy(types="finding", concerns="all")
        self.model = ""
        self.scores = []
        self.reads = Counter()
        """The number of the screener's requests that listed or counted each result."""
        self.unknown_reads = 0
        """The number of requests that came too early, and whose answers do not name their findings."""

    def compare(self, ended_flags):
        settled(self.catch_up)
        settled(self.compare_scores, {"screening": "required"})
        settled(self.compare_optional_screening)
        settled(self.compare_eligibility)
        settled(self.compare_list)
        settled(self.compare_command)
        settled(self.compare_news)
        settled(self.compare_retractions, ended_flags)

    def catch_up(self):
        """Waits for all shared results, so that those for training have their chance to flag."""
        self.officer.get("aeo/mras/south", consistency="linearizable")
        self.default_feed.follow(self.officer)
        held = {(key, it["version"]) for key, it in self.default_feed.of_kind("record").items()}
        assert {(it.id, len(it.versions)) for it in self.story.shared()} <= held

    def compare_screening(self, reference, screening):
        story = self.story
        declared = story.declarations[reference]
        matches = story.matches(declared)
        for name, flags in (("findings", True), ("related", False)):
            expected = {key: it for key, it in matches.items() if it.flags == flags}
            listed = {it["id"]: it for it in screening[name]}
            place = f"{name} of {reference}: {declared}"
            assert listed.keys() <= expected.keys(), place
            assert screening[f"total_{name}"] == len(expected), place
            # Controls of one month have the same rank if their times are withheld.
            ranks = sorted((it.rank for it in expected.values()), reverse=True)
            assert [expected[it].rank for it in listed] == ranks[:MAX_LISTED], place
            for key, found in listed.items():
                match = expected[key]
                finding = match.finding
                assert (found["member"], found["version"]) == (finding.owner, finding.version), place
                assert found["controlled_ms"] == finding.earliest.timestamp() * 1000, place
                assert sorted(found["matched"]) == sorted(match.parts), place
                assert {(it["declared"], it["found"]) for it in found["roles"]} == match.roles, place
        lookouts = story.lookouts_on(declared)
        withheld = story.withheld_roles(declared)
        assert {it["id"]: set(it["matched"]) for it in screening["lookouts"]} == lookouts, declared
        assert set(screening["withheld"]) == withheld, declared
        is_flagged = bool(lookouts or withheld or any(it.flags for it in matches.values()))
        assert screening["flagged"] == is_flagged, declared
        if "operators" in screening:
            eligible = [it.get("result", {}).get("eligible") for it in screening["operators"]]
            assert eligible == story.eligibility(declared), declared

    def compare_gaps(self, answer):
        terms = self.story.agreements[-1]
        is_permitted = terms.purpose != TRAINING and not terms.is_suspended
        assert answer.get("findings_not_permitted", []) == ([] if is_permitted else [PARTNER])
        assert "findings_incomplete" not in answer

    def compare_scores(self, query):
        answer = self.screener.post("analytics/score", self.form, reasons=0, **query)
        scores = answer["scores"]
        self.reads.update(listed_ids(it["screening"] for it in scores if "screening" in it))
        assert answer["model"] == self.model
        self.compare_gaps(answer)
        for reference, score in zip(self.story.declarations, scores, strict=True):
            assert "screening" in score, answer["warnings"]
            assert ("score" in score) == bool(self.model), score
            assert ("operators" in score["screening"]) == bool(query), score
            self.compare_screening(reference, score["screening"])
        self.scores = scores

    def compare_optional_screening(self):
        if self.model:
            self.compare_scores({})
        else:
            refusal = self.screener.http.post("analytics/score", json=self.form)
            assert refusal.json().get("code") == "no-active-model", refusal.text

    def compare_eligibility(self):
        answer = self.screener.post("aeo/eligibility", self.form, findings="true")
        self.reads.update(listed_ids(answer["declarations"]))
        self.compare_gaps(answer)
        for reference, screening in zip(self.story.declarations, answer["declarations"], strict=True):
            self.compare_screening(reference, screening)

    def compare_list(self):
        entries = {f"duns {it}": Consignment((("exporter", it),)) for it in FIRMS}
        entries |= {it: Consignment((), it) for it in [*CONTAINERS, mistyped(CONTAINERS[1])]}
        answer = self.screener.post("aeo/check", {"entries": list(entries)}, findings="true")
        self.unknown_reads += 1
        self.compare_gaps(answer)
        counted = set()
        for declared, row in zip(entries.values(), answer["rows"], strict=True):
            matches = self.story.matches(declared)
            counted |= matches.keys()
            assert row.get("findings") == len(matches), row
            roles = {found for it in matches.values() for _, found in it.roles}
            assert set(row.get("finding_roles", [])) == roles, row
            assert {it["id"] for it in row.get("lookouts", [])} == set(self.story.lookouts_on(declared)), (
                row
            )
            assert row["eligible"] == any(self.story.eligibility(declared)), row
        self.unknown_reads -= 1
        self.reads.update(counted)

    def compare_command(self):
        token = self.network.token_file(self.node, SCREENER)
        options = ["--url", self.network.url(self.node), "--token-file", str(token), "--json"]
        done = self.network.run(*options, "score", str(self.file), "--top", "1", "--screening", "required")
        self.unknown_reads += 1
        assert done.returncode == 0, done.stderr
        rows = list(map(json.loads, done.stdout.splitlines()))
        for row in rows:
            self.compare_screening(row["reference"], row["screening"])
        flagged = {it["reference"] for it in self.scores if it["screening"]["flagged"]}
        top, *others = rows
        assert sorted(it["reference"] for it in others) == sorted(flagged - {top["reference"]})
        assert top.get("score") == max(it.get("score", 0) for it in self.scores) or not self.model
        self.unknown_reads -= 1
        self.reads.update(listed_ids(it["screening"] for it in self.scores))

    def compare_news(self):
        expected = self.story.concerning()
        self.full_feed.follow(self.officer)
        assert self.full_feed.findings() == expected
        self.default_feed.follow(self.officer)
        kept = {key: version for key, (version, concerns, _) in expected.items() if "own-aeo" in concerns}
        assert {key: it[0] for key, it in self.default_feed.findings().items()} == kept
        news = {key: version for key, (version, _, is_news) in expected.items() if is_news}
        today = self.officer.get("aeo/changes", limit=1000)
        assert not today["indexing"]
        # Today also reports the corrections and withdrawals of findings that are no longer news.
        listed = [it for it in today["results"] if it["change"] == "new" or it["id"] in news]
        assert {it["id"]: it["version"] for it in listed} == news

    def compare_retractions(self, ended_flags):
        self.default_feed.follow(self.officer)
        check_retractions(self.default_feed, ended_flags)

    def compare_reads(self):
        """The counts are cumulative, so a missing or a surplus read of any step shows at the end."""
        owner = self.story.account(PARTNER_NODE, "supervisor")
        for result in (it for it in self.story.results if it.owner == PARTNER):
            holders = owner.get(f"records/control-result/{result.id}/holders")["holders"]
            reads = [it for holder in holders if holder["node"] == self.node for it in holder["readers"]]
            reads = [it for it in reads if not it.get("training")]
            assert self.story.was_ever_permitted(result) or not reads, result
            reads = [it for it in reads if SCREENER in it["roles"]]
            assert not any(TRAINING in it["purposes"] for it in reads), result
            surplus = sum(it["count"] for it in reads) - self.reads[result.id]
            assert 0 <= surplus <= self.unknown_reads, result


def check_retractions(copy, ended_flags):
    for (reference, key), version in ended_flags.items():
        assert copy.retracted.get(key, 0) > version, f"the flag of {key} on {reference}"


def check_webhook(story, copy, ended_flags):
    assert copy.findings() == story.concerning()
    check_retractions(copy, ended_flags)


def compare_reads(story, siblings):
    # A report follows the end of its period in ledger time, which a transaction advances.
    story.suspend_or_resume()
    for sibling in siblings:
        sibling.compare_reads()


def activate_model(story):
    """Trains a tiny model on old results that match no declaration, and returns its name."""
    records = []
    for at in range(60):
        consignment = Consignment(
            (("exporter", str(710_000_000 + at % 5)),), goods=[BANANAS, COFFEE][at % 2]
        )
        severity = "minor" if at % 2 and at % 7 else None
        records.append(
            Control(consignment, story.now - timedelta(days=100 + at), severity).document(f"T-{at}")
        )
    node = SIBLINGS[0]
    story.account(node, "officer").commit("records/control-result", records=records)
    analyst = story.account(node, "analyst")

    def ended_job():
        job = analyst.get("analytics/training")["job"]
        return job["status"] != "running" and job

    def train():
        analyst.post("analytics/training", {"trees": 3, "incomplete": True})
        job = eventually("the end of the training", ended_job)
        assert job["status"] == "done", job
        return job["model"]

    # The training fails if the node has not indexed the results yet.
    name = settled(train)
    [model] = eventually("the model's record", lambda: analyst.get("records/model")["records"])
    story.account(node, "supervisor").commit(f"records/model/{model['id']}/activate", reason="A test")
    return name


def walk(network, story, siblings, webhook, log):
    """Performs the acts, and returns the number of flags that corrections and withdrawals ended."""
    retraction_count = 0
    acts = story.acts()
    for step in range(STEPS + 1):
        if step == STEPS // 2:
            log.append(f"{(model := activate_model(story))} becomes active")
            for sibling in siblings:
                sibling.model = model
        flags = story.partner_flags()
        stopped = story.random.choice(SIBLINGS) if step % RESTART_INTERVAL == RESTART_INTERVAL - 1 else None
        if stopped:
            log.append(f"node {stopped} is down during the next act")
            network.kill(stopped)
            story.running.remove(stopped)
        act = next(acts) if step else None
        if description := act and act():
            log.append(f"{step}: {description}")
        if stopped:
            network.start(stopped)
            story.running = list(SIBLINGS)
        remaining = story.partner_flags()
        is_revision = act in (story.correct, story.withdraw, story.erase)
        ended_flags = {key: it for key, it in flags.items() if is_revision and key not in remaining}
        retraction_count += len(ended_flags)
        for sibling in siblings:
            sibling.compare(ended_flags)
        settled(check_webhook, story, webhook, ended_flags)
    return retraction_count


@pytest.mark.parametrize("seed", SEEDS)
def test_siblings_screen_and_notify_as_the_model_does(network, tmp_path, seed):
    with ExitStack() as stack:

        @cache
        def account(node, name):
            opened = Account(network, node, name)
            stack.enter_context(opened.http)
            return opened

        story = Story(seed, account)
        log = [story.begin()]
        # Eligibility refers to the time of acceptance, which must follow every withholding and lifting.
        accepted = {"accepted": text_of(story.now + MARGIN)}
        documents = (it.document(reference) | accepted for reference, it in story.declarations.items())
        file = tmp_path / "declarations.jsonl"
        file.write_text("".join(f"{json.dumps(it)}\n" for it in documents))
        siblings = [Sibling(network, it, story, file) for it in SIBLINGS]
        webhook = Copy()
        form = {"feed": True, "topics": ["finding"], "concerns": ["all"]}
        form["url"] = receive_webhook(stack, network.address, webhook)
        account(SIBLINGS[0], "admin").post("webhooks", form)
        try:
            retraction_count = walk(network, story, siblings, webhook, log)
            settled(compare_reads, story, siblings)
        except AssertionError as error:
            error.add_note("\n".join([f"seed {seed}:", *log]))
            raise
        assert retraction_count or seed, "the first story ends a flag"
