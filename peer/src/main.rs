//! The binary `calotype`.

use std::process::ExitCode;

/// Bounds the memory of a decoder. In all other processes it does not count.
#[global_allocator]
static ALLOCATOR: platform::process::CountingAllocator = platform::process::CountingAllocator;

fn main() -> ExitCode {
    platform::process::run_main(run)
}

fn run() -> ExitCode {
    // Child processes run this same program to decode foreign pictures, and to run models; see `decoder` and `runner`.
    decoder::child::run(std::env::args_os())
        .or_else(|| siglip::child::run(std::env::args_os()))
        .or_else(|| faces::child::run(std::env::args_os()))
        .unwrap_or_else(peer::doors::main)
}
