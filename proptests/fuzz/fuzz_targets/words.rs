//! The fuzz target `words` for libFuzzer.
#![no_main]
libfuzzer_sys::fuzz_target!(|data: &[u8]| hostile::words::run(data));
