//! The commands that the gallery's page may give. [`request_for`] is the closed list: an arm makes a command's own request of the
//! fields that the page has sent. What an arm does not read is refused, so no path, pattern or server comes from a page,
//! except the place of a vault or a web space, and the central of an account that this machine's own browser brings here.
//! Which browsers may send the request is said by the request itself ([`Access`]), and each arm says whether it works away from
//! home (`rule`).
//!
//! `input` reads fields and images, `keys` takes from a reply what a page must not get, and `answer` adds what only a page needs.
//! `visitors` takes out the paths of this computer for the least trusted phones.

mod answer;
mod input;
mod keys;
mod library;
mod rule;
mod visitors;

pub use self::answer::page_answer;
use self::input::Input;
pub use self::input::PageFields;
use self::rule::{Rule, anywhere, at_home, at_home_either};
use crate::account::approve_device::Approval;
use crate::account::devices::Devices;
use crate::albums::list::List;
use crate::albums::members_of::CreateWithMembers;
use crate::api::*;
use crate::common::codes;
use crate::dates::correction::Correction;
use crate::editing::filter::EditKind;
use crate::editing::versions::upright::Wording;
use crate::people::invites::Invites;
use crate::prelude::*;
use crate::system::health::{Health, HealthKeys};
use crate::vaults::remove_vault::OnlyCopies;

/// How long a join looks for its code, and waits for an answer, in milliseconds.
const JOIN_TIMEOUT_MS: u64 = 60_000;
/// Most tiles that a page gets for files that it names.
const TILES_MAX: usize = 500;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PageCommand {
    /// The album in the page's address. Unlike elsewhere, `None` never means the current one.
    pub album: Option<String>,
    /// The name of a request, as on the socket.
    pub command: String,
    pub fields: PageFields,
    pub images: Option<Vec<PageImage>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uploads: Option<PageUploads>,
    /// Whether the browser is on this machine. [`PageCommand::sent_by`] sets it.
    #[serde(default)]
    pub is_local: bool,
}

/// Files that the gallery's server has received. The server fills this in, never the page.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PageUploads {
    pub paths: Vec<PathBuf>,
}

/// The command of a phone that is paired for a limited time. It is a request of its own, because an older node refuses that, and
/// would ignore a field.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VisitorCommand(pub PageCommand);

/// Where a page may give a command, and how its request is made. `None` if no page may give it.
fn request_for(command: &str) -> Option<Rule> {
    Some(match command {
        // Images.
        "add" => anywhere(|page| {
            let PageUploads { paths } = page.uploads()?;
            Ok(act(page.album()?, GalleryChange::Add { paths, from_folder: page.get("from_folder")? }))
        }),
        "rate" => anywhere(|page| {
            Ok(act(page.album()?, GalleryChange::Rate { images: page.images()?, stars: page.get("stars")? }))
        }),
        "take-heart-back" => anywhere(library::take_heart_back),
        "remove" => at_home(|page| {
            Ok(act(
                page.album()?,
                GalleryChange::Remove { images: page.images()?, stacks: page.get("stacks")? },
            ))
        }),
        "restore" => at_home(|page| {
            Ok(act(
                page.album()?,
                GalleryChange::Restore { images: page.images()?, stacks: page.get("stacks")? },
            ))
        }),
        "filter" => at_home_either::<GalleryAct, GalleryEdit>(|page| {
            let (album, images, recipe) = (page.album()?, page.images()?, page.required("recipe")?);
            let show: bool = page.get("show")?;
            let kind = match (page.get::<bool>("separate")?, page.get::<bool>("on_shown")?) {
                (true, _) => EditKind::Separate,
                (false, true) => EditKind::Show,
                (false, false) => {
                    return Ok(Request::from(act(album, GalleryChange::Filter { images, recipe, show })));
                }
            };
            Ok(Request::from(GalleryEdit { album, images, recipe, kind }))
        }),
        "stage" => at_home(|page| Ok(Stage { album: page.album()?, act: page.required("act")? })),
        "info" => anywhere(|page| Ok(Info { album: page.album()?, name: page.one_image()? })),
        "verify" => at_home(|page| Ok(Verify { album: page.album()?, name: page.one_image()? })),
        "tags" => anywhere(|page| Ok(Tags { album: page.album()? })),
        "tag" => at_home(|page| {
            Ok(Tag {
                album: page.album()?,
                word: page.get("word")?,
                names: Vec::new(),
                select: page.select()?,
                stacks: Default::default(),
            })
        }),
        "untag" => at_home(|page| {
            Ok(Untag {
                album: page.album()?,
                word: page.get("word")?,
                names: Vec::new(),
                select: page.select()?,
                stacks: Default::default(),
            })
        }),
        "caption" => at_home(|page| {
            Ok(Caption {
                album: page.album()?,
                words: page.words()?,
                clear: page.get("clear")?,
                select: page.select()?,
                stacks: Default::default(),
            })
        }),
        "comment" => anywhere(|page| {
            Ok(Comment { album: page.album()?, words: page.words()?, select: page.select()? })
        }),
        "comments" => anywhere(|page| {
            Ok(Comments { album: page.album()?, name: page.one_image()?, remove: page.get("remove")? })
        }),
        "set-date" => at_home_either::<SetDate, Correction>(library::set_date),
        "set-place" => at_home(|page| {
            let (to, clear) = (page.get("to")?, page.get("clear")?);
            Ok(SetPlace {
                album: page.album()?,
                names: Vec::new(),
                to,
                clear,
                select: page.select()?,
                stacks: Default::default(),
            })
        }),
        "rename-image" => at_home(|page| {
            Ok(RenameImage { album: page.album()?, which: page.stacks()?, new_name: page.get("new_name")? })
        }),
        "turn" => at_home_either::<Turn, Correction>(library::turn),
        "set-top" => {
            at_home(|page| Ok(SetTop { album: page.album()?, names: Vec::new(), select: page.select()? }))
        }
        "uncovers" => anywhere(library::uncovers),
        "copy-image" => anywhere(|page| library::transfer(page, false)),
        "move-image" => at_home(|page| library::transfer(page, true)),
        "only-here" => anywhere(library::count_only_here),

        // Who is in the photos.
        "people" => {
            anywhere(|page| Ok(People { album: page.album()?, image: None, hidden: page.get("hidden")? }))
        }
        "people-in" => anywhere(|page| {
            Ok(People { album: page.album()?, image: Some(page.one_image()?), hidden: false })
        }),
        "name-person" => at_home(|page| {
            let (person, area) = (page.get("person")?, page.get("box")?);
            Ok(NamePerson { album: page.album()?, person, names: Vec::new(), area, select: page.select()? })
        }),
        "unname-person" => at_home(|page| {
            Ok(UnnamePerson {
                album: page.album()?,
                person: page.get("person")?,
                names: Vec::new(),
                select: page.select()?,
            })
        }),
        "rename-person" => at_home(|page| {
            Ok(RenamePerson {
                album: page.album()?,
                person: page.get("person")?,
                new_name: page.get("new_name")?,
            })
        }),
        "merge-people" => {
            at_home(|page| Ok(MergePeople { album: page.album()?, people: page.get("people")? }))
        }
        "split-person" => at_home(|page| {
            let to: Option<String> = page.get("to")?;
            let select = if to.is_some() { page.select()? } else { SelectFlags::default() };
            Ok(SplitPerson {
                album: page.album()?,
                person: page.get("person")?,
                names: Vec::new(),
                to,
                select,
            })
        }),
        "hide-person" => at_home(|page| {
            Ok(HidePerson { album: page.album()?, person: page.get("person")?, off: page.get("off")? })
        }),
        "forget-person" => {
            at_home(|page| Ok(ForgetPerson { album: page.album()?, person: page.get("person")? }))
        }
        "forbid-faces" => at_home(|page| Ok(ForbidFaces { album: page.album()?, off: page.get("off")? })),

        // Finding.
        "find" => anywhere(|page| {
            Ok(FindHits {
                album: page.album()?,
                wanted: page.get("wanted")?,
                more: page.get("more")?,
                view: page.get("view")?,
                order: page.get("order")?,
            })
        }),
        "tiles" => anywhere(|page| {
            let from = TilesFrom::Files(page.get("files")?);
            Ok(Tiles { album: page.album()?, view: TimelineView::default(), from, limit: TILES_MAX })
        }),
        "index" => at_home(|page| {
            Ok(Index { album: page.album()?, download: page.get("download")?, ..Index::default() })
        }),
        "index-faces" => at_home(|page| {
            let index = Index { album: page.album()?, download: page.get("download")?, ..Index::default() };
            Ok(IndexFaces { index, off: page.get("off")? })
        }),
        "faces" => at_home(|page| {
            Ok(Faces {
                album: page.album()?,
                group: page.get("group")?,
                person: page.get("person")?,
                all: page.get("all")?,
                hide: page.get("hide")?,
                unhide: page.get("unhide")?,
                limit: page.get("limit")?,
            })
        }),
        "name-faces" => at_home(|page| {
            Ok(NameFaces {
                album: page.album()?,
                person: page.get("person")?,
                faces: page.get("faces")?,
                except: page.get("except")?,
                ..NameFaces::default()
            })
        }),
        "map-places" => anywhere(|page| Ok(MapPlaces { album: page.album()?, limit: page.limit(100)? })),
        "map-window" => anywhere(|page| {
            Ok(MapWindow { album: page.album()?, level: page.get("level")?, window: page.get("window")? })
        }),
        "duplicates" => anywhere(|page| {
            let select = SelectFlags { limit: page.limit(50)?, twins: true, ..SelectFlags::default() };
            Ok(Duplicates { album: page.album()?, select, ..Duplicates::default() })
        }),
        "keep-best" => at_home(|page| Ok(KeepCopies { album: page.album()?, groups: page.get("groups")? })),

        // Chat and history.
        "undo" => at_home(|page| {
            let by_visitor = page.sender() < Access::Paired;
            Ok(act(page.album()?, GalleryChange::Undo { commands: page.required("commands")?, by_visitor }))
        }),
        "say" => anywhere(|page| Ok(Say { album: page.album()?, text: page.get("text")? })),
        "remove-chat" => at_home(|page| {
            let lines = OwnLines::Exactly { text: page.get("text")?, at: page.get("at")? };
            Ok(RemoveChat { album: page.album()?, lines })
        }),
        "chat" => anywhere(|page| {
            Ok(Chat { album: page.album()?, limit: page.limit(200)?, since: page.get("since")? })
        }),
        "unread" => anywhere(|page| Ok(ListUnread { seen: page.get("seen")? })),
        "log" => anywhere(|page| {
            Ok(Log {
                album: page.album()?,
                limit: page.limit(50)?,
                offset: page.get("offset")?,
                by: page.get("by")?,
                image: None,
                brief: true,
            })
        }),
        "held" => anywhere(|page| {
            Ok(Held {
                album: page.album()?,
                act: page.get_or("act", HeldAct::List)?,
                which: page.get("which")?,
                all: page.get("all")?,
            })
        }),

        // The account.
        "register" => at_home(|page| page.new_account()),
        "login" => at_home(|page| Ok(Login { user: page.get("user")?, password: page.get("password")? })),
        "set-name" => at_home(|page| Ok(SetName { name: page.get("name")? })),
        "devices" => at_home(|_| Ok(Devices {})),
        "recovery-words" => at_home(|page| Ok(RecoveryWords { password: page.get("password")? })),
        "change-password" => at_home(|page| {
            let root_key_from = match page.get("words")? {
                Some(words) => RootKeySource::Words(words),
                None => RootKeySource::Password(page.get("password")?),
            };
            Ok(ChangePassword { root_key_from, new_password: page.new_password("new_password")? })
        }),
        "approve-device" => at_home(|page| Ok(ApproveDevice { password: page.get("password")? })),
        "approval" => at_home(|_| Ok(Approval {})),
        "link" => at_home(|page| {
            let (code, host) = codes::parse_code_and_central(&[page.get("code")?])?;
            Ok(Link { code, host })
        }),
        "revoke-device" => {
            at_home(|page| Ok(RevokeDevice { device: page.get("device")?, password: page.get("password")? }))
        }
        "recover" => at_home(|page| {
            Ok(Recover {
                user: check::user_name(&page.get::<String>("name")?)?,
                words: page.get("words")?,
                password: page.new_password("password")?,
                anew: page.get("anew")?,
                vault: page.has("place").then(|| page.confirmed_place()).transpose()?.map(Box::new),
                host: page
                    .get::<Option<String>>("host")?
                    .as_deref()
                    .map(codes::complete_address)
                    .transpose()?,
            })
        }),
        "notices" => anywhere(|page| {
            let on: Option<bool> = page.get("on")?;
            Ok(Notices { album: if on.is_some() { page.album()? } else { None }, on })
        }),
        "begin" => at_home(|page| {
            let ((code, host), account) = (page.invitation()?, page.within("account")?.new_account()?);
            Ok(Begin { code, host, account, timeout_ms: JOIN_TIMEOUT_MS })
        }),
        "join" => at_home(|page| {
            let (code, host) = page.invitation()?;
            Ok(Join { code, host, account: None, timeout_ms: JOIN_TIMEOUT_MS })
        }),

        // Albums and members.
        "list" => anywhere(|_| Ok(List {})),
        "create-album" => at_home_either::<CreateAlbum, CreateWithMembers>(|page| {
            let create = CreateAlbum { name: check::album_name(&page.get::<String>("name")?)? };
            Ok(match page.get("members_of")? {
                Some(members_of) => CreateWithMembers { create, members_of }.into(),
                None => create.into(),
            })
        }),
        "enter-album" => at_home(|page| Ok(EnterAlbum::new(page.album()?.unwrap_or_default()))),
        "rename-album" => at_home(|page| Ok(RenameAlbum { album: page.album()?, name: page.get("name")? })),
        "describe-album" => {
            at_home(|page| Ok(DescribeAlbum { album: page.album()?, text: page.get("text")? }))
        }
        "set-cover" => {
            at_home(|page| Ok(SetCover { album: page.album()?, name: page.if_chosen(Input::one_image)? }))
        }
        "delete-album" => at_home(|page| Ok(DeleteAlbum { album: page.album()? })),
        "quit-album" => at_home(|page| {
            Ok(QuitAlbum { album: page.album()?, consent: page.get_or("consent", QuitConsent::Ask)? })
        }),
        "hand-over" => at_home(|page| {
            Ok(HandOver {
                album: page.album()?,
                user: page.get("user")?,
                all_albums: page.get("all_albums")?,
                password: page.get("password")?,
                password_from: None,
            })
        }),
        "continue-album" => at_home(|page| {
            let album = if page.get::<bool>("all_handed_over")? { None } else { page.album()? };
            let all_albums = page.get::<bool>("all_albums")? || album.is_none();
            Ok(ContinueAlbum { album, without: page.get("without")?, all_albums })
        }),
        "follow-albums" => at_home(|page| {
            Ok(FollowAlbums { albums: page.get("albums")?, all_albums: false, consent: page.get("consent")? })
        }),
        "invite" => at_home(|page| {
            Ok(Invite {
                album: page.album()?,
                role: page.get_or("role", Role::Contributor.to_string())?,
                uses: page.uses()?,
            })
        }),
        "invite-back" => at_home(|page| Ok(InviteBack { user: page.get("user")? })),
        "invites" => at_home(|_| Ok(Invites {})),
        "cancel-invite" => at_home(|page| Ok(CancelInvite { number: page.get("number")? })),
        "set-role" => at_home(|page| {
            Ok(SetRole { album: page.album()?, user: page.get("user")?, role: page.required("role")? })
        }),
        "last-copies" => at_home(|page| {
            let of = match page.get("device")? {
                Some(device) => CutOff::Device(device),
                None => CutOff::Member { album: page.album()?, user: page.get("user")? },
            };
            Ok(LastCopies { of, fetch: page.get("fetch")? })
        }),
        "remove-user" => at_home(|page| Ok(RemoveUser { album: page.album()?, user: page.get("user")? })),

        // Phones' apps and file managers.
        "connect" => at_home(|page| {
            Ok(Connect {
                kind: page.required("kind")?,
                album: page.get("into")?,
                label: page.get("label")?,
                see: page.get("see")?,
                by_address: false,
                no_lan: false,
                renew: page.get("renew")?,
            })
        }),
        "feeders" => at_home(|page| Ok(Feeders { album: page.album()?, link: None })),
        "connections" => at_home(|page| Ok(Connections { end: page.get("end")? })),

        // Televisions.
        "invite-tv" => {
            at_home(|page| Ok(InviteTv { album: page.album()?, no_lan: false, is_album_named: true }))
        }
        "admit-tv" => at_home(|page| {
            Ok(AdmitTv {
                album: page.album()?,
                digits: page.get("digits")?,
                seconds: page.get("seconds")?,
                label: page.get("label")?,
            })
        }),

        // A guest link to chosen photos. It cannot let guests add, since they would not see what they have added.
        "guest-link" => at_home(|page| {
            let chosen = page.chosen_photos()?;
            library::guest_link(page, Some(chosen))
        }),

        // Published links.
        "web-space" => at_home(|page| {
            let deed = if page.get("forget")? {
                WebSpaceDeed::Forget
            } else if page.has("answer_key") {
                WebSpaceDeed::RememberAnswerKey(page.answer_key()?)
            } else if page.has("place") {
                WebSpaceDeed::Remember(page.destination()?)
            } else {
                WebSpaceDeed::Show { album: page.album()?, chosen: page.if_chosen(Input::chosen_photos)? }
            };
            Ok(ManageWebSpace { deed })
        }),
        "test-place" => at_home(|page| {
            let deed = if page.has("url") {
                WebSpaceDeed::Test(Some(page.destination()?))
            } else if page.has("place") {
                WebSpaceDeed::TestStorage(Box::new(page.confirmed_place()?))
            } else {
                WebSpaceDeed::Test(None)
            };
            Ok(ManageWebSpace { deed })
        }),
        "publish" => at_home_either::<Publish, PublishForAnswers>(|page| {
            Ok(PublishForAnswers::request(
                Publish {
                    album: page.album()?,
                    place: if page.has("place") {
                        Box::new(page.vault_place()?)
                    } else {
                        Destination::no_place()
                    },
                    chosen: page.if_chosen(Input::chosen_photos)?,
                    url: page.get("url")?,
                    password: page.get("password")?,
                    originals: page.get("originals")?,
                    names: page.get("names")?,
                    seconds: page.get("seconds")?,
                    label: page.get("label")?,
                    select: SelectFlags {
                        tags: page.get("tags")?,
                        min_rating: page.get("min_rating")?,
                        ..SelectFlags::default()
                    },
                    waits: false,
                },
                page.answer_wish()?,
            ))
        }),
        "answers" => at_home(|page| {
            Ok(Answers { album: page.album()?, let_out: page.get("let_out")?, remove: page.get("remove")? })
        }),
        "published" => at_home(|page| {
            Ok(Publications {
                album: page.album()?,
                update: page.get("update")?,
                resend: None,
                end: page.get("end")?,
                forget: page.get("forget")?,
            })
        }),
        "change-link" => at_home(|page| {
            Ok(ChangeLink {
                id: page.get("id")?,
                all_photos: page.get("all_photos")?,
                select: SelectFlags {
                    tags: page.get("tags")?,
                    min_rating: page.get("min_rating")?,
                    ..SelectFlags::default()
                },
                password: page.get("password")?,
                no_password: page.get("no_password")?,
                originals: page.get("originals")?,
                names: page.get("names")?,
                seconds: page.get("seconds")?,
                forever: page.get("forever")?,
                label: page.get("label")?,
                answers: page.answer_wish()?,
                dry_run: page.get("dry_run")?,
                waits: false,
            })
        }),
        "view-link" => at_home(|page| Ok(ViewLink { album: page.album()?, id: page.get("id")? })),

        // Vaults.
        "vaults" => anywhere(|page| {
            Ok(Vaults {
                album: page.album()?,
                all_albums: page.get("all_albums")?,
                check: page.get("check")?,
                tidy: page.get("tidy")?,
                cached: page.get("cached")?,
            })
        }),
        "add-library" => at_home(|page| {
            Ok(AddLibrary {
                place: page.confirmed_place()?,
                name: page.get("name")?,
                previews_only: page.get("previews_only")?,
                password: page.get("password")?,
            })
        }),
        "add-vault" => at_home(|page| {
            Ok(AddVault {
                album: page.album()?,
                place: page.confirmed_place()?,
                name: page.get("name")?,
                previews_only: page.get("previews_only")?,
                with_originals: page.get("with_originals")?,
                share: page.power_over_vault("share")?,
                password: page.get("password")?,
            })
        }),
        "remove-vault" => at_home(|page| {
            Ok(RemoveVault {
                album: page.album()?,
                name: page.get("name")?,
                delete: page.power_over_vault("delete")?,
                all_albums: page.power_over_vault("all_albums")?,
            })
        }),
        "trust-vault" => at_home(|page| {
            Ok(TrustVault { album: page.album()?, name: page.get("name")?, trusted: page.get("trusted")? })
        }),
        "invite-link" => at_home(|page| {
            Ok(InviteLink { album: page.album()?, role: page.get("role")?, uses: page.uses()? })
        }),

        // What this machine keeps.
        "storage" => anywhere(|page| {
            let set = page.get::<Option<StorageChange>>("set")?.map(StorageChange::checked).transpose()?;
            Ok(Storage {
                album: if matches!(set, Some(StorageChange::Keep(_))) { page.album()? } else { None },
                set,
            })
        }),
        "health" => anywhere(|_| Ok(Health {})),
        "holders" => anywhere(|page| {
            let mut flags = page.within("select")?;
            let (copies, limit, offset) = (flags.get("copies")?, flags.limit(200)?, flags.get("offset")?);
            flags.finish()?;
            let by_computer = Option::is_some(&copies);
            let chosen = page.if_chosen(Input::select)?.unwrap_or_default();
            Ok(Holders {
                album: page.album()?,
                names: Vec::new(),
                select: SelectFlags { copies, limit, offset, twins: true, by_computer, ..chosen },
            })
        }),
        "pin" => at_home(|page| {
            Ok(Pin { album: page.album()?, which: page.files()?, pinned: page.get_or("pinned", true)? })
        }),
        "free-space" => at_home(|page| {
            Ok(FreeSpace {
                album: page.album()?,
                names: Vec::new(),
                select: page.if_chosen(Input::select)?.unwrap_or_default(),
            })
        }),
        "purge" => at_home(|page| {
            Ok(Purge {
                album: page.album()?,
                which: page.if_chosen(Input::stacks_or_trash)?,
                consent: page.get_or("consent", Consent::Ask)?,
            })
        }),
        "purges" => anywhere(|page| Ok(Purges { album: page.album()?, limit: page.limit(20)? })),
        "call-back" => at_home(|page| Ok(CallBack { album: page.album()?, digits: page.get("digits")? })),

        // The page's Trash.
        "whole-trash" => anywhere(|page| {
            let (only, moved, offset) = (page.get("only")?, page.get("moved")?, page.get("offset")?);
            Ok(WholeTrash { only, moved, offset, limit: page.limit(60)?.unwrap_or_default() })
        }),
        "set-aside" => at_home(|page| Ok(ListSetAside { with_other_people: page.sender() >= Access::Local })),
        // Not the album of the page's address, for which the server has a default.
        "restore-set-aside" => at_home(|page| {
            let with_other_people = page.sender() >= Access::Local;
            Ok(RestoreSetAside { album: page.get("to")?, folder: page.get("folder")?, with_other_people })
        }),
        "delete-set-aside" => {
            at_home(|page| Ok(DeleteSetAside { folder: Some(page.get("folder")?), is_confirmed: true }))
        }
        _ => return None,
    })
}

fn act(album: Option<String>, deed: GalleryChange) -> GalleryAct {
    GalleryAct { album, deed }
}

impl Command for PageCommand {
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::AsInnerRequest;

    fn access(&self) -> Access {
        if self.is_local { Self::ACCESS } else { Access::Paired }
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let sender = self.access();
        self.run_for(sender, node, progress_sender).await
    }
}

impl Command for VisitorCommand {
    const ACCESS: Access = Access::Visitor;
    const REVEALS: Reveals<Self> = Reveals::AsInnerRequest;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let home = node.with(|node| node.home.path().to_owned()).await?;
        let answer = self.0.run_for(Self::ACCESS, node, progress_sender).await;
        visitors::withhold_paths(answer, &home)
    }
}

impl PageCommand {
    /// Whether a browser may give the command of this name through the proxy. The gallery's server asks this, because the node
    /// does not know where a browser is.
    pub fn works_away(command: &str) -> bool {
        request_for(command).is_some_and(|rule| rule.works_away())
    }

    /// The request that carries this command with no more than its sender's access.
    pub fn sent_by(self, sender: Access) -> Request {
        let command = Self { is_local: sender >= Access::Local, ..self };
        if sender >= Access::Paired { command.into() } else { VisitorCommand(command).into() }
    }

    async fn run_for(self, sender: Access, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { album, command, fields, images, uploads, .. } = self;
        let make_request = move |node: &Snapshot| {
            let Some(rule) = request_for(&command) else {
                let why = format!("a page cannot give the command {:?}", shorten(&command, 40));
                return Err(input::refusal(why));
            };

            // Files that were on their way while the album was continued belong in its successor.
            let album = match album.as_deref().and_then(AlbumId::from_hex) {
                Some(id) if uploads.is_some() => Some(node.followed(id).hex()),
                _ => album,
            };

            let mut page = Input::new(node, album, fields, images, uploads).sent_by(sender);
            let request = rule.make_request(&mut page)?;
            sender.require(request.access())?;

            // The released request about a web space has no field for this.
            let is_about_web_space = matches!(request, Request::ManageWebSpace(_));
            let sending_test = if is_about_web_space { page.sending_test()? } else { None };

            // Nor has the one that removes a vault for `--yes`.
            let removes_anyway =
                matches!(request, Request::RemoveVault(_)) && page.power_over_vault("anyway")?;
            let only_copies = removes_anyway.then_some(OnlyCopies::GiveUp);

            page.finish().map(|()| (request, sending_test, only_copies))
        };
        let request = match node.read_snapshot(make_request).await?? {
            (Request::ManageWebSpace(request), Some(sending_test), _) => {
                return Box::pin(request.run_with(Some(sending_test), node)).await;
            }
            (Request::RemoveVault(request), _, Some(only_copies)) => {
                return Box::pin(request.run_with(Some(only_copies), node, progress_sender)).await;
            }
            (request, ..) => request,
        };

        // A join may wait a minute for the other side, and does not end early by itself. It can go on at the next try.
        // A code for another machine must end with its dialog.
        let ends_at_once = matches!(request, Request::Join(_) | Request::Approval);
        let tells_of_household = request == Request::Health && sender >= Access::Local;
        let work = async {
            match request {
                Request::Storage(storage) => Box::pin(storage.run_for_this_home(node)).await,
                Request::Stage(stage) if matches!(stage.act, StageAct::Propose { .. }) => {
                    Box::pin(stage.run_as(Wording::Editor, node, progress_sender)).await
                }
                request => request.carry_out_boxed(node.clone(), progress_sender.clone()).await,
            }
        };
        let reply = tokio::select! {
            reply = work => reply?,
            () = progress_sender.closed(), if ends_at_once => {
                return Err(Failure::new(Code::Unreachable, "stopped before the other side answered", ""));
            }
        };

        match reply {
            Reply::Storage(used) if sender < Access::Local => {
                Ok(Reply::Storage(blocking(move || used.without_other_people()).await))
            }
            reply if tells_of_household => {
                let mut keys: HealthKeys = reply.keys()?;
                Box::pin(keys.add_household(node)).await;
                Ok(reply.with_keys(&keys))
            }
            reply => Ok(reply),
        }
    }
}
