//! Differential fuzzing of contracts: the native code and the built module must give the same
//! results, events and state. This tests the engine, the guest side of the host interface, and the
//! compilers.

mod aeo;
mod governance;
mod probe;
mod records;

use minicbor::{
    Encode, Encoder,
    encode::{self, Write},
};
use precinto_contract::{
    Contract,
    testing::{MockLedger, signer},
};
use precinto_contract_testing::Built;
use precinto_protocol::{call::Signer, identity::Role, outcome::code};

use crate::choices::Choices;

pub(crate) use self::{aeo::aeo, governance::governance, probe::probe, records::records};

/// Maximum number of calls and queries in one run.
const MAX_STEPS: usize = 16;

/// The calling members. They are few, so that their calls interact.
const MEMBERS: [&str; 3] = ["br-rfb", "pe-sunat", "uy-dna"];

/// One call or query.
struct Step {
    method: &'static str,
    args: Vec<u8>,
    query: bool,
}

/// Encoded arguments.
struct Raw<'a>(&'a [u8]);

impl<C> Encode<C> for Raw<'_> {
    fn encode<W: Write>(
        &self,
        e: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        e.writer_mut().write_all(self.0).map_err(encode::Error::write)
    }
}

/// Runs the steps that `step` generates, natively and on the module. `begin` creates the initial
/// state.
fn compare<C: Contract + 'static>(
    name: &'static str,
    bytes: &[u8],
    begin: impl Fn(&mut MockLedger),
    step: impl Fn(&mut Choices<'_>, &MockLedger) -> Step,
) {
    let mut choices = Choices::new(bytes);
    let mut native = MockLedger::native::<C>();
    let mut wasm = MockLedger::new(Built(name));
    [&mut native, &mut wasm].into_iter().for_each(begin);
    for _ in 0..MAX_STEPS {
        if choices.is_empty() {
            return;
        }
        let signers = signers(&mut choices);
        let Step { method, args, query } = step(&mut choices, &native);
        // Sometimes pass arbitrary bytes as the arguments.
        let args = if choices.below(16) == 15 { choices.bytes(64) } else { args };
        let run = |ledger: &mut MockLedger| match query {
            true => ledger.query(method, &Raw(&args)),
            false => ledger.call(&signers, method, &Raw(&args)),
        };
        let expected = run(&mut native);
        let found = run(&mut wasm);
        if found.as_ref().is_err_and(|failure| failure.code == code::OUT_OF_FUEL) {
            // Native execution has no fuel limit, so the results cannot be compared.
            return;
        }
        assert_eq!(found, expected, "{method} with {args:02x?} by {signers:?}");
        assert_eq!(wasm.events(), native.events(), "{method}");
        assert!(wasm.host().has_state_of(native.host()), "{method} leaves another state");
    }
}

/// One or two persons or nodes of a few members.
fn signers(choices: &mut Choices<'_>) -> Vec<Signer> {
    let roles = [Role::Officer, Role::Supervisor, Role::Admin, Role::Node];
    let mut signers = vec![signer(choices.one(&MEMBERS), &[choices.one(&roles)])];
    if choices.below(4) == 3 {
        let second = signer(choices.one(&MEMBERS), &[choices.one(&roles)]);
        signers.push(Signer { pseudonym: Some([choices.below(2) as u8; 16]), ..second });
    }
    signers
}
