//! `join`: enters an album with an invitation code, such as `7-carpet-monkey-lamp`. This is the guest's side of
//! docs/internals/protocol.md §11.
//!
//! [`Join`] goes through these steps:
//! 1. It notes the attempt on disk (a try, `join/tries.rs`), so that it can go on after it was cut off.
//! 2. It finds where the code is open: at a central (a server through which members find each other), or on the inviter's own
//!    machine, nearby or across the internet.
//! 3. It makes an account, if one is wanted. A guest without an account usually sends [`Begin`] first, which does steps 2 and 3.
//! 4. It proves to a member's device that it knows the code, and is let in (`join/at_central.rs`, or `join_directly`). The result
//!    is the offer: the member's description of the album.
//! 5. It enters that album, and waits for its history. A code that gives a member their albums back leads to all of these.
//!
//! Effects of `join`: adds a place, adds a right.

/// How long a join from the gallery looks for its code, and waits for an answer, in milliseconds.
const JOIN_TIMEOUT_MS: u64 = 60_000;

pub(crate) mod arriving;
mod at_central;
mod failures;
pub(crate) mod tries;

use crate::account::page_input;
use crdt::keys::user_id;
use messages::Progress;
use node::invitations::exchange::{AlbumOffer, Joiner};
use node::invitations::giving_back;
use node::invitations::invite_words::SpokenCode;
use node::invitations::locate::CentralOnTrial;
use node::invitations::nearby;
use node::invitations::nearby::CodeHost;
use node::invitations::visiting;
use node::invitations::visiting::JoinError;
use node::photos::PhotoCount;
use tokio::time::Instant;
use vault_format::Link;

use self::at_central::join_at_central;
use self::failures::{host_went_away, no_connection, refusal, wrong_words};
use self::tries::{JoinTry, album_joined_by, delete_try, finish_try, resume_or_begin};
use crate::account::new_device::RecoveredAccount;
use crate::account::register::{Register, stopped_before_account};
use crate::account::returning::search_albums;
use crate::account::{CENTRAL_WAIT, Session};
use albums_commands::albums::entering::{ENTER_WAIT, open_album, wait_until_readmitted};
use commands_core::arguments::place::typed_address;
use commands_core::arguments::when;
use commands_core::common::codes;
use commands_core::prelude::*;

/// Time between two checks whether the device that has answered is linked.
const LINK_CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Ends the hint of a failed join. The reply about the new account has named the other server.
const ACCOUNT_WENT_HOME: &str = "; until a join works, your account uses this computer's own central server, and the other one only \
                                 keeps its name and first password";

/// Join an album with an invitation code or link
///
/// If you have no account yet, the command creates one first. The code also guarantees that you join the album of the
/// person who gave it to you, and not somebody else's album. If the code is not found, as in a VPN, add
/// the address of its central server: CODE@HOST:PORT. That server keeps your account if you get in.
///
/// An invitation link, which begins with "calotype:", works even while all members are offline. You can see the album
/// immediately. Photos that you add become part of the album once a curator has been online.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype join 7-carpet-monkey-lamp
  calotype join 7-carpet-monkey-lamp@server:7440 --user bob
  /join 7 carpet monkey lamp")]
pub struct Arguments {
    /// An invitation link, or a code: a number and three words (the first four letters of each word are enough)
    #[arg(required = true, value_name = "CODE[@HOST[:PORT]]")]
    pub code: Vec<String>,
    /// Name of the account to create (default: ask for it)
    #[arg(long, value_name = "NAME")]
    pub user: Option<String>,
    /// How long to look for the code, and to wait for an answer
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = when::parse_duration)]
    pub timeout: Duration,
    /// Location of the link's vault, if it is a folder or has no public https address
    #[arg(long, value_name = "PLACE")]
    pub vault: Option<String>,
}

impl Typed for Arguments {
    // Its argument is a code, so any name is in the wrong place.
    arguments_are!([]);
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let typed = self.code.concat();
        let (code, host) = if Link::is_meant(&typed) || self.vault.is_some() {
            let place =
                self.vault.map(|it| typed_address(&it, None, context)).transpose()?.map(|it| it.to_string());
            (arriving::read_link(&typed, place.as_deref())?.0.text(), place)
        } else {
            codes::parse_code_and_central(&self.code)?
        };
        let timeout_ms = u64::try_from(self.timeout.as_millis()).unwrap_or(u64::MAX);
        if node::has_account(&context.settings.home.value) {
            let join = Join { code, host, account: None, timeout_ms };
            return Ok(DoorTask::Ask(join.into()));
        }
        let user = self.user.as_deref().map(check::new_user_name).transpose()?;
        let with_central = codes::with_central(&code, host.as_deref());
        let line = format!("\0/join {} --user", if Link::is_meant(&code) { "LINK" } else { &with_central });
        let from = context.password_source(&line, user.as_deref().unwrap_or("NAME"))?;
        if user.is_none() {
            let message = "you have no account yet, and nobody can be asked for a name here";
            context.require_person(|| Failure::new(Code::Auth, message, format!("{line} NAME makes one")))?;
        }
        let command = PasswordCommand::Join { code, host, user, timeout_ms };
        Ok(DoorTask::NeedsPassword { command, from })
    }
}

/// Makes the account of a guest who has none, at the central where the code is open. The code itself is not used yet. This is a
/// request of its own, so that the recovery words are shown before anything else can fail.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Begin {
    pub code: String,
    pub host: Option<String>,
    pub account: Register,
    /// How long to look for the code.
    pub timeout_ms: u64,
}

impl Begin {
    /// The request that follows it. A central is in use by then, but a vault has to be named again.
    pub fn into_join(self) -> Join {
        Join {
            host: self.host.filter(|_| Link::is_meant(&self.code)),
            code: self.code,
            account: None,
            timeout_ms: self.timeout_ms,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Join {
    pub code: String,
    /// The central that this node uses from now on; `None`: it is looked for. With a link: where its vault is.
    pub host: Option<String>,
    /// The account to make, if there is none yet.
    pub account: Option<Register>,
    pub timeout_ms: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JoinedAlbum {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub owner: String,
    /// Who invited this user.
    pub by: String,
    pub role: String,
    pub members: u64,
    pub images: u64,
    pub photos: PhotoCount,
    /// The new account, if the command made one.
    pub session: Option<Session>,
    /// Whether this code had let the user in before.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub already: bool,
}

/// The account that was made in order to join. It is shown before the album opens; if the album cannot be entered, the
/// failure carries it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NewAccount {
    pub session: Session,
}

reply_forms! {
    #[derive(Debug)]
    pub enum JoinReply {
        Joined(JoinedAlbum),
        /// The code has given a member their albums back.
        Recovered(RecoveredAccount),
        /// Only in a failure: the account was made, and the album was not entered.
        NewAccount(NewAccount),
        /// Only in a failure: the account was made, and logging in has failed.
        Session(Session),
    }
}

impl Command for Begin {
    const NAME: &str = "begin";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const MAY_MAKE_HOME: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("begin", |page| {
        let ((code, host), account) =
            (page_input::invitation(page)?, page_input::new_account(&mut page.within("account")?)?);
        Ok(Begin { code, host, account, timeout_ms: JOIN_TIMEOUT_MS }.into())
    })];

    type Scope = OfHome;
    type Reply = Session;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if Link::is_meant(&self.code) {
            arriving::find_by_link(&self.code, self.host.as_deref()).await?;
            return self.account.run(call).await;
        }
        let code = codes::parse_code(&self.code)?;
        let deadline = Instant::now() + Duration::from_millis(self.timeout_ms);
        let trial = CentralOnTrial::begin(call.node).await?;
        let inviter_host = tokio::select! {
            biased;
            () = call.progress.closed() => return Err(stopped_before_account()),
            found = find_code(call.node, code.number, self.host, deadline, call.progress) => found?,
        };
        let has_code = true;
        let reply = self.account.make_account(call.node, has_code, call.progress).await?;
        trial.hand_on(code.number).await?;
        // Kept for the join that follows: asking the central for a code's number counts against a limit.
        call.node.with(move |node| node.codes.note_located(code.number, inviter_host)).await?;
        Ok(reply)
    }
}

impl Command for Join {
    const NAME: &str = "join";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const MAY_MAKE_HOME: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("join", |page| {
        let (code, host) = page_input::invitation(page)?;
        Ok(Join { code, host, account: None, timeout_ms: JOIN_TIMEOUT_MS }.into())
    })];

    type Scope = OfHome;
    type Reply = JoinReply;

    fn changes(&self) -> bool {
        true
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let _under_way = call.node.with(|node| node.central.joins.begin()).await?;

        if Link::is_meant(&self.code) {
            let found = arriving::find_by_link(&self.code, self.host.as_deref()).await?;
            let session = sign_in(call.node, self.account, call.progress).await?;
            let joined = Box::pin(arriving::join(call.node, found, session.clone(), call.progress)).await;
            return with_account(joined.map(JoinReply::Joined), session);
        }
        let code = codes::parse_code(&self.code)?;
        let deadline = Instant::now() + Duration::from_millis(self.timeout_ms);
        if let Some(offer) = album_joined_by(call.node, &code).await? {
            let no_new_account = None;
            let joined = enter_offered_album(call.node, offer, no_new_account).await?;
            return Ok(JoinReply::Joined(JoinedAlbum { already: true, ..joined }));
        }
        // Before the code is used up. Its album is not known yet.
        call.node.with(|node| node::swarm::require_room_for_album(node, Some(AlbumId([0; 32])))).await??;
        let mut join_try = resume_or_begin(call.node, &code).await?;
        let trial = CentralOnTrial::begin_join(call.node, code.number).await?;
        if let Some(address) = join_try.central.clone() {
            trial.resume(address, CENTRAL_WAIT).await?;
        }
        // What `Begin` has found, if it went before. There is an `inviter_host` only if the code is not open at
        // a central.
        let (located_number, mut inviter_host) = call.node.with(|node| node.codes.take_located()).await?;
        // A try that has received an offer goes on, even if the code has ended meanwhile.
        if join_try.offer.is_none() && located_number != Some(code.number) {
            match find_code(call.node, code.number, self.host, deadline, call.progress).await {
                Ok(found) => inviter_host = found,
                Err(failure) => {
                    delete_try(call.node, &code).await?;
                    return Err(failure);
                }
            }
        }
        join_try.central = trial.address().await?;
        let session = sign_in(call.node, self.account, call.progress).await?;
        let is_direct = inviter_host.is_some();
        let offer = match inviter_host {
            Some(host) => {
                // The search may have used up the time, and then the routers would be blamed.
                let deadline = Instant::now() + Duration::from_millis(self.timeout_ms);
                join_directly(call.node, &code, &join_try, host, deadline, call.progress).await
            }
            None => join_at_central(call.node, &code, join_try, &trial, deadline, call.progress).await,
        };
        let joined = match offer {
            Ok(offer) if giving_back::is_offer(&offer) => {
                take_albums_back(call.node, user_id(&offer.by.root), call.progress).await
            }
            Ok(offer) => {
                let id = offer.id;
                let joined = enter_offered_album(call.node, offer, session.clone()).await;

                // No central tells the other members of this device, and they have to find it also while the inviter is away.
                if is_direct && joined.is_ok() {
                    call.node.enqueue(move |node| node::swarm::write_first_op(node, id));
                }
                joined.map(JoinReply::Joined)
            }
            Err(mut failure) => {
                if trial.take_account_back().await? {
                    failure.hint += ACCOUNT_WENT_HOME;
                }
                Err(failure)
            }
        };
        with_account(joined, session)
    }
}

/// A new account stays even if joining failed. So the failure carries it, with its recovery words.
fn with_account(joined: Result<JoinReply>, session: Option<Session>) -> Result<JoinReply> {
    joined.map_err(|failure| match session {
        Some(session) => failure.with_reply(NewAccount { session }),
        None => failure,
    })
}

/// Finds where a code is open: `None` means at a central. Across the internet it looks until `deadline`, as the inviter's entry in
/// the DHT may come late.
async fn find_code(
    node: &Handle,
    number: u32,
    central: Option<String>,
    deadline: Instant,
    progress_sender: &ProgressSender,
) -> Result<Option<CodeHost>> {
    report_waiting(progress_sender, &format!("looking for the computer that has the code {number}"));
    let is_central_named = central.is_some();
    let not_found = match visiting::find_code_host(node, number, central, CENTRAL_WAIT).await {
        Err(failure) if failure.code == Code::NotFound && !is_central_named => failure,
        other => return other,
    };
    if !visiting::may_appear(node, number).await {
        return Err(not_found);
    }
    report_waiting(progress_sender, &format!("no code {number} so far; still looking across the internet"));
    tokio::select! {
        host = visiting::wait_for_host(node, number, deadline) => host.map(Some).ok_or(not_found),
        () = progress_sender.closed() => Err(not_found),
    }
}

/// Exchanges the messages directly with the inviter's machine. Returns the album that lets this user in.
async fn join_directly(
    node: &Handle,
    code: &SpokenCode,
    join_try: &JoinTry,
    host: CodeHost,
    deadline: Instant,
    progress_sender: &ProgressSender,
) -> Result<AlbumOffer> {
    let joiner = Joiner::new(code.clone(), join_try.seed.0);
    let (joined, no_connection) = match host {
        CodeHost::Nearby(address) => {
            report_waiting(progress_sender, "connecting with the computer of who invited you");
            (nearby::join_host(node, &joiner, code.number, address).await, host_went_away(address))
        }
        CodeHost::Internet(host) => {
            let seconds = deadline.saturating_duration_since(Instant::now()).as_secs_f32();
            let doing = format!(
                "found the inviter; waiting up to {seconds:.0} s for either router to let you through"
            );
            report_waiting(progress_sender, &doing);
            (visiting::join_host(node, &joiner, *host, deadline).await, no_connection())
        }
    };
    let error = match joined {
        Ok(offer) => {
            finish_try(node, code, join_try, &offer).await?;
            return Ok(offer);
        }
        Err(error) => error,
    };
    let failure = match error {
        // The same try may go on later.
        JoinError::NoConnection => return Err(no_connection),
        JoinError::WrongWords => wrong_words(code),
        JoinError::Refused(refused) => refusal(&refused.code, &refused.message),
        JoinError::Failed(failure) => failure,
    };
    delete_try(node, code).await?;
    Err(failure)
}

/// Tells the user what the command waits for. Nothing can be counted here, so there are no figures.
fn report_waiting(progress_sender: &ProgressSender, doing: &str) {
    let (done, total) = (0, 0);
    let _ = progress_sender.try_send(Progress::new(doing, done, total, "nothing"));
}

/// Makes the account, if one is wanted and there is none yet, and returns its session.
async fn sign_in(
    node: &Handle,
    account: Option<Register>,
    progress_sender: &ProgressSender,
) -> Result<Option<Session>> {
    let read_account = |node: &mut Node| {
        let has_account = node.account.as_ref().is_some_and(|account| account.confirmed);
        (has_account, node.signed_in)
    };
    let (has_account, signed_in) = node.with(read_account).await?;
    match account.filter(|_| !has_account) {
        Some(account) => {
            let has_code = true;
            account.make_account(node, has_code, progress_sender).await.map(Some)
        }
        None if has_account && signed_in => Ok(None),
        None => Err(edit_failure(EditError::NoUser)),
    }
}

/// Gets this user's albums from the device of `member` that has just answered.
async fn take_albums_back(
    node: &Handle,
    member: UserId,
    progress_sender: &ProgressSender,
) -> Result<JoinReply> {
    // The search asks the devices that are linked, and the link is up only a moment after the answer.
    let deadline = Instant::now() + ENTER_WAIT;
    let is_linked = move |node: &mut Node| node.engine.linked().any(|(_, user)| user == member);
    while !node.with(is_linked).await? && Instant::now() < deadline {
        tokio::time::sleep(LINK_CHECK_INTERVAL).await;
    }
    let mut account = node.with(|node| RecoveredAccount::read(node, Vec::new())).await??;
    search_albums(node, &mut account, progress_sender).await?;
    Ok(JoinReply::Recovered(account))
}

/// Enters the album, and waits until its history has arrived.
async fn enter_offered_album(
    node: &Handle,
    offer: AlbumOffer,
    session: Option<Session>,
) -> Result<JoinedAlbum> {
    let id = offer.id;
    let note_as_entered = move |node: &mut Node| {
        node.allow_internet_search();
        node.enter_album(id);
    };
    node.with(note_as_entered).await?;
    let deadline = Instant::now() + ENTER_WAIT;
    let entered = open_album(node, id, &offer.name, deadline).await?;

    // An older program accepts the code of a member who has used it before and was removed since. Then no member answers.
    wait_until_readmitted(node, id, deadline).await?;
    let read_role = move |node: &mut Node| {
        let album = album_here(node, node.followed(id))?;
        if node.uninvited(album).is_some() {
            return Err(refusal("denied", "you were removed after you had joined with this code"));
        }
        Ok(rights::shown_role(node, album))
    };
    let role = node.with(read_role).await??;
    if role == Role::None {
        return Err(refusal("denied", "the album does not know you"));
    }

    let inviter = node.with(move |node| node.display_name(&user_id(&offer.by.root), offer.by.name));
    Ok(JoinedAlbum {
        album: entered.album,
        album_id: entered.album_id,
        owner: entered.owner,
        by: inviter.await?,
        role: role.to_string(),
        members: entered.members,
        images: entered.images,
        photos: entered.photos,
        session,
        already: false,
    })
}

impl Show for JoinedAlbum {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album album_id owner by role members images photos session already"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        self.page_of(paint, true)
    }

    fn brief_page(&self, paint: Paint) -> Option<Page> {
        Some(self.page_of(paint, self.role != "contributor"))
    }
}

impl JoinedAlbum {
    fn page_of(&self, paint: Paint, explains_role: bool) -> Page {
        let session_page = self.session.as_ref().map(|it| it.page(paint, None));
        let (album, by) = (clean(&self.album), clean(&self.by));
        let may = match self.role.as_str() {
            "none" => {
                "you may look; adding begins when a curator has been online, and photos wait here until then"
            }
            "viewer" => "you may look, rate and chat",
            "contributor" => "you may add images, filter, rate and chat",
            _ => "you may add images and remove those of others, and let people in",
        };
        let (owner, role) =
            (clean(&self.owner), clean(if self.role == "none" { "a guest" } else { &self.role }));
        let images = self.photos;
        let members = human::count(self.members, "member", "members");
        let joined = if self.already { "you are in already: you joined" } else { "joined" };
        let mut out = format!("{joined} {album} of {owner}, invited by {by}: {images}, {members}\n");
        if explains_role {
            out += &format!("you are {role}: {may}\n");
        }

        Page {
            out: session_page.as_ref().map_or(String::new(), |page| page.out.clone()) + &out,
            notes: session_page.map_or(String::new(), |page| page.notes),
            next: Some("\0/getImages".to_owned()),
        }
    }
}

impl Show for NewAccount {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("session"))
    }

    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        Page {
            // The album opens next, so no next step is suggested.
            next: None,
            ..self.session.page(paint, columns)
        }
    }

    fn brief_page(&self, paint: Paint) -> Option<Page> {
        Some(Page { next: None, ..self.session.brief_page(paint)? })
    }
}
