//! `quit-album`: ends the user's membership, and deletes the album on this machine (`node::albums`). Without `--yes` the node first
//! asks, with the facts in a [`QuitQuestion`].
//!
//! Effects of `quit-album`: moves a file, ends a file, ends a place, ends a right.

use engine::OtherUse;
use node::albums::SetAside;
use node::custody::Custody;
use vault_sync::HasVaults as _;

use albums_commands::albums::entering::refresh_album_list;
use albums_commands::albums::list::pick_known_album;
use albums_commands::albums::only_here::OnlyHere;
use commands_core::common::transfers::has_other_members;
use commands_core::prelude::*;
use status_commands::sync::Sync;

/// How long members who are online get to fetch the newest images, and to say what they have, in milliseconds.
const SYNC_MS: u64 = 3_000;

/// End your membership, and delete the album from this computer
///
/// The album and its trash are deleted from this computer, except for files that your other albums also have. The other
/// members keep what you added. An original is deleted only if another member proves at that moment that they have a copy.
/// The remaining originals are listed in the output and set aside (see /storage). The command asks you to confirm, and
/// /undo cannot revert it.
///
/// An owner can quit an album only after handing it over with /setRole, or after /deleteAlbum. To close an album and remain
/// a member, use /leaveAlbum.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype quit-album trip --yes
  /quitAlbum")]
pub struct Arguments {
    /// Album, by name or id (default: the current one)
    #[arg(value_name = "ALBUM")]
    pub name: Vec<String>,
}

impl Typed for Arguments {
    arguments_are!([One(Album)].deleting());
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::FlagOrArgument;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = albums_commands::albums::named_album(&self.name, context)?;
        Ok(DoorTask::Ask(QuitAlbum { consent: Consent::Ask }.in_album(album).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct QuitAlbum {
    pub consent: Consent,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct QuitQuestion {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    /// Whether the album's history is on this machine. Without it the members cannot be told.
    pub here: bool,
    pub deleted: bool,
    /// About how many bytes would be freed.
    pub bytes: u64,
    /// The names of the images, also in the trash, that no other member's machine is known to have. They would be set aside.
    pub last_copies: Vec<String>,
    /// So would these: other machines had them, but too few of those can prove it now.
    pub unconfirmed: Vec<String>,
    /// The originals that the user has added, and that are deleted if others prove them. One other person may be enough.
    pub own_originals: Vec<String>,
    /// Last and unconfirmed copies that stay here, in another album.
    pub unsent: Vec<String>,
    /// The vaults that have originals of which no machine is known to have a copy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub only_in_vaults: Vec<String>,
    #[serde(flatten)]
    pub only_here: OnlyHere,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct QuitReport {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    /// The bytes of the files that were deleted.
    pub bytes: u64,
    /// The names of the images that were set aside, and that no other member's machine was known to have.
    pub last_copies: Vec<String>,
    /// All originals that too few members have proved, but for those in `unsent`.
    pub set_aside: Vec<SetAside>,
    /// The names of those that stay here, in another album.
    pub unsent: Vec<String>,
    /// As in the question.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub only_in_vaults: Vec<String>,
    /// Whether the members still have to hear of it. The album's history stays on this machine until then.
    pub pending: bool,
    /// Whether the user stays in the member list, because the album's history was not on this machine.
    pub still_member: bool,
}

impl Command for QuitAlbum {
    const NAME: &str = "quit-album";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const TAKES_ALBUM_AS_ARGUMENT: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("quit-album", |page| {
        Ok(QuitAlbum { consent: page.get("consent")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = QuitReport;

    fn agree(&mut self) {
        self.consent = Consent::All;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // The heir may have taken the album on while this computer was off.
        let label = call.album.clone();
        let handed_over = move |node: &mut Node| {
            node.album(label.as_deref()).ok().filter(|album| album.heir().is_some()).map(Album::id)
        };
        if let Some(id) = call.node.with(handed_over).await? {
            Box::pin(succession_commands::exchange::hear_about(call.node, vec![id])).await?;
        }

        let (id, is_shared) = find_album(call.node, call.album).await?;
        if is_shared && !matches!(self.consent, Consent::Quit { .. }) {
            let sync = Sync { timeout_ms: SYNC_MS, quiet: true, one_copy: false }.in_album(Some(id.into()));
            Box::pin(sync.run(call.node, call.progress)).await?;
        }
        // Later lists tell whether the quit was confirmed.
        refresh_album_list(call.node).await?;
        call.node.vaults().loaded_for(id).await?;
        let question = call.node.read_snapshot(move |node| QuitQuestion::about(node, id)).await?;
        match self.consent {
            Consent::Ask => {
                let only_here = OnlyHere::read(call.node, id).await?;
                return Err(QuitQuestion { only_here, ..question }.into_failure());
            }
            consent if !consent.covers(&question.consent()) => {
                let message = "more last copies or originals of yours are at stake than you were asked about; nothing was changed";
                return Err(Failure::new(Code::Busy, message, "type the command again"));
            }
            _ => {}
        }

        // With the turn it is this command that quits the album's archives, and can tell what they have set aside.
        let turn = call.node.successions().turn().await;
        let mut quit = node::albums::quit_with_progress(call.node, id, call.progress).await?;
        for of_archive in node::succession::quit_archives(call.node).await? {
            quit.bytes += of_archive.bytes;
            quit.set_aside.extend(of_archive.set_aside);
        }
        drop(turn);

        for vault in call.node.vaults().of(id).into_iter().filter(|_| !quit.is_finished) {
            // One that is away gets the quit line at a later visit.
            let _ = vault.write_changes().await;
        }
        quit.set_aside.sort_by(|a, b| a.name.cmp(&b.name));
        quit.unsent.sort();
        let QuitQuestion { album, album_id, here, mut last_copies, only_in_vaults, .. } = question;
        last_copies.retain(|name| quit.set_aside.binary_search_by(|file| file.name.cmp(name)).is_ok());
        Ok(QuitReport {
            album,
            album_id,
            bytes: quit.bytes,
            last_copies,
            set_aside: quit.set_aside,
            unsent: if is_shared { quit.unsent } else { Vec::new() },
            only_in_vaults,
            pending: !quit.is_finished,
            still_member: !here,
        })
    }
}

/// Finds the album, also if only the central server lists it, and checks that the user may quit it. Also returns whether it has
/// other members.
async fn find_album(node: &Handle, label: Option<AlbumLabel>) -> Result<(AlbumId, bool)> {
    let find = move |node: &mut Node| {
        node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?;
        let id = match (node.album_id(label.as_deref()), &label) {
            (Err(failure), Some(label)) if failure.code == Code::NotFound => pick_known_album(node, label)?,
            (id, _) => id?,
        };
        let Some(album) = node.engine.album(&id) else { return Ok((id, false)) };
        if node.my_role(album) == Role::Owner && !album.is_deleted() && node.followed(id) == id {
            let message = format!("you own {}, and an album needs its owner", album.name());
            if let Some(heir) = album.heir() {
                let heir = node.name_of(&heir);
                let hint = format!(
                    "you can quit once {heir} has typed \0/continueAlbum and you have followed; \0/status tells how far that is"
                );
                return Err(Failure::new(Code::Denied, message, hint));
            }

            let hint = "\0/setRole USER owner hands it over, and \0/deleteAlbum ends it for all members; after that \0/quitAlbum frees its disk space";
            return Err(Failure::new(Code::Denied, message, hint));
        }
        Ok((id, has_other_members(node, album)))
    };
    match node.with(find.clone()).await? {
        Err(failure) if failure.code == Code::NotFound => {
            refresh_album_list(node).await?;
            node.with(find).await?
        }
        found_or_failed => found_or_failed,
    }
}

impl QuitQuestion {
    fn about(node: &Snapshot, id: AlbumId) -> Self {
        let Some(album) = node.engine.album(&id).filter(|album| album.has_genesis()) else {
            let listed = node.central.listed_albums.iter().find(|listed| listed.album == id);
            let album = listed.map_or_else(|| human::short_id(&id.hex()), |listed| listed.name.clone());
            return Self { album, album_id: id.into(), ..Self::default() };
        };
        let (engine, plan) = (&node.engine, node::albums::plan_quit(node, album));
        let (name, deleted) = (album.name().to_owned(), album.is_deleted());
        let mut question = Self { album: name, album_id: id.into(), here: true, deleted, ..Self::default() };
        let is_going =
            |file: &BlobHash| engine.is_here(file) && plan.other_use(engine, file) == OtherUse::None;
        let mut freed: BTreeMap<BlobHash, u64> = plan.files().filter(|(file, _)| is_going(file)).collect();
        // Proofs read every file, so they are asked for only once the user is sure. The question goes by who could give them.
        let (custody, provers) = (Custody::of(node, album), BTreeSet::from_iter(engine.provers_for_quit(id)));
        let (needed, me) = (usize::from(node::keep::limits(node).copies), node.user());
        for original in plan.originals().filter(|original| engine.is_here(&original.blob)) {
            let at_others = custody
                .verdict_of(&original.blob, |place| place.holder().is_some_and(|home| Some(home.user) != me));
            let other_use = plan.other_use(engine, &original.blob);
            if at_others.exists()
                && other_use != OtherUse::Shown
                && engine.is_own_original(album, &original.blob)
            {
                question.own_originals.push(original.name.clone());
            }

            let holders = custody.holders(&original.blob).filter(|holder| !holder.contact.is_cut_off);
            if holders.filter(|holder| provers.contains(&holder.device)).count() >= needed {
                continue;
            }
            freed.remove(&original.blob);
            let names = match other_use {
                OtherUse::Shown => &mut question.unsent,
                _ if !at_others.exists() => &mut question.last_copies,
                _ => &mut question.unconfirmed,
            };
            names.push(original.name.clone());
        }
        for vault in node.handle.vaults().of(id) {
            if vault.originals_not_here(engine).iter().any(|blob| !custody.verdict_of_homes(blob).exists()) {
                question.only_in_vaults.push(vault.name());
            }
        }
        for archive in node.archives_of(id).iter().filter_map(|archive| engine.album(archive)) {
            question.add_archive(node, album, archive);
        }
        if !has_other_members(node, album) {
            question.unsent.clear();
        }
        for names in [
            &mut question.last_copies, &mut question.unconfirmed, &mut question.own_originals,
            &mut question.unsent,
        ] {
            names.sort();
        }
        Self { bytes: freed.into_values().fold(0, u64::saturating_add), ..question }
    }

    /// An archive is quit with its album. What only it has is set aside, unless a copy is proved.
    fn add_archive(&mut self, node: &Snapshot, album: &Album, archive: &Album) {
        let engine = &node.engine;
        let custody = Custody::of(node, archive);
        let plan = node::albums::plan_quit(node, archive);
        let originals = plan.originals().map(|original| original.blob).collect();
        let left_behind = node::custody::not_taken_over(node, archive.id(), originals);

        let is_going = |file: &BlobHash| {
            left_behind.contains(file)
                && engine.is_here(file)
                && plan.other_use(engine, file) != OtherUse::Shown
        };
        for original in plan.originals().filter(|original| is_going(&original.blob)) {
            let at_others = custody.verdict_of(&original.blob, |place| {
                place.holder().is_some_and(|home| Some(home.user) != node.user())
            });
            if at_others.exists() && engine.is_own_original(archive, &original.blob) {
                self.own_originals.push(original.name.clone());
            }
            let names = if at_others.exists() { &mut self.unconfirmed } else { &mut self.last_copies };
            names.push(original.name.clone());
        }

        let in_album = Custody::of(node, album);
        let is_in_no_home = |file: &BlobHash| {
            (left_behind.contains(file) || album.names_blob(file))
                && !custody.verdict_of_homes(file).exists()
                && !in_album.verdict_of_homes(file).exists()
        };
        for vault in node.handle.vaults().of(archive.id()) {
            let name = vault.name();
            if !self.only_in_vaults.contains(&name)
                && vault.originals_not_here(engine).iter().any(is_in_no_home)
            {
                self.only_in_vaults.push(name);
            }
        }
    }

    /// What a yes to this question agrees to.
    fn consent(&self) -> Consent {
        Consent::Quit { last_copies: self.last_copies.len(), own_originals: self.own_originals.len() }
    }

    /// The question for a person, with the failure for everybody else.
    fn into_failure(self) -> Failure {
        let mut failure = self.unasked_failure();
        let offer = self.only_here.offer(&self.album);
        failure.hint.extend(offer.lines().map(|line| format!("; {line}")));

        let confirmed = QuitAlbum { consent: self.consent() }.in_album(Some(self.album_id.into()));
        let otherwise = Otherwise::Stop("nothing was changed".to_owned());
        Question::about(self, "Quit the album?", confirmed, otherwise).attached_to(failure)
    }

    fn unasked_failure(&self) -> Failure {
        let mut message = format!("this deletes {} on this computer", self.album);
        if !self.last_copies.is_empty() {
            message += &format!(", sets aside the last known copy of {}", images_text(&self.last_copies));
        }
        if !self.unconfirmed.is_empty() {
            message += &format!(", leaves other copies of {} unconfirmed", images_text(&self.unconfirmed));
        }
        if !self.own_originals.is_empty() {
            message += &format!(", leaves your own {} to other members", images_text(&self.own_originals));
        }
        message += ", and nobody can be asked here whether you are sure";
        Failure::new(Code::Usage, message, "say so with --yes")
    }
}

/// `3 images (a.jpg, b.jpg and c.jpg)`
fn images_text(names: &[String]) -> String {
    format!("{} ({})", human::files(names.len() as u64), human::list_names(names, 5))
}

fn only_in_vaults_note(names: &[String]) -> String {
    if names.is_empty() {
        return String::new();
    }
    format!("the vault {} has the only known copy of some originals: keep it\n", human::list_names(names, 5))
}

impl Show for QuitQuestion {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_question(
            "album album_id here deleted bytes last_copies unconfirmed own_originals unsent only_in_vaults",
        ))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (album, bytes) = (clean(&self.album), human::bytes(self.bytes));
        let offer = self.only_here.offer(&self.album);
        if !self.here {
            return format!(
                "This takes {album} off your list. It is not on this computer, so its members cannot be told, and you stay one \
                 of them.\nTo end your membership, first \0/enterAlbum {}.\n{offer}",
                as_argument(&self.album)
            )
            .into();
        }
        let mut out =
            format!("This ends your membership of {album}, and deletes it on this computer ({bytes}).\n");
        if !self.last_copies.is_empty() {
            out += &format!(
                "Last copies: no other member is known to have {}. \0/sync passes them on; \0/export saves them.\n",
                images_text(&self.last_copies)
            );
        }
        if !self.unconfirmed.is_empty() {
            out += &format!(
                "Unconfirmed: too few members are online who could prove a copy of {}.\n",
                images_text(&self.unconfirmed)
            );
        }
        if !self.last_copies.is_empty() || !self.unconfirmed.is_empty() {
            out += "These are set aside, and kept until you delete them.\n";
        }
        if !self.own_originals.is_empty() {
            out += &format!(
                "Your own: you added {}. One other member's proof can be enough to delete them here, and you cannot get them back \
                 then. \0/export saves them.\n",
                images_text(&self.own_originals)
            );
        }
        if !self.unsent.is_empty() {
            out += &format!(
                "No other member can prove a copy of {}. They stay in another album of yours.\n",
                images_text(&self.unsent)
            );
        }
        out += &only_in_vaults_note(&self.only_in_vaults);
        if self.deleted {
            out += "The album is deleted, so the other members may delete their copies too.\n";
        }
        out += &offer;
        out.into()
    }
}

impl Show for QuitReport {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "album album_id bytes last_copies set_aside unsent only_in_vaults pending still_member",
        ))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut notes = String::new();
        if !self.last_copies.is_empty() {
            notes += &format!("no other member was known to have {}\n", images_text(&self.last_copies));
        }
        if !self.set_aside.is_empty() {
            let names: Vec<String> = self.set_aside.iter().map(|file| file.name.clone()).collect();
            notes += &format!(
                "set aside, as too few members proved a copy: {}; \0/storage shows where\n",
                images_text(&names)
            );
        }
        if !self.unsent.is_empty() {
            notes += &format!(
                "not proved by others, but in another album of yours: {}\n",
                images_text(&self.unsent)
            );
        }
        notes += &only_in_vaults_note(&self.only_in_vaults);
        if self.pending {
            notes += "no other member knows it yet; they hear of it, and get your last changes, when calotype runs here \
                      while one of them is online\n";
        }
        if self.still_member {
            notes += "it was not on this computer, so its members were not told; a curator can end your membership\n";
        }
        let out = format!("quit {} and freed {}", clean(&self.album), human::bytes(self.bytes));
        Page { notes, ..page_with_next(out, "\0/list") }
    }
}
