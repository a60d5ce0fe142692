//! Measures how long a JPEG takes to decode: with zune-jpeg alone, then with `codec::decode`, which also checks it. `jpeg_speed FILE [TIMES]` prints the
//! fastest time on the wall and the mean processor time of each, in milliseconds, and whether the pixels are the same.

use std::fs;
use std::time::Instant;

use filters::Samples;
use zune_jpeg::JpegDecoder;
use zune_jpeg::zune_core::bytestream::ZCursor;

/// Processor time of this process in milliseconds, from `/proc` (see proc(5)): user and system time, in hundredths of a second.
fn processor_ms() -> f64 {
    let text = fs::read_to_string("/proc/self/stat").expect("Linux has this file");
    let fields: Vec<&str> = text[text.rfind(')').expect("the name") + 2..].split(' ').collect();
    fields[11..13].iter().map(|ticks| ticks.parse::<f64>().expect("a number") * 10.0).sum()
}

fn measure(name: &str, times: u32, decode: impl Fn() -> Vec<u8>) -> Vec<u8> {
    let (mut pixels, mut fastest, before) = (Vec::new(), f64::MAX, processor_ms());
    for _ in 0..times {
        drop(std::mem::take(&mut pixels));
        let start = Instant::now();
        pixels = decode();
        fastest = fastest.min(start.elapsed().as_secs_f64() * 1e3);
    }
    println!("{name}: {fastest:.0} wall, {:.0} processor", (processor_ms() - before) / f64::from(times));
    pixels
}

fn main() {
    let mut arguments = std::env::args().skip(1);
    let file = fs::read(arguments.next().expect("the path of a JPEG")).expect("a file");
    let times = arguments.next().map_or(10, |times| times.parse().expect("a number"));
    let expected =
        measure("zune-jpeg", times, || JpegDecoder::new(ZCursor::new(&file)).decode().expect("a JPEG"));
    let found = measure("codec", times, || {
        match codec::decode(&file, &codec::Limits::default()).expect("a JPEG").raster.samples {
            Samples::U8(samples) => samples,
            Samples::U16(_) => unreachable!("a JPEG has 8 bits"),
        }
    });
    println!("same pixels: {}", found == expected);
}
