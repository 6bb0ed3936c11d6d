//! The binary `shopnode`. Its code is in the library.

/// The global allocator. A request makes some hundred small allocations, and one thread often frees what another has
/// allocated: commands, answers, records. Mimalloc is designed for this (Leijen et al., "Mimalloc: Free List Sharding
/// in Action"). Huge pages are disabled, because they double the memory of an idle node.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    shopnode::subcommands::main()
}
