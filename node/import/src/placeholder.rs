//! Recognizes placeholders for a missing value, such as `NULL` or `n/a`.

use precinto_tabular::fold;

/// Markers that databases and data frames write for a missing value.
const NULLS: [&str; 11] =
    ["NULL", "null", "Null", "(null)", "<null>", "[NULL]", "\\N", "NaN", "nan", "NaT", "<NA>"];

/// Spreadsheet errors in several languages. Errors that end with `!` or `?`, such as `#REF!`, are
/// not listed, because `is_marker` recognizes them by their form.
const ERRORS: [&str; 10] =
    ["#N/A", "#N/D", "#NV", "#N/B", "#Н/Д", "#YOK", "#N/DISP", "#GETTING_DATA", "#Error", "#ERROR"];

/// Words that people write for a missing value, normalized with [`fold`].
const WORDS: &str = "null none undefined unknown missing pending tbd tba tbc notavailable notapplicable nodata \
    pendiente entramite desconocido ninguno sindato sindatos sinnumero sininformacion noaplica nodisponible notiene \
    pendente desconhecido nenhum semnumero naoinformado naoseaplica inconnu aucun neant enattente encours sansobjet \
    unbekannt keine sconosciuto bilinmiyor нет нетданных неизвестно отсутствует لايوجد غيرمتوفر 无 無 暂无 未知 待定 不明 なし 未定 없음 미정";

/// Abbreviations for a missing value. Without punctuation they are codes: `NA` is Namibia, and `SN`
/// is Senegal.
const ABBREVIATIONS: [&str; 9] = ["n/a", "n.a", "n/d", "n.d", "s/n", "s/d", "k.a", "б/н", "н/д"];

/// Whether the text is a null or error marker that software writes in place of a value.
pub(crate) fn is_marker(text: &str) -> bool {
    // Matches the text after the first `#` of `#REF!`, `#NAME?` or `###`.
    let is_error = |rest: &str| {
        let could_be_error_name =
            !rest.contains(|it: char| it.is_lowercase() || it.is_whitespace());
        (could_be_error_name && rest.ends_with(['!', '?']))
            || (rest.len() > 1 && rest.bytes().all(|it| it == b'#'))
    };
    NULLS.contains(&text)
        || text.strip_prefix('#').is_some_and(|rest| is_error(rest) || ERRORS.contains(&text))
        || text.strip_prefix("Err:").is_some_and(|it| it.parse::<u16>().is_ok())
}

/// Whether the text stands for a missing code or name. This covers software markers, and words that
/// people write, such as "unknown".
pub(crate) fn is_placeholder(text: &str) -> bool {
    if text.contains(|it: char| it.is_ascii_digit()) {
        return is_marker(text);
    }
    let folded = fold(text);
    is_marker(text)
        || folded.is_empty()
        || WORDS.split(' ').any(|it| it == folded)
        || ABBREVIATIONS.contains(&text.to_lowercase().trim_end_matches('.'))
}
