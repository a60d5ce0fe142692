//! `publish`: puts an album onto a static web space, encrypted, and answers with its link.
//!
//! Effects of `publish`: adds a place, adds a right.

use crate::page_input;
use publish_format::{Contents, Heading, Keys, Ledger, Site};
use rand::rngs::OsRng;
use remote::Place;

pub use crate::answering::intake::{AnswerIntake, LinkAnswers};
pub use crate::answering::terms::{AnswerFlags, AnswerWish};
use crate::answering::{intake, key};
use crate::cautions::{Plan, kept_files, near_limit};
use crate::destination::Destination;
use crate::link::{Link, LinkFiles, Turn};
use crate::list_published::PublishedLink;
use crate::probe::probe;
use crate::selection::{keys_of_people, settle_order};
use crate::space::WebSpace;
use crate::update::{Care, update};
use commands_core::arguments::place::PlaceFlags;
use commands_core::arguments::spaced_names::file_extension;
use commands_core::arguments::when;
use commands_core::entrances::shared_album::AlbumToShow;
use commands_core::entrances::{Record, checked_label, folder_of, new_secret};
use commands_core::prelude::*;
use commands_core::progress::report_progress;
use commands_core::selection::chosen::ChosenPhotos;
use commands_core::selection::image_choice::looks_like_pattern;
use commands_core::selection::select::SelectFlags;

/// Number of links that one machine keeps current.
const LINKS_MAX: usize = 32;
const LIFE_SECONDS_MAX: u64 = 100 * 366 * 24 * 60 * 60;

/// Publish an encrypted copy of the album on the web, with a link
///
/// The link works from anywhere, even while all members' computers are off. PLACE is s3://BUCKET/FOLDER, the address of a
/// WebDAV share, or a folder that another program serves or uploads. The web space sees only encrypted data, because the
/// key is part of the link. Without PLACE, the command uses the web space that you used last, which /webSpace shows.
///
/// Visitors see the album's description, and the photos and videos with their names, dates, captions and chapters. They do not see
/// locations, tags, comments, people or members. While calotype is running on this computer, it keeps the link up to date
/// with the album. You need the role contributor, and all members can see that the link exists.
///
/// With --add and --comment, visitors can send photos and comments. The web space must be set up for this: see
/// docs/reference/visitor-uploads.md.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype publish s3://family/web --url https://family.s3.amazonaws.com/web
  /publish --tag best --password")]
pub struct Arguments {
    /// A folder, s3://BUCKET/FOLDER, or the address of a WebDAV share; only with --url
    #[arg(value_name = "PLACE")]
    pub space: Option<String>,
    /// Show only these photos, by names or patterns (default: the whole album)
    #[arg(value_name = "NAME")]
    pub images: Vec<String>,
    /// The https:// address at which browsers find PLACE
    #[arg(long, value_name = "ADDRESS", requires = "space")]
    pub url: Option<String>,
    /// The server of an s3:// bucket that is not Amazon's
    #[arg(long, value_name = "URL", requires = "url")]
    pub endpoint: Option<String>,
    /// Read USER:PASSWORD of a share, or KEY:SECRET of a bucket, from FILE
    #[arg(long, value_name = "FILE", requires = "url")]
    pub secret_file: Option<PathBuf>,
    /// Also require a password from visitors; the command asks for it, or reads it with --password-file
    #[arg(long)]
    pub password: bool,
    /// Let visitors download originals, which may reveal where they were taken
    #[arg(long)]
    pub originals: bool,
    /// Show visitors the names of the people in the photos, and keep names and keywords in the originals
    #[arg(long)]
    pub names: bool,
    /// Delete the link after this time, or as soon after it as calotype is running
    #[arg(long = "for", value_name = "TIME", value_parser = when::parse_duration)]
    pub lasts: Option<Duration>,
    /// A note for yourself, such as who the link is for
    #[arg(long, value_name = "TEXT")]
    pub label: Option<String>,
    #[command(flatten)]
    pub answers: AnswerFlags,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for Arguments {
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        // Without `--url`, the first word is a name too.
        let first_name = self.space.take_if(|_| self.url.is_none());
        let is_place =
            |word: &str| word.contains('/') || paths::make_absolute(word.as_ref(), context).is_dir();
        if first_name.as_deref().is_some_and(is_place) {
            let hint = "add --url with the address at which browsers find it";
            return Err(Failure::new(Code::Usage, "a web space needs --url", hint));
        }

        // With `--url`, a first photo would be taken for the place, and the link could show the whole album.
        if self.space.as_deref().is_some_and(|word| !is_place(word) && is_name_of_photo(word)) {
            let hint = "put it before the names, or leave out --url to use the last web space";
            return Err(Failure::new(Code::Usage, "--url needs the PLACE of the web space", hint));
        }
        self.select.typed_names = first_name.into_iter().chain(self.images).collect();

        // Flattened, they would ask for the `--place` that selects images.
        let flags = PlaceFlags { endpoint: self.endpoint, secret_file: self.secret_file };
        let url = self.url.as_deref().map(remote::web::secure_address).transpose()?;
        let place = self.space.map(|typed| flags.place(&typed, false, context)).transpose()?;
        let request = Publish {
            url,
            place: place.map(Box::new),
            chosen: None,
            password: None,
            originals: self.originals,
            names: self.names,
            seconds: self.lasts.map(|it| it.as_secs()),
            label: self.label,
            select: self.select,
            answers: self.answers.into_wish(context)?,
            waits: true,
        }
        .in_album(context.album());

        Ok(match context.link_password_source(self.password)? {
            Some(from) => DoorTask::NeedsPassword { command: PasswordCommand::OfLink(request.into()), from },
            None => DoorTask::Ask(request.into()),
        })
    }
}

fn is_name_of_photo(word: &str) -> bool {
    let ending = file_extension(word).unwrap_or_default().to_ascii_lowercase();
    looks_like_pattern(word) || album_import::IMAGE_ENDINGS.contains(&ending.as_str())
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Publish {
    /// Without `place` and `url`, the remembered web space is meant.
    pub place: Option<Box<Place>>,
    pub url: Option<String>,
    /// The photos that were picked in the gallery. `None`: all that `select` chooses.
    pub chosen: Option<ChosenPhotos>,
    pub password: Option<Secret>,
    pub originals: bool,
    pub names: bool,
    pub seconds: Option<u64>,
    pub label: Option<String>,
    pub select: SelectFlags,
    /// What its visitors may send back.
    pub answers: AnswerWish,
    /// Whether the reply waits for the photos. Otherwise the keeper sends them.
    pub waits: bool,
}

impl Command for Publish {
    const NAME: &str = "publish";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Album(|request, album| {
        let gets_new_photos = request.chosen.is_none() && request.select.typed_names.is_empty();
        gets_new_photos.then_some(SharedAlbum::ForOutsiders(album))
    });
    const IS_AWAITED_AFTER_STOP: bool = true;
    selects_by!(select);
    completes_names_in!(select.typed_names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("publish", |page| {
        Ok(Publish {
            place: page.has("place").then(|| page.vault_place()).transpose()?.map(Box::new),
            chosen: page.if_chosen(PageInput::chosen_photos)?,
            url: page.get::<Option<String>>("url")?.filter(|url| !url.is_empty()),
            password: page.get("password")?,
            originals: page.get("originals")?,
            names: page.get("names")?,
            seconds: page.get("seconds")?,
            label: page.get("label")?,
            select: page_input::link_selection(page)?,
            answers: page_input::answer_wish(page)?,
            waits: false,
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = PublishedLink;

    fn set_password(&mut self, password: Secret) {
        self.password = Some(password);
    }

    fn given_originals(&self, album: Option<AlbumLabel>) -> Option<GivenOriginals> {
        self.originals.then_some(GivenOriginals::ByNewLink(album))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let answers = self.answers.clone();
        let waits = self.waits;
        let folder = folder_of(call.node).await?;
        let remembered = Destination::remembered(&folder).await.ok().flatten();
        let named = Destination::named(self.place.as_deref(), self.url.as_deref())?;
        let destination = match &named {
            Some(named) => named.clone(),
            None => Destination::required(&folder).await?,
        };
        destination.refuse_folder_with_home(call.node).await?;
        let (mut link, album) = self.into_link(call.album.clone(), call.node, destination.clone()).await?;
        link.answers = answers.applied_to(&link, &folder).await?;
        link.show_own_answers();

        // This is said before anything is sent, so that there is time to stop.
        let plan = Plan { album: Some(link.album.into()), select: link.select.clone(), grant: link.grant() };
        let limit = near_limit(call.node, &folder, &destination, Some(plan)).await?;
        if let Some(text) = limit.as_ref().map(|caution| caution.text()) {
            call.node.enqueue(move |node| node::news::warn(node, text));
        }

        let files = LinkFiles { folder, id: link.id.clone() };
        let others = LinkFiles::all(&files.folder).await;
        if others.len() >= LINKS_MAX {
            let why = format!("this computer has {LINKS_MAX} published links, which is the most");
            return Err(Failure::new(Code::TooLarge, why, "end one with \0/published --end ID"));
        }
        if named.is_none() {
            destination.refuse_folder_that_is_away(&files.folder).await?;
        }
        let _ = report_progress(call.progress, "trying the web space", 0, 0, "nothing");
        let turn = files.wait_for_turn().await?;
        Box::pin(begin(call.node, &link, &album, &files, &turn, call.progress)).await?;
        destination.renew_links(others).await;
        if let Some(key) = answers.key {
            key::remember(&files.folder, &link.place.address, key).await?;
        }
        let sent =
            if waits { update(call.node, &files, &turn, Care::Changes, call.progress).await } else { Ok(()) };
        drop(turn);
        if !call.progress.is_closed() {
            Box::pin(probe(call.node, &files)).await?;
        }
        let Some(link) = files.link().await? else {
            return Err(Failure::new(
                Code::NotFound,
                "the link has ended before all was sent",
                "publish it again",
            ));
        };

        // Another place whose link does not open must not replace the remembered one.
        let is_other_place =
            remembered.is_some_and(|before| !before.place.address.is_same_folder(&link.place.address));
        if named.is_some() && (!is_other_place || link.problem.is_none()) {
            Destination::remember(&files.folder, named).await?;
        }

        let mut published = PublishedLink::new(&link, album, files.status().await).with_intake(&files).await;
        published.cautions.extend(limit);
        published.cautions.extend(kept_files(&destination, link.has_versioning).await);
        match sent {
            Ok(()) => Ok(published),
            Err(failure) => Err(Failure { code: Code::Partial, ..failure }.with_reply(published)),
        }
    }
}

impl Publish {
    /// Checks the request. Also returns the album's name.
    async fn into_link(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
        destination: Destination,
    ) -> Result<(Link, String)> {
        let Publish { mut chosen, password, originals, names, seconds, label, select, .. } = self;
        let album = album_label;
        let mut select = SelectFlags { stacks: true, ..select };
        let look = move |node: &Snapshot| {
            let shown = AlbumToShow::find(node, album.as_deref())?;
            let album = node.album(album.as_deref())?;

            // A name can pass to another photo, so the link keeps the photos themselves.
            if !select.typed_names.is_empty() {
                chosen = Some(ChosenPhotos::selected_by(node, album, select)?);
                select = SelectFlags { stacks: true, ..SelectFlags::default() };
            }
            select.find(node, album)?;
            settle_order(node, album, &mut select)?;
            let people = keys_of_people(album, &select);
            Ok::<_, Failure>((shown, select, people, chosen))
        };
        let (AlbumToShow { id: album, name, user: maker }, select, people, chosen) =
            node.read_snapshot(look).await??;
        check_terms(seconds, password.as_ref(), "give a time such as --for 30d, or none")?;
        let link = Link {
            id: Record::new_id(),
            album,
            maker,
            label: checked_label(label)?,
            place: destination.place,
            address: destination.address,
            folder: new_secret()[..16].to_owned(),
            keys: blocking(move || Keys::new(password.as_ref().map(|it| it.0.as_str()), &mut OsRng)).await,
            select,
            people,
            chosen,
            has_versioning: false,
            originals,
            names,
            made: clock_ms(),
            until: seconds.map(|seconds| clock_ms() + seconds * 1000),
            is_ended: false,
            opens_by_folder: false,
            problem: None,
            changes: Default::default(),
            answers: None,
            shows_answers_of: BTreeSet::new(),
            took_answers: false,
        };
        Ok((link, name))
    }
}

/// `life_hint` is for a link that would last too long, or not at all.
pub(super) fn check_terms(seconds: Option<u64>, password: Option<&Secret>, life_hint: &str) -> Result<()> {
    if seconds.is_some_and(|seconds| !(1..=LIFE_SECONDS_MAX).contains(&seconds)) {
        let why = "a link lasts a second at least, and 100 years at most";
        return Err(Failure::new(Code::Usage, why, life_hint));
    }
    if password.is_some_and(|password| password.0.trim().is_empty()) {
        return Err(Failure::new(Code::Usage, "the password has only blanks", "choose a few words"));
    }
    Ok(())
}

/// Puts up an empty album, and then tells the members. If this is cut off, the keeper finds a link that nobody was told of, and
/// deletes it.
pub(super) async fn begin(
    node: &Handle,
    link: &Link,
    album: &str,
    files: &LinkFiles,
    turn: &Turn,
    progress_sender: &ProgressSender,
) -> Result<()> {
    let Err(failure) = Box::pin(put_up(node, link, album, files)).await else { return Ok(()) };

    // What was written goes again, as far as the web space lets it.
    let _ = update(node, files, turn, Care::Changes, progress_sender).await;
    files.remove(turn).await.and(Err(failure))
}

async fn put_up(node: &Handle, link: &Link, album: &str, files: &LinkFiles) -> Result<()> {
    let space = WebSpace::open(link, files)?;
    space.create().await?;
    files.create(link.clone()).await?;
    if space.has_versioning().await? {
        files.change(|link| link.has_versioning = true).await?;
    }

    Box::pin(intake::open(node, files, link)).await?;

    let mut site = Site::new(space, link.keys.clone(), Ledger::default());
    site.open(link.page(), 0).await?;
    let heading = Heading { album: album.to_owned(), answers: link.answer_kinds(), ..Heading::default() };
    site.show(&Contents { heading, ..Contents::default() }).await?;
    site.close().await?;
    link.announcement().write(node).await
}
