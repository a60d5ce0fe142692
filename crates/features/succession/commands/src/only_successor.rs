//! Refuses `continue-album` if the user may have typed it on another computer. `engine::Engine::check_only_successor` decides.

use commands_core::common::holders::device_name;
use commands_core::prelude::*;
use crdt::id::PublicKey;
use engine::{OwnComputers, SecondSuccessor};
use node::albums::{Gap, Inventory};

/// How long the central server may take to connect, and again to answer.
const CENTRAL_WAIT: Duration = Duration::from_secs(3);

/// Has the central server list the user's albums, among which may be a successor. Returns the user's computers that it knows;
/// none if it cannot be reached.
pub(crate) async fn ask_central(node: &Handle) -> Result<BTreeSet<PublicKey>> {
    let Some(user) = node.with(|node| node.user()).await? else { return Ok(BTreeSet::new()) };
    let Ok(client) = central::wait_for_client(node, CENTRAL_WAIT).await else {
        return Ok(BTreeSet::new());
    };

    let ask = async { tokio::try_join!(central::fetch_listed_albums(&client, &user), client.devices()) };
    let Ok(Ok(((albums, _), listed))) = tokio::time::timeout(CENTRAL_WAIT, ask).await else {
        return Ok(BTreeSet::new());
    };

    node.with(move |node| node.central.note_listed_albums(albums)).await?;
    Ok(listed.devices.iter().map(|entry| entry.cert.device).collect())
}

/// `begun` is the unfinished successor on this computer, and `at_central` the result of [`ask_central`].
pub(crate) fn require(
    node: &Snapshot,
    old: &Album,
    begun: Option<AlbumId>,
    at_central: BTreeSet<PublicKey>,
) -> Result<()> {
    let certificates = node.known_devices.values().map(|known| &known.certificate);
    let known = certificates.filter(|it| Some(it.user()) == node.user()).map(|it| it.device).collect();

    let namesakes = Inventory::of(node).gaps().into_iter().filter_map(|gap| match gap {
        Gap::Awaited { album, name } | Gap::NotEntered { album, name } => {
            (name? == old.name()).then_some(album)
        }
        _ => None,
    });
    let namesakes: Vec<AlbumId> = namesakes.collect();

    let offers = old.offers().into_iter().chain(node.engine.proved_successors(old.id()));
    let successors = offers.map(|offer| offer.next).chain(namesakes.iter().copied());
    let given_up = successors.filter(|album| node::albums::has_quit(node, album)).collect();

    let others = OwnComputers { known, at_central, namesakes, given_up };
    node.engine.check_only_successor(old, begun, &others).map_err(|second| explain(node, old, second))
}

fn explain(node: &Snapshot, old: &Album, second: SecondSuccessor) -> Failure {
    let name = old.name();
    let (message, hint) = match second {
        SecondSuccessor::Exists(album) => {
            let id = human::short_id(&album.hex());
            (
                format!("you have an album {name} on another computer, and that has not arrived here"),
                format!(
                    "switch on a computer that has it, and type \0/sync; if it is permanently gone: \0/quitAlbum {id}"
                ),
            )
        }
        SecondSuccessor::Unknown(device) => {
            let (computer, id) = (device_name(node, &device), human::short_id(&device.hex()));
            (
                format!(
                    "you may have continued {name} on another computer, {computer}, which cannot be asked now"
                ),
                format!(
                    "switch that on, or its central server, and try again; if it is lost: \0/revokeDevice {id}"
                ),
            )
        }
    };
    Failure::new(Code::Unreachable, message, hint)
}
