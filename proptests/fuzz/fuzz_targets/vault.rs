//! The fuzz target `vault` for libFuzzer.
#![no_main]
libfuzzer_sys::fuzz_target!(|data: &[u8]| hostile::vault::run(data));
