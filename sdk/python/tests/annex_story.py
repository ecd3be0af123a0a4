"""Random agreements, results and scans, with a model of the fields that the receiving member may have.

The model compares JSON pointers one leaf at a time, and shares no code with the node.
"""

from __future__ import annotations

import hashlib
import random
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from functools import cache

from conveyance_model import (
    COUNTRIES,
    IMO_NUMBERS,
    LISTS,
    PLATES,
    VALUES,
    WINDOWS,
    Document,
    Leaves,
    Spelled,
    draw_entry,
    draw_lists,
    leaves_of,
    matches,
    spell,
)
from library_data import scan
from network import eventually
from screening_story import (
    BANANAS,
    COFFEE,
    CONTAINERS,
    FIRMS,
    MARGIN,
    MEMBER,
    PARTNER,
    PARTNER_NODE,
    SHIRTS,
    SIBLINGS,
    TRAINING,
    Consignment,
    Control,
    text_of,
)
from verdict_story import Account

RESULT = "control-result"
SCAN = "reference-data"
SCHEMAS = {RESULT: "control-result/3", SCAN: "reference-data/4"}
KINDS = {RESULT: list(LISTS), SCAN: [it for it in LISTS if it != "name"]}
NEW_LISTS = {record_type: [f"/{LISTS[it]}" for it in kinds] for record_type, kinds in KINDS.items()}
PHOTOS = "/photos"
BASE_POINTERS = {
    RESULT: ["/author/remarks", "/route", "/route/departure", "/lines/*/description"] * 2
    + ["/operators", "/operators/*/value", "/identifiers", "/identifiers/*/value"],
    SCAN: ["/device/model", "/goods/weight", "/place"] * 2 + ["/identifiers", "/identifiers/*/value"],
}
"""The fields of release 0.6.0 that agreements withhold. Those that leave the new lists alone come twice."""
NESTED_POINTERS = {
    "/vehicles": "/vehicles/*/country",
    "/vessels": "/vessels/*/imo",
    "/transport_documents": "/transport_documents/*/issuer",
    "/named_operators": "/named_operators/*/country",
}
EDGE_AGES = [it + side * MARGIN for it in sorted(set(WINDOWS.values())) for side in (-1, 1)]
AGES = EDGE_AGES + [timedelta(days=it) for it in (1, 2, 9, 20, 60, 400)]
FILE = b"The node stores a photo or an image without reading it."
FILE_ENTRY = {"sha256": hashlib.sha256(FILE).hexdigest(), "bytes": len(FILE), "format": "png"}


@cache
def is_within(pointer: str, pattern: str) -> bool:
    names = pointer.split("/")
    wanted = pattern.split("/")
    return len(names) >= len(wanted) and all(b in (a, "*") for a, b in zip(names, wanted, strict=False))


def is_added(pointer: str) -> bool:
    """Whether a field is one that any covering agreement can share: a photo, or an entry of a new list."""
    return any(is_within(pointer, it) for it in [PHOTOS, *NEW_LISTS[RESULT]])


@dataclass
class Version:
    document: Document
    leaves: Leaves
    age: timedelta
    commitment: str = ""
    accepted: set[str] = field(default_factory=set)
    """The leaves that the partner's agreements have shared at any time."""


@dataclass
class Record:
    owner: str
    type: str
    reference: str
    versions: list[Version] = field(default_factory=list)
    id: str = ""

    @property
    def newest(self) -> Version:
        return self.versions[-1]


@dataclass
class Agreement:
    id: str
    purpose: str
    withheld: dict[str, list[str]]
    """The withheld fields of each shared type."""
    annex: list[str]
    """The types whose newest schema the annex names."""
    chapters: list[int]
    has_photos: bool
    proposer: str
    replaces: Agreement | None = field(default=None, repr=False)
    is_signed: bool = False
    is_replaced: bool = False
    suspended_by: str | None = None

    def covers(self, record: Record) -> bool:
        chapter = int(record.newest.leaves.get("/lines/0/hs", "00")[:2])
        is_in_scope = record.type == SCAN or not self.chapters or chapter in self.chapters
        is_in_force = self.is_signed and not self.is_replaced and not self.suspended_by
        return is_in_force and record.type in self.withheld and is_in_scope

    def also_withheld(self, record_type: str) -> set[str]:
        """Returns the fields that the agreement withholds even if it does not list them."""
        implied = {PHOTOS} if record_type == RESULT and not self.has_photos else set()
        for pointer in NEW_LISTS[record_type]:
            parent = "/operators" if pointer == "/named_operators" else "/identifiers"
            if record_type not in self.annex or any(
                is_within(it, parent) for it in self.withheld[record_type]
            ):
                implied.add(pointer)
        return implied

    def shared(self, record: Record) -> set[str]:
        hidden = [*self.withheld[record.type], *self.also_withheld(record.type)]
        return {at for at in record.newest.leaves if not any(is_within(at, it) for it in hidden)}

    def form(self) -> Document:
        shares = [{"type": record_type, "withheld": it} for record_type, it in self.withheld.items()]
        for share in (it for it in shares if it["type"] == RESULT):
            share |= {"chapters": self.chapters, "photos": self.has_photos}
        terms = {"purposes": [self.purpose], "shares": shares, "valid_from": "2020-01-01"}
        terms |= {"schemas": [SCHEMAS[it] for it in self.annex]} if self.annex else {}
        terms |= {"replaces": self.replaces.id} if self.replaces else {}
        return {"id": self.id, "parties": [PARTNER, MEMBER], "terms": terms}


def delivered(record: Record, covering: list[Agreement]) -> Leaves:
    """Returns the leaves that one or more covering agreements share together."""
    basis = min(covering, key=lambda it: (sum(not is_added(at) for at in it.withheld[record.type]), it.id))
    pointers = {it for it in basis.shared(record) if not is_added(it)}
    pointers |= {it for agreement in covering for it in agreement.shared(record) if is_added(it)}
    return {at: it for at, it in record.newest.leaves.items() if at in pointers}


def other_party(member: str) -> str:
    return MEMBER if member == PARTNER else PARTNER


class Story:
    """The acts of one seed. Each act returns its description, or `None` if it is not possible now."""

    def __init__(self, seed: int, account: Callable[[int, str], Account]) -> None:
        self.random = random.Random(seed)
        self.account = account
        self.now = datetime.now(UTC).replace(microsecond=0)
        self.records: list[Record] = []
        self.agreements: list[Agreement] = []
        self.lookouts: dict[str, tuple[str, Leaves]] = {}
        """For each watched value: the lookout's id, and a list with the entry that the lookout matches."""
        self.twins: list[tuple[Record, Record]] = []
        """Pairs of a record and the same record without the new lists."""
        self.seen: Counter[str] = Counter()
        """The number of times that the story reached each case that is worth testing."""
        lists = [
            {LISTS[kind]: [draw_entry(self.random, kind, it)]}
            for kind, values in VALUES.items()
            for it in [*values, *self.random.sample(values, 2)]
        ]
        watched = spell(self.random, PLATES[0])
        lists += [{"vehicles": [{"plate": watched, "country": it}]} for it in COUNTRIES if it]
        lists += [self.draw_lists(RESULT) for _ in range(3)]
        self.declarations = [self.declaration(f"D-{at}", it) for at, it in enumerate(lists)]

    # The model.

    def covering(self, record: Record) -> list[Agreement]:
        return [it for it in self.agreements if it.covers(record)]

    def readable(self, record: Record) -> Leaves | None:
        """Returns the leaves that the member reads, or `None` if no agreement covers the record."""
        if record.owner == MEMBER:
            return record.newest.leaves
        covering = self.covering(record)
        return delivered(record, covering) if covering else None

    def accept(self) -> None:
        """Records which leaves the member may store from now on."""
        for record in self.records:
            readable = self.readable(record) or {}
            added = readable.keys() - record.newest.accepted
            self.seen["fetched again"] += bool(record.newest.accepted and any(map(is_added, added)))
            record.newest.accepted |= added
            alone = (delivered(record, [it]) for it in self.covering(record))
            self.seen["combined"] += bool(record.owner == PARTNER and readable and readable not in alone)

    def findings(self) -> list[tuple[Record, Leaves]]:
        """Returns the serious findings, each with the leaves that screening may use."""
        findings = []
        for record in self.records:
            leaves = record.newest.leaves
            alerting = [it for it in self.covering(record) if it.purpose != TRAINING]
            if leaves.get("/irregularities/0/severity") == "serious" and (
                record.owner == MEMBER or alerting
            ):
                findings.append((record, leaves if record.owner == MEMBER else delivered(record, alerting)))
        return findings

    def join(
        self, declared: Leaves, findings: list[tuple[Record, Leaves]]
    ) -> dict[str, set[tuple[str, bool]]]:
        """Returns the kinds of the matches, and whether they flag, by the id of the result."""
        joined = {
            record.id: {it for it in matches(declared, leaves) if record.newest.age <= WINDOWS[it[0]]}
            for record, leaves in findings
        }
        return {key: it for key, it in joined.items() if it}

    def lookouts_on(self, declared: Leaves) -> dict[str, set[str]]:
        """Returns the matched kinds by the id of the lookout."""
        matched = {key: {kind for kind, _ in matches(declared, it)} for key, it in self.lookouts.values()}
        return {key: it for key, it in matched.items() if it}

    # Random values.

    def draw_lists(self, record_type: str) -> Document:
        return draw_lists(
            self.random, self.random.sample(KINDS[record_type], self.random.choice([1, 2, 3, 4, 4]))
        )

    def declaration(self, reference: str, lists: Document) -> Document:
        return Consignment((), goods=SHIRTS).document(reference) | {"accepted": text_of(self.now)} | lists

    def draw_version(self, record: Record) -> Version:
        choice = self.random.choice
        age = choice(AGES)
        container = choice(CONTAINERS)
        if record.type == RESULT:
            consignment = Consignment(
                (("exporter", choice(FIRMS)),), container, None, choice([BANANAS, COFFEE])
            )
            control = Control(consignment, self.now - age, choice(["serious"] * 8 + ["minor", None]))
            document = control.document(record.reference, len(record.versions) + 1)
            document["lines"][0]["description"] = "Produce"
            document |= choice([{}, {"photos": [FILE_ENTRY]}])
        else:
            image = FILE_ENTRY | {"width": 8, "height": 8, "bit_depth": 8}
            identifiers = [{"scheme": "container", "value": container}]
            goods = {"irregularities": [], "weight": str(1000 + len(record.versions))}
            document = scan(record.reference, [image], identifiers=identifiers, goods=goods, place="UYMVD")
        document |= self.draw_lists(record.type) if self.random.randrange(8) else {}
        return Version(document, leaves_of(document), age)

    def draw_withheld(self, record_type: str) -> list[str]:
        withheld = set(self.random.sample(BASE_POINTERS[record_type], self.random.choice([0, 1, 1, 2, 3])))
        for pointer in self.random.sample(NEW_LISTS[record_type], self.random.choice([0, 1, 2, 3])):
            withheld.add(self.random.choice([pointer, NESTED_POINTERS.get(pointer, pointer)]))
        return sorted(withheld)

    def draw_agreement(self, replaces: Agreement | None = None) -> Agreement:
        choice = self.random.choice
        types = choice([[RESULT, SCAN]] * 4 + [[RESULT]])
        return Agreement(
            # The order of the ids differs from the order of the signatures.
            id=f"{choice('abcdefgh')}-{len(self.agreements)}",
            purpose=choice(["joint-operation", "mutual-recognition", TRAINING]),
            withheld={it: self.draw_withheld(it) for it in types},
            annex=choice([types] * 4 + [[], types[:1], types[-1:]]),
            chapters=choice([[], [], [], [8], [9]]),
            has_photos=choice([False, True]),
            proposer=choice([PARTNER, MEMBER]),
            replaces=replaces,
        )

    def draw_signed(self) -> Agreement:
        return self.random.choice([it for it in self.agreements if it.is_signed and not it.is_replaced])

    def at(self, member: str, name: str) -> Account:
        """Returns an account of a member, at a node that has every committed transaction."""
        account = self.account(PARTNER_NODE if member == PARTNER else SIBLINGS[0], name)
        account.get("agreements", consistency="linearizable")
        return account

    # The acts.

    def begin(self) -> str:
        """Concludes an agreement without an annex, and files the first records and their twins."""
        for member in (PARTNER, MEMBER):
            path = f"files/{FILE_ENTRY['sha256']}/0"
            Account.checked(
                self.at(member, "officer").http.put(path, params={"bytes": len(FILE)}, content=FILE)
            )
        withheld = {
            RESULT: ["/author/remarks", "/seal_numbers", "/vessels"],
            SCAN: self.draw_withheld(SCAN),
        }
        first = replace(
            self.draw_agreement(), purpose="joint-operation", withheld=withheld, annex=[], chapters=[]
        )
        log = [self.conclude(first)]
        log += [self.file(RESULT, 12), self.file(SCAN, 3), self.file_at_edges()]
        for record_type in SCHEMAS:
            originals = [it for it in self.records if (it.owner, it.type) == (PARTNER, record_type)][:2]
            changes = []
            for original in originals:
                twin = Record(PARTNER, record_type, f"{original.reference}-twin")
                document = {k: it for k, it in original.newest.document.items() if k not in LISTS.values()}
                document["reference"] = twin.reference
                changes.append((twin, Version(document, leaves_of(document), original.newest.age)))
                self.records.append(twin)
                self.twins.append((original, twin))
            log.append(self.submit(changes))
        return "; ".join([*log, self.set_lookout("plate", PLATES[0], "UY"), self.set_or_end_lookout()])

    def submit(self, changes: list[tuple[Record, Version]]) -> str:
        """Files a new version of each record, and checks the warnings."""
        first, _ = changes[0]
        form = {
            "records": [it.document for _, it in changes],
            "follows": [len(it.versions) for it, _ in changes],
        }
        officer = self.at(first.owner, "officer")
        filed = officer.commit(f"records/{first.type}", **form)
        assert not filed["refused"], [it.get("faults") or it.get("error") for it in filed["results"]]
        for (record, version), response in zip(changes, filed["results"], strict=True):
            record.id = response["id"]
            record.versions.append(version)
            version.commitment = officer.get(f"records/{record.type}/{record.id}")["public"]["commitment"]
            covering = self.covering(record)
            is_unaccepted = bool(covering) and not any(record.type in it.annex for it in covering)
            is_expected = is_unaccepted and any(it in version.document for it in LISTS.values())
            hints = [
                it["hint"] for it in response.get("warnings", []) if it["code"] == "schema-not-accepted"
            ]
            assert [other_party(record.owner) in it for it in hints] == [True] * is_expected, (
                record,
                covering,
            )
            self.seen["warned"] += is_expected
        return "".join(f"\n    {record.reference} {record.id} {it.document}" for record, it in changes)

    def file(self, record_type: str | None = None, count: int = 3) -> str:
        record_type = record_type or self.random.choice([RESULT, RESULT, SCAN])
        records = [Record(PARTNER, record_type, f"R-{len(self.records) + it}") for it in range(count)]
        self.records += records
        return f"{PARTNER} files{self.submit([(it, self.draw_version(it)) for it in records])}"

    def file_at_edges(self) -> str:
        """Files an own seizure with every list on each side of the end of each window."""
        changes = []
        for age in EDGE_AGES:
            record = Record(MEMBER, RESULT, f"R-{len(self.records)}")
            control = Control(Consignment((), CONTAINERS[0]), self.now - age, "serious")
            document = control.document(record.reference) | draw_lists(self.random, list(LISTS))
            changes.append((record, Version(document, leaves_of(document), age)))
            self.records.append(record)
        return f"{MEMBER} files{self.submit(changes)}"

    def correct(self) -> str:
        record_type = self.random.choice([RESULT, RESULT, SCAN])
        records = [it for it in self.records if (it.owner, it.type) == (PARTNER, record_type)]
        changes = [(it, self.draw_version(it)) for it in self.random.sample(records, 2)]
        return f"{PARTNER} corrects{self.submit(changes)}"

    def propose(self, agreement: Agreement | None = None) -> str:
        """Proposes an agreement, which shares nothing until `sign`."""
        agreement = agreement or self.draw_agreement(self.random.choice([self.draw_signed(), None]))
        self.at(agreement.proposer, "supervisor").commit("agreements", **agreement.form())
        self.agreements.append(agreement)
        return f"{agreement.proposer} proposes {agreement.form()}"

    def sign(self) -> str:
        agreement = next(it for it in self.agreements if not it.is_signed)
        signer = self.at(other_party(agreement.proposer), "supervisor")
        path = f"agreements/{agreement.id}"
        eventually("the proposal", lambda: signer.http.get(path).is_success, 60)
        shown = signer.get(path)
        for record_type, withheld in agreement.withheld.items():
            implied = set(filter(is_added, shown["also_withheld"].get(record_type, [])))
            assert implied == agreement.also_withheld(record_type) - set(withheld), agreement
        quote = {"annex": shown["annex"]} if agreement.annex else {}
        assert ("annex" in shown) == bool(quote), shown
        signed = signer.post(f"{path}/sign", {}, wait="committed", timeout_ms=30_000, **quote)
        assert signed["status"] == "committed", signed
        agreement.is_signed = True
        if agreement.replaces:
            agreement.replaces.is_replaced = True
        return f"{agreement.id} is signed"

    def conclude(self, agreement: Agreement) -> str:
        return f"{self.propose(agreement)}; {self.sign()}"

    def add_agreement(self) -> str:
        return self.conclude(self.draw_agreement())

    def add_training_annex(self) -> str:
        """Shares a chapter's new lists for training. The first agreement wins the tie for other fields."""
        withheld = {RESULT: ["/route", self.random.choice(list(NESTED_POINTERS.values()))]}
        terms = {"purpose": TRAINING, "withheld": withheld, "annex": [RESULT], "chapters": [8]}
        return self.conclude(replace(self.draw_agreement(), id="training", **terms))

    def replace_agreement(self) -> str:
        return self.conclude(self.draw_agreement(self.draw_signed()))

    def suspend_or_resume(self) -> str:
        suspended = [it for it in self.agreements if it.suspended_by and not it.is_replaced]
        agreement = suspended[0] if suspended else self.draw_signed()
        member = agreement.suspended_by or self.random.choice([PARTNER, MEMBER])
        change = "resume" if agreement.suspended_by else "suspend"
        self.at(member, "supervisor").commit(f"agreements/{agreement.id}/{change}")
        agreement.suspended_by = None if agreement.suspended_by else member
        return f"{member} {change}s {agreement.id}"

    def set_or_end_lookout(self) -> str:
        kind = self.random.choice(["plate", "vessel"])
        value = self.random.choice(VALUES[kind])
        if value in self.lookouts:
            self.at(MEMBER, "officer").post("lookouts", {"end": self.lookouts.pop(value)[0]})
            return f"the lookout on {value} ends"
        return self.set_lookout(kind, value, self.random.choice(COUNTRIES) if kind == "plate" else None)

    def set_lookout(self, kind: str, value: str, country: str | None) -> str:
        scope = {"country": country} if country else {}
        form = {"scheme": kind, "identifier": spell(self.random, value), "reason": "Tip", **scope}
        lookout = self.at(MEMBER, "officer").post("lookouts", form)["lookout"]
        assert lookout.get("country") == country, lookout
        assert lookout["identifier"] == value or value not in PLATES + IMO_NUMBERS, lookout
        self.lookouts[value] = (lookout["id"], single_entry(kind, form["identifier"], **scope))
        return f"a lookout begins: {form}"

    def acts(self) -> Iterator[Callable[[], str]]:
        """Yields one fixed act, and then rounds of the others in a random order."""
        yield self.add_training_annex
        while True:
            groups = [[self.add_agreement], [self.add_agreement], [self.replace_agreement]]
            groups += [[self.set_or_end_lookout], [self.propose, self.correct, self.sign]]
            groups += [[self.suspend_or_resume, self.file], [self.suspend_or_resume]]
            self.random.shuffle(groups)
            for group in groups:
                yield from group


def single_entry(kind: str, text: Spelled, **fields: str) -> Leaves:
    """Returns a list whose only entry has the value of a lookout, or of an entry of the list check."""
    name = {"plate": "plate", "transport-document": "number"}.get(kind, "name")
    entry = {"imo" if text.value in IMO_NUMBERS else name: text, **fields}
    return leaves_of({LISTS[kind]: [text if kind == "seal" else entry]})
