//! What the gallery's editor calls the filters, their words and its looks. All of these names can be typed too.
//!
//! A label is also the key of its translations, so `scripts/lint/texts.js` reads this file. What follows a `|` only explains the
//! label to translators.

/// The name of each filter in a recipe, and its label.
pub const FILTER_LABELS: &[(&str, &str)] = &[
    ("enhance", "Enhance"),
    ("balance", "White balance"),
    ("exposure", "Exposure"),
    ("unfade", "Old print"),
    ("straighten", "Straighten"),
    ("unskew", "Perspective"),
    ("hide", "Hide|a face"),
    ("auto", "Auto"),
    ("brightness", "Brightness"),
    ("lightness", "Brightness"),
    ("contrast", "Contrast"),
    ("curve", "Contrast"),
    ("saturation", "Saturation"),
    ("warmth", "Warmth"),
    ("shadows", "Shadows"),
    ("highlights", "Highlights|light parts"),
    ("levels", "Levels"),
    ("equalize", "Equalize"),
    ("vignette", "Vignette"),
    ("sharpen", "Sharpen"),
    ("blur", "Blur"),
    ("sepia", "Sepia"),
    ("cartoon", "Cartoon"),
    ("pencil", "Pencil"),
    ("edges", "Edges"),
    ("pixelate", "Pixelate"),
    ("crop", "Crop"),
    ("resize", "Resize"),
    ("grayscale", "Black and white"),
    ("invert", "Negative"),
    ("gamma", "Midtones"),
    ("autolevels", "Auto levels"),
    ("clahe", "Local contrast"),
    ("posterize", "Few colours"),
    ("threshold", "Two tones"),
    ("transfer", "Colours of a photo"),
    ("style", "Style of a photo"),
    ("box", "Box blur"),
    ("median", "Remove specks"),
    ("oil", "Oil paint"),
    ("kuwahara", "Flat strokes"),
    ("flip", "Mirror"),
    ("rotate", "Turn"),
    ("background", "Other background"),
];

/// The words that `style` and `background` take, and their labels.
pub const CHOICE_LABELS: &[(&str, &str)] = &[
    ("pastel", "Pastel"),
    ("poster", "Poster"),
    ("ink", "Ink"),
    ("neon", "Neon"),
    ("canvas", "Canvas"),
    ("fresco", "Fresco"),
    ("cells", "Cells"),
    ("velvet", "Velvet"),
    ("watercolor", "Watercolour"),
    ("leaves", "Leaves"),
    ("copper", "Copper"),
    ("woodcut", "Woodcut"),
    ("haze", "Haze"),
    ("jungle", "Jungle"),
    ("frost", "Frost"),
    ("glass", "Glass"),
    ("crayon", "Crayon"),
    ("weave", "Weave"),
    ("sand", "Sand"),
    ("starry", "Starry"),
    ("ember", "Ember"),
    ("patches", "Patches"),
    ("charcoal", "Charcoal"),
    ("dusk", "Dusk"),
    ("wave", "Wave"),
    ("mosaic", "Mosaic"),
    ("white", "White"),
    ("gray", "Grey"),
    ("black", "Black"),
    ("red", "Red"),
    ("orange", "Orange"),
    ("yellow", "Yellow"),
    ("green", "Green"),
    ("blue", "Blue"),
    ("purple", "Purple"),
    ("pink", "Pink"),
];

/// A choice of the filter `look`.
#[derive(Debug, PartialEq, Eq)]
pub struct Look {
    /// What people call it.
    pub label: &'static str,
    /// Its step at full strength.
    pub recipe: &'static str,
}

/// The looks that are built in.
pub const LOOKS: &[Look] = &[
    Look { label: "Vivid", recipe: "look:vivid" },
    Look { label: "Golden", recipe: "look:golden" },
    Look { label: "Soft", recipe: "look:soft" },
    Look { label: "Classic", recipe: "look:classic" },
    Look { label: "Sepia", recipe: "look:sepia" },
];
