//! The binary `calotype`.

use std::process::ExitCode;

/// Bounds the memory of a decoder. In all other processes it does not count.
#[global_allocator]
static ALLOCATOR: platform::process::CountingAllocator = platform::process::CountingAllocator;

fn main() -> ExitCode {
    platform::process::run_main(|| peer::main(node::Periods::USUAL))
}
