//! Replies: the trait by which each is shown, and a reply of any command, for the code that handles all of them.

use std::any::{Any, type_name};
use std::fmt::Debug;
use std::sync::Arc;

use crate::page::GivenKeys;
use messages::{Attachment, Failure};
use serde::Serialize;
use serde::de::DeserializeOwned;
use terminal::Paint;

use super::{Result, Warnings};
use crate::printing::json_line;
use crate::printing::page::Page;

/// How a reply is shown to people. As JSON it is what serde makes of it, and there all replies use the same forms: ids,
/// keys and hashes (BLAKE3) in hex; sizes in bytes; times as RFC 3339 in UTC, by the clock of whoever did it; roles as
/// `viewer`, `contributor`, `curator`, `owner` or `none`; an element of an album as its dot (actor, seq), which are the
/// device that wrote it and its number there.
pub trait Show {
    /// The reply as text, for a screen with this many columns; `None`: lines may have any width.
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page;

    /// The keys that a browser gets. By default it gets no reply of this type.
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        None
    }

    /// Whole lines that few people need. They follow the page if `-v` is given.
    fn details(&self) -> Option<String> {
        None
    }

    /// A shorter page, which is printed instead on a terminal unless `-v` is given. It should only leave out lines or their ends,
    /// because a story compares what was pasted from a terminal with the whole page.
    fn brief_page(&self, _paint: Paint) -> Option<Page> {
        None
    }

    /// How many photos the command has changed, if it has removed nothing. After a small change, `/undo` is not offered each time.
    fn changed_photo_count(&self) -> Option<u64> {
        None
    }

    /// The failure to report to a script if the reply is incomplete or not as it should be.
    fn shortfall(&self) -> Option<Failure> {
        None
    }

    /// The lines of the page's notes that go to stderr even with `--json`.
    fn warning(&self) -> Option<String> {
        None
    }

    /// Those of the warnings of all commands that this one has found by itself. serde skips the field that keeps them.
    fn shared_warnings(&self) -> Warnings {
        Warnings::default()
    }

    /// Whether the commands in the page's main text are spelled for the shell, as those in its notes are. Otherwise they keep their slash.
    fn names_commands(&self) -> bool {
        false
    }

    /// The album's name, if the command has changed it. The commands that the page offers have to use that.
    fn new_album_name(&self) -> Option<&str> {
        None
    }

    /// The id of the command that was written, for the gallery's Undo.
    fn undo_id(&self) -> Option<&str> {
        None
    }
}

/// What a command may name as its `Reply`: any struct that implements [`Show`], or an enum of such structs from `reply_forms!`.
pub trait ReplyType: Send + Sized + 'static {
    fn forms() -> Vec<Form>;

    fn into_reply(self) -> Reply;

    /// Gives the reply back if it is of another type.
    fn from_reply(reply: Reply) -> Result<Self, Reply>;
}

/// One struct that a command may reply with.
#[derive(Clone, Copy)]
pub struct Form {
    /// The name of the Rust type. That is enough, as a door talks only to a node of its own version.
    pub kind: &'static str,
    pub read: fn(&[u8]) -> serde_json::Result<Reply>,
}

impl<T: Show + Debug + Clone + Serialize + DeserializeOwned + Send + Sync + 'static> ReplyType for T {
    fn forms() -> Vec<Form> {
        vec![form_of::<T>()]
    }

    fn into_reply(self) -> Reply {
        let warnings = Box::new(self.shared_warnings());
        Reply { content: Arc::new(self), warnings }
    }

    fn from_reply(reply: Reply) -> Result<Self, Reply> {
        if reply.get::<T>().is_none() {
            return Err(reply);
        }

        let content: Arc<dyn Any + Send + Sync> = reply.content;
        let content = content.downcast().expect("the type was checked");
        Ok(Arc::unwrap_or_clone(content))
    }
}

fn form_of<T: ReplyType + DeserializeOwned>() -> Form {
    Form { kind: type_name::<T>(), read: |json| serde_json::from_slice(json).map(T::into_reply) }
}

/// Declares the enum of a command that has several forms of reply. Each variant holds a struct that implements [`Show`], and
/// `.into()` wraps it. People and scripts see only the struct.
#[macro_export]
macro_rules! reply_forms {
    ($(#[$attribute:meta])* $visibility:vis enum $Name:ident { $($(#[$about:meta])* $Variant:ident($Form:ty)),+ $(,)? }) => {
        $(#[$attribute])*
        #[allow(clippy::large_enum_variant, reason = "one at a time, and moved once")]
        $visibility enum $Name {
            $($(#[$about])* $Variant($Form)),+
        }

        $(impl From<$Form> for $Name {
            fn from(form: $Form) -> Self {
                Self::$Variant(form)
            }
        })+

        impl $crate::command::ReplyType for $Name {
            fn forms() -> Vec<$crate::command::Form> {
                [$(<$Form as $crate::command::ReplyType>::forms()),+].concat()
            }

            fn into_reply(self) -> $crate::command::Reply {
                match self {
                    $(Self::$Variant(form) => $crate::command::Reply::new(form)),+
                }
            }

            fn from_reply(reply: $crate::command::Reply) -> ::std::result::Result<Self, $crate::command::Reply> {
                $(let reply = match <$Form as $crate::command::ReplyType>::from_reply(reply) {
                    Ok(form) => return Ok(Self::$Variant(form)),
                    Err(other) => other,
                };)+
                Err(reply)
            }
        }
    };
}
pub use reply_forms;

/// A reply's struct in a form that can stand behind `dyn`.
trait AnyReply: Show + Any + Debug + Send + Sync {
    fn form(&self) -> Form;
    fn to_json(&self) -> serde_json::Result<String>;
}

impl<T: Show + ReplyType + Debug + Serialize + DeserializeOwned + Sync> AnyReply for T {
    fn form(&self) -> Form {
        form_of::<T>()
    }

    fn to_json(&self) -> serde_json::Result<String> {
        node::control::json_text(self)
    }
}

/// The answer to a request that has worked, completely or in part. A clone is cheap.
#[derive(Debug, Clone)]
pub struct Reply {
    content: Arc<dyn AnyReply>,
    pub warnings: Box<Warnings>,
}

impl Reply {
    pub fn new(content: impl ReplyType) -> Self {
        content.into_reply()
    }

    /// The reply's struct, if it is of this type.
    pub fn get<T: Show + 'static>(&self) -> Option<&T> {
        let content: &dyn Any = &*self.content;
        content.downcast_ref()
    }

    /// The reply's struct or enum, without the warnings.
    /// Errors: `internal` if it is of another type.
    pub fn take<T: ReplyType>(self) -> Result<T> {
        T::from_reply(self).map_err(|_| crate::control::unexpected_reply())
    }

    pub fn as_show(&self) -> &dyn Show {
        &*self.content
    }

    pub fn form(&self) -> Form {
        self.content.form()
    }

    /// The reply's own keys as a JSON object, without the warnings.
    pub fn content_json(&self) -> String {
        self.content.to_json().expect("plain data has a JSON text")
    }

    /// The reply as `--json` prints it.
    pub fn json(&self) -> String {
        self.warnings.add_to_json(json_line::of_object(self.content_json()))
    }

    /// A reply of the same type and with the same warnings, whose own keys are this JSON object.
    pub fn with_content_json(&self, json: &str) -> serde_json::Result<Self> {
        let read = (self.form().read)(json.as_bytes())?;
        Ok(Reply { content: read.content, warnings: self.warnings.clone() })
    }
}

/// Two replies are equal if a script would get the same.
impl PartialEq for Reply {
    fn eq(&self, other: &Self) -> bool {
        self.form().kind == other.form().kind && self.json() == other.json()
    }
}

/// A command may fail after it did a part of its work: it added 8 of 10 files. Its failure then carries the reply about that part,
/// which has to be a form of the command's own `Reply`.
pub trait PartlyDone {
    #[must_use]
    fn with_reply(self, reply: impl ReplyType) -> Self;

    /// The reply, if a part of the work was done.
    fn any_reply(&self) -> Option<&Reply>;

    /// As `any_reply`, if it is of this type.
    fn reply<T: ReplyType>(&self) -> Option<T> {
        T::from_reply(self.any_reply()?.clone()).ok()
    }
}

impl PartlyDone for Failure {
    fn with_reply(self, reply: impl ReplyType) -> Self {
        Reply::new(reply).attached_to(self)
    }

    fn any_reply(&self) -> Option<&Reply> {
        self.reply.as_ref()?.get()
    }
}

impl Reply {
    /// The failure with this reply about the part that was done.
    pub fn attached_to(self, mut failure: Failure) -> Failure {
        failure.reply = Some(Attachment::new(self));
        failure
    }
}
