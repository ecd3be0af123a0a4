"""Risk models: scores of declarations, the model registry, and the feature table.

`Client.analytics` scores declarations at a node, and `Client.analytics.models` manages the member's
registered models. `FeatureTable` reads the output of `precinto model table` and needs no node.
"""

from precinto.analytics.models import Models
from precinto.analytics.scoring import Analytics
from precinto.analytics.table import FeatureTable, FeatureTableError
from precinto.analytics.training import Training
from precinto.analytics.types import (
    AtStake,
    InvalidDeclaration,
    Model,
    ModelHealth,
    ModelStanding,
    ModelStatus,
    ModelWarning,
    Reason,
    Score,
    ScoreOptions,
    ThreatScore,
    TrainingFailure,
    TrainingJob,
    TrainingOptions,
)

__all__ = [
    "Analytics",
    "AtStake",
    "FeatureTable",
    "FeatureTableError",
    "InvalidDeclaration",
    "Model",
    "ModelHealth",
    "ModelStanding",
    "ModelStatus",
    "ModelWarning",
    "Models",
    "Reason",
    "Score",
    "ScoreOptions",
    "ThreatScore",
    "Training",
    "TrainingFailure",
    "TrainingJob",
    "TrainingOptions",
]
