"""Seeds of the targets that read users' files (tests/fuzzing/src/files.rs)."""

import io
import json
import re
import tarfile
import zipfile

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


def tables():
    yield "table", "title", 'Arancel\n\ncódigo;name\r\n0803.90;"a ""b""\nc"\n="0101";\'=1\n'.encode("cp1252")
    yield "table", "utf16", "sep=\t\ncode\tname\nCL VAP\tValparaíso\n".encode("utf-16")
    yield "table", "correlation", b"from,to\n080300,0803.90\n,010121\n"
    yield "table", "json", b'{"rows":[{"code":"USD,UYU","a":[1.5e3,{"b":null}]},{"code":"EUR"}]}'
    yield "table", "lines", b'{"code":"knife"}\n{"code":\n{"code":"gun","a":true}\n'
    for name, files in {"xlsx": XLSX, "ods": ODS}.items():
        with zipfile.ZipFile(book := io.BytesIO(), "w") as archive:
            for part, text in files.items():
                archive.writestr(zipfile.ZipInfo(part), text, zipfile.ZIP_DEFLATED)
        yield "table", name, book.getvalue()
        yield "workbook", name, parts(files)
    yield "mapping", "authorizations", AUTHORIZATIONS.encode()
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
        "feature_names": re.findall(r'feature\("(\w+)"', (root / "node/analytics/src/features.rs").read_text()),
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
    description = json.dumps({"format": 2, "node": 1, "created_ms": 1, "channels": channels, "tokens": {}})
    files = {"backup.json": description, "node/keys/vault.key": "00" * 32, "node/channels/south/node.toml": "node = 1"}
    yield "backup", "parts", parts(files)
    yield "backup", "outside", parts(files | {"node/vault/../../outside": "x"})
    with tarfile.open(fileobj=(file := io.BytesIO()), mode="w", format=tarfile.GNU_FORMAT) as archive:
        for name, text in {"backup.json": description, "node/" + "long" * 30: "x", "SHA256SUMS": "0"}.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(text)
            archive.addfile(entry, io.BytesIO(text.encode()))
    yield "backup", "archive", file.getvalue()[:5120]
