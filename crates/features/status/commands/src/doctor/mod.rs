//! `doctor`: finds out why this node does not connect with other members. It collects observations in a [`Facts`];
//! `node::health::diagnose` draws the conclusions.
//!
//! It takes ten seconds at most, in three steps:
//! 1. It reads this node's state (`own_node.rs`). Then it asks the central, the server through which members find each other
//!    (`at_central.rs`), asks the internet, and tries this machine's own addresses, all at once (`CENTRAL_WAIT`).
//! 2. It tries the addresses of the members (`members.rs`, `MEMBERS_WAIT`).
//! 3. It looks at missing albums: the user has entered them, but they have not arrived (`missing.rs`, `NAMES_WAIT`).
//!
//! Effects of `doctor`: none.

mod at_central;
mod members;
mod missing;
mod own_node;
mod photos;
mod versions;

use messages::Progress;
use node::discovery::internet::dht_silence::SilenceCause;
use node::health::diagnose::{
    AccountState, CentralCheck, Diagnosis, Facts, FilmCheck, Finding, InternetCheck, PassedCheck, diagnose,
};
use node::invitations::locate;
use tokio::time::{Instant, timeout_at};

use self::at_central::{CentralFindings, ask_central};
use self::members::{MemberRoute, member_routes, note_results, possible_senders, try_members};
use self::missing::{learn_names, missing_albums, missing_by_name, wait_for_albums};
use self::own_node::{OwnNode, ask_internet, check_guests, first_facts, try_own_addresses};
use crate::health::safety::safety_of;
use crate::health::{JobStatus, jobs, people};
use commands_core::prelude::*;

/// Time limit for asking the central and the internet, and for trying this node's own addresses.
const CENTRAL_WAIT: Duration = Duration::from_millis(4_000);
/// Time limit for trying the members' addresses after that. A handshake may take 5 s.
const MEMBERS_WAIT: Duration = Duration::from_millis(5_300);
/// How long to wait for the names of missing albums.
const NAMES_WAIT: Duration = Duration::from_millis(500);
/// Time between two looks at the node while waiting.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Diagnose connection problems and other problems
///
/// Checks your account, the disk, the network, the central server and the clock, and tries once to connect to each member.
/// It also lists lost photos, and any vaults, links, phones and folders that need attention, for the whole household.
///
/// Each problem is shown with its cause and with what you can do about it. The command takes at most 10 seconds. The exit
/// code is 0 if nothing is wrong, and 7 otherwise.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype doctor
  calotype doctor --json | jq -r '.findings[].next'
  /doctor")]
pub struct Doctor {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct DoctorReport(pub Diagnosis);

impl Typed for Doctor {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Doctor {
    const NAME: &str = "doctor";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoctorReport;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let report_step = |doing: &str, steps_done| {
            let _ = call.progress.try_send(Progress::new(doing, steps_done, 3, "steps"));
        };
        let handle = call.node.clone();
        let household = platform::tasks::spawn(async move { people::reports(&handle).await });

        let central_deadline = Instant::now() + CENTRAL_WAIT;
        let members_deadline = central_deadline + MEMBERS_WAIT;
        report_step("asking the central server", 0);
        people::wait_for_links(call.node).await?;
        let (mut facts, own_node) = call.node.with(|node| (first_facts(node), OwnNode::read(node))).await?;
        // Without an account, it also listens for centrals in the local network. That takes as long as all the rest together,
        // and has a time limit of its own.
        let listening = matches!(facts.account, AccountState::NoAccount)
            .then(|| platform::tasks::spawn(locate::find_local_centrals(call.node.clone())));
        let CentralFindings { central, copy_addresses, peers, announced } =
            check_surroundings(call.node, &own_node, &mut facts, central_deadline).await;
        (facts.central, facts.copy_addresses) = (central, copy_addresses);

        report_step("connecting to the members", 1);
        // A route is a member with the addresses of their devices.
        let find_routes = call.node.with(move |node| {
            for (album, peers) in peers {
                central::learn_members(node, album, peers);
            }
            let missing = missing_albums(node);
            let mut routes = member_routes(node);
            routes.extend(missing.iter().flat_map(|album| possible_senders(node, *album)));
            (routes, missing)
        });
        let (mut routes, mut missing) = find_routes.await?;
        let failed_tries = try_members(&own_node, &routes, members_deadline).await;

        report_step("looking at the answers", 2);
        if !missing.is_empty() {
            missing = wait_for_albums(call.node, &own_node, members_deadline).await?;
            learn_names(call.node, &own_node).await?;
        }
        note_results(&mut routes, &own_node, announced.as_ref(), &failed_tries);
        let (routes_to_missing, routes): (Vec<MemberRoute>, Vec<MemberRoute>) =
            routes.into_iter().partition(|route| route.missing_album.is_some());
        facts.members = routes.into_iter().map(|route| route.member).collect();
        facts.missing_albums =
            call.node.with(move |node| missing_by_name(node, &missing, routes_to_missing)).await?;
        facts.guest_check = check_guests(call.node, &own_node).await?;
        if let Some(listening) = listening {
            facts.local_centrals = listening.await.ok().flatten();
        }
        facts.films = check_films(call.node).await?;

        // While this peer is offline, that is why no member answers.
        if call.node.is_offline() {
            facts.members.clear();
        }

        let mut diagnosis = diagnose(&facts);
        if call.node.is_offline() {
            add_offline(&mut diagnosis);
        }
        if let Some(hint) = call.node.with(|node| central::way_home_hint(node)).await? {
            offer_way_home(&mut diagnosis, hint);
        }
        Box::pin(node::custody::further::refresh(call.node)).await;
        add_jobs(&mut diagnosis, &jobs::statuses(call.node).await?);
        diagnosis.passed.extend(call.node.read_snapshot(versions::checks).await?);

        let whole_home = call.node.load_whole_home().await?;
        let (safety, further) = call.node.read_snapshot(move |node| safety_of(node, whole_home)).await?;
        let not_asked = |_| Failure::new(Code::Internal, "the household was not asked", "please report this");
        let household = household.await.map_err(not_asked)?;
        photos::add_findings(&mut diagnosis, &safety, &further, &household);

        diagnosis.healthy = diagnosis.findings.is_empty();
        Ok(DoctorReport(diagnosis))
    }
}

/// Nobody here can start a central on another person's computer, so the usual advice does not help.
fn offer_way_home(diagnosis: &mut Diagnosis, hint: String) {
    let is_central_away = |finding: &&mut Finding| finding.check == "central" && finding.kind == "away";

    if let Some(finding) = diagnosis.findings.iter_mut().find(is_central_away) {
        finding.next = hint;
    }
}

fn add_offline(diagnosis: &mut Diagnosis) {
    let finding = Finding {
        check: "sync".to_owned(),
        kind: "offline".to_owned(),
        about: None,
        what: "this peer is offline".to_owned(),
        why: "the command offline has stopped all syncing".to_owned(),
        next: "\0/online".to_owned(),
    };

    diagnosis.findings.insert(0, finding);
}

/// Adds a finding for the background jobs that need attention and for each missing watched folder, or one line if there is none.
fn add_jobs(diagnosis: &mut Diagnosis, statuses: &[JobStatus]) {
    let earlier_findings = diagnosis.findings.len();

    for group in jobs::needing_attention(statuses) {
        diagnosis.findings.push(Finding {
            check: "job".to_owned(),
            kind: if group.first.lost > 0 { "loss" } else { "failing" }.to_owned(),
            about: Some(group.first.name.clone()),
            what: format!("the {} needs attention", group.title()),
            why: group.trouble(),
            next: group.fix(),
        });
    }

    for job in statuses {
        let Some(reason) = job.reason_for_waiting() else { continue };

        diagnosis.findings.push(Finding {
            check: "job".to_owned(),
            kind: "failing".to_owned(),
            about: Some(job.name.clone()),
            what: format!("nothing is added from the watched folder {}", shorten(&job.name, REASON_COLUMNS)),
            why: reason.message.clone(),
            next: reason.hint.clone(),
        });
    }

    if diagnosis.findings.len() == earlier_findings {
        let what = "no vault, link, phone, folder or index needs attention".to_owned();
        diagnosis.passed.push(PassedCheck { check: "job".to_owned(), what });
    }
}

async fn check_films(node: &Handle) -> Result<FilmCheck> {
    let names = |node: &mut Node| {
        let albums = node::albums::Inventory::of(node).albums();
        albums.flat_map(Album::lacking_previews).map(|image| image.name).collect()
    };
    let lacks_ffmpeg = !video::is_installed();
    let missing_encoder = if lacks_ffmpeg { None } else { blocking(video::h264_encoder).await.err() };
    Ok(FilmCheck { lacks_ffmpeg, missing_encoder, without_preview: node.with(names).await? })
}

/// Asks the central and the internet, and tries this node's own addresses, all at the same time. Returns what the central
/// said; the rest goes into `facts`.
async fn check_surroundings(
    node: &Handle,
    own_node: &OwnNode,
    facts: &mut Facts,
    deadline: Instant,
) -> CentralFindings {
    let (findings, own_addresses, internet) = tokio::join!(
        timeout_at(deadline, ask_central(node, own_node, deadline)),
        timeout_at(deadline, try_own_addresses(own_node)),
        timeout_at(deadline, ask_internet(node)),
    );
    facts.internet = internet.unwrap_or(InternetCheck::DhtSilent(SilenceCause::Unknown));
    facts.own_addresses = own_addresses.unwrap_or_default();
    findings.unwrap_or_else(|_| CentralFindings {
        central: CentralCheck::Unreachable {
            address: own_node.address.clone().unwrap_or_default(),
            why: "it did not answer in time".into(),
        },
        ..CentralFindings::default()
    })
}

impl Show for DoctorReport {
    /// One line for each check that went well; then each problem with its reason and what to do.
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let DoctorReport(diagnosis) = self;
        let passed_checks = diagnosis.passed.iter().map(|passed| {
            vec![
                left("ok").paint(|t| paint.good(t)),
                left(&passed.check).paint(|t| paint.dim(t)),
                sentence(&passed.what),
            ]
        });
        let mut out = lay_out_rows("", &passed_checks.collect::<Vec<_>>());
        for finding in &diagnosis.findings {
            let (what, why, next) = (clean(&finding.what), clean(&finding.why), clean_advice(&finding.next));
            out.push_str(&format!("{} {what}\n     why: {why}\n     do:  {next}\n", paint.bad("!!")));
        }
        let notes = if diagnosis.healthy { "no connection problems found\n" } else { "" };
        Page { out, notes: notes.to_owned(), next: None }
    }

    fn shortfall(&self) -> Option<Failure> {
        let DoctorReport(diagnosis) = self;
        let message = match diagnosis.findings.len() {
            _ if diagnosis.healthy => return None,
            1 => "1 problem was found".to_owned(),
            count => format!("{count} problems were found"),
        };
        Some(Failure::new(Code::Partial, message, "each says what to do"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As its help promises.
    #[test]
    fn it_takes_ten_seconds_at_most() {
        assert!(CENTRAL_WAIT + MEMBERS_WAIT + NAMES_WAIT < Duration::from_secs(10));
    }
}
