"""A member's key, with which Flower authenticates the participant and the coordinator."""

from __future__ import annotations

import base64
import ipaddress
import os
import re
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PrivateFormat, PublicFormat

from precinto.federation.documents import decode, encode, read_file
from precinto.training import TrainingError

_PRIVATE = "private.pem"
_PUBLIC = "public.json"


@dataclass(frozen=True, slots=True, kw_only=True)
class Participant:
    """A member and its public key."""

    member: str
    key: str
    """SubjectPublicKeyInfo in Base64."""

    def __post_init__(self) -> None:
        if not re.fullmatch(r"[a-z0-9][a-z0-9-]{0,63}", self.member):
            raise ValueError(f"{self.member!r} is not a member id")
        self.public_key()

    def public_key(self) -> ec.EllipticCurvePublicKey:
        """Returns the decoded key."""
        try:
            key = serialization.load_der_public_key(base64.b64decode(self.key))
        except (ValueError, UnsupportedAlgorithm):
            key = None
        if not isinstance(key, ec.EllipticCurvePublicKey):
            raise ValueError(f"the key of {self.member} is damaged")
        return key

    @classmethod
    def read(cls, path: Path) -> Participant:
        """Reads the public file of a key directory."""
        return decode(cls, read_file(path), f"{path}: is not the file {_PUBLIC} of a member")


@dataclass(frozen=True, slots=True)
class Key:
    """A member's key pair, with the directory that stores it."""

    directory: Path
    public: Participant
    private: ec.EllipticCurvePrivateKey

    @classmethod
    def create(cls, directory: Path, member: str) -> Key:
        """Generates a key. An existing key is never replaced."""
        private = ec.generate_private_key(ec.SECP384R1())
        public_der = private.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
        try:
            public = Participant(member=member, key=base64.b64encode(public_der).decode())
        except ValueError as error:
            raise TrainingError(str(error)) from None
        key = cls(directory, public, private)
        if key.private_file.exists():
            raise TrainingError(f"{directory}: has a key already; use the same key for every run")
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        with open(key.private_file, "xb", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write(
                private.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, serialization.NoEncryption())
            )
        key.public_file.write_bytes(encode(key.public))
        return key

    @classmethod
    def read(cls, directory: Path) -> Key:
        """Reads a directory that `create` wrote."""
        public = Participant.read(directory / _PUBLIC)
        try:
            private = serialization.load_pem_private_key(read_file(directory / _PRIVATE), None)
        except (ValueError, TypeError, UnsupportedAlgorithm):
            private = None
        if (
            not isinstance(private, ec.EllipticCurvePrivateKey)
            or private.public_key() != public.public_key()
        ):
            raise TrainingError(f"{directory / _PRIVATE}: is damaged, or does not belong to {_PUBLIC}")
        return cls(directory, public, private)

    @property
    def private_file(self) -> Path:
        """The file that stays with the member."""
        return self.directory / _PRIVATE

    @property
    def public_file(self) -> Path:
        """The file that the coordinator needs for a plan."""
        return self.directory / _PUBLIC

    def certificate(self, host: str) -> str:
        """Returns a self-signed TLS certificate, valid for ten years.

        The validity is long because the run's agreement, not the certificate, limits when the run may take
        place.
        """
        try:
            alternative_name: x509.GeneralName = x509.IPAddress(ipaddress.ip_address(host))
        except ValueError:
            alternative_name = x509.DNSName(host)
        name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, self.public.member)])
        now = datetime.now(UTC)
        builder = x509.CertificateBuilder(
            issuer_name=name,
            subject_name=name,
            public_key=self.private.public_key(),
            serial_number=x509.random_serial_number(),
        )
        builder = builder.not_valid_before(now - timedelta(days=1)).not_valid_after(
            now + timedelta(days=3650)
        )
        builder = builder.add_extension(x509.SubjectAlternativeName([alternative_name]), critical=False)
        return builder.sign(self.private, hashes.SHA384()).public_bytes(Encoding.PEM).decode()
