//! `published --change`: changes what a link shows and allows, and says what its visitors gain and lose by that.
//!
//! The address stays, except with another password. The password is a part of the key of each file, so such a link is published
//! anew, and the old one ends.
//!
//! Effects of `ChangeLink`: part of `published`.

use std::sync::Arc;

use crate::page_input;
use publish_format::{Keys, ROOT, Space as _};
use rand::rngs::OsRng;
use tokio::sync::Mutex;

use crate::answering::terms::{AnswerChangeFlags, AnswerWish};
use crate::answering::{intake, key};
use crate::link::{Changes, Link, LinkFiles};
use crate::list_published::{LinkState, PublishedLink};
use crate::probe::probe;
use crate::publish::{begin, check_terms};
use crate::selection::{add_missing_keys, keys_of_people, settle_order};
use crate::selection_text::merged;
use crate::space::WebSpace;
use crate::update::{Care, update};
use crate::wanted::{Outgoing, standing};
use commands_core::arguments::when;
use commands_core::entrances::announcements::Extent;
use commands_core::entrances::{Record, checked_label, new_secret};
use commands_core::outsiders::OutgoingPhoto;
use commands_core::prelude::*;
use commands_core::selection::chosen::ChosenPhotos;
use commands_core::selection::select::SelectFlags;

/// Held from reading a link until it is written, so that of two changes at once neither is lost.
static CHANGING: Mutex<()> = Mutex::const_new(());

#[derive(Debug, Default, PartialEq, Args)]
#[command(next_help_heading = "Changing a link")]
pub(crate) struct ChangeFlags {
    /// Change the link with this id; settings for which you give no flag stay as they are
    #[arg(long, value_name = "ID", conflicts_with_all = ["end", "update", "resend", "view"])]
    change: Option<String>,
    /// Let the link show only these photos, by names or patterns, in place of its selection
    #[arg(value_name = "NAME", requires = "change")]
    images: Vec<String>,
    /// Remove the link's selection of photos; selection flags then make a new one
    #[arg(long, requires = "change")]
    all_photos: bool,
    /// Give the link a new password, which also gives it a new address and id
    #[arg(long, requires = "change", conflicts_with = "no_password")]
    password: bool,
    /// Remove the link's password, which also gives it a new address and id
    #[arg(long, requires = "change")]
    no_password: bool,
    /// Let visitors download originals, which may reveal where they were taken
    #[arg(long, requires = "change", conflicts_with = "no_originals")]
    originals: bool,
    /// Delete the link's originals from the web space
    #[arg(long, requires = "change")]
    no_originals: bool,
    /// Show visitors the names of the people in the photos, and keep names and keywords in the originals
    #[arg(long, requires = "change", conflicts_with = "no_names")]
    names: bool,
    /// Stop showing those names, and remove them from the originals
    #[arg(long, requires = "change")]
    no_names: bool,
    /// Delete the link after this time, counted from now
    #[arg(long = "for", value_name = "TIME", value_parser = when::parse_duration, requires = "change")]
    lasts: Option<Duration>,
    /// Keep the link until it is ended
    #[arg(long, requires = "change", conflicts_with = "lasts")]
    forever: bool,
    /// New label of the link; an empty text removes the label
    #[arg(long, value_name = "TEXT", requires = "change")]
    label: Option<String>,
    /// Only show what visitors would gain and lose
    #[arg(long, requires = "change")]
    dry_run: bool,
    #[command(flatten)]
    answers: AnswerChangeFlags,
    #[command(flatten)]
    select: SelectFlags,
}

impl ChangeFlags {
    /// Clap does not ask for `--change` beside a flag that conflicts with it. So `--end ID --dry-run` gets as far as here.
    fn refuse_any_flag(&self) -> Result<()> {
        if *self == Self::default() {
            return Ok(());
        }

        let flags = if self.answers != AnswerChangeFlags::default() {
            "flags about answers are"
        } else if !self.images.is_empty() {
            "names of photos are"
        } else if self.select != SelectFlags::default() {
            "flags that choose images are"
        } else if self.dry_run {
            "--dry-run is"
        } else {
            "flags that set a link's terms are"
        };
        Err(Failure::new(Code::Usage, format!("{flags} for changing a link"), "use --change ID"))
    }

    /// `None` without `--change`.
    pub(super) fn into_task(self, context: &Context<'_>) -> Result<Option<DoorTask>> {
        let Some(id) = self.change.clone() else {
            self.refuse_any_flag()?;
            return Ok(None);
        };

        let request = ChangeLink {
            id,
            all_photos: self.all_photos,
            select: SelectFlags { typed_names: self.images, ..self.select },
            password: None,
            no_password: self.no_password,
            originals: (self.originals || self.no_originals).then_some(self.originals),
            names: (self.names || self.no_names).then_some(self.names),
            seconds: self.lasts.map(|lasts| lasts.as_secs()),
            forever: self.forever,
            label: self.label,
            answers: self.answers.into_wish(context)?,
            dry_run: self.dry_run,
            waits: true,
        };

        let source = if self.no_password { None } else { context.link_password_source(self.password)? };
        if let Some(from) = source {
            let command = PasswordCommand::OfLink(request.into());
            return Ok(Some(DoorTask::NeedsPassword { command, from }));
        }

        let nothing = ChangeLink {
            id: request.id.clone(),
            dry_run: request.dry_run,
            waits: true,
            ..ChangeLink::default()
        };
        if request == nothing {
            let hint = "say what, as in --tag best, --all-photos, --no-originals, --password or --for 30d";
            return Err(Failure::new(Code::Usage, "nothing is to be changed", hint));
        }
        Ok(Some(DoorTask::Ask(request.into())))
    }
}

/// What is left at its default stays as it is.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ChangeLink {
    pub id: String,
    pub all_photos: bool,
    pub select: SelectFlags,
    pub password: Option<Secret>,
    pub no_password: bool,
    pub originals: Option<bool>,
    pub names: Option<bool>,
    pub seconds: Option<u64>,
    pub forever: bool,
    pub label: Option<String>,
    pub answers: AnswerWish,
    pub dry_run: bool,
    /// Whether the reply waits for the web space. Otherwise the keeper sends and deletes.
    pub waits: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ChangedLink {
    /// After a dry run, it is as it was.
    pub link: PublishedLink,
    pub is_dry_run: bool,
    /// How many photos and films it shows that it did not, and the other way round.
    pub gained: u64,
    pub lost: u64,
    /// In which other ways it gives more than before.
    pub widened: Vec<Widening>,
    /// The id that it had, if it has a new address.
    pub replaces: Option<String>,
    /// Whether the files at its former address are still to be deleted.
    pub is_former_open: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Widening {
    WholeAlbum,
    /// It had only chosen photos, and now takes whatever its flags select.
    LaterPhotos,
    Originals,
    Names,
    NoPassword,
    Longer,
    Answers,
}

impl Command for ChangeLink {
    const NAME: &str = "change-link";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Album(|request, _| {
        let chooses_photos_again = request.all_photos || request.select != SelectFlags::default();
        (chooses_photos_again && !request.dry_run).then(|| SharedAlbum::OfLink(request.id.clone()))
    });

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("change-link", |page| {
        Ok(ChangeLink {
            id: page.get("id")?,
            all_photos: page.get("all_photos")?,
            select: page_input::link_selection(page)?,
            password: page.get("password")?,
            no_password: page.get("no_password")?,
            originals: page.get("originals")?,
            names: page.get("names")?,
            seconds: page.get("seconds")?,
            forever: page.get("forever")?,
            label: page.get("label")?,
            answers: page_input::answer_wish(page)?,
            dry_run: page.get("dry_run")?,
            waits: false,
        }
        .into())
    })
    .with_details()];

    type Scope = OfHome;
    type Reply = ChangedLink;

    fn changes(&self) -> bool {
        !self.dry_run
    }

    fn set_password(&mut self, password: Secret) {
        self.password = Some(password);
    }

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Some(TypedNames::new(&mut self.select.typed_names).unique())
    }

    fn bears_mistyped_selection(&self) -> bool {
        self.dry_run
    }

    fn given_originals(&self, _album: Option<AlbumLabel>) -> Option<GivenOriginals> {
        (self.originals == Some(true) && !self.dry_run).then_some(GivenOriginals::ByLink(self.id.clone()))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let changing = CHANGING.lock().await;
        let (files, mut before) = LinkFiles::find_live(call.node, &self.id).await?;
        add_missing_keys(call.node, &files, &mut before).await?;
        let Some((album, _)) = standing(call.node, &before).await? else { return Err(has_ended()) };

        let mut after = Box::pin(self.applied_to(before.clone(), call.node, album, call.progress)).await?;
        after.answers = self.answers.applied_to(&before, &files.folder).await?;
        after.carry_answers_over(&before, self.select.narrows());
        let (album_name, shown_before) = shown_files(call.node, album, &before, call.progress).await?;
        let (_, shown_after) = shown_files(call.node, album, &after, call.progress).await?;
        let mut report = ChangedLink {
            link: PublishedLink::new(&before, album_name.clone(), files.status().await),
            is_dry_run: self.dry_run,
            gained: shown_after.difference(&shown_before).count() as u64,
            lost: shown_before.difference(&shown_after).count() as u64,
            widened: self.widenings(&before, &after),
            ..ChangedLink::default()
        };

        if self.dry_run {
            return Ok(report);
        }

        // The links that are to be updated. A former one comes first, because deleting is more urgent than sending.
        let mut links = vec![files.clone()];
        let mut current = files.clone();
        if self.password.is_some() || (self.no_password && before.keys.has_password()) {
            current = Box::pin(replace(call.node, &files, after, &album_name, self.password, call.progress))
                .await?;
            links.push(current.clone());
            report.replaces = Some(before.id);
        } else {
            // The storage is probed before the link offers answers, and before it signs with another key.
            let needs_probe = before.answers.is_none() || self.answers.key.is_some();
            let _turn =
                if needs_probe { Box::pin(intake::open(call.node, &files, &after)).await? } else { None };

            after.announcement().renew(call.node).await?;
            files.change(move |link| link.take_terms(after)).await?;
        }
        drop(changing);
        if let Some(key) = self.answers.key {
            key::remember(&files.folder, &before.place.address, key).await?;
        }

        let mut failure = None;
        if self.waits {
            for files in &links {
                let turn = files.wait_for_turn().await?;
                let updated = update(call.node, files, &turn, Care::Changes, call.progress).await;
                failure = failure.or(updated.err());
            }
            failure = failure.or(Box::pin(intake::take_in(call.node, &current, false)).await.err());
        }
        if report.replaces.is_some() {
            Box::pin(probe(call.node, &current)).await?;
            report.is_former_open = files.link().await?.is_some();
        }

        let link = current.link().await?.ok_or_else(has_ended)?;
        report.link =
            PublishedLink::new(&link, album_name, current.status().await).with_intake(&current).await;
        match failure {
            None => Ok(report),
            Some(failure) => Err(Failure { code: Code::Partial, ..failure }.with_reply(report)),
        }
    }
}

impl ChangeLink {
    /// The doubts about its `--match`. The registry cannot look that up by itself, as only the link knows its album.
    pub async fn match_doubts(&self, node: &Handle, progress_sender: &ProgressSender) -> Result<Vec<String>> {
        let mut search = SelectFlags { matching: self.select.matching.clone(), ..SelectFlags::default() };
        if search.matching.is_some() {
            let (_, link) = LinkFiles::find_live(node, &self.id).await?;
            search.look_up(node, Some(link.album.into()), progress_sender).await?;
        }
        Ok(search.doubts())
    }

    /// Checks the request, and returns the link with its new terms. Its keys stay.
    async fn applied_to(
        &self,
        mut link: Link,
        node: &Handle,
        album: AlbumId,
        progress_sender: &ProgressSender,
    ) -> Result<Link> {
        check_terms(self.seconds, self.password.as_ref(), "give a time such as --for 30d, or --forever")?;

        // A mistyped name or place fails here, and does not empty the link.
        let (mut typed, mut told) = (self.select.clone(), self.select.clone());
        told.look_up(node, Some(album.into()), progress_sender).await?;
        let check = move |node: &Snapshot| {
            let album = album_here(node, album)?;

            // As in `publish`, names and the flags beside them choose once.
            if !told.typed_names.is_empty() {
                let chosen = ChosenPhotos::selected_by(node, album, told)?;
                return Ok((Vec::new(), SelectFlags::default(), Some(chosen)));
            }

            told.find(node, album)?;
            settle_order(node, album, &mut typed)?;
            Ok::<_, Failure>((keys_of_people(album, &told), typed, None))
        };
        let (people, typed, chosen) = node.read_snapshot(check).await??;

        let replaces_selection = self.all_photos || chosen.is_some();
        if replaces_selection {
            link.select = SelectFlags { stacks: true, ..SelectFlags::default() };
            link.chosen = chosen;
        }
        if replaces_selection || !people.is_empty() {
            link.people = people;
        }
        link.select = merged(link.select, typed);

        link.originals = self.originals.unwrap_or(link.originals);
        link.names = self.names.unwrap_or(link.names);
        if self.forever || self.seconds.is_some() {
            link.until = self.seconds.map(|seconds| clock_ms() + seconds * 1000);
        }
        if self.label.is_some() {
            link.label = checked_label(self.label.clone())?;
        }
        Ok(link)
    }

    fn widenings(&self, before: &Link, after: &Link) -> Vec<Widening> {
        let loses_password = self.no_password && self.password.is_none() && before.keys.has_password();
        let candidates = [
            (Widening::WholeAlbum, before.is_selection() && !after.is_selection()),
            (Widening::LaterPhotos, before.chosen.is_some() && after.extent() == Extent::Selection),
            (Widening::Originals, !before.originals && after.originals),
            (Widening::Names, !before.names && after.names),
            (Widening::NoPassword, loses_password),
            (
                Widening::Answers,
                after.answer_kinds().iter().any(|kind| !before.answer_kinds().contains(kind)),
            ),
            (Widening::Longer, after.until.unwrap_or(u64::MAX) > before.until.unwrap_or(u64::MAX)),
        ];
        candidates.into_iter().filter(|(_, applies)| *applies).map(|(widening, _)| widening).collect()
    }
}

fn has_ended() -> Failure {
    Failure::new(Code::NotFound, "the link has ended", "\0/publish makes a new one")
}

/// The album's name, and the pictures that a link with these terms shows.
async fn shown_files(
    node: &Handle,
    album: AlbumId,
    link: &Link,
    progress_sender: &ProgressSender,
) -> Result<(String, BTreeSet<BlobHash>)> {
    let link = Arc::new(link.clone());
    let mut files = BTreeSet::new();
    let take = |photo: OutgoingPhoto| {
        files.insert(photo.view.image.hash);
    };

    let outgoing = Outgoing::read(node, album, Some(&link), progress_sender, take).await?;
    Ok((outgoing.heading.album, files))
}

/// Begins a link with these terms and new keys, and marks the former one as ended. After a failure the former one stays as it was.
async fn replace(
    node: &Handle,
    former: &LinkFiles,
    terms: Link,
    album_name: &str,
    password: Option<Secret>,
    progress_sender: &ProgressSender,
) -> Result<LinkFiles> {
    // An empty mount point would take the new link, while the old password goes on working.
    if WebSpace::open(&terms, former)?.get(ROOT).await?.is_none() {
        let why = "the link's folder is not there, so its password stays";
        return Err(Failure::new(Code::Unreachable, why, "is its disk mounted?"));
    }

    let make_keys = move || Keys::new(password.as_ref().map(|password| password.0.as_str()), &mut OsRng);
    let shows_own_answers = terms.answer_sources().contains(&terms.id);
    let mut link = Link {
        id: Record::new_id(),
        folder: new_secret()[..16].to_owned(),
        keys: blocking(make_keys).await,
        made: clock_ms(),
        problem: None,
        changes: Changes::default(),
        ..terms
    };
    if shows_own_answers {
        link.show_own_answers();
    }

    let files = LinkFiles { folder: former.folder.clone(), id: link.id.clone() };
    let turn = files.wait_for_turn().await?;
    Box::pin(begin(node, &link, album_name, &files, &turn, progress_sender)).await?;

    // The former link's last answers appear on the new one, so they are held if that holds answers.
    let shows_answers = link.answers.as_ref().is_some_and(|answers| answers.show);
    let end = move |former: &mut Link| {
        former.is_ended = true;
        if let Some(answers) = &mut former.answers {
            answers.show &= shows_answers;
        }
    };
    former.change(end).await?;
    Ok(files)
}

impl ChangedLink {
    /// A line for what visitors gain, and one for what they lose.
    fn differences(&self) -> String {
        let mut gains = Vec::new();
        if self.gained > 0 {
            gains.push(human::count(self.gained, "more photo", "more photos"));
        }
        gains.extend(self.widened.iter().map(|widening| {
            match widening {
                Widening::WholeAlbum => "all that is added in future",
                Widening::LaterPhotos => "what fits its selection in future",
                Widening::Originals => "originals, which may tell where they were taken",
                Widening::Names => "people's names",
                Widening::NoPassword => "entry without a password",
                Widening::Longer => "more time",
                Widening::Answers => "a way to answer",
            }
            .to_owned()
        }));

        let mut lines = String::new();
        if !gains.is_empty() {
            let verb = if self.is_dry_run { "would get" } else { "now get" };
            lines += &format!("visitors {verb} more: {}\n", gains.join("; "));
        }

        let lost = human::count(self.lost, "photo", "photos");
        let is_behind = matches!(self.link.status.state, LinkState::Failed | LinkState::Sending);
        match self.lost {
            0 => {}
            _ if self.is_dry_run => lines += &format!("visitors would lose {lost}\n"),
            _ if is_behind || self.is_former_open => lines += &format!("still to be deleted: {lost}\n"),
            _ => lines += &format!("deleted from the web space: {lost}\n"),
        }
        lines
    }
}

impl Show for ChangedLink {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("link is_dry_run gained lost widened replaces is_former_open"))
    }

    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        if self.is_dry_run {
            let notes = "nothing was changed\n".to_owned();
            return Page { out: self.differences(), notes, next: None };
        }

        let address = match (&self.replaces, self.is_former_open) {
            (None, _) => "its address stays",
            (Some(_), false) => "send this new address: the former one has ended",
            (Some(_), true) => "send this new address; the former one works until its files are deleted",
        };

        // A QR code is of use only for a new address.
        let mut page = self.link.page(paint, columns);
        if self.replaces.is_none() {
            page.out = format!("{}\n", shorten(&self.link.url, commands_core::entrances::URL_COLUMNS));
            page.notes = self.link.description();
        }
        page.notes += &format!("{}{address}\n", self.differences());
        page
    }

    fn warning(&self) -> Option<String> {
        self.link.warning()
    }
}
