"""Random acts of a member and its partner, with a model of what the member's screening must find.

The model is a plain join of declarations with results, and shares no code with the node.
"""

from __future__ import annotations

import random
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta

PARTNER = "uy-dna"
MEMBER = "br-rfb"
PARTNER_NODE = 1
SIBLINGS = (2, 3)

FIRMS = [str(700_000_001 + it) for it in range(6)]
PARTNER_AEOS = FIRMS[:3]
OWN_AEO = FIRMS[3]
CONTAINERS = ["CSQU3054383", "MSKU9070323", "TGHU7599330"]
UCRS = ["6UY1001", "6UY1002"]
SERVICE_ROLES = ["carrier", "courier", "declarant", "forwarder"]
TRADER_ROLES = ["exporter", "importer", "seller"]
ROLES = TRADER_ROLES * 2 + SERVICE_ROLES[:3]
"""The roles in results, which cannot name a forwarder."""
CERTIFIED_ROLES = ["exporter", "importer", "carrier", "parcel-operator", "broker", "forwarder"]
GOODS = ["080390", "090111", "610910"]
BANANAS, COFFEE, SHIRTS = GOODS
"""Results on shirts are only ever shared for training."""
TRAINING = "risk-model-training"

FIRM_WINDOW = timedelta(days=90)
CONTAINER_WINDOW = timedelta(days=30)
MARGIN = timedelta(hours=2)
"""The least distance of a control from the end of a window. A story must take less time than this."""
AGES = [timedelta(days=it) for it in (1, 2, 9, 20, 60, 400, 3000)]
AGES += [it + side * 2 * MARGIN for it in (FIRM_WINDOW, CONTAINER_WINDOW) for side in (-1, -1, 1)]


def text_of(time):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ")


def month_of(time):
    """Returns the start and the end of the month."""
    start = time.replace(day=1, hour=0, minute=0, second=0)
    return start, (start + timedelta(days=32)).replace(day=1)


def mistyped(container):
    return container[:-1] + str((int(container[-1]) + 1) % 10)


@dataclass(frozen=True)
class Consignment:
    operators: tuple[tuple[str, str], ...]
    """Pairs of a role and a firm."""
    container: str | None = None
    ucr: str | None = None
    goods: str = BANANAS
    destination: str = "BR"

    @property
    def targets(self):
        return {self.container, *(firm for _, firm in self.operators)}

    def document(self, reference):
        identifiers = {"container": self.container, "ucr": self.ucr}
        identifiers = [{"scheme": scheme, "value": it} for scheme, it in identifiers.items() if it]
        operators = [{"role": role, "scheme": "duns", "value": it} for role, it in self.operators]
        return {
            **{"reference": reference, "direction": "import", "transport_mode": "1", "hs_edition": "2022"},
            "route": {"departure": "EC", "destination": self.destination},
            "lines": [{"line": 1, "hs": self.goods}],
            **({"identifiers": identifiers} if identifiers else {}),
            **({"operators": operators} if operators else {}),
        }


@dataclass(frozen=True)
class Control:
    consignment: Consignment
    time: datetime
    severity: str | None
    """`None` if the control found nothing."""

    def document(self, reference, version=1):
        found = {"result": "B1", "irregularities": [{"type": "other", "severity": self.severity}]}
        return {
            **self.consignment.document(reference),
            **{"kind": "control", "controlled": text_of(self.time), "entered": text_of(self.time)},
            **{"selection": {"reason": "random"}, "controls": ["40"]},
            "author": {"pseudonym": "5f" * 16, "method": "goods", "remarks": f"Version {version}."},
            **(found if self.severity else {"result": "A1"}),
        }


@dataclass
class Result:
    owner: str
    reference: str
    versions: list[Control] = field(default_factory=list)
    id: str = ""
    is_withdrawn: bool = False
    is_erased: bool = False
    """Whether the member has erased its copy."""


@dataclass
class Agreement:
    id: str
    purpose: str
    goods: list[str]
    hides_time: bool = False
    is_suspended: bool = False

    def covers(self, control):
        return not self.is_suspended and control.consignment.goods in self.goods


@dataclass(frozen=True)
class Finding:
    """The newest version of a result with an irregularity, as far as the member may use it for flags."""

    owner: str
    id: str
    version: int
    consignment: Consignment
    is_serious: bool
    earliest: datetime
    age: timedelta


@dataclass
class Match:
    finding: Finding
    roles: set[tuple[str, str]]
    """Pairs of a firm's role in the declaration and its role in the finding."""
    schemes: set[str]
    has_same_goods: bool

    @property
    def flags(self):
        return bool(self.schemes) or any(not set(it) & set(SERVICE_ROLES) for it in self.roles)

    @property
    def parts(self):
        return (
            {it for it, _ in self.roles} | self.schemes | ({"subheading"} if self.has_same_goods else set())
        )

    @property
    def rank(self):
        return self.has_same_goods, self.finding.earliest


class Story:
    """The acts of one seed. Each act returns its description, or `None` if it is not possible now."""

    def __init__(self, seed, account):
        self.random = random.Random(seed)
        self.account = account
        """Returns the account with a given node and name."""
        self.now = datetime.now(UTC).replace(microsecond=0)
        self.running = list(SIBLINGS)
        self.results = []
        self.agreements = []
        """The first is for training and stays in force. Of the others, only the last is in force."""
        self.withheld = set()
        self.lookouts = {}
        """The id of the lookout on each firm or container."""
        consignments = [Consignment(((self.random.choice(TRADER_ROLES), it),)) for it in FIRMS]
        consignments += [Consignment(((self.random.choice(SERVICE_ROLES), it),)) for it in FIRMS]
        consignments += [Consignment((), it) for it in [*CONTAINERS, mistyped(CONTAINERS[0])]]
        consignments += [self.draw_consignment() for _ in range(4)]
        self.declarations = {f"D-{at}": it for at, it in enumerate(consignments)}

    # The model.

    def shared(self):
        """Returns the standing results whose documents the member must hold."""
        in_force = (self.agreements[0], self.agreements[-1])
        return [
            it
            for it in self.results
            if not (it.is_withdrawn or it.is_erased)
            and (it.owner == MEMBER or any(terms.covers(it.versions[-1]) for terms in in_force))
        ]

    def findings(self):
        terms = self.agreements[-1]
        for result in self.shared():
            control = result.versions[-1]
            is_own = result.owner == MEMBER
            if control.severity and (is_own or (terms.purpose != TRAINING and terms.covers(control))):
                is_exact = is_own or not terms.hides_time
                earliest, latest = (control.time, control.time) if is_exact else month_of(control.time)
                key = (result.owner, result.id, len(result.versions))
                is_serious = control.severity == "serious"
                yield Finding(*key, control.consignment, is_serious, earliest, self.now - latest)

    def matches(self, declared):
        """Returns the matches of a consignment by the id of the result."""
        matches = {}
        for finding in self.findings():
            found = finding.consignment
            if not finding.is_serious or finding.age > FIRM_WINDOW:
                continue
            roles = {(a, b) for a, firm in declared.operators for b, it in found.operators if it == firm}
            schemes = {"ucr"} if declared.ucr and declared.ucr == found.ucr else set()
            is_same = declared.container and declared.container[:10] == (found.container or "")[:10]
            if is_same and finding.age <= CONTAINER_WINDOW:
                schemes.add("container")
            if roles or schemes:
                matches[finding.id] = Match(finding, roles, schemes, declared.goods == found.goods)
        return matches

    def lookouts_on(self, declared):
        """Returns the matched parts of a consignment by the id of the lookout."""
        matched = {}
        for target, lookout_id in self.lookouts.items():
            parts = {role for role, firm in declared.operators if firm == target}
            if declared.container and declared.container[:10] == target[:10]:
                parts.add("container")
            if parts:
                matched[lookout_id] = parts
        return matched

    def withheld_roles(self, declared):
        return {role for role, it in declared.operators if it in self.withheld and role in TRADER_ROLES}

    def eligibility(self, declared):
        """Returns whether each operator is eligible. Authorizations do not cover sellers."""
        eligible = set(PARTNER_AEOS) - self.withheld
        return [None if role == "seller" else it in eligible for role, it in declared.operators]

    def partner_flags(self):
        """Returns the reference of the declaration and the result's id for each flag, with the version."""
        return {
            (reference, match.finding.id): match.finding.version
            for reference, declared in self.declarations.items()
            for match in self.matches(declared).values()
            if match.flags and match.finding.owner == PARTNER
        }

    def concerning(self):
        """Returns the version, the concerns and the newness of each finding that the full feed has."""
        items = {}
        for finding in (it for it in self.findings() if it.owner == PARTNER):
            targets = finding.consignment.targets
            concerns = {"own-aeo"} if OWN_AEO in targets else set()
            concerns |= {"lookout"} if targets & self.lookouts.keys() else set()
            is_news = finding.age <= FIRM_WINDOW and (finding.is_serious or bool(concerns))
            concerns |= {"route"} if finding.consignment.destination == "BR" else set()
            if is_news or "own-aeo" in concerns:
                items[finding.id] = (finding.version, concerns, is_news)
        return items

    def was_ever_permitted(self, result):
        """Whether any agreement, at any time, permitted flags from a version of the result."""
        goods = {it for terms in self.agreements if terms.purpose != TRAINING for it in terms.goods}
        return any(it.consignment.goods in goods for it in result.versions)

    # Random values.

    def draw_consignment(self):
        choice = self.random.choice
        operators = {choice(ROLES): choice(FIRMS) for _ in range(choice([1, 2, 2, 3]))}
        identifiers = choice([*CONTAINERS, None]), choice([*UCRS, None, None])
        goods = choice([BANANAS, BANANAS, *GOODS])
        return Consignment(tuple(operators.items()), *identifiers, goods, choice(["BR", "PY"]))

    def draw_time(self):
        time = self.now - self.random.choice(AGES) - timedelta(seconds=self.random.randrange(3600))
        # An agreement can hide the time, so the end of the month must keep the margin too.
        limits = (self.now - FIRM_WINDOW, self.now - CONTAINER_WINDOW)
        while any(abs(it - limit) < MARGIN for it in (time, month_of(time)[1]) for limit in limits):
            time -= timedelta(days=1)
        return time

    def draw_result(self, condition=lambda _: True):
        standing = [it for it in self.results if not it.is_withdrawn and condition(it)]
        return self.random.choice(standing) if standing else None

    def at(self, member, name):
        return self.account(PARTNER_NODE if member == PARTNER else self.random.choice(self.running), name)

    # The acts.

    def begin(self):
        """Concludes the arrangement and the first agreements, and certifies the firms."""
        terms = {"types": ["AEOS"], "roles": CERTIFIED_ROLES, "valid_from": "2020-01-01"}
        self.at(PARTNER, "supervisor").commit("aeo/mras", id="south", parties=[PARTNER, MEMBER], **terms)
        self.after_partner().commit("aeo/mras/south/accept")
        for issuer, firm in [*((PARTNER, it) for it in PARTNER_AEOS), (MEMBER, OWN_AEO)]:
            form = {"scheme": "duns", "identifier": firm, "consent": True, "publish": True, **terms}
            self.at(issuer, "officer").commit("aeo/authorizations", number=f"A-{firm}", **form)
        self.conclude(Agreement("training", TRAINING, [BANANAS, SHIRTS]))
        self.conclude(Agreement("first", "joint-operation", [BANANAS, COFFEE]))
        return "; ".join([self.file(PARTNER, 14), self.file(MEMBER, 3)])

    def after_partner(self):
        """Returns a supervisor of the member at a node that has the partner's last transaction."""
        supervisor = self.at(MEMBER, "supervisor")
        supervisor.get("aeo/mras/south", consistency="linearizable")
        return supervisor

    def conclude(self, agreement, **terms):
        share = {"type": "control-result", "chapters": [int(it[:2]) for it in agreement.goods]}
        share["withheld"] = ["/controlled", "/entered"] if agreement.hides_time else []
        terms |= {"purposes": [agreement.purpose], "shares": [share], "valid_from": "2020-01-01"}
        form = {"id": agreement.id, "parties": [PARTNER, MEMBER], "terms": terms}
        self.at(PARTNER, "supervisor").commit("agreements", **form)
        self.after_partner().commit(f"agreements/{agreement.id}/sign")
        self.agreements.append(agreement)

    def submit(self, owner, changes):
        """Files a new version of each result."""
        records = [it.document(result.reference, len(result.versions) + 1) for result, it in changes]
        follows = [len(result.versions) for result, _ in changes]
        filed = self.at(owner, "officer").commit("records/control-result", records=records, follows=follows)
        assert not filed["refused"], [it.get("faults") or it.get("error") for it in filed["results"]]
        for (result, control), answer in zip(changes, filed["results"], strict=True):
            result.id = answer["id"]
            result.versions.append(control)
        return "".join(f"\n    {result.reference} {result.id} {it}" for result, it in changes)

    def file(self, owner=None, count=2):
        owner = owner or self.random.choice([PARTNER, PARTNER, MEMBER])
        changes = []
        for _ in range(count):
            self.results.append(Result(owner, f"R-{len(self.results)}"))
            severity = self.random.choice(["serious"] * 6 + ["major", "minor", None])
            changes.append((self.results[-1], Control(self.draw_consignment(), self.draw_time(), severity)))
        return f"{owner} files{self.submit(owner, changes)}"

    def corrected(self, control):
        """Returns the control with one fact drawn again. If it is the same, only the remarks change."""
        consignment = control.consignment
        other = self.draw_consignment()
        (role, firm), *rest = consignment.operators
        free_role = self.random.choice([it for it in ROLES if it not in dict(rest)])
        consignments = [
            replace(consignment, operators=((role, self.random.choice(FIRMS)), *rest)),
            replace(consignment, operators=((free_role, firm), *rest)),
            replace(consignment, container=other.container),
            replace(consignment, ucr=other.ucr),
            replace(consignment, goods=other.goods),
        ]
        controls = [replace(control, consignment=it) for it in consignments]
        controls += [replace(control, time=self.draw_time()) for _ in range(2)]
        controls += [replace(control, severity=it) for it in ("serious", "minor", None)]
        return self.random.choice(controls)

    def correct(self):
        if not (first := self.draw_result()):
            return None
        others = [it for it in self.results if it.owner == first.owner and not it.is_withdrawn]
        others.remove(first)
        results = [first, *self.random.sample(others, min(2, len(others)))]
        changes = [(it, self.corrected(it.versions[-1])) for it in results]
        return f"{first.owner} corrects{self.submit(first.owner, changes)}"

    def withdraw(self, reason="overturned"):
        if not (result := self.draw_result()):
            return None
        path = f"records/control-result/{result.id}/withdraw"
        self.at(result.owner, "supervisor").commit(path, reason=reason)
        result.is_withdrawn = True
        return f"{result.owner} withdraws {result.reference}: {reason}"

    def erase(self):
        return self.withdraw("rights")

    def erase_replaced(self):
        if not (result := self.draw_result(lambda it: len(it.versions) > 1)):
            return None
        self.at(result.owner, "supervisor").commit(f"records/control-result/{result.id}/erase-replaced")
        return f"{result.owner} erases the replaced versions of {result.reference}"

    def erase_copy(self):
        if not (result := self.draw_result(lambda it: it.owner == PARTNER and it in self.shared())):
            return None
        form = {"member": PARTNER, "type": "control-result", "id": result.id}
        self.at(MEMBER, "supervisor").commit("copies/erase", **form)
        result.is_erased = True
        return f"{MEMBER} erases its copy of {result.reference}"

    def agree(self, purpose=None):
        purpose = purpose or self.random.choice(["joint-operation", "mutual-recognition"])
        goods = self.random.choice([[BANANAS], [BANANAS, COFFEE], [BANANAS, COFFEE]])
        # The agreements that permit flags take turns in hiding the time.
        hides_time = sum(it.purpose != TRAINING for it in self.agreements) % 2 == 1
        agreement = Agreement(f"terms-{len(self.agreements)}", purpose, goods, hides_time)
        self.conclude(agreement, replaces=self.agreements[-1].id)
        return f"both sign {agreement}"

    def agree_on_training(self):
        return self.agree(TRAINING)

    def suspend_or_resume(self):
        agreement = self.agreements[-1]
        change = "resume" if agreement.is_suspended else "suspend"
        self.at(PARTNER, "supervisor").commit(f"agreements/{agreement.id}/{change}")
        agreement.is_suspended = not agreement.is_suspended
        return f"{PARTNER} {change}s {agreement.id}"

    def withhold_or_lift(self):
        firm = self.random.choice([*PARTNER_AEOS, *sorted(self.withheld)])
        path = "aeo/withholdings/lift" if firm in self.withheld else "aeo/withholdings"
        self.at(MEMBER, "supervisor").commit(path, number=f"A-{firm}", **{"class": "security"})
        self.withheld ^= {firm}
        return f"{path} {firm}"

    def set_or_end_lookout(self):
        target = self.random.choice([*FIRMS, *CONTAINERS, *list(self.lookouts) * 4])
        officer = self.at(MEMBER, "officer")
        if target in self.lookouts:
            officer.post("lookouts", {"end": self.lookouts.pop(target)})
            return f"the lookout on {target} ends"
        form = {"scheme": "duns" if target in FIRMS else "container", "identifier": target, "reason": "Tip"}
        self.lookouts[target] = officer.post("lookouts", form)["lookout"]["id"]
        return f"a lookout on {target} begins"

    def acts(self):
        """Yields rounds of all acts in a random order. A pause of the partner's flags is short."""
        while True:
            acts = [self.file, self.withdraw, self.erase, self.erase_replaced, self.erase_copy]
            acts += [self.withhold_or_lift, self.set_or_end_lookout] * 2 + [self.correct] * 4
            groups = [[it] for it in acts]
            groups.append([self.agree_on_training, self.random.choice(acts), self.agree])
            groups.append([self.suspend_or_resume, self.random.choice(acts), self.suspend_or_resume])
            self.random.shuffle(groups)
            for group in groups:
                yield from group
