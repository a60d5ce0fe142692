//! libFuzzer's door to `hostile::dht`.
#![no_main]
libfuzzer_sys::fuzz_target!(|data: &[u8]| hostile::dht::run(data));
