"""Governance of a channel: proposals, ballots, and documents that members sign with their root keys."""

from precinto.governance.actions import (
    ActivateProtocol,
    Add,
    CancelProposal,
    InstallContract,
    ProposalAction,
    RemoveMember,
    RetireNode,
    SetParameter,
    SetPolicy,
    SetRole,
)
from precinto.governance.client import Governance
from precinto.governance.types import (
    Configuration,
    Module,
    Overview,
    Proposal,
    ProposalPage,
    ProposalPreview,
    ProposalStatus,
    RootResult,
)

__all__ = [
    "ActivateProtocol",
    "Add",
    "CancelProposal",
    "Configuration",
    "Governance",
    "InstallContract",
    "Module",
    "Overview",
    "Proposal",
    "ProposalAction",
    "ProposalPage",
    "ProposalPreview",
    "ProposalStatus",
    "RemoveMember",
    "RetireNode",
    "RootResult",
    "SetParameter",
    "SetPolicy",
    "SetRole",
]
