//! The fuzz target `proofs` for libFuzzer.
#![no_main]
libfuzzer_sys::fuzz_target!(|data: &[u8]| hostile::proofs::run(data));
