//! A crate's modules, parsed, and the resolution of names in them.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::{Context, Result, bail};
use quote::ToTokens;
use syn::{
    Attribute, Ident, Item, Lit, Token, UseTree, Visibility, braced, parse::ParseStream,
    parse_quote,
};

/// The path of an item from its crate's root.
pub(crate) type ItemPath = Vec<String>;

/// The items of every module of a crate, with all features and targets, and without tests.
pub(crate) struct Modules(pub(crate) BTreeMap<ItemPath, Vec<Item>>);

impl Modules {
    /// Reads the crate whose `lib.rs` is in `src`.
    pub(crate) fn read(src: &Path) -> Result<Modules> {
        let mut modules = Modules(BTreeMap::new());
        modules.add(src, Vec::new(), parse(&src.join("lib.rs"))?)?;
        Ok(modules)
    }

    fn add(&mut self, directory: &Path, path: ItemPath, items: Vec<Item>) -> Result<()> {
        let mut own = Vec::new();
        for item in items {
            match &item {
                Item::Mod(module) if module.attrs.iter().any(is_for_tests) => continue,
                Item::Mod(module) => {
                    let name = module.ident.to_string();
                    let inner = directory.join(&name);
                    let items = match &module.content {
                        Some((_, items)) => items.clone(),
                        None if inner.join("mod.rs").exists() => parse(&inner.join("mod.rs"))?,
                        None => parse(&inner.with_extension("rs"))?,
                    };
                    self.add(&inner, child(&path, &name), items)?;
                }
                Item::Macro(call) if call.mac.path.is_ident("named") => {
                    own.push(call.mac.parse_body_with(named_enum)?);
                    continue;
                }
                // The macro defines statics with the visibility that its body states.
                Item::Macro(call)
                    if call.mac.path.segments.last().is_some_and(|it| it.ident == "task_local")
                        && !call.mac.tokens.to_string().contains("pub") =>
                {
                    continue;
                }
                Item::Macro(call) if call.ident.is_none() => {
                    let name = call.mac.path.to_token_stream();
                    bail!("cannot list the items that {name}! defines in {}", directory.display());
                }
                _ => {}
            }
            own.push(item);
        }
        self.0.insert(path, own);
        Ok(())
    }

    /// Returns where the item that `module` calls `name` is defined, or `None` for an item of
    /// another crate.
    pub(crate) fn resolve(&self, module: &[String], name: &[String]) -> Option<ItemPath> {
        let Some((first, rest)) = name.split_first() else { return Some(module.to_vec()) };
        let found = match first.as_str() {
            "crate" => Vec::new(),
            "self" => module.to_vec(),
            "super" => module.split_last()?.1.to_vec(),
            _ => {
                let items = self.0.get(module)?;
                // `mod standing; pub use standing::standing;` defines a name twice: only a module
                // has children.
                let is_module = self.0.contains_key(&child(module, first));
                let mut imports = items.iter().flat_map(imports);
                match imports.find(|(alias, _)| alias == first) {
                    Some((_, path)) if path.len() > 1 && (rest.is_empty() || !is_module) => {
                        (path[0] != *first || is_module).then(|| self.resolve(module, &path))??
                    }
                    _ if items.iter().filter_map(named).any(|(_, it)| it == first) => {
                        child(module, first)
                    }
                    _ => return None,
                }
            }
        };
        self.resolve(&found, rest)
    }
}

pub(crate) fn child(path: &[String], name: &str) -> ItemPath {
    [path, &[name.to_owned()]].concat()
}

/// Returns the visibility and the name of an item that defines a name.
pub(crate) fn named(item: &Item) -> Option<(&Visibility, &Ident)> {
    Some(match item {
        Item::Const(it) => (&it.vis, &it.ident),
        Item::Enum(it) => (&it.vis, &it.ident),
        Item::Fn(it) => (&it.vis, &it.sig.ident),
        Item::Mod(it) => (&it.vis, &it.ident),
        Item::Static(it) => (&it.vis, &it.ident),
        Item::Struct(it) => (&it.vis, &it.ident),
        Item::Trait(it) => (&it.vis, &it.ident),
        Item::Type(it) => (&it.vis, &it.ident),
        _ => return None,
    })
}

/// Returns the attributes of an item that defines a name.
pub(crate) fn attributes(item: &Item) -> &[Attribute] {
    match item {
        Item::Const(it) => &it.attrs,
        Item::Enum(it) => &it.attrs,
        Item::Fn(it) => &it.attrs,
        Item::Mod(it) => &it.attrs,
        Item::Static(it) => &it.attrs,
        Item::Struct(it) => &it.attrs,
        Item::Trait(it) => &it.attrs,
        Item::Type(it) => &it.attrs,
        _ => &[],
    }
}

/// Returns the names that a `use` item defines, each with the path that it stands for. A glob has
/// the name `*`.
pub(crate) fn imports(item: &Item) -> Vec<(String, ItemPath)> {
    fn flatten(prefix: &[String], tree: &UseTree) -> Vec<(String, ItemPath)> {
        let path = |name: &Ident| child(prefix, &name.to_string());
        match tree {
            UseTree::Path(it) => flatten(&path(&it.ident), &it.tree),
            UseTree::Group(it) => it.items.iter().flat_map(|it| flatten(prefix, it)).collect(),
            UseTree::Name(it) if it.ident == "self" => {
                prefix.last().map(|name| (name.clone(), prefix.to_vec())).into_iter().collect()
            }
            UseTree::Name(it) => vec![(it.ident.to_string(), path(&it.ident))],
            UseTree::Rename(it) => vec![(it.rename.to_string(), path(&it.ident))],
            UseTree::Glob(_) => vec![("*".to_owned(), prefix.to_vec())],
        }
    }
    match item {
        Item::Use(it) => flatten(&[], &it.tree),
        _ => Vec::new(),
    }
}

fn parse(file: &Path) -> Result<Vec<Item>> {
    let context = || format!("failed to read {}", file.display());
    let text = fs::read_to_string(file).with_context(context)?;
    Ok(syn::parse_file(&text).with_context(context)?.items)
}

fn is_for_tests(attribute: &Attribute) -> bool {
    let text = attribute.meta.to_token_stream().to_string().replace(' ', "");
    text == "cfg(test)" || text.starts_with("cfg(all(test,")
}

/// Parses the argument of the protocol's macro `named!`, in which a variant is `Name = 0, "text";`.
fn named_enum(input: ParseStream) -> syn::Result<Item> {
    let attributes = input.call(Attribute::parse_outer)?;
    input.parse::<Token![pub]>()?;
    input.parse::<Token![enum]>()?;
    let name: Ident = input.parse()?;
    let body;
    braced!(body in input);
    let mut variants = Vec::<Ident>::new();
    while !body.is_empty() {
        body.call(Attribute::parse_outer)?;
        variants.push(body.parse()?);
        let _: (Token![=], Lit, Token![,], Lit, Token![;]) =
            (body.parse()?, body.parse()?, body.parse()?, body.parse()?, body.parse()?);
    }
    Ok(parse_quote!(#(#attributes)* pub enum #name { #(#variants),* }))
}
