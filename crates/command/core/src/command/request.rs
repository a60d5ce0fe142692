//! A request of any command, for the code that handles all of them.

use std::any::Any;
use std::fmt::Debug;
use std::ops::{Deref, DerefMut};
use std::pin::Pin;

use messages::{Code, Failure, Secret};
use node::ProgressSender;
use node::ids::AlbumLabel;
use node::loading::{AlbumUse, OneAlbum};
use node::run::Handle;
use serde::{Deserialize, Serialize};

use super::{
    Access, Call, Command, Consent, Form, InAlbum, OfAlbum, OfHome, Reply, ReplyType, Result, Scope as _,
    TypedFile,
};
use crate::arguments::context::Layout;
use crate::reveals::{GivenOriginals, Revealed, SharedAlbum};
use crate::selection::all_albums::ForPhotos;
use crate::selection::select::SelectFlags;
use crate::selection::short_names::TypedNames;

/// One request to the node. `.into()` makes it of a [`Command`] or an [`InAlbum`], and it has the methods of `AnyCommand`.
///
/// Paths in a request are absolute.
#[derive(Debug)]
pub struct Request {
    command: Box<dyn AnyCommand>,
    /// `None` means the current album, which the user entered last.
    pub album: Option<AlbumLabel>,
    pub agreed: Agreed,
}

/// The answers to what the node asks before a request that reveals something (`Command::REVEALS`).
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Agreed {
    /// To share an album that phones or watched folders add to.
    pub sharing: Consent,
    /// To let somebody into an album whose members get the credentials of a vault.
    pub credentials: Consent,
    /// To show what a crop or a `hide` has left out.
    pub uncovering: Consent,
    /// To go on although `--match` may select more than was meant.
    pub selecting: Consent,
    /// To let photos into an album that others see. A command may ask about several albums, one after the other.
    pub admitting: Vec<Consent>,
}

/// A request as it crosses the socket. The table of commands makes a [`Request`] of it again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SentRequest {
    pub command: String,
    pub album: Option<AlbumLabel>,
    /// The text of a JSON object, which may contain a password.
    pub fields: Secret,
    pub agreed: Agreed,
}

impl<C: Command<Scope = OfHome>> From<C> for Request {
    fn from(command: C) -> Self {
        Request::new(command, None)
    }
}

impl<C: Command<Scope = OfAlbum>> From<InAlbum<C>> for Request {
    fn from(InAlbum { album, command }: InAlbum<C>) -> Self {
        Request::new(command, album)
    }
}

impl Request {
    /// For code that handles commands of any scope. One that is about no album does not get it.
    pub fn new<C: Command>(command: C, album: Option<AlbumLabel>) -> Self {
        let album = album.filter(|_| C::Scope::HAS_ALBUM);
        Request { command: Box::new(command), album, agreed: Agreed::default() }
    }

    pub fn is<C: Command>(&self) -> bool {
        self.get::<C>().is_some()
    }

    /// The command's struct, if it is of this type.
    pub fn get<C: Command>(&self) -> Option<&C> {
        let command: &dyn Any = &*self.command;
        command.downcast_ref()
    }

    /// As `get`, for a request that can only be of this type. Errors: `internal` if it is of another one.
    pub fn take<C: Command>(self) -> Result<C> {
        let other = || {
            Failure::new(Code::Internal, format!("{} is not {}", self.name(), C::NAME), "please report this")
        };
        self.get().cloned().ok_or_else(other)
    }

    /// As `take`, with the request's album.
    pub fn take_in_album<C: Command>(self) -> Result<InAlbum<C>> {
        let album = self.album.clone();
        Ok(self.take::<C>()?.in_album(album))
    }

    pub fn get_mut<C: Command>(&mut self) -> Option<&mut C> {
        let command: &mut dyn Any = &mut *self.command;
        command.downcast_mut()
    }

    /// The album that a changing request changes; `None`: the current one.
    pub fn changed_album(&self) -> Option<&str> {
        self.album_in_arguments().or(self.album.as_deref())
    }

    pub fn revealed(&self) -> Revealed<'_> {
        self.command.revealed_in(self.album.clone())
    }

    pub fn given_originals(&self) -> Option<GivenOriginals> {
        self.command.originals_given_in(self.album.clone())
    }

    /// The request for the next part of a list, if the reply has only a part of it.
    pub fn next_page(&self, reply: &Reply) -> Option<Request> {
        self.command.next_page_in(self.album.clone(), reply)
    }

    /// The album to which the request would admit members. The inner `None` is the current album.
    pub fn album_for_new_members(&self) -> Option<Option<AlbumLabel>> {
        match self.revealed() {
            Revealed::Album(SharedAlbum::Named(album)) => Some(album),
            _ => None,
        }
    }

    /// The request with a yes to all that the node could ask about it.
    pub fn agreed_to(mut self) -> Self {
        self.agreed = Agreed {
            sharing: Consent::All,
            credentials: Consent::All,
            uncovering: Consent::All,
            selecting: Consent::All,
            admitting: vec![Consent::All],
        };
        self.command.agree();
        self
    }

    /// Errors: `usage` if JSON cannot hold a field, such as a path that is not Unicode.
    pub(crate) fn to_sent(&self) -> Result<SentRequest> {
        let fields = self.fields().map_err(|error| {
            let message = format!("this cannot be sent to the calotype that runs here: {error}");
            Failure::new(Code::Usage, message, "use names that are plain text")
        })?;

        Ok(SentRequest {
            command: self.name().to_owned(),
            album: self.album.clone(),
            fields,
            agreed: self.agreed.clone(),
        })
    }

    /// The album that is enough for this request, so that a node which is started for it need not load the others.
    pub fn only_album(&self) -> Option<OneAlbum> {
        let album = OneAlbum { label: self.album.clone(), usage: self.album_use()? };

        // `--copies` counts vaults too, and `--place` and `--match` bring the index up to date.
        let mut request = self.clone();
        let needs_more = |select: &SelectFlags| {
            select.copies.is_some() || select.place.is_some() || select.matching.is_some()
        };
        if request.selection().is_some_and(|select| needs_more(select)) {
            return None;
        }
        Some(album)
    }

    /// Runs only the command itself. The registry does the steps that come before and after every command.
    pub fn run<'a>(self, node: &'a Handle, progress_sender: &'a ProgressSender) -> RunningCommand<'a> {
        self.command.run(Call { node, album: self.album, progress: progress_sender })
    }
}

impl Deref for Request {
    type Target = dyn AnyCommand;

    fn deref(&self) -> &Self::Target {
        &*self.command
    }
}

impl DerefMut for Request {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut *self.command
    }
}

impl Clone for Request {
    fn clone(&self) -> Self {
        Request {
            command: self.command.clone_boxed(),
            album: self.album.clone(),
            agreed: self.agreed.clone(),
        }
    }
}

/// Two requests are equal if the node would get the same.
impl PartialEq for Request {
    fn eq(&self, other: &Self) -> bool {
        matches!((self.to_sent(), other.to_sent()), (Ok(own), Ok(others)) if own == others)
    }
}

/// A command that runs, with its state on the heap.
pub(crate) type RunningCommand<'a> = Pin<Box<dyn Future<Output = Result<Reply>> + Send + 'a>>;

/// [`Command`] in a form that can stand behind `dyn`. Most methods give the constant or call the method of the same name there.
pub trait AnyCommand: Any + Debug + Send + Sync {
    fn name(&self) -> &'static str;
    fn access(&self) -> Access;
    fn revealed_in(&self, album: Option<AlbumLabel>) -> Revealed<'_>;
    fn may_make_home(&self) -> bool;
    fn album_use(&self) -> Option<AlbumUse>;
    fn typed_names(&mut self) -> Option<TypedNames<'_>>;
    fn typed_file(&self) -> Option<TypedFile>;
    fn takes_album_as_argument(&self) -> bool;
    fn is_unattended(&self) -> bool;
    fn needs_first_sync(&self) -> bool;
    fn is_awaited_after_stop(&self) -> bool;
    fn pauses_background_work(&self) -> bool;
    fn only_looks(&self) -> bool;
    fn only_copies_out(&self) -> bool;
    fn changes(&self) -> bool;
    fn album_in_arguments(&self) -> Option<&str>;
    fn selection(&mut self) -> Option<&mut SelectFlags>;
    fn for_photos(&self) -> Option<ForPhotos>;
    fn originals_given_in(&self, album: Option<AlbumLabel>) -> Option<GivenOriginals>;
    fn bears_mistyped_selection(&self) -> bool;
    fn next_page_in(&self, album: Option<AlbumLabel>, reply: &Reply) -> Option<Request>;
    fn set_password(&mut self, password: Secret);
    fn agree(&mut self);
    fn lay_out(&mut self, layout: Layout);
    fn reply_forms(&self) -> Vec<Form>;
    fn fields(&self) -> serde_json::Result<Secret>;
    fn clone_boxed(&self) -> Box<dyn AnyCommand>;
    fn run<'a>(self: Box<Self>, call: Call<'a>) -> RunningCommand<'a>;
}

impl<C: Command> AnyCommand for C {
    fn name(&self) -> &'static str {
        C::NAME
    }

    fn access(&self) -> Access {
        Command::access(self)
    }

    fn revealed_in(&self, album: Option<AlbumLabel>) -> Revealed<'_> {
        C::REVEALS.by(self, album)
    }

    fn may_make_home(&self) -> bool {
        C::MAY_MAKE_HOME
    }

    fn album_use(&self) -> Option<AlbumUse> {
        Command::album_use(self)
    }

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Command::typed_names(self)
    }

    fn typed_file(&self) -> Option<TypedFile> {
        Command::typed_file(self)
    }

    fn takes_album_as_argument(&self) -> bool {
        C::TAKES_ALBUM_AS_ARGUMENT
    }

    fn is_unattended(&self) -> bool {
        C::IS_UNATTENDED
    }

    fn needs_first_sync(&self) -> bool {
        C::NEEDS_FIRST_SYNC
    }

    fn is_awaited_after_stop(&self) -> bool {
        C::IS_AWAITED_AFTER_STOP
    }

    fn pauses_background_work(&self) -> bool {
        C::PAUSES_BACKGROUND_WORK
    }

    fn only_looks(&self) -> bool {
        Command::only_looks(self)
    }

    fn only_copies_out(&self) -> bool {
        C::ONLY_COPIES_OUT
    }

    fn changes(&self) -> bool {
        Command::changes(self)
    }

    fn album_in_arguments(&self) -> Option<&str> {
        Command::album_in_arguments(self)
    }

    fn selection(&mut self) -> Option<&mut SelectFlags> {
        Command::selection(self)
    }

    fn for_photos(&self) -> Option<ForPhotos> {
        Command::for_photos(self)
    }

    fn originals_given_in(&self, album: Option<AlbumLabel>) -> Option<GivenOriginals> {
        Command::given_originals(self, album)
    }

    fn bears_mistyped_selection(&self) -> bool {
        Command::bears_mistyped_selection(self)
    }

    fn next_page_in(&self, album: Option<AlbumLabel>, reply: &Reply) -> Option<Request> {
        let reply = C::Reply::from_reply(reply.clone()).ok()?;
        Command::next_page(self, &reply).map(|next| Request::new(next, album))
    }

    fn set_password(&mut self, password: Secret) {
        Command::set_password(self, password);
    }

    fn agree(&mut self) {
        Command::agree(self);
    }

    fn lay_out(&mut self, layout: Layout) {
        Command::lay_out(self, layout);
    }

    fn reply_forms(&self) -> Vec<Form> {
        C::Reply::forms()
    }

    fn fields(&self) -> serde_json::Result<Secret> {
        node::control::json_text(self).map(Secret)
    }

    fn clone_boxed(&self) -> Box<dyn AnyCommand> {
        Box::new(self.clone())
    }

    fn run<'a>(self: Box<Self>, call: Call<'a>) -> RunningCommand<'a> {
        // Without optimisation, an `async` block around the command would keep a second copy of its large state on the stack.
        let running: Pin<Box<dyn Future<Output = Result<C::Reply>> + Send + 'a>> =
            Box::pin(Command::run(*self, call));
        into_any_reply(running)
    }
}

fn into_any_reply<'a, R: ReplyType>(
    running: Pin<Box<dyn Future<Output = Result<R>> + Send + 'a>>,
) -> RunningCommand<'a> {
    Box::pin(async move { running.await.map(R::into_reply) })
}
