"""Prints the share of controls that found an irregularity, by member and method of selection.

    findings_frame.py --node http://127.0.0.1:8702 --token-file network/nodes/2/tokens/analyst

The script reads all control results at the node: the member's own, and those that partners share. Only
random controls estimate the rate among all goods, because targeted controls select suspicious goods.
"""

from __future__ import annotations

import argparse

import pandas as pd

from precinto import Client


def main() -> None:
    parser = argparse.ArgumentParser(description="Show how often controls find an irregularity.")
    parser.add_argument("--node", required=True)
    parser.add_argument("--token-file", required=True)
    args = parser.parse_args()
    with Client.from_token_file(args.node, args.token_file) as client:
        frame = client.control_results.frame()
        left_out = client.control_results.left_out_of_rates()
    # A partner that shares only its findings would have a rate of 100 %.
    frame = frame[~frame["member"].isin(left_out)]
    for member in left_out:
        print(f"{member} is left out: an agreement selects its results by their findings")
    # Uninspected goods have no finding. They count as neither conforming nor irregular.
    known = frame.dropna(subset="finding")
    found = pd.DataFrame(
        {
            "member": known["member"],
            "selected": known["selection"].where(known["selection"] == "random", "targeted"),
            "irregular": known["finding"] != "conforming",
        }
    )
    rates = found.groupby(["member", "selected"])["irregular"].agg(["size", "sum", "mean"])
    rates.columns = pd.Index(["controls", "irregular", "share"])
    print(rates.round(3).reset_index().to_string(index=False))
    print(f"{len(frame) - len(known)} other results have no finding about the goods")


if __name__ == "__main__":
    main()
