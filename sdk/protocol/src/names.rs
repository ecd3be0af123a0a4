//! Enumerations that have a name in text and an index in CBOR.

/// Defines an enumeration whose variants have an index (CBOR) and a name (text). Also generates
/// `ALL`, `name()`, `Display` and `FromStr` for it.
macro_rules! named {
    (
        $(#[$meta:meta])*
        pub enum $name:ident { $($(#[$doc:meta])* $variant:ident = $index:literal, $text:literal;)+ }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Copy, PartialEq, Eq, Debug, minicbor::Encode, minicbor::Decode)]
        #[cbor(index_only)]
        pub enum $name {
            $($(#[$doc])* #[n($index)] $variant,)+
        }

        impl $name {
            /// All variants, in encoding order.
            pub const ALL: &[$name] = &[$($name::$variant),+];

            /// Returns the variant's name in text.
            pub fn name(self) -> &'static str {
                match self { $($name::$variant => $text,)+ }
            }
        }

        impl core::fmt::Display for $name {
            fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
                f.write_str(self.name())
            }
        }

        impl core::str::FromStr for $name {
            type Err = $crate::names::UnknownName;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                Self::ALL.iter().copied().find(|known| known.name() == text).ok_or_else(|| {
                    let known = Self::ALL.iter().map(|known| known.name()).collect();
                    $crate::names::UnknownName { text: text.into(), known }
                })
            }
        }
    };
}

pub(crate) use named;

/// The text is not the name of any variant.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not one of {}", known.join(", "))]
pub struct UnknownName {
    /// The text that was parsed.
    pub text: alloc::string::String,
    /// The valid names.
    pub known: alloc::vec::Vec<&'static str>,
}
