"""Seeds of the targets that read users' files (tests/fuzzing/src/files.rs)."""

import io
import json
import pathlib
import re
import struct
import tarfile
import zipfile

MESSAGE = pathlib.Path(__file__).parent.parent / "node/import/tests/meaning/message.xml"
LINKS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
LINK = f'<Relationships><Relationship Id="r" Type="{LINKS}/%s" Target="%s"/></Relationships>'
XLSX = {
    "_rels/.rels": LINK % ("officeDocument", "xl/workbook.xml"),
    "xl/_rels/workbook.xml.rels": LINK % ("worksheet", "worksheets/1.xml"),
    "xl/workbook.xml": f'<workbook xmlns:r="{LINKS}"><sheets><sheet name="A" r:id="r"/></sheets></workbook>',
    "xl/styles.xml": '<styleSheet><cellXfs><xf/><xf numFmtId="22"/><xf numFmtId="46"/></cellXfs></styleSheet>',
    "xl/sharedStrings.xml": "<sst><si><t>code</t></si><si><r><t>Peña</t></r></si></sst>",
    "xl/worksheets/1.xml": '<worksheet><sheetData><row r="1"><c r="A1" t="s"><v>0</v></c><c t="s"><v>1</v></c></row>'
    '<row><c><v>100630</v></c><c s="1"><v>46095.5</v></c></row>'
    '<row r="9"><c t="inlineStr"><is><t>0803</t></is></c><c s="2"><f>1+1</f><v>2</v></c></row></sheetData></worksheet>',
}
ODS = {
    "mimetype": "application/vnd.oasis.opendocument.spreadsheet",
    "META-INF/manifest.xml": "<x/>",
    "content.xml": '<x><table:table table:name="A"><table:table-row><table:table-cell office:value-type="string">'
    '<text:p>code<text:s text:c="2"/></text:p></table:table-cell></table:table-row>'
    '<table:table-row table:number-rows-repeated="2">'
    '<table:table-cell office:value="100630" table:number-columns-repeated="2"/>'
    '<table:table-cell office:date-value="2026-03-14"/><table:table-cell office:time-value="PT09H30M00S"/>'
    "</table:table-row></table:table></x>",
}
SHOWN_XLSX = XLSX | {
    "xl/workbook.xml": XLSX["xl/workbook.xml"].replace(
        "</sheets>", '</sheets><calcPr fullCalcOnLoad="1"/>'
    ),
    "xl/styles.xml": '<styleSheet><numFmts><numFmt numFmtId="164" formatCode="[>9]00-0.0#,%;[$€]General;@"/></numFmts>'
    '<fonts><font/><font><strike/></font></fonts><cellXfs><xf/><xf numFmtId="164" fontId="1"/></cellXfs></styleSheet>',
    "xl/worksheets/1.xml": XLSX["xl/worksheets/1.xml"]
    .replace("<row>", '<row hidden="1">')
    .replace("</sheetData>", '</sheetData><mergeCell ref="B2:C9"/>'),
}
SHOWN_ODS = ODS | {
    "styles.xml": '<x><number-style name="n"><text>A</text><number min-integer-digits="7" display-factor="1000">'
    '<embedded-text position="2">.</embedded-text></number><map condition="value()>0" apply-style-name="n"/>'
    '</number-style><style name="c" family="table-cell" data-style-name="n" parent-style-name="c">'
    '<text-properties text-line-through-style="solid"/></style></x>',
    "content.xml": ODS["content.xml"].replace(
        "office:value=",
        'table:style-name="c" table:number-rows-spanned="2" table:formula="1" office:value=',
    ),
}
AUTHORIZATIONS = """days = "day-first"
[fields]
scheme = { value = "uy-rut" }
number = { column = "N", pad = 4, prefix = "UY-" }
types = { column = "T", codes = { 1 = "AEOF", "*" = "*" } }
\fidentifier,N,T,roles,valid_from,valid_until,consent,publish,status,name,city,country
21 403302 0011,7,1,importer+exporter,02/01/2026,31 dic 2030,yes,no,vigente,Arrozal SA,Salto,UY
214033020011,8,AEOC,importer,2026-01-01,,no,sí,suspended,,,
"""
RESULTS = """{"zone":"America/Montevideo","decimal":"comma","date_format":"%d.%m.%Y %H:%M","fields":{
"lines/0/hs":{"column":"H","take":6},"lines/0/net_mass":{"column":"M","round":1,"when":"lines/0/hs"}}}
\freference;kind;controlled;direction;transport_mode;hs_edition;selection/reason;controls/0;result;author/method;H;M
A;control;14.03.2026 09:30;import;1;2022;random;10;A2;documents;1006.30.00;1.310,25
A;control;14.03.2026 09:30;import;1;2022;random;10;A2;documents;640399;12
"""


def parts(files):
    return "\f".join(f"{name}\n{text}" for name, text in files.items()).encode()


def xls_records() -> bytes:
    def record(kind: int, *fields: int, rest: bytes = b"") -> bytes:
        return (
            struct.pack(
                f"<{len(fields) + 2}H", kind, 2 * len(fields) + len(rest), *fields
            )
            + rest
        )

    start = record(0x809, 0x600)
    end = record(0x0A)
    book = (
        start
        + record(0x31, 200, 8)
        + record(0x41E, 164, 5, rest=b"\x0000.0%")
        + record(0xE0, 0, 164)
    )
    book += record(0xFC, 1, 0, 1, 0, 4, rest=b"\x08\x01\0co") + record(
        0x3C, rest=b"\0de\x01\0\0\0"
    )
    sheet = (
        record(0xFD, 0, 0, 0, 0, 0)
        + record(0xBD, 1, 0, 0, 30, 0, 0, 31, 0, 1)
        + record(0xE5, 1, 1, 2, 1, 1)
    )
    sheet += record(0x06, 2, 0, 0, 0, 0, 0, 0xFFFF) + record(0x207, 1, rest=b"\0x")
    return (
        book
        + record(0x85, len(book) + 17, 0, 0, rest=b"\x01\0A")
        + end
        + start
        + sheet
        + end
    )


def tables():
    yield "workbook", "xls", xls_records()
    yield "workbook", "shown-xlsx", parts(SHOWN_XLSX)
    yield "workbook", "shown-ods", parts(SHOWN_ODS)
    yield (
        "table",
        "report",
        "code,a,b,Peso,\n,,,neto,bruto\n1,José,Peña,2,3\nTotal,,,2,\nFuente: x".encode(
            "cp850"
        ),
    )
    yield (
        "table",
        "title",
        'Arancel\n\ncódigo;name\r\n0803.90;"a ""b""\nc"\n="0101";\'=1\n'.encode(
            "cp1252"
        ),
    )
    yield "table", "utf16", "sep=\t\ncode\tname\nCL VAP\tValparaíso\n".encode("utf-16")
    yield "table", "correlation", b"from,to\n080300,0803.90\n,010121\n"
    yield (
        "table",
        "json",
        b'{"rows":[{"code":"USD,UYU","a":[1.5e3,{"b":null}]},{"code":"EUR"}]}',
    )
    yield "table", "lines", b'{"code":"knife"}\n{"code":\n{"code":"gun","a":true}\n'
    for name, files in {"xlsx": XLSX, "ods": ODS}.items():
        with zipfile.ZipFile(book := io.BytesIO(), "w") as archive:
            for part, text in files.items():
                archive.writestr(zipfile.ZipInfo(part), text, zipfile.ZIP_DEFLATED)
        yield "table", name, book.getvalue()
        yield "workbook", name, parts(files)
    yield "mapping", "authorizations", AUTHORIZATIONS.encode()
    yield "mapping", "message", b"\f" + MESSAGE.read_bytes()
    yield "mapping", "results", RESULTS.encode()


def models(root):
    tree = {
        "left_children": [1, 3, -1, -1, -1],
        "right_children": [2, 4, -1, -1, -1],
        "split_indices": [0, 15, 0, 0, 0],
        "split_conditions": [0.5, 0.1, 1.5, -0.2, 0.3],
        "split_type": [0] * 5,
        "default_left": [1, 0, 0, 0, 0],
        "sum_hessian": [10, 6, 4, 5, 1],
        "loss_changes": [2, 1, 0, 0, 0],
    }
    learner = {
        "feature_names": re.findall(
            r'(?:rate|amount)\(\s*"(\w+)"', (root / "node/analytics/src/features.rs").read_text()
        ),
        "gradient_booster": {"name": "gbtree", "model": {"trees": [tree]}},
        "learner_model_param": {"base_score": "[2E-1]"},
        "objective": {"name": "binary:logistic"},
    }
    yield "model", "trees", json.dumps({"learner": learner}).encode()
    for card in (root / "schemas/records/model/examples/good").glob("*.json"):
        yield "model", card.stem, json.dumps(json.loads(card.read_text())).encode()


def backups():
    channel = {"addresses": [], "vault_bytes": 0, "vault_files": 0, "vault_key": True}
    channels = [channel | {"name": name} for name in ("main", "south")]
    description = json.dumps(
        {"format": 2, "node": 1, "created_ms": 1, "channels": channels, "tokens": {}}
    )
    files = {
        "backup.json": description,
        "node/keys/vault.key": "00" * 32,
        "node/channels/south/node.toml": "node = 1",
    }
    yield "backup", "parts", parts(files)
    yield "backup", "outside", parts(files | {"node/vault/../../outside": "x"})
    with tarfile.open(
        fileobj=(file := io.BytesIO()), mode="w", format=tarfile.GNU_FORMAT
    ) as archive:
        for name, text in {
            "backup.json": description,
            "node/" + "long" * 30: "x",
            "SHA256SUMS": "0",
        }.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(text)
            archive.addfile(entry, io.BytesIO(text.encode()))
    yield "backup", "archive", file.getvalue()[:5120]
