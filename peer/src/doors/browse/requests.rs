//! Turns what the browser wants into the requests of existing commands, and their replies into what the browser shows.

use std::sync::Arc;
use std::time::Duration;

use browse::{Action, Detail, Kind, Outcome, Page, PageRequest, Photo, Scope, Stars, Target};
use cli::api;
use cli::api::Command as _;
use cli::api::InAlbum;
use cli::api::{
    Code, ContactSheet, Failure, Filter, FilteredImage, History, ImageChoice, ImageEntry, Info, Locate, Log,
    MyStanding, NotedImages, RateImage, RemoveImage, Reply, Request, Result, SavedFile, Say, SelectFlags,
    SheetPage, Standing, Turn, Undo,
};
use cli::bare;
use cli::control::Control;
use cli::ui::{Paint, render_reply};
use node::ids::AlbumLabel;
use parking_lot::Mutex;
use tokio::time::timeout;

use crate::doors::perform::{fail_if_incomplete, open_viewer};
use crate::doors::recipe_names::with_image_names_in_reply;
use crate::doors::repl::slips;

/// What a chapter's title and text may take of the line about a photo.
const CHAPTER_COLUMNS: usize = 60;

/// How long the system's viewer gets to fail. Some run until their window is closed, and must not hold up the next keys.
const VIEWER_WAIT: Duration = Duration::from_secs(1);

/// The album that is browsed, at its node.
#[derive(Clone)]
pub(crate) struct BrowsedAlbum {
    pub control: Control,
    /// The images that the command has chosen. After the first page its field `album` is the album's id.
    pub sheet: InAlbum<ContactSheet>,
    /// The ids of the commands that were given here, the newest last. A plain undo would take back whatever the user did last,
    /// also an import in another window.
    changes: Arc<Mutex<Vec<String>>>,
}

impl BrowsedAlbum {
    pub(crate) fn new(control: Control, sheet: InAlbum<ContactSheet>) -> Self {
        BrowsedAlbum { control, sheet, changes: Arc::default() }
    }

    pub(crate) fn label(&self) -> Option<AlbumLabel> {
        self.sheet.album.clone()
    }

    pub(crate) fn page_request(&self, request: &PageRequest) -> Request {
        let mut sheet = ContactSheet {
            around: request.around.clone(),
            position: request.position,
            reach: request.reach,
            ..self.sheet.command.clone()
        };
        match &request.scope {
            Scope::All => {}
            Scope::Search(words) => sheet.words = Some(words.clone()),
            Scope::Stack(photo) => sheet.stack_of = photo.hash.parse().ok(),
        }
        sheet.in_album(self.label()).into()
    }

    pub(crate) async fn read_page(&self, request: &PageRequest) -> Result<Page> {
        let reply = self.control.ask_at_once(self.page_request(request)).await?;
        let page: SheetPage = with_image_names_in_reply(reply, &self.control).await.take()?;
        Ok(self.to_page(page, &request.scope))
    }

    pub(crate) fn to_page(&self, page: SheetPage, scope: &Scope) -> Page {
        let is_stacked = self.sheet.which.select.stacks && !matches!(scope, Scope::Stack(_));
        let photos = page.images.into_iter().map(|entry| to_photo(entry, is_stacked)).collect();
        Page { album: page.album, total: page.total, offset: page.offset, photos }
    }

    /// The lines of `/info`.
    pub(crate) async fn read_details(&self, target: &Target) -> Vec<Detail> {
        let request =
            |mut names: Vec<String>| Request::from(Info { name: names.remove(0) }.in_album(self.label()));
        match self.ask_about(std::slice::from_ref(target), &request).await {
            Ok(reply) => {
                let reply = with_image_names_in_reply(reply, &self.control).await;
                to_details(&render_reply(&reply, Paint::Plain, None).out)
            }
            Err(failure) => vec![Detail { label: String::new(), text: failure.message }],
        }
    }

    pub(crate) async fn run(&self, action: &Action) -> Outcome {
        match action {
            Action::Say(text) => {
                if let Some(why) = why_not_said(text) {
                    return Outcome::Failed(why);
                }
            }
            Action::Undo if self.last_change().is_none() => {
                return Outcome::Failed("nothing more to undo here".to_owned());
            }
            _ => {}
        }

        let outcome = self.carry_out(action).await;
        if !matches!(outcome, Outcome::Changed(_)) {
            return outcome;
        }

        if matches!(action, Action::Undo) {
            self.changes.lock().pop();
        } else if let Ok(Some(id)) = self.newest_own_command().await {
            self.changes.lock().push(id);
        }
        outcome
    }

    fn last_change(&self) -> Option<String> {
        self.changes.lock().last().cloned()
    }

    async fn newest_own_command(&self) -> Result<Option<String>> {
        let standing: MyStanding = self.control.get(Standing {}.in_album(self.label())).await?;
        let log =
            Log { limit: Some(1), by: standing.user, brief: true, ..Log::default() }.in_album(self.label());
        let history: History = self.control.get(log).await?;
        Ok(history.entries.into_iter().next().map(|entry| entry.id))
    }

    async fn carry_out(&self, action: &Action) -> Outcome {
        let request = |names| self.action_request(action, names);
        let reply = match self.ask_about(action.targets(), &request).await {
            Ok(reply) => reply,
            Err(failure) => return failed(&name_missing_photo(failure, action)),
        };

        let page = render_reply(&reply, Paint::Plain, None);
        let text = page.out.lines().chain(page.notes.lines()).map(str::trim).collect::<Vec<_>>().join("; ");
        let has_changed_nothing = reply.get::<FilteredImage>().is_some_and(|filtered| !filtered.new)
            || reply.get::<NotedImages>().is_some_and(|noted| noted.id.is_none());
        match (action, reply.get::<SavedFile>()) {
            (Action::Open(_), Some(saved)) => match timeout(VIEWER_WAIT, open_viewer(&saved.path)).await {
                Ok(Err(failure)) => failed(&failure),
                _ => Outcome::Done(format!("the system's viewer has a copy of {}", saved.name)),
            },
            (Action::Say(_), _) => Outcome::Done(String::new()),
            _ if has_changed_nothing => Outcome::Done(text),
            (Action::Remove(_), _) => Outcome::Changed(format!("{text}; u undoes it")),
            _ => Outcome::Changed(text),
        }
    }

    /// `names` has one name for each of the action's targets.
    fn action_request(&self, action: &Action, mut names: Vec<String>) -> Request {
        let album = self.label();
        let stacks = self.sheet.which.select.stacks;
        let which = |names| ImageChoice {
            names,
            select: SelectFlags { stacks, twins: true, ..SelectFlags::default() },
        };

        match action {
            Action::Rate(_, stars) => {
                RateImage { which: ImageChoice::from_names(names), stars: api::Stars(Some(*stars)) }
                    .in_album(album)
                    .into()
            }
            Action::Remove(_) => RemoveImage { which: which(names) }.in_album(album).into(),
            Action::Turn(_, quarters) => {
                Turn { which: which(names), quarters: *quarters, in_sight: Default::default() }
                    .in_album(album)
                    .into()
            }
            Action::Filter(_, recipe) => {
                Filter { name: names.remove(0), recipe: recipe.clone(), ..Filter::default() }
                    .in_album(album)
                    .into()
            }
            Action::Open(_) => Locate { name: names.remove(0), original: false }.in_album(album).into(),
            Action::Say(text) => Say::new(album, text.clone()).into(),
            Action::Undo => {
                Undo { command: self.last_change(), is_for_any_album: false }.in_album(album).into()
            }
        }
    }

    /// Names photos by their hashes. A name may come to mean another photo while a command waits, and one that is gone would be
    /// read as a pattern. Only a file that the album has under several names needs its name.
    async fn ask_about(
        &self,
        targets: &[Target],
        request: &(dyn Fn(Vec<String>) -> Request + Sync),
    ) -> Result<Reply> {
        let hashes = targets.iter().map(|target| target.hash.clone()).collect();
        let control = &self.control;
        let reply = match control.ask_at_once(request(hashes)).await {
            Err(failure) if failure.code == Code::Ambiguous && !targets.is_empty() => {
                let names = targets.iter().map(|target| target.name.clone()).collect();
                control.ask_at_once(request(names)).await
            }
            reply => reply,
        };
        fail_if_incomplete(reply?)
    }
}

/// Why a line does not go to the chat, if it is a command or may hold a secret.
pub(crate) fn why_not_said(text: &str) -> Option<String> {
    if text.trim_start().starts_with('/') {
        return Some("that is a command, so it was not sent; q leads back to the prompt".to_owned());
    }

    let slip = slips::examine(text, &|_| false).pop()?.slip?;
    if slip.is_secret {
        return Some(slip.failure.message);
    }

    let command = text.split_whitespace().next().and_then(bare::command_named)?;
    bare::may_precede_password(command)
        .then(|| "this may have a password in it, so it was not sent".to_owned())
}

pub(crate) fn failure_text(failure: &Failure) -> String {
    match failure.hint.as_str() {
        "" => failure.message.clone(),
        hint => format!("{}; {hint}", failure.message),
    }
}

/// A key may be quicker than the news of a removal. The node then misses a hash, which the person has never seen.
fn name_missing_photo(failure: Failure, action: &Action) -> Failure {
    let Some(cli::api::Cause::NoImage { name, .. }) = failure.cause() else { return failure };

    match action.targets().iter().find(|target| target.hash == *name) {
        Some(target) => Failure::new(
            Code::NotFound,
            format!("{} is no longer in the album", target.name),
            "nothing was changed",
        ),
        _ => failure,
    }
}

fn failed(failure: &Failure) -> Outcome {
    Outcome::Failed(failure_text(failure))
}

/// `is_stacked`: the entry stands for all that lies beneath it.
fn to_photo(entry: ImageEntry, is_stacked: bool) -> Photo {
    let stack = entry.stack.filter(|place| is_stacked && place.top == entry.hash);
    let stacked_count =
        stack.as_ref().map_or(0, |place| place.beneath.versions + place.beneath.raws + place.beneath.films);
    let (shown_hash, turn) = match stack.and_then(|place| place.shows) {
        Some(version) => (version.hash, version.turn),
        None => (entry.hash, entry.turn),
    };

    let kind = match entry.media.as_deref() {
        Some(media) if media.starts_with("video/") => Kind::Film,
        Some(_) => Kind::Picture,
        None => Kind::NoFile,
    };
    Photo {
        hash: entry.hash.hex(),
        name: entry.name,
        author: entry.author,
        taken: entry.taken_roughly.or(entry.taken),
        caption: entry.caption.flatten(),
        chapter: entry.chapter.map(|chapter| terminal::shorten(&chapter, CHAPTER_COLUMNS)),
        recipe: entry.recipe,
        kind,
        shown_hash: shown_hash.hex(),
        turn,
        is_here: entry.local,
        stacked_count,
        stars: Stars { mine: entry.rating.mine, mean: entry.rating.mean, count: entry.rating.count },
    }
}

/// Takes the page of `/info` apart. Below the name, each line has two spaces and a label, or more spaces and no label.
fn to_details(page: &str) -> Vec<Detail> {
    let details = page.lines().filter_map(|line| line.strip_prefix("  ")).map(|line| {
        let (label, text) = line.split_once(' ').unwrap_or((line, ""));
        Detail { label: label.to_owned(), text: text.trim().to_owned() }
    });
    // The hash would take the room of the comments.
    details.filter(|detail| detail.label != "blake3").collect()
}
