"""Vectors of documents and reference tables: encodings, and the signed message of a title transfer."""

from core_aeo import DAY_MS, enc, fields
from core_statements import CHANNEL, TIME_MS, Signer
from generate_log_state import sha256, tagged, u32

FILE = sha256(b"bill of lading")
OTHER = sha256(b"switched bill of lading")
ISSUER = bytes(32)
TODAY = TIME_MS // DAY_MS
CARRIER = Signer(11)
BANK = Signer(12)
ISSUE, REVOKE, REPLACE, TRANSFER, SURRENDER = range(5)


def title_transfer(sender, receiver, number):
    """Returns the vector of a title transfer. None stands for the issuer, which has no key and does not
    sign.
    """
    parties = [party.public if party else ISSUER for party in (sender, receiver)]
    message = tagged("precinto/title", b"".join([CHANNEL, FILE, *parties, u32(number)]))
    return {
        "from": parties[0].hex(), "to": parties[1].hex(), "number": number, "message": message.hex(),
        "signature": sender and sender.sign(message).hex(), "acceptance": receiver and receiver.sign(message).hex(),
    }


def document(status, title, reason=None, replaces=None, replaced_by=None):
    return fields(FILE, 3, "uy-dna", TODAY, None, status, title, sha256(b"transaction"), TIME_MS, reason, replaces,
                  replaced_by)


def arguments():
    issued, handed, back = (title_transfer(*it) for it in ((None, CARRIER, 0), (CARRIER, BANK, 1), (BANK, None, 2)))
    signed = {name: bytes.fromhex(it[name]) for it, name in ((handed, "signature"), (handed, "acceptance"))}
    first = [CARRIER.public, bytes.fromhex(issued["acceptance"])]
    return {
        "issue": [FILE, 3, TODAY, None, first, []],
        "issue_carnet": [OTHER, 1, TODAY, TODAY + 365, None, [10, 2]],
        "transfer": [FILE, BANK.public, 1, signed["signature"], signed["acceptance"]],
        "surrender": [FILE, 2, bytes.fromhex(back["signature"])],
        "move": [OTHER, 2, TODAY, [[1, 10], [2, 300]]],
    }


def document_vectors():
    edition = ["HS 2022", TODAY, sha256(b"table"), 5_612, "World Customs Organization"]
    return {
        "channel": CHANNEL.hex(), "document": FILE.hex(), "time_ms": TIME_MS, "day": TODAY,
        "seeds": {"carrier": CARRIER.seed.hex(), "bank": BANK.seed.hex()},
        "hand_overs": [title_transfer(None, CARRIER, 0), title_transfer(CARRIER, BANK, 1), title_transfer(BANK, None, 2)],
        "arguments": {name: enc(value).hex() for name, value in arguments().items()},
        "changes": [enc(change).hex() for change in (
            [ISSUE, document(0, [CARRIER.public, 0, TIME_MS])],
            [TRANSFER, document(0, [BANK.public, 1, TIME_MS + 1])],
            [SURRENDER, document(3, [ISSUER, 2, TIME_MS + 2])],
            [REPLACE, document(2, [ISSUER, 2, TIME_MS + 2], replaced_by=OTHER)],
            [REVOKE, document(1, None, reason=4, replaces=OTHER)],
        )],
        "versions": [enc(version).hex() for version in (
            ["", "hs", 0, edition, TIME_MS],
            ["uy-dna", "ncm", 7, edition, TIME_MS, [TIME_MS + 1, "cut short"]],
        )],
    }
