"""Risk models: scores of declarations, the model registry, and the feature table.

`Client.analytics` scores and screens declarations at a node, and `Client.analytics.models` manages the
member's registered models. `FeatureTable` reads the output of `precinto model table` and needs no node.
"""

from precinto._findings import Lookout, MatchedFinding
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
    ScreenedDeclaration,
    ThreatScore,
    TrainingFailure,
    TrainingJob,
    TrainingOptions,
)
from precinto.register_types import Screening

__all__ = [
    "Analytics",
    "AtStake",
    "FeatureTable",
    "FeatureTableError",
    "InvalidDeclaration",
    "Lookout",
    "MatchedFinding",
    "Model",
    "ModelHealth",
    "ModelStanding",
    "ModelStatus",
    "ModelWarning",
    "Models",
    "Reason",
    "Score",
    "ScoreOptions",
    "ScreenedDeclaration",
    "Screening",
    "ThreatScore",
    "Training",
    "TrainingFailure",
    "TrainingJob",
    "TrainingOptions",
]
