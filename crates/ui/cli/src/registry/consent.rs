//! Refuses a request that reveals something (`Command::REVEALS`), unless it carries the consent to just that. The refusal has the
//! question, with the request to send after a yes. The same goes for a selection that may be mistyped.

use node::ProgressSender;
use node::run::{Handle, Node, Snapshot};

use commands_core::admission::{require_yes_to_places, require_yes_to_trash};
use commands_core::command::{Consent, Otherwise, Question, Request, Result};
use commands_core::edits::EditGuard;
use commands_core::entrances::worth_asking::uncovered_by_request;
use commands_core::outsiders::uncovering::require_consent;
use commands_core::reveals::{GivenOriginals, Revealed};
use members_commands::people::add_user::AddUser;
use phones_commands::feeders::{FedAlbum, PhoneWarning};
use publish_commands::album_of_link;
use vaults_commands::credentials::CredentialList;

/// Returns the check that has to hold again when the command plans its edit, since a cut may arrive until then.
pub(super) async fn require_for_uncovering(request: &Request, node: &Handle) -> Result<Option<EditGuard>> {
    if matches!(request.revealed(), Revealed::Nothing) || request.agreed.uncovering == Consent::All {
        return Ok(None);
    }
    let request = request.clone();
    let check = move |node: &Snapshot| require_consent(&request, uncovered_by_request(&request, node));

    node.read_snapshot(check.clone()).await??;
    Ok(Some(Box::new(check)))
}

/// A typo in `--exclude`, or in an excluding word of `--match`, selects just the images that were to be left out.
pub(super) fn require_for_doubts(request: &Request, doubts: &[String]) -> Result<()> {
    let needed = Consent::to(&doubts);
    if doubts.is_empty() || request.bears_mistyped_selection() || request.agreed.selecting.covers(&needed) {
        return Ok(());
    }

    let mut confirmed = request.clone();
    confirmed.agreed.selecting = needed;
    let text = doubts.iter().map(|doubt| format!("{doubt}\n")).collect();
    let question = Question::new(text, "Go on?", confirmed, Otherwise::Stop("nothing was done".to_owned()));
    Err(question.because(&doubts.join("; ")))
}

/// A new member gets the album's history, and with it the credentials of its shared vaults.
pub(super) async fn require_for_credentials(request: &Request, node: &Handle) -> Result<()> {
    let Some(album) = request.album_for_new_members() else { return Ok(()) };
    let name = request.get::<AddUser>().map(|grant| grant.user.clone());
    let find = move |node: &mut Node| CredentialList::for_newcomer(node, album.as_deref(), name.as_deref());
    let Some(list) = node.with(find).await? else { return Ok(()) };

    let needed = Consent::to(&list.shared);
    if request.agreed.credentials.covers(&needed) {
        return Ok(());
    }

    let mut confirmed = request.clone();
    confirmed.agreed.credentials = needed;
    let otherwise = Otherwise::Stop("nobody was let in".to_owned());
    Err(Question::about(list, "Let them in?", confirmed, otherwise).into())
}

/// Members get an album's originals, and so does a link that grants them. A curator also gets those in the trash.
pub(super) async fn require_for_originals(
    request: &Request,
    node: &Handle,
    progress_sender: &ProgressSender,
) -> Result<()> {
    if let Some(album) = request.album_for_new_members() {
        require_yes_to_places(node, album, progress_sender).await?;
    }

    match request.given_originals() {
        Some(GivenOriginals::ByNewLink(album)) => require_yes_to_places(node, album, progress_sender).await,
        Some(GivenOriginals::ByLink(id)) => match album_of_link(node, &id).await {
            Ok(album) => require_yes_to_places(node, Some(album.into()), progress_sender).await,
            // The command itself reports a wrong id.
            Err(_) => Ok(()),
        },
        Some(GivenOriginals::InTrash(album)) => require_yes_to_trash(node, album).await,
        None => Ok(()),
    }
}

/// Whoever sees an album also sees all that its phones send later. Returns the album for whose phones the user has agreed.
pub(super) async fn require_for_sharing(request: &Request, node: &Handle) -> Result<Option<FedAlbum>> {
    let Some(warning) = PhoneWarning::by(request, node).await else { return Ok(None) };
    let Some(text) = warning.text else { return Ok(warning.sharing) };

    let needed = Consent::to(&(&text, &warning.audience));
    if request.agreed.sharing.covers(&needed) {
        return Ok(warning.sharing);
    }

    let mut confirmed = request.clone();
    confirmed.agreed.sharing = needed;
    let otherwise = Otherwise::Stop("nothing was shared".to_owned());
    Err(Question::new(text, warning.prompt, confirmed, otherwise).into())
}
