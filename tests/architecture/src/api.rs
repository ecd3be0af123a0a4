//! A crate's public API as lines of text, each an item's path and one fact on which programs can
//! rely.
//!
//! A compatible change only adds lines. The line of an exhaustive type or of a trait therefore
//! names all members that a program must match, set or implement: one more member replaces that
//! line.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use anyhow::{Result, ensure};
use quote::{ToTokens, quote};
use syn::{
    Attribute, Fields, FnArg, ImplItem, Item, ItemImpl, PatType, ReceiverKind, Signature, Token,
    TraitItem, Type, Visibility, punctuated::Punctuated,
};

use crate::modules::{ItemPath, Modules, attributes, child, imports, named};

/// The members of a type that programs cannot construct or match exhaustively.
const OPEN: &str = "{ .. }";

/// Whether an API includes the items that are marked `#[doc(hidden)]`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Hidden {
    /// Includes the hidden items, so that a recorded item is still checked after it has become
    /// hidden.
    Included,
    /// Omits the hidden items, which a release does not promise to keep.
    Omitted,
}

impl Hidden {
    fn omits(self, attributes: &[Attribute]) -> bool {
        self == Hidden::Omitted && attributes.iter().any(|it| text(&it.meta) == "doc(hidden)")
    }

    /// Whether the item that is defined at `path`, or a module around it, is omitted.
    fn omits_item(self, modules: &Modules, path: &[String]) -> bool {
        let Some((name, parent)) = path.split_last() else { return false };
        let siblings = modules.0.get(parent).into_iter().flatten();
        let mut same = siblings.filter(|it| named(it).is_some_and(|(_, ident)| ident == name));
        same.any(|it| self.omits(attributes(it))) || self.omits_item(modules, parent)
    }
}

/// Returns the public API of `sdk/client`, `sdk/contract` and `sdk/protocol`.
///
/// # Errors
/// If a source cannot be parsed, or defines public names through an unknown macro or a glob import.
pub fn sdk_api(checkout: &Path, hidden: Hidden) -> Result<BTreeSet<String>> {
    let mut lines = BTreeSet::new();
    for name in ["client", "contract", "protocol"] {
        let modules = Modules::read(&checkout.join("sdk").join(name).join("src"))?;
        lines.extend(crate_api(&format!("precinto_{name}"), &modules, hidden)?);
    }
    Ok(lines)
}

/// Returns whether a line of the API defines a struct or an enum that can never gain a member.
pub fn is_exhaustive_type(line: &str) -> bool {
    matches!(line.split([' ', '<']).nth(1), Some("struct" | "enum")) && !line.ends_with(OPEN)
}

fn crate_api(name: &str, modules: &Modules, hidden: Hidden) -> Result<Vec<String>> {
    let mut exports = Exports { modules, hidden, paths: BTreeMap::new(), lines: Vec::new() };
    exports.add(&[], name, false)?;
    let Exports { mut paths, mut lines, .. } = exports;
    let items = || modules.0.iter().flat_map(|(at, items)| items.iter().map(move |it| (at, it)));

    for (module, item) in items() {
        if let Item::Macro(it) = item
            && let Some(ident) = it.ident.as_ref().filter(|_| has(&it.attrs, "macro_export"))
        {
            lines.push(format!("{name}::{ident} macro"));
        }
        let Some((Visibility::Public(_), ident)) = named(item) else { continue };
        // Without a public path, a `pub` type is still reachable through a field: the lint
        // `unreachable_pub` says so.
        let defined = child(module, &ident.to_string());
        if hidden.omits_item(modules, &defined) {
            continue;
        }
        let unnamed = vec![format!("{name}::{}", defined.join("::"))];
        for path in paths.entry(defined).or_insert(unnamed) {
            lines.extend(facts(item)?.iter().map(|fact| format!("{path}{fact}")));
        }
    }
    for (module, item) in items() {
        let Item::Impl(block) = item else { continue };
        let Type::Path(own) = &*block.self_ty else { continue };
        let own: ItemPath = own.path.segments.iter().map(|it| it.ident.to_string()).collect();
        for path in modules.resolve(module, &own).and_then(|it| paths.get(&it)).unwrap_or(&vec![]) {
            lines.extend(implemented(block, hidden).iter().map(|fact| format!("{path}{fact}")));
        }
    }
    Ok(lines)
}

/// The names that a crate exports.
struct Exports<'a> {
    modules: &'a Modules,
    hidden: Hidden,
    /// The public paths of the crate's own items, by the paths of their definitions.
    paths: BTreeMap<ItemPath, Vec<String>>,
    /// The lines of items that are re-exported from other crates.
    lines: Vec<String>,
}

impl Exports<'_> {
    /// Adds the names in `module`, whose public path is `public`. An `omitted` module gives its
    /// items no path.
    fn add(&mut self, module: &[String], public: &str, omitted: bool) -> Result<()> {
        for item in self.modules.0.get(module).into_iter().flatten() {
            if let Some((Visibility::Public(_), name)) = named(item) {
                self.export(
                    child(module, &name.to_string()),
                    format!("{public}::{name}"),
                    omitted,
                )?;
            } else if matches!(item, Item::Use(it) if is_public(&it.vis)) {
                for (name, path) in imports(item) {
                    ensure!(name != "*", "cannot list the names of `pub use *` in {public}");
                    match self.modules.resolve(module, &path) {
                        Some(defined) => {
                            self.export(defined, format!("{public}::{name}"), omitted)?
                        }
                        None if omitted => {}
                        None => self.lines.push(format!("{public}::{name} = {}", path.join("::"))),
                    }
                }
            }
        }
        Ok(())
    }

    fn export(&mut self, defined: ItemPath, public: String, omitted: bool) -> Result<()> {
        let omitted = omitted || self.hidden.omits_item(self.modules, &defined);
        self.add(&defined, &public, omitted)?;
        self.paths.entry(defined).or_default().extend((!omitted).then_some(public));
        Ok(())
    }
}

/// Returns the facts about a definition, each to be appended to the item's path.
fn facts(item: &Item) -> Result<Vec<String>> {
    let mut facts = Vec::new();
    match item {
        Item::Const(it) => facts.push(format!(" const {}", text(&it.ty))),
        Item::Static(it) => facts.push(format!(" static {}", text(&it.ty))),
        Item::Type(it) => facts.push(format!(" type{} = {}", text(&it.generics), text(&it.ty))),
        Item::Fn(it) => facts.push(signature(&it.sig)),
        Item::Mod(_) => facts.push(" mod".into()),
        Item::Struct(it) => {
            let (members, types) = fields(&it.attrs, &it.fields, is_public);
            facts.push(format!(" struct{} {members}", text(&it.generics)));
            facts.extend(types);
            facts.extend(derived(&it.attrs)?);
        }
        Item::Enum(it) => {
            let names = it.variants.iter().map(|variant| variant.ident.to_string());
            let members = members(has(&it.attrs, "non_exhaustive"), names);
            facts.push(format!(" enum{} {members}", text(&it.generics)));
            for variant in &it.variants {
                let (members, types) = fields(&variant.attrs, &variant.fields, |_| true);
                facts.push(format!("::{} variant {members}", variant.ident));
                facts.extend(types.iter().map(|fact| format!("::{}{fact}", variant.ident)));
            }
            facts.extend(derived(&it.attrs)?);
        }
        Item::Trait(it) => {
            let mut required = Vec::new();
            for member in &it.items {
                let (name, fact, provided) = match member {
                    TraitItem::Fn(it) => (&it.sig.ident, signature(&it.sig), it.default.is_some()),
                    TraitItem::Const(it) => {
                        (&it.ident, format!(" const {}", text(&it.ty)), it.default.is_some())
                    }
                    TraitItem::Type(it) => {
                        (&it.ident, format!(" type: {}", text(&it.bounds)), false)
                    }
                    _ => continue,
                };
                facts.push(format!("::{name}{fact}"));
                required.extend((!provided).then(|| name.to_string()));
            }
            let generics = &it.generics;
            let colon = &it.colon_token;
            let bounds = &it.supertraits;
            let required = members(false, required.into_iter());
            facts.push(format!(" trait{} {required}", text(&quote!(#generics #colon #bounds))));
        }
        _ => {}
    }
    Ok(facts)
}

/// Returns the members of a struct or a variant, and a fact for the type of each visible field.
fn fields(
    attributes: &[Attribute],
    fields: &Fields,
    visible: impl Fn(&Visibility) -> bool,
) -> (String, Vec<String>) {
    let all = || fields.members().map(|member| text(&member)).zip(fields);
    let open = has(attributes, "non_exhaustive") || all().any(|(_, it)| !visible(&it.vis));
    let types = all().filter(|(_, field)| visible(&field.vis));
    let types = types.map(|(name, field)| format!(".{name} field {}", text(&field.ty)));
    (members(open, all().map(|(name, _)| name)), types.collect())
}

fn members(open: bool, names: impl Iterator<Item = String>) -> String {
    let sorted: Vec<String> = names.collect::<BTreeSet<_>>().into_iter().collect();
    if open { OPEN.into() } else { format!("{{{}}}", sorted.join(", ")) }
}

fn derived(attributes: &[Attribute]) -> Result<Vec<String>> {
    let mut facts = Vec::new();
    for derive in attributes.iter().filter(|it| it.path().is_ident("derive")) {
        let traits =
            derive.parse_args_with(Punctuated::<syn::Path, Token![,]>::parse_terminated)?;
        facts.extend(traits.iter().map(|name| format!(" impl {}", text(name))));
    }
    Ok(facts)
}

/// Returns the facts that an `impl` block adds to its type.
fn implemented(block: &ItemImpl, hidden: Hidden) -> Vec<String> {
    if hidden.omits(&block.attrs) {
        return Vec::new();
    }
    if let Some((name, _)) = &block.trait_ {
        // `impl<C> Encode<C>` is the same fact as `#[derive(Encode)]`.
        let name = text(name);
        let generic = name.split_once('<').filter(|_| !block.generics.params.is_empty());
        return vec![format!(" impl {}", generic.map_or(&*name, |(bare, _)| bare))];
    }
    let fact = |member: &ImplItem| match member {
        ImplItem::Fn(it) if is_public(&it.vis) && !hidden.omits(&it.attrs) => {
            Some(format!("::{}{}", it.sig.ident, signature(&it.sig)))
        }
        ImplItem::Const(it) if is_public(&it.vis) && !hidden.omits(&it.attrs) => {
            Some(format!("::{} const {}", it.ident, text(&it.ty)))
        }
        _ => None,
    };
    block.items.iter().filter_map(fact).collect()
}

/// Returns a function's signature without the names of its parameters.
fn signature(signature: &Signature) -> String {
    let Signature { asyncness, safety, generics, inputs, output, .. } = signature;
    let inputs = inputs.iter().map(|input| match input {
        FnArg::Receiver(it) => match &it.kind {
            ReceiverKind::Reference(_, lifetime, mutable) => quote!(& #lifetime #mutable Self),
            ReceiverKind::Typed(_, ty) => quote!(#ty),
            _ => quote!(Self),
        },
        FnArg::Typed(PatType { ty, .. }) => quote!(#ty),
    });
    let bounds = &generics.where_clause;
    format!(" {}", text(&quote!(#asyncness #safety fn #generics(#(#inputs),*) #output #bounds)))
}

fn has(attributes: &[Attribute], name: &str) -> bool {
    attributes.iter().any(|it| it.path().is_ident(name))
}

fn is_public(visibility: &Visibility) -> bool {
    matches!(visibility, Visibility::Public(_))
}

/// Returns source text that depends neither on formatting nor on imports: a path is reduced to its
/// last segment.
fn text(tokens: &impl ToTokens) -> String {
    let is_name = |c: char| c.is_alphanumeric() || c == '_';
    let mut text = String::new();
    for word in tokens.to_token_stream().to_string().split_whitespace() {
        if word == "::" {
            text.truncate(text.trim_end_matches(is_name).len());
            continue;
        }
        if word.starts_with([')', '>']) && text.ends_with(',') {
            text.pop();
        }
        let separate = text.ends_with(is_name) && word.starts_with(is_name);
        if separate || word == "->" || text.ends_with([',', ':', ';']) || text.ends_with("->") {
            text.push(' ');
        }
        text.push_str(word);
    }
    text.replace(",)", ")").trim_end_matches(',').to_owned()
}
