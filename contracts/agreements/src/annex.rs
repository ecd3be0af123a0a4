//! The annex of an agreement. The proposal stores it, and every signature must quote its digest.

use alloc::{string::String, vec::Vec};

use precinto_contract::{
    Host, Rejection, Result, bad_argument, check_set, decode_args, decode_stored, encode_result,
    page_size, scan,
};
use precinto_protocol::{
    agreements::{
        ListQuery,
        annex::{Annex, AnnexPage, Clause},
    },
    hash::Hash,
};

use crate::{code, keys};

/// Maximum number of clauses in an annex.
pub const MAX_CLAUSES: usize = 16;

/// Maximum length of a clause's kind and of its value, in bytes.
pub const MAX_CLAUSE_BYTES: usize = 64;

/// Validates and stores the annex of a new agreement.
pub(crate) fn store(host: &mut dyn Host, id: &str, clauses: Vec<Clause>) -> Result<()> {
    let is_word = |text: &String| {
        (1..=MAX_CLAUSE_BYTES).contains(&text.len()) && text.bytes().all(|it| it.is_ascii_graphic())
    };
    let is_valid = |clause: &Clause| is_word(&clause.kind) && is_word(&clause.value);
    if clauses.len() > MAX_CLAUSES || !clauses.iter().all(is_valid) {
        let rule =
            "must be at most 16, each a kind and a value of 1 to 64 visible ASCII characters";
        return Err(bad_argument("clauses", rule));
    }
    check_set("clauses", 1, &clauses)?;
    host.write(&keys::annex(id), &Annex { id: id.into(), clauses });
    Ok(())
}

/// Rejects a signature unless it quotes the agreement's annex, or the agreement has none and the
/// signature quotes none.
pub(crate) fn check_quoted(host: &dyn Host, id: &str, quoted: Option<Hash>) -> Result<()> {
    let annex: Option<Annex> = host.read(&keys::annex(id))?;
    let message = match (annex.map(|it| it.digest()), quoted) {
        (digest, _) if digest == quoted => return Ok(()),
        (_, None) => {
            "this agreement has an annex, which your client or your node has not shown to you: \
             upgrade both, read the agreement again, and sign it"
        }
        (_, Some(_)) => "this agreement has no annex with the quoted digest",
    };
    Err(Rejection::new(code::ANNEX_NOT_QUOTED, message))
}

/// `annexes`: a page of all annexes.
pub(crate) fn list(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ListQuery { after, limit } = decode_args(args)?;
    let (entries, next) = scan::page(host, &keys::annexes(), &after, page_size(limit)?)?;
    let items: Result<Vec<Annex>> = entries.iter().map(|(_, bytes)| decode_stored(bytes)).collect();
    encode_result(&AnnexPage { items: items?, next })
}
