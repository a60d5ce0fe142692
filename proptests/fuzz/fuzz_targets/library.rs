//! The fuzz target `library` for libFuzzer.
#![no_main]
libfuzzer_sys::fuzz_target!(|data: &[u8]| hostile::library::run(data));
