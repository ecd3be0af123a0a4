"""Documents and reference tables at real nodes."""

from __future__ import annotations

import json
from datetime import UTC, date, datetime
from hashlib import sha256
from pathlib import Path

import pytest

from network import ROOT, Network, eventually
from precinto import DocumentStanding, Outcome, PrecintoError, TableKind
from precinto.library.labels import find_labels
from precinto.verify import Trust, verify

EXAMPLE = ROOT / "schemas/records/document/examples/good/certificate-of-origin.json"


def test_a_certificate_is_issued_found_and_revoked(network: Network, tmp_path: Path) -> None:
    certificate = tmp_path / "certificate.pdf"
    certificate.write_bytes(b"Certificate of origin CO-2026-5512")
    digest = sha256(certificate.read_bytes()).hexdigest()
    with network.client(1) as client, network.client(2) as brazil:
        documents = client.documents
        assert documents.verify(certificate) is None
        issued = documents.issue(certificate, kind="certificate-of-origin", valid_from=date(2026, 1, 1))
        described = json.loads(EXAMPLE.read_text())
        described["file"]["sha256"] = digest
        (filed,) = documents.records.file([described])
        assert filed.outcome is Outcome.FILED

        (found,) = documents.find(text="arroz 5512", kind="certificate-of-origin")
        assert (found.document, found.in_force, found.transaction) == (digest, True, issued.id)
        assert list(documents.find(kind="phytosanitary")) == []
        assert list(documents.find(until=date(2020, 1, 1))) == []
        (record,) = documents.records.find(reference="CO-2026-5512")
        assert (record.kind, record.document) == ("certificate-of-origin", described)

        documents.revoke(certificate, "order")
        stood = eventually("it is known in Brazil", lambda: brazil.documents.verify(digest))
        assert stood.issuer == "uy-dna"
        revoked = documents.verify(certificate.read_bytes())
        assert revoked is not None
        assert (revoked.standing, revoked.reason) == (DocumentStanding.REVOKED, "order")
        earlier = documents.verify(certificate, at=datetime(2026, 1, 1, tzinfo=UTC))
        assert earlier is not None
        assert (earlier.in_force, earlier.later_status) == (True, DocumentStanding.REVOKED)
        saved = documents.prove(certificate, at=datetime(2026, 1, 1, tzinfo=UTC))
        asked = verify(saved, Trust.from_json(client.trust_file())).question
        assert asked is not None
        assert (asked.document, asked.effective) == (digest, datetime(2026, 1, 1, tzinfo=UTC))


def test_a_carnet_lists_its_movements(network: Network) -> None:
    carnet = b"ATA carnet UY-0001"
    day = date(2026, 6, 1)
    with network.client(1) as client:
        documents = client.documents
        documents.issue(carnet, kind="ata-carnet", valid_from=day, valid_until=day, items=[20, 1])
        documents.move(carnet, "export", day=day, goods={2: 1, 1: 10})
        documents.move(carnet, "re-import", day=date(2026, 6, 2), goods={1: 5}, voucher=3)
        documents.cancel_movement(carnet, 2)
        found = documents.verify(carnet)
        assert found is not None
        marks = [(it.goods[0].pieces, it.voucher, it.late, bool(it.cancelled)) for it in found.movements]
        assert marks == [(10, None, False, False), (5, 3, True, True)]


def test_a_table_is_read_as_of_a_day(network: Network, tmp_path: Path) -> None:
    file = tmp_path / "offices.csv"
    with network.client(1) as client:
        tables = client.tables
        for year, rows in (2025, "001;Montevideo\n"), (2026, "001;Montevideo\n002;Colonia\n"):
            file.write_text(f"code;name\n{rows}")
            tables.publish(file, name="offices", kind="codes", label=str(year), effective=date(year, 1, 1))
        assert [it.kind for it in tables.find() if it.name == "offices"] == [TableKind.CODES]
        assert [it.label for it in tables.versions("uy-dna", "offices")] == ["2026", "2025"]
        version = tables.in_force("uy-dna", "offices", day=date(2025, 6, 1))
        assert (version.label, version.rows) == ("2025", 1)
        saved = tables.prove("uy-dna", "offices", day=date(2025, 6, 1))
        asked = verify(saved, Trust.from_json(client.trust_file())).question
        assert asked is not None
        assert (asked.owner, asked.table, asked.effective.date()) == ("uy-dna", "offices", date(2025, 6, 1))
        assert tables.receivers(version.digest).obstacle == "no-agreement"
        assert "br-rfb" in tables.receivers(version.digest, common=True).members
        assert tables.read("uy-dna", "offices", day=date(2026, 1, 1)) == file.read_bytes()
        assert list(tables.frame("uy-dna", "offices")["code"]) == ["001", "002"]
        with pytest.raises(PrecintoError, match="unknown-table"):
            tables.in_force("uy-dna", "offices", day=date(2024, 12, 31))


def test_codes_of_one_edition_are_found_in_another(network: Network, tmp_path: Path) -> None:
    file = tmp_path / "hs-2017-2022.csv"
    file.write_text("from,to\n8525.80,8525.81\n8525.80,8525.89\n0305.10,\n")
    with network.client(1) as client:
        day = date(2022, 1, 1)
        client.tables.publish(file, name="hs-2017-2022", kind="correlation", label="1", effective=day)
        table = ("uy-dna", "hs-2017-2022")
        found = client.tables.correlate(["852580", "0305.10", "100630"], since=2017, to=2022, table=table)
        assert found == {"852580": ("852581", "852589"), "0305.10": (), "100630": ("100630",)}
        back = client.tables.correlate(["852589"], since=2022, to=2017, table=table)
        assert back == {"852589": ("852580",)}


@pytest.mark.parametrize(
    ("name", "kind", "label", "text", "error"),
    [
        ("hs", "nomenclature", "2022", "code,text\n10121,a\n80390,b\n100630,c\n", "lines 2, 3;.*bad-codes"),
        ("hs", "nomenclature", "current", "code,text\n080390,a\n", "does not name one edition.*bad-file"),
        ("places", "codes", "1", "code,name\nCL VAP,a\nMVD,b\n", "line 3;.*'MVD'.*bad-codes"),
        ("changes", "correlation", "1", "from,to\n30510,30910\n", "line 2;.*bad-codes"),
        ("ports", "codes", "1", "code,name\n1,a\n2,b,c\n", "line 3;.*bad-rows"),
    ],
)
def test_a_bad_table_is_not_published(
    network: Network, tmp_path: Path, *, name: str, kind: str, label: str, text: str, error: str
) -> None:
    file = tmp_path / "table.csv"
    file.write_text(text)
    with network.client(1) as client:
        with pytest.raises(PrecintoError, match=error):
            client.tables.publish(file, name=name, kind=kind, label=label, effective=date(2022, 1, 1))
        assert name not in [it.name for it in client.tables.find()]


def test_a_table_from_a_spreadsheet_is_published_and_read(network: Network, tmp_path: Path) -> None:
    file = tmp_path / "posts.csv"
    file.write_bytes("Puestos\r\n\r\nCódigo;Nombre\r\n003;Paysandú\r\n;\r\n".encode("cp1252"))
    with network.client(1) as client:
        tables = client.tables
        tables.publish(file, name="posts", kind="codes", label="1", effective=date(2022, 1, 1))
        assert tables.in_force("uy-dna", "posts").rows == 1
        frame = tables.frame("uy-dna", "posts", encoding="cp1252")
        assert frame.to_dict("list") == {"Código": ["003"], "Nombre": ["Paysandú"]}


def test_workbooks_are_published_unchanged_and_read_through_the_node(network: Network) -> None:
    files = ROOT / "node/import/tests/tables"
    day = date(2022, 1, 1)
    with network.client(1) as client:
        tables = client.tables
        un = ("uy-dna", "un-changes")
        tables.publish(files / "un.xlsx", name=un[1], kind="correlation", label="1", effective=day)
        assert tables.read(*un) == (files / "un.xlsx").read_bytes()
        assert tables.correlate(["8525.80"], since=2017, to=2022, table=un) == {
            "8525.80": ("852581", "852589")
        }
        assert list(tables.frame(*un)["HS 2022"]) == ["010121", "852581", "852589", "n/a"]
        with pytest.raises(PrecintoError, match=r"\[bad-code\]"):
            tables.correlate(["8525.8"], since=2017, to=2022, table=un)
        with pytest.raises(PrecintoError, match="not HS 2012 and HS 2022"):
            tables.correlate(["8525.80"], since=2012, to=2022, table=un)

        tables.publish(
            files / "sheets.xlsx",
            name="threats",
            kind="labels",
            label="1",
            effective=day,
            sheet="Threats",
            columns=["Label"],
        )
        assert find_labels(client, "uy-dna", "uy-dna/threats", None).classes == {"pistol": 0, "drill": 1}


def test_a_frame_has_the_rows_of_all_pages(network: Network, tmp_path: Path) -> None:
    file = tmp_path / "long.json"
    codes = [f"{it:05}" for it in range(10_002)]
    file.write_text(json.dumps([{"code": it} for it in codes]))
    with network.client(1) as client:
        client.tables.publish(file, name="long", kind="codes", label="1", effective=date(2022, 1, 1))
        assert list(client.tables.frame("uy-dna", "long")["code"]) == codes
