//! The styles of an ODS workbook. Number styles are translated to Excel's notation.

use std::collections::BTreeMap;

use crate::{
    Error,
    workbook::{
        appearance::{Formats, Style},
        display::MAX_CODE_BYTES,
        xml::{Node, Tag},
    },
};

const MAX_STYLES: usize = 200_000;
/// Maximum total size of all style names and format codes, in bytes.
const MAX_STYLE_BYTES: usize = 32 << 20;
/// Longest chain of parent styles that is followed.
const MAX_PARENTS: usize = 16;
/// Maximum number of digit placeholders on each side of the decimal point.
const MAX_PLACES: u32 = 100;

/// A style of cells or text.
#[derive(Default)]
struct NamedStyle {
    parent: String,
    /// The name of the number style that this style uses.
    number_style_name: Option<String>,
    /// Whether the text is struck through; `None` if the parent style decides.
    struck: Option<bool>,
}

/// A style of numbers.
#[derive(Default)]
struct NumberStyle {
    /// The format code, in Excel's notation.
    code: String,
    /// Pairs of (condition, style name). A number that meets the condition uses that style.
    cases: Vec<(String, String)>,
    is_percentage: bool,
    /// The digit placeholders before the decimal point, from right to left, each with the text that
    /// follows it.
    placeholders: Vec<String>,
    /// The end of the number's code: the point, the decimals, and any commas that scale the number.
    decimals: String,
    /// The literal text of the element that is being read, escaped for the format code.
    text: String,
    /// The index in `placeholders` at which embedded text is inserted.
    position: usize,
}

#[derive(Default)]
pub(super) struct Styles {
    named: BTreeMap<String, NamedStyle>,
    number_styles: BTreeMap<String, NumberStyle>,
    /// The cached results of [`Styles::get`].
    resolved: BTreeMap<String, Style>,
    /// The cell or text style whose XML element is being read, with its name.
    open_named: Option<(String, NamedStyle)>,
    /// The number style whose XML element is being read, with its name.
    open_number: Option<(String, NumberStyle)>,
    /// The running total that [`MAX_STYLE_BYTES`] limits.
    bytes: usize,
}

impl Styles {
    pub(super) fn handle(&mut self, node: &Node<'_>) -> Result<(), Error> {
        let is_number_style = |name| {
            matches!(name, "number-style" | "percentage-style" | "currency-style" | "text-style")
        };
        match *node {
            Node::Open("style", tag)
                if matches!(&*tag.text("family"), "table-cell" | "text" | "paragraph") =>
            {
                let name = tag.text("name");
                let parent = tag.text("parent-style-name");
                let number_style_name = tag.get("data-style-name").map(String::from);
                self.bytes +=
                    name.len() + parent.len() + number_style_name.as_ref().map_or(0, String::len);
                self.open_named =
                    Some((name, NamedStyle { parent, number_style_name, struck: None }));
            }
            Node::Open("text-properties", tag) => {
                if let Some((_, style)) = &mut self.open_named {
                    let strike_attributes =
                        tag.get_many(["text-line-through-style", "text-line-through-type"]);
                    // If either attribute is present, the text is struck through, unless one of
                    // them has the value `none`. If both are absent, `min` gives `None`, and the
                    // parent style decides.
                    style.struck = strike_attributes.iter().flatten().map(|it| it != "none").min();
                }
            }
            Node::Close("style") => self.named.extend(self.open_named.take()),
            Node::Open(name, tag) if is_number_style(name) => {
                let number = NumberStyle {
                    is_percentage: name == "percentage-style",
                    ..NumberStyle::default()
                };
                self.open_number = Some((tag.text("name"), number));
            }
            Node::Close(name) if is_number_style(name) => {
                if let Some((name, NumberStyle { code, cases, .. })) = self.open_number.take() {
                    self.bytes += name.len()
                        + code.len()
                        + cases
                            .iter()
                            .map(|(condition, style)| condition.len() + style.len())
                            .sum::<usize>();
                    self.number_styles
                        .insert(name, NumberStyle { code, cases, ..NumberStyle::default() });
                }
            }
            _ => {
                // Stop extending a format code once it exceeds the limit. This is an error only if
                // a cell uses the format.
                if let Some((_, number)) = &mut self.open_number
                    && number.code.len() <= MAX_CODE_BYTES
                {
                    number.handle(node);
                }
            }
        }
        if self.named.len() + self.number_styles.len() > MAX_STYLES || self.bytes > MAX_STYLE_BYTES
        {
            return Err(Error::too_large("the workbook has too many styles"));
        }
        Ok(())
    }

    /// Returns a style, including the properties that it inherits.
    pub(super) fn get(&mut self, name: &str, formats: &mut Formats) -> Result<Style, Error> {
        if let Some(style) = self.resolved.get(name) {
            return Ok(*style);
        }
        let Some(named_style) = self.named.get(name) else { return Ok(Style::default()) };
        let inheritance_chain = || {
            std::iter::successors(Some(named_style), |style| self.named.get(&style.parent))
                .take(MAX_PARENTS)
        };
        let mut code = String::new();
        if let Some(number) = inheritance_chain()
            .find_map(|style| style.number_style_name.as_ref())
            .and_then(|name| self.number_styles.get(name))
        {
            for (condition, name) in &number.cases {
                code.extend([
                    "[",
                    condition,
                    "]",
                    self.number_styles.get(name).map_or("", |it| &it.code),
                    ";",
                ]);
            }
            code += &number.code;
        }
        let is_struck = inheritance_chain().find_map(|it| it.struck).unwrap_or(false);
        let style = Style { format: formats.add(&code)?, is_struck, is_formula: false };
        self.resolved.insert(name.into(), style);
        Ok(style)
    }
}

impl NumberStyle {
    fn handle(&mut self, node: &Node<'_>) {
        match *node {
            Node::Open("number", tag) => self.read_digit_placeholders(tag),
            Node::Close("number") => {
                self.code.extend(self.placeholders.drain(..).rev());
                self.code += &self.decimals;
            }
            Node::Open("scientific-number" | "fraction", _) => self.code += "0E+0",
            Node::Open("text-content", _) => self.code += "@",
            Node::Open("text" | "currency-symbol" | "embedded-text", tag) => {
                self.text.clear();
                self.position = tag.number("position").unwrap_or(0).min(MAX_PLACES) as usize;
            }
            Node::Text(text) if self.text.len() <= MAX_CODE_BYTES => {
                for character in text.chars() {
                    self.text.extend((character != '%' || !self.is_percentage).then_some('\\'));
                    self.text.push(character);
                }
            }
            Node::Close("text" | "currency-symbol") => self.code += &self.text,
            Node::Close("embedded-text") => {
                self.placeholders
                    .resize(self.placeholders.len().max(self.position + 1), "#".into());
                let placeholder = &mut self.placeholders[self.position];
                placeholder.extend(
                    self.text.chars().take(MAX_CODE_BYTES.saturating_sub(placeholder.len())),
                );
            }
            Node::Open("map", tag) if self.cases.len() < 3 => {
                let condition = tag.text("condition").replace("value()", "").replace("!=", "<>");
                self.cases.push((condition.trim().into(), tag.text("apply-style-name")));
            }
            _ => {}
        }
    }

    fn read_digit_placeholders(&mut self, tag: Tag<'_>) {
        let count = |name| tag.number(name).map(|it| it.min(MAX_PLACES) as usize);
        self.placeholders = match count("min-integer-digits").unwrap_or(1) {
            0 => vec!["#".into()],
            count => vec!["0".into(); count],
        };
        let zeros = count("min-decimal-places").or(count("decimal-places")).unwrap_or(0);
        let factor = tag.text("display-factor").parse::<f64>().map_or(1, |it| it as u64);
        let commas = factor.checked_ilog(1000).unwrap_or(0) as usize;
        self.decimals =
            [if zeros > 0 { "." } else { "" }, &"0".repeat(zeros), &",".repeat(commas)].concat();
    }
}
