//! The ids of the encoders.
//!
//! A *version* (a filtered picture in an album) names the encoder that wrote its file, and every peer must get the same bytes
//! from that id. The bytes include the metadata, and the rules for keeping XMP and IPTC have changed three times. So each encoder
//! has four ids ([`EncoderIds`]), and a file gets the oldest one that gives its bytes.

/// The JPEG encoder: jpeg-encoder, quality 92, no chroma subsampling.
pub const ENCODER_JPEG: &str = "jpeg-encoder-0.7.1/q92-444";
/// The lossless WebP encoder: image-webp with its predictor.
pub const ENCODER_WEBP: &str = "image-webp-0.2.4/lossless";
/// The PNG encoder.
pub const ENCODER_PNG: &str = "png-0.18.1/balanced";
/// The PNG encoder for files that leave the album. No peer makes these again to compare them.
pub(crate) const ENCODER_PNG_QUICK: &str = "quick-png";

/// The ids of one encoder.
pub(super) struct EncoderIds {
    /// For files with neither XMP nor IPTC. The earliest releases of calotype kept neither.
    pub plain: &'static str,
    /// For files with XMP, IPTC or both.
    pub meta_2: &'static str,
    /// For files of whose XMP later rules leave out more than those of `meta_2`.
    pub meta_3: &'static str,
    /// For files that lack the boxes around faces which `meta_3` would keep.
    pub meta_4: &'static str,
}

const JPEG_IDS: EncoderIds = EncoderIds {
    plain: ENCODER_JPEG,
    meta_2: "jpeg-encoder-0.7.1/q92-444/meta-2",
    meta_3: "jpeg-encoder-0.7.1/q92-444/meta-3",
    meta_4: "jpeg-encoder-0.7.1/q92-444/meta-4",
};
const WEBP_IDS: EncoderIds = EncoderIds {
    plain: ENCODER_WEBP,
    meta_2: "image-webp-0.2.4/lossless/meta-2",
    meta_3: "image-webp-0.2.4/lossless/meta-3",
    meta_4: "image-webp-0.2.4/lossless/meta-4",
};
const PNG_IDS: EncoderIds = EncoderIds {
    plain: ENCODER_PNG,
    meta_2: "png-0.18.1/balanced/meta-2",
    meta_3: "png-0.18.1/balanced/meta-3",
    meta_4: "png-0.18.1/balanced/meta-4",
};
pub(super) const ENCODER_IDS: [EncoderIds; 3] = [JPEG_IDS, WEBP_IDS, PNG_IDS];

/// The ids of all encoders that can write a version.
pub const ENCODERS: [&str; 12] = [
    ENCODER_JPEG, ENCODER_WEBP, ENCODER_PNG, JPEG_IDS.meta_2, WEBP_IDS.meta_2, PNG_IDS.meta_2,
    JPEG_IDS.meta_3, WEBP_IDS.meta_3, PNG_IDS.meta_3, JPEG_IDS.meta_4, WEBP_IDS.meta_4, PNG_IDS.meta_4,
];

/// The id for a file of this encoder: `plain_id`, or its `meta_2` if the file has XMP or IPTC.
pub(super) fn encoder_id(plain_id: &'static str, has_xmp_or_iptc: bool) -> &'static str {
    let ids = ENCODER_IDS.iter().find(|ids| has_xmp_or_iptc && ids.plain == plain_id);
    ids.map_or(plain_id, |ids| ids.meta_2)
}

/// Turns an encoder's `meta_2` into its `meta_3`. Any other id stays as it is.
pub(super) fn meta_3_id(id: &'static str) -> &'static str {
    ENCODER_IDS.iter().find(|ids| ids.meta_2 == id).map_or(id, |ids| ids.meta_3)
}

/// Turns an encoder's `meta_2` or `meta_3` into its `meta_4`. Any other id stays as it is.
pub(super) fn meta_4_id(id: &'static str) -> &'static str {
    ENCODER_IDS.iter().find(|ids| ids.meta_2 == id || ids.meta_3 == id).map_or(id, |ids| ids.meta_4)
}
