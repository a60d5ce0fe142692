//! The macro `filters!`, which `step.rs` calls once with the list of all filters. It writes the code that would otherwise need a
//! line for each filter. For the list `Oil(oil::Oil), + Backdrop(backdrop::Backdrop),` it writes, among others:
//!
//! ```text
//! pub enum Step { Oil(oil::Oil), Backdrop(backdrop::Backdrop) }      a filter with its parameters
//! enum InnerStep { Oil(oil::Oil) }                                   only the filters before the +
//! enum PreparedStep { Oil(oil::Oil, its tables), Backdrop(…) }       with what the filter computes once for a picture
//!
//! pub fn radius(&self) -> u32 {
//!     match self { Self::Oil(filter) => filter.radius(), Self::Backdrop(filter) => filter.radius() }
//! }
//! ```
//!
//! Like `radius`, most methods only pass the call on to the trait `Filter`, and `filter.rs` says what they do. The names in the
//! macro are looked up in `step.rs`, so this file imports nothing.

macro_rules! filters {
    // The entry: makes the enum of the first group, and passes the whole list on to the second rule.
    ($($Name:ident($Filter:ty),)* + $($Outer:ident($OuterFilter:ty),)*) => {
        filters! { all $($Name($Filter),)* $($Outer($OuterFilter),)* }

        /// A filter that can be the inner one of another filter, as in `backdrop:blur:8`.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum InnerStep { $($Name($Filter),)* }

        impl From<InnerStep> for Step {
            fn from(inner: InnerStep) -> Step {
                match inner { $(InnerStep::$Name(filter) => Step::$Name(filter),)* }
            }
        }

        impl Step {
            /// This step as an inner filter. `None` if it cannot be one.
            pub(crate) fn to_inner_filter(self) -> Option<InnerStep> {
                match self {
                    $(Step::$Name(filter) => Some(InnerStep::$Name(filter)),)*
                    _ => None,
                }
            }
        }
    };
    // Makes all that has every filter.
    (all $($Name:ident($Filter:ty),)*) => {
        /// A filter with its parameters, all within their ranges.
        #[allow(missing_docs, reason = "each one's file says what it does")]
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Step { $($Name($Filter),)* }

        pub(crate) const CATALOG: &[FilterInfo] = &[$(<$Filter>::INFO,)*];
        /// For each filter the hashes that [`golden`](crate::golden) tests at each start, and those of a recipe with
        /// several steps.
        pub(crate) const GOLDEN: &[&[Golden]] =
            &[$(if <$Filter>::TESTED_LATE { &[] } else { <$Filter>::GOLDEN },)* crate::golden::CHAIN];
        /// For each filter the hashes that are tested when such a filter is first used.
        pub(crate) const GOLDEN_LATE: &[&[Golden]] =
            &[$(if <$Filter>::TESTED_LATE { <$Filter>::GOLDEN } else { &[] },)*];

        /// The words that the filter of this name takes as its parameter. Empty if it takes numbers.
        pub(crate) fn choices(filter: &str) -> &'static [Choice] {
            $(if filter == <$Filter>::INFO.name {
                return <$Filter>::CHOICES;
            })*
            &[]
        }

        impl Step {
            fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
                $(if parameters.filter == <$Filter>::INFO.name {
                    return <$Filter>::from_parameters(parameters).map(Self::$Name);
                })*
                unreachable!("{} is in the list", parameters.filter)
            }

            fn name(&self) -> &'static str {
                match self { $(Self::$Name(_) => <$Filter>::INFO.name,)* }
            }

            fn parameters_text(&self) -> String {
                match self { $(Self::$Name(filter) => filter.parameters_text(),)* }
            }

            /// Whether its self-test is slow, and so runs only when the filter is first used.
            pub(crate) fn is_tested_late(&self) -> bool {
                match self { $(Self::$Name(_) => <$Filter>::TESTED_LATE,)* }
            }

            /// Whether a small copy of a picture shows what it does.
            pub(crate) fn shows_small(&self) -> bool {
                match self { $(Self::$Name(_) => <$Filter>::SHOWS_SMALL,)* }
            }

            /// The shape of the result for a picture of shape `source`.
            ///
            /// # Errors
            /// [`FilterError::CropOutside`], or [`FilterError::TooLarge`] if the result would be.
            pub fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
                match self { $(Self::$Name(filter) => filter.shape(source),)* }
            }

            /// How far from its own position a result pixel looks, in pixels. 0 for steps on single pixels,
            /// for those that move pixels, and for most that measure the whole picture first.
            pub fn radius(&self) -> u32 {
                match self { $(Self::$Name(filter) => filter.radius(),)* }
            }
        }

        /// A step with its tables, prepared for one picture.
        pub(crate) enum PreparedStep { $($Name($Filter, <$Filter as Filter>::Tables),)* }

        impl PreparedStep {
            pub(crate) fn new(step: &Step, picture: &Picture) -> Self {
                match step { $(Step::$Name(filter) => Self::$Name(*filter, filter.make_tables(picture)),)* }
            }

            pub(crate) fn new_survey(&self, picture: &Picture) -> Option<Survey> {
                match self { $(Self::$Name(filter, _) => filter.new_survey(picture),)* }
            }

            pub(crate) fn complete_tables(&mut self, survey: &Survey) {
                match self { $(Self::$Name(filter, tables) => filter.complete_tables(survey, tables),)* }
            }

            pub(crate) fn update_tables(&mut self, survey: &Survey) -> bool {
                match self { $(Self::$Name(filter, tables) => filter.update_tables(survey, tables),)* }
            }

            pub(crate) fn look(&mut self) -> Option<&mut style::CurrentLook> {
                match self { $(Self::$Name(filter, tables) => filter.look(tables),)* }
            }

            pub(crate) fn source_rows(&self, source: Shape, rows: Range<u32>) -> Range<u32> {
                match self { $(Self::$Name(filter, tables) => filter.source_rows(tables, source, rows),)* }
            }

            /// Makes the result rows `rows`, by the code for this processor's instruction set.
            pub(crate) fn make_band<T: Depth>(&self, source: &View<T>, rows: Range<u32>, memory: &mut Memory<T>, out: &mut [T]) {
                match self { $(Self::$Name(filter, tables) => make_band(filter, tables, source, rows, memory, out),)* }
            }

            /// [`PreparedStep::make_band`], by the code that runs on any processor.
            #[cfg(test)]
            pub(crate) fn make_band_on_any_processor<T: Depth>(
                &self, source: &View<T>, rows: Range<u32>, memory: &mut Memory<T>, out: &mut [T],
            ) {
                match self { $(Self::$Name(filter, tables) => filter.make_band_with_memory(tables, source, rows, memory, out),)* }
            }
        }
    };
}

pub(crate) use filters;
