"""Files of reference tables that any release may have published, and publishing to an older node."""

from __future__ import annotations

from datetime import date
from pathlib import Path
from unittest.mock import Mock

import pytest

from precinto import PrecintoError, Tables
from precinto.correlation import Correlation

CHANGES = "From;To;Note\nex 8525.80;8525.81;é\nEX8525 80;852589;\n854370;ex 852589;\n030111;;\n;240411;\n"


def at_an_older_node(content: bytes, source: str = "") -> Tables:
    unknown = Mock(side_effect=PrecintoError("unknown-path", "", ""))
    tables = Tables(Mock(get=unknown, post=unknown))
    tables.in_force = Mock(return_value=Mock(source=source))
    tables.read_version = Mock(return_value=content)
    return tables


def frame(content: bytes) -> dict[str, list[str]]:
    return at_an_older_node(content).frame("uy-dna", "offices").to_dict("list")


def test_an_older_node_serves_plain_csv_and_no_table_with_a_layout() -> None:
    content = b"from,to\n0101,0102\n"
    assert at_an_older_node(content).correlate(["0101"], since=2017, to=2022) == {"0101": ("0102",)}
    tables = at_an_older_node(content, 'layout={"columns":[2,1]}')
    with pytest.raises(PrecintoError, match="bad-layout"):
        tables.correlate(["0101"], since=2017, to=2022)
    with pytest.raises(PrecintoError, match="bad-layout"):
        tables.frame("uy-dna", "offices", encoding="cp1252")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "cp1252", "utf-16", "utf-16-be"])
@pytest.mark.parametrize("separator", ",;\t|")
@pytest.mark.parametrize("title", ["", "Changes, 2022\n\n", "sep=;\n"])
def test_codes_are_split_joined_and_ended(encoding: str, separator: str, title: str) -> None:
    content = (title + CHANGES).replace(";", separator).replace("\n", "\r\n").encode(encoding)
    forwards, backwards = (Correlation(content, backwards=it) for it in (False, True))
    assert forwards.of("ex 8525 80") == ("852581", "852589")
    assert (forwards.of("0301.11"), forwards.of("1006.30")) == ((), ("100630",))
    assert (backwards.of("852589"), backwards.of("240411")) == (("852580", "854370"), ())


@pytest.mark.parametrize("code", ["30111", "8525.8", "8525", "8525.80.10", "0101-0102", "cameras", ""])
def test_an_unclear_code_is_not_unchanged(code: str) -> None:
    with pytest.raises(PrecintoError, match=r"\[bad-code\]"):
        Correlation(CHANGES.encode(), backwards=False).of(code)


def test_unread_lines_are_named() -> None:
    table = Correlation(b"from,to\n8525.80,8525.81\n30510,30910\n010121\n0101,0102,0103\n", backwards=False)
    assert table.of("852580") == ("852581",)
    with pytest.raises(PrecintoError, match=r"lines 3, 4, 5 of the table \[bad-codes\]"):
        table.of("0305.10")


@pytest.mark.parametrize("content", [b"old,new\n0101,0102\n", b"from,to\n", b"from,to,to\n01,02,03\n"])
def test_a_correlation_needs_its_columns_and_rows(content: bytes) -> None:
    with pytest.raises(PrecintoError, match="no-codes"):
        Correlation(content, backwards=False)


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (b"PK\x03\x04\x14\0\0\0\x08\0\xff", "workbook"),
        (b'[{"from":"0101","to":"0102"}]', "JSON"),
        (b'{"from":"0101"}\n{"from":"0102"}\n', "JSON"),
        ("[\n1,\n2\n]".encode("utf-16"), "JSON"),
        (b"<table><tr><td>from</td></tr></table>", "HTML"),
        (b"PAR1\x15\x04\0", "not text"),
        (b'from,to,note\n0101,0102,"a\n0103,0104,b\n', "line 2"),
        (b"", "empty"),
    ],
)
def test_other_formats_are_refused(content: bytes, cause: str) -> None:
    with pytest.raises(PrecintoError, match=f"{cause}.*bad-file"):
        frame(content)
    with pytest.raises(PrecintoError, match=f"{cause}.*bad-file"):
        Correlation(content, backwards=False)


@pytest.mark.parametrize(
    ("text", "columns"),
    [
        ("Offices, 2026\n\nid|name\n01|NA\n02|b\n", {"id": ["01", "02"], "name": ["NA", "b"]}),
        ('Date;2026\n\nCode;name\n01;"a\nb"\n;\n', {"Code": ["01"], "name": ["a\nb"]}),
        ("[id],rate\n01,2,\n", {"[id]": ["01"], "rate": ["2"]}),
        ("field,use\ncode,key\n", {"field": ["code"], "use": ["key"]}),
        (",a,a\n0,1,2\n", {"Unnamed: 0": ["0"], "a": ["1"], "a.1": ["2"]}),
        ("code\r01\r02\r", {"code": ["01", "02"]}),
    ],
)
def test_a_frame_has_the_headings_and_rows(text: str, columns: dict[str, list[str]]) -> None:
    assert frame(text.encode()) == columns


def test_a_frame_guesses_no_encoding_and_drops_no_cell() -> None:
    with pytest.raises(PrecintoError, match=r"not valid utf-8.*encoding="):
        frame(CHANGES.encode("cp1252"))
    with pytest.raises(PrecintoError, match=r"lines 2, 3 \[bad-rows\]"):
        frame(b"code,rate\n01,2,5\n02,3,5\n")


def test_a_node_without_previews_publishes_unchecked(tmp_path: Path) -> None:
    file = tmp_path / "offices.csv"
    file.write_text("code;name\n001;Montevideo\n")
    transport = Mock()
    transport.get.return_value = {"complete": True}
    transport.post_long.side_effect = PrecintoError("unknown-path", "", "")
    transport.write.side_effect = PrecintoError("overloaded", "", "")
    with pytest.raises(PrecintoError, match="overloaded"):
        Tables(transport).publish(file, name="offices", kind="codes", label="1", effective=date(2026, 1, 1))
    request = transport.write.call_args
    assert (request.args, request.kwargs["form"]["rows"]) == (("v1", "tables"), 1)
