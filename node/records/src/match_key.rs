//! [`MatchKey`]: a normalized value by which searches and screening compare two documents.

use precinto_protocol::records::ConsignmentScheme;

/// The kind of a [`MatchKey`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum MatchKind {
    /// An identifier of the consignment or its container. Only this kind becomes a lookup tag on
    /// the ledger, because any member could enumerate values such as plates.
    Consignment(ConsignmentScheme),
    /// A number plate.
    Plate,
    /// A vessel's IMO number or name.
    Vessel,
    /// A seal's number.
    Seal,
    /// A transport document's number.
    TransportDocument,
    /// The name of a firm whose identifier is unknown.
    Name,
}

impl MatchKind {
    /// The kind of a container's number.
    pub const CONTAINER: MatchKind = MatchKind::Consignment(ConsignmentScheme::Container);

    /// The kinds that are not identifiers of the consignment.
    pub const PRIVATE: [MatchKind; 5] = [
        MatchKind::Plate,
        MatchKind::Vessel,
        MatchKind::Seal,
        MatchKind::TransportDocument,
        MatchKind::Name,
    ];

    /// Returns the name that the API and the search index use.
    pub fn name(self) -> &'static str {
        match self {
            MatchKind::Consignment(scheme) => scheme.name(),
            MatchKind::Plate => "plate",
            MatchKind::Vessel => "vessel",
            MatchKind::Seal => "seal",
            MatchKind::TransportDocument => "transport-document",
            MatchKind::Name => "name",
        }
    }

    /// Returns a pointer to each field from which keys of this kind are read.
    pub fn fields(self) -> &'static [&'static str] {
        match self {
            MatchKind::Consignment(_) => &["/identifiers/0/scheme", "/identifiers/0/value"],
            MatchKind::Plate => &["/vehicles/0/plate"],
            MatchKind::Vessel => &["/vessels/0/imo", "/vessels/0/name"],
            MatchKind::Seal => &["/seal_numbers/0"],
            MatchKind::TransportDocument => &["/transport_documents/0/number"],
            MatchKind::Name => &["/named_operators/0/name"],
        }
    }

    /// Returns the kind with this name, in any case.
    pub fn named(name: &str) -> Option<MatchKind> {
        let consignments = ConsignmentScheme::ALL.iter().copied().map(MatchKind::Consignment);
        consignments.chain(MatchKind::PRIVATE).find(|it| it.name().eq_ignore_ascii_case(name))
    }

    /// Splits a text such as `plate SBA 1234` into one of the [`MatchKind::PRIVATE`] kinds and the
    /// value.
    pub fn split_private(text: &str) -> Option<(MatchKind, &str)> {
        let (name, value) = text.trim().split_once([' ', ':'])?;
        Some((MatchKind::named(name).filter(|it| MatchKind::PRIVATE.contains(it))?, value))
    }
}

/// A normalized value of a document, with the details that tell equal values apart.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct MatchKey {
    /// The kind of value.
    pub kind: MatchKind,
    /// The value, in upper case and without separators.
    pub value: Box<str>,
    /// The country of a plate or a firm, the issuer of a transport document, or the IMO number that
    /// accompanies a vessel's name. `None` if the document does not state it.
    pub qualifier: Option<Box<str>>,
    /// The legal form in a firm's name.
    pub(crate) legal_form: Option<u8>,
}

impl MatchKey {
    /// Creates a key without details from a normalized value.
    pub fn new(kind: MatchKind, value: &str) -> MatchKey {
        MatchKey { kind, value: value.into(), qualifier: None, legal_form: None }
    }

    /// Sets the qualifier.
    #[must_use]
    pub fn qualified(self, qualifier: Option<&str>) -> MatchKey {
        MatchKey { qualifier: qualifier.map(Into::into), ..self }
    }

    /// Returns this key without its details. Indexes store that key, so that they find a value
    /// whether or not the details are known.
    #[must_use]
    pub fn bare(&self) -> MatchKey {
        MatchKey::new(self.kind, &self.value)
    }

    /// Whether two keys can mean the same thing. An unknown detail agrees with every other. The
    /// issuers of transport documents may differ, because people spell one issuer in many ways.
    pub fn matches(&self, other: &MatchKey) -> bool {
        fn agree<T: PartialEq>(one: Option<T>, other: Option<T>) -> bool {
            one.zip(other).is_none_or(|(one, other)| one == other)
        }
        (self.kind, &self.value) == (other.kind, &other.value)
            && agree(self.legal_form, other.legal_form)
            && (self.kind == MatchKind::TransportDocument
                || agree(self.qualifier.as_ref(), other.qualifier.as_ref()))
    }
}
