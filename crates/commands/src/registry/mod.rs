//! The list of all commands. Each line names a file of this crate, which is imported below, and says what that file contributes.
//!
//! A command passes through three enums. The macro `commands!` (`registry/enums.rs`) writes them from the list:
//! 1. clap parses what a person typed into a [`CommonCommand`]: a command that the shell, the prompt and scripts have in common.
//! 2. That usually becomes a [`Request`]. It goes over a local socket to the node, the part of calotype that keeps the albums.
//! 3. The node carries the request out (`registry/in_node.rs`), and answers with a [`Reply`].
//!
//! # How to read a line
//!
//! ```text
//! why: in_album Why asks Why answers Why(Story);
//! │    │            │        └ Reply::Why holds the struct `Story`
//! │    │            └ Request::Why holds the struct `Why`
//! │    └ CommonCommand::Why: people type `why`, and clap reads the arguments into the struct `Why`
//! └ all these structs are in why/mod.rs
//! ```
//!
//! A line has up to three parts, in this order.
//!
//! **How the command is typed.** A line without this part is for requests that the prompt or the gallery sends by itself, or for
//! a command that only the shell has ([`crate::cli::ShellCommand`]).
//!
//! | words | meaning |
//! |---|---|
//! | `typed Name(Arguments)` | clap reads the struct `Arguments`; its method `into_task` says what happens next |
//! | `plain Name` | clap reads the struct `Name`, which is sent as the request |
//! | `in_album Name` | as `plain`; the field `album` is filled from the flag `--album` |
//! | `form Name` | it is typed as a form of another command; the struct has the methods `from_line` and `into_task` |
//!
//! **Its requests**, any number of them. Each is a struct that implements the trait `Command`.
//!
//! | words | meaning |
//! |---|---|
//! | `asks Name` | an ordinary request; if it changes an album in some cases, its method `changes` says in which |
//! | `changes Name` | a request that always changes the album named in its field `album` |
//! | `says Name` | a request without fields; on the socket it is only its name, as in `"devices"` |
//!
//! **Its replies**, any number of them. `answers Name(Type)` gives the reply's name on the socket, and the struct with its
//! content. Any request may return any reply, so a line without `answers` uses the replies of other lines.
//!
//! Each command also has a line in `effects.toml`, which says whether it adds, moves or ends a file, a place or a right.

#[macro_use]
mod enums;
pub(crate) mod door_task;
pub(crate) mod extended;
mod in_node;
mod one_album;
mod typed_extension;

pub use door_task::{DoorTask, LocalAnswer, PasswordCommand};
pub use in_node::start;
pub(crate) use in_node::start_for;

// The code that `commands!` writes uses these names.
use clap::Subcommand;
use node::ProgressSender;
use node::run::Handle;
use serde::{Deserialize, Serialize};

use crate::account::{
    approve_device, change_password, confirm_words, devices, escrow, link, login, logout, recover,
    recovery_words, register, revoke_device, set_name,
};
use crate::albums::{
    create_album, delete_album, describe_album, enter_album, leave_album, list, members_of, rename_album,
    set_cover,
};
use crate::api::*;
use crate::arguments::context::Context;
use crate::backup::merge;
use crate::cli::names::Spelling;
use crate::cli::properties::properties_of;
use crate::cli::watch;
use crate::command::{Command as _, Show};
use crate::copying::{copy_image, move_image, transfer};
use crate::dates::{correction, set_date, timeline};
use crate::editing::{apply, filter, filters, recipe_names, stage, stage_made, verify};
use crate::extension::{FlagReceiver, ParsedLine};
use crate::find::faces::{index_faces, list_faces, name_faces};
use crate::find::{duplicates, index, keep_best, places, search, similar};
use crate::guests::{admit_guest, guest_link, guest_links, guest_proxy, guest_talk};
use crate::history::{get_or_set, last_change, log, seen, undo, why};
use crate::images::{
    add_image, export, export_follow, export_shown, export_tree, export_web, folder_albums, get_images,
    get_metadata, info, rate_image, remove_image, save, watch_folder, watched_album, watched_notes,
    watched_status,
};
use crate::keep::{borrow, delete_set_aside, free_space, holders, last_copies, pin, storage, unpin};
use crate::notes::naming::{
    forbid_faces, forget_person, hide_person, list_people, merge_people, name_person, rename_person,
    split_person, unname_person,
};
use crate::notes::{caption, comment, comments, rename_image, set_place, set_top, tag, tags, turn, untag};
use crate::people::{
    add_user, chat, held, invite, invite_link, invites, join, members, remove_chat, remove_user, say,
    set_role, verify_user,
};
use crate::phones::{add_received, album_folder, connect, connections, feeders, sent_files};
use crate::published::answering::{list_answers, publish_for_answers};
use crate::published::{change_link, list_published, publish, view_link, web_space};
use crate::purge::{empty_trash, expiry, purge_images, purges, restore, trash};
use crate::quitting::quit_album;
use crate::selection::{at_place, shared_names};
use crate::succession::{continue_album, follow_albums, hand_over, successions};
use crate::system::{
    at_prompt, block, central, complete, config, doctor, fsck, health, household, net, notices, offline,
    online, peers, prompt, replicas, send_to_vaults, shutdown, status, sync, unblock, uncovers, unsent,
};
use crate::ui::json;
use crate::vaults::{
    add_library, add_vault, for_household, list_vaults, rehearse, remove_vault, trust_vault,
};
use crate::viewing::{browse_album, compare, open, picture_of, preview, show};
use crate::web::{
    add_uploads, browse, gallery, gallery_acts, page_find, set_aside, stored_files, unread, whole_trash,
};
use crate::{backup, browsers, page_command, tv};

// The help lists the commands in this order.
commands! {
    // Replies that several commands give.
    several answer Session(Session) Done(DoneMessage) Recovered(RecoveredAccount) Entered(EnteredAlbum) Membership(Membership) Noted(NotedImages)
        AlbumChanged(ChangedAlbum) Copied(CopiedImages) Found(FoundImages);

    // The account and its devices.
    register: typed Register(Register) asks Register;
    login: typed Login(Login) asks Login;
    logout: plain Logout says Logout;
    set_name: typed SetName(Arguments) asks SetName answers ChosenName(ChosenName);
    change_password: typed ChangePassword(Arguments) asks ChangePassword answers PasswordChanged(ChangedPassword);
    recover: typed Recover(Arguments) asks Recover;
    recovery_words: typed RecoveryWords(RecoveryWords) asks RecoveryWords answers RecoveryWords(AccountWords);
    confirm_words: typed ConfirmWords(Arguments) asks ConfirmWords;
    devices: plain Devices says Devices answers Devices(DeviceList);
    approve_device: typed ApproveDevice(ApproveDevice) asks ApproveDevice says Approval answers Approving(DeviceCode) answers Approved(ApprovedDevice);
    link: typed Link(Arguments) asks Link;
    revoke_device: typed RevokeDevice(RevokeDevice) asks RevokeDevice answers Revoked(RevokedDevice);
    escrow: typed Escrow(Arguments) asks Escrow asks EscrowOn answers Escrow(EscrowState);

    // Albums.
    list: plain List says List answers Albums(Albums);
    create_album: typed CreateAlbum(Arguments) asks CreateAlbum;
    members_of: asks CreateWithMembers;
    enter_album: typed EnterAlbum(Arguments) asks EnterAlbum;
    leave_album: plain LeaveAlbum says LeaveAlbum;
    rename_album: typed RenameAlbum(Arguments) changes RenameAlbum;
    describe_album: typed DescribeAlbum(Arguments) changes DescribeAlbum;
    set_cover: typed SetCover(Arguments) changes SetCover;
    quit_album: typed QuitAlbum(Arguments) asks QuitAlbum answers QuitQuestion(QuitQuestion) answers Quit(QuitReport);
    delete_album: typed DeleteAlbum(Arguments) changes DeleteAlbum;
    continue_album: typed ContinueAlbum(ContinueAlbum) changes ContinueAlbum answers Continued(ContinuedAlbums);
    hand_over: form HandOver changes HandOver answers HandedOver(HandedOver);
    follow_albums: form FollowAlbums asks FollowAlbums answers FollowQuestion(FollowQuestion) answers Followed(FollowedAlbums);
    successions: says Successions answers Successions(SuccessionNotes);

    // Images.
    get_images: typed GetImages(GetImages) asks GetImages answers Images(Images);
    get_metadata: typed GetMetadata(GetMetadata) asks GetMetadata answers Metadata(Metadata);
    get_or_set: in_album GetOrSet asks GetOrSet answers OrSet(OrSet);
    add_image: typed AddImage(Arguments) changes AddClassic changes AddClassics changes AddImage answers Added(AddedImages);
    folder_albums: answers FolderAlbums(FolderAlbums);
    watch_folder: typed WatchFolder(Arguments) changes Appeared;
    watched_album: asks FindWatchedAlbum;
    watched_notes: asks JudgeWatchedFiles;
    watched_status: asks ReportNotAdded;
    remove_image: typed RemoveImage(Arguments) changes RemoveImage changes RemoveImages answers Removed(RemovedImage) answers RemovedMany(RemovedImages);
    copy_image: typed CopyImage(Arguments) asks CopyImage;
    move_image: typed MoveImage(Arguments) changes MoveImage;
    transfer: changes Transfer;
    rate_image: typed RateImage(Arguments) changes RateImage changes RateImages answers Rated(RatedImage) answers RatedMany(RatedImages);
    filter: typed Filter(Arguments) asks FilterNamed changes Filter changes FilterAtLab changes FilterMany changes EditPhotos answers Filtered(FilteredImage) answers FilteredMany(FilteredImages);
    filters: typed Filters(Filters);
    preview: typed Preview(Preview) answers Previewed(PreviewReport);
    compare: typed Compare(Arguments) answers Compared(Box<ImageComparison>);
    verify: in_album Verify asks Verify answers Verified(VersionVerdict);
    stage: typed Stage(Arguments) asks Stage answers Stage(Box<StageState>);
    recipe_names: asks NameRecipes answers NamedRecipes(NamedRecipes);
    stage_made: asks StageRows answers StageStrip(StageStrip);
    browse_album: typed Browse(Arguments) asks ContactSheet answers ContactSheet(SheetPage);
    show: typed Show(Arguments) asks Picture answers Shown(ShownImage);
    open: typed Open(Locate) asks Locate;
    save: typed Save(Arguments) asks Save asks SaveImages answers Saved(SavedFile);
    export: typed Export(Arguments) asks Export asks ExportZip answers Exported(ExportReport);
    export_follow: asks ExportRound asks AwaitChange;
    export_shown: asks ExportShown;
    export_tree: asks ExportTree answers ExportedTree(TreeReport);
    export_web: asks ExportWeb;

    // Dates, words and order.
    info: in_album Info asks Info answers Info(Box<ImageInfo>);
    timeline: typed Timeline(Timeline) asks Timeline answers Timeline(ImageCounts);
    set_date: in_album SetDate changes SetDate;
    correction: changes Correction;
    set_place: in_album SetPlace changes SetPlace;
    caption: in_album Caption changes Caption;
    tag: in_album Tag changes Tag;
    untag: in_album Untag changes Untag;
    tags: in_album Tags asks Tags answers Tags(TagList);
    comment: in_album Comment changes Comment;
    comments: in_album Comments asks Comments answers Comments(CommentList);
    list_answers: in_album Answers asks Answers answers Answers(AnswerList);
    rename_image: typed RenameImage(Arguments) changes RenameImage;
    turn: typed Turn(Arguments) changes Turn;
    set_top: in_album SetTop changes SetTop;

    // Who is in the photos.
    list_people: in_album People asks People answers People(PeopleList);
    name_person: in_album NamePerson changes NamePerson;
    unname_person: in_album UnnamePerson changes UnnamePerson;
    rename_person: in_album RenamePerson changes RenamePerson;
    merge_people: in_album MergePeople changes MergePeople;
    split_person: in_album SplitPerson changes SplitPerson;
    hide_person: in_album HidePerson changes HidePerson;
    forget_person: in_album ForgetPerson changes ForgetPerson;
    forbid_faces: in_album ForbidFaces changes ForbidFaces;

    // Finding.
    search: typed Search(Search) asks Search;
    similar: typed Similar(Similar) asks Similar;
    places: typed Places(Places) asks Places answers Places(PlaceList);
    duplicates: typed Duplicates(Duplicates) asks Duplicates answers Duplicates(DuplicateGroups);
    keep_best: typed KeepBest(Arguments) changes KeepBest changes KeepCopies answers KeptBest(KeptBest);
    index: typed Index(Arguments) asks Index answers IndexQuestion(IndexQuestion) answers Indexed(IndexReport);
    index_faces: asks IndexFaces answers FacesQuestion(FacesQuestion) answers IndexedFaces(IndexedFaces);
    list_faces: in_album Faces asks Faces answers Faces(FaceList);
    name_faces: in_album NameFaces changes NameFaces;

    // The history of an album.
    undo: typed Undo(Undo) changes Undo answers Undone(UndoReport);
    log: typed Log(Log) asks Log answers Log(History);
    why: in_album Why asks Why answers Why(Story);
    trash: typed Trash(Arguments) asks Trash answers Trash(TrashList);
    expiry: changes ExpireTrash;
    restore: typed Restore(Arguments) changes Restore changes RestoreImages answers Restored(RestoredImages);
    purge_images: typed Purge(Arguments) changes Purge answers PurgeQuestion(PurgeQuestion) answers Purged(PurgedImages);
    empty_trash: typed EmptyTrash(EmptyTrash);
    purges: typed Purges(Arguments) asks Purges changes CallBack answers Purges(PurgeList);

    // What this machine keeps.
    storage: typed Storage(Arguments) asks Storage answers Storage(StorageUse);
    holders: typed Holders(Holders) asks Holders answers Holders(HolderList);
    pin: typed Pin(Arguments) asks Pin answers Pinned(PinnedImages);
    unpin: typed Unpin(Unpin);
    free_space: in_album FreeSpace asks FreeSpace answers Freed(FreedSpace);
    delete_set_aside: typed DeleteSetAside(Arguments) asks DeleteSetAside answers SetAsideDeleted(DeletedSetAside);

    // Vaults.
    add_vault: typed AddVault(Arguments) changes AddVault answers VaultAdded(AddedVault);
    add_library: asks AddLibrary answers LibraryAdded(AddedLibrary);
    send_to_vaults: asks SendToVaults;
    for_household: asks PassOnVaults;
    list_vaults: in_album Vaults asks Vaults answers Vaults(VaultList);
    rehearse: typed Rehearse(Arguments) asks Rehearse answers Rehearsed(RehearsalReport);
    remove_vault: typed RemoveVault(Arguments) changes RemoveVault;
    trust_vault: asks TrustVault;
    invite_link: changes InviteLink answers InviteLink(MadeLink);

    // Members and chat.
    add_user: typed AddUser(AddUser) changes AddUser;
    set_role: in_album SetRole changes SetRole;
    remove_user: typed RemoveUser(RemoveUser) changes RemoveUser;
    held: typed Held(Arguments) asks Held answers Held(HeldList);
    verify_user: typed VerifyUser(VerifyUser) asks VerifyUser answers SafetyWords(SafetyWords);
    invite: typed Invite(Arguments) asks CancelInvite asks Invite asks InviteBack answers Invite(InviteCode);
    invites: plain Invites says Invites answers Invites(InviteList);
    join: typed Join(Arguments) asks Begin asks Join answers Joined(JoinedAlbum) answers Begun(NewAccount);
    guest_link: typed GuestLink(Arguments) asks MakeGuestLink answers GuestLink(GuestLinkEntry);
    guest_links: typed GuestLinks(GuestLinks) asks GuestLinks answers GuestLinks(GuestLinkList);
    guest_proxy: plain GuestProxy asks GuestProxy answers GuestProxy(ProxyState);
    tv: typed Tv(Arguments) asks InviteTv asks AdmitTv asks CheckTvAlbum answers TvAddress(TvAddress) answers Tv(TvEntry) answers TvAlbum(TvAlbum);
    publish: typed Publish(Arguments) changes Publish answers PublishedLink(Box<PublishedLink>);
    list_published: typed Published(Arguments) asks Publications answers PublishedList(PublishedList);
    publish_for_answers: asks PublishForAnswers;
    change_link: asks ChangeLink answers ChangedLink(Box<ChangedLink>);
    view_link: asks ViewLink answers VisitorView(VisitorView);
    web_space: typed WebSpace(Arguments) asks ManageWebSpace answers WebSpace(Box<WebSpaceReport>);
    members: in_album Members asks Members answers Members(MemberList);
    say: typed Say(Arguments) changes Say;
    chat: typed Chat(Arguments) asks Chat answers Said(ChatLine) answers Chat(ChatLines);
    remove_chat: changes RemoveChat;
    watch: typed Watch(Arguments) says Watch;

    // The node and its connections.
    peers: plain Peers says Peers answers Peers(PeerList);
    status: plain Status says Status answers Status(NodeState);
    doctor: plain Doctor says Doctor answers Diagnosis(Diagnosis);
    net: plain Net asks Net answers Net(Traffic);
    sync: in_album Sync asks Sync answers Synced(SyncReport);
    offline: plain Offline says Offline;
    online: plain Online asks Online answers Online(OnlineReport);
    block: plain Block asks Block asks BlockAccount;
    unblock: plain Unblock asks Unblock;
    config: typed Config(Config);
    notices: typed Notices(Arguments) asks Notices asks TestNotice answers Notices(NoticeSwitches);
    browsers: plain Browsers asks Browsers answers Browsers(BrowserList);
    connect: typed Connect(Arguments) asks Connect answers Connected(Box<NewConnection>);
    connections: typed Connections(Connections) asks Connections answers Connections(ConnectionList);

    // Not in the prompt's help: requests that programs send by themselves, and replies of commands that only the shell has.
    picture_of: asks PictureOf;
    gallery: asks Details answers Details(Box<ImageDetails>) answers Gallery(GalleryPage);
    gallery_acts: asks Originals asks ListFinished asks Standing changes GalleryAct changes GalleryEdit answers FinishedList(FinishedList) answers Acted(ChangeReport) answers OriginalFiles(OriginalFiles) answers MyStanding(MyStanding);
    browse: asks Months asks Tiles says HomeAlbums answers AlbumCards(AlbumCards) answers Months(MonthCounts) answers Tiles(TilePage);
    unread: asks ListUnread answers Unread(UnreadList);
    page_command: asks PageCommand asks VisitorCommand;
    page_find: asks FindHits asks MapPlaces asks MapWindow answers Hits(HitList) answers MapPlaces(PlaceOverview) answers MapWindow(MapMarks);
    whole_trash: asks WholeTrash answers WholeTrash(TrashContents);
    set_aside: asks ListSetAside changes RestoreSetAside answers SetAsideList(SetAsideList);
    at_place: asks AtPlace;
    last_copies: asks LastCopies answers LastCopies(LastCopyList);
    admit_guest: asks AdmitGuest asks AdmitByGrant;
    guest_talk: asks GuestTalk answers GuestLines(GuestLines);
    add_received: changes AddReceived answers Fates(ReceivedFates);
    sent_files: asks ReviewKept asks FindMoved;
    feeders: asks Feeders;
    uncovers: asks Uncovers;
    shared_names: asks SharedNames;
    album_folder: asks AlbumFolder answers AlbumFolder(FolderEntries);
    borrow: asks Borrow;
    stored_files: asks FindFiles asks ReadRange answers StoredFiles(StoredFiles) answers CheckedRange(CheckedRange);
    add_uploads: changes AddUploads answers AddedUploads(AddedUploads);
    complete: asks Names answers Names(NameList);
    seen: asks Seen answers Away(MissedChanges);
    health: asks ReportJob says Health answers Health(LibraryHealth);
    unsent: asks Unsent answers NotSent(UnsentImages);
    central: asks TrustCentral answers Trusted(TrustedCentral);
    prompt: says Prompt answers Prompt(PromptFacts);
    replicas: asks ReadReplicas answers Replicas(Replicas);
    last_change: asks LastChange answers UndoTarget(UndoTarget);
    extended: asks Extended answers Extended(ExtendedReply);
    at_prompt: asks AtPrompt;
    shutdown: says Shutdown;
    apply: answers Applied(ApplyReport);
    household: asks ClearHome asks TakeOverHome answers TakenOver(TakenOver) answers HomeContents(HomeContents) answers Household(HouseholdList) answers PersonsCode(PersonsCode) answers PersonRemoved(RemovedPerson);
    fsck: says CheckHome answers Checked(HomeReport);
    backup: asks Backup answers BackedUp(BackupReport) answers RestoredBackup(RestoreReport);
    merge: asks MergeBackup;
}

// A command may fail after it did a part of its work: it added 8 of 10 files. Its failure then carries the reply about that part.
impl Reply {
    /// The reply as a value for the field `Failure::reply`.
    pub fn for_failure(&self) -> Option<Box<serde_json::Value>> {
        // By way of text, since each form of output costs a copy of the code that writes all replies.
        serde_json::from_slice(&node::control::json_bytes(self).ok()?).ok()
    }

    /// The reply that a failure carries, if a part of the work was done.
    pub fn from_failure(failure: &Failure) -> Option<Self> {
        // By way of text, since each source of JSON costs a copy of the parsers of all replies.
        serde_json::from_slice(&serde_json::to_vec(failure.reply.as_ref()?).ok()?).ok()
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    #[test]
    fn every_file_of_a_command_is_in_the_list() {
        let entries = |folder: PathBuf| {
            std::fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path())
        };
        let folders = entries(concat!(env!("CARGO_MANIFEST_DIR"), "/src").into());
        let list = include_str!("mod.rs").split_once("\ncommands! {").unwrap().1;
        let mut command_files = 0;
        for path in folders.flat_map(|folder| entries(folder.clone()).chain([folder])) {
            let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
            let file = if path.is_dir() { path.join("mod.rs") } else { path };
            // The macro of the list has such text too.
            let Some(text) = std::fs::read_to_string(file)
                .ok()
                .filter(|_| !["enums", "mod", "registry"].contains(&name.as_str()))
            else {
                continue;
            };
            if text.contains("\nimpl Command for")
                || text.contains("fn into_task(mut self")
                || text.contains("fn into_task(self")
            {
                assert!(
                    list.contains(&format!("\n    {name}: ")),
                    "{name} is a command and not in the list of registry/mod.rs"
                );
                command_files += 1;
            }
        }
        assert!(command_files > 50, "{command_files}");
    }
}
