"""Uses the package `client`, which openapi-python-client has generated into the working directory.

Usage: python_client.py URL TOKEN
Reads record.json, prints the results, and writes python.precinto and python.cose.
"""

import json
import sys
from http import HTTPStatus
from pathlib import Path

from client import AuthenticatedClient, models
from client.api.aeo import authorization_batch, find_operator, find_operator_proof
from client.api.records import file_records, list_record_versions
from client.api.transactions import transaction_receipt

node = AuthenticatedClient(sys.argv[1], sys.argv[2])
record = {**json.loads(Path("record.json").read_text()), "reference": "GENERATED-PY"}
for result in ("A1", "A2"):
    body = models.RecordsForm.from_dict({"records": [{**record, "result": result}]})
    wait = models.FileRecordsWait.COMMITTED
    (filed,) = file_records.sync(
        "control-result", client=node, body=body, wait=wait, timeout_ms=30_000, idempotency_key=result
    ).results
    print(filed.outcome, filed.version)
print(len(list_record_versions.sync("control-result", filed.id, client=node).versions), "versions")

operator = {"scheme": "uy-rut", "identifier": "214033020011"}
terms = {"number": "UY-GEN-1", "types": ["AEOC"], "roles": ["exporter"], "valid_from": "2026-01-01"}
rows = models.BatchForm.from_dict({"rows": [{"action": "certify", "publish": True, **operator, **terms}]})
wait = models.AuthorizationBatchWait.COMMITTED
(granted,) = authorization_batch.sync(client=node, body=rows, wait=wait, timeout_ms=30_000).results
print(find_operator.sync(**operator, client=node).operators[0].authorizations[0].standing)

# A receipt exists once the members have signed, and a proof then shows the grant.
node.get_httpx_client().get(f"/v1/transactions/{granted.id}?wait=attested&timeout_ms=30000")
for name, response in (
    ("python.cose", transaction_receipt.sync_detailed(granted.id, client=node)),
    ("python.precinto", find_operator_proof.sync_detailed(**operator, client=node)),
):
    assert response.status_code == HTTPStatus.OK, response.parsed
    Path(name).write_bytes(response.parsed.payload.read())
