//! Works out how the server of a typed place is reached: with which certificate, and for a bucket in which region.
//!
//! The certificate that a person confirms becomes a part of the place's credentials, so it counts for that vault alone. The node
//! only refuses an unknown certificate. The terminal or the gallery then asks the person, and sends the request again.

use node::vaults::Place;
use remote::{Address, Fingerprint};

use crate::prelude::*;

#[derive(Default, Args, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CertificateFlag {
    /// Trust the server's certificate for this vault if it has this SHA-256 fingerprint
    #[arg(long, value_name = "HEX", requires = "place")]
    #[serde(skip_serializing_if = "Option::is_none")]
    fingerprint: Option<String>,
}

/// A request that may name the place of a vault.
pub(crate) trait NamesPlace: Command + Clone + Sync {
    fn named_place(&mut self) -> Option<&mut Place>;
}

/// Has a place trust the certificate whose fingerprint a person has given.
pub(crate) fn confirm(place: &mut Place, typed: &str) -> Result<()> {
    if !place.address.server_key().is_some_and(|server| server.starts_with("https:")) {
        let why = "only a server with https:// has a certificate";
        return Err(Failure::new(Code::Usage, why, "check the address, or leave out --fingerprint"));
    }

    let fingerprint = Fingerprint::parse(typed).ok_or_else(|| {
        let hint = "copy all 64 digits, with or without the colons";
        Failure::new(Code::Usage, "that is no SHA-256 fingerprint", hint)
    })?;
    place.credentials = place.credentials.with_certificate(Some(fingerprint));
    Ok(())
}

/// Runs a request, and once more if the object store names another region.
pub(crate) async fn run(
    mut request: impl NamesPlace,
    flag: CertificateFlag,
    node: &Handle,
    progress_sender: &ProgressSender,
) -> Result<Reply> {
    if let Some(place) = request.named_place() {
        if let Some(typed) = &flag.fingerprint {
            confirm(place, typed)?;
        }
        add_what_is_known(node, place);
    }

    let mut result = Box::pin(request.clone().run(node, progress_sender)).await;

    if let Some(Cause::OtherRegion { region: named }) = result.as_ref().err().and_then(Failure::cause)
        && let Some(Place { address: Address::Bucket { region, .. }, .. }) = request.named_place()
    {
        named.clone_into(region);
        result = Box::pin(request.run(node, progress_sender)).await;
    }

    result.map_err(|failure| with_next_step(failure, &flag))
}

/// Takes the region and the certificate from the vault that is at this place already, or from the library around it.
fn add_what_is_known(node: &Handle, place: &mut Place) {
    let libraries = node.vaults.libraries().into_iter().map(|library| library.place);
    let mut known_places = libraries.chain(node.vaults.all().into_iter().map(|vault| vault.place()));
    let Some(known) = known_places.find(|known| known.address.contains(&place.address)) else { return };

    // The same words must name the same vault again, and not a second one in another region.
    if place.address.has_guessed_region()
        && let Address::Bucket { region, .. } = &mut place.address
        && let Address::Bucket { region: known_region, .. } = &known.address
    {
        region.clone_from(known_region);
    }

    // A curator's word alone must not decide which server gets a secret that was typed here.
    if known.is_chosen && place.credentials.certificate().is_none() {
        place.credentials = place.credentials.with_certificate(known.credentials.certificate());
    }
}

fn with_next_step(failure: Failure, flag: &CertificateFlag) -> Failure {
    let Some(Cause::RefusedCertificate { fingerprint }) = failure.cause() else { return failure };

    // This is worded differently, so that nobody is asked to overrule the flag.
    if flag.fingerprint.is_some() {
        let why = format!("the server's certificate has another fingerprint: {fingerprint}");
        let hint = "check the address and the fingerprint; somebody may be between you and the server";
        return Failure::new(Code::Denied, why, hint);
    }

    let hint = format!(
        "compare it with the fingerprint that the server itself shows; if they are the same, add --fingerprint {fingerprint}"
    );
    Failure { hint, ..failure }
}
