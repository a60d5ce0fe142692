//! Shared by the filters that map each colour sample by itself: applies a curve to all colour samples, and keeps alpha.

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
