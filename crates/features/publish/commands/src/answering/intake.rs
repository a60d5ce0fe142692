//! Opens, visits and closes the mailbox of a link.
//!
//! Beside the link's other files are `published-ID.answers`, the ledger with the private key, and `.answered`, which says how the last
//! visit went. Whoever holds `.answers-lock` may change them. It is not the link's turn, so that a long film does not hold an update up.

use node::run::sleep_to_beat;
use platform::deleting::{Permit, Reason};
use publish_format::LOOK_INTERVAL_MS;
use rand::rngs::OsRng;
use tokio_util::task::AbortOnDropHandle;
use visitor_uploads::{Ledger, Mailbox, Schedule};

use super::recipient::AlbumOfLink;
use crate::keeper::report_health;
use crate::link::{Link, LinkFiles, Turn};
use crate::wanted::standing;
use crate::{read_file, to_json};
use commands_core::entrances::shared_album::shared_album;
use commands_core::prelude::*;

pub(super) const LEDGER: &str = "answers";
const STATUS: &str = "answered";
const LOCK: &str = "answers-lock";
/// All of them, for whoever removes a link.
pub(crate) const FILE_KINDS: [&str; 3] = [LEDGER, STATUS, LOCK];

/// What a link takes, and what it has taken in.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct LinkAnswers {
    /// How much visitors may send altogether; `null` if they may not add.
    pub up_to: Option<u64>,
    pub comment: bool,
    /// Whether their photos go out without a member's word.
    pub show: bool,
    #[serde(flatten)]
    pub intake: AnswerIntake,
}

/// How the last visit to a link's storage has gone.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AnswerIntake {
    /// Photos and films that have arrived, and what they count against `up_to`.
    pub files: u64,
    pub bytes: u64,
    /// Comments and hearts that have arrived.
    pub comments: u64,
    pub refused: u64,
    /// Files of which only some pieces are there, or that could not be added yet.
    pub unfinished: u64,
    /// When it stops taking answers if this machine stays off.
    pub closes: Option<String>,
    pub error: Option<Failure>,
}

impl LinkAnswers {
    pub(crate) fn of(link: &Link) -> Option<Box<Self>> {
        let terms = link.answers.as_ref()?;
        let intake = AnswerIntake::default();
        Some(Box::new(LinkAnswers { up_to: terms.bytes, comment: terms.comment, show: terms.show, intake }))
    }

    /// In whole lines.
    pub(crate) fn lines(&self) -> String {
        let AnswerIntake { files, bytes, comments, refused, unfinished, .. } = self.intake;

        let photos = self.up_to.map(|up_to| {
            let when = if self.show { "shown at once" } else { "which a member approves" };
            format!("send {} of photos and videos, {when}", human::bytes(up_to.saturating_sub(bytes)))
        });
        let rights: Vec<String> =
            self.comment.then(|| "comment".to_owned()).into_iter().chain(photos).collect();

        // With an error it is not known that they can.
        let mut lines = match self.intake.error {
            None => format!("visitors may {}\n", rights.join(", and ")),
            Some(_) => String::new(),
        };

        let counts = [
            (files, human::count(files, "file", "files")),
            (comments, human::count(comments, "comment or heart", "comments and hearts")),
            (unfinished, format!("{unfinished} unfinished")),
            (refused, format!("{refused} refused")),
        ];
        let counts: Vec<String> =
            counts.into_iter().filter(|(count, _)| *count > 0).map(|(_, text)| text).collect();
        if !counts.is_empty() {
            lines += &format!("answers so far: {}; \0/answers says from whom\n", counts.join(", "));
        }

        if let Some(Failure { message, hint, .. }) = &self.intake.error {
            let columns = commands_core::entrances::URL_COLUMNS;
            lines += &format!("{}\n{}\n", shorten(message, columns), shorten_advice(hint, columns));
        }
        lines
    }
}

/// How a visit has left a link that takes answers.
pub(crate) struct Visited {
    pub has_new_files: bool,
    active_at: u64,
}

pub(crate) async fn status(files: &LinkFiles) -> AnswerIntake {
    files.with(|files| files.read(STATUS).ok().flatten().unwrap_or_default()).await
}

/// Probes the storage of a link, and lets visitors send. Until the turn is dropped, nobody closes it for lack of terms.
pub(crate) async fn open(node: &Handle, files: &LinkFiles, link: &Link) -> Result<Option<Turn>> {
    let Some(terms) = &link.answers else { return Ok(None) };
    let turn = files.wait_for_lock(LOCK).await?;
    let earlier = read_ledger(files).await?;
    let is_new = earlier.is_none();

    let recipient = AlbumOfLink::new(node, files, link).await?;
    let mut mailbox = mailbox(link, earlier.unwrap_or_else(|| Ledger::new(&mut OsRng)), &recipient)?;
    if let Err(failure) = mailbox.open(terms.allowance(), link.until).await {
        if is_new {
            // What was written goes again, as far as the web space lets it. No visitor has been offered to send.
            let _ = mailbox.discard_with(Permit::because(Reason::NoOriginal)).await;
            remove_ledger(files).await;
        }
        return Err(failure);
    }

    keep_status(files, mailbox.ledger(), None).await?;
    Ok(Some(turn))
}

/// Takes in what waits. If the link no longer takes answers, that is done for the last time. With `doubts`, all that senders need is
/// checked and written anew. `None` if there is nothing to visit.
pub(crate) async fn take_in(node: &Handle, files: &LinkFiles, doubts: bool) -> Result<Option<Visited>> {
    let takes_answers = files.link().await?.is_some_and(|link| link.answers.is_some());
    if !takes_answers && !has_ledger(files).await {
        return Ok(None);
    }

    let _turn = files.wait_for_lock(LOCK).await?;
    let Some(link) = files.link().await? else { return Ok(None) };
    // A link that has to go is closed by its update, after its photos are deleted.
    if standing(node, &link).await?.is_none() {
        return Ok(None);
    }

    let result = Box::pin(visit(node, files, &link, doubts)).await;

    // A visit also fails when its node ends, and that says nothing about the link.
    node.with(|_| ()).await?;
    let result = result.map_err(|failure| Failure {
        message: format!("visitors' answers cannot be fetched: {}", failure.message),
        ..failure
    });
    if let Err(failure) = &result {
        write_status(files, AnswerIntake { error: Some(failure.clone()), ..status(files).await }).await?;
    }

    report_health(node, files).await;
    result
}

async fn visit(node: &Handle, files: &LinkFiles, link: &Link, doubts: bool) -> Result<Option<Visited>> {
    node.require_online()?;
    if !Box::pin(crate::restored::takes_answers(node, files, link)).await? {
        return Ok(None);
    }

    let recipient = AlbumOfLink::new(node, files, link).await?;
    let ledger = read_ledger(files).await?;

    let Some(terms) = &link.answers else {
        if let Some(ledger) = ledger {
            let mut mailbox = mailbox(link, ledger, &recipient)?;
            if doubts {
                mailbox.doubt();
            }
            mailbox.require_folder().await?;
            mailbox.close().await?;
        }
        remove_ledger(files).await;
        return Ok(None);
    };

    let is_lost = ledger.is_none();
    let mut mailbox = mailbox(link, ledger.unwrap_or_else(|| Ledger::new(&mut OsRng)), &recipient)?;
    if is_lost {
        mailbox.require_folder().await?;
        mailbox.open(terms.allowance(), link.until).await?;
    }
    if doubts {
        mailbox.doubt();
    }

    let files_before = mailbox.ledger().counts().files;
    let result = mailbox.visit(terms.allowance(), link.until).await;
    let ledger = mailbox.ledger();

    // The caller notes a failure, in its own words.
    let earlier_error = if result.is_ok() { None } else { status(files).await.error };
    keep_status(files, ledger, earlier_error).await?;
    result?;
    Ok(Some(Visited { has_new_files: ledger.counts().files > files_before, active_at: ledger.active_at() }))
}

/// For a link that ends: takes in what waits, and deletes unfinished files. If its maker may no longer add to the album, all is set
/// aside instead. With `doubts`, files that have failed before are tried at once.
pub(crate) async fn close(node: &Handle, files: &LinkFiles, link: &Link, doubts: bool) -> Result<()> {
    if !has_ledger(files).await {
        return Ok(());
    }
    let _turn = files.wait_for_lock(LOCK).await?;
    let Some(ledger) = read_ledger(files).await? else { return Ok(()) };

    let album = link.album;
    let maker = link.maker;
    let right = node.with(move |node| shared_album(node, album, maker).map(drop)).await?;

    let recipient = AlbumOfLink::new(node, files, link).await?;
    let recipient = match right {
        Ok(()) => recipient,
        Err(failure) if failure.code == Code::Denied => recipient.without_right(),
        Err(failure) => return Err(failure),
    };

    let mut mailbox = mailbox(link, ledger, &recipient)?;
    if doubts {
        mailbox.doubt();
    }
    mailbox.close().await
}

/// Visits a link's storage while the node runs. It stops when it is dropped.
#[derive(Default)]
pub(crate) struct Follower(Option<AbortOnDropHandle<()>>);

impl Follower {
    /// The first call starts it for any link, since one that no longer takes answers may still have to be closed.
    pub(crate) fn keep_running(&mut self, node: &Handle, files: &LinkFiles, link: &Link) {
        if self.0.as_ref().is_none_or(|task| task.is_finished() && link.answers.is_some()) {
            self.0 =
                Some(AbortOnDropHandle::new(platform::tasks::spawn(follow(node.clone(), files.clone()))));
        }
    }
}

async fn follow(node: Handle, files: LinkFiles) {
    let mut schedule = Schedule::default();
    let mut known_terms = None;
    let mut has_warned = false;

    while let Ok(Some(link)) = files.link().await {
        // New terms and new credentials are acted on at once, however long the pause has become.
        let terms = Some((link.answers.clone(), link.until, link.place.clone()));
        if terms != known_terms || schedule.is_due(clock_ms()) {
            known_terms = terms;

            match Box::pin(take_in(&node, &files, false)).await {
                Ok(None) => return,
                Ok(Some(visited)) => {
                    schedule.after_visit(clock_ms(), visited.active_at);
                    has_warned = false;
                }
                Err(failure) => {
                    schedule.after_failure(clock_ms());
                    let may_pass = matches!(failure.code, Code::Unreachable | Code::Busy | Code::Auth);
                    if !may_pass && !std::mem::replace(&mut has_warned, true) {
                        let text = format!("the published link {}: {failure}", link.id);
                        node.enqueue(move |node| node::news::warn(node, text));
                    }
                }
            }
        }
        sleep_to_beat(Duration::from_millis(LOOK_INTERVAL_MS)).await;
    }
}

fn mailbox<'a>(link: &Link, ledger: Ledger, recipient: &'a AlbumOfLink) -> Result<Mailbox<'a>> {
    Mailbox::new(link.answer_setup(), link.keys.clone(), ledger, recipient, clock_ms())
}

async fn has_ledger(files: &LinkFiles) -> bool {
    files.with(|files| files.path(LEDGER).exists()).await
}

pub(super) async fn read_ledger(files: &LinkFiles) -> Result<Option<Ledger>> {
    let Some(json) = read_file(&files.folder, &files.name(LEDGER)).await? else { return Ok(None) };
    Ledger::parse(&json).map(Some).ok_or_else(|| {
        let hint = "delete it; the link then takes answers again, but those that wait are lost";
        Failure::new(Code::Damaged, format!("{} is damaged", files.path(LEDGER).display()), hint)
    })
}

async fn remove_ledger(files: &LinkFiles) {
    let remove = |files: &LinkFiles| {
        for kind in [STATUS, LEDGER] {
            let _ = platform::scratch::remove_file(files.path(kind));
        }
    };
    files.with(remove).await;
}

async fn keep_status(files: &LinkFiles, ledger: &Ledger, error: Option<Failure>) -> Result<()> {
    let counts = ledger.counts();
    let status = AnswerIntake {
        files: counts.files,
        bytes: counts.bytes,
        comments: counts.comments,
        refused: counts.refused,
        unfinished: (ledger.waiting().files().len() - ledger.over_limit().count()) as u64,
        closes: Some(rfc3339(ledger.closes_ms())),
        error: error.or_else(|| super::outside_album::limit_problem(&files.id, ledger)),
    };
    write_status(files, status).await
}

/// An idle link writes nothing.
async fn write_status(files: &LinkFiles, new_status: AnswerIntake) -> Result<()> {
    if new_status == status(files).await {
        return Ok(());
    }
    files.with(move |files| files.write(STATUS, &to_json(&new_status))).await
}
