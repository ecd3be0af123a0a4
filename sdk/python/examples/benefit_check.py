"""Checks whether the operator of a consignment is eligible for a benefit, and prints the reason.

    benefit_check.py --node http://127.0.0.1:8702 --token-file network/nodes/2/tokens/auditor
        uy-br uy-dna uy-rut 229992960011 importer AEOS

The exit status is 0 if the operator is eligible, 1 if not, and 2 if the check fails.
"""

from __future__ import annotations

import argparse
import sys

from precinto import Client, PrecintoError


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(description="Check whether an operator is eligible for MRA benefits.")
    parser.add_argument("--node", required=True)
    parser.add_argument("--token-file", required=True)
    for name in ("mra", "partner", "scheme", "identifier", "role", "type"):
        parser.add_argument(name)
    args = parser.parse_args(arguments)
    try:
        with Client.from_token_file(args.node, args.token_file) as client:
            answer = client.aeo.benefit(
                args.mra,
                args.partner,
                args.scheme,
                args.identifier,
                role=args.role,
                type=args.type,
            )
    except PrecintoError as error:
        print(f"error: {error}", file=sys.stderr)
        return 2
    print(f"{'eligible' if answer.due else 'not eligible'}: {answer.explanation}")
    print(f"as of height {answer.height}, {answer.time:%Y-%m-%d %H:%M:%S} UTC")
    return 0 if answer.due else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
