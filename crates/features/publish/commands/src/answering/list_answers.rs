//! `answers`: lists what the visitors of published links have sent to an album, lets their photos out, or removes all of one sender.
//! It reads only the album, so it works on every member's machine, and after the link has ended.
//!
//! Effects of `answers`: moves a file.

use crdt::ImageView;
use crdt::note::{Field, Guest, Note, NoteView};

use super::recipient::VISITOR_PREFIX;
use super::waiting_photos::waiting_files;
use crate::answering::outside_album::OutsideAnswers;
use albums_commands::images::remove_image::require_right_to_remove;
use commands_core::outsiders::{WAITING_TAG, waiting_tags};
use commands_core::prelude::*;
use commands_core::selection::page_image::PageImage;

/// How many of a sender's waiting photos the reply names.
const NAMED_MAX: usize = 200;

/// List, approve or remove visitors' uploads and comments
///
/// Photos that are uploaded through a link with --add get the tag answer/waiting, and no link shows them while they have
/// this tag. --let-out approves all photos of a sender by removing the tag. To approve single photos, use /untag. SENDER is
/// an id from the list, or a name that only one sender has.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype answers --let-out Anna
  /answers --remove 3f2a9c1b7d40")]
pub struct Answers {
    /// Approve the photos of this sender, or of `all` senders, so that links show them
    #[arg(long, value_name = "SENDER")]
    pub let_out: Option<String>,
    /// Remove all photos, videos, comments and hearts of this sender
    #[arg(long, value_name = "SENDER", conflicts_with = "let_out")]
    pub remove: Option<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AnswerList {
    pub album: String,
    /// By name. After a change, only those whom it was about, as they were before it.
    pub senders: Vec<AnswerSender>,
    pub change: Option<AnswersChange>,
    /// Id of the command, hex, if it wrote something.
    pub id: Option<String>,
    #[serde(flatten)]
    pub outside: OutsideAnswers,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnswersChange {
    LetOut,
    Removed,
}

/// One browser of a visitor, at one link.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AnswerSender {
    pub id: String,
    /// What the visitor has typed last. Anybody can type any name.
    pub name: String,
    pub link: String,
    /// Photos and films, also those that wait.
    pub images: u64,
    /// How many of them wait for a member, and the first of those.
    pub waiting: u64,
    pub waiting_images: Vec<PageImage>,
    /// Comments and hearts.
    pub comments: u64,
}

/// All that an album has of one sender.
#[derive(Default)]
struct Sent {
    link: String,
    /// With the time of the answer that had it.
    name: (u64, String),
    images: Vec<ImageView>,
    comments: Vec<NoteView>,
}

impl Typed for Answers {
    asks_as_typed!();
}

impl Command for Answers {
    const NAME: &str = "answers";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("answers", |page| {
        Ok(Answers { let_out: page.get("let_out")?, remove: page.get("remove")? }
            .in_album(page.album()?)
            .into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = AnswerList;

    fn only_looks(&self) -> bool {
        !self.changes()
    }

    fn changes(&self) -> bool {
        self.let_out.is_some() || self.remove.is_some()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if !self.changes() {
            let read = move |node: &Snapshot| {
                node.album(call.album.as_deref())
                    .map(|album| (album.id(), list(album, &all_sent(album), None)))
            };
            let (album, answers) = call.node.read_snapshot(read).await??;
            let outside = super::outside_album::read(call.node, Some(album.into())).await?;
            return Ok(AnswerList { outside, ..answers });
        }

        let (list, edit) = plan_edit(call.node, Origin::Person, move |node: &Snapshot| {
            self.plan(call.album.as_deref(), node)
        })
        .await?;
        let id = edit.write(call.node).await?.map(|command| command.hex());
        Ok(AnswerList { id, ..list })
    }
}

impl Answers {
    fn plan(&self, album_label: Option<&str>, node: &Snapshot) -> Result<(AnswerList, AlbumId, Wish)> {
        let album = node.album(album_label)?;
        rights::require_role(node, album, Role::Contributor)?;

        let mut senders = all_sent(album);
        let typed = self.remove.as_ref().or(self.let_out.as_ref()).map_or("", |typed| typed.trim());
        if self.remove.is_some() || typed != "all" {
            let id = find_sender(&senders, typed)?;
            senders.retain(|other, _| *other == id);
        }
        let images: Vec<ImageView> = senders.values().flat_map(|sent| sent.images.clone()).collect();

        if self.remove.is_none() {
            let mut files: BTreeSet<BlobHash> = images.iter().map(|view| view.image.hash).collect();
            if typed == "all" {
                // A copy or a version may have the tag too, and has no sender.
                files.extend(waiting_files(album));
            }

            let mut facts = Vec::new();
            for file in files {
                facts.extend(
                    waiting_tags(album, &file).map(|tag| Fact::Note(Note::tag(file, tag, false, clock_ms()))),
                );
            }
            return Ok((
                list(album, &senders, Some(AnswersChange::LetOut)),
                album.id(),
                Wish::draft(facts, Vec::new()),
            ));
        }

        // Answers are written by the link's maker, so others have to be curators.
        let comments: Vec<&NoteView> = senders.values().flat_map(|sent| &sent.comments).collect();
        if comments.iter().any(|comment| Some(comment.user) != node.user()) {
            rights::require_role(node, album, Role::Curator)?;
        }
        require_right_to_remove(node, album, &images)?;

        let removes =
            images.iter().map(|view| view.id).chain(comments.iter().map(|comment| comment.id)).collect();
        Ok((
            list(album, &senders, Some(AnswersChange::Removed)),
            album.id(),
            Wish::draft(Vec::new(), removes),
        ))
    }
}

/// By the senders' ids.
fn all_sent(album: &Album) -> BTreeMap<String, Sent> {
    let mut senders = BTreeMap::new();

    for view in album.images() {
        let guest = album.guest_behind(&view.image.hash, view.image.at, view.added_by);
        if let Some(sent) = entry_of(&mut senders, guest, view.image.at) {
            sent.images.push(view);
        }
    }

    let commented: BTreeSet<BlobHash> = album.words_in(&[Field::Comment]).map(|(file, _, _)| file).collect();
    for file in commented {
        for comment in album.comments(&file) {
            let guest = album.guest_behind(&file, comment.note.at, comment.user);
            if let Some(sent) = entry_of(&mut senders, guest, comment.note.at) {
                sent.comments.push(comment);
            }
        }
    }
    senders
}

/// `None` unless the guest is the visitor of a published link.
fn entry_of<'a>(
    senders: &'a mut BTreeMap<String, Sent>,
    guest: Option<Guest<'_>>,
    at: u64,
) -> Option<&'a mut Sent> {
    let guest = guest?;
    let id = guest.browser.strip_prefix(VISITOR_PREFIX)?;

    let sent = senders.entry(id.to_owned()).or_default();
    if at >= sent.name.0 {
        sent.name = (at, guest.name.to_owned());
        guest.link.clone_into(&mut sent.link);
    }
    Some(sent)
}

/// An id comes before a name, since a visitor could type the id of another as a name.
fn find_sender(senders: &BTreeMap<String, Sent>, typed: &str) -> Result<String> {
    let wanted = typed.to_lowercase();
    if senders.contains_key(&wanted) {
        return Ok(wanted);
    }

    let named: Vec<String> = senders
        .iter()
        .filter(|(_, sent)| sent.name.1.to_lowercase() == wanted)
        .map(|(id, _)| id.clone())
        .collect();
    let typed = shorten(typed, USER_NAME_COLUMNS);
    match &named[..] {
        [id] => Ok(id.clone()),
        [] => Err(Failure::new(
            Code::NotFound,
            format!("the album has no answers from \"{typed}\""),
            "\0/answers lists the senders",
        )),
        ids => {
            let hint = format!("give one of their ids: {}", human::list_names(ids, 5));
            Err(Failure::new(
                Code::Ambiguous,
                format!("{} senders call themselves \"{typed}\"", ids.len()),
                hint,
            ))
        }
    }
}

fn list(album: &Album, senders: &BTreeMap<String, Sent>, change: Option<AnswersChange>) -> AnswerList {
    let describe = |(id, sent): (&String, &Sent)| {
        let waits = |view: &&ImageView| waiting_tags(album, &view.image.hash).next().is_some();
        let waiting: Vec<&ImageView> = sent.images.iter().filter(waits).collect();
        let named = waiting
            .iter()
            .take(NAMED_MAX)
            .map(|view| PageImage { hash: view.image.hash.into(), name: view.name.clone() });

        AnswerSender {
            id: id.clone(),
            name: sent.name.1.clone(),
            link: sent.link.clone(),
            images: sent.images.len() as u64,
            waiting: waiting.len() as u64,
            waiting_images: named.collect(),
            comments: sent.comments.len() as u64,
        }
    };

    let mut senders: Vec<AnswerSender> = senders.iter().map(describe).collect();
    senders.sort_by_key(|sender| sender.name.to_lowercase());
    AnswerList { album: album.name().to_owned(), senders, change, ..AnswerList::default() }
}

impl AnswerSender {
    fn counts(&self) -> String {
        let images = human::files(self.images);
        format!("{images}, {}", human::count(self.comments, "comment or heart", "comments and hearts"))
    }
}

impl Show for AnswerList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album senders change id").full_details("over_limit refused_answers"))
    }

    fn undo_id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let album = shorten(&self.album, IMAGE_NAME_COLUMNS);
        let waiting: u64 = self.senders.iter().map(|sender| sender.waiting).sum();

        let mut out = String::new();
        for sender in &self.senders {
            let name = shorten(&sender.name, IMAGE_NAME_COLUMNS);
            match self.change {
                Some(AnswersChange::LetOut) => {}
                Some(AnswersChange::Removed) => {
                    out += &format!("{album}: removed what {name} has sent: {}\n", sender.counts())
                }
                None => {
                    let waits = if sender.waiting > 0 {
                        format!("; {} not approved yet", sender.waiting)
                    } else {
                        String::new()
                    };
                    let id = paint.bold(&shorten(&sender.id, USER_NAME_COLUMNS));
                    out += &format!("{id}  {name}: {}{waits}\n", sender.counts());
                }
            }
        }
        if self.change == Some(AnswersChange::LetOut) {
            out = format!("{album}: approved {}\n", human::files(waiting));
        }

        let next = match self.change {
            Some(_) => self.id.is_some().then(|| "\0/undo takes it back".to_owned()),
            None if waiting > 0 => {
                Some(format!("\0/getImages --tag {WAITING_TAG}, \0/answers --let-out SENDER"))
            }
            None => self.senders.is_empty().then(|| "\0/publish --add --comment".to_owned()),
        };
        let notes =
            if out.is_empty() { format!("no visitor has sent anything to {album}\n") } else { String::new() };
        out += &self.outside.lines();
        Page { out, notes, next }
    }
}
