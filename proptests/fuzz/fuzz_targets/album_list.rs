//! libFuzzer's door to `hostile::album_list`.
#![no_main]
libfuzzer_sys::fuzz_target!(|data: &[u8]| hostile::album_list::run(data));
