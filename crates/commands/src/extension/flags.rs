//! Carries the flags that commands got after their structs were released.

use std::future::Future;
use std::pin::Pin;

use messages::{Code, Failure};
use node::ProgressSender;
use node::run::Handle;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::ParsedLine;
use super::fields::Fields;
use crate::command::{Command, Result};
use crate::registry::{Reply, Request};

/// A request that has added flags. Its `impl Command` also needs the line `takes_flags!();`.
pub(crate) trait TakesFlags: Command + Clone + Sync + 'static {
    /// The flags as they travel. It has `#[serde(default)]`, and leaves out each flag that was not given, so that an older node
    /// refuses only what it would have to obey.
    type Flags: Default + Serialize + DeserializeOwned + Send + 'static;

    /// Whether a node that does not know the flags does what they ask anyway. The request is then sent again without them.
    const MAY_BE_LEFT_OUT: bool = false;

    /// In the door: the flags that were typed for this request.
    fn typed_flags(_line: &ParsedLine) -> Option<Self::Flags> {
        None
    }

    /// In the node: changes the request, before the images that it selects are looked up.
    fn apply(&mut self, _flags: &Self::Flags) {}

    /// In the node: takes the place of `Command::run`. A request that came without flags gets their defaults.
    fn run_with_flags(
        self,
        _flags: Self::Flags,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> impl Future<Output = Result<Reply>> + Send {
        self.run(node, progress_sender)
    }
}

/// Says in an `impl Command` that the request implements [`TakesFlags`].
macro_rules! takes_flags {
    () => {
        fn flag_receiver(&mut self) -> Option<&mut dyn $crate::extension::FlagReceiver> {
            Some(self)
        }
    };
}
pub(crate) use takes_flags;

/// The flags of a struct that derives `clap::Args`, for `#[command(args = …)]` on the released struct of a command.
pub(crate) fn arguments_of<T: clap::Args>() -> Vec<clap::Arg> {
    let parser = T::augment_args(clap::Command::new("added"));

    // Without a position of their own, the help lists them after the released flags.
    parser.get_arguments().map(|argument| argument.clone().display_order(None)).collect()
}

type BoxedRun<'a> = Pin<Box<dyn Future<Output = Result<Reply>> + Send + 'a>>;

/// `TakesFlags` without the type of the flags, so that the registry can treat all requests alike.
pub trait FlagReceiver: Send {
    /// Adds the flags that were typed for this request to `flags`.
    fn add_typed_flags(&self, line: &ParsedLine, flags: &mut AddedFlags);

    fn may_go_without_flags(&self) -> bool;

    /// Adds those of the `sent` flags that this request knows to `known`.
    fn add_known_flags(&self, sent: &AddedFlags, known: &mut AddedFlags) -> Result<()>;

    fn apply_flags(&mut self, flags: &AddedFlags) -> Result<()>;

    fn start<'a>(
        &self,
        flags: &AddedFlags,
        node: &'a Handle,
        progress_sender: &'a ProgressSender,
    ) -> Result<BoxedRun<'a>>;
}

impl<T: TakesFlags> FlagReceiver for T {
    fn add_typed_flags(&self, line: &ParsedLine, flags: &mut AddedFlags) {
        if let Some(typed) = T::typed_flags(line) {
            flags.add(&typed);
        }
    }

    fn may_go_without_flags(&self) -> bool {
        T::MAY_BE_LEFT_OUT
    }

    fn add_known_flags(&self, sent: &AddedFlags, known: &mut AddedFlags) -> Result<()> {
        known.add(&sent.read::<T::Flags>()?);
        Ok(())
    }

    fn apply_flags(&mut self, flags: &AddedFlags) -> Result<()> {
        self.apply(&flags.read()?);
        Ok(())
    }

    fn start<'a>(
        &self,
        flags: &AddedFlags,
        node: &'a Handle,
        progress_sender: &'a ProgressSender,
    ) -> Result<BoxedRun<'a>> {
        Ok(Box::pin(self.clone().run_with_flags(flags.read()?, node, progress_sender)))
    }
}

/// The added flags of one request.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AddedFlags(Fields);

impl AddedFlags {
    pub(crate) fn of(flags: &impl Serialize) -> Self {
        let mut added = Self::default();
        added.add(flags);
        added
    }

    pub(crate) fn add(&mut self, flags: &impl Serialize) {
        self.0.add(flags);
    }

    /// The flags that this struct knows.
    pub(crate) fn read<T: DeserializeOwned>(&self) -> Result<T> {
        self.0.read().map_err(|error| Failure::new(Code::Usage, error.to_string(), "leave that flag out"))
    }

    /// The name of a flag that is set here, but not in `others`.
    pub(crate) fn first_beyond(&self, others: &AddedFlags) -> Option<&str> {
        self.0.names().find(|name| others.0.names().all(|other| other != *name))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// A request with its added flags. Whoever sends it can also read an [`super::ExtendedReply`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "UncheckedRequest")]
pub struct ExtendedRequest {
    pub(crate) flags: AddedFlags,
    pub(crate) request: Box<Request>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct UncheckedRequest {
    flags: AddedFlags,
    request: Box<Request>,
}

/// An unknown flag is refused while the request is parsed. The node then answers as it does for an unknown request, and the door
/// knows that nothing was done.
impl TryFrom<UncheckedRequest> for ExtendedRequest {
    type Error = String;

    fn try_from(unchecked: UncheckedRequest) -> Result<Self, String> {
        let UncheckedRequest { flags, mut request } = unchecked;

        let known = request.known_flags(&flags).map_err(|failure| failure.message)?;
        if let Some(unknown) = flags.first_beyond(&known) {
            return Err(format!("unknown field `{unknown}`"));
        }
        Ok(ExtendedRequest { flags, request })
    }
}

impl Request {
    /// This request in an envelope, unless it is one already.
    pub(crate) fn with_flags(self, flags: AddedFlags) -> Request {
        match self {
            Request::Extended(_) => self,
            request => Request::Extended(ExtendedRequest { flags, request: Box::new(request) }),
        }
    }
}
