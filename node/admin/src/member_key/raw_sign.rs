//! A direct call of a PKCS#11 module's `C_Sign`.
//!
//! Some keys need a login between `C_SignInit` and `C_Sign`, but `cryptoki` only offers the two
//! calls together. Its multi-part signing is no substitute, because SoftHSM refuses it for Ed25519.
#![allow(unsafe_code, reason = "cryptoki has no safe function that calls only C_Sign")]

use std::{path::Path, ptr};

use anyhow::{Context, ensure};
use cryptoki::{context::Function, error::Rv, session::Session};
use cryptoki_sys::{CK_FUNCTION_LIST, CK_ULONG, Pkcs11};

/// Size of the output buffer. The caller checks the length of the signature.
const MAX_SIGNATURE_BYTES: usize = 512;

/// Completes the operation that [`Session::sign_init`] began. `module` is the file of the library
/// that opened `session`.
pub(super) fn finish_signature(
    module: &Path,
    session: &Session,
    message: &[u8],
) -> anyhow::Result<Vec<u8>> {
    // SAFETY: the session keeps this library loaded, so neither opening nor closing it runs code.
    let library = unsafe { Pkcs11::new(module) }?;
    ensure!(library.C_GetFunctionList.is_ok(), "the module lacks C_GetFunctionList");
    let mut functions: *mut CK_FUNCTION_LIST = ptr::null_mut();
    // SAFETY: the function writes one pointer to the specified address.
    let status = unsafe { library.C_GetFunctionList(&raw mut functions) };
    Rv::from(status).into_result(Function::GetFunctionList)?;
    // SAFETY: the pointer is null, or refers to a list that lives as long as the library.
    let functions = unsafe { functions.as_ref() };
    let sign = functions.and_then(|it| it.C_Sign).context("the module lacks C_Sign")?;
    let mut input = message.to_vec();
    let mut signature = vec![0u8; MAX_SIGNATURE_BYTES];
    let mut length = signature.len() as CK_ULONG;
    // SAFETY: both buffers outlive the call, and have the lengths that are passed with them.
    let status = unsafe {
        sign(
            session.handle(),
            input.as_mut_ptr(),
            input.len() as CK_ULONG,
            signature.as_mut_ptr(),
            &raw mut length,
        )
    };
    Rv::from(status).into_result(Function::Sign)?;
    signature.truncate(length as usize);
    Ok(signature)
}
