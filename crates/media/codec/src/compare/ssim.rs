//! SSIM, the structural similarity of two gray pictures (Wang, Bovik, Sheikh and Simoncelli, 2004): a measure of how alike they
//! look, from −1 to 1.
//!
//! A *window* of 11 × 11 pixels slides over both pictures. At each place, the means, variances and covariance within it give one
//! figure; the result is the mean of these figures. Pixels count by a Gaussian weight. That weight is a product of one for the
//! column and one for the row, so the sums are made in two steps: along each row, then down eleven such rows.
//!
//! Sums are added up in a fixed order, so that the result is the same on every machine.

/// Side of the window of SSIM, in pixels. Smaller pictures have no SSIM.
pub(crate) const SSIM_WINDOW: u32 = 11;

/// The Gaussian of σ = 1.5 at −5 to 5, divided by its sum; the window is its product with itself (Wang et al. 2004, §III-B).
/// Written out, since `exp` is not the same everywhere.
#[allow(clippy::excessive_precision)]
pub(super) const WEIGHTS: [f64; SSIM_WINDOW as usize] = [
    0.001_028_380_084_479_109_9, 0.007_598_758_135_239_184, 0.036_000_772_128_430_82,
    0.109_360_689_509_700_02, 0.213_005_537_711_253_7, 0.266_011_724_861_794_36, 0.213_005_537_711_253_7,
    0.109_360_689_509_700_02, 0.036_000_772_128_430_82, 0.007_598_758_135_239_184,
    0.001_028_380_084_479_109_9,
];
// The constants that keep SSIM from dividing by 0: C1 = (K1 · L)² and C2 = (K2 · L)², with K1 = 0.01, K2 = 0.03 and L = 255.
pub(super) const C1: f64 = 6.5025;
const C2: f64 = 58.5225;

/// Weighted sums of a, b, a², b² and ab. Each has a value for each position in a row where the whole window fits.
type Sums = [Vec<f64>; 5];

/// The mean SSIM of all windows that fit the picture. Only the sums of eleven rows are kept at a time, whatever the size of the
/// picture.
pub(super) fn ssim(a: &[u8], b: &[u8], width: usize) -> Option<f64> {
    let side = SSIM_WINDOW as usize;
    let windows_across = (width + 1).checked_sub(side).filter(|n| *n > 0)?;
    let windows_down = (a.len() / width + 1).checked_sub(side).filter(|n| *n > 0)?;
    // The sums along each of the last rows. The oldest is overwritten by the next.
    let mut row_sums: Vec<Sums> = (0..side).map(|_| Sums::default()).collect();
    let mut total = 0.0;
    for (y, (row_a, row_b)) in a.chunks_exact(width).zip(b.chunks_exact(width)).enumerate() {
        sum_along_row(row_a, row_b, windows_across, &mut row_sums[y % side]);
        if y + 1 < side {
            continue;
        }
        let window_sums = sum_down_rows(&row_sums, y + 1, windows_across);
        total += sum_of_figures(&window_sums, windows_across);
    }
    Some(total / (windows_across * windows_down) as f64)
}

/// Computes the weighted sums along one row of both pictures.
fn sum_along_row(row_a: &[u8], row_b: &[u8], windows_across: usize, row_sums: &mut Sums) {
    let to_floats = |row: &[u8]| row.iter().map(|sample| f64::from(*sample)).collect::<Vec<_>>();
    let (a, b) = (to_floats(row_a), to_floats(row_b));
    let multiply = |a: &[f64], b: &[f64]| a.iter().zip(b).map(|(a, b)| a * b).collect::<Vec<_>>();
    let (squares_a, squares_b, products) = (multiply(&a, &a), multiply(&b, &b), multiply(&a, &b));
    for (sums, values) in row_sums.iter_mut().zip([&a, &b, &squares_a, &squares_b, &products]) {
        sums.clear();
        sums.resize(windows_across, 0.0);
        for (k, weight) in WEIGHTS.iter().enumerate() {
            sums.iter_mut().zip(&values[k..]).for_each(|(sum, value)| *sum += weight * value);
        }
    }
}

/// Computes the weighted sums of a row of windows, from the sums along their eleven rows. `row_sums` is a ring, in which the
/// uppermost row has the index `top`, modulo its length.
fn sum_down_rows(row_sums: &[Sums], top: usize, windows_across: usize) -> Sums {
    let mut window_sums: Sums = std::array::from_fn(|_| vec![0.0; windows_across]);
    for (k, weight) in WEIGHTS.iter().enumerate() {
        let row = &row_sums[(top + k) % SSIM_WINDOW as usize];
        for (sums, row) in window_sums.iter_mut().zip(row) {
            sums.iter_mut().zip(row).for_each(|(sum, value)| *sum += weight * value);
        }
    }
    window_sums
}

/// Adds up the SSIM of each window in a row of windows. The weights add up to 1, so the weighted sums are means.
fn sum_of_figures(window_sums: &Sums, windows_across: usize) -> f64 {
    let [means_a, means_b, squares_a, squares_b, products] = window_sums;
    let mut row_total = 0.0;
    for x in 0..windows_across {
        let (mean_a, mean_b) = (means_a[x], means_b[x]);
        let (variance_a, variance_b) = (squares_a[x] - mean_a * mean_a, squares_b[x] - mean_b * mean_b);
        let covariance = products[x] - mean_a * mean_b;
        let likeness = (2.0 * mean_a * mean_b + C1) * (2.0 * covariance + C2);
        row_total += likeness / ((mean_a * mean_a + mean_b * mean_b + C1) * (variance_a + variance_b + C2));
    }
    row_total
}
