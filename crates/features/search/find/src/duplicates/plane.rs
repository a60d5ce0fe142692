//! One channel of a picture, and the arithmetic on it that the second look needs.

use std::ops::Range;

/// Most pixels by which [`Plane::unexplained_by`] chooses its weights.
const FITTED_PIXELS_MAX: usize = 60_000;

/// Width and height, neither 0.
pub(super) type Size = (usize, usize);

#[derive(Clone)]
pub(super) struct Plane {
    pub size: Size,
    /// Row after row.
    pub values: Vec<f32>,
}

impl Plane {
    /// Scales `values` from one size to another through a Gaussian, whose deviation `blur` is in pixels of the result.
    pub(super) fn scaled<T: Copy + Into<f32>>(values: &[T], from: Size, size: Size, blur: f32) -> Plane {
        let across = weights(from.0, size.0, blur);
        let (mut line, mut scaled) = (vec![0.0; from.0], Vec::with_capacity(size.0 * size.1));
        for (rows, weights) in weights(from.1, size.1, blur) {
            line.fill(0.0);
            for (row, weight) in values[rows.start * from.0..].chunks_exact(from.0).zip(weights) {
                line.iter_mut().zip(row).for_each(|(sum, value)| *sum += weight * (*value).into());
            }
            scaled.extend(across.iter().map(|(columns, weights)| dot(&line[columns.clone()], weights)));
        }
        Plane { size, values: scaled }
    }

    pub(super) fn resized(&self, size: Size, blur: f32) -> Plane {
        Plane::scaled(&self.values, self.size, size, blur)
    }

    fn from_fn(size: Size, value: impl Fn(usize, usize) -> f32) -> Plane {
        let mut values = Vec::with_capacity(size.0 * size.1);
        (0..size.1).for_each(|y| values.extend((0..size.0).map(|x| value(x, y))));
        Plane { size, values }
    }

    fn at(&self, x: usize, y: usize) -> f32 {
        self.values[y * self.size.0 + x]
    }

    pub(super) fn map(&self, change: impl Fn(f32) -> f32) -> Plane {
        Plane { size: self.size, values: self.values.iter().map(|value| change(*value)).collect() }
    }

    /// `other` has the same size.
    pub(super) fn minus(&self, other: &Plane) -> Plane {
        let values = self.values.iter().zip(&other.values).map(|(own, other)| own - other).collect();
        Plane { size: self.size, values }
    }

    pub(super) fn turned(self, turn: Turn) -> Plane {
        let size = turn.size(self.size);
        Plane::from_fn(size, |x, y| {
            let (x, y) = turn.source((x, y), size);
            self.at(x, y)
        })
    }

    /// How steeply the values rise to the right, and downwards.
    pub(super) fn slopes(&self) -> [Plane; 2] {
        let (right, bottom) = (self.size.0 - 1, self.size.1 - 1);
        [
            Plane::from_fn(self.size, |x, y| self.at(right.min(x + 1), y) - self.at(x.saturating_sub(1), y)),
            Plane::from_fn(self.size, |x, y| self.at(x, bottom.min(y + 1)) - self.at(x, y.saturating_sub(1))),
        ]
    }

    /// The sum of the squared steps between neighbours in a row.
    pub(super) fn roughness(&self) -> f64 {
        self.values.windows(2).map(|pair| f64::from(pair[0] - pair[1]).powi(2)).sum()
    }

    /// The root of the mean square.
    pub(super) fn strength(&self) -> f32 {
        (dot(&self.values, &self.values) / self.values.len() as f32).sqrt()
    }

    /// The least and the greatest value in each square of this side. Scalers treat the outermost pixels each in its own way, so
    /// these are left out.
    pub(super) fn extremes(&self, side: usize) -> Vec<(f32, f32)> {
        let (width, height) = (self.size.0.saturating_sub(2), self.size.1.saturating_sub(2));
        let across = width.div_ceil(side);
        let mut squares = vec![(f32::MAX, f32::MIN); across * height.div_ceil(side)];
        for (y, row) in self.values.chunks_exact(self.size.0).skip(1).take(height).enumerate() {
            for (square, values) in squares[y / side * across..].iter_mut().zip(row[1..=width].chunks(side)) {
                *square = values.iter().fold(*square, |(low, high), it| (low.min(*it), high.max(*it)));
            }
        }
        squares
    }

    /// What is left after taking off a constant and that mix of `parts` which comes nearest, by least squares.
    pub(super) fn unexplained_by(&self, parts: &[Plane]) -> Plane {
        let (count, length) = (parts.len() + 1, self.values.len());
        let mut equations = vec![vec![0.0; count + 1]; count];
        let mut terms = Vec::new();
        for number in 0..length.min(FITTED_PIXELS_MAX) as u64 {
            // Steps of a large prime do not fall in with the rows.
            let at = (number * 2_654_435_761 % length as u64) as usize;
            terms.clear();
            terms.push(1.0);
            terms.extend(parts.iter().chain([self]).map(|plane| f64::from(plane.values[at])));
            for (equation, factor) in equations.iter_mut().zip(&terms) {
                equation.iter_mut().zip(&terms).for_each(|(sum, term)| *sum += factor * term);
            }
        }
        let weights = solve(equations);
        let mut rest = self.map(|value| value - weights[0]);
        for (part, weight) in parts.iter().zip(&weights[1..]) {
            rest.values.iter_mut().zip(&part.values).for_each(|(rest, value)| *rest -= weight * value);
        }
        rest
    }
}

/// One of the eight ways to turn and mirror a picture: bit 2 transposes it, then bit 0 swaps left and right, and bit 1 top and
/// bottom.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Turn(pub(super) usize);

impl Turn {
    pub(super) fn size(self, (width, height): Size) -> Size {
        if self.0 & 4 == 0 { (width, height) } else { (height, width) }
    }

    /// Whether width and height change places.
    pub fn swaps_sides(self) -> bool {
        self.0 & 4 != 0
    }

    /// Where a box is in the turned picture. It is left, top, width and height, as fractions of the sides.
    pub fn area(self, [x, y, width, height]: [f64; 4]) -> [f64; 4] {
        let [x, y, width, height] =
            if self.swaps_sides() { [y, x, height, width] } else { [x, y, width, height] };
        let x = if self.0 & 1 == 0 { x } else { 1.0 - x - width };
        let y = if self.0 & 2 == 0 { y } else { 1.0 - y - height };
        [x, y, width, height]
    }

    /// Where a pixel of the turned picture, which has `size`, was before.
    fn source(self, (x, y): (usize, usize), size: Size) -> (usize, usize) {
        let x = if self.0 & 1 == 0 { x } else { size.0 - 1 - x };
        self.size((x, if self.0 & 2 == 0 { y } else { size.1 - 1 - y }))
    }
}

pub(super) fn dot(one: &[f32], other: &[f32]) -> f32 {
    one.iter().zip(other).map(|(one, other)| one * other).sum()
}

/// For each pixel of a scaled line, those that it is made of and their weights.
fn weights(from: usize, to: usize, blur: f32) -> Vec<(Range<usize>, Vec<f32>)> {
    let scale = from as f32 / to as f32;
    let deviation = blur * scale.max(1.0);
    let of_pixel = |pixel: usize| {
        let (middle, reach) = ((pixel as f32 + 0.5) * scale, 3.0 * deviation);
        let range = (middle - reach).round() as usize..from.min((middle + reach).round() as usize);
        let bell = range.clone().map(|at| (-0.5 * ((at as f32 + 0.5 - middle) / deviation).powi(2)).exp());
        let sum: f32 = bell.clone().sum();
        (range, bell.map(|weight| weight / sum).collect())
    };
    (0..to).map(of_pixel).collect()
}

/// Solves normal equations by Gauss and Jordan. Each ends with its right side.
fn solve(mut equations: Vec<Vec<f64>>) -> Vec<f32> {
    let count = equations.len();
    for step in 0..count {
        // So a part that is flat, or a mix of the others, gets no weight.
        equations[step][step] += 1.0;
        let pivot: Vec<f64> = equations[step].iter().map(|term| term / equations[step][step]).collect();
        for equation in &mut equations {
            let factor = equation[step];
            equation.iter_mut().zip(&pivot).for_each(|(term, pivot)| *term -= factor * pivot);
        }
        equations[step] = pivot;
    }
    equations.iter().map(|equation| equation[count] as f32).collect()
}
