//! `published`: lists where albums are published, checks those links, and ends them.
//!
//! Effects of `published`: ends a place, ends a right.

use crate::answering::intake;
use crate::answering::intake::LinkAnswers;
use crate::answering::outside_album::OutsideAnswers;
use crate::cautions::{Caution, kept_files, near_limit};
use crate::change_link::ChangeFlags;
use crate::destination::Destination;
use crate::link::{Link, LinkFiles};
use crate::probe::probe;
use crate::selection_text::flags_text;
use crate::update::{Care, LEFT_OUT_NAMED_MAX, forget, update};
use crate::view_link::ViewLink;
use commands_core::entrances::announcements::{Publication, Retraction, retract};
use commands_core::entrances::shared_album::album_with_label;
use commands_core::entrances::{AlbumAudience, URL_COLUMNS, folder_of, time_text};
use commands_core::outsiders::left_out::LeftOut;
use commands_core::outsiders::left_out::names_by_reason;
use commands_core::prelude::*;
use commands_core::selection::chosen::ChosenPhotos;
use commands_core::selection::select::SelectFlags;

/// List the published links and their state, or change or end one
///
/// Lists the links of all albums, or of the album that you give with --album. For links that other computers maintain,
/// including their guest links, only the creator and the host are known. A curator can end those links too. Such a link
/// keeps working until the other computer learns that it was ended, and is listed until that computer confirms it.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype published
  calotype published --change 3f2a9c1b --tag best --no-originals
  /published --end 3f2a9c1b")]
pub struct Arguments {
    #[command(flatten)]
    list: Publications,
    /// List what the visitors of the link with this id get, and what is withheld
    #[arg(long, value_name = "ID", conflicts_with_all = ["end", "update", "resend"])]
    view: Option<String>,
    #[command(flatten)]
    changes: ChangeFlags,
}

#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
pub struct Publications {
    /// Import visitors' answers, upload what the web space lacks or has lost, and test each link
    #[arg(long, conflicts_with = "end")]
    pub update: bool,
    /// Upload all files of the link with this id again, if the web space has lost its folder
    #[arg(long, value_name = "ID", conflicts_with_all = ["end", "update"])]
    pub resend: Option<String>,
    /// End the link with this id and delete its photos from the web space; `all` ends every link of this computer that
    /// would be listed
    #[arg(long, value_name = "ID")]
    pub end: Option<String>,
    /// Forget the link even if its files cannot be deleted, or its computer does not confirm
    #[arg(long, requires = "end")]
    pub forget: bool,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        if self.list.forget && self.list.end.is_none() {
            return Err(Failure::new(Code::Usage, "--forget is for ending a link", "use --end ID --forget"));
        }

        if let Some(task) = self.changes.into_task(context)? {
            return Ok(task);
        }

        Ok(DoorTask::Ask(match self.view {
            Some(id) => ViewLink { id: Some(id) }.in_current_album().into(),
            None => Publications { ..self.list }.in_album(context.album_flag()).into(),
        }))
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct PublishedList {
    /// Those of this machine, the oldest first.
    pub links: Vec<PublishedLink>,
    pub elsewhere: Vec<Publication>,
    /// Ids of the links whose photos this command has deleted.
    pub ended: Vec<String>,
    /// Ids of those that it has ended while their files are still there.
    pub given_up: Vec<String>,
    /// Where those files are, by the ids of the links that were this machine's.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub left_behind: BTreeMap<String, String>,
    /// About the hosts of this machine's links, also of those that have just ended.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cautions: Vec<Caution>,
    #[serde(flatten)]
    pub outside: OutsideAnswers,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct PublishedLink {
    pub id: String,
    pub url: String,
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub label: Option<String>,
    pub place: String,
    pub has_password: bool,
    pub originals: bool,
    pub names: bool,
    /// Whether flags choose a part of the album.
    pub is_selection: bool,
    /// Those flags.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selection: Option<Box<SelectFlags>>,
    /// How many photos were picked for it one by one. Flags then choose only among these.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chosen: Option<u64>,
    /// About its host. Only the reply of `publish` has them here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cautions: Vec<Caution>,
    pub made: String,
    pub until: Option<String>,
    #[serde(flatten)]
    pub status: LinkStatus,
    /// Why a browser could not open it when that was last tried.
    pub problem: Option<Failure>,
    /// If its visitors may answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answers: Option<Box<LinkAnswers>>,
}

/// How the last update has left a link.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct LinkStatus {
    pub state: LinkState,
    /// How many photos and films visitors see.
    pub images: u64,
    pub bytes: u64,
    /// How many files it has on the web space.
    #[serde(default)]
    pub files: u64,
    /// How many are not there yet, or only small.
    pub lacking: u64,
    /// The first hundred that are withheld, or cannot be shown in full.
    pub left_out: Vec<LeftOut>,
    pub error: Option<Failure>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LinkState {
    #[default]
    Sending,
    Current,
    /// For files that this machine cannot get now.
    Waiting,
    Failed,
    /// All is sent, but its address does not give it to visitors.
    Broken,
    /// Its files are still to be deleted.
    Ending,
}

impl Command for Publications {
    const NAME: &str = "publications";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const PAUSES_BACKGROUND_WORK: bool = false;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("published", |page| {
        Ok(Publications {
            update: page.get("update")?,
            resend: None,
            end: page.get("end")?,
            forget: page.get("forget")?,
        }
        .in_album(page.album()?)
        .into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = PublishedList;

    fn only_looks(&self) -> bool {
        self.end.is_none() && !self.update && self.resend.is_none()
    }

    fn changes(&self) -> bool {
        self.end.is_some()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (label, which) = (call.album, self.end.map(|id| id.trim().to_lowercase()));
        let mut to_resend = self.resend.map(|id| id.trim().to_lowercase());
        let look = move |node: &mut Node| {
            let chosen = label.map(|label| node.album_id(Some(&label))).transpose()?;
            let albums = node.entered_albums.iter().filter(|id| chosen.is_none_or(|chosen| chosen == **id));
            let albums = albums.filter_map(|id| node.engine.album(id));
            let told = albums.flat_map(|album| AlbumAudience::of(node, album).links);
            Ok::<_, Failure>((chosen.map(Hex), told.collect()))
        };
        let (chosen, elsewhere) = call.node.with(look).await??;
        let (mut list, mut failure) = (PublishedList { elsewhere, ..PublishedList::default() }, None);
        let folder = folder_of(call.node).await?;

        // The guest links and TVs of this machine have a command of their own.
        let reader = folder.clone();
        let record = blocking(move || reader.read()).await.unwrap_or_default();
        list.elsewhere.retain(|told| record.guests.iter().all(|guest| guest.id != told.id));
        list.elsewhere.retain(|told| !record.televisions.knows(&told.id));

        for files in LinkFiles::all(&folder).await {
            let link = files.link().await?.filter(|it| chosen.as_ref().is_none_or(|id| *id == it.album));
            let Some(link) = link else { continue };
            list.add_cautions(call.node, &files, &link).await?;
            let told = list.elsewhere.extract_if(.., |it| it.id == link.id).last();
            let ends = which.as_ref().is_some_and(|it| it == "all" || *it == link.id);
            if ends {
                files.change(|link| link.is_ended = true).await?;
            }
            let resends = to_resend.take_if(|id| *id == link.id).is_some();
            if self.update {
                failure = failure.or(Box::pin(intake::take_in(call.node, &files, true)).await.err());
            }
            if ends || resends || self.update {
                let care = if resends { Care::Resend } else { Care::Everything };
                let turn = files.wait_for_turn().await?;
                match update(call.node, &files, &turn, care, call.progress).await {
                    Err(_) if self.forget => {
                        forget(call.node, &link, &files, &turn).await?;
                        list.left_behind.insert(link.id.clone(), link.folder_text());
                        list.given_up.push(link.id);
                        continue;
                    }
                    result => failure = failure.or(result.err()),
                }
            }
            if resends {
                failure = failure.or(Box::pin(intake::take_in(call.node, &files, true)).await.err());
            }
            if resends || self.update {
                Box::pin(probe(call.node, &files)).await?;
            }
            let Some(link) = files.link().await? else {
                list.ended.push(link.id);
                continue;
            };
            let album = told.map_or_else(|| human::short_id(&link.album.hex()), |it| it.album);
            let link = with_present_names(call.node, link).await?;
            list.links.push(PublishedLink::new(&link, album, files.status().await).with_intake(&files).await);
        }
        list.links.sort_by(|a, b| a.made.cmp(&b.made));
        if let Some(id) = to_resend {
            let why = format!("no link of this computer has the id \"{}\"", shorten(&id, USER_NAME_COLUMNS));
            return Err(Failure::new(Code::NotFound, why, "\0/published lists them"));
        }
        if let Some(failure) = failure {
            return Err(failure.with_reply(list));
        }
        if let Some(id) =
            which.filter(|id| id != "all" && !list.ended.contains(id) && !list.given_up.contains(id))
        {
            let told = list.elsewhere.extract_if(.., |it| it.id == id).last().ok_or_else(|| {
                let why = format!("no published link has the id \"{}\"", shorten(&id, USER_NAME_COLUMNS));
                Failure::new(Code::NotFound, why, "\0/published lists them")
            })?;
            list.elsewhere.extend(end_elsewhere(call.node, told, self.forget).await?);
            list.given_up.push(id);
        }
        list.outside = crate::answering::outside_album::read(call.node, chosen.map(AlbumLabel::from)).await?;
        Ok(list)
    }
}

/// Asks the machine of a link to end it. Returns the link as it is listed from now on.
async fn end_elsewhere(node: &Handle, told: Publication, forgets: bool) -> Result<Option<Publication>> {
    let retraction = if forgets { Retraction::Everything } else { Retraction::Permit };
    retract(node, told.album_id, told.id.clone(), retraction).await?;

    node.with(move |node| {
        let album = node.album(Some(&told.album_id.hex())).ok()?;
        AlbumAudience::of(node, album).links.into_iter().find(|link| link.id == told.id)
    })
    .await
}

/// A link follows its people, who may have been renamed since it was made.
async fn with_present_names(node: &Handle, mut link: Link) -> Result<Link> {
    if link.people.is_empty() {
        return Ok(link);
    }

    node.read_snapshot(move |node| {
        let Ok(album) = node.album(Some(&link.album.hex())) else { return link };
        for (name, key) in link.select.people.iter_mut().zip(&link.people) {
            if let Some(person) = album.people().of_key(key) {
                name.clone_from(&person.name);
            }
        }
        link
    })
    .await
}

impl PublishedList {
    async fn add_cautions(&mut self, node: &Handle, files: &LinkFiles, link: &Link) -> Result<()> {
        let destination = Destination::of(link);
        let limit = near_limit(node, &files.folder, &destination, None).await?;
        let kept = kept_files(&destination, link.has_versioning).await;

        for caution in limit.into_iter().chain(kept) {
            if !self.cautions.contains(&caution) {
                self.cautions.push(caution);
            }
        }
        Ok(())
    }
}

impl PublishedLink {
    pub(super) fn new(link: &Link, album: String, status: LinkStatus) -> Self {
        let state = match status.state {
            _ if link.is_over() => LinkState::Ending,
            LinkState::Current | LinkState::Waiting if link.has_unshown_change() => LinkState::Sending,
            LinkState::Current if link.certain_problem().is_some() => LinkState::Broken,
            state => state,
        };

        PublishedLink {
            id: link.id.clone(),
            url: link.url(),
            album,
            album_id: link.album,
            label: link.label.clone(),
            place: link.place.address.to_string(),
            has_password: link.keys.has_password(),
            originals: link.originals,
            names: link.names,
            is_selection: link.is_selection(),
            selection: link.select.narrows().then(|| Box::new(link.select.clone())),
            chosen: link.chosen.as_ref().map(ChosenPhotos::count),
            cautions: Vec::new(),
            made: rfc3339(link.made),
            until: link.until.map(rfc3339),
            status: LinkStatus { state, ..status },
            problem: link.problem.clone().filter(|_| !link.is_over()),
            answers: LinkAnswers::of(link),
        }
    }

    /// Adds what the link has taken in so far.
    pub(super) async fn with_intake(mut self, files: &LinkFiles) -> Self {
        if let Some(answers) = &mut self.answers {
            answers.intake = intake::status(files).await;
        }
        self
    }

    /// `trip (grandma): current, 12 images, 3.1 MB, with a password`
    fn summary(&self) -> String {
        let LinkStatus { state, images, bytes, lacking, .. } = self.status;
        let has_answer_error = self.answers.as_ref().is_some_and(|answers| answers.intake.error.is_some());
        let state = match state {
            LinkState::Current if self.problem.is_none() && has_answer_error => {
                "sent, but its answers need attention".to_owned()
            }
            LinkState::Current if self.problem.is_none() => "current".to_owned(),
            LinkState::Current | LinkState::Broken => "sent, but does not open".to_owned(),
            LinkState::Sending if lacking == 0 => "being updated while calotype runs".to_owned(),
            LinkState::Sending => format!("{lacking} more to send while calotype runs"),
            LinkState::Waiting => format!("waits for the files of {lacking}"),
            LinkState::Failed => "out of date".to_owned(),
            LinkState::Ending => "ended, but not deleted yet".to_owned(),
        };
        let mut terms = vec![state, human::count(images, "photo", "photos"), human::bytes(bytes)];
        let chosen = self.chosen.map(|count| human::count(count, "chosen photo", "chosen photos"));
        terms.extend(chosen.map(|chosen| format!("only {chosen}")));
        let flags = self.selection.as_deref().map(flags_text);
        terms.extend(flags.map(|flags| format!("only {}", shorten(&flags, REASON_COLUMNS))));
        let marks = [
            (self.is_selection && self.selection.is_none() && self.chosen.is_none(), "a selection"),
            (self.originals, "with originals"),
            (self.names, "with people's names"),
            (self.has_password, "with a password"),
        ];
        terms.extend(marks.iter().filter(|it| it.0).map(|it| it.1.to_owned()));
        terms.extend(self.until.as_ref().map(|until| format!("until {}", time_text(until))));
        format!("{}: {}", album_with_label(&self.album, self.label.as_deref()), terms.join(", "))
    }

    /// Its summary and its remarks, in whole lines.
    pub(super) fn description(&self) -> String {
        format!("{}\n{}", self.summary(), self.remarks())
    }

    fn remarks(&self) -> String {
        // The status has only the first names, so there may be more than are counted here.
        let is_cut = self.status.left_out.len() >= LEFT_OUT_NAMED_MAX;
        let at_least = if is_cut { ", at least" } else { "" };
        let lines = names_by_reason(&self.status.left_out).into_iter().map(|(why, names)| {
            format!("{}: {}{at_least}\n", shorten_advice(why, REASON_COLUMNS), human::list_names(&names, 10))
        });
        lines.chain(self.answers.iter().map(|answers| answers.lines())).chain(self.warning()).collect()
    }

    fn explain(&self, what: &str, failure: &Failure) -> String {
        let (message, hint) =
            (shorten(&failure.message, URL_COLUMNS), shorten_advice(&failure.hint, URL_COLUMNS));
        format!("the link {} {what}: {message}\n{hint}\n", shorten(&self.id, USER_NAME_COLUMNS))
    }
}

impl Show for PublishedLink {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "id url album album_id label place has_password originals names is_selection selection chosen \
         cautions made until state images bytes files lacking left_out error problem answers",
        ))
    }

    /// In a pipe the address is alone on stdout, so that it can be passed on to another program.
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let code = terminal::qr::qr(&self.url, paint, columns).unwrap_or_default();
        let next = match self.problem {
            Some(_) => "\0/published --update tries it again".to_owned(),
            None => format!("\0/published --end {} deletes it", shorten(&self.id, USER_NAME_COLUMNS)),
        };
        let (url, notes) = (format!("{}\n", shorten(&self.url, URL_COLUMNS)), self.description());
        match columns {
            Some(_) => Page { out: code + &url, notes, next: Some(next) },
            None => Page { out: url, notes: code + &notes, next: Some(next) },
        }
    }

    fn warning(&self) -> Option<String> {
        let mut lines = Caution::lines(&self.cautions);
        lines.extend(self.problem.iter().map(|problem| self.explain("does not work yet", problem)));
        (!lines.is_empty()).then_some(lines)
    }
}

impl Show for PublishedList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("links elsewhere ended given_up left_behind cautions")
                .full_details("over_limit refused_answers"),
        )
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let (id, mut notes) = (|id: &str| shorten(id, USER_NAME_COLUMNS), String::new());
        let mut out: String = self
            .ended
            .iter()
            .map(|it| format!("ended the link {}, and deleted its photos\n", id(it)))
            .collect();
        for it in &self.given_up {
            if let Some(folder) = self.left_behind.get(it) {
                out += &format!("the link {} is no longer listed, but may still open\n", id(it));
                out += &format!(
                    "its files could not be deleted: delete {} by hand\n",
                    shorten(folder, URL_COLUMNS)
                );
                continue;
            }

            out += &match self.elsewhere.iter().any(|told| told.id == *it) {
                true => format!(
                    "asked for the end of the link {}; it works until its computer hears of that\n",
                    id(it)
                ),
                false => format!(
                    "the link {} is no longer listed; it may work until its maker closes it\n",
                    id(it)
                ),
            };
        }
        for link in &self.links {
            out += &format!(
                "{}  {}\n  {}\n",
                paint.bold(&id(&link.id)),
                link.summary(),
                shorten(&link.url, URL_COLUMNS)
            );
            notes.extend(
                link.status
                    .error
                    .iter()
                    .map(|error| link.explain("is tried again while calotype runs", error)),
            );
            notes += &link.remarks();
        }
        for told in &self.elsewhere {
            out += &format!(
                "{}  {}: {}\n",
                paint.bold(&id(&told.id)),
                shorten(&told.album, IMAGE_NAME_COLUMNS),
                told.text()
            );
        }
        notes += &Caution::lines(&self.cautions);
        let next = out.is_empty().then(|| "\0/publish PLACE --url ADDRESS".to_owned());
        if out.is_empty() {
            notes = "nothing is published\n".to_owned();
        }
        out += &self.outside.lines();
        Page { out, notes, next }
    }
}
