//! The two failures that `add-vault` can resolve: an unknown certificate, and a bucket in another region.
//!
//! A [`Failure`] has only a code and two texts. So, as in `messages::wording`, the code that writes these words stands beside the
//! code that recognises them.

use messages::Failure;
use trust::Fingerprint;

/// Begins the message. A server's own words never stand there, so it cannot imitate this failure.
pub(crate) const NO_SECURE_CONNECTION: &str = "no secure connection to";
/// Ends the message, with the fingerprint behind it. The gallery looks for these words too.
pub(crate) const FINGERPRINT_IS: &str = "; its SHA-256 fingerprint is ";

const BUCKET_IS_IN: &str = "the bucket is in ";

/// The fingerprint of the certificate that a store has refused.
pub fn refused_certificate(failure: &Failure) -> Option<Fingerprint> {
    let rest = failure.message.strip_prefix(NO_SECURE_CONNECTION)?;
    Fingerprint::parse(rest.rsplit_once(FINGERPRINT_IS)?.1)
}

pub(crate) fn other_region_hint(region: &str) -> String {
    format!("{BUCKET_IS_IN}{region}: set AWS_REGION={region}")
}

/// The region that an object store has named in its refusal.
pub fn named_region(failure: &Failure) -> Option<&str> {
    let rest = failure.hint.strip_prefix(BUCKET_IS_IN)?;
    Some(rest.split_once(':')?.0)
}
