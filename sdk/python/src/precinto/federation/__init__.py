"""Trains one image classifier among members that share no scans (extra `precinto[federation]`).

The interface is the command `python -m precinto.federation`. Supervisors approve a `plan` on the `ledger`.
Each `participant` divides its scans into fixed groups (`hiding`), and the coordinator fits the classifier
from the total of these `sums`. `rounds` is the order of the messages. Flower carries them (`server`,
`connection`) and adds the sums (`aggregation`).
"""

import os

MIN_SCANS = 10
"""The smallest group size that a plan may specify. A group hides each scan among the others."""

# Flower reads these variables when it is imported. By default, it sends telemetry to its vendor.
os.environ["FLWR_TELEMETRY_ENABLED"] = "0"
os.environ.setdefault("FLWR_LOG_LEVEL", "CRITICAL")
