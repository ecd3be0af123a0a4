"""Offline verification of proof bundles (`.precinto` files), without a node and without a network.

A bundle has ledger content, hashes that link it to a checkpoint, and the signatures of a majority of the
administrations on that checkpoint. `verify` needs only the bundle and a `Trust`, which identifies the
channel and its signers. It returns a `Proof` or raises `ProofError`. `verify_list` does the same for the
proof of a checked list.

This package is written from docs/assurance/FORMATS.md alone and shares no code with the ledger, so that
each finds the other's mistakes. For the command line, see `python -m precinto.verify --help`.
"""

from precinto.verify._contract_states import ContractState, contract_states
from precinto.verify._withholdings import Withholding
from precinto.verify.answers import answer
from precinto.verify.authorizations import ProvenAuthorization
from precinto.verify.bundle import MAX_BYTES, Proof, verify
from precinto.verify.chain import Replacement
from precinto.verify.commitments import Disclosure, RecordType, commitment_of, verify_disclosure
from precinto.verify.details import Holder
from precinto.verify.eligibility import BenefitQuestion, Eligibility, ProvenBenefit, benefits
from precinto.verify.fields import RecordError
from precinto.verify.former import Membership
from precinto.verify.head import SignedBy
from precinto.verify.listings import Listing
from precinto.verify.lists import MAX_LIST_BYTES, ProvenList, ProvenRow, verify_list
from precinto.verify.notarized import Disclosed, RecordVersion
from precinto.verify.question import Answer, Question, Subject
from precinto.verify.reader import ProofError
from precinto.verify.records import LogEntry, Record
from precinto.verify.transactions import ProvenTransaction
from precinto.verify.trust import Checkpoint, Pin, Signatory, Trust, TrustedSeal
from precinto.verify.unsupported import UnsupportedError

__all__ = [
    "MAX_BYTES",
    "MAX_LIST_BYTES",
    "Answer",
    "BenefitQuestion",
    "Checkpoint",
    "ContractState",
    "Disclosed",
    "Disclosure",
    "Eligibility",
    "Holder",
    "Listing",
    "LogEntry",
    "Membership",
    "Pin",
    "Proof",
    "ProofError",
    "ProvenAuthorization",
    "ProvenBenefit",
    "ProvenList",
    "ProvenRow",
    "ProvenTransaction",
    "Question",
    "Record",
    "RecordError",
    "RecordType",
    "RecordVersion",
    "Replacement",
    "Signatory",
    "SignedBy",
    "Subject",
    "Trust",
    "TrustedSeal",
    "UnsupportedError",
    "Withholding",
    "answer",
    "benefits",
    "commitment_of",
    "contract_states",
    "verify",
    "verify_disclosure",
    "verify_list",
]
