//! The model card of an image classifier, and [`AnyCard`], which holds a card of any kind.
//!
//! `schemas/records/model/4.json` is the schema. The Python SDK trains the classifier; a node only
//! registers it.

use serde::{Deserialize, Serialize, de::IgnoredAny};

use crate::{
    card::{Card, Estimate, File, Warning},
    external::ExternalCard,
};

/// Description of one image classifier.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ClassifierCard {
    /// Name of the model, such as `images/1`.
    pub reference: String,
    /// Time of training, RFC 3339.
    pub trained: String,
    /// Software that trained the model.
    pub engine: String,
    /// The weights, without those of the backbone.
    pub file: File,
    /// The training manifest.
    pub manifest: File,
    /// Root of the manifest's Merkle tree.
    pub manifest_root: String,
    /// Training data and evaluation.
    pub classifier: Classifier,
    /// Warnings for the model's users.
    pub warnings: Vec<Warning>,
}

/// Training data and evaluation of an image classifier.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Classifier {
    /// The pretrained neural network whose features the classifier uses.
    pub backbone: Backbone,
    /// The published table of labels.
    pub taxonomy: Taxonomy,
    /// Images by member and agreement.
    pub sources: Vec<ImageSource>,
    /// The labels that the classifier predicts.
    pub labels: Vec<Label>,
    /// Results on validation images.
    pub results: Vec<Validation>,
    /// The federated run that trained the classifier, if any. After a federated run, the manifest
    /// lists only the member's own scans.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub federation: Option<Federation>,
}

/// A run in which members trained one classifier without sharing their scans.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Federation {
    /// The agreement with which the supervisors approved the run.
    pub agreement: String,
    /// SHA-256 of the run's plan, which is the agreement's text.
    pub plan: String,
    /// Whether each participant masked its contribution, so that only the total is revealed.
    pub secure_aggregation: bool,
    /// The contributions, sorted by member.
    pub participants: Vec<Contribution>,
}

/// The training data that one participant declared.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Contribution {
    /// The participant.
    pub member: String,
    /// Training scans.
    pub scans: u64,
    /// Training images.
    pub images: u64,
    /// The labels that these images show.
    pub labels: Vec<ContributedLabel>,
}

/// The number of training images that one participant has for a label.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ContributedLabel {
    /// The label.
    pub label: String,
    /// Training images.
    pub train: u64,
}

/// A pretrained neural network.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Backbone {
    /// Name of the network.
    pub name: String,
    /// SHA-256 of its weights.
    pub sha256: String,
}

/// A version of a published table of labels.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Taxonomy {
    /// Owner and name of the table.
    pub table: String,
    /// Version of the table.
    pub version: String,
}

/// The images of one member under one agreement.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ImageSource {
    /// Owner of the images.
    pub member: String,
    /// The agreement; `None` for the images of the member that trained the classifier.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agreement: Option<String>,
    /// Real images.
    pub real: u64,
    /// Staged images.
    pub staged: u64,
    /// Synthetic images.
    pub synthetic: u64,
}

/// A label with the number of images that show it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Label {
    /// The label.
    pub label: String,
    /// Training images.
    pub train: u64,
    /// Validation images.
    pub validation: u64,
}

/// The result of one method on a part of the validation images.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Validation {
    /// `pooled` (the classifier), `local` (trained only on the member's own images) or `histogram`
    /// (a baseline that uses grey values).
    pub method: String,
    /// Owners of the images: `all` or `own`.
    pub owner: String,
    /// Nature of the images: `all`, `real`, `staged` or `synthetic`.
    pub nature: String,
    /// The label; `None` for the mean over the labels.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// Validation images.
    pub cases: u64,
    /// Validation images that show the label, or any of the labels.
    pub positives: u64,
    /// Area under the ROC curve.
    pub auc: Estimate,
}

impl Classifier {
    /// Returns the classifier's mean AUC over the labels on all validation images, if it was
    /// evaluated. After a federated run, the AUC is for the member's own validation images.
    pub fn auc(&self) -> Option<Estimate> {
        let mut means = self.results.iter().filter(|it| it.label.is_none());
        let owner = if self.federation.is_some() { "own" } else { "all" };
        let overall =
            means.find(|it| it.method == "pooled" && it.owner == owner && it.nature == "all");
        overall.map(|it| it.auc)
    }

    /// Returns the number of training and validation images. For a federated run, only training
    /// images are counted.
    pub fn image_count(&self) -> u64 {
        let counts = self.sources.iter().flat_map(|it| [it.real, it.staged, it.synthetic]);
        counts.fold(0, u64::saturating_add)
    }
}

/// The card of a model of any kind.
#[derive(Clone, PartialEq, Debug, Serialize)]
#[serde(untagged)]
pub enum AnyCard {
    /// A risk model, trained on control results.
    Risk(Box<Card>),
    /// An image classifier, trained on reference data.
    Classifier(Box<ClassifierCard>),
    /// A model that runs outside the node.
    External(Box<ExternalCard>),
}

impl AnyCard {
    /// Reads a card. The field `classifier` or `external` shows its kind.
    ///
    /// # Errors
    /// If the text is not a valid card of its kind.
    pub fn read(text: &str) -> Result<AnyCard, serde_json::Error> {
        #[derive(Deserialize)]
        struct Kind {
            classifier: Option<IgnoredAny>,
            external: Option<IgnoredAny>,
        }
        match serde_json::from_str::<Kind>(text)? {
            Kind { classifier: Some(_), .. } => serde_json::from_str(text).map(AnyCard::Classifier),
            Kind { external: Some(_), .. } => serde_json::from_str(text).map(AnyCard::External),
            _ => serde_json::from_str(text).map(AnyCard::Risk),
        }
    }

    /// Returns the model's name.
    pub fn reference(&self) -> &str {
        match self {
            AnyCard::Risk(card) => &card.reference,
            AnyCard::Classifier(card) => &card.reference,
            AnyCard::External(card) => &card.reference,
        }
    }

    /// Returns the time of training, RFC 3339.
    pub fn trained_at(&self) -> &str {
        match self {
            AnyCard::Risk(card) => &card.trained,
            AnyCard::Classifier(card) => &card.trained,
            AnyCard::External(card) => &card.trained,
        }
    }

    /// Returns the model file: trees or weights.
    pub fn file(&self) -> &File {
        match self {
            AnyCard::Risk(card) => &card.file,
            AnyCard::Classifier(card) => &card.file,
            AnyCard::External(card) => &card.file,
        }
    }

    /// Returns the training manifest's file.
    pub fn manifest(&self) -> &File {
        match self {
            AnyCard::Risk(card) => &card.manifest,
            AnyCard::Classifier(card) => &card.manifest,
            AnyCard::External(card) => &card.manifest,
        }
    }

    /// Returns the federated run that trained the model, if any.
    pub fn federation(&self) -> Option<&Federation> {
        match self {
            AnyCard::Risk(_) | AnyCard::External(_) => None,
            AnyCard::Classifier(card) => card.classifier.federation.as_ref(),
        }
    }

    /// Returns the warnings.
    pub fn warnings(&self) -> &[Warning] {
        match self {
            AnyCard::Risk(card) => &card.warnings,
            AnyCard::Classifier(card) => &card.warnings,
            AnyCard::External(card) => &card.warnings,
        }
    }
}
