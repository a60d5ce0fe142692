//! Works out how the server of a typed place is reached: with which certificate, and for a bucket in which region.
//!
//! The certificate that a person confirms becomes a part of the place's credentials, so it counts for that vault alone. The node
//! refuses an unknown certificate with a question. After a yes the request comes again, with the certificate's fingerprint.

use commands_core::arguments::place::confirm;
use remote::Address;
use remote::Place;
use vault_sync::HasVaults as _;

use commands_core::prelude::*;

const ADVICE: &str = "Compare this fingerprint with the one that the server itself shows, for example in the settings of your NAS.\n\
                      If they differ, somebody may be between you and the server, and would get its password.";

#[derive(Debug, Args)]
pub struct CertificateFlag {
    /// Trust the server's certificate for this vault if it has this SHA-256 fingerprint
    #[arg(long, value_name = "HEX", requires = "place")]
    pub fingerprint: Option<String>,
}

/// A request that may name the place of a vault. Its `Command::run` calls [`run`].
pub trait NamesPlace: Command {
    fn named_place(&mut self) -> Option<&mut Place>;

    /// The fingerprint of the certificate that a person has confirmed.
    fn fingerprint(&mut self) -> &mut Option<String>;

    /// Does the command's work with the place as it is.
    fn run_at_place(self, call: Call<'_>) -> impl Future<Output = Result<Self::Reply>> + Send;
}

/// Runs a request, and once more if the object store names another region.
pub async fn run<R: NamesPlace>(mut request: R, call: Call<'_>) -> Result<R::Reply> {
    let fingerprint = request.fingerprint().clone();
    if let Some(place) = request.named_place() {
        if let Some(typed) = &fingerprint {
            confirm(place, typed)?;
        }
        add_what_is_known(call.node, place);
    }

    let mut result = Box::pin(request.clone().run_at_place(call.clone())).await;

    if let Some(Cause::OtherRegion { region: named }) = result.as_ref().err().and_then(Failure::cause)
        && let Some(Place { address: Address::Bucket { region, .. }, .. }) = request.named_place()
    {
        named.clone_into(region);
        result = Box::pin(request.clone().run_at_place(call.clone())).await;
    }

    result.map_err(|failure| with_next_step(failure, request, call.album))
}

/// Takes the region and the certificate from the vault that is at this place already, or from the library around it.
fn add_what_is_known(node: &Handle, place: &mut Place) {
    let libraries = node.vaults().libraries().into_iter().map(|library| library.place);
    let mut known_places = libraries.chain(node.vaults().all().into_iter().map(|vault| vault.place()));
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

fn with_next_step(failure: Failure, mut request: impl NamesPlace, album: Option<AlbumLabel>) -> Failure {
    let Some(Cause::RefusedCertificate { fingerprint }) = failure.cause() else { return failure };

    // This is worded differently, so that nobody is asked to overrule the flag.
    if request.fingerprint().is_some() {
        let why = format!("the server's certificate has another fingerprint: {fingerprint}");
        let hint = "check the address and the fingerprint; somebody may be between you and the server";
        return Failure::new(Code::Denied, why, hint);
    }

    let hint = format!(
        "compare it with the fingerprint that the server itself shows; if they are the same, add --fingerprint {fingerprint}"
    );
    let reason = Some(Box::new(Reason::UnknownCertificate { fingerprint: fingerprint.clone() }));
    if request.named_place().is_none() {
        return Failure { hint, reason, ..failure };
    }

    *request.fingerprint() = Some(fingerprint.clone());
    let text = format!("{}\n{ADVICE}", clean(&failure.message));
    let confirmed = Request::new(request, album);
    let question = Question::new(text, "Trust this certificate for this vault?", confirmed, Otherwise::Fail);
    question.attached_to(Failure { hint, reason, ..failure })
}
