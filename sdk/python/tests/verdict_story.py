"""Random acts of an issuer and a party on two companies, with a model of whom the party must withhold.

The model follows "Linked operators" in docs/reference/AUTHORIZATIONS.md, and shares no code with the node.
"""

from __future__ import annotations

import random
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

import httpx

from network import eventually

ISSUER = "uy-dna"
PARTY = "br-rfb"
TERMS = {"types": ["AEOS"], "roles": ["exporter"], "valid_from": "2020-01-01"}
ROLES = ["exporter", "importer", "warehouse-keeper"]
"""The roles that the arrangement recognizes. The last belongs to a site."""
NOW = datetime.now(UTC).replace(microsecond=0)
PAST = NOW - timedelta(days=5)
BACKDATED = NOW - timedelta(days=10)


class Account:
    """An account at a node."""

    def __init__(self, network, node, name):
        token = network.token_file(node, name).read_text().strip()
        headers = {"Authorization": f"Bearer {token}", "User-Agent": "verdicts"}
        # Several threads share the client. With idle connections in the pool, one thread could close an
        # expired connection that another has just taken.
        limits = httpx.Limits(max_keepalive_connections=0)
        self.http = httpx.Client(
            base_url=f"{network.url(node)}/v1/", headers=headers, timeout=90, limits=limits
        )

    def get(self, path, **query):
        return self.checked(self.http.get(path, params=query)).json()

    def post(self, path, form, **query):
        return self.checked(self.http.post(path, json=form, params=query)).json()

    def commit(self, path, **form):
        return self.post(path, form, wait="committed", timeout_ms=30_000)

    def proof(self, method, path, **request):
        """Returns the response once the node has a signed state, which it may lack after a restart."""

        def answered():
            response = self.http.request(method, path, **request)
            is_early = not response.is_success and response.json()["code"] == "not-attested"
            return None if is_early else response

        return eventually("a signed state", answered, 60)

    @staticmethod
    def checked(response):
        assert response.is_success, f"{response.request.url}: {response.text}"
        return response


def cnpj(root, branch):
    digits = f"{root:08}{branch:04}"
    for _ in range(2):
        total = sum(int(it) * (2 + at % 8) for at, it in enumerate(reversed(digits)))
        digits += str(0 if total % 11 < 2 else 11 - total % 11)
    return digits


def company(identifier):
    """Returns the tags of the head office that a known identifier spells."""
    scheme, value = identifier
    if scheme == "duns":
        return {identifier}
    number = value.removeprefix("BR")
    numbers = {number, cnpj(int(number[:8]), 1)}
    return {("br-cnpj", it) for it in numbers} | {("tin", f"BR{it}") for it in numbers}


def form_of(identifier):
    return {"scheme": identifier[0], "identifier": identifier[1]}


@dataclass
class Granted:
    holder: tuple[str, str]
    is_published: bool
    roles: list[str]
    status: str = "valid"
    record: str | None = None
    name: str | None = None
    """The name in the record that the party holds."""
    listed: list[tuple[str, str]] = field(default_factory=list)


class Story:
    """The acts of one seed. Each act returns its description, or `None` if it is not possible now."""

    def __init__(self, seed, accounts):
        self.seed = seed
        self.random = random.Random(seed)
        self.officer, self.chief, self.party = accounts
        first = 41_000_000 + 2 * seed
        self.duns = ("duns", str(700_000_000 + seed))
        self.identifiers = [("br-cnpj", cnpj(root, it)) for root in (first, first + 1) for it in (1, 2)]
        self.identifiers += [("tin", f"BR{cnpj(first, 1)}"), self.duns]
        self.granted = {}
        # Roles have their own generator, so that a seed's acts do not depend on them.
        self.role_random = random.Random(-seed - 1)
        self.aliases = {}
        """The step at which each pair of an alias and an operator was retired, or `None`."""
        self.decided = {}
        """The step from which each operator is withheld by a supervisor; -1 if that was backdated."""
        self.released = set()
        self.last_release = None
        self.seen = {}
        """The party's last rows by number, with which a supervisor chooses what to lift."""
        self.log = []

    def step(self):
        acts = [self.certify] * 4 + [self.withhold] * 3 + [self.declare, self.lift, self.file] * 2
        acts += [self.change, self.change, self.correct, self.retire, self.erase]
        opening = [self.certify, self.certify, self.withhold][len(self.log) :]
        while not (done := (opening[0] if opening else self.random.choice(acts))()):
            pass
        self.log.append(done)

    def pick(self, items):
        items = sorted(items)
        return self.random.choice(items) if items else None

    def holders(self):
        return {it.holder for it in self.granted.values()}

    def in_force(self):
        return [number for number, it in self.granted.items() if it.status in ("valid", "suspended")]

    def certify(self, number=None):
        number = number or f"V{self.seed}-{len(self.log)}"
        holder = self.pick(self.identifiers)
        publish = self.random.random() < 0.5
        form = {**form_of(holder), **TERMS, "number": number, "consent": True, "publish": publish}
        roles = self.role_random.sample([*ROLES, "carrier"], self.role_random.choice([1, 1, 2, 3]))
        # With only a role that the arrangement lacks, no reason would depend on a withholding.
        roles = roles if set(roles) & set(ROLES) else ["warehouse-keeper"]
        self.officer.commit("aeo/authorizations", **form | {"roles": roles})
        self.granted[number] = Granted(holder, publish, roles)
        return f"certify {number} {holder} {publish=} {roles}"

    def end(self, number, action):
        done = self.officer.commit(f"aeo/authorizations/{action}", number=number, **{"class": "security"})
        if action in ("revoke", "annul"):
            self.chief.commit("aeo/authorizations/approve", number=number, proposal=done["id"])
        self.granted[number].status = {"suspend": "suspended", "reinstate": "valid"}.get(action, action)

    def change(self):
        if not (number := self.pick(self.in_force())):
            return None
        is_valid = self.granted[number].status == "valid"
        action = self.random.choice(["suspend" if is_valid else "reinstate", "revoke", "withdraw"])
        self.end(number, action)
        return f"{action} {number}"

    def correct(self):
        if not (number := self.pick(it for it in self.in_force() if "-R" not in it)):
            return None
        self.end(number, "annul")
        return f"annul {number}, {self.certify(f'{number}-R1')}"

    def declare(self):
        pair = (self.pick(self.identifiers), self.pick(self.holders()))
        declared = [it for it in self.aliases if it[0] == pair[0]]
        if pair[0] == pair[1] or self.aliases.get(pair, 0) is None or len(declared) > 2:
            return None
        self.officer.commit("aeo/aliases", alias=form_of(pair[0]), operator=form_of(pair[1]), mode="sender")
        self.aliases[pair] = None
        return f"declare {pair}"

    def retire(self):
        if not (pair := self.pick(it for it, step in self.aliases.items() if step is None)):
            return None
        self.officer.commit("aeo/aliases/retire", alias=form_of(pair[0]), operator=form_of(pair[1]))
        self.aliases[pair] = len(self.log)
        return f"retire {pair}"

    def file(self):
        if not (number := self.pick(it for it in self.in_force() if not self.granted[it].record)):
            return None
        granted = self.granted[number]
        granted.listed = sorted({granted.holder, self.random.choice([granted.holder, self.duns])})
        granted.name = f"Firma {number} S.A."
        identifiers = [{"scheme": scheme, "value": value} for scheme, value in granted.listed]
        names = [{"kind": "legal", "name": granted.name}]
        record = {"number": number, "names": names, "identifiers": identifiers}
        filed = self.officer.post("records/aeo", {"records": [record]}, wait="committed")
        granted.record = filed["results"][0]["id"]
        return f"file {number} {granted.listed}"

    def erase(self):
        if not (number := self.pick(it for it, granted in self.granted.items() if granted.name)):
            return None
        self.chief.commit(f"records/aeo/{self.granted[number].record}/withdraw", reason="rights")
        self.granted[number].name = None
        return f"erase {number}"

    def withhold(self):
        if not (
            number := self.pick(it for it, of in self.granted.items() if of.holder not in self.decided)
        ):
            return None
        holder = self.granted[number].holder
        dated = {"effective": BACKDATED.isoformat()} if self.random.random() < 0.5 else {}
        self.party.commit("aeo/withholdings", number=number, **{"class": "security"}, **dated)
        self.decided[holder] = -1 if dated else len(self.log)
        self.released = {it for it in self.released if it[1] != holder}
        return f"withhold {number} {dated}"

    def lift(self):
        if not (number := self.pick(it for it, row in self.seen.items() if "withheld" in row)):
            return None
        holder = self.granted[number].holder
        dated = {}
        if self.decided.get(holder) == -1 and self.random.random() < 0.5:
            dated = {"effective": (PAST + timedelta(days=self.random.choice([-2, 2]))).isoformat()}
        self.party.commit("aeo/withholdings/lift", number=number, **{"class": "examination"}, **dated)
        if self.decided.pop(holder, None) is None:
            source = self.seen[number]["withheld"]["extends"]
            of_source = next(
                it for it, row in self.seen.items() if row["authorization"]["operator"] == source
            )
            self.released.add((holder, self.granted[of_source].holder))
            self.last_release = (self.granted[of_source].holder, source)
        return f"lift {number} {dated}"

    def reached(self, identifier):
        """Returns the authorizations to which an identifier or its TIN leads, directly or as an alias."""
        scheme, value = identifier
        number = value.removeprefix("BR")
        spellings = {identifier} if scheme == "duns" else {("br-cnpj", number), ("tin", f"BR{number}")}
        holders = spellings | {
            of for (it, of), end in self.aliases.items() if it in spellings and end is None
        }
        return {number: it for number, it in self.granted.items() if it.holder in holders}

    def related(self, identifier):
        """Returns the operators whose withholding can affect the answer for an identifier."""
        return {it.holder for spelling in company(identifier) for it in self.reached(spelling).values()}

    def expected(self, identifier):
        """Returns the eligible pairs of a number and a role, and the numbers that a yes must name."""
        own = self.reached(identifier)
        is_branch = identifier[0] == "br-cnpj" and identifier[1][8:12] != "0001"
        head = self.reached(("br-cnpj", cnpj(int(identifier[1][:8]), 1))) if is_branch else {}
        taken = {role for it in own.values() if it.status in ("valid", "suspended") for role in it.roles}
        company_roles = {"exporter", "importer"} - taken
        pairs = {
            (number, role)
            for found, roles in ((own, set(ROLES)), (head, company_roles))
            for number, it in found.items()
            for role in roles.intersection(it.roles)
            if it.status == "valid"
        }
        return pairs, {
            number for number, it in (own | head).items() if it.status in ("suspended", "revoke")
        }

    def keys(self, holder, since, freed):
        aliases = {it: end for (it, of), end in self.aliases.items() if of == holder}
        keys = {it for it, end in aliases.items() if end is None or end > since}
        claimants = {it.holder for it in self.granted.values() if it.name and self.duns in it.listed}
        is_sole = claimants == {holder} and all(self.duns not in pair for pair in self.aliases)
        own = {holder}
        for it in (it for it in self.granted.values() if it.holder == holder):
            # The test asks about every identifier, which teaches the node those that are in force.
            if it.is_published or it.name or it.status in ("valid", "suspended"):
                own |= company(holder)
            if it.name and self.duns in it.listed and is_sole and it.status != "annul":
                keys.add(self.duns)
        return own | (keys - freed)

    def must_be_withheld(self, is_past):
        """Returns the operators that an open withholding reaches without passing a released one."""
        found = set()
        for source, since in self.decided.items():
            numbers = {it[1].removeprefix("BR") for it, of in self.released if of == source}
            freed = {it for it in self.identifiers if it[1].removeprefix("BR") in numbers}
            keys = {it: self.keys(it, since, freed) for it in self.holders()}
            reached = [source] if since < 0 or not is_past else []
            for holder in reached:
                linked = {it for it in keys if keys[it] & keys[holder]}
                for number, it in self.granted.items():
                    if it.holder == holder and f"{number}-R1" in self.granted:
                        linked.add(self.granted[f"{number}-R1"].holder)
                reached += linked - set(reached) - freed
            found.update(reached)
        return found

    def see(self, rows):
        """Notes the party's rows, and the operators that the last release included."""
        if self.last_release:
            source, tag = self.last_release
            before = [it for it, row in self.seen.items() if row.get("withheld", {}).get("extends") == tag]
            ended = (it for it in before if rows[it].get("withheld", {}).get("extends") != tag)
            self.released |= {(self.granted[it].holder, source) for it in ended}
        self.last_release = None
        self.seen = rows

    def may_be_withheld(self):
        """Returns the operators that anything has ever joined with one that a supervisor withholds now."""
        groups = [{*company(alias), holder} for alias, holder in self.aliases]
        for number, it in self.granted.items():
            groups.append({*company(it.holder), *it.listed, self.granted.get(f"{number}-R1", it).holder})
        found = set(self.decided)
        for _ in groups:
            found = found.union(*(it for it in groups if it & found))
        return found
