"""Exports of control results at real nodes: completeness, incremental pulls and terms of use."""

from __future__ import annotations

import itertools
import json
from collections.abc import Callable, Iterator
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any

import httpx
import pandas as pd
import pytest

from network import NODES, Network, eventually
from precinto import Client, Outcome
from precinto.records import Holder, IncompleteError, Purpose, Source, read_export
from precinto.records.__main__ import main
from test_records import COCAINE, RICE

URUGUAY, BRAZIL, PERU, CHILE = NODES.values()
Export = Callable[..., tuple[int, str, str]]


@pytest.fixture(scope="module", name="network")
def reporting_network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Network]:
    """A network whose nodes send their access reports every second."""
    network = Network(tmp_path_factory.mktemp("network"), reading_period_ms=1000)
    try:
        network.start()
        yield network
    finally:
        network.close()


@pytest.fixture(name="export")
def export_command(
    network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> Export:
    """Runs `export` at a node in an empty directory; returns the exit status, output and errors."""
    monkeypatch.chdir(tmp_path)

    def export(node: int, *arguments: str) -> tuple[int, str, str]:
        at = ["--node", network.url(node), "--token-file", str(network.token_file(node, "analyst"))]
        return main(["export", *arguments, *at]), *capsys.readouterr()

    return export


def supervise(network: Network, member: str, *arguments: str) -> None:
    done = network.run("--at", member, "--account", "supervisor", *arguments)
    assert done.returncode == 0, done.stderr


def propose(network: Network, name: str, owner: str, partner: str, *terms: str) -> None:
    parties = ["--party", owner, "--party", partner, "--share", "control-result", "--from", "2020-01-01"]
    supervise(network, owner, "agreement", "propose", name, *parties, *terms)
    catch_up(network, NODES[partner], NODES[owner])


def catch_up(network: Network, node: int, other: int) -> None:
    """Waits until a node has executed all blocks that another node has."""
    with network.client(node) as behind, network.client(other) as ahead:
        height = ahead.status().height
        eventually(f"node {node} is at height {height}", lambda: behind.status().height >= height)


def file(network: Network, node: int, *references: str, like: Any = RICE, **fields: object) -> list[str]:
    """Files control results, and returns their ids."""
    with network.client(node) as client:
        filed = client.control_results.file({**like, **fields, "reference": it} for it in references)
    assert {it.outcome for it in filed} == {Outcome.FILED}, filed[0]
    return [str(it.id) for it in filed]


def cells(table: str, *columns: str) -> set[tuple[object, ...]]:
    rows = read_export(table)[list(columns)].itertuples(index=False)
    return {tuple(None if pd.isna(it) else it for it in row) for row in rows}


def test_an_export_is_complete_or_says_what_is_missing(
    network: Network, export: Export, monkeypatch: pytest.MonkeyPatch
) -> None:
    file(network, PERU, *(f"LATE-{it}" for it in range(120)))
    file(network, CHILE, "OWN")
    propose(network, "late", "pe-sunat", "cl-sna", "--purpose", "risk-model-training")
    network.kill(PERU)
    try:
        with network.client(CHILE) as chile:
            supervise(network, "cl-sna", "agreement", "sign", "late")
            results = chile.control_results
            assert (
                Source(member="pe-sunat", agreement="late", held=0, missing=120)
                in results.coverage().sources
            )
            with pytest.raises(IncompleteError, match="records-missing") as refused:
                results.frame(wait=0)
            assert refused.value.missing == {"pe-sunat": 120}
            with pytest.warns(UserWarning, match="not yet received: 120 records from pe-sunat"):
                assert results.frame(allow_incomplete=True).attrs["missing"] == {"pe-sunat": 120}

        Path("t.csv").write_text("yesterday")
        status, shown, errors = export(CHILE, "t.csv", "--wait", "0.3", "--proofs")
        assert (status, shown) == (1, "")
        assert errors.startswith("Waiting up to 0.3 s; not yet received: 120 records from pe-sunat\n")
        assert "not yet received: 120 records from pe-sunat [records-missing]" in errors
        with monkeypatch.context() as terminal:
            terminal.setattr("sys.stderr.isatty", lambda: True)
            status, _, errors = export(CHILE, "new.csv", "--wait", "0.3", "--state", "state.json")
        assert (status, errors.startswith("\r\x1b[KWaiting up to")) == (1, True)
        assert [(it.name, it.read_text()) for it in Path().iterdir()] == [("t.csv", "yesterday")]

        # The missing records cannot match these filters.
        assert export(CHILE, "t.csv", "--member", "cl-sna") == (0, "t.csv: 1 rows\n", "")
        assert export(CHILE, "t.csv", "--purpose", "joint-operation") == (0, "t.csv: 1 rows\n", "")
        assert export(CHILE, "first.csv", "--allow-incomplete", "--state", "state.json") == (
            0,
            "first.csv: 1 rows\n",
            "The table is incomplete; not yet received: 120 records from pe-sunat.\n",
        )
    finally:
        network.start(PERU)
    assert export(CHILE, "t.csv", "--member", "pe-sunat")[:2] == (0, "t.csv: 120 rows\n")
    # These were recorded before the first pull, and arrived after it.
    assert export(CHILE, "second.csv", "--state", "state.json") == (0, "second.csv: 120 rows\n", "")


def test_daily_pulls_have_every_change_once(network: Network, export: Export) -> None:
    propose(network, "daily", "uy-dna", "br-rfb", "--purpose", "risk-model-training")
    supervise(network, "br-rfb", "agreement", "sign", "daily")
    catch_up(network, URUGUAY, BRAZIL)
    _, corrected, mistaken, erased = file(network, URUGUAY, "D-1", "D-2", "D-3", "D-4", like=COCAINE)

    def pull(table: str, *more: str) -> tuple[int, str, str]:
        catch_up(network, BRAZIL, URUGUAY)
        return export(BRAZIL, table, "--member", "uy-dna", "--state", "state.json", *more)

    assert pull("1.parquet")[:2] == (0, "1.parquet: 4 rows\n")
    assert pull("2.parquet") == (0, "2.parquet: 0 rows\n", "")
    _, new = file(network, URUGUAY, "D-2", "D-5")
    supervise(network, "uy-dna", "record", "withdraw", "control-result", mistaken, "--reason", "mistake")
    supervise(network, "uy-dna", "record", "withdraw", "control-result", erased, "--reason", "rights")

    # A pull that fails does not advance the state.
    state = Path("state.json").read_bytes()
    Path("3.proofs").write_text("a file where the directory of proofs belongs")
    assert pull("3.csv", "--proofs")[0] == 1
    status, _, errors = pull("1.parquet")
    assert (status, "1.parquet: the file exists" in errors) == (1, True)
    assert Path("state.json").read_bytes() == state
    assert {it.name for it in Path().iterdir()} == {"1.parquet", "2.parquet", "3.proofs", "state.json"}

    Path("3.proofs").unlink()
    assert pull("3.csv", "--proofs", "--lines")[0] == 0
    assert cells("3.csv", "id", "version", "withdrawn", "finding", "result") == {
        (corrected, 2, None, "conforming", "A1"),
        (new, 1, None, "conforming", "A1"),
        (mistaken, 2, "mistake", None, None),
        (erased, 2, "rights", None, None),
    }
    assert main(["verify", "3.csv", "--genesis", str(network.directory / "genesis.cbor")]) == 0
    assert cells("3.csv", "withdrawn", "usable", "cause") == {
        (None, True, None),
        ("mistake", False, "withdrawn"),
        ("rights", False, "erased"),
    }
    assert pull("4.parquet")[1].endswith("4.parquet: 0 rows\n")

    for node, member, said in ((BRAZIL, "br-rfb", "member uy-dna"), (URUGUAY, "uy-dna", "node 2")):
        status, _, errors = export(node, "5.csv", "--member", member, "--state", "state.json")
        assert (status, f"the earlier pulls had {said}" in errors) == (1, True)
    status, _, errors = pull("5.parquet", "--decimals")
    assert (status, "wrote amounts as text" in errors) == (1, True)
    Path("state.json").unlink()
    assert pull("5.parquet", "--decimals")[0] == pull("6.parquet", "--decimals")[0] == 0
    status, _, errors = pull("7.parquet")
    assert (status, "Pass --decimals" in errors) == (1, True)
    Path("state.json").write_text("[]")
    assert pull("5.csv") == (1, "", "state.json: not a state file of `export --state`\n")


def test_since_is_the_day_of_the_control_and_changed_since_that_of_recording(
    network: Network, export: Export
) -> None:
    night = "2026-01-01T00:00:00+09:00"
    file(network, PERU, "N-1", controlled=night, entered=night)
    yesterday = (datetime.now(UTC) - timedelta(days=1)).date().isoformat()
    for option, day, rows in (
        ("--since", yesterday, 0),
        ("--since", "2026-01-01", 0),
        ("--until", "2025-12-31", 1),
        ("--changed-since", "9000-01-01T00:00:00-03:00", 0),
        ("--changed-since", yesterday, 1),
    ):
        done = export(PERU, "t.csv", "--member", "pe-sunat", "--reference", "N-1", option, day)
        assert done[:2] == (0, f"t.csv: {rows} rows\n")
        assert ("use --state. [changes-only]" in done[2]) == (option == "--changed-since")
    assert cells("t.csv", "controlled_day") == {(pd.Timestamp("2026-01-01"),)}


def test_withdrawn_results_are_left_out_unless_asked_for(network: Network, export: Export) -> None:
    (own,) = file(network, PERU, "W-1", like=COCAINE)
    supervise(network, "pe-sunat", "record", "withdraw", "control-result", own, "--reason", "mistake")
    left_out = "Omitted: 1 withdrawn results (see --withdrawn).\n"
    assert export(PERU, "t.csv", "--reference", "W-1", "--lines") == (0, "t.csv: 0 rows\n", left_out)
    assert export(PERU, "t.csv", "--reference", "W-1", "--lines", "--withdrawn")[0] == 0
    assert cells("t.csv", "withdrawn", "result", "irregularities", "hs_verdict") == {
        ("mistake", None, None, None)
    }
    with network.client(PERU) as peru:
        assert [it.withdrawn for it in peru.control_results.find(reference="W-1")] == ["mistake"]
        frame = peru.control_results.frame(reference="W-1")
        assert (len(frame), frame.attrs["withdrawn"]) == (0, 1)
        results = peru.control_results
        assert list(results.find(reference="W-1", withdrawn=False)) == []
        assert list(results.find(reference="W-1", finding="discrepancy")) == []
        (found,) = results.find(reference="W-1", finding="discrepancy", withdrawn=True)
        assert found.state == "withdrawn"
        assert results.collect(reference="W-1", finding="discrepancy", withdrawn=True).records == (found,)


def test_rows_name_their_terms_of_use(network: Network, export: Export) -> None:
    propose(network, "school", "br-rfb", "cl-sna", "--purpose", "operator-training", "--keep", "30")
    supervise(network, "cl-sna", "agreement", "sign", "school")
    (shared,) = file(network, BRAZIL, "P-1", like=COCAINE)
    catch_up(network, CHILE, BRAZIL)
    assert export(CHILE, "t.csv", "--member", "br-rfb")[0] == 0
    with network.client(CHILE) as chile:
        until = chile.control_results.show(shared, member="br-rfb").recorded + timedelta(days=30)
        assert cells("t.csv", "agreements", "purposes", "keep_until") == {
            ("school", "operator-training", until)
        }
        frame = chile.control_results.frame(member="br-rfb", purpose=Purpose.RISK_MODEL_TRAINING)
        assert (len(frame), frame.attrs["excluded"]) == (0, 1)

    def pull(table: str) -> tuple[int, str, str]:
        options = ["--member", "br-rfb", "--purpose", "risk-model-training", "--state", "state.json"]
        return export(CHILE, table, *options)

    left_out = "Omitted: 1 results that are not shared for risk-model-training.\n"
    assert pull("1.csv") == (0, "1.csv: 0 rows\n", left_out)

    # The record does not change, but a second agreement allows more, with fewer fields.
    propose(
        network, "models", "br-rfb", "cl-sna", "--purpose", "risk-model-training", "--withhold", "/author"
    )
    supervise(network, "cl-sna", "agreement", "sign", "models")
    assert pull("2.csv")[:2] == (0, "2.csv: 1 rows\n")
    assert cells("2.csv", "id", "partial", "author", "drug") == {(shared, True, None, "cocaine")}

    for name in ("school", "models"):
        supervise(network, "cl-sna", "agreement", "suspend", name)
    assert pull("3.csv") == (0, "3.csv: 1 rows\n", "")
    assert cells("3.csv", "id", "usable", "cause", "drug") == {(shared, False, "uncovered", None)}
    assert export(CHILE, "t.csv", "--member", "br-rfb") == (
        0,
        "t.csv: 1 rows\n",
        "No agreement in force covers 1 of the results (see --purpose).\n",
    )


def without_feed(monkeypatch: pytest.MonkeyPatch) -> None:
    """Makes nodes answer as those of earlier releases: no feed, and no `purpose` for a single record."""
    send = httpx.HTTPTransport.handle_request

    def handle(transport: httpx.HTTPTransport, request: httpx.Request) -> httpx.Response:
        path = request.url.path
        assert "purpose" not in request.url.params or path.endswith(("feed", "control-result", "coverage"))
        request.url = request.url.copy_with(path=path.replace("/v1/feed", "/v1/absent"))
        return send(transport, request)

    monkeypatch.setattr(httpx.HTTPTransport, "handle_request", handle)


def test_loaded_pulls_equal_a_full_export(
    network: Network, export: Export, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Agreements change, and no record does. Each consumer follows the procedure of EXPORT.md."""
    training = ["--purpose", "risk-model-training"]
    consumers = {"training": training, "no-feed": training, "any": [], "earlier": training}
    loaded = dict.fromkeys(consumers, pd.DataFrame({"id": []}))
    (seizure,) = file(network, CHILE, "L-1", like=COCAINE)
    (clean,) = file(network, CHILE, "L-2")
    days = itertools.count()

    def pull(name: str) -> set[tuple[object, ...]]:
        table = f"{next(days)}.parquet"
        options = ["--member", "cl-sna", *consumers[name]]
        with monkeypatch.context() as patch:
            if name == "no-feed":
                without_feed(patch)
            assert export(BRAZIL, table, "--state", f"{name}.json", *options)[0] == 0
        rows = pd.read_parquet(table)
        kept = loaded[name]
        kept = kept[~kept["id"].isin(rows["id"])]
        new = rows[rows["usable"]].drop(columns="cause")
        loaded[name] = pd.concat([kept, new]) if len(kept) else new
        with network.client(BRAZIL) as brazil:
            purpose = Purpose.RISK_MODEL_TRAINING if consumers[name] else None
            full = brazil.control_results.frame(member="cl-sna", purpose=purpose)
        assert loaded[name].sort_values("id").to_csv(index=False) == full.sort_values("id").to_csv(
            index=False
        )
        causes = zip(rows["id"], rows["cause"].fillna(""), strict=True)
        return {(own, cause or None) for own, cause in causes if own in (seizure, clean)}

    def agree(name: str, *terms: str) -> None:
        propose(network, name, "cl-sna", "br-rfb", *training, *terms)
        supervise(network, "br-rfb", "agreement", "sign", name)

    agree("pool")
    assert pull("training") == pull("any") == {(seizure, None), (clean, None)}
    # Both continue from that pull: one at a node without the feed, one with an earlier release's state.
    loaded["no-feed"] = loaded["earlier"] = loaded["training"]
    state = json.loads(Path("training.json").read_text())
    Path("no-feed.json").write_text(json.dumps(state))
    del state["delivered"]
    Path("earlier.json").write_text(json.dumps({**state, "agreements": ["pool (cl-sna)"]}))

    agree("narrow", "--replaces", "pool", "--category", "narcotics", "--withhold", "/operators")
    for name in ("training", "no-feed", "earlier"):
        assert pull(name) == {(seizure, None), (clean, "uncovered")}
    assert loaded["training"]["exporter"].isna().all()

    supervise(network, "cl-sna", "agreement", "leave", "narrow")
    catch_up(network, BRAZIL, CHILE)
    assert pull("training") == {(seizure, "uncovered")}
    assert pull("training") == set()
    # Without a purpose, a full export has uncovered copies too.
    assert pull("any") == {(seizure, None), (clean, None)}


def test_an_owner_sees_exports_and_training_reads(network: Network, export: Export) -> None:
    propose(network, "seen", "br-rfb", "pe-sunat", "--purpose", "risk-model-training")
    supervise(network, "pe-sunat", "agreement", "sign", "seen")
    (shared,) = file(network, BRAZIL, "R-1")
    catch_up(network, PERU, BRAZIL)
    assert export(PERU, "t.csv", "--reference", "R-1")[:2] == (0, "t.csv: 1 rows\n")
    # The run reads the results, whether or not they are enough for a model.
    run = network.run("--at", "pe-sunat", "--account", "analyst", "model", "train")
    blocks = itertools.count()
    with network.client(BRAZIL) as brazil:

        def reported() -> Holder | None:
            # Periods end by ledger time, which advances only with blocks.
            file(network, CHILE, f"B-{next(blocks)}")
            holder = next(it for it in brazil.control_results.holders(shared) if it.member == "pe-sunat")
            return holder if any(it.training for it in holder.readers) else None

        holder = eventually(f"a training read by {run}", reported)
        assert (holder.agreement, holder.destroyed) == ("seen", None)
        assert {(it.roles, it.training) for it in holder.readers} == {(("analyst",), False), ((), True)}
        assert {it.purposes for it in holder.readers} == {(Purpose.RISK_MODEL_TRAINING,)}
        training = next(it for it in holder.readers if it.training)
        report = brazil.control_results.access_report(training.transaction)
        assert report.member == "pe-sunat"
        assert (shared, True) in {(it.id, it.training) for it in report.reads}


def test_a_pull_has_the_correction_that_ends_a_match(network: Network, export: Export) -> None:
    """The result leaves the agreement's scope at Chile's node, and the filter at Uruguay's node."""
    terms = ["--purpose", "risk-model-training", "--category", "narcotics"]
    propose(network, "drugs", "uy-dna", "cl-sna", *terms)
    supervise(network, "cl-sna", "agreement", "sign", "drugs")
    own, _ = file(network, URUGUAY, "S-1", "S-2", like=COCAINE)
    filters = {
        CHILE: ["--member", "uy-dna"],
        URUGUAY: ["--finding", "discrepancy", "--since", "2026-01-01"],
    }

    def pull(node: int, day: int) -> set[tuple[object, ...]]:
        catch_up(network, node, URUGUAY)
        assert export(node, f"{node}-{day}.csv", "--state", f"{node}.json", *filters[node])[0] == 0
        return cells(f"{node}-{day}.csv", "id", "version", "cause", "drug")

    for node in filters:
        assert (own, 1, None, "cocaine") in pull(node, 1)
    file(network, URUGUAY, "S-1")
    assert pull(CHILE, 2) == {(own, 2, "uncovered", None)}
    assert pull(URUGUAY, 2) == {(own, 2, "not-matching", None)}


class BetweenPages(httpx.HTTPTransport):
    """Runs an action once, before the request for a second page."""

    def __init__(self, action: Callable[[], object]) -> None:
        super().__init__()
        self.actions = [action]

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        if "cursor" in request.url.params and self.actions:
            self.actions.pop()()
        return super().handle_request(request)


def test_a_result_that_is_corrected_during_an_export_is_not_lost(network: Network) -> None:
    early = "2024-01-01T10:00:00Z"
    late = "2024-03-01T10:00:00Z"
    file(network, PERU, *(f"M-{it}" for it in range(101)), controlled="2024-02-01T10:00:00Z")
    file(network, PERU, "M-moved", controlled=early)
    file(network, PERU, "M-gone", controlled=late)

    def correct() -> None:
        file(network, PERU, "M-moved", controlled=late)
        file(network, PERU, "M-gone", controlled="2025-01-01T10:00:00Z")

    http = BetweenPages(correct)
    with Client(network.url(PERU), network.token_file(PERU).read_text().strip(), http=http) as peru:
        frame = peru.control_results.frame(member="pe-sunat", until=date(2024, 12, 31))
    assert len(frame) == frame["reference"].nunique() == 102
    assert frame.loc[frame["reference"] == "M-moved", "controlled_local"].tolist() == [late]


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["--wait", "nan"], "expected a number of seconds"),
        (["--changed-since", "2026-03-14T09:30"], "expected 2026-03-14 or"),
        (["--purpose", "training"], "risk-model-training"),
        (["--state", "s.json", "--changed-since", "2026-03-14"], "not allowed with"),
        (["--decimals"], "--decimals needs a .parquet file"),
        (["--state", "t.csv"], "--state names the table itself"),
    ],
)
def test_wrong_options_are_refused(
    export: Export, capsys: pytest.CaptureFixture[str], arguments: list[str], said: str
) -> None:
    with pytest.raises(SystemExit, match="2"):
        export(URUGUAY, "t.csv", *arguments)
    assert said in capsys.readouterr().err
