//! The list of all commands (`commands!`, below its macro), and three enums that a macro makes from it: [`CommonCommand`]
//! has what people can type, [`Request`] what the node can be asked, and [`Reply`] what it answers.

use std::pin::Pin;

use clap::Subcommand;
use node::run::Handle;
use node::{ProgressSender, Requests, RunningNode};
use serde::{Deserialize, Serialize};

use crate::api::*;
use crate::command::{Command as _, Show};
use crate::names::Spelling;
use crate::ui::json;
use crate::{Context, DoorTask, edits};

/// Makes the enums of all commands. A line of the list reads like this:
///
/// ```text
/// why: in_album Why asks Why answers Why(Story);
/// ```
///
/// The command stands in `why.rs`. People type `why`, with the fields of the struct `Why` as its arguments. That struct is also the
/// request that the node is asked, and the node answers with a `Story`.
///
/// Behind the file's name stands how people type the command:
/// - `typed Name(Arguments)`: clap reads the struct `Arguments`, and its method `into_task` says what the command leads to;
/// - `plain Name`: clap reads the request itself;
/// - `in_album Name`: the same, for the album that `--album` names;
/// - `in_pages Name`: the same, and without a limit it shows as many lines as the prompt has room for;
/// - nothing: the prompt or the gallery asks by itself, or only the shell has the command ([`crate::ShellCommand`]).
///
/// Then come the requests to the node:
/// - `changes Name` always changes the album in its field `album`;
/// - `asks Name` is any other; if it changes an album in some cases, its method `changes` says in which;
/// - `says Name` has no fields, and is only its name on the socket, as in `"devices"`.
///
/// `answers Name(Type)` marks a reply: its name on the socket, and the struct with its content. Any command may give it. The replies
/// behind `several answer` belong to no command's file.
macro_rules! commands {
    (several answer $($Shared:ident($SharedType:ident))*;
    $($file:ident:
        $(typed $Typed:ident($Arguments:ident))?
        $(plain $Plain:ident)?
        $(in_album $InAlbum:ident)?
        $(in_pages $Paged:ident)?
        $(asks $Ask:ident)*
        $(changes $Change:ident)*
        $(says $Say:ident)*
        $(answers $Reply:ident($Type:ty))*;
    )*) => {
        /// What the commands' files offer to other modules.
        #[allow(ambiguous_glob_reexports, reason = "only this list asks for the `Arguments` of a command")]
        pub mod types {
            $(pub use crate::$file::*;)*
        }

        /// The commands that can be typed at every door.
        #[derive(Debug, Subcommand)]
        pub enum CommonCommand {
            $(
                $($Typed(crate::$file::$Arguments),)?
                $($Plain(crate::$file::$Plain),)?
                $($InAlbum(crate::$file::$InAlbum),)?
                $($Paged(crate::$file::$Paged),)?
            )*
        }

        impl CommonCommand {
            /// What the typed command leads to. Paths are made absolute, and everything is checked that can be checked
            /// without the node.
            pub fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
                match self {
                    $($(Self::$Typed(arguments) => arguments.into_task(context),)?
                    $(Self::$Plain(request) => Ok(DoorTask::Ask(request.into())),)?
                    $(Self::$InAlbum(mut request) => {
                        request.album = context.album();
                        Ok(DoorTask::Ask(request.into()))
                    })?
                    $(Self::$Paged(mut request) => {
                        (request.album, request.limit) = (context.album(), request.limit.or(context.lines_per_page()));
                        Ok(DoorTask::Ask(request.into()))
                    })?)*
                }
            }
        }

        /// One request of a door to the node. Paths are absolute; `album: None` is the home's current album.
        #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Request {
            $($($Ask(crate::$file::$Ask),)* $($Change(crate::$file::$Change),)* $($Say,)*)*
        }

        $($(impl From<crate::$file::$Ask> for Request {
            fn from(request: crate::$file::$Ask) -> Self {
                Self::$Ask(request)
            }
        })* $(impl From<crate::$file::$Change> for Request {
            fn from(request: crate::$file::$Change) -> Self {
                Self::$Change(request)
            }
        })* $(impl From<crate::$file::$Say> for Request {
            fn from(_: crate::$file::$Say) -> Self {
                Self::$Say
            }
        })*)*

        impl Request {
            async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
                match self {
                    $($(Self::$Ask(request) => request.run(node, progress_sender).await,)*
                    $(Self::$Change(request) => request.run(node, progress_sender).await,)*
                    $(Self::$Say => crate::$file::$Say {}.run(node, progress_sender).await,)*)*
                }
            }

            /// Whether the request changes an album. A process that runs a node for this request alone then gives other
            /// members time to receive the change, before it ends the node.
            pub fn changes(&self) -> bool {
                match self {
                    $($(Self::$Ask(request) => request.changes(),)* $(Self::$Change(_) => true,)*
                    $(Self::$Say => false,)*)*
                }
            }

            /// Whether the request changes nothing anywhere, so that it may be repeated.
            pub fn only_looks(&self) -> bool {
                match self {
                    $($(Self::$Ask(request) => request.only_looks(),)* $(Self::$Change(_) => false,)*
                    $(Self::$Say => crate::$file::$Say {}.only_looks(),)*)*
                }
            }

            /// The album that a changing request names.
            pub fn album(&self) -> Option<&str> {
                match self {
                    $($(Self::$Ask(request) => request.album(),)*
                    $(Self::$Change(request) => request.album.as_deref(),)*
                    $(Self::$Say => None,)*)*
                }
            }

            /// The request for the next page, if the reply is one page of a longer list.
            pub fn next_page(&self, reply: &Reply) -> Option<Self> {
                match self {
                    $($(Self::$Ask(request) => request.next_page(reply).map(Self::from),)* $(Self::$Change(_) => None,)*
                    $(Self::$Say => None,)*)*
                }
            }
        }

        /// The answer to a [`Request`] that worked, completely or in part.
        #[allow(clippy::large_enum_variant, reason = "one at a time, and moved once")]
        #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Reply {
            $($Shared($SharedType),)*
            $($($Reply($Type),)*)*
        }

        $($(impl TryFrom<Reply> for $Type {
            type Error = Failure;

            fn try_from(reply: Reply) -> Result<Self> {
                match reply {
                    Reply::$Reply(reply) => Ok(reply),
                    _ => Err(crate::control::unexpected_reply()),
                }
            }
        })*)*

        impl Reply {
            pub fn as_show(&self) -> &dyn Show {
                match self {
                    $(Self::$Shared(reply) => reply,)*
                    $($(Self::$Reply(reply) => reply,)*)*
                }
            }

            /// The reply as one line of JSON.
            pub fn json(&self) -> String {
                match self {
                    $(Self::$Shared(reply) => json::to_line(reply),)*
                    $($(Self::$Reply(reply) => json::to_line(reply),)*)*
                }
            }

            /// The reply of a command of which only a part worked, as one line of JSON with the failure.
            pub fn json_with_failure(&self, failure: &Failure, spelling: Spelling) -> String {
                match self {
                    $(Self::$Shared(reply) => json::to_line_with_failure(reply, failure, spelling),)*
                    $($(Self::$Reply(reply) => json::to_line_with_failure(reply, failure, spelling),)*)*
                }
            }
        }
    };
}

// The order is that of the help.
commands! {
    several answer Session(Session) Done(DoneMessage) Recovered(RecoveredAccount) Entered(EnteredAlbum) Membership(Membership);
    register: typed Register(Register) asks Register;
    login: typed Login(Login) asks Login;
    logout: plain Logout says Logout;
    recover: typed Recover(Arguments) asks Recover;
    recovery_words: typed RecoveryWords(RecoveryWords) asks RecoveryWords answers RecoveryWords(AccountWords);
    devices: plain Devices says Devices answers Devices(DeviceList);
    approve_device: typed ApproveDevice(ApproveDevice) asks ApproveDevice says Approval answers Approving(DeviceCode) answers Approved(ApprovedDevice);
    link: typed Link(Arguments) asks Link;
    revoke_device: typed RevokeDevice(RevokeDevice) asks RevokeDevice answers Revoked(RevokedDevice);
    escrow: typed Escrow(Arguments) asks Escrow asks EscrowOn answers Escrow(EscrowState);
    list: plain List says List answers Albums(Albums);
    create_album: typed CreateAlbum(CreateAlbum) asks CreateAlbum;
    enter_album: typed EnterAlbum(EnterAlbum) asks EnterAlbum;
    leave_album: plain LeaveAlbum says LeaveAlbum;
    get_images: typed GetImages(GetImages) asks GetImages answers Images(Images);
    get_metadata: typed GetMetadata(GetMetadata) asks GetMetadata answers Metadata(Metadata);
    get_or_set: in_album GetOrSet asks GetOrSet answers OrSet(OrSet);
    add_image: typed AddImage(Arguments) changes AddClassic changes AddClassics changes AddImage answers Added(AddedImages);
    watch_folder: typed WatchFolder(Arguments) changes Appeared;
    remove_image: typed RemoveImage(Arguments) changes RemoveImage changes RemoveImages answers Removed(RemovedImage) answers RemovedMany(RemovedImages);
    rate_image: typed RateImage(Arguments) changes RateImage changes RateImages answers Rated(RatedImage) answers RatedMany(RatedImages);
    filter: typed Filter(Arguments) changes Filter changes FilterMany answers Filtered(FilteredImage) answers FilteredMany(FilteredImages);
    filters: typed Filters(Filters);
    preview: typed Preview(Preview) answers Previewed(PreviewReport);
    compare: typed Compare(Arguments) answers Compared(Box<ImageComparison>);
    verify: in_album Verify asks Verify answers Verified(VersionVerdict);
    stage: typed Stage(Arguments) asks Stage answers Stage(Box<StageState>);
    stage_made: asks StageRows answers StageStrip(StageStrip);
    show: typed Show(Arguments) asks Picture answers Shown(ShownImage);
    open: typed Open(Locate) asks Locate;
    save: typed Save(Arguments) asks Save asks SaveImages answers Saved(SavedFile);
    export: typed Export(Arguments) asks Export asks ExportZip answers Exported(ExportReport);
    undo: typed Undo(Undo) changes Undo answers Undone(UndoReport);
    log: in_pages Log asks Log answers Log(History);
    why: in_album Why asks Why answers Why(Story);
    trash: in_pages Trash asks Trash answers Trash(TrashList);
    restore: typed Restore(Arguments) changes Restore changes RestoreImages answers Restored(RestoredImages);
    add_user: typed AddUser(AddUser) changes AddUser;
    set_role: in_album SetRole changes SetRole;
    remove_user: in_album RemoveUser changes RemoveUser;
    held: typed Held(Arguments) asks Held answers Held(HeldList);
    verify_user: typed VerifyUser(VerifyUser) asks VerifyUser answers SafetyWords(SafetyWords);
    invite: typed Invite(Arguments) asks CancelInvite asks Invite answers Invite(InviteCode);
    invites: plain Invites says Invites answers Invites(InviteList);
    join: typed Join(Arguments) asks Begin asks Join answers Joined(JoinedAlbum) answers Begun(NewAccount);
    members: in_album Members asks Members answers Members(MemberList);
    say: typed Say(Arguments) changes Say;
    chat: in_pages Chat asks Chat answers Said(ChatLine) answers Chat(ChatLines);
    watch: typed Watch(Arguments) says Watch;
    peers: plain Peers says Peers answers Peers(PeerList);
    status: plain Status says Status answers Status(NodeState);
    doctor: plain Doctor says Doctor answers Diagnosis(Diagnosis);
    net: plain Net asks Net answers Net(Traffic);
    sync: in_album Sync asks Sync answers Synced(SyncReport);
    block: plain Block asks Block;
    unblock: plain Unblock asks Unblock;
    config: typed Config(Config);
    gallery: asks Details asks PictureOf answers Details(Box<ImageDetails>) answers Gallery(GalleryPage);
    gallery_acts: asks Originals asks Standing changes GalleryAct answers Acted(ChangeReport) answers OriginalFiles(OriginalFiles) answers MyStanding(MyStanding);
    complete: asks Names answers Names(NameList);
    seen: asks Seen answers Away(MissedChanges);
    central: asks TrustCentral answers Trusted(TrustedCentral);
    prompt: says Prompt answers Prompt(PromptFacts);
    shutdown: says Shutdown;
    apply: answers Applied(ApplyReport);
    fsck: answers Checked(HomeReport);
}

impl Reply {
    /// The reply in the form in which a failure carries it, when a part of the work was done.
    pub fn for_failure(&self) -> Option<Box<serde_json::Value>> {
        serde_json::to_value(self).ok().map(Box::new)
    }

    /// The reply that a failure carries, if a part of the work was done.
    pub fn from_failure(failure: &Failure) -> Option<Self> {
        serde_json::from_value(*failure.reply.clone()?).ok()
    }
}

impl Requests for Request {
    type Reply = Reply;

    fn watches(&self) -> bool {
        *self == Request::Watch
    }

    fn is_work(&self) -> bool {
        // Background work pauses for commands, but not for these: the prompt asks for them before each line and while somebody types.
        !matches!(self, Request::Prompt | Request::Names(_))
    }

    async fn carry_out(self, node: Handle, progress_sender: ProgressSender) -> Result<Reply> {
        // Other members refuse all that a revoked device writes.
        if self.changes() && node.with(|node| node.is_revoked()).await? {
            return Err(edits::edit_failure(engine::EditError::Author(crdt::AuthorError::Revoked)));
        }
        self.run(&node, &progress_sender).await
    }
}

/// Starts a node that has these commands.
///
/// The future is boxed because the code of a future is compiled in the crate that polls it. In a box that is this
/// crate: it is compiled once, and optimised as this crate is.
pub fn start(
    config: node::Config,
    start_choices: node::StartChoices,
) -> Pin<Box<dyn Future<Output = Result<RunningNode>> + Send>> {
    Box::pin(node::start_with::<Request>(config, start_choices))
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_file_of_a_command_is_in_the_list() {
        let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
        let list = include_str!("registry.rs").split_once("\ncommands! {").unwrap().1;
        let mut command_files = 0;
        for file in std::fs::read_dir(folder).unwrap() {
            let path = file.unwrap().path();
            let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
            let text = match path.is_file() && name != "registry" {
                true => std::fs::read_to_string(&path).unwrap(),
                false => continue,
            };
            if text.contains("\nimpl Command for")
                || text.contains("fn into_task(mut self")
                || text.contains("fn into_task(self")
            {
                assert!(
                    list.contains(&format!("\n    {name}: ")),
                    "{name} is a command and not in the list of registry.rs"
                );
                command_files += 1;
            }
        }
        assert!(command_files > 50, "{command_files}");
    }
}
