//! Carries out the commands that the gallery's page gives.
//!
//! `list` finds the rule that makes an ordinary request of a command's fields and images. On the way
//! back, `visitors` takes out the paths of this computer for the least trusted phones, `keys` leaves only what a browser may know, and
//! `answer` adds what only a page needs. `photos` gives a command that names no album in each album of its photos.
//!
//! Effects of `PageCommand`: part of `gallery`.

mod answer;
mod change;
mod heart;
mod keys;
mod list;
mod photos;
mod uncovering;
mod undoing;
mod visitors;
mod work;

use std::pin::Pin;

pub use self::answer::PageAnswer;
pub use self::keys::keys_for_browser;
pub use self::list::PageRules;
use self::list::{page_input, rule_for};
pub use self::photos::{ChangedInAlbum, ChangedPhotos, InAllAlbums};
use self::photos::{PhotoChange, Reach};
use crate::page_command::work::Work;
use commands_core::command::Agreed;
pub use commands_core::page::Detail;
pub use commands_core::page::input::PageFields;
use commands_core::prelude::*;
use commands_core::selection::all_albums::ALL_ALBUMS;
use commands_core::selection::page_image::PageImage;
use members_commands::account::approve_device::Approval;
use members_commands::people::join::Join;
use status_commands::health::LibraryHealth;
use storage_commands::storage::Storage;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PageCommand {
    /// The album in the page's address. Unlike elsewhere, `None` never means the current one.
    pub album: Option<AlbumLabel>,
    /// The name of its [`PageRule`].
    pub command: String,
    pub fields: PageFields,
    pub images: Option<Vec<PageImage>>,
    pub sender: PageSender,
    /// What the page's user has agreed to reveal. The page has it from the node's question.
    pub agreed: Agreed,
}

/// The kinds of [`Access`] that a page with commands can have.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum PageSender {
    PairedTemporarily,
    Paired,
    Local,
}

impl From<Access> for PageSender {
    /// A guest has less than any of them, so the check of access refuses a guest's command.
    fn from(access: Access) -> Self {
        match access {
            Access::Guest | Access::PairedTemporarily => PageSender::PairedTemporarily,
            Access::Paired => PageSender::Paired,
            Access::Local | Access::Terminal => PageSender::Local,
        }
    }
}

/// Carries out a request with the steps that come before and after every command.
pub type CarryOut =
    fn(Request, Handle, ProgressSender) -> Pin<Box<dyn Future<Output = Result<Reply>> + Send>>;

/// All that it takes to carry out the requests of one command.
struct Runner<'a> {
    carry_out: CarryOut,
    node: &'a Handle,
    progress_sender: &'a ProgressSender,
    agreed: Agreed,
}

impl Runner<'_> {
    async fn carry_out(&self, request: Request) -> Result<Reply> {
        (self.carry_out)(self.with_consent(request), self.node.clone(), self.progress_sender.clone()).await
    }

    fn with_consent(&self, mut request: Request) -> Request {
        if request.agreed == Agreed::default() {
            request.agreed = self.agreed.clone();
        }
        request
    }
}

impl Command for PageCommand {
    const NAME: &str = "page-command";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::AsInnerRequest;

    type Scope = OfHome;
    type Reply = PageAnswer;

    fn access(&self) -> Access {
        match self.sender {
            PageSender::PairedTemporarily => Access::PairedTemporarily,
            PageSender::Paired => Access::Paired,
            PageSender::Local => Access::Local,
        }
    }

    async fn run(self, _call: Call<'_>) -> Result<Self::Reply> {
        let message = "a page's command has to be carried out by `run_with`";
        Err(Failure::new(Code::Internal, message, "please report this"))
    }
}

impl PageCommand {
    /// Takes the place of `run`. The registry calls it, and lends it its own way to carry out requests.
    pub async fn run_with(
        self,
        carry_out: CarryOut,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<PageAnswer> {
        let sender = self.access();
        let detail = node.feature::<PageRules>().detail_for(&self.command, sender);

        let runner = Runner { carry_out, node, progress_sender, agreed: self.agreed.clone() };
        let mut result = self.work(&runner).await;
        if let Some(question) = result.as_ref().err().and_then(PageAnswer::question_in) {
            return Ok(question);
        }
        if let Err(failure) = &result
            && let Some(facts) = keys::facts_for_page(failure)
        {
            result = Ok(facts);
        }
        if sender < Access::Paired {
            let home = node.with(|node| node.home.path().to_owned()).await?;
            result = visitors::withhold_paths(result, &home);
        }

        match result {
            Ok(reply) => PageAnswer::of(&reply, detail),
            Err(failure) => Err(PageAnswer::within(failure, detail)),
        }
    }

    /// The reply has all its keys.
    async fn work(self, runner: &Runner<'_>) -> Result<Reply> {
        let sender = self.access();

        match runner.node.read_snapshot(move |node| self.read_work(node)).await?? {
            Work::Request(request) => Box::pin(run_request(request, sender, runner)).await,
            Work::Change(change) => Box::pin(change.run(runner)).await,
            Work::Photos(change) => Box::pin(change.run(runner)).await,
            Work::Undo(undoing) => Box::pin(undoing.run(runner)).await,
        }
    }

    /// Errors: `usage` for what is not in the list, and `denied` if the sender is not trusted enough.
    fn read_work(self, node: &Snapshot) -> Result<Work> {
        let sender = self.access();
        let Self { album, command, fields, images, .. } = self;
        let Some(rule) = rule_for(node, &command) else {
            let why = format!("a page cannot give the command {:?}", shorten(&command, 40));
            return Err(commands_core::page::input::refusal(why));
        };

        let reach = Reach::of(&command).filter(|_| album.as_deref() == Some(ALL_ALBUMS));
        let mut page = page_input(node, album, fields, images).sent_by(sender);
        let work = match reach {
            Some(reach) => PhotoChange::read(&mut page, &command, reach)?,
            None => rule.read_work(&mut page)?,
        };
        sender.require(work.access())?;
        page.finish()?;
        Ok(work)
    }
}

/// Only this computer's own browser learns of the other people of a household.
async fn run_request(request: Request, sender: Access, runner: &Runner<'_>) -> Result<Reply> {
    // Measuring the other homes would also keep the page waiting.
    if let Some(storage) = request.get::<Storage>().cloned() {
        let mut used = Box::pin(storage.run_for_this_home(request.album, runner.node)).await?;
        if sender < Access::Local {
            used = blocking(move || used.without_other_people()).await;
        }
        return Ok(Reply::new(used));
    }

    // A join may wait a minute for the other side, and does not end early by itself. It can go on at the next try.
    // A code for another machine must end with its dialog.
    let ends_at_once = request.is::<Join>() || request.is::<Approval>();
    let reply = tokio::select! {
        reply = runner.carry_out(request) => reply?,
        () = runner.progress_sender.closed(), if ends_at_once => {
            return Err(Failure::new(Code::Unreachable, "stopped before the other side answered", ""));
        }
    };

    if sender >= Access::Local && reply.get::<LibraryHealth>().is_some() {
        let mut health: LibraryHealth = reply.take()?;
        Box::pin(health.details.add_household(runner.node)).await;
        return Ok(Reply::new(health));
    }
    Ok(reply)
}
