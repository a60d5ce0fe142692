//! `backdrop:FILTER`: applies another filter, but only to what is behind a person.
//!
//! A network of the crate [`painting`] looks at a small copy of the picture and says how much each part of it belongs
//! to a person. This mask is interpolated linearly to full size. It says for each pixel how much of the original and how
//! much of the filtered picture goes into the result. If there is nobody in the picture, all of it is filtered.
//!
//! There are two passes. The first, the *survey*, makes the small copy (a *sketch*), and with it whatever the inner filter must
//! know of the whole picture. Its results are kept in [`BackdropTables`]. The second pass runs the inner filter on each band of
//! rows, and mixes.

use painting::PersonMask;

use crate::filter::*;
use crate::step::{InnerStep, PreparedStep, Step};

/// Value of the mask for a pixel that belongs wholly to a person.
const MASK_MAX: u32 = 65_535;

/// A filter for the background.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backdrop(InnerStep);

impl Backdrop {
    /// `None` for a step that moves pixels, for another `backdrop`, for `background`, and for `hide`.
    pub fn new(step: Step) -> Option<Backdrop> {
        step.to_inner_filter().filter(|_| !step.is_geometry()).map(Backdrop)
    }
}

/// The inner filter, and where the person is.
pub(crate) struct BackdropTables {
    inner_filter: PreparedStep,
    /// `None` until the survey has seen the picture.
    person: Option<PersonMask>,
}

impl Filter for Backdrop {
    const INFO: FilterInfo = FilterInfo {
        name: "backdrop",
        parameters: "FILTER with its parameters, one that does not move pixels",
        example: "backdrop:blur:8",
        description: "changes only what is behind a person, by another filter",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("backdrop:invert", [0x084c_f7fc_9fe2_09ed, 0xa8bc_3a29_c0d4_67f8, 0x532b_3651_62b2_b432])];
    const TESTED_LATE: bool = true;
    type Tables = Option<Box<BackdropTables>>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        // The parameters of the inner filter were split at their commas too.
        let text = parameters.texts.join(",");
        if text.is_empty() {
            return Err(RecipeError::Arity {
                filter: parameters.filter,
                expects: "another filter",
                found: 0,
            });
        }
        let step = Step::parse(&text)?;
        let wanted = "allowed: backdrop cannot be combined with hide, background, another backdrop, \
            or a filter that moves pixels";
        Backdrop::new(step).ok_or_else(|| parameters.not_a_number("filter", wanted, &text))
    }

    fn parameters_text(&self) -> String {
        Step::from(self.0).to_string()
    }

    /// The result has colours if the picture or what the inner filter makes of it has them.
    fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
        let filtered = Step::from(self.0).shape(source)?;
        Ok(if source.channels.colors() == 3 { source } else { filtered })
    }

    fn radius(&self) -> u32 {
        Step::from(self.0).radius()
    }

    fn make_tables(&self, picture: &Picture) -> Option<Box<BackdropTables>> {
        let inner_filter = PreparedStep::new(&self.0.into(), picture);
        Some(Box::new(BackdropTables { inner_filter, person: None }))
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        let inner_survey = PreparedStep::new(&self.0.into(), picture).new_survey(picture);
        let sketch = PersonMask::new_sketch([picture.source.width, picture.source.height]);
        Some(Survey::Backdrop(Box::new(inner_survey), sketch))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut Option<Box<BackdropTables>>) {
        if let (Survey::Backdrop(inner_survey, sketch), Some(tables)) = (survey, tables) {
            if let Some(inner_survey) = &**inner_survey {
                tables.inner_filter.complete_tables(inner_survey);
            }
            tables.person = Some(PersonMask::find(sketch));
        }
    }

    /// For the next frame of a clip. Always reports a change, because the person may have moved.
    fn update_tables(&self, survey: &Survey, tables: &mut Option<Box<BackdropTables>>) -> bool {
        if let (Survey::Backdrop(inner_survey, sketch), Some(tables)) = (survey, tables) {
            if let Some(inner_survey) = &**inner_survey {
                tables.inner_filter.update_tables(inner_survey);
            }
            tables.person = Some(PersonMask::find(sketch));
        }
        true
    }

    fn look<'a>(&self, tables: &'a mut Self::Tables) -> Option<&'a mut super::style::CurrentLook> {
        tables.as_mut()?.inner_filter.look()
    }

    fn source_rows(
        &self,
        tables: &Option<Box<BackdropTables>>,
        source: Shape,
        rows: Range<u32>,
    ) -> Range<u32> {
        match tables {
            Some(tables) => {
                let needed_rows = tables.inner_filter.source_rows(source, rows.clone());
                needed_rows.start.min(rows.start)..needed_rows.end.max(rows.end)
            }
            None => rows,
        }
    }

    fn make_band_with_memory<T: Depth>(
        &self,
        tables: &Option<Box<BackdropTables>>,
        source: &View<T>,
        rows: Range<u32>,
        memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        // The survey comes first, so there always is a mask.
        let Some(BackdropTables { inner_filter, person: Some(person) }) = tables.as_deref() else {
            return;
        };
        let Shape { width, channels, .. } = source.shape;
        let filtered_channels =
            Step::from(self.0).shape(source.shape).map_or(channels, |filtered| filtered.channels);
        let mut filtered = vec![T::default(); rows.len() * width as usize * filtered_channels.count()];
        inner_filter.make_band(source, rows.clone(), memory, &mut filtered);
        let samples_per_result_pixel = out.len() / rows.len() / width as usize;
        let original_pixels = source.rows(rows.clone()).chunks_exact(channels.count());
        let filtered_pixels = filtered.chunks_exact(filtered_channels.count());
        let mask = rows.flat_map(|y| person.row(y));
        let pixels = original_pixels.zip(filtered_pixels).zip(mask);
        for (out, ((original, filtered), mask)) in out.chunks_exact_mut(samples_per_result_pixel).zip(pixels)
        {
            let original = Pixel { channels, samples: original };
            mix(original, Pixel { channels: filtered_channels, samples: filtered }, mask, out);
        }
    }
}

/// The samples of a pixel, and the channels that they belong to.
#[derive(Clone, Copy)]
struct Pixel<'a, T> {
    channels: Channels,
    samples: &'a [T],
}

/// Mixes the original pixel with the filtered one. The original's share is `mask` of [`MASK_MAX`]. One of the two may be
/// gray.
fn mix<T: Sample>(original: Pixel<T>, filtered: Pixel<T>, mask: u32, out: &mut [T]) {
    let colors = out.len() - usize::from(original.channels.has_alpha());
    for (i, out) in out.iter_mut().enumerate() {
        let [original, filtered] = [original, filtered].map(|Pixel { channels, samples }| {
            // A gray pixel has one sample for all colours. After the colours comes alpha.
            let channel = if i < colors { i.min(channels.colors() - 1) } else { channels.colors() };
            Into::<u64>::into(samples[channel])
        });
        let sum = u64::from(mask) * original + u64::from(MASK_MAX - mask) * filtered;
        *out = T::saturate(((sum + u64::from(MASK_MAX / 2)) / u64::from(MASK_MAX)) as i64);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn its_text_has_the_inner_filter() {
        for text in ["backdrop:blur:8", "backdrop:sharpen:1,2", "backdrop:style:starry", "backdrop:grayscale"]
        {
            assert_eq!(Step::parse(text).unwrap().to_string(), text);
        }
        let wrong = |text| Step::parse(text).unwrap_err().to_string();
        assert_eq!(wrong("backdrop"), "backdrop takes another filter, not 0 of them");
        assert_eq!(wrong("backdrop:blur:x"), "blur: sigma \"x\" is not a number like 2 or 0.5");
        assert_eq!(
            wrong("backdrop:crop:1,2,3,4"),
            "backdrop: filter \"crop:1,2,3,4\" is not allowed: backdrop cannot be combined with hide, \
             background, another backdrop, or a filter that moves pixels"
        );
        assert!(Step::parse("backdrop:backdrop:sepia").is_err());
    }

    #[test]
    fn colours_are_mixed_with_gray() {
        let mut out = [0; 4];
        let gray = Pixel { channels: Channels::GrayAlpha, samples: &[100_u8, 250] };
        let colours = Pixel { channels: Channels::Rgba, samples: &[0, 100, 200, 50] };
        mix(gray, colours, MASK_MAX / 2 + 1, &mut out);
        assert_eq!(out, [50, 100, 150, 150]);
        mix(colours, gray, MASK_MAX, &mut out);
        assert_eq!(out, [0, 100, 200, 50]);
        // A person stays in colour before a gray background.
        let shape = Shape { width: 5, height: 4, channels: Channels::Rgb };
        assert_eq!(Step::parse("backdrop:grayscale").unwrap().shape(shape), Ok(shape));
    }
}
