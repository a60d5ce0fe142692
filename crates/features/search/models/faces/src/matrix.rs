//! The product of two matrices, which takes most of the time of both networks and of grouping.

use rten_gemm::{GemmExecutor, GemmInputA, GemmInputB, GemmOptions, PackedBMatrix};
use rten_tensor::Matrix;

use crate::face::{Floats, Vector};

/// Rows of numbers, in the order in which the kernel reads them.
pub(crate) struct PackedRows(PackedBMatrix<f32>);

impl PackedRows {
    pub(crate) fn new(rows: &[f32], row_length: usize) -> PackedRows {
        let rows = Matrix::from_data([rows.len() / row_length, row_length], rows);
        PackedRows(<GemmExecutor>::new().prepack_b(rows.transposed()))
    }

    /// Writes for each row of `others` its dot products with all of these.
    pub(crate) fn multiply(&self, others: &[f32], products: &mut [f32]) {
        let own = GemmInputB::Packed(&self.0);
        let others = Matrix::from_data([others.len() / own.rows(), own.rows()], others);
        <GemmExecutor>::new()
            .gemm(products, GemmInputA::Unpacked(others), own, GemmOptions::default())
            .expect("the shapes fit");
    }
}

/// Shows `visit` each pair of a face and a mean whose cosine is at least `cosine_min`: the place of either, and that cosine.
pub(crate) fn for_each_match(
    faces: &[Floats],
    means: &[Floats],
    cosine_min: f32,
    mut visit: impl FnMut(usize, usize, f32),
) {
    /// The cosines of so many faces and means stay in the processor's cache.
    const BLOCK: usize = 256;
    let mut cosines = Vec::new();
    for (first_face, faces) in (0..).step_by(BLOCK).zip(faces.chunks(BLOCK)) {
        let packed = PackedRows::new(faces.as_flattened(), Vector::LENGTH);
        for (first_mean, means) in (0..).step_by(BLOCK).zip(means.chunks(BLOCK)) {
            cosines.resize(faces.len() * means.len(), 0.0);
            packed.multiply(means.as_flattened(), &mut cosines);
            // Nearly all rows have no match, and unlike `any` a fold is vectorised.
            let has_match = |row: &[f32]| row.iter().fold(false, |has, cosine| has | (*cosine >= cosine_min));
            for (mean, row) in
                (first_mean..).zip(cosines.chunks(faces.len())).filter(|(_, row)| has_match(row))
            {
                let matches = (first_face..).zip(row).filter(|(_, cosine)| **cosine >= cosine_min);
                matches.for_each(|(face, cosine)| visit(face, mean, *cosine));
            }
        }
    }
}
