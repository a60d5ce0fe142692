//! Chooses the metadata for a filtered picture that is written to a file. It is that of the original, without what is no longer
//! true, such as the orientation, the size and thumbnails. The rules for EXIF are in [`crate::exif`], those for XMP and IPTC in
//! [`version_metadata`].

use filters::{Raster, Shape};

use super::{EncodeError, check_sample_count};
use crate::decode::Metadata;
use crate::exif::{Exif, patched_for_version};
use crate::version_metadata::{self, XmpRules};

/// What a written file keeps of a picture's metadata.
pub(crate) struct KeptMetadata {
    pub metadata: Metadata,
    /// Whether the rules [`XmpRules::Meta3`] left out more of the XMP than the older ones would. Then the id of the encoder must
    /// say so, because peers must be able to make the same bytes again.
    pub(super) needs_meta_3_id: bool,
}

/// The metadata that a file of this picture keeps. Every writer of a whole picture begins here, so this also checks that the
/// raster has as many samples as its size needs.
pub(crate) fn kept_metadata(
    raster: &Raster,
    metadata: &Metadata,
    xmp_rules: XmpRules,
) -> Result<KeptMetadata, EncodeError> {
    check_sample_count(raster.samples.len(), (raster.width, raster.height), raster.channels.count())?;
    Ok(metadata_for_shape(raster.shape(), metadata, xmp_rules))
}

/// The metadata that a file keeps whose picture has this size and these channels.
pub(super) fn metadata_for_shape(shape: Shape, metadata: &Metadata, xmp_rules: XmpRules) -> KeptMetadata {
    let size = (shape.width, shape.height);
    let exif = metadata.exif.as_deref().and_then(Exif::new);
    let icc = metadata.icc.as_deref().filter(|icc| icc_fits(icc, shape));
    let xmp_by = |rules| version_metadata::xmp_of_version(metadata.xmp.as_deref()?, size, rules);
    let xmp = xmp_by(xmp_rules);
    let needs_meta_3_id = xmp != xmp_by(XmpRules::Meta2);
    let metadata = Metadata {
        exif: exif.map(|exif| patched_for_version(exif, shape.width, shape.height)),
        icc: icc.map(<[u8]>::to_vec),
        xmp,
        iptc: metadata.iptc.as_deref().and_then(version_metadata::iptc_of_version),
    };
    KeptMetadata { metadata, needs_meta_3_id }
}

/// Whether a profile is for the colours of the picture: bytes 16 to 19 of its header (ICC.1:2022 §7.2.6).
fn icc_fits(icc: &[u8], shape: Shape) -> bool {
    let color_space: &[u8] = if shape.channels.colors() == 1 { b"GRAY" } else { b"RGB " };
    icc.get(16..20) == Some(color_space)
}
