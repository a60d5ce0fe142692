//! Decides what is wrong with a connection. `connections` and `status` show these warnings, and each of them is a job of its own in
//! the health reports, so that each gets one notice.

use node::health::jobs::{DAY_MS, Job, JobHealth, JobKind};

use commands_core::entrances::phone_notes::may_be_shared_unasked;
use commands_core::entrances::shared_album::shared_album;
use commands_core::entrances::{
    AlbumAudience, ConnectionKind, DavConnection, Ending, GalleryFolder, NOT_AGREED, Record, folder_of,
};
use commands_core::prelude::*;

/// After so many days without a file, a phone is called silent.
const SILENT_DAYS: u64 = 7;
/// So many photos in a row without a place suggest that Android hides places from the app (nextcloud/android #6248).
pub(crate) const WITHOUT_PLACE_MAX: u64 = 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Topic {
    /// The connection itself has ended, or is silent.
    Connection,
    Album,
    Refusals,
    Adding,
    Address,
    KeptPictures,
    Places,
}

struct Warning {
    topic: Topic,
    error: Failure,
    /// When it began, if that is known.
    since: Option<u64>,
}

/// What a connection's album does with its files.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Intake {
    Open,
    /// They wait, because others would see them and the user has not agreed to that.
    Held,
    /// They wait, because it is not known here whether another of the user's computers has shared the album.
    Unsure,
    /// The album was deleted or quit, or takes nothing from the connection's maker any more.
    Closed,
}

impl Intake {
    fn of(node: &Node, connection: &DavConnection) -> Self {
        match connection.album.map(|album| shared_album(node, album, connection.maker)) {
            Some(Ok(album)) if !connection.agreement.covers(connection.kind.feed(), node, album) => {
                let seems_private = AlbumAudience::of_new_photos(node, album).is_empty();
                if seems_private && may_be_shared_unasked(node, album) {
                    Intake::Unsure
                } else {
                    Intake::Held
                }
            }
            Some(Err(error)) if error.code == Code::Denied => Intake::Closed,
            _ => Intake::Open,
        }
    }
}

/// All that is known of how a connection is doing.
pub(crate) struct Condition {
    pub connection: DavConnection,
    pub summary: dav::Summary,
    pub file_count: u64,
    pub intake: Intake,
    /// Its address, if calotype runs and does not answer there.
    unserved_url: Option<String>,
}

impl Topic {
    /// Whether photos keep arriving, or will do so by themselves: a laptop comes back into its network.
    fn is_remark(self) -> bool {
        matches!(self, Topic::Address | Topic::KeptPictures | Topic::Places)
    }
}

impl Condition {
    /// One for each connection of a record, in the same order.
    pub(crate) async fn of_all(node: &Handle, record: Record) -> Result<Vec<Condition>> {
        let connections = record.connections.clone();
        let find_intakes = move |node: &mut Node| connections.iter().map(|it| Intake::of(node, it)).collect();
        let intakes: Vec<Intake> = node.with(find_intakes).await?;

        let folder = folder_of(node).await?;
        let read_all = move || {
            let read = |(connection, intake)| Condition::read(&folder, &record, connection, intake);
            record.connections.iter().zip(intakes).map(read).collect()
        };
        Ok(blocking(read_all).await)
    }

    /// Blocks.
    fn read(folder: &GalleryFolder, record: &Record, connection: &DavConnection, intake: Intake) -> Self {
        let tree = dav::TreeFolder(folder.connection(&connection.id));
        let is_unserved =
            is_live_phone(connection) && folder.has_server() && !folder.is_served(connection.address);
        Condition {
            connection: connection.clone(),
            summary: tree.summary(),
            file_count: tree.file_count(),
            intake,
            unserved_url: is_unserved.then(|| connection.url(record)),
        }
    }

    /// One that has ended is held only while it has files that wait.
    pub(crate) fn is_held(&self) -> bool {
        let has_work = self.connection.ended.is_none() || self.file_count > self.summary.kept;
        matches!(self.intake, Intake::Held | Intake::Unsure) && has_work
    }

    /// The worst first.
    fn warnings(&self) -> Vec<Warning> {
        let Condition { connection, summary, .. } = self;
        let is_live = connection.ended.is_none();
        let mut warnings = Vec::new();
        let mut warn = |topic, code, message: String, hint: &str, since| {
            warnings.push(Warning { topic, error: Failure::new(code, message, hint), since });
        };

        if connection.ended == Some(Ending::LedgerLost) {
            let message = "ended, as the list of its files was lost or copied; connect it again";
            warn(
                Topic::Connection,
                Code::Damaged,
                message.to_owned(),
                "that happens when a home is moved or restored; \0/connect phone connects it again",
                None,
            );
        }
        if is_live && self.intake == Intake::Closed {
            let message =
                "its files are refused: its album was deleted or quit, or you may no longer add to it";
            warn(Topic::Album, Code::Denied, message.to_owned(), "connect it again", None);
        }
        if self.is_held() {
            let way_on = format!("\0/connections --agree {} lets them in", connection.id);
            let why = match self.intake {
                Intake::Unsure => "another computer may have shared its album",
                _ => "others would see them",
            };
            let message = format!("its new files wait on this computer only, as {why}; {way_on}");
            warn(Topic::Album, Code::Usage, message, &way_on, None);
        }
        if let Some(obstacle) = summary.obstacle.as_ref().filter(|_| is_live) {
            warn(Topic::Refusals, Code::Partial, format!("its files are refused: {obstacle}"), "", None);
        }

        // An app may go on asking and send nothing. Only the phone knows what it has not sent, so a long silence counts as a failure.
        let last_file = summary.last_file.unwrap_or(connection.made);
        let days = clock_ms().saturating_sub(last_file) / DAY_MS;
        if is_live_phone(connection) && days >= SILENT_DAYS {
            let hint = "no file has come; open the app on the phone";
            let since = Some(last_file + SILENT_DAYS * DAY_MS);
            warn(Topic::Connection, Code::Partial, format!("silent for {days} days"), hint, since);
        }

        if let Some(problem) = summary.problem.as_ref().filter(|problem| *problem != NOT_AGREED) {
            warn(Topic::Adding, Code::Partial, format!("its files are not added: {problem}"), "", None);
        }
        if let Some(url) = &self.unserved_url {
            let message = format!("nothing answers at {url}; in a new network, renew the connection");
            warn(Topic::Address, Code::Unreachable, message, "", None);
        }
        let kept_pictures = summary.kept_pictures.min(self.file_count);
        if kept_pictures > 0 {
            let pictures = human::count(kept_pictures, "picture", "pictures");
            let message = format!("{pictures} that the album refused: in no album, and in no vault");
            warn(Topic::KeptPictures, Code::Partial, message, "", None);
        }
        if is_live_phone(connection) && summary.without_place >= WITHOUT_PLACE_MAX {
            let message = "its last photos have no place; the app may lack the right to read it";
            warn(Topic::Places, Code::Partial, message.to_owned(), "", None);
        }
        warnings
    }

    pub(crate) fn warning_texts(&self) -> Vec<String> {
        self.warnings().into_iter().map(|warning| warning.error.message).collect()
    }

    /// The warning that nothing answers at its address, and the others.
    pub(crate) fn split_warning_texts(&self) -> (Option<String>, Vec<String>) {
        let mut warnings = self.warnings();
        let unserved = warnings.extract_if(.., |warning| warning.topic == Topic::Address).last();

        let text = |warning: Warning| warning.error.message;
        (unserved.map(text), warnings.into_iter().map(text).collect())
    }

    /// The job of the connection itself, and one for each other warning.
    pub(crate) fn reports(&self) -> Vec<(Job, JobHealth)> {
        let job = |id: &str| Job { name: self.connection.name().to_owned(), ..Job::new(JobKind::Phone, id) };
        let lacking = self.file_count.saturating_sub(self.summary.kept);
        let last_success = self.summary.last_file.filter(|_| lacking == 0);
        let mut reports =
            vec![(job(&self.connection.id), JobHealth { last_success, lacking, ..JobHealth::default() })];

        for Warning { topic, error, since } in self.warnings() {
            if topic == Topic::Connection {
                reports[0].1.error = Some(error);
                reports[0].1.failing_since = since;
            } else {
                let health = JobHealth { is_remark: topic.is_remark(), ..JobHealth::failed(error) };
                reports.push((job(&format!("{}/{topic:?}", self.connection.id)), health));
            }
        }
        reports
    }
}

fn is_live_phone(connection: &DavConnection) -> bool {
    connection.kind == ConnectionKind::Phone && connection.ended.is_none()
}
