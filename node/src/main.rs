//! The binary `shopnode`. Its code is in the library.

#[global_allocator]
static ALLOCATOR: shopnode::Allocator = shopnode::Allocator;

/// Takes the place of the C library's function, which the font library `skrifa` calls. Linking to that would require
/// glibc 2.35, and RHEL 9 has 2.34. In `f64`, the squares cannot overflow.
#[expect(unsafe_code, reason = "the linker looks for this name")]
#[unsafe(no_mangle)]
extern "C" fn hypotf(x: f32, y: f32) -> f32 {
    (f64::from(x).powi(2) + f64::from(y).powi(2)).sqrt() as f32
}

fn main() -> std::process::ExitCode {
    shopnode::subcommands::main()
}
