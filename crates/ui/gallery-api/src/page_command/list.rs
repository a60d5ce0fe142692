//! The closed list of the commands that the gallery's page may give.
//!
//! An arm makes a command's own request of the fields that the page has sent. What an arm does not read is refused, so no path,
//! pattern or server comes from a page, except the place of a vault or a web space, and the central of an account that this
//! machine's own browser brings here. The request itself says which browsers may send it ([`Access`]), and each arm says whether it
//! works away from home.

use super::input::Input;
use super::rule::{Rule, anywhere, at_home};
use super::{change, library, undoing};
use crate::web::browse::{Tiles, TilesFrom, TimelineView};
use crate::web::page_find::{FindHits, MapPlaces, MapWindow};
use crate::web::set_aside::{ListSetAside, RestoreSetAside};
use crate::web::unread::ListUnread;
use crate::web::whole_trash::WholeTrash;
use albums_commands::albums::create_album::CreateAlbum;
use albums_commands::albums::delete_album::DeleteAlbum;
use albums_commands::albums::describe_album::DescribeAlbum;
use albums_commands::albums::list::List;
use albums_commands::albums::rename_album::RenameAlbum;
use albums_commands::albums::set_cover::SetCover;
use albums_commands::copying::copy_image::CopyImage;
use albums_commands::copying::move_image::MoveImage;
use albums_commands::images::info::Info;
use albums_commands::notes::caption::Caption;
use albums_commands::notes::comment::Comment;
use albums_commands::notes::comments::Comments;
use albums_commands::notes::naming::forbid_faces::ForbidFaces;
use albums_commands::notes::naming::forget_person::ForgetPerson;
use albums_commands::notes::naming::hide_person::HidePerson;
use albums_commands::notes::naming::list_people::People;
use albums_commands::notes::naming::merge_people::MergePeople;
use albums_commands::notes::naming::name_person::NamePerson;
use albums_commands::notes::naming::rename_person::RenamePerson;
use albums_commands::notes::naming::split_person::SplitPerson;
use albums_commands::notes::naming::unname_person::UnnamePerson;
use albums_commands::notes::rename_image::RenameImage;
use albums_commands::notes::set_place::SetPlace;
use albums_commands::notes::set_top::SetTop;
use albums_commands::notes::tag::Tag;
use albums_commands::notes::tags::Tags;
use albums_commands::notes::untag::Untag;
use commands_core::common::codes;
use commands_core::prelude::*;
use commands_core::selection::select::SelectFlags;
use editing_commands::editing::stage::{Stage, StageAct};
use editing_commands::editing::verify::Verify;
use editing_commands::editing::versions::upright::Wording;
use guests_commands::tv::{AdmitTv, InviteTv};
use history_commands::history::log::Log;
use history_commands::purge::purge_images::Purge;
use history_commands::purge::purges::{CallBack, Purges};
use members_commands::account::approve_device::{Approval, ApproveDevice};
use members_commands::account::change_password::{ChangePassword, RootKeySource};
use members_commands::account::devices::Devices;
use members_commands::account::link::Link;
use members_commands::account::login::Login;
use members_commands::account::recover::Recover;
use members_commands::account::recovery_words::RecoveryWords;
use members_commands::account::revoke_device::RevokeDevice;
use members_commands::account::set_name::SetName;
use members_commands::people::before_letting_in::BeforeLettingIn;
use members_commands::people::chat::Chat;
use members_commands::people::held::{Held, HeldAct};
use members_commands::people::invite::{CancelInvite, Invite, InviteBack};
use members_commands::people::invite_link::InviteLink;
use members_commands::people::invites::Invites;
use members_commands::people::join::{Begin, Join};
use members_commands::people::remove_chat::OwnLines;
use members_commands::people::remove_user::RemoveUser;
use members_commands::people::say::Say;
use members_commands::people::set_role::SetRole;
use phones_commands::connect::Connect;
use phones_commands::connections::Connections;
use phones_commands::feeders::Feeders;
use publish_commands::answering::list_answers::Answers;
use publish_commands::change_link::ChangeLink;
use publish_commands::list_published::Publications;
use publish_commands::publish::Publish;
use publish_commands::view_link::ViewLink;
use publish_commands::web_space::{ManageWebSpace, WebSpaceDeed};
use quitting_commands::quit_album::QuitAlbum;
use search_commands::duplicates::Duplicates;
use search_commands::faces::list_faces::Faces;
use search_commands::faces::name_faces::NameFaces;
use search_commands::index::Index;
use search_commands::keep_best::KeepCopies;
use status_commands::health::Health;
use status_commands::notices::Notices;
use storage_commands::delete_set_aside::DeleteSetAside;
use storage_commands::free_space::{FreeSpace, OwnOriginals};
use storage_commands::holders::Holders;
use storage_commands::last_copies::{CutOff, LastCopies, LastCopiesConsent};
use storage_commands::pin::Pin;
use storage_commands::storage::{Storage, StorageChange};
use succession_commands::continue_album::ContinueAlbum;
use succession_commands::enter_album::EnterAlbum;
use succession_commands::follow_albums::FollowAlbums;
use succession_commands::hand_over::HandOver;
use vaults_commands::add_library::AddLibrary;
use vaults_commands::add_vault::AddVault;
use vaults_commands::list_vaults::Vaults;
use vaults_commands::remove_vault::{OnlyCopies, RemoveVault};
use vaults_commands::trust_vault::TrustVault;

/// How long a join looks for its code, and waits for an answer, in milliseconds.
const JOIN_TIMEOUT_MS: u64 = 60_000;
/// Most tiles that a page gets for files that it names.
const TILES_MAX: usize = 500;

/// Where a page may give a command, and what is done for it. `None` if no page may give it.
pub(super) fn rule_for(command: &str) -> Option<Rule> {
    Some(match command {
        // Images.
        "rate" => anywhere(|page| change::rate(page.album_itself()?, page.images()?, page.get("stars")?)),
        "take-heart-back" => anywhere(library::take_heart_back),
        "remove" => at_home(change::remove),
        "restore" => at_home(change::restore),
        "filter" => at_home(change::filter),
        "stage" => at_home(|page| {
            let act = page.required("act")?;
            let wording =
                if matches!(act, StageAct::Propose { .. }) { Wording::Editor } else { Wording::Typed };
            Ok(Stage { album: page.album()?, act, wording })
        }),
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
        "set-date" => at_home(library::set_date),
        "set-place" => at_home(|page| {
            let (to, clear) = (page.get("to")?, page.get("clear")?);
            let (album, select, in_sight) = (page.album()?, page.select()?, page.get("in_sight")?);
            Ok(SetPlace { album, to, clear, select, in_sight, ..SetPlace::default() })
        }),
        "rename-image" => at_home(|page| {
            Ok(RenameImage { album: page.album()?, which: page.stacks()?, new_name: page.get("new_name")? })
        }),
        "turn" => at_home(library::turn),
        "set-top" => {
            at_home(|page| Ok(SetTop { album: page.album()?, names: Vec::new(), select: page.select()? }))
        }
        "copy-image" => anywhere(|page| {
            let which = library::photos_to_transfer(page)?;
            Ok(CopyImage {
                album: page.album()?,
                which,
                to: page.get("to")?,
                comments: page.get("comments")?,
            })
        }),
        "move-image" => at_home(|page| {
            let which = library::photos_to_transfer(page)?;
            Ok(MoveImage {
                album: page.album()?,
                which,
                to: page.get("to")?,
                comments: page.get("comments")?,
            })
        }),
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
            let (download, off) = (page.get("download")?, page.get("off")?);
            Ok(Index { album: page.album()?, download, faces: true, off, ..Index::default() })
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
        "undo" => at_home(undoing::undo),
        "say" => anywhere(|page| Ok(Say { album: page.album()?, text: page.get("text")? })),
        "remove-chat" => at_home(|page| {
            let lines = OwnLines::Exactly { text: page.get("text")?, at: page.get("at")? };
            Ok(Chat { album: page.album()?, limit: None, since: None, remove: Some(lines) })
        }),
        "chat" => anywhere(|page| {
            Ok(Chat {
                album: page.album()?,
                limit: page.limit(200)?,
                since: page.get("since")?,
                remove: None,
            })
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
                overruled: false,
                graph: false,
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
        // Before this and `remove-user`, the page itself asks about last copies.
        "revoke-device" => at_home(|page| {
            let (device, password) = (page.get("device")?, page.get("password")?);
            Ok(RevokeDevice { device, password, is_confirmed: true, last_copies: LastCopiesConsent::GoOn })
        }),
        "recover" => at_home(|page| {
            Ok(Recover {
                user: check::user_name(&page.get::<String>("name")?)?,
                words: page.get("words")?,
                password: page.new_password("password")?,
                anew: page.get("anew")?,
                vault: page.has("place").then(|| page.confirmed_place()).transpose()?.map(Box::new),
                fingerprint: None,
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
        "list" => anywhere(|_| Ok(List { album: None })),
        "create-album" => at_home(|page| {
            let name = check::album_name(&page.get::<String>("name")?)?;
            Ok(CreateAlbum { name, members_of: page.get("members_of")? })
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
        "quit-album" => at_home(|page| Ok(QuitAlbum { album: page.album()?, consent: page.get("consent")? })),
        "hand-over" => at_home(|page| {
            Ok(HandOver {
                album: page.album()?,
                user: page.get("user")?,
                all_albums: page.get("all_albums")?,
                password: page.get("password")?,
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
        "remove-user" => at_home(|page| {
            let (album, user) = (page.album()?, page.get("user")?);
            Ok(RemoveUser { album, user, all_albums: false, last_copies: LastCopiesConsent::GoOn })
        }),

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
        "before-letting-in" => at_home(|page| Ok(BeforeLettingIn { album: page.album()? })),
        "feeders" => at_home(|page| Ok(Feeders { album: page.album()?, link: None })),
        "connections" => at_home(|page| Ok(Connections { end: page.get("end")?, agree: page.get("agree")? })),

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
            Ok(ManageWebSpace { deed, sending_test: page.sending_test()? })
        }),
        "test-place" => at_home(|page| {
            let deed = if page.has("url") {
                WebSpaceDeed::Test(Some(page.destination()?))
            } else if page.has("place") {
                WebSpaceDeed::TestStorage(Box::new(page.confirmed_place()?))
            } else {
                WebSpaceDeed::Test(None)
            };
            Ok(ManageWebSpace { deed, sending_test: page.sending_test()? })
        }),
        "publish" => at_home(|page| {
            Ok(Publish {
                album: page.album()?,
                place: page.has("place").then(|| page.vault_place()).transpose()?.map(Box::new),
                chosen: page.if_chosen(Input::chosen_photos)?,
                url: page.get::<Option<String>>("url")?.filter(|url| !url.is_empty()),
                password: page.get("password")?,
                originals: page.get("originals")?,
                names: page.get("names")?,
                seconds: page.get("seconds")?,
                label: page.get("label")?,
                select: page.link_selection()?,
                answers: page.answer_wish()?,
                waits: false,
            })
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
                select: page.link_selection()?,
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
                fingerprint: None,
                name: page.get("name")?,
                previews_only: page.get("previews_only")?,
                password: page.get("password")?,
            })
        }),
        "add-vault" => at_home(|page| {
            Ok(AddVault {
                album: page.album()?,
                place: page.confirmed_place()?,
                fingerprint: None,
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
                only_copies: page.power_over_vault("anyway")?.then_some(OnlyCopies::GiveUp),
                is_confirmed: true,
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
                all_albums: false,
                album: page.album()?,
                names: Vec::new(),
                select: page.if_chosen(Input::select)?.unwrap_or_default(),
                own_originals: OwnOriginals::Keep,
            })
        }),
        "purge" => at_home(|page| {
            Ok(Purge {
                album: page.album()?,
                which: page.if_chosen(Input::stacks_or_trash)?,
                consent: page.get("consent")?,
            })
        }),
        "purges" => anywhere(|page| Ok(Purges { album: page.album()?, limit: page.limit(20)? })),
        "call-back" => at_home(|page| Ok(CallBack { album: page.album()?, digits: page.get("digits")? })),

        // The page's Trash.
        "whole-trash" => anywhere(|page| {
            let (only, moved, offset) = (page.get("only")?, page.get("moved")?, page.get("offset")?);
            Ok(WholeTrash { only, moved, offset, limit: page.limit(60)?.unwrap_or_default() })
        }),
        "set-aside" => at_home(|page| Ok(ListSetAside { with_other_people: page.sender >= Access::Local })),
        // Not the album of the page's address, for which the server has a default.
        "restore-set-aside" => at_home(|page| {
            let with_other_people = page.sender >= Access::Local;
            Ok(RestoreSetAside { album: page.get("to")?, folder: page.get("folder")?, with_other_people })
        }),
        "delete-set-aside" => {
            at_home(|page| Ok(DeleteSetAside { folder: Some(page.get("folder")?), is_confirmed: true }))
        }
        _ => return None,
    })
}
