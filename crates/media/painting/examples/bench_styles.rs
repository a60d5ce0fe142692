//! Paints a picture on one thread and prints the processor time that it took. `scripts/bench/bench_styles.sh` calls it.

use std::io::{Read, Write};

use painting::{Sketch, Style, to_network_sample};

/// Processor time that this thread has used, in seconds. The kernel's scheduler counts it.
fn cpu() -> f64 {
    let schedstat = std::fs::read_to_string("/proc/thread-self/schedstat").expect("Linux");
    let nanoseconds = schedstat.split(' ').next().and_then(|first| first.parse::<f64>().ok());
    nanoseconds.expect("a number of nanoseconds") / 1e9
}

fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, style, width, height, rounds] = &arguments[..] else {
        panic!("STYLE WIDTH HEIGHT ROUNDS, and bytes of red, green and blue on standard input")
    };
    let style = Style::named(style).expect("a style");
    let size: [u32; 2] = [width, height].map(|side| side.parse().expect("a number"));
    let mut bytes = Vec::new();
    std::io::stdin().read_to_end(&mut bytes).expect("the picture");
    let pixels = bytes.as_chunks::<3>().0;
    let row = |y: u32| &pixels[(y * size[0]) as usize..][..size[0] as usize];
    let mut result = vec![[0_u16; 3]; pixels.len()];
    // The weights are read once in a process.
    style.painter(size);
    for _ in 0..rounds.parse().expect("a number") {
        let start = cpu();
        let mut sketch = Sketch::new(size);
        for y in 0..size[1] {
            sketch.add_row(y, row(y).iter().map(|color| color.map(|it| u16::from(it) * 257)));
        }
        let look = style.look(&sketch);
        let looked = cpu() - start;
        let mut painter = style.painter(size);
        let mut source = |y: u32, to: &mut [i16]| {
            for (to, from) in to.iter_mut().zip(row(y).as_flattened()) {
                *to = to_network_sample(u16::from(*from) * 257);
            }
        };
        for (y, out) in (0..).zip(result.chunks_exact_mut(size[0] as usize)) {
            painter.paint_row(&look, y, &mut source, out);
        }
        eprintln!("{:.3} seconds, {looked:.3} of them for the look", cpu() - start);
    }
    let byte = |it: &u16| ((u32::from(*it) * 255 + 32_767) / 65_535) as u8;
    let bytes: Vec<u8> = result.as_flattened().iter().map(byte).collect();
    std::io::stdout().write_all(&bytes).expect("an open pipe");
}
