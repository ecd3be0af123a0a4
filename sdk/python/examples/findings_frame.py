"""How often does a control find something, and how does one tell?

    findings_frame.py --node http://127.0.0.1:8702 --token-file network/nodes/2/tokens/analyst

Of all control results that the node has: its own member's, and what partners share. Only controls at
random tell how much is wrong with all goods; the others were selected because something looked wrong.
"""

from __future__ import annotations

import argparse

import pandas as pd

from precinto import Client


def main() -> None:
    parser = argparse.ArgumentParser(description="Show how often controls find an irregularity.")
    parser.add_argument("--node", required=True)
    parser.add_argument("--token-file", required=True)
    asked = parser.parse_args()
    with Client.from_token_file(asked.node, asked.token_file) as client:
        frame = client.control_results.frame()
        left_out = client.control_results.left_out_of_rates()
    # A partner that shares only its findings would have a rate of 100 %.
    frame = frame[~frame["member"].isin(left_out)]
    for member in left_out:
        print(f"{member} is left out: an agreement selects its results by their findings")
    # Where nobody looked at the goods, nothing is known: that is no finding, and no sign of good goods.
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
