"""Federated training with the real Flower. `scripts/python.sh --training` runs this file."""

import hashlib
import json
import random
import re
import shlex
import ssl
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import httpx
import numpy as np
import pytest
from flwr.app import ConfigRecord, Message, RecordDict
from flwr.common import bytes_to_ndarray
from PIL import Image

from federation_data import MEMBERS, contributor, plan_of, run_all
from hiding_data import MIX, contributed, kinds, largest_share, recovered, scans
from network import NODES, eventually, new_address
from precinto.federation import aggregation
from precinto.federation.__main__ import main
from precinto.federation._meanings import check_meanings, declared_meanings
from precinto.federation.connection import Connection, connect
from precinto.federation.documents import encode
from precinto.federation.hiding import History, grouped, hidden, summed
from precinto.federation.keys import Key
from precinto.federation.plan import Plan
from precinto.federation.server import serve
from precinto.federation.sums import Counts, Sums, Totals
from precinto.library.__main__ import main as library
from precinto.training import TrainingError
from precinto.training.__main__ import main as training
from precinto.training._contents import content_of, stored_features
from precinto.training.fitting import with_floor
from training_data import command

WIDTH = 40

# --- Hiding -------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("groups", "left_out"),
    [
        ({"": 10, "a": 19, "b": 45}, {}),
        ({"": 50, "a": 10, "b": 9}, {"b": 9}),
        ({"": 1, "a": 50}, {"": 1}),  # The total minus the label would be the clean scan.
        ({"": 50, "ab": 50, "a": 1}, {"a": 1}),  # One label minus the other would be that scan.
    ],
)
def test_a_scan_needs_a_group_with_its_labels(groups, left_out):
    assert Counter(groups) - kinds(contributed(scans(groups))) == left_out


def test_neither_views_nor_copies_hide_a_scan():
    assert kinds(contributed(scans({"": 10, "a": 5}, views=4))) == {"": 40}
    copies = [it for n in range(10) for it in scans({"a": 1}, prefix=str(n))]
    assert contributed(copies) == []


@pytest.mark.parametrize("views", [1, 2])
def test_any_withdrawal_costs_fewer_than_twenty_scans(views):
    cases = scans(MIX, views)
    history = []
    first = contributed(cases, history)
    assert len(first) == 125 * views
    for withdrawn in {it.scan for it in cases}:
        second = contributed([it for it in cases if it.scan != withdrawn], [*history])
        assert set(second) <= set(first)
        assert len({it.scan for it in first} - {it.scan for it in second}) < 20


@pytest.mark.parametrize("after_release_0_4", [False, True])
def test_no_combination_of_many_runs_isolates_a_scan(after_release_0_4):
    rng = random.Random(1)
    waiting = scans({it: 4 * n for it, n in MIX.items()})
    rng.shuffle(waiting)
    cases = waiting[:300]
    waiting = waiting[300:]
    history = []
    runs = []
    if after_release_0_4:
        runs.append([it for it in cases if kinds(cases)["".join(sorted(it.labels))] >= 10])
        with pytest.deprecated_call():
            history.append(summed(runs[0], "abcd"))
    for n in range(25):
        # A withdrawal, a correction, some new scans, and new ids for all.
        cases.pop(rng.randrange(len(cases)))
        cases[n] = replace(cases[n], labels=frozenset(rng.choice(list(MIX))))
        cases += [waiting.pop() for _ in range(rng.randrange(12))]
        cases = [replace(it, scan=replace(it.scan, id=f"{n}-{it.sha256}")) for it in cases]
        runs.append(contributed(cases, history, rng.choice(["abcd", "abcd", "ab"])))
        assert runs[-1]
    # A scan whose labels have changed since a sum without groups has a share in two sets of ten.
    assert largest_share(runs, "ab") <= (0.2 if after_release_0_4 else 0.1) + 1e-9


def test_a_group_is_fixed_by_its_images():
    first = scans({"": 30, "a": 30})
    history = []
    assert contributed(first, history) == first
    assert contributed(scans({"": 39, "a": 30}), [*history]) == first
    assert kinds(contributed(scans({"": 40, "a": 30}), [*history])) == {"": 40, "a": 30}
    refiled = scans({"": 30, "a": 29}, prefix="new")
    assert kinds(contributed(refiled, [*history])) == {"": 30, "a": 20}
    corrected = replace(first[-1], labels=frozenset())
    assert kinds(contributed([*first[:-1], corrected], [*history])) == {"": 30, "a": 20}
    assert contributed(first, [*history], least=11) == []
    with pytest.deprecated_call():
        assert hidden(first, "a", history, 10).all()


def test_a_copy_does_not_replace_the_contributed_record():
    first = scans({"a": 10})
    history = []
    contributed(first, history)
    copy = replace(scans({"a": 1}, prefix="copy")[0], sha256="other format")
    contents = {it.sha256: it.sha256 for it in first} | {copy.sha256: first[0].sha256}
    for cases in ([copy, *first], [*first, copy]):
        assert grouped(cases, "a", history, 10, contents) == ({it.sha256 for it in first}, {}, set())


def test_the_totals_of_two_runs_do_not_determine_a_withdrawn_scan():
    cases = scans({"": 20, "a": 20})
    history = []
    features = np.maximum(np.random.default_rng(1).normal(1, 1, (len(cases), 512)), 0)
    truth = np.array([["a" in it.labels] for it in cases])
    contributed(cases, history)
    remaining = contributed(cases[1:], history)
    again = np.array([it in remaining for it in cases])
    lost = features[~again]
    assert recovered(features.T @ features - features[again].T @ features[again], lost) < 0.01

    # The totals give the diagonal and the means. The best guess of the other products is independence.
    before = Sums.of(features, truth)
    after = Sums.of(features[again], truth[again])
    sums = (before.first - after.first)[0]
    products = np.outer(sums, sums) / len(lost)
    np.fill_diagonal(products, before.second - after.second)
    assert recovered(products, lost) > 0.4
    # Quite different scans have the same totals: each feature's values can be exchanged within the group.
    features[~again] = np.random.default_rng(2).permuted(lost, axis=0)
    assert np.allclose(Sums.of(features, truth).share(), before.share(), rtol=0, atol=2**-28)


def test_features_are_stored_by_the_pixels_of_an_image(tmp_path, capsys):
    pixels = np.random.default_rng(1).integers(0, 255, (3, 40, 40), np.uint8)
    for name, values in {
        "a.png": pixels[0],
        "a.tif": pixels[0],
        "b.png": pixels[1],
        "c.png": pixels[2],
    }.items():
        Image.fromarray(values).save(tmp_path / name)
    backbone = SimpleNamespace(sha256="1", settings={}, features=lambda it: it.ravel()[:5])
    file = tmp_path / "features.npz"

    def computed(*names):
        cases = [replace(scans({"": 1})[0], path=tmp_path / it) for it in names]
        features = stored_features(file, [(content_of(it), it) for it in cases], backbone, 10_000)
        assert np.allclose(features * 255, [pixels["abc".index(it[0]), 0, :5] for it in names])
        return int(re.search(r"features of (\d+)", capsys.readouterr().err)[1])

    assert computed("a.png", "b.png") == 2
    assert computed("c.png", "a.tif") == 1
    assert computed("b.png") == 1  # The file keeps no image that has left the set.
    backbone.sha256 = "2"
    assert computed("b.png") == 1
    file.write_bytes(file.read_bytes()[:100])
    assert computed("b.png") == 1


def test_two_runs_cannot_both_follow_the_same_history(tmp_path):
    one = History.read(tmp_path)
    other = History.read(tmp_path)
    one.record({"scan/0": ("a",)})
    with pytest.raises(TrainingError, match="another run"):
        other.record({"scan/1": ()})
    History.read(tmp_path).record({"scan/0": ("a",)})
    assert History.read(tmp_path).earlier == [{"scan/0": ("a",)}]
    (tmp_path / "contributions/1.json").rename(tmp_path / "contributions/2.json")
    with pytest.raises(TrainingError, match="lacks a numbered file"):
        History.read(tmp_path)


# --- Rounds -------------------------------------------------------------------------------------------


def members_data(count):
    """Members with other sizes, scanners and labels. Nobody has the third label."""
    rng = np.random.default_rng(1)
    data = []
    for n in range(count):
        truth = rng.random((60 + 50 * n, 3)) < [0.3 * (n != 0), 0.4 * (n != 1), 0]
        features = rng.normal(3 * n, 1 + n, (len(truth), WIDTH)) + truth @ np.eye(3, WIDTH) * 4
        data.append((features.astype(np.float32), truth))
    return data


@pytest.fixture
def sent(monkeypatch):
    """Every message that a participant hands to Flower."""
    messages = []
    send = Connection.send
    monkeypatch.setattr(Connection, "send", lambda self, it: (messages.append(it), send(self, it)))
    return messages


@pytest.mark.parametrize("count", [2, 3])
def test_the_result_equals_a_fit_on_the_pooled_features(tmp_path, count):
    (plan, keys) = plan_of(tmp_path, "abc", WIDTH, MEMBERS[:count])
    data = members_data(count)
    outcomes = [it.result() for it in run_all(plan, keys, [contributor(plan, *it) for it in data])]
    assert len({it.digest for it in outcomes}) == 1
    model = outcomes[0].model
    (features, truth) = map(np.vstack, zip(*data, strict=True))
    assert model.labels == ["a", "b"]
    with pytest.deprecated_call():
        assert outcomes[0].totals.unit == 1
    spread = features.std(axis=0)
    for logits, shows in zip(model.head.logits(features).T, truth.T, strict=False):
        difference = features[shows].mean(axis=0) - features[~shows].mean(axis=0)
        expected = features @ (difference / (spread**2 + with_floor(spread) ** 2))
        assert np.corrcoef(logits, expected)[0, 1] > 0.999999
        assert logits[shows].mean() == pytest.approx(-logits[~shows].mean(), abs=1e-4)


def test_a_participant_sends_only_counts_keys_and_masked_sums(tmp_path, sent, monkeypatch):
    plan, keys = plan_of(tmp_path, "abc", WIDTH)
    # Flower's weak masks would come from this generator.
    monkeypatch.delattr(np.random, "RandomState")
    everyone = [contributor(plan, *it) for it in members_data(3)]
    outcome = run_all(plan, keys, everyone)[0].result()
    own = everyone[0]
    (node,) = (
        it.metadata.src_node_id for it in sent[:3] if it.content["precinto"]["reply"] == encode(own.counts)
    )
    counts, ready, public, shares, masked, unmask, accepted = (
        {name: value for record in it.content.values() for name, value in record.items()}
        for it in sent
        if it.metadata.src_node_id == node
    )
    assert json.loads(counts.pop("reply")) == {
        "scans": 60,
        "natures": [60, 0, 0],
        "positives": [0, int(members_data(1)[0][1].sum()), 0],
        "exponent": 0,
        "bit_depths": [],
        "unreviewed": False,
        "research": False,
        "table": "",
        "meanings": [],
    }
    assert (counts, ready, accepted) == ({}, {"reply": b""}, {"reply": outcome.digest.encode()})
    assert [*public, *shares, *unmask] == ["pk1", "pk2", "dsts", "ctxts", "nids", "shares"]
    weight, values = map(bytes_to_ndarray, masked.pop("masked_params"))
    assert masked == {"num_examples": 1, "code": 0, "message": ""}
    # The size does not depend on the number of scans, and the values are spread over the whole modulus.
    assert (weight.size, values.size) == (1, 3 * 5 * WIDTH)
    assert abs(np.corrcoef(values, own.sums.share(outcome.totals))[0, 1]) < 0.25
    assert np.histogram(values, 4, (0, aggregation._MODULUS))[0].min() > values.size / 8


@pytest.mark.parametrize("step", ["before_sending", "before_accepting"])
def test_one_failure_ends_the_run_for_everyone(tmp_path, sent, step):
    def fail(*_):
        raise TrainingError("scan 1234 was withdrawn")

    plan, keys = plan_of(tmp_path, "abc", WIDTH)
    everyone = [contributor(plan, *it) for it in members_data(3)]
    setattr(everyone[2], step, fail)
    *others, own = (str(it.exception()) for it in run_all(plan, keys, everyone))
    assert "scan 1234" in own
    assert all("without a model: uy-dna failed" in it and "1234" not in it for it in others)
    assert any(it.metadata.message_type == "train" for it in sent) == (step == "before_accepting")


@pytest.mark.parametrize(
    ("table", "meanings", "refusal"),
    [
        ("ours", None, None),
        ("theirs", {"a": "Pistol", "b": "Knife", "unplanned": "Drill"}, None),
        ("theirs", {"a": "Banknotes", "b": "Knife"}, "br-rfb and uy-dna give a different meanings"),
        ("theirs", {"a": "Pistol", "b": None}, "do not both describe b"),
        ("theirs", None, "built the set of uy-dna"),
    ],
)
def test_participants_need_one_table_or_equal_descriptions(tmp_path, table, meanings, refusal):
    plan, _ = plan_of(tmp_path, "ab", WIDTH)

    def counts(table, meanings):
        declared = declared_meanings(SimpleNamespace(meanings=meanings), plan)
        return Counts(scans=10, natures=(10, 0, 0), positives=(5, 5), table=table, meanings=declared)

    ours = counts("ours", {"a": "Pistol", "b": "Knife"})
    totals = Totals(counts={"br-rfb": ours, "pe-sunat": ours, "uy-dna": counts(table, meanings)})
    with pytest.raises(TrainingError, match=refusal) if refusal else nullcontext():
        check_meanings(plan, totals)


def test_another_meaning_ends_the_run_before_any_sum_is_sent(tmp_path, sent):
    plan, keys = plan_of(tmp_path, "abc", WIDTH, MEMBERS[:2])
    everyone = [contributor(plan, *it) for it in members_data(2)]
    for it, own in zip(everyone, "xy", strict=True):
        it.counts = replace(it.counts, table=own, meanings=("1", own, "3"))
    assert all("give b different meanings" in str(it.exception()) for it in run_all(plan, keys, everyone))
    assert not any(it.metadata.message_type == "train" for it in sent)


def test_only_the_keys_and_the_certificate_of_the_plan_connect(tmp_path):
    plan, keys = plan_of(tmp_path, "a", WIDTH)
    other = replace(plan, certificate=keys[0].certificate("localhost"))
    with serve(plan, keys[0], plan.address) as fleet:
        stranger = Key.create(tmp_path / "stranger", "uy-dna")
        for asked, key, cause in [
            (plan, stranger, "refused the key"),
            (other, keys[1], "certificate of this plan"),
        ]:
            with pytest.raises(TrainingError, match=cause), connect(asked, key, 0):
                pass
        with connect(plan, keys[1], 60), pytest.raises(TrainingError, match="br-rfb, uy-dna did not join"):
            fleet.await_all(0)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.load_verify_locations(cadata=plan.certificate)
        headers = {"content-type": "application/protobuf"}
        with httpx.Client(
            base_url=f"https://{plan.address}/v1", verify=tls, headers=headers, timeout=60
        ) as client:
            assert client.post("/fleet/pull-messages").status_code == 401
            assert client.post("/control/start-run").status_code == 404
            assert client.post("/fleet/pull-messages", content=iter([b"endless"])).status_code == 413


def test_the_coordinator_cannot_turn_the_masks_off(tmp_path):
    plan, keys = plan_of(tmp_path, "a", WIDTH)
    with serve(plan, keys[0], plan.address):

        def reply(asked):
            message = Message(RecordDict({aggregation.RECORD_KEY_CONFIGS: ConfigRecord(asked)}), 7, "train")
            return aggregation.Addend(plan, np.zeros(5)).reply(message)

        counts = {"sample_num": 3, "share_num": 3, "threshold": 3}
        ranges = {"clipping_range": 1.0, "max_weight": 1.0, "target_range": 1 << 30, "mod_range": 1 << 35}
        setup = {"stage": "setup", **counts, **ranges}
        assert reply(setup).has_content()
        for asked in (
            {},
            *({**setup, name: 2} for name in counts),
            *({**setup, name: it * 10**6} for name, it in ranges.items()),
            {"stage": "collect_masked_vectors", "srcs": [8, 8]},
            {"stage": "unmask", "dead_nids": [7]},
        ):
            with pytest.raises(TrainingError, match="without secure aggregation"):
                reply(asked)


def test_a_participant_sends_nothing_to_a_coordinator_of_release_0_4(tmp_path, sent):
    plan, keys = plan_of(tmp_path, "abc", WIDTH, MEMBERS[:2])
    plan = replace(plan, format="precinto/federation-plan/1")
    with serve(plan, keys[0], plan.address) as fleet, ThreadPoolExecutor(1) as pool:
        run = pool.submit(contributor(plan, *members_data(1)[0]).run, keys[1], 60)
        eventually("the participant", fleet.online)
        content = RecordDict({"precinto": ConfigRecord({"counts": plan.digest.encode()})})
        fleet.dismiss([Message(content, it, "query") for it in fleet.online()], 60)
    assert "another release" in str(run.exception())
    assert sent == []


def test_a_plan_survives_mail_and_a_bad_one_names_its_cause(tmp_path):
    plan, _ = plan_of(tmp_path, "a", WIDTH)
    file = tmp_path / "plan.json"
    text = encode(plan).decode()
    file.write_text(text, "utf-8-sig", newline="\r\n")
    assert Plan.read(file).digest == hashlib.sha256(text.encode()).hexdigest()
    for old, new, cause in [
        ('"min_scans": 10', '"min_scans": 1', "among at least 10"),
        ('"coordinator": "br-rfb"', '"coordinator": "uy-dna"', "coordinator's key"),
        ('"pe-sunat"', '"br-rfb"', "listed once"),
        (":8790", ":8790/path", "HOST:PORT"),
        ('"pixels"', '"size"', "pixels"),
    ]:
        file.write_text(text.replace(old, new))
        with pytest.raises(TrainingError, match=cause):
            Plan.read(file)


# --- With a network -----------------------------------------------------------------------------------

BAR = "weapon.knife"
BLOCK = "narcotics.bricks"
CLEAN = "cargo.pallet"
SIZES = {BAR: (2, 32), BLOCK: (8, 8), CLEAN: (32, 2)}
SCANS = {
    "br-rfb": {BLOCK: 12, CLEAN: 12},
    "pe-sunat": {CLEAN: 12},
    "uy-dna": {BAR: 15, BLOCK: 6, CLEAN: 15},
}
FILING = """--label-directories --reviewed --nature synthetic --licence customs --maker Example --model XR-7
    --captured 2026-03-01T10:00:00Z --personal-data-in-images none-there
    --personal-data-in-metadata removed"""


def node_of(network, member, account="analyst"):
    return [
        "--node",
        network.url(NODES[member]),
        "--token-file",
        str(network.token_file(NODES[member], account)),
    ]


def build_set(network, member, rng):
    """Files a member's scans, and returns the lines of its set. Only Uruguay has validation scans."""
    for label, count in SCANS[member].items():
        Path(member, "scans", label).mkdir(parents=True)
        for n in range(count):
            pixels = rng.integers(170, 200, (64, 64), np.uint8)
            (y, x) = rng.integers(8, 24, 2)
            pixels[y : y + SIZES[label][0], x : x + SIZES[label][1]] = 20
            Image.fromarray(pixels).save(f"{member}/scans/{label}/{n}.png")
    Path("labels.csv").write_text("\n".join(["code", *SIZES]))
    table = ["--name", "cargo-labels", "--kind", "labels", "--label", "1", "--from", "2025-01-01"]
    command(network, "table", "publish", "labels.csv", *table, account="officer", at=member)
    assert library(["file", f"{member}/scans", *FILING.split(), *node_of(network, member, "officer")]) == 0
    assert (
        library(
            ["build", f"{member}/set", "--format", "coco", "--validation", "0", *node_of(network, member)]
        )
        == 0
    )
    # The builder's split depends on random ids.
    manifest = Path(member, "set/manifest.jsonl")
    header, *lines = map(json.loads, manifest.read_text().splitlines())
    for label in SIZES if member == "uy-dna" else ():
        for line in [it for it in lines if it["images"][0]["labels"] == [label]][:3]:
            line["split"] = "val"
    manifest.write_text("".join(json.dumps(it) + "\n" for it in (header, *lines)))
    return lines


class Members:
    """The commands of three members, each of which has a directory below the current one."""

    def __init__(self, network, capsys):
        self.network = network
        self.capsys = capsys

    def start(self, line, at="uy-dna"):
        return main([*line.format(at).split(), *node_of(self.network, at)])

    def says(self, line, status=0):
        self.capsys.readouterr()
        found = self.start(line)
        text = "".join(self.capsys.readouterr())
        assert found == status, text
        return text

    def cli(self, line, at="uy-dna", account="analyst"):
        with self.network.client(NODES[at]) as client:
            client.library.agreement("run")  # Catches up with the other nodes' writes.
        done = self.network.run("--at", at, "--account", account, *line.format(at).split())
        return f"refused: {done.stderr}" if done.returncode else done.stdout


JOIN = "join plan.json {0}/set --key {0}/key --output {0}/model --wait 300"
VERIFY = "verify plan.json " + " ".join(f"{it}.precinto" for it in MEMBERS)


def test_three_members_train_and_register_one_model(network, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    members = Members(network, capsys)
    rng = np.random.default_rng(1)
    sets = {it: build_set(network, it, rng) for it in MEMBERS}
    approve(members)
    with ThreadPoolExecutor(4) as pool:
        runs = [pool.submit(members.start, "coordinate plan.json --key {0}/key --wait 300")]
        runs += [pool.submit(members.start, JOIN, it) for it in MEMBERS]
    assert [it.result() for it in runs] == [0] * 4

    members.cli("agreement suspend run", "br-rfb", "supervisor")
    assert "nothing was registered" in members.cli("model register {0}/model")
    assert "br-rfb suspended" in members.says(JOIN, 1)
    members.cli("agreement resume run", "br-rfb", "supervisor")
    cards = {it: json.loads(members.cli("model register {0}/model --json", it)) for it in MEMBERS}
    check_card(cards["uy-dna"]["card"])
    assert training(["predict", "pe-sunat/model", f"uy-dna/scans/{BAR}/0.png"]) == 0
    # The records' random ids order the batches, so the probabilities vary between runs.
    scores = dict(it.split() for it in capsys.readouterr().out.split(".png: ")[1].split(", "))
    assert float(scores[BAR]) > 0.5 > float(scores[BLOCK])

    own = {it["images"][0]["labels"][0]: it["id"] for it in sets["uy-dna"] if it["split"] == "train"}
    trace = "model trace images/1 --proof trace.precinto"
    assert "IS in" in members.cli(f"{trace} {own[BAR]}")
    assert "is NOT in" in members.cli(f"{trace} {own[BLOCK]}")
    assert "only uy-dna knows" in members.cli(f"{trace} {own[BAR]} --member uy-dna", "br-rfb")
    check_registrations(members, cards["pe-sunat"]["id"])
    check_refusals(members)

    with network.client(NODES["uy-dna"], "supervisor") as client:
        assert {it.member for it in client.reference_data.find() if it.document} == {"uy-dna"}
        client.reference_data.withdraw(own[BAR], "mistake")
    assert own[BAR] in members.says(JOIN, 1)
    assert "Scans of br-rfb, pe-sunat since then: unknown" in members.cli("model show images/1")
    assert json.loads(members.cli("model show images/1 --json"))["changes_unknown"] == MEMBERS[:2]
    members.cli("agreement leave run", "pe-sunat", "supervisor")
    assert json.loads(members.cli("model show images/1 --json"))["agreement"] == "agreement-ended"
    assert "pe-sunat left" in members.says(JOIN, 1)


def approve(members):
    for it in MEMBERS:
        assert main(["key", f"{it}/key", "--member", it]) == 0
    plan = f"""plan run --key uy-dna/key --participants br-rfb/key/public.json pe-sunat/key/public.json
        --labels {BAR} {BLOCK} --address {new_address()}:8790 --output plan.json"""
    assert main(plan.split()) == 0
    assert "no supervisor has proposed" in members.says(JOIN, 1)
    review = members.says("review plan.json --public-key {0}/key/public.json")
    assert "joined or left" in review
    proposal = review.splitlines()[-1]
    assert "no records" in command(members.network, *shlex.split(proposal)[1:], account="supervisor")
    members.cli("agreement sign run", "br-rfb", "supervisor")
    assert "lacks the signature of pe-sunat" in members.says(JOIN, 1)
    members.cli("agreement sign run", "pe-sunat", "supervisor")
    Path("changed.json").write_text(Path("plan.json").read_text().replace(BLOCK, CLEAN))
    assert "is not about this plan" in members.says(JOIN.replace("plan.json", "changed.json"), 1)


def check_refusals(members):
    """Joins again with a converted set, and without the groups. Peru has withdrawn its model."""
    join = JOIN.replace("/model --wait 300", "/second --wait 0")
    manifest = Path("uy-dna/set/manifest.jsonl")
    text = manifest.read_text()
    manifest.write_text(text.replace('"file":', '"original": "", "file":', 1))
    assert "without --convert" in members.says(join, 1)
    manifest.write_text(text)
    for member, missing in (("uy-dna", "24 scans"), ("pe-sunat", "at least 12 images")):
        Path(member, "key/contributions/1.json").unlink()
        assert members.start(join, member) == 1
        assert f"groups of {missing} that the model images/1" in members.capsys.readouterr().err
    with members.network.client(NODES["pe-sunat"], "supervisor") as client:
        client.analytics.models.records.withdraw(client.analytics.models.get("images/1").id, "rights")
        eventually("the erasure", lambda: not list(client.analytics.models.list()))
    # A complete directory passes, and so does any after the model's erasure. No coordinator is running.
    for member in ("br-rfb", "pe-sunat"):
        assert members.start(join, member) == 1
        assert "Loading the backbone" in members.capsys.readouterr().err


def check_card(card):
    classifier = card["classifier"]
    assert classifier["federation"]["participants"] == [
        {"member": "br-rfb", "scans": 24, "images": 24, "labels": [{"label": BLOCK, "train": 12}]},
        {"member": "pe-sunat", "scans": 12, "images": 12, "labels": []},
        {"member": "uy-dna", "scans": 24, "images": 24, "labels": [{"label": BAR, "train": 12}]},
    ]
    assert {it["owner"] for it in classifier["results"]} == {"own"}
    assert [it["synthetic"] for it in classifier["sources"]] == [24, 24, 12]
    means = {it["method"]: it for it in classifier["results"] if "label" not in it}
    assert [(method, it["cases"]) for method, it in means.items()] == [
        ("pooled", 9),
        ("local", 9),
        ("histogram", 9),
    ]
    assert float(means["pooled"]["auc"]["value"]) > 0.9
    assert (
        f"3 with {BLOCK}" in {it["code"]: it["message"] for it in card["warnings"]}["scans-not-contributed"]
    )


def check_registrations(members, model_of_peru):
    for it in MEMBERS:
        members.cli("model show images/1 --proof {0}.precinto", it)
    weights = Path("br-rfb/model/model.safetensors")
    assert members.says(VERIFY).count(hashlib.sha256(weights.read_bytes()).hexdigest()) == 3
    assert "no proof of br-rfb" in members.says(VERIFY.replace("br-rfb.precinto", ""), 1)
    assert "has scans of br-rfb" in members.cli("model register br-rfb/model")
    records = Path("uy-dna/model/records.jsonl")
    records.write_text(records.read_text().split("\n", 1)[1])
    assert "has 23 scans, but uy-dna contributed 24" in members.cli("model register {0}/model")
    weights.write_bytes(weights.read_bytes()[:-4] + b"\0\0\x80\x7e")
    members.cli("model register {0}/model", "br-rfb")
    members.cli("model show images/2 --proof other.precinto", "br-rfb")
    assert "br-rfb registered other weights" in members.says(VERIFY.replace("br-rfb", "other"), 1)
    with members.network.client(NODES["pe-sunat"], "supervisor") as client:
        client.analytics.models.records.withdraw(model_of_peru, "mistake")
    assert "pe-sunat withdrew" in members.says(VERIFY, 1)
