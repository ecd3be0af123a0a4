"""Changes every kind of decision that a member's nodes share, and compares the nodes' responses,
including the access reports of a partner.
"""

import json
import secrets
from contextlib import suppress
from typing import Any

import receiver
from network import MEMBER, Api, Network, Node, until
from partners import FIRM, Partners

SPELLING = {"name": "Lanaz del Este", "country": "UY"}
CHECK = {"role": "exporter", "rows": [{"number": "UY-1"}, {"number": "UY-2"}, SPELLING]}
MAPPINGS = "/v1/mappings/authorizations"
TOKENS = "/v1/users/customs/tokens"


def read_feed(api: Api) -> dict[str, Any]:
    """Returns the copy that a new consumer builds, by key."""
    copy: dict[str, Any] = {}
    query = ""

    def read_page() -> bool:
        nonlocal query
        page = api.call(f"/v1/feed{query}")
        for item in page["items"]:
            if item["kind"] == "reset":
                copy.clear()
            elif item["kind"] == "gone":
                copy.pop(item["key"], None)
            elif item["kind"] != "synced":
                copy[item["key"]] = item
        query = f"?after={page['next']}"
        return not page["more"] and not page.get("incomplete")

    until("a complete feed", read_page)
    return copy


def firm(number: object) -> dict[str, str]:
    return {"scheme": "duns", "identifier": str(number)}


class Decisions:
    """The member's admins and officers. Each round of changes also undoes a part of the previous round."""

    def __init__(self, network: Network, partners: Partners) -> None:
        self.network = network
        self.partners = partners
        self.round = 0
        self.password = ""
        self.spelling = ""
        self.webhook = ""
        self.mapping_version: int | None = None
        self.tokens: list[str] = []
        """All tokens in order of creation. Only the last is not revoked."""

    def change_all(self, node: Node) -> None:
        """Changes every shared kind at one node."""
        self.round += 1
        self.partners.read_own_result()
        self.change_accounts(node)
        self.replace_token(node)
        self.change_as_officer(node)
        admin = self.network.initial_account(node, "admin")
        if self.webhook:
            admin.call(f"/v1/webhooks/{self.webhook}", method="DELETE")
        webhook = {"url": f"{receiver.URL}/round", "topics": ["aeo.revoked"]}
        self.webhook = admin.call("/v1/webhooks", webhook)["id"]
        path = "/v1/aeo/withholdings" if self.round % 2 else "/v1/aeo/withholdings/lift"
        grounds = {"number": "UY-2", "class": "security", "reference": f"RES-{self.round}"}
        self.network.initial_account(node, "supervisor").call(f"{path}?wait=committed", grounds)
        self.link_branches(node)

    def link_branches(self, node: Node) -> None:
        """Shows a node that two branches are one firm, and withholds a branch of the previous round's firm.

        The other node learned that firm's link, and a fault has happened since.
        """
        identifiers = self.partners.certify_branches(self.round)
        api = self.network.api(node.api)
        by_number = {"entries": [f"BRANCH-{self.round}-3"]}
        until("the branches", lambda: api.call("/v1/aeo/check", by_number)["rows"][0].get("authorization"))
        api.call("/v1/aeo/tags", {"identifiers": identifiers})
        if self.round > 1:
            form = {"number": f"BRANCH-{self.round - 1}-2", "class": "security"}
            self.network.initial_account(node, "supervisor").call("/v1/aeo/withholdings?wait=committed", form)

    def change_accounts(self, node: Node) -> None:
        admin = self.network.initial_account(node, "admin")
        name = f"person-{self.round}"
        admin.call("/v1/users", {"name": name, "roles": ["officer"], "password": secrets.token_hex(12)})
        self.password = secrets.token_hex(12)
        admin.call(f"/v1/users/{name}/password", {"password": self.password}, method="PUT")
        admin.call(f"/v1/users/{name}/roles", {"roles": ["analyst"]}, method="PUT")
        if self.round > 1:
            admin.call(f"/v1/users/person-{self.round - 1}/disable", method="POST")

    def replace_token(self, node: Node) -> None:
        """Revokes the last token, and then creates the next."""
        admin = self.network.initial_account(node, "admin")
        if self.tokens:
            admin.call(f"{TOKENS}/token-{len(self.tokens)}", method="DELETE")
        form = {"name": f"token-{len(self.tokens) + 1}", "roles": ["officer"]}
        self.tokens.append(admin.call(TOKENS, form)["token"])

    def change_as_officer(self, node: Node) -> None:
        """Dismisses a new finding, and changes the watch list, a spelling and a mapping."""
        finding = self.partners.add_finding()
        api = self.network.api(node.api)

        def notices() -> list[Any]:
            return [it for it in api.call("/v1/aeo/changes").get("results", []) if it["id"] == finding]

        until("the notice of the finding", lambda: any(not it.get("awaited") for it in notices()))
        dismissed = [{key: it[key] for key in ("member", "id", "recorded_ms")} for it in notices()]
        api.call("/v1/aeo/changes/dismiss", {"findings": dismissed})
        watched = 160000000 + self.round
        removed = [firm(watched - 1)] if self.round > 1 else []
        api.call("/v1/aeo/watch", {"add_firms": [firm(FIRM), firm(watched)], "remove_firms": removed})
        if self.spelling:
            api.call("/v1/aeo/spellings/delete", {"spelling": self.spelling})
        by_name = {"entries": ["Lanas del Este S.A."]}
        until("the partner's names", lambda: api.call("/v1/aeo/check", by_name)["rows"][0].get("authorization"))
        self.spelling = api.call("/v1/aeo/spellings", {**SPELLING, "number": "UY-1"})["spelling"]
        mapping = {"name": "national", "mapping": {"sheet": f"S{self.round}"}, "follows": self.mapping_version}
        api.call(MAPPINGS, mapping)
        self.mapping_version = api.call(MAPPINGS)["mappings"][0]["version"]

    def check_tokens(self, node: Node) -> None:
        """Checks that a node refuses every revoked token, as soon as it knows the newest token."""

        def status(token: str) -> int:
            return Api(node.api, self.network.tls, token).send("/v1/session")[0]

        until(f"node {node.number} to accept the newest token", lambda: status(self.tokens[-1]) == 200)
        statuses = [status(it) for it in reversed(self.tokens[:-1])]
        assert set(statuses) <= {401}, f"node {node.number} responds to revoked tokens with {statuses}"

    def expected(self) -> dict[str, Any]:
        """Returns the values that follow from the changes, so that two equally wrong nodes do not pass."""
        return {
            "counted findings": self.partners.findings,
            "missing findings": [],
            "eligible": [True, self.round % 2 == 0, True],
            "eligible branches": [it == self.round for it in range(1, self.round + 1)],
            "findings in the feed": self.partners.findings,
            "owners in the feed": [MEMBER, "pe-sunat", "uy-dna"],
            "reads at the partner": self.partners.reads,
            "undismissed findings": 1,
            "watched firms": 2,
            "sheets": [f"S{self.round}"],
            "grounds": [f"RES-{self.round}"],
            "enabled persons": [f"person-{self.round}"],
            "webhooks of rounds": [self.webhook],
        }

    def responses(self, node: Node, *, is_idle: bool) -> dict[str, Any]:
        """Returns a node's responses. They include the writers' authorizations only if `is_idle`."""
        api = self.network.api(node.api)
        admin = self.network.initial_account(node, "admin")
        check = api.call("/v1/aeo/check?findings=true", CHECK)
        branches = api.call("/v1/aeo/check", {"entries": [f"BRANCH-{it + 1}-3" for it in range(self.round)]})
        feed = read_feed(api)
        records = [it["record"] for it in feed.values() if it["kind"] == "record"]
        notices = api.call("/v1/aeo/changes").get("results", [])
        watch_list = api.call("/v1/aeo/watch")
        mappings = api.call(MAPPINGS)["mappings"]
        withholdings = api.call("/v1/aeo/withholdings?lifted=true")["withholdings"]
        persons = [it for it in admin.call("/v1/users")["users"] if it["name"].startswith("person-")]
        webhooks = admin.call("/v1/webhooks")["webhooks"]
        holders = api.call(f"/v1/records/control-result/{self.partners.own_result}/holders")["holders"]
        reads = [read for it in holders if it["member"] == "uy-dna" for read in it["readers"]]
        return {
            "access reports": reads,
            "reads at the partner": sum(it["count"] for it in reads),
            "check": check["rows"],
            "counted findings": check["rows"][0].get("findings"),
            "missing findings": check.get("findings_incomplete", []),
            "eligible": [it.get("eligible") for it in check["rows"]],
            "eligible branches": [it.get("eligible") for it in branches["rows"]],
            **{key: it for key, it in feed.items() if is_idle or not key.startswith(f"authorization/{MEMBER}/")},
            "findings in the feed": sum(it["kind"] == "finding" for it in feed.values()),
            "owners in the feed": sorted({it["member"] for it in records}),
            "undismissed findings": sum(it["member"] == "uy-dna" for it in notices),
            "watch list": watch_list,
            "watched firms": len(watch_list.get("firms", [])),
            "spellings": api.call("/v1/aeo/spellings"),
            "mappings": mappings,
            "sheets": [it["mapping"]["sheet"] for it in mappings],
            "withholdings": withholdings,
            "grounds": [it.get("reference") for it in withholdings if it["authorizations"][0]["number"] == "UY-2"],
            "persons": [(it["name"], it["roles"]) for it in persons],
            "enabled persons": [it["name"] for it in persons if not it["disabled"]],
            "webhooks": [(it["id"], it["url"], it["topics"]) for it in webhooks],
            "webhooks of rounds": [it["id"] for it in webhooks if it["url"].endswith("/round")],
        }

    def compare(self, *, is_idle: bool = False) -> None:
        """Checks that both nodes come to give the same, expected responses, and accept the same login."""
        pair = self.network.pair
        for node in pair:
            self.check_tokens(node)
        differences: dict[str, Any] = {}

        def are_equal() -> bool:
            first, second = (self.responses(it, is_idle=is_idle) for it in pair)
            expected = first | self.expected()
            differences.clear()
            for key in first | second:
                if not first.get(key) == second.get(key) == expected.get(key):
                    values = {f"node {pair[0].number}": first.get(key), f"node {pair[1].number}": second.get(key)}
                    differences[key] = values | {"expected": self.expected().get(key, "equal values")}
            return not differences

        with suppress(TimeoutError):
            until("equal responses", are_equal)
        assert are_equal(), json.dumps(differences, indent=1)
        login = {"name": f"person-{self.round}", "password": self.password}
        sessions = [self.network.api(it.api).call("/v1/session", login) for it in pair]
        identities = [(it["roles"], it["pseudonym"]) for it in sessions]
        assert identities == [(["analyst"], sessions[0]["pseudonym"])] * 2, identities
