"""The trust anchor of a verifier: the channel, its signers, and the required number of signatures."""

from __future__ import annotations

import json
from base64 import b64decode
from dataclasses import dataclass, field, fields
from datetime import datetime

from precinto.cbor import decode, encode
from precinto.decode import read, to_ms, write
from precinto.errors import PrecintoError
from precinto.signer import tagged
from precinto.verify.ed25519 import check_key
from precinto.verify.reader import ProofError, Reader, read_all

FIRST_ROOT_SIGNER = 2**48
"""Signers with this number or a higher one are members' root keys, not nodes."""

_VERSIONS = (1, 2, 3)
"""The protocol versions that a genesis may have."""


@dataclass(frozen=True, slots=True)
class Signatory:
    """A node, or a root key, that signs checkpoints in its member's name."""

    node: int
    member: str
    key: bytes

    def __post_init__(self) -> None:
        check_key(self.key)


@dataclass(frozen=True, slots=True)
class SignerSet:
    """The signers of checkpoints, until the next version of the set is in force."""

    version: int
    attest_members: int | None
    """Number of members whose signatures the nodes themselves require."""
    signers: tuple[Signatory, ...]

    @property
    def value(self) -> bytes:
        """The set's encoding, as the registry stores it in the state."""
        return encode([self.version, *self._content()])

    @property
    def hash(self) -> bytes:
        """The hash by which a block identifies the set."""
        return tagged("precinto/signer-set", encode(self._content()))

    @property
    def majority(self) -> int:
        """The smallest number that is more than half of the set's members; at least one."""
        return len({it.member for it in self.signers}) // 2 + 1

    def _content(self) -> list[object]:
        return [self.attest_members, [[it.node, it.member, it.key] for it in self.signers]]


@dataclass(frozen=True, slots=True)
class Pin:
    """The signer set and log state that an earlier bundle proved. A later bundle must not be older."""

    version: int
    """Version of the signer set that was in force."""
    signers: bytes
    """Hash of that signer set."""
    size: int
    """Size of the log."""
    root: bytes | None = None
    """Root hash of the log; `None` in older trust files."""


@dataclass(frozen=True, slots=True)
class TrustedSeal:
    """A change of the signer set, and the block with which the change took effect."""

    seal: str
    """CBOR in base64."""
    height: int
    time: datetime

    def __post_init__(self) -> None:
        read_all(self.encoded, "seal of the trust file", lambda it: it.skip(1))

    @property
    def encoded(self) -> bytes:
        """The seal's CBOR."""
        return b64decode(self.seal, validate=True)


@dataclass(frozen=True, slots=True)
class Checkpoint:
    """The size and root of a log."""

    size: int
    root: bytes


@dataclass(frozen=True, slots=True, kw_only=True)
class Trust:
    """The content of a trust file. Obtain it separately from the bundles that it verifies."""

    channel: bytes
    """The genesis hash."""
    attest_members: int | None
    signers: tuple[Signatory, ...]
    """The first signer set: that of the genesis."""
    members: int | None = None
    """Number of members that must have signed; by default, more than half."""
    contracts: dict[str, int] = field(default_factory=dict)
    """Contract ids by name. Without the id of `aeo`, the verifier cannot recognize authorizations.

    A genesis lacks the contracts that members installed later; a node's trust file has them.
    """
    pin: Pin | None = None
    seals: tuple[TrustedSeal, ...] | None = None
    """The changes of the signer set, which short proofs omit. A genesis has no seals."""
    linked: tuple[Checkpoint, ...] | None = None
    """Earlier checkpoints of the pinned log. Proofs at these checkpoints are accepted although they are
    older than the pin.
    """

    @classmethod
    def from_genesis(cls, encoded: bytes) -> Trust:
        """Trusts a channel by its genesis (`genesis.cbor`), the same file at every node."""
        signers, contracts, parameters = read_all(encoded, "genesis", _read_genesis)
        return cls(
            channel=tagged("precinto/genesis", encoded),
            attest_members=parameters.get("attest-members"),
            signers=signers,
            contracts=contracts,
        )

    @classmethod
    def from_json(cls, text: str | bytes) -> Trust:
        """Reads a trust file."""
        try:
            content = json.loads(text)
            # Refuse unknown fields, because a misspelt `members` would silently drop that requirement.
            unknown_fields = (
                set(content) - {it.name for it in fields(cls)} if isinstance(content, dict) else set()
            )
            if not unknown_fields:
                return read(cls, content)
            reason = f"unknown fields: {', '.join(sorted(unknown_fields))}"
        except PrecintoError as error:
            reason = error.detail
        except (ValueError, RecursionError) as error:
            reason = str(error)
        raise ProofError(f"not a valid trust file: {reason}")

    @property
    def signer_set(self) -> SignerSet:
        """The set that is in force from the beginning of the channel."""
        return SignerSet(1, self.attest_members, self.signers)

    @property
    def fingerprint(self) -> str:
        """A hash of the trust file.

        Compare it with the fingerprint of another member's current trust file.
        """
        seals = [[decode(it.encoded), it.height, to_ms(it.time)] for it in self.seals or ()]
        contracts = [list(it) for it in sorted(self.contracts.items())]
        content = [self.channel, self.signer_set.hash, self.members, seals, contracts]
        return tagged("precinto/trust", encode(content)).hex()

    def to_json(self) -> str:
        """Writes a trust file."""
        # Omit `seals` and `linked` if unset, because earlier verifiers refuse these fields even when null.
        unset_fields = [name for name in ("seals", "linked") if getattr(self, name) is None]
        return (
            json.dumps({name: it for name, it in write(self).items() if name not in unset_fields}, indent=2)
            + "\n"
        )


def signer_name(number: int) -> str:
    """Returns the display name of the signer with this number."""
    return "root key" if number >= FIRST_ROOT_SIGNER else f"node {number}"


def read_signer_set(reader: Reader) -> SignerSet:
    """Reads a signer set with its version."""
    reader.array(3)
    return SignerSet(reader.number(), reader.optional(Reader.number), reader.items(_read_signatory))


def _read_signatory(reader: Reader) -> Signatory:
    reader.array(3)
    return Signatory(reader.number(), reader.text(), reader.binary())


_Genesis = tuple[tuple[Signatory, ...], dict[str, int], dict[str, int]]


def _read_genesis(reader: Reader) -> _Genesis:
    """Reads the signers, the contract ids and the parameters of a genesis."""
    reader.array(8)
    version = reader.number()
    if version not in _VERSIONS:
        raise ProofError(f"the genesis has protocol version {version}, which needs a newer verifier")
    reader.skip(2)  # name, time
    members = reader.items(_read_member)
    signers = reader.items(_read_node)
    if version > 1:
        members_with_nodes = {it.member for it in signers}
        root_keys = enumerate((it for it in members if it[0] in members_with_nodes), FIRST_ROOT_SIGNER)
        signers += tuple(Signatory(number, member, key) for number, (member, key) in root_keys)
    reader.skip(1)  # identities
    return signers, dict(reader.items(_read_contract)), dict(reader.items(_read_parameter))


def _read_member(reader: Reader) -> tuple[str, bytes]:
    reader.array(4)
    member = reader.text()
    reader.skip(2)  # name, country
    return member, reader.binary()


def _read_node(reader: Reader) -> Signatory:
    reader.array(8)
    node = reader.number()
    member = reader.text()
    reader.skip(3)  # role, identity key, network key
    signatory = Signatory(node, member, reader.binary())
    reader.skip(2)  # addresses, storage
    return signatory


def _read_contract(reader: Reader) -> tuple[str, int]:
    reader.array(5)
    contract = reader.number()
    name = reader.text()
    reader.skip(3)  # version, code, policies
    return name, contract


def _read_parameter(reader: Reader) -> tuple[str, int]:
    reader.array(2)
    return reader.text(), reader.number()
