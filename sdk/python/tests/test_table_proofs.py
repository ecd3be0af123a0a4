"""`python -m precinto.records verify` on exports of real nodes, and on altered copies of them."""

from __future__ import annotations

import csv
import json
import shutil
import stat
import subprocess
import sys
from pathlib import Path

import pandas as pd
import pytest

from conveyance_data import OF_A_RESULT
from network import NODES, ROOT
from precinto.records import read_export, write_export
from precinto.records.__main__ import main
from precinto.records.provenance import write_proofs
from precinto.verify import commitments, verify_disclosure
from test_exports import catch_up, file, propose, supervise
from test_records import COCAINE, DISMISSED, cells_of, example

URUGUAY, BRAZIL, PERU, _ = NODES.values()
RELEASED = Path(__file__).parent / "data/8103445"

CLEARED = example("control-result/examples/good/found-after-clearance")
TRUCK = DISMISSED | OF_A_RESULT
ODD_TEXTS = ("=1+2;'@a|b\\", " NA\r\nñ ")
MANY_LINES = {
    **CLEARED,
    "controlled": "2026-09-30T23:59:59-03:00",
    "lines": [{**CLEARED["lines"][0], "line": n, "description": ODD_TEXTS[n % 2]} for n in range(1, 13)],
}
LEDGER = {
    "member",
    "id",
    "version",
    "transaction",
    "commitment",
    "recorded",
    "withdrawn",
    "finding",
    "chapter",
}


@pytest.fixture(scope="module", name="ids")
def filed_results(network):
    """Results of Uruguay, by reference. Brazil receives them without most fields."""
    documents = {"drugs": COCAINE, "many": MANY_LINES, "none": TRUCK, "wrong": COCAINE, "gone": COCAINE}
    ids = {name: file(network, URUGUAY, name, like=it)[0] for name, it in documents.items()}
    for name, reason in (("wrong", "mistake"), ("gone", "rights")):
        supervise(network, "uy-dna", "record", "withdraw", "control-result", ids[name], "--reason", reason)
    withheld = [f"--withhold={it}" for it in ("/author", "/operators", "/identifiers", "/lines/*/line")]
    propose(network, "findings", "uy-dna", "br-rfb", "--purpose", "risk-model-training", *withheld)
    supervise(network, "br-rfb", "agreement", "sign", "findings")
    catch_up(network, BRAZIL, URUGUAY)
    return ids


class Command:
    def __init__(self, network, capsys):
        self.network = network
        self.capsys = capsys

    def export(self, table, *options, node=URUGUAY):
        at = ["--node", self.network.url(node), "--token-file", self.network.token_file(node, "analyst")]
        status, _, errors = self.run("export", table, "--proofs", *options, *at)
        assert status == 0, errors
        return errors

    def verify(self, table):
        return self.run("verify", table, "--genesis", self.network.directory / "genesis.cbor")

    def run(self, *arguments):
        return main([str(it) for it in arguments]), *self.capsys.readouterr()


@pytest.fixture(name="command")
def command_in_empty_directory(network, ids, capsys, tmp_path, monkeypatch):  # noqa: ARG001
    monkeypatch.chdir(tmp_path)
    return Command(network, capsys)


def load(table="t.csv"):
    with Path(table).open(newline="", encoding="utf-8") as text:
        return list(csv.DictReader(text))


def save(rows, table="t.csv"):
    with Path(table).open("w", newline="", encoding="utf-8") as text:
        writer = csv.DictWriter(text, rows[0])
        writer.writeheader()
        writer.writerows(rows)


def altered(frame, name):
    """Returns the frame with another value of the right type in every cell of a column."""
    column = frame[name]
    if isinstance(column.dtype, pd.CategoricalDtype):
        first, second = column.cat.categories[:2]
        values = [second if it == first else first for it in column]
    elif column.dtype.kind == "M":
        values = (column + pd.Timedelta(days=1)).fillna(pd.Timestamp("2019-01-01", tz=column.dt.tz))
    elif column.dtype.kind == "b":
        values = ~column.fillna(False)
    else:
        values = column.fillna(0) + 100 if column.dtype.kind == "i" else column.fillna("") + "0"
    return frame.assign(**{name: pd.Series(values).astype(column.dtype)})


def problems(errors):
    """Returns the text of each reported row by its index in the table."""
    lines = (it.removeprefix("row ").split(": ", 1) for it in errors.splitlines() if it.startswith("row "))
    return {int(number) - 2: text for number, text in lines}


@pytest.mark.parametrize(("table", "options"), [("t.csv", []), ("t.parquet", ["--lines"])])
def test_every_altered_cell_is_reported(command, ids, table, options):
    command.export(table, "--changed-since", "2020-01-01", *options)
    frame = read_export(table)
    status, shown, errors = command.verify(table)
    assert (status, errors) == (0, "")
    assert shown.startswith(f"{table}: {len(frame)} rows, 0 mismatches with the ledger\n")
    # An erased result has no document to disclose.
    (erased,) = frame.index[frame["id"] == ids["gone"]]
    (note,) = (it for it in shown.splitlines() if it.startswith(f"Not checked in row {erased + 2} (the"))
    unchecked = note.rpartition("): ")[2].split(", ")
    assert unchecked == ["partial", "reference", "agreements", "purposes", "keep_until"]

    for name in frame.columns:
        write_export(altered(frame, name), table)
        status, _, errors = command.verify(table)
        found = problems(errors)
        assert (status, set(found)) == (1, set(frame.index) - ({erased} if name in unchecked else set())), (
            name
        )
        if name not in ("member", "id"):
            assert all(it.startswith(f"{name} ") for it in found.values()), errors


def test_every_emptied_cell_is_reported(command):
    command.export("t.csv", "--lines", "--reference", "drugs")
    assert command.verify("t.csv")[1].endswith("\nEvery column was checked in every row\n")
    (row,) = load()
    for name in (name for name, cell in row.items() if cell and name not in ("member", "id")):
        save([{**row, name: ""}])
        status, _, errors = command.verify("t.csv")
        problem = "(empty) does not exist" if name == "line" else "is (empty), but "
        assert (status, errors.startswith(f"row 2: {name} {problem}")) == (1, True), errors


def test_a_result_is_found_by_its_plate_and_withheld_plates_are_empty(command):
    command.export("t.csv", "--identifier", "plate", "SBA 1234", "--state", "state.json")
    (row,) = load()
    assert (row["plate"], row["partial"]) == ("sba-1234|QTR 77Z9", "False")
    assert list(row)[list(row).index("author") :][:3] == ["author", "cause", "plate"]
    save([{**row, "plate": "sba-1234"}])
    assert "but the proofs have sba-1234|QTR 77Z9" in command.verify("t.csv")[2]
    command.export("t.csv", "--reference", "none", node=BRAZIL)
    assert [(it["plate"], it["partial"]) for it in load()] == [("", "True")]


def test_an_export_of_release_0_6_lacks_no_column(command):
    command.export("t.csv", "--reference", "drugs")
    (row,) = load()
    save([dict(list(row.items())[: list(row).index("plate")])])
    assert "does not have: plate, " in command.verify("t.csv")[1]
    save_manifest({"format": "precinto/table-proofs/2", "lines": False}, manifest()[1])
    status, shown, _ = command.verify("t.csv")
    assert (status, "does not have" in shown) == (0, False)


def test_all_differences_of_a_row_are_named(command):
    command.export("t.csv", "--lines", "--reference", "drugs")
    changes = {"withdrawn": "mistake", "category_weapons": "True", "result": "A1\x1b", "hs": "930200"}
    save([{**load()[0], **changes}])
    status, shown, errors = command.verify("t.csv")
    assert (status, shown.splitlines()[0]) == (1, "t.csv: 1 rows, 1 mismatches with the ledger")
    assert errors == (
        "row 2: withdrawn is mistake, but the ledger has (empty);"
        " category_weapons is True, but the ledger has False;"
        ' result is "A1\\u001b", but the proofs have B1; hs is 930200, but the proofs have 080390\n'
    )


@pytest.mark.parametrize("node", [URUGUAY, BRAZIL], ids=["own", "partner"])
@pytest.mark.parametrize("options", [[], ["--lines"]], ids=["results", "lines"])
def test_missing_and_repeated_rows_are_reported(command, node, options):
    command.export("t.csv", "--withdrawn", *options, node=node)
    rows = load()
    save(rows[::-1])
    assert command.verify("t.csv")[0] == 0
    for index, row in enumerate(rows):
        save(rows[:index] + rows[index + 1 :])
        status, _, errors = command.verify("t.csv")
        assert (status, errors.startswith(f"result {row['id']} of uy-dna: the table has ")) == (1, True)
        save([*rows, row, row])
        status, _, errors = command.verify("t.csv")
        assert (status, set(problems(errors))) == (1, {len(rows), len(rows) + 1})


def test_a_partners_result_is_checked_against_the_ledger_and_the_rest_is_named(command):
    notes = command.export("t.csv", "--lines", "--reference", "drugs", node=BRAZIL)
    assert notes.startswith("For 1 results of partners, the proofs cover only the columns from the ledger")
    frame = read_export("t.csv")
    assert frame["partial"].all()
    checked = [it for it in frame.columns if it in LEDGER or it.startswith("category_")]
    status, shown, _ = command.verify("t.csv")
    assert status == 0
    assert shown.splitlines()[-1].startswith(
        "Not checked in all rows (the proofs have only the ledger entry"
    )
    assert shown.endswith(f": all columns except {', '.join(checked)}\n")
    for name in checked:
        write_export(altered(frame, name), "t.csv")
        assert command.verify("t.csv")[0] == 1, name


def test_added_and_removed_columns_are_named(command):
    command.export("t.csv", "--lines", "--reference", "many")
    rows = load()
    save([{"rank": 1, **{name: it[name] for name in it if name not in ("hs", "result")}} for it in rows])
    status, shown, _ = command.verify("t.csv")
    assert status == 0
    assert "\nExported columns that the table does not have: result, hs\n" in shown
    assert shown.endswith("\nNot checked in all rows (not a column of the export): rank\n")
    for needed in ("id", "line", "commitment"):
        save([{name: it[name] for name in it if name != needed} for it in rows])
        assert command.verify("t.csv") == (
            1,
            "",
            f"t.csv: the column {needed} is missing, and verification needs it\n",
        )


def manifest():
    return [json.loads(it) for it in Path("t.proofs/manifest.jsonl").read_text().splitlines()]


def save_manifest(*entries):
    Path("t.proofs/manifest.jsonl").write_text("".join(json.dumps(it) + "\n" for it in entries))


def disclosed():
    """Returns the disclosed fields of the only result."""
    return verify_disclosure(bytes.fromhex(manifest()[1]["disclosure"]), load()[0]["commitment"]).fields


def omit(prefix):
    """Removes fields from the disclosure, which anyone who has the file can do."""
    header, entry = manifest()
    kept = {it for it in disclosed() if not it.startswith(prefix)}
    narrower = commitments.narrow_disclosure(bytes.fromhex(entry["disclosure"]), kept)
    save_manifest(header, {**entry, "disclosure": narrower.hex()})


def test_the_proofs_disclose_no_more_than_the_table(command):
    Path("t.csv").touch(0o600)
    notes = command.export("t.csv", "--lines", "--reference", "drugs")
    assert notes.startswith("t.proofs/manifest.jsonl has the exported fields of 1 private records")
    assert stat.S_IMODE(Path("t.proofs/manifest.jsonl").stat().st_mode) == 0o600
    assert "/lines/0/hs" in disclosed()
    stored = b"".join(it.read_bytes() for it in Path("t.proofs").iterdir())
    for private in (COCAINE["author"]["remarks"], COCAINE["irregularities"][0]["note"]):
        assert private not in disclosed().values()
        assert private.encode() not in stored

    command.export("t.csv", "--reference", "drugs")
    assert not [it for it in disclosed() if it.startswith("/lines")]
    command.export("t.csv", "--reference", "wrong", "--withdrawn", "--lines")
    assert disclosed() == {"/reference": "wrong"}


def test_values_that_are_removed_from_the_proofs_too_do_not_count_as_checked(command):
    command.export("t.csv", "--lines", "--reference", "drugs")
    omit("/irregularities/0/concealment")
    assert "concealment is reefer-unit, but the proofs have (empty)" in command.verify("t.csv")[2]
    save([{**load()[0], "concealment": ""}])
    reason, _, named = command.verify("t.csv")[1].splitlines()[-1].partition("): ")
    assert reason.endswith("cannot show that none was removed")
    assert "concealment" in named.split(", ")

    for index in (3, 11):
        command.export("t.csv", "--lines", "--reference", "many")
        omit(f"/lines/{index}/")
        save([it for it in load() if it["line"] != str(index + 1)])
        status, _, errors = command.verify("t.csv")
        assert (status, errors.endswith(f"the disclosure omits /lines/{index}\n")) == (1, True), errors


def test_an_altered_manifest_is_refused(command):
    command.export("t.csv", "--reference", "drugs")
    header, entry = manifest()
    forged = entry["disclosure"].replace(b"cocaine".hex(), b"caffein".hex())
    for entries, said in (
        (
            [header, {**entry, "disclosure": forged}],
            "the disclosure does not belong to this record, or was modified",
        ),
        ([header, {**entry, "version": 2}], "no proof covers this version of the record"),
        ([header, {**entry, "rows": "1"}], "the manifest is damaged"),
        ([header], "the manifest does not list result"),
        ([], "the manifest is damaged"),
        ([{"format": "precinto/table-proofs/3"}], "unknown format 'precinto/table-proofs/3'"),
    ):
        save_manifest(*entries)
        status, _, errors = command.verify("t.csv")
        assert (status, said in errors) == (1, True), errors


def test_an_empty_export_verifies(command):
    command.export("t.csv", "--reference", "no such")
    status, shown, _ = command.verify("t.csv")
    assert (status, shown.splitlines()[0]) == (0, "t.csv: 0 rows, 0 mismatches with the ledger")


def test_a_later_version_in_the_proofs_is_named(command, network):
    (own,) = file(network, PERU, "later")
    command.export("t.csv", "--member", "pe-sunat", node=PERU)
    file(network, PERU, "later", like=COCAINE)
    command.export("newer.csv", "--member", "pe-sunat", node=PERU)
    with network.client(PERU) as peru:
        assert write_proofs(peru.control_results, [("pe-sunat", own)], Path("t.csv")) == 1
    status, shown, _ = command.verify("t.csv")
    assert (status, "by a later version in the proofs: row 2\n" in shown) == (0, True)
    assert "proofs of format 1" in shown


def test_a_table_of_whole_results_keeps_plates_and_its_import_warns_once(command, network):
    at = ["--node", network.url(BRAZIL), "--token-file", network.token_file(BRAZIL)]
    pd.DataFrame([cells_of(TRUCK)]).to_parquet("in.parquet")
    status, _, errors = command.run("import", "control-result", "in.parquet", *at)
    assert (status, errors.count("row 2: warning: no agreement"), "uy-dna" in errors) == (0, 1, True), (
        errors
    )
    assert command.run("export", "t.xlsx", "--records", *at)[0] == 0
    done = network.run("--at", "br-rfb", "record", "import", "control-result", "t.xlsx")
    assert done.returncode == 0, done.stderr
    with network.client(BRAZIL) as brazil:
        (own,) = brazil.control_results.find(member="br-rfb")
    assert (own.version, own.document) == (1, TRUCK)


@pytest.mark.parametrize("table", ["results.parquet", "lines.csv"])
def test_proofs_of_release_8103445_verify_and_say_what_they_cover(table, tmp_path, capsys):
    folder = shutil.copytree(RELEASED, tmp_path / "released")
    verify = ["verify", str(folder / table), "--trust", str(folder / "trust.json")]
    assert main(verify) == 0
    frame = read_export(folder / table)
    checked = [it for it in frame.columns if it in LEDGER or it.startswith("category_")]
    reason, _, named = capsys.readouterr().out.splitlines()[-1].partition("): ")
    assert reason.startswith("Not checked in all rows (proofs of format 1, without manifest.jsonl")
    others = [it for it in frame.columns if it not in checked]
    assert named in (", ".join(others), f"all columns except {', '.join(checked)}")
    for other in (frame[1:], pd.concat([frame, frame[:1]]), *(altered(frame, it) for it in checked)):
        write_export(other, folder / table)
        assert main(verify) == 1


def test_a_csv_table_verifies_without_pandas():
    code = "import sys; sys.modules['pandas'] = None; import precinto.records.__main__ as it"
    code += "; sys.exit(it.main(sys.argv[1:]))"
    verify = ["verify", RELEASED / "lines.csv", "--trust", RELEASED / "trust.json"]
    done = subprocess.run(
        [sys.executable, "-B", "-c", code, *verify], cwd=ROOT / "sdk/python/src", check=False
    )
    assert done.returncode == 0
