//! XMP (ISO 16684-1): `tree` parses it, `read` takes the words from that, and `write` makes a sidecar.

mod read;
mod regions;
mod sphere;
mod tree;
mod write;

pub use read::read_xmp;
pub use sphere::Sphere;
pub(crate) use write::{with_date, with_words, write_for_others};
pub use write::{write_xmp, write_xmp_with_author};

const RDF: &str = "http://www.w3.org/1999/02/22-rdf-syntax-ns#";
const DC: &str = "http://purl.org/dc/elements/1.1/";
const XMP: &str = "http://ns.adobe.com/xap/1.0/";
const EXIF: &str = "http://ns.adobe.com/exif/1.0/";
const TIFF: &str = "http://ns.adobe.com/tiff/1.0/";
const PHOTOSHOP: &str = "http://ns.adobe.com/photoshop/1.0/";
const IPTC: &str = "http://iptc.org/std/Iptc4xmpExt/2008-02-29/";
const MWG: &str = "http://www.metadataworkinggroup.com/schemas/regions/";
const CALOTYPE: &str = "urn:calotype:xmp:1/";
