"""Scores, the model registry and the feature table at a real node."""

from __future__ import annotations

import json
import re
import shlex
import shutil
from datetime import date
from functools import partial
from pathlib import Path
from typing import Any

import pandas as pd
import pytest

from network import ROOT, Network, eventually
from precinto import PrecintoError
from precinto.analytics import FeatureTable, FeatureTableError, InvalidDeclaration, ModelStatus, Score
from precinto.verify import Trust, verify
from training_data import RESULTS, command, pool_results

Declarations = list[dict[str, Any]]


def train(network: Network, name: str) -> str:
    trained = json.loads(command(network, "model", "train", "--name", name, "--trees", "20", "--json"))
    return str(trained["card"]["reference"])


@pytest.fixture(scope="module")
def declarations(network: Network) -> Declarations:
    """Sample declarations, on a network with the model `risk/1`."""
    declarations = pool_results(network)
    assert train(network, "risk") == "risk/1"
    return declarations


@pytest.fixture(scope="module")
def table(network: Network, declarations: Declarations) -> FeatureTable:  # noqa: ARG001, files the results
    command(network, "model", "table", network.directory.parent / "table")
    return FeatureTable.open(network.directory.parent / "table")


def test_the_life_cycle_of_a_model(network: Network, declarations: Declarations) -> None:
    first = train(network, "cycle")
    second = "cycle/2"
    with network.client(1, "analyst") as analyst, network.client(1, "supervisor") as supervisor:
        training = analyst.analytics.training
        assert (training.job(), training.cancel()) == (None, None)
        started = training.start(name="cycle", trees=20)
        job = eventually("the job ends", lambda: (it := training.job()) and it.status != "running" and it)
        assert job
        assert (job.id, job.status, job.model, job.error) == (started.id, "done", second, None)
        models = analyst.analytics.models
        assert {it.name for it in models.list()} == {"risk/1", first, second}
        model = models.get(first)
        assert (model.status, model.card["parameters"]["trees"]) == (ModelStatus.CANDIDATE, 20)
        for unknown in ("cycle/9", "CYCLE/1"):
            with pytest.raises(PrecintoError, match=f"model '{unknown}' not found"):
                models.get(unknown)
        with pytest.raises(PrecintoError, match="no-active-model"):
            analyst.analytics.score(declarations[0])
        with pytest.raises(PrecintoError, match="role-required"):
            models.activate(first)

        assert supervisor.analytics.models.activate(first, reason="Première").status == "committed"
        running = analyst.analytics.score_many(declarations[:2], batch_size=1)
        before = next(running)
        supervisor.analytics.models.activate(second)
        assert [it.model for it in (before, *running) if isinstance(it, Score)] == [first, first]
        assert analyst.analytics.score(declarations[0]).model == second
        assert models.approved("cycle").name == second
        retired = supervisor.analytics.models.retire(second)
        with pytest.raises(PrecintoError, match="wrong-model-status"):
            supervisor.analytics.models.retire(second)

        history = models.history(first)
        statuses = [ModelStatus.CANDIDATE, ModelStatus.ACTIVE, ModelStatus.RETIRED]
        assert [it.status for it in history] == statuses
        assert [it.approved_by is not None for it in history[:2]] == [False, True]
        assert [it.reason for it in models.records.history(model.id)] == [None, "Première", None]

        assert analyst.wait(retired.id, attested=True).attested
        trust = Trust.from_genesis((network.directory / "genesis.cbor").read_bytes())
        (listing,) = verify(models.records.prove(model.id), trust).listings
        assert [it.facts for it in listing.versions or ()] == [{"status": it} for it in statuses]


def test_one_declaration_is_scored_with_reasons(network: Network, declarations: Declarations) -> None:
    declaration = declarations[-1]
    with network.client(1, "analyst") as client:
        score = client.analytics.score(declaration, model="risk/1", reasons=2, random_share=1)
        assert (score.reference, score.model, score.random) == (declaration["reference"], "risk/1", True)
        assert 0 < score.score < 1
        assert RESULTS < score.results <= 2 * RESULTS
        strongest, next_strongest = score.reasons
        assert abs(strongest.contribution) >= abs(next_strongest.contribution) > 0
        assert strongest.text.endswith(".")
        with pytest.raises(PrecintoError, match=r"/direction.*invalid-field"):
            client.analytics.score({**declaration, "direction": "up"}, model="risk/1")
        with pytest.raises(PrecintoError, match=r"/direction.*invalid-field"):
            client.analytics.score({**declaration, "direction": "up"}, model="risk/1", screening="required")
        mistyped = {**declaration, "identifiers": [{"scheme": "container", "value": "CSQU3054384"}]}
        (screened,) = client.analytics.screen([mistyped], model="risk/1")
        assert screened.score is not None
        assert (screened.score.score, screened.score.screening) == (score.score, screened.screening)
        assert [it.pointer for it in screened.score.invalid_values] == ["/identifiers/0/value"]
        # Brazil shares its results only for training.
        assert screened.screening.findings_not_permitted == ("br-rfb",)
        assert client.analytics.score(declaration, model="risk/1", screening="off").screening is None
        with pytest.raises(PrecintoError, match="reasons: must be between 0 and 20"):
            client.analytics.score(declaration, model="risk/1", reasons=21)
        with pytest.raises(PrecintoError, match="unknown-model"):
            client.analytics.score(declaration, model="risk/9")


def test_batches_keep_to_the_limits_of_a_request(network: Network, declarations: Declarations) -> None:
    # Five invalid declarations of 1 MiB exceed the size of a request; the valid ones exceed its count.
    large = [{**declarations[0], "place": "x" * (1 << 20)}] * 5
    with network.client(1, "analyst") as client:
        score_many = client.analytics.score_many
        results = list(score_many(iter(large + declarations[:1100]), model="risk/1", reasons=0))
        assert [type(it) for it in results] == [InvalidDeclaration] * 5 + [Score] * 1100
        references = [it.reference for it in results if isinstance(it, Score)]
        assert references == [it["reference"] for it in declarations[:1100]]
        assert list(score_many([])) == []
        with pytest.raises(ValueError, match=r"declaration 2 has .* at most 4 MiB"):
            list(score_many([declarations[0], {"place": "x" * (4 << 20)}]))
        with pytest.raises(ValueError, match="declaration 1 cannot be written as JSON"):
            list(score_many([{"place": float("nan")}]))
        with pytest.raises(ValueError, match="batch_size is 1001"):
            list(score_many(declarations, batch_size=1001))


def test_scores_as_a_data_frame(network: Network, declarations: Declarations) -> None:
    with network.client(1, "analyst") as client:
        invalid = {**declarations[1], "direction": "up"}
        frame = client.analytics.frame([declarations[0], invalid], model="risk/1")
        score = client.analytics.score(declarations[0], model="risk/1")
        assert client.analytics.frame([]).dtypes.equals(frame.dtypes)
    assert list(frame.iloc[0, :5]) == [score.reference, score.score, score.line, score.random, "risk/1"]
    assert frame["reasons"][0].startswith(score.reasons[0].text)
    kept = ["reference", "random", "faults", "flagged", "findings", "lookouts", "withheld"]
    assert list(frame.iloc[1].dropna().index) == kept
    assert frame["reference"][1] == invalid["reference"]
    assert frame["faults"][1].startswith("/direction: ")


def test_threats_money_and_health(network: Network, tmp_path: Path) -> None:
    # Peru pools with nobody. Most clean results are left out, so that few records give a revenue head.
    sample = tmp_path / "sample"
    at = "pe-sunat"
    command(network, "sample", sample, "--member", at, "--images", "0", "--control-results", "4000")
    results = enumerate((sample / "control-results.jsonl").read_text().splitlines(keepends=True))
    kept = [it for number, it in results if number % 16 == 0 or '"irregularities"' in it]
    (tmp_path / "kept.jsonl").write_text("".join(kept))
    command(network, "record", "file", "control-result", tmp_path / "kept.jsonl", account="officer", at=at)
    card = json.loads(command(network, "model", "train", "--trees", "20", "--json", at=at))["card"]
    with (sample / "declarations.jsonl").open() as file:
        declared = next(it for it in map(json.loads, file) if it["direction"] == "import")
    # Evaded duty is not declared, so the taxes must not count.
    line = declared["lines"][0]
    declared["lines"] = [{**line, "taxes": {**line["taxes"], "amount": "0"}}]
    bare = {**declared, "lines": [{"line": 1, "hs": "85"}]}

    with network.client(3, "analyst") as client:
        score = client.analytics.score(declared, model="risk/1")
        frame = client.analytics.frame([declared, bare], model="risk/1")
        health = client.analytics.models.health("risk/1")
    revenue = score.threats[0]
    value = line["value"]
    assert (revenue.threat, revenue.line, len(revenue.reasons)) == ("revenue", 1, 3)
    assert score.at_stake is not None
    assert (score.at_stake.basis, score.at_stake.currency) == ("value", value["currency"])
    # No result states a recovered amount, so the whole value counts.
    assert float(score.at_stake.amount) == pytest.approx(revenue.score * float(value["amount"]), rel=0.01)
    assert (score.absent, score.later_results, score.warnings) == ((), True, health.warnings)
    assert list(frame.loc[0, ["score_revenue", "at_stake"]]) == [
        revenue.score,
        float(score.at_stake.amount),
    ]
    assert pd.isna(frame["at_stake"][1])
    assert "hs" in frame["absent"][1].split()
    assert (health.uncovered, health.new_members) == (0, ())
    # There are no controls after the training, so only the card's warnings can apply.
    assert {it.code for it in health.warnings} <= {it["code"] for it in card["warnings"]}
    for standing in (score.since_training, health.since_training):
        assert standing is not None
        assert (standing.verdict in {"too-few-cases", "pending"}, standing.auc) == (True, None)
    assert 0.9 * len(kept) < health.records <= len(kept)


def test_the_feature_table_as_data_frame_and_parquet(table: FeatureTable, tmp_path: Path) -> None:
    frame = table.frame()
    assert list(frame.columns) == ["member", "record", "line", "day", "holdout", "label", *table.features]
    assert [str(it) for it in frame.dtypes] == [
        *("string", "string", "Int64", "datetime64[ms]", "bool", "int8"),
        *["float32"] * len(table.features),
    ]
    assert len(frame) == table.rows
    assert table.weights().index.equals(frame.index)
    assert table.weights().min() > 0
    assert table.weights().nunique() > 1
    findings = frame[frame["label"] == 1].groupby("member")["record"].nunique().to_dict()
    assert findings == {it["member"]: it["findings"] for it in table.data["sources"]}
    assert table.test_from is not None
    assert table.test_from.year == 2025
    assert 0 < frame["holdout"].sum() < len(frame) / 2
    assert frame[list(table.features)].isna().any(axis=None)
    table.write_parquet(tmp_path / "features.parquet")
    pd.testing.assert_frame_equal(pd.read_parquet(tmp_path / "features.parquet"), frame)


def test_a_table_without_weights_weighs_all_rows_alike(table: FeatureTable, tmp_path: Path) -> None:
    stated = json.loads(table.csv.with_name("table.json").read_text())
    del stated["weights_sha256"]
    (tmp_path / "table.json").write_text(json.dumps(stated))
    shutil.copy(table.csv, tmp_path)
    assert list(FeatureTable.open(tmp_path).weights()) == [1] * table.rows


def test_a_damaged_feature_table_is_refused(table: FeatureTable, tmp_path: Path) -> None:
    copy = shutil.copytree(table.csv.parent, tmp_path / "table")
    (copy / "weights.csv").write_text("weight\n1\n")
    with pytest.raises(FeatureTableError, match=r"weights\.csv does not match the SHA-256"):
        FeatureTable.open(copy)
    (copy / "features.csv").write_bytes(table.csv.read_bytes().replace(b",0,0,", b",0,1,", 1))
    with pytest.raises(FeatureTableError, match=r"features\.csv does not match the SHA-256"):
        FeatureTable.open(copy)
    (copy / "features.csv").unlink()
    with pytest.raises(FeatureTableError, match=r"failed to read .*features\.csv"):
        FeatureTable.open(copy)
    for text in ("{", "[]", "{}"):
        (copy / "table.json").write_text(text)
        with pytest.raises(FeatureTableError, match=r"table\.json is malformed"):
            FeatureTable.open(copy)


def test_the_readme_section_runs(
    network: Network, declarations: Declarations, table: FeatureTable, monkeypatch: pytest.MonkeyPatch
) -> None:
    readme = (ROOT / "sdk/python/README.md").read_text()
    section = readme.split("## Scores and risk models")[1].split("\n## ")[0]
    monkeypatch.chdir(table.csv.parents[1])
    with network.client(1, "analyst") as analyst, network.client(1, "supervisor") as supervisor:
        names: dict[str, Any] = {"analyst": analyst, "supervisor": supervisor, "declarations": declarations}
        exec("\n".join(re.findall(r"```py\n(.*?)```", section, re.DOTALL)), names)  # noqa: S102, our README
        supervisor.analytics.models.retire("risk/1")
    assert (len(names["riskiest"]), names["features"].shape) == (20, (table.rows, len(table.features)))


@pytest.mark.usefixtures("declarations")
def test_the_guide_for_own_models(
    network: Network, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    page = (ROOT / "docs/using/OWN-MODELS.md").read_text()
    page = page.replace("127.0.0.1", network.address).replace('"network/', f'"{network.directory}/')
    monkeypatch.chdir(tmp_path)
    names: dict[str, Any] = {}
    printed = ""
    for language, code in re.findall(r"^```(\w+)\n(.*?)^```", page, re.DOTALL | re.MULTILINE):
        if language == "python":
            exec(code, names)  # noqa: S102, our manual
            continue
        for line in code.replace("\\\n", "").splitlines():
            done = network.run(*shlex.split(line.removeprefix("$ precinto")))
            assert done.returncode == 0, done.stderr
            printed += done.stdout
    # The CLI builds the same card and the same list of records as the SDK.
    assert "already registered as xgb/1 (approved)" in printed
    assert (names["model"].status, names["current"].status) == (ModelStatus.CANDIDATE, ModelStatus.APPROVED)
    assert [it["model"] for it in names["review"]["models"]] == ["xgb/1", "trial/1"]

    records = names["rows"][names["is_earlier"]]
    assert names["health"].records == records["id"].nunique() < len(records)
    with names["client"]:
        models = names["models"]
        register = partial(models.register, "model.json", records, family="xgb", engine="XGBoost")
        scores = names["scores"]
        assert [register(scores=it).name for it in (scores, None)] == ["xgb/1", "xgb/1"]
        assert register(scores=scores.assign(score=1 - scores["score"])).name == "xgb/2"
        with pytest.raises(PrecintoError, match=r"nothing was registered: .*invalid-model"):
            register(scores=scores.head(1))
        with pytest.raises(PrecintoError, match="unknown-record"):
            models.evaluate("xgb/1", scores=scores.head(1).assign(reference="absent"))


@pytest.mark.usefixtures("declarations")
def test_an_external_model_in_each_status(network: Network, tmp_path: Path) -> None:
    (file := tmp_path / "model").write_bytes(bytes(300_000))
    with network.client(1, "analyst") as analyst, network.client(1, "supervisor") as supervisor:
        models = analyst.analytics.models
        rows = analyst.control_results.frame(member="uy-dna")
        for name, records in (("own/1", rows[:5]), ("own/2", rows[:6]), ("own/1", rows[4::-1])):
            assert models.register(file, records, family="own", engine="Example").name == name
        assert "evaluation" not in models.get("own/1").card
        assert "own/1" in {it.name for it in models.list(external=True)} - {it.name for it in models.list()}
        with pytest.raises(PrecintoError, match="no-approved-model"):
            models.approved("own")
        for name in ("own/2", "own/1"):
            command(network, "model", "approve", name, account="supervisor")
            assert models.approved("own").name == name
        assert models.health("own/1").since_training.verdict in {"too-few-cases", "pending"}
        assert models.evaluate("own/1", until=date(2026, 1, 1))["models"][0]["model"] == "own/1"
        supervisor.analytics.models.retire("own/1")
        assert models.approved("own").name == "own/2"
        assert [it.status for it in models.history("own/1")] == ["candidate", "approved", "retired"]
        with pytest.raises(PrecintoError, match="role-required"):
            supervisor.analytics.models.register(file, rows[:7], family="own", engine="Example")
        with pytest.raises(PrecintoError, match=rows["id"][0]):
            models.register(file, rows[:1].assign(version=9), family="own", engine="Example")
        document = next(analyst.control_results.find(member="uy-dna")).document
    with network.client(1) as officer:
        selection = {"reason": "random", "model": "own/1", "score": 1e-05 / 3}
        (filing,) = officer.control_results.file([{**document, "selection": selection}])
        assert [it.pointer for it in filing.warnings] == ["/selection/model"]
        assert officer.control_results.show(filing.id).document["selection"]["score"] == "0.000003333"
