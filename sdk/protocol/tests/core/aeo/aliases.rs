//! The authorizations to which an alias leads, for each member and time.

use precinto_protocol::aeo::{Alias, AliasMode, Period};

use super::samples::{HIGHER, LOWER, OPERATOR};

/// An alias that Brazil declared from 10 to 20 ms, and again from 30 ms on.
fn alias(mode: AliasMode) -> Alias {
    let period = |from_ms, until_ms| Period { from_ms, until_ms, mode };
    let periods = vec![period(10, Some(20)), period(30, None)];
    Alias { alias: LOWER, operator: OPERATOR, member: "br".into(), mode, identifier: None, periods }
}

#[test]
fn an_alias_leads_to_its_operator_from_the_start_of_a_period_until_before_its_end() {
    let alias = alias(AliasMode::Common);
    let reaching =
        |operator| Vec::from_iter((0..35).filter(|&at| alias.reaches(operator, "br", None, at)));
    assert_eq!(reaching(OPERATOR), Vec::from_iter((10..20).chain(30..35)));
    assert!(reaching(HIGHER).is_empty());
}

#[test]
fn an_alias_is_open_until_its_last_period_ends() {
    let mut alias = alias(AliasMode::Common);
    for expected in [true, false, false] {
        assert_eq!(alias.is_open(), expected, "{:?}", alias.periods);
        alias.periods.pop();
    }
}

#[test]
fn the_alias_of_a_receiver_leads_that_member_alone_to_any_issuer() {
    let alias = alias(AliasMode::Receiver);
    for issuer in ["br", "uy"] {
        let viewers = [Some("br"), Some("uy"), None];
        assert_eq!(viewers.map(|it| alias.leads(alias.mode, it, issuer)), [true, false, false]);
        assert_eq!(viewers.map(|it| alias.reaches(OPERATOR, issuer, it, 10)), [true, false, true]);
    }
}

#[test]
fn the_alias_of_an_issuer_leads_everyone_to_that_issuer_alone() {
    for mode in [AliasMode::Sender, AliasMode::Adopted, AliasMode::Common] {
        for viewer in [Some("br"), Some("uy"), None] {
            let reached =
                ["br", "uy"].map(|issuer| alias(mode).reaches(OPERATOR, issuer, viewer, 10));
            assert_eq!(reached, [true, false], "{mode} {viewer:?}");
        }
    }
}
