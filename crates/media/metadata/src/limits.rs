//! How much of foreign metadata is read.

/// Largest XMP, in bytes. Lightroom's masks and Photoshop's list of ancestors make some megabytes.
pub const XMP_BYTES_MAX: usize = 8 << 20;
/// Largest JSON of Google's export, in bytes. Those of photos have less than a kilobyte, with comments some more.
pub const JSON_BYTES_MAX: usize = 256 << 10;
/// Largest list of Apple's export, in bytes. A row has about 150.
pub const CSV_BYTES_MAX: usize = 32 << 20;
/// Most rows of such a list.
pub(crate) const CSV_ROWS_MAX: usize = 200_000;
/// Most bytes that are read of a text in EXIF: all that a JPEG has room for.
pub(crate) const FIELD_BYTES_MAX: usize = 64 << 10;
/// Deepest nesting of XML.
pub const XML_DEPTH_MAX: usize = 64;
/// Most elements and attributes in the properties that are read, and most keywords of IPTC.
pub const VALUES_MAX: usize = 20_000;
/// Most namespaces that are declared around one element.
pub(crate) const NAMESPACES_MAX: usize = 256;
