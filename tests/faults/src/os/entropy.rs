//! Random bytes from the seed.
//!
//! AWS-LC seeds itself from the processor, and not through the C library. It has a hook for its own tests:
//! `crypto/fipsmodule/rand/entropy/internal.h`.

#![allow(unsafe_code, reason = "calls a C function that aws-lc-rs does not wrap")]

use std::ffi::{c_int, c_void};

/// `CTR_DRBG_ENTROPY_LEN`.
const SEED_BYTES: usize = 48;

type GetBytes = extern "C" fn(*const c_void, &mut [u8; SEED_BYTES]) -> c_int;

#[repr(C)]
struct Methods {
    initialize: extern "C" fn(*mut c_void) -> c_int,
    zeroize_thread: extern "C" fn(*mut c_void),
    free_thread: extern "C" fn(*mut c_void),
    get_seed: GetBytes,
    get_extra_entropy: Option<GetBytes>,
    get_prediction_resistance: Option<GetBytes>,
    id: c_int,
}

unsafe extern "C" {
    /// The name has the version of `aws-lc-sys`. After an update, compare [`Methods`] with the header.
    #[link_name = "aws_lc_0_48_0_override_entropy_source_method_FOR_TESTING"]
    safe fn override_entropy_source(methods: &'static Methods);
}

pub fn fill(bytes: &mut [u8]) -> Option<()> {
    super::with(|world| bytes.fill_with(|| world.entropy.number() as u8))
}

pub fn replace_that_of_aws_lc() {
    extern "C" fn succeed(_: *mut c_void) -> c_int {
        1
    }
    extern "C" fn ignore(_: *mut c_void) {}
    extern "C" fn get_seed(_: *const c_void, seed: &mut [u8; SEED_BYTES]) -> c_int {
        fill(seed).is_some().into()
    }
    override_entropy_source(&Methods {
        initialize: succeed,
        zeroize_thread: ignore,
        free_thread: ignore,
        get_seed,
        get_extra_entropy: None,
        get_prediction_resistance: None,
        id: 0,
    });
}
