"""Trains one image classifier among members that share no scans (extra `precinto[federation]`).

Run it with `python -m precinto.federation`. The main modules are:

* `plan`, `ledger`: the plan of a run, which supervisors approve on the ledger.
* `participant`, `hiding`: each participant divides its scans into fixed groups.
* `sums`: each participant sums its image features. The coordinator fits the classifier from the total.
* `rounds`: the order of the messages.
* `server`, `connection`, `aggregation`: the Flower framework carries the messages and adds the sums.
"""

import os

MIN_SCANS = 10
"""The smallest group size that a plan may specify.

Scans are contributed only in whole groups, so that no single scan can be isolated from the sums.
"""

# Flower reads these variables when it is imported. By default, it sends telemetry to its vendor.
os.environ["FLWR_TELEMETRY_ENABLED"] = "0"
os.environ.setdefault("FLWR_LOG_LEVEL", "CRITICAL")
