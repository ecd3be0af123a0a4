"""The client against a real network."""

from __future__ import annotations

import itertools
import os
from collections.abc import Iterator
from contextlib import ExitStack
from datetime import UTC, date, datetime, timedelta

import pandas as pd
import pytest

from network import NODES, Network, eventually
from precinto import (
    Action,
    AeoStatus,
    AeoType,
    Amendment,
    BatchMode,
    Certification,
    Change,
    Client,
    Consistency,
    Decision,
    MraTerms,
    PairActivation,
    PrecintoError,
    Retry,
    Role,
    Standing,
    Status,
    Transaction,
    lookup_tag,
)
from precinto.governance import CancelProposal, ProposalStatus, SetParameter
from precinto.verify import Trust, verify, verify_list

_COUNT = itertools.count(1)
OFFICER_ROLE = 2
IMPORTER_NUMBER = 1
LAST_DAY = datetime.now(UTC).date() + timedelta(days=3_650)


def certification(**changes: object) -> Certification:
    """Returns a certification with a new operator and a new number."""
    own = next(_COUNT)
    values: dict[str, object] = {
        "scheme": "aeo",
        "identifier": f"PYTEST{own}",
        "number": f"PY-{own}",
        "types": ["AEOC", "AEOS"],
        "roles": ["importer", "exporter"],
        "valid_from": date(2020, 1, 1),
        "valid_until": LAST_DAY,
        "consent": True,
        "publish": True,
    }
    return Certification(**{**values, **changes})  # type: ignore[arg-type]


def change(form: Certification, reason: str, **changes: object) -> Change:
    values: dict[str, object] = {
        "scheme": form.scheme,
        "identifier": form.identifier,
        "number": form.number,
        "reason": reason,
    }
    return Change(**{**values, **changes})  # type: ignore[arg-type]


@pytest.fixture
def uruguay(network: Network) -> Iterator[Client]:
    with network.client(NODES["uy-dna"]) as client:
        yield client


@pytest.fixture
def chief(network: Network) -> Iterator[Client]:
    """The supervisor of Uruguay."""
    with network.client(NODES["uy-dna"], "supervisor") as client:
        yield client


@pytest.fixture
def brazil(network: Network) -> Iterator[Client]:
    with network.client(NODES["br-rfb"]) as client:
        yield client


def reached(client: Client, transaction: Transaction) -> None:
    """Waits until the client's node has executed the block of a transaction."""
    height = transaction.height
    assert height is not None
    eventually(f"height {height}", lambda: client.status().height >= height or None)


def test_a_node_tells_what_it_is(uruguay: Client) -> None:
    status = uruguay.status()
    assert (status.network, status.member, status.node) == ("dev", "uy-dna", 1)
    assert status.halted is None
    # A node is not ready during an election.
    eventually("the node is ready", lambda: uruguay.readiness().ready)
    assert [it.id for it in uruguay.members().members] == sorted(NODES)
    assert uruguay.contracts().version_of("aeo") == 1


def test_the_life_of_an_authorization(uruguay: Client, chief: Client, brazil: Client) -> None:
    form = certification()
    granted = uruguay.aeo.certify(form)
    assert granted.status is Status.COMMITTED
    amendment = Amendment(
        scheme=form.scheme,
        identifier=form.identifier,
        number=form.number,
        types=["AEOS"],
        roles=["importer"],
        valid_until=LAST_DAY + timedelta(days=365),
        consent=True,
        publish=True,
    )
    uruguay.aeo.amend(amendment)
    uruguay.aeo.suspend(change(form, "examination", reference="RES-1/26"))
    uruguay.aeo.reinstate(change(form, "criteria"))
    proposed = uruguay.aeo.revoke(change(form, "infringement"))
    (pending,) = [it for it in chief.aeo.pending() if it.number == form.number]
    assert (pending.action, pending.proposal) == (Action.REVOKE, proposed.id)
    decision = Decision(number=form.number, proposal=pending.proposal)
    done = chief.aeo.approve(decision)
    reached(brazil, done)

    found = brazil.aeo.find(form.scheme, form.identifier.lower())
    (authorization,) = found.authorizations
    assert authorization.standing is Standing.REVOKED
    assert not authorization.in_force
    assert authorization.status is AeoStatus.REVOKED
    assert authorization.types == ("AEOS",)
    assert authorization.identifier is not None
    assert authorization.identifier.value == form.identifier

    history = list(brazil.aeo.history(form.scheme, form.identifier, "uy-dna", form.number))
    assert history == list(brazil.aeo.history_of_number("uy-dna", form.number))
    expected = [Action.CERTIFY, Action.AMEND, Action.SUSPEND, Action.REINSTATE, Action.REVOKE]
    assert [entry.action for entry in history] == expected
    assert [entry.index for entry in history] == [0, 1, 2, 3, 4]
    assert (history[2].reason, history[2].reference) == ("examination", "RES-1/26")
    assert history[4].proposed_by is not None
    assert history[4].proposed_by.pseudonym != history[4].by.pseudonym
    assert history[0].transaction == granted.id

    then = history[2].recorded
    suspended = brazil.aeo.number("uy-dna", form.number, known=then)
    assert suspended.standing is Standing.SUSPENDED
    with pytest.raises(PrecintoError) as caught:
        uruguay.aeo.reinstate(change(form, "criteria"))
    assert caught.value.code == "terminal-status"
    assert caught.value.retry is Retry.NEVER
    assert caught.value.transaction is not None


def test_an_answer_is_proven_to_who_trusts_the_genesis_alone(uruguay: Client, network: Network) -> None:
    form = certification()
    done = uruguay.aeo.certify(form)
    assert uruguay.wait(done.id, attested=True).attested
    trust = Trust.from_genesis((network.directory / "genesis.cbor").read_bytes())
    (transaction,) = verify(uruguay.prove(done.id), trust).transactions
    assert (transaction.id, transaction.contract, transaction.member) == (done.id, "aeo", "uy-dna")
    current = Trust.from_json(uruguay.trust_file())
    assert (current.seals, current.fingerprint) == ((), trust.fingerprint)
    assert verify(uruguay.prove(done.id, short=True), current).transactions == (transaction,)
    before = uruguay.status().time
    suspended = uruguay.aeo.suspend(change(form, "examination"))
    # Wait for the members' signatures, because the next proof could otherwise show an older state.
    uruguay.prove(suspended.id)
    proof = verify(uruguay.aeo.prove(form.scheme, form.identifier), trust)
    (authorization,) = proof.listings[0].authorizations or ()
    stood = [authorization.standing(at) for at in (before, proof.time)]
    assert [it and it.standing for it in stood] == [Standing.VALID, Standing.SUSPENDED]
    saved = uruguay.aeo.prove(form.scheme, form.identifier, effective=before, known=before, names=True)
    earlier = verify(saved, trust, network.lookup_key())
    assert earlier.question is not None
    assert (earlier.question.effective, earlier.question.known) == (before, before)
    assert [it and (it.yes, it.tie) for it in (proof.answer, earlier.answer)] == [
        (False, "published"),
        (True, "lookup-key"),
    ]


def test_what_is_refused_says_why(uruguay: Client, network: Network) -> None:
    with pytest.raises(PrecintoError) as caught:
        uruguay.aeo.find("rut", "1")
    assert caught.value.code == "invalid-parameter"
    assert "uy-rut" in caught.value.detail
    auditor = network.client(NODES["uy-dna"], "auditor")
    with auditor, pytest.raises(PrecintoError, match="role-required"):
        auditor.aeo.certify(certification())
    with pytest.raises(PrecintoError, match="unknown-authorization"):
        uruguay.aeo.number("uy-dna", "NEVER-GRANTED")
    with Client(network.url(1), "no-token") as stranger, pytest.raises(PrecintoError, match="unauthorized"):
        stranger.status()


def test_many_rows_have_a_result_each(uruguay: Client) -> None:
    forms = [certification() for _ in range(1005)]
    refused = certification(number="not a number!")
    results = list(uruguay.aeo.import_rows([*forms, refused], mode=BatchMode.SKIP_BAD, wait=30))
    assert len(results) == 1006
    committed = [it for it in results[:-1] if isinstance(it, Transaction) and it.status == "committed"]
    assert len(committed) == 1005
    assert isinstance(results[-1], PrecintoError)
    assert results[-1].code == "invalid-field"
    assert list(uruguay.aeo.import_rows([certification()], mode=BatchMode.CHECK)) == [None]

    numbers = {form.number for form in forms}
    listed = [it.number for it in uruguay.aeo.list(member="uy-dna", limit=64)]
    assert numbers <= set(listed)
    assert len(listed) == len(set(listed))

    changes = [(Action.SUSPEND, change(form, "solvency")) for form in forms[:3]]
    assert all(isinstance(it, Transaction) for it in uruguay.aeo.import_rows(changes))
    suspended = {it.number for it in uruguay.aeo.list(standing="suspended")}
    assert {form.number for form in forms[:3]} <= suspended


def test_pages_fit_together_while_others_write(uruguay: Client) -> None:
    forms = [certification() for _ in range(6)]
    list(uruguay.aeo.import_rows(forms))
    numbers = {form.number for form in forms}
    pages = uruguay.aeo.pages(member="uy-dna", limit=100)
    first = next(pages)
    assert first.next is not None
    uruguay.aeo.suspend(change(forms[-1], "examination"))
    late = certification()
    uruguay.aeo.certify(late)
    # Resume the listing from the cursor, as another client could.
    rest = list(uruguay.aeo.list(member="uy-dna", cursor=first.next))
    listed = {it.number: it for it in [*first.authorizations, *rest]}
    assert numbers <= set(listed)
    assert late.number not in listed
    assert listed[forms[-1].number].standing is Standing.VALID


def test_validity_that_ends_soon(uruguay: Client) -> None:
    today = datetime.now(UTC).date()
    soon = certification(valid_until=today + timedelta(days=20))
    uruguay.aeo.certify(soon)
    ending = [it.number for it in uruguay.aeo.list(ends_within_days=30)]
    assert soon.number in ending
    assert soon.number not in [it.number for it in uruguay.aeo.list(ends_within_days=10)]
    later = uruguay.aeo.list(ends_by=today + timedelta(days=20), effective=LAST_DAY)
    assert [it.standing for it in later if it.number == soon.number] == [Standing.EXPIRED]


def test_aliases_lead_to_an_operator(uruguay: Client, brazil: Client) -> None:
    form = certification()
    uruguay.aeo.certify(form)
    alias = ("duns", "15-048-3782")
    operator = (form.scheme, form.identifier)
    reached(brazil, uruguay.aeo.declare_alias(alias, operator, "common", publish=True))
    found = brazil.aeo.find(*alias)
    assert [it.number for it in found.authorizations] == [form.number]
    assert [it.mode for it in found.operators[0].via] == ["common"]
    (declared,) = brazil.aeo.aliases(*operator)
    assert declared.in_force
    assert declared.identifier is not None
    reached(brazil, uruguay.aeo.retire_alias(alias, operator))
    assert brazil.aeo.find(*alias).operators == ()
    (retired,) = brazil.aeo.aliases(*operator)
    assert retired.periods[0].end is not None


def check_and_watch(network: Network, brazil: Client, form: Certification) -> None:
    """Checks and proves a list with an eligible operator, and watches that operator."""
    entries = [form.identifier.lower(), form.number, "RUT 217770250015"]
    checked = brazil.register.check(entries, role="importer")
    assert list(checked.frame()["reason"]) == ["due", "due", "wrong-check-digit"]
    assert brazil.search(entries[2]).flaw == checked.rows[2].flaw
    proof = brazil.register.prove(
        entries, names=True, role="importer", date=checked.effective, known=checked.known
    )
    for key, tie in [(network.lookup_key(), "lookup-key"), (None, "published")]:
        rows = verify_list(proof, Trust.from_json(brazil.trust_file()), key).rows
        assert [(it.eligible, it.tie) for it in rows] == [(True, tie), (True, "number"), (None, None)]

    declaration = {
        "reference": "D-1",
        "accepted": checked.effective.isoformat(timespec="seconds"),
        **{"direction": "import", "transport_mode": "1", "hs_edition": "2022"},
        "operators": [{"role": "importer", "scheme": form.scheme, "value": form.identifier}],
        "lines": [{"line": 1, "hs": "080390"}],
    }
    valid, invalid = brazil.register.check_declarations([declaration, {}])
    assert [it.result and it.result.eligible for it in valid.operators] == [True]
    assert invalid.faults

    assert (found := checked.rows[0].authorization)
    assert brazil.register.watch([found.operator]) == brazil.register.watched() == (found.operator,)
    (page,) = brazil.register.pages(watched=True, sort="number")
    assert [(it.number, it.eligible) for it in page.authorizations] == [(form.number, True)]


def test_a_benefit_is_due_until_it_is_not(network: Network, uruguay: Client, brazil: Client) -> None:
    form = certification()
    uruguay.aeo.certify(form)
    today = datetime.now(UTC).date()
    terms = MraTerms(
        id="uy-br-python",
        parties=("br-rfb", "uy-dna"),
        types=(AeoType.AEOS,),
        roles=(Role.IMPORTER,),
        needs_consent=True,
        valid_from=today - timedelta(days=2),
        activations=(PairActivation(a="br-rfb", b="uy-dna", start=today - timedelta(days=1)),),
    )
    with network.client(1, "supervisor") as chief, network.client(2, "supervisor") as partner:
        reached(partner, chief.aeo.propose_mra(terms))
        accepted = partner.aeo.accept_mra(terms.id)
        assert [it.member for it in partner.aeo.mra(terms.id).acceptances] == ["uy-dna", "br-rfb"]
        assert terms.id in [it.id for it in partner.aeo.mras()]

        def benefit(role: str = "importer") -> tuple[bool, str]:
            answer = brazil.aeo.benefit(
                terms.id, "uy-dna", form.scheme, form.identifier, role=role, type="AEOS"
            )
            assert answer.explanation
            return answer.due, answer.reason

        reached(brazil, accepted)
        assert benefit() == (True, "due")
        assert benefit("broker") == (False, "role-not-recognized")
        check_and_watch(network, brazil, form)
        reached(brazil, uruguay.aeo.suspend(change(form, "security")))
        (lost,) = [it for it in brazil.register.changes().changes if it.watched]
        assert (lost.authorization.number, lost.lost) == (form.number, True)
        brazil.register.dismiss([lost])
        assert brazil.register.changes().watched == 0
        brazil.register.dismiss(until=brazil.register.changes().time)
        assert brazil.register.watch(remove=[lost.authorization.operator]) == ()
        assert benefit() == (False, "suspended")
        reached(brazil, partner.aeo.leave_mra(terms.id))
        assert benefit() == (False, "mra-ended")


def test_events_tell_what_happened(uruguay: Client, brazil: Client) -> None:
    form = certification()
    granted = uruguay.aeo.certify(form)
    assert granted.height is not None
    reached(brazil, granted)
    events = brazil.events(since=granted.height, contract="aeo")
    certified = next(it for it in events if it.transaction == granted.id)
    assert certified.topic == "aeo.certified"
    assert certified.transition is not None
    assert certified.transition.authorization.number == form.number
    after = brazil.events(after=certified.cursor, topic="aeo.suspended")
    suspended = uruguay.aeo.suspend(change(form, "examination"))
    news = next(it for it in after if it.transaction == suspended.id)
    assert news.transition is not None
    assert news.transition.action is Action.SUSPEND
    assert (news.height, news.index) > (certified.height, certified.index)


def test_a_key_of_ones_own(network: Network, uruguay: Client) -> None:
    signer = network.enrol("uy-dna", os.urandom(32), OFFICER_ROLE)
    tag = lookup_tag(network.lookup_key(), "aeo", "OWNKEY1")
    terms = [[0], [IMPORTER_NUMBER], None, True]
    args = [bytes.fromhex(tag), "OWN-1", 18_262, terms]
    statement = uruguay.sign(signer, "aeo", "certify", args)
    assert uruguay.transaction(statement.id).status is Status.UNKNOWN
    done = uruguay.submit(statement, wait=20)
    assert (done.status, done.id, done.author) == (Status.COMMITTED, statement.id, signer.key_id.hex())
    again = uruguay.submit(statement, wait=20)
    assert (again.status, again.height) == (Status.COMMITTED, done.height)
    assert uruguay.wait(statement.id, attested=True) == uruguay.transaction(statement.id)

    taken = [uruguay.sign(signer, "aeo", "certify", args) for _ in range(2)]
    results = uruguay.submit_many(taken, wait=20)
    assert [it.code for it in results if isinstance(it, Transaction)] == ["number-taken"] * 2

    answer = uruguay.evaluate("aeo", "number", ["uy-dna", "OWN-1"], consistency=Consistency.LINEARIZABLE)
    assert answer.value[0][0] == bytes.fromhex(tag)
    assert uruguay.aeo.find("aeo", "own-1").tag != tag
    assert uruguay.aeo.find("aeo", "own-key-1").tag == tag


def test_frames(uruguay: Client) -> None:
    form = certification(valid_until=None, publish=False)
    uruguay.aeo.certify(form)
    uruguay.aeo.suspend(change(form, "examination"))
    frame = uruguay.aeo.frame(member="uy-dna").set_index("number")
    row = frame.loc[form.number]
    assert row["standing"] == "suspended"
    assert not row["in_force"]
    assert row["aeoc"]
    assert row["role_importer"]
    assert not row["role_broker"]
    assert pd.isna(row["valid_until"])
    assert pd.isna(row["identifier"])
    assert str(frame["since"].dtype) == "datetime64[ms, UTC]"
    assert str(frame["valid_from"].dtype) == "datetime64[s]"
    assert frame["standing"].dtype == "category"
    assert frame["standing"].cat.categories.tolist() == [it.value for it in Standing]
    history = uruguay.aeo.history_frame("uy-dna", form.number)
    assert history["action"].tolist() == ["certify", "suspend"]
    assert str(history["recorded"].dtype) == "datetime64[ms, UTC]"
    nobody = uruguay.aeo.frame(member="cl-sna", standing="annulled")
    assert len(nobody) == 0
    assert nobody.dtypes.equals(uruguay.aeo.frame(member="cl-sna", standing="annulled").dtypes)


def test_members_change_a_parameter_by_vote(network: Network) -> None:
    actions = [SetParameter(name="reading-period-ms", value=1_800_000)]
    reason = "Report reads sooner"
    with ExitStack() as stack:
        admins = [stack.enter_context(network.client(node, "admin")) for node in (1, 2, 3)]
        own = admins[0].governance
        preview = own.preview(actions, reason)
        proposal = own.propose(actions, reason)
        assert (proposal.status, proposal.yes, proposal.needed) == (ProposalStatus.OPEN, 0, 3)
        assert proposal.changes == preview.changes
        assert [(it.name, it.after) for it in proposal.changes] == [("reading-period-ms", "1800000")]

        assert own.vote(proposal.id, approve=True).yes == 1
        with pytest.raises(PrecintoError, match="already-voted"):
            own.vote(proposal.id, approve=False)
        height = admins[0].status().height
        eventually(
            "all nodes have the proposal", lambda: all(it.status().height >= height for it in admins)
        )
        for admin in admins[1:]:
            admin.governance.vote(proposal.id, approve=True)
        eventually("the proposal is enacted", lambda: own.get(proposal.id).status is ProposalStatus.ENACTED)
        assert {it.name: it.value for it in own.show().parameters}["reading-period-ms"] == 1_800_000

        second = own.propose([SetParameter(name="reading-period-ms", value=900_000)], reason)
        (cancelled,) = own.preview([CancelProposal(proposal=second.id)], reason).changes
        assert (cancelled.subject, cancelled.name) == ("proposal", str(second.id))
        assert own.withdraw(second.id).status is ProposalStatus.WITHDRAWN
        assert [it.id for it in own.list(page_size=1)] == [second.id, proposal.id]
        assert [it.id for it in own.list(status=ProposalStatus.ENACTED)] == [proposal.id]
        assert b"reading-period-ms" in own.configuration().encoded


def test_a_scheduled_suspension_has_a_version_and_is_cancelled(uruguay):
    form = certification()
    soon = datetime.now(UTC).date() + timedelta(days=3)
    uruguay.aeo.certify(form)
    uruguay.aeo.suspend(change(form, "examination", effective=soon, follows=1))
    with pytest.raises(PrecintoError, match="not-newest"):
        uruguay.aeo.suspend(change(form, "security", follows=1))
    scheduled = uruguay.aeo.versions("uy-dna", form.number)[-1]
    assert (scheduled.phase, scheduled.effective.date()) == ("scheduled", soon)
    uruguay.aeo.cancel(form.number, scheduled.version)
    later = uruguay.aeo.number("uy-dna", form.number, effective=soon)
    assert (later.standing, later.since.date()) == (Standing.VALID, form.valid_from)
