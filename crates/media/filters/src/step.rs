//! The list of all filters, and [`Step`]: one filter of a recipe with its parameters, such as `oil:4`.
//!
//! Each filter is a type in a file of its own that implements [`Filter`]. The macro `filters!` (`step_macro.rs`) takes the
//! list of these types, and defines these items here:
//!
//! | item | what it is |
//! |---|---|
//! | [`Step`] | an enum with a variant for each filter, such as `Oil(oil::Oil)` |
//! | [`InnerStep`] | the filters that `backdrop` can hold. It is a `Step` itself, and so cannot hold one |
//! | [`PreparedStep`] | the same as `Step`, with the filter's *tables*: what it computes once for a picture |
//! | [`CATALOG`] | the names and help texts |
//! | [`GOLDEN`], [`GOLDEN_LATE`] | the expected hashes for the self-test of the filters |
//!
//! After the list come the reading and writing of a step's text.

use std::fmt;

use crate::filter::*;
use crate::step_macro::filters;

// `/filters` shows them in this order, after the everyday ones of `catalog.rs`. Those before the + can be the inner filter of
// `backdrop`, as in `backdrop:blur:8`.
filters! {
    Grayscale(grayscale::Grayscale),
    Sepia(sepia::Sepia),
    Invert(invert::Invert),
    Brightness(brightness::Brightness),
    Contrast(contrast::Contrast),
    Saturation(saturation::Saturation),
    Warmth(warmth::Warmth),
    Shadows(shadows::Shadows),
    Highlights(highlights::Highlights),
    Auto(auto::Auto),
    Gamma(gamma::Gamma),
    Levels(levels::Levels),
    AutoLevels(autolevels::AutoLevels),
    Equalize(equalize::Equalize),
    Clahe(clahe::Clahe),
    Posterize(posterize::Posterize),
    Threshold(threshold::Threshold),
    Vignette(vignette::Vignette),
    Transfer(transfer::Palette),
    Style(style::Style),
    Blur(blur::Blur),
    Box(box_mean::BoxMean),
    Median(median::Median),
    Sharpen(sharpen::Sharpen),
    Oil(oil::Oil),
    Kuwahara(kuwahara::Kuwahara),
    Cartoon(cartoon::Cartoon),
    Pencil(pencil::Pencil),
    Edges(edges::Edges),
    Pixelate(pixelate::Pixelate),
    Flip(flip::Flip),
    Rotate(rotate::Rotate),
    Crop(crop::Crop),
    Resize(resize::Fit),
    Enhance(enhance::Enhance),
    Balance(balance::Balance),
    Exposure(exposure::Exposure),
    Unfade(unfade::Unfade),
    Look(look::Look),
    Curve(curve::Curve),
    Lightness(lightness::Lightness),
    +
    Straighten(straighten::Straighten),
    Unskew(unskew::Unskew),
    Hide(hide::Hide),
    Backdrop(backdrop::Backdrop),
    Background(background::Background),
}

for_several_instruction_sets! {
    /// Makes some rows of one filter's result, for `PreparedStep::make_band`. Each filter is compiled as a function of its own,
    /// because one function with all of them took the compiler minutes.
    #[inline(never)]
    fn make_band<F: Filter, T: Depth>(
        filter: &F,
        tables: &F::Tables,
        source: &View<T>,
        rows: Range<u32>,
        memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        filter.make_band_with_memory(tables, source, rows, memory, out);
    }
}

impl Step {
    /// Whether it moves pixels or changes the size of the picture.
    pub fn is_geometry(&self) -> bool {
        matches!(
            self,
            Step::Flip(_)
                | Step::Rotate(_)
                | Step::Crop(_)
                | Step::Resize(_)
                | Step::Straighten(_)
                | Step::Unskew(_)
        )
    }

    /// Reads `name[:p1[,p2…]]`. Spaces around the parts and the case of letters do not matter.
    pub(crate) fn parse(text: &str) -> Result<Step, RecipeError> {
        let (name, texts) = match text.split_once(':') {
            Some((name, rest)) => (name.trim(), rest.split(',').map(str::trim).collect()),
            None => (text.trim(), Vec::new()),
        };
        let lower = name.to_ascii_lowercase();
        let info = CATALOG.iter().find(|info| info.name == lower);
        let filter = info.ok_or_else(|| RecipeError::UnknownFilter {
            name: name.to_owned(),
            suggestion: nearest(&lower, CATALOG.iter().map(|info| info.name)),
        })?;
        Step::from_parameters(&Parameters { filter: filter.name, texts })
    }
}

/// The canonical text, for example `oil:4`.
impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())?;
        match &self.parameters_text()[..] {
            "" => Ok(()),
            parameters => write!(f, ":{parameters}"),
        }
    }
}

/// The known name to suggest for a misspelt `name`: of the similar ones, that which takes the fewest edits. A known name is
/// similar if at most a third of its letters need an edit, or if `name` has at least three letters and is its beginning.
pub(crate) fn nearest(name: &str, known: impl Iterator<Item = &'static str>) -> Option<&'static str> {
    let is_prefix_of = |known: &str| name.len() >= 3 && known.starts_with(name);
    let candidates = known.map(|known| (strsim::osa_distance(name, known), known));
    let similar = candidates.filter(|(distance, known)| distance * 3 <= known.len() || is_prefix_of(known));
    similar.min_by_key(|(distance, _)| *distance).map(|(_, known)| known)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_of_a_filter_is_in_the_list() {
        let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("src/filter");
        let mut found = 0;
        for file in std::fs::read_dir(folder).unwrap() {
            let path = file.unwrap().path();
            let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
            if std::fs::read_to_string(&path).unwrap().contains("\nimpl Filter for") {
                let listed = include_str!("step.rs").contains(&format!("({name}::"));
                assert!(listed, "{name} is a filter and not in the list of step.rs");
                found += 1;
            }
        }
        assert_eq!(found, CATALOG.len());
    }

    #[test]
    fn the_catalogs_examples_are_steps_in_canonical_text() {
        for info in CATALOG {
            assert!(info.example.starts_with(info.name));
            if info.name == "transfer" {
                // Its example names a picture, which only a draft can do.
                continue;
            }
            let step = Step::parse(info.example).expect(info.example);
            assert_eq!(step.to_string(), info.example);
        }
    }

    #[test]
    fn near_names_are_suggested_and_far_ones_are_not() {
        let nearest = |name| nearest(name, CATALOG.iter().map(|info| info.name));
        assert_eq!(nearest("greyscale"), Some("grayscale"));
        assert_eq!(nearest("blurr"), Some("blur"));
        assert_eq!(nearest("sharp"), Some("sharpen"));
        assert_eq!(nearest("sepai"), Some("sepia"));
        assert_eq!(nearest("equalise"), Some("equalize"));
        assert_eq!(nearest("bright"), Some("brightness"));
        assert_eq!(nearest("watercolor"), None);
        assert_eq!(nearest(""), None);
    }
}
