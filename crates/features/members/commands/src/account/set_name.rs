//! `set-name`: chooses the name by which the gallery shows the user to all members.
//!
//! Effects of `set-name`: none.

use crdt::name::NameError;
use decoder::explain::ExplainedError as _;
use node::account::called::{self, NamesToShow, OwnName};

use commands_core::prelude::*;

/// Set your display name for the gallery; it may contain spaces
///
/// The display name applies to all your albums, including those that you join later. You still use your account name to log
/// in and in commands. If your display name looks like another member's name, your account name is shown after it. Without
/// NAME, the command shows your current display name.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype set-name --clear
  /setName Anna Berg")]
pub struct Arguments {
    /// What people call you
    #[arg(value_name = "NAME")]
    pub called: Vec<String>,
    /// Show your account name again
    #[arg(long, conflicts_with = "called")]
    pub clear: bool,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, _context: &Context<'_>) -> Result<DoorTask> {
        let name = (self.clear || !self.called.is_empty()).then(|| self.called.join(" "));
        Ok(DoorTask::Ask(SetName { name }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SetName {
    /// An empty one clears it, and `None` changes nothing.
    pub name: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChosenName {
    pub user: String,
    pub name: Option<String>,
    /// As the gallery has it here.
    pub shown: String,
}

impl Command for SetName {
    const NAME: &str = "set-name";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] =
        &[PageRule::at_home("set-name", |page| Ok(SetName { name: page.get("name")? }.into()))];

    type Scope = OfHome;
    type Reply = ChosenName;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let name = self.name.as_deref().map(checked).transpose()?;
        let read = |node: &mut Node| {
            let me = node.user().filter(|_| node.signed_in)?;
            Some((me, node.db().clone(), OwnName::read(me, node.db(), &node.engine)))
        };
        let (me, db, before) = call.node.with(read).await?.ok_or_else(|| edit_failure(EditError::NoUser))?;
        if let Some(name) = name.filter(|name| *name != before.name().unwrap_or_default()) {
            let write = before.replacement(name, clock_ms());
            blocking(move || db.commit_wait(vec![write])).await.map_err(|error| error.failure())?;
        }
        let (own, writes) = called::tell_all(call.node, me).await?;
        for write in writes {
            wait_until_stored(write).await?;
        }
        let describe = move |node: &mut Node| {
            let (user, name) = (node.name_of(&me), own.name());
            let shown = NamesToShow::in_home(node).get(&user).to_owned();
            ChosenName { user, name, shown }
        };
        call.node.with(describe).await
    }
}

fn checked(text: &str) -> Result<String> {
    if text.trim().is_empty() {
        return Ok(String::new());
    }
    called::checked(text).map_err(|error| {
        let message = match error {
            NameError::Empty | NameError::Dots => "the name has no letter".to_owned(),
            NameError::TooLong { .. } => "the name is too long".to_owned(),
            NameError::Character(sign) if sign.is_ascii_graphic() => {
                format!("a name cannot have the sign {sign}")
            }
            error => error.to_string(),
        };
        Failure::new(Code::Usage, message, "use letters, digits, spaces and . , - ' &")
    })
}

impl Show for ChosenName {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("user name shown"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("the gallery shows {} as {}\n", clean(&self.user), clean(&self.shown)).into()
    }
}
