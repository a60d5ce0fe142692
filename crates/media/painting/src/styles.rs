//! The named styles.

/// A named style, with what people read when they choose one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StyleInfo {
    /// The name. It is part of recipes in albums, so it never changes.
    pub name: &'static str,
    /// How pictures in this style look.
    pub looks: &'static str,
}

/// All named styles, in the order in which `styles.bin` has their weights.
pub const STYLES: [StyleInfo; 26] = [
    style("pastel", "soft chalk in orange and light blue"),
    style("poster", "bold black lines, filled with yellow"),
    style("ink", "black ink washed out on pale paper"),
    style("neon", "bright strips of red, blue and white on black"),
    style("canvas", "warm red and yellow on coarse canvas"),
    style("fresco", "broad strokes of many warm colours"),
    style("cells", "violet, with small round cells"),
    style("velvet", "deep blue and glowing yellow on black"),
    style("watercolor", "thin pink, yellow and teal on white paper"),
    style("leaves", "cut-out leaves in dark green and red"),
    style("copper", "brown, as scratched into copper"),
    style("woodcut", "dark cuts in ochre wood"),
    style("haze", "soft lilac and orange, as seen through haze"),
    style("jungle", "lush green, teal and red with dark outlines"),
    style("frost", "pale blue, as if frozen over"),
    style("glass", "small panes of pastel glass with thin dark seams"),
    style("crayon", "crayon strokes in blue, orange and violet"),
    style("weave", "red, orange and blue ribbons, woven"),
    style("sand", "carved in sand-coloured stone"),
    style("starry", "swirling strokes of blue and yellow"),
    style("ember", "glowing red on black"),
    style("patches", "rounded patches of black, pink and light blue"),
    style("charcoal", "charcoal outlines, with violet and red between"),
    style("dusk", "dark and soft, with a pale light"),
    style("wave", "a woodblock print in deep blue and cream"),
    style("mosaic", "short strokes of brown, blue and orange"),
];

const fn style(name: &'static str, looks: &'static str) -> StyleInfo {
    StyleInfo { name, looks }
}
