"""The keys and values of a contract that the verifier does not know, in the JSON notation."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from precinto.decode import to_ms
from precinto.notation import key_to_json, to_json
from precinto.verify.bundle import Proof
from precinto.verify.listings import Listing
from precinto.verify.reader import MAX_U32, Reader, read_all
from precinto.verify.records import Record
from precinto.verify.state import GOVERNANCE, split_key, state_key


@dataclass(frozen=True, slots=True, kw_only=True)
class ContractState:
    """All keys of a contract under one prefix. Compare `contract` and `prefix` with your query."""

    contract: str
    """The contract's name. It comes from the contract's registry entry, which is part of the proof."""
    contract_id: int
    contract_version: int
    """The contract's version at the time of the proof. An earlier version might have written the values."""
    code_hash: str
    prefix: list[Any]
    entries: tuple[dict[str, Any], ...]
    """Each `key` with its `value` or its `log`, in key order. An empty tuple proves absence."""


def contract_states(proof: Proof) -> tuple[ContractState, ...]:
    """Returns the listings of each contract whose registry entry, and thus its name, is in the proof."""
    return tuple(states_by_prefix(proof).values())


def states_by_prefix(proof: Proof) -> dict[str, ContractState]:
    """Returns the result of `contract_states` by `Listing.prefix`."""
    contracts = {it["contract_id"]: it for it in map(_registry_entry, proof.listings) if it}
    contracts.pop(GOVERNANCE, None)
    return {
        listing.prefix: ContractState(
            **contract,
            prefix=key_to_json(listing.components),
            entries=tuple(map(_entry, listing.records)),
        )
        for listing in proof.listings
        if (contract := contracts.get(_contract_id(listing)))
    }


def registry_prefix(state: ContractState) -> str:
    """Returns the prefix of the listing that proves the contract's name."""
    return state_key(GOVERNANCE, b"contract", state.contract.encode()).hex()


def _contract_id(listing: Listing) -> int:
    return split_key(bytes.fromhex(listing.prefix))[0]


def _registry_entry(listing: Listing) -> dict[str, Any] | None:
    match listing.components, listing.records:
        case (b"contract", _), (Record(value=bytes(value)),) if _contract_id(listing) == GOVERNANCE:
            return read_all(value, "registry entry of a contract", _read_contract)
    return None


def _read_contract(reader: Reader) -> dict[str, Any]:
    reader.array(5)
    fields = {
        "contract_id": reader.number(MAX_U32),
        "contract": reader.text(),
        "contract_version": reader.number(MAX_U32),
        "code_hash": reader.hash().hex(),
    }
    reader.skip(1)  # policies
    return fields


def _entry(record: Record) -> dict[str, Any]:
    key = key_to_json(record.key)
    if isinstance(record.value, bytes):
        return {"key": key, "value": to_json(record.value)}
    log = [
        {
            "transaction": it.transaction,
            "member": it.member,
            "time_ms": to_ms(it.time),
            "value": to_json(it.payload),
        }
        for it in record.value
    ]
    return {"key": key, "log": log}
