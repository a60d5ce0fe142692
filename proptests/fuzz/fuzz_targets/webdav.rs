//! The fuzz target `webdav` for libFuzzer.
#![no_main]
libfuzzer_sys::fuzz_target!(|data: &[u8]| hostile::webdav::run(data));
