//! Shared by the filters that map each colour sample, or each colour, by itself. Alpha is kept.

use crate::planes;
use crate::raster::Channels;
use crate::sample::Sample;

/// Copies `source` to `out`, with `curve` applied to the colour samples.
///
/// For 8-bit pictures `curve` is called only 256 times, to fill a table; for 16-bit ones once for each sample.
#[inline(always)]
pub(crate) fn apply<T: Sample>(channels: Channels, curve: impl Fn(T) -> T, source: &[T], out: &mut [T]) {
    if T::MAX == u32::from(u8::MAX) {
        let mut table = [T::default(); 256];
        for (value, to) in (0..).zip(&mut table) {
            *to = curve(T::clamp(value));
        }
        apply_curve(channels, |sample| table[sample.signed() as usize % 256], source, out);
    } else {
        apply_curve(channels, curve, source, out);
    }
}

/// Copies `source` to `out`, with every colour sample replaced by what `table` has for it.
#[inline(always)]
pub(crate) fn apply_table<T: Sample>(channels: Channels, table: &[u16], source: &[T], out: &mut [T]) {
    let curve = |sample| T::saturate(i64::from(table[Into::<u32>::into(sample) as usize]));
    apply(channels, curve, source, out);
}

#[inline(always)]
fn apply_curve<T: Sample>(channels: Channels, curve: impl Fn(T) -> T, source: &[T], out: &mut [T]) {
    if !channels.has_alpha() {
        for (to, from) in out.iter_mut().zip(source) {
            *to = curve(*from);
        }
        return;
    }
    let (count, alpha) = (channels.count(), channels.colors());
    for (to, from) in out.chunks_exact_mut(count).zip(source.chunks_exact(count)) {
        for (to, from) in to[..alpha].iter_mut().zip(from) {
            *to = curve(*from);
        }
        to[alpha] = from[alpha];
    }
}

/// Copies `source` to `out`, with `map` applied to each pixel's colour. For a gray picture it must leave grays gray.
#[inline(always)]
pub(crate) fn map_colors<T: Sample>(
    channels: Channels,
    map: impl Fn([T; 3]) -> [T; 3],
    source: &[T],
    out: &mut [T],
) {
    match channels {
        Channels::Gray | Channels::GrayAlpha => apply(channels, |luma| map([luma; 3])[0], source, out),
        Channels::Rgb => planes::map(source, out, map),
        Channels::Rgba => planes::map(source, out, |[r, g, b, alpha]| {
            let [r, g, b] = map([r, g, b]);
            [r, g, b, alpha]
        }),
    }
}

/// For each sample up to `max` the factor that takes it onto `curve`, in 16-bit fixed point.
pub(crate) fn gains(max: u32, curve: impl Fn(u32) -> u32) -> Vec<u32> {
    (0..=max).map(|sample| ((curve(sample) << 16) + sample / 2) / sample.max(1)).collect()
}

/// Scales each colour by the [gain](gains) of its largest sample. So it keeps its hue and saturation, and nothing is clipped; a
/// curve for each channel would turn faces gray where it is flat.
#[inline(always)]
pub(crate) fn apply_gains<T: Sample>(channels: Channels, gains: &[u32], source: &[T], out: &mut [T]) {
    // With a known length no index can be out of bounds. Only then does the compiler vectorise the loop.
    let gains = &gains[..=T::MAX as usize];
    let scaled = |[r, g, b]: [T; 3]| {
        let gain = gains[r.signed().max(g.signed()).max(b.signed()) as usize];
        let scale = |sample: T| T::clamp(((sample.signed() as u32 * gain + 32768) >> 16) as i32);
        [scale(r), scale(g), scale(b)]
    };
    map_colors(channels, scaled, source, out);
}

/// The value of a smooth curve for each sample up to `max`. `curve` takes and gives 16 bits, and so does the table.
///
/// The curve is computed only for the 256 tones of an 8-bit picture, and is straight between them. So a costly curve takes little
/// time for 16 bits too.
pub(crate) fn sampled_curve(max: u32, curve: impl Fn(u32) -> u16) -> Vec<u16> {
    let points: Vec<u16> = (0..=255).map(|level| curve(level * 257)).collect();
    if max == 255 {
        return points;
    }

    let between_points = |sample: u32| {
        let (level, past) = (sample as usize / 257, sample % 257);
        let below = u32::from(points[level]);
        let above = u32::from(points[(level + 1).min(255)]);
        ((below * (257 - past) + above * past + 128) / 257) as u16
    };
    (0..=max).map(between_points).collect()
}

/// [`sampled_curve`] with results that go up to `max`.
pub(crate) fn curve_table(max: u32, curve: impl Fn(u32) -> u16) -> Vec<u16> {
    let scaled = |value: u16| ((u32::from(value) * max + 32_767) / 65_535) as u16;
    sampled_curve(max, curve).into_iter().map(scaled).collect()
}

/// [`curve_table`] in which no sample is rounded to pure black or pure white, unless it was that before.
pub(crate) fn unclipped_table(max: u32, curve: impl Fn(u32) -> u32) -> Vec<u16> {
    let mut table = curve_table(max, |sample| curve(sample) as u16);

    for value in &mut table[1..max as usize] {
        *value = (*value).clamp(1, max as u16 - 1);
    }
    table
}

/// Like [`map_colors`], for a `map` that mostly reads tables. That cannot be vectorised, so splitting the channels would only
/// cost time.
#[inline(always)]
pub(crate) fn look_up_colors<T: Sample>(
    channels: Channels,
    map: impl Fn([T; 3]) -> [T; 3],
    source: &[T],
    out: &mut [T],
) {
    // Nearly all photos take this loop, in which the compiler knows the size of a pixel.
    if channels == Channels::Rgb {
        for (to, from) in out.as_chunks_mut::<3>().0.iter_mut().zip(source.as_chunks::<3>().0) {
            *to = map(*from);
        }
        return;
    }

    let count = channels.count();
    let is_gray = count < 3;
    if channels.has_alpha() {
        out.copy_from_slice(source);
    }

    for (to, from) in out.chunks_exact_mut(count).zip(source.chunks_exact(count)) {
        let color = map(if is_gray { [from[0]; 3] } else { [from[0], from[1], from[2]] });
        to[0] = color[0];
        if !is_gray {
            to[1] = color[1];
            to[2] = color[2];
        }
    }
}
