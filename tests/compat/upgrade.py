#!/usr/bin/env python3
"""Upgrades the contracts of a stored network by a proposal, and checks their behaviour before and after.

    upgrade.py KIT_DIR PRECINTO_BINARY CONTRACTS

The exit code is 0 only if all steps succeed.
"""

import argparse
import signal
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

from check import MEMBERS, Network, unpacked, upgrade_channels
from govern import ADMIN, UY, audit, expect, refused

CARNET = "c1" * 32
REPLACEMENT = "c2" * 32
TERMS = "--kind ata-carnet --from 2026-01-01 --until 2026-06-30"
EXPORT = "export --day 2026-06-10 --goods 1:10"
LATE_RETURN = "re-import --day 2026-07-03 --goods 1:10"
DOCUMENT = f"{UY} document"
REPLACE = f"{DOCUMENT} issue {REPLACEMENT} {TERMS} --replaces {CARNET}"
AEO = f"{UY} aeo"
SOON = f"--effective {datetime.now(UTC).date() + timedelta(days=9)}"
SUSPEND = f"{AEO} suspend UP-1 --reason security"
RENEW = f"{AEO} amend UP-2 --renew-from 2025-06-01 --no-until"
WITHHOLD = "--at br-rfb --account supervisor aeo withhold UP-2 --reason security"


def aeo_before(network: Network) -> None:
    """The node protects and cancels scheduled changes, but the old module cannot advance one."""
    network.do(f"{AEO} certify eori UY990001 UP-1 --types AEOS --roles exporter --from 2026-01-01")
    network.do(f"{AEO} amend UP-1 --until 9999-12-31 {SOON}")
    refused(network, f"{AEO} amend UP-1 --consent true", "later-amendment")
    refused(network, f"{SUSPEND} --follows 1", "not-newest")
    network.do(f"{SUSPEND} {SOON}")
    network.do(f"{AEO} cancel UP-1 3")
    network.await_answer(f"{AEO} show UP-1 {SOON}", {"authorizations": [{"standing": "valid"}]})
    network.do(f"{SUSPEND} {SOON}")
    refused(network, SUSPEND, "contract-outdated")
    period = "--from 2022-01-01 --until 2024-12-31"
    network.do(f"{AEO} certify eori UY990002 UP-2 --types AEOS --roles exporter {period}")
    refused(network, RENEW, "contract-outdated")
    refused(network, f"{AEO} amend UP-2 --no-until", "contract-outdated")
    refused(network, WITHHOLD, "contract-outdated")


def aeo_after(network: Network) -> None:
    """The new module advances the old one's scheduled suspension, and renews and withholds its grant."""
    network.do(f"{SUSPEND} --follows 5")
    shown = {"authorizations": [{"standing": "suspended"}], "schedules": [{"scheduled": [{"version": 2}]}]}
    network.await_answer("--at br-rfb aeo show UP-1", shown)
    network.do(RENEW)
    for day, standing in (("2025-06-01", "valid"), ("2025-05-31", "expired"), ("2024-12-31", "valid")):
        shown = {"authorizations": [{"standing": standing}]}
        network.await_answer(f"--at br-rfb aeo show UP-2 --effective {day}", shown)
    network.do(WITHHOLD)
    withheld = {"rows": [{"eligible": False, "reason": "withheld"}]}
    network.await_answer("--at br-rfb aeo check --entry UP-2", withheld)


def documents_before(network: Network) -> None:
    """The old module counts a repeated export, and cannot close the carnet. Queries need no upgrade."""
    network.do(f"{DOCUMENT} issue {CARNET} {TERMS} --items 30")
    for _ in range(2):
        network.do(f"{DOCUMENT} move {CARNET} {EXPORT}")
    refused(network, f"{DOCUMENT} move {CARNET} {EXPORT} --voucher 2", "contract-outdated")
    refused(network, f"{DOCUMENT} cancel-movement {CARNET} 2", "contract-outdated")
    refused(network, f"{DOCUMENT} move {CARNET} {LATE_RETURN}", "outside-validity")
    network.do(f"{DOCUMENT} revoke {CARNET} --reason lost")
    refused(network, REPLACE, "document-revoked")
    then = {"standing": "valid", "later_status": "revoked", "movements": [{"number": 1}, {"number": 2}]}
    network.await_answer(f"{DOCUMENT} verify {CARNET} --date 2026-06-10", then)


def documents_after(network: Network) -> None:
    """The new module corrects and closes the carnets that the old one stored."""
    network.do(f"{DOCUMENT} cancel-movement {CARNET} 2")
    network.do(REPLACE)
    refused(network, f"{DOCUMENT} move {REPLACEMENT} {EXPORT}", "movement-repeated")
    network.do(f"{DOCUMENT} move {REPLACEMENT} {LATE_RETURN} --voucher 1")
    closed = {"goods": [{"pieces": [0]}, {"pieces": [30]}], "movements": [{"late": True, "voucher": 1}]}
    network.await_answer(f"--at br-rfb document verify {REPLACEMENT}", closed)
    network.do(f"{DOCUMENT} cancel-movement carnet.txt 1")
    network.await_answer(f"{DOCUMENT} verify carnet.txt", {"goods": [{"pieces": [0, 0]}, {"pieces": [3, 1]}]})


def repair(network: Network, contracts: Path) -> None:
    """Root keys replace the governance module, which activates protocol version 3, and then a lost root
    key.
    """
    (network.folder / "contracts").symlink_to(contracts)
    cancel = f"{ADMIN} proposal new --reason test --cancel 1"
    refused(network, cancel, "contract-outdated")
    network.do(f"{ADMIN} root repair --install contracts/governance.wasm --to repair.root")
    public_key = network.do("key create root.new")["public_key"]
    (network.folder / "root.pub").write_text(f"ed25519-public:{public_key}\n")
    network.do(f"{UY} root replace-key --key root.pub --to key.root")
    network.do("root sign key.root --root-key root.new")
    for file, signers in (("repair.root", MEMBERS[1:]), ("key.root", MEMBERS[1:3])):
        for member in signers:
            refused(network, f"{ADMIN} root submit {file}", "too few members signed")
            network.do(f"root sign {file} --root-key network/members/{member}/root.key")
        network.do(f"{ADMIN} root submit {file}")
    statements = [{"action": "repair"}, {"action": "replace-root"}]
    expect(network, "/v1/governance", {"protocol_version": 3, "root_statements": statements})
    refused(network, cancel, "proposal-closed")


def new_model(network: Network) -> None:
    """Replaces the stored model with one of the newest feature version.

    The contract `models` keeps its stored module.
    """

    def expect_last_feature(name: str) -> None:
        network.do("--at cl-sna score declarations.jsonl --features --output features.csv")
        headings = (network.folder / "features.csv").read_text().splitlines()[0]
        if not headings.endswith(f",{name}"):
            raise RuntimeError(f"the features are not those of the active model: {headings}")

    expect_last_feature("value_per_kg_vs_median")
    name = network.do("--at cl-sna --account analyst model train --trees 5")["card"]["reference"]
    network.do(f"--at cl-sna --account supervisor model activate {name}")
    network.await_answer("--at cl-sna model show", {"card": {"reference": name, "feature_version": 3}})
    expect_last_feature("recent_exporter_hs6")


def main() -> int:
    """Runs the steps on a copy of the stored network."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("kit", "binary", "contracts"):
        parser.add_argument(name, type=lambda text: Path(text).resolve())
    given = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stop the nodes on SIGTERM too.
    with unpacked(given.kit, given.binary) as network, network.running():
        new_model(network)
        aeo_before(network)
        documents_before(network)
        repair(network, given.contracts)
        upgrade_channels(network)
        aeo_after(network)
        documents_after(network)
        audit(network, "out/audit")
    print("contracts upgraded, audit clean")
    return 0


if __name__ == "__main__":
    sys.exit(main())
