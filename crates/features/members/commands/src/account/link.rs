//! `link`: adds this machine to an account, with a code that `approve-device` made on another machine of the account
//! (docs/internals/protocol.md §11, §12). The two exchange four messages through the central, the server that keeps the accounts:
//!
//! ```text
//! this machine (the joiner)           the machine with the account
//!   knock   ───────────────────────►  made from the code's words, sent to the code's number
//!           ◄───────────────  offer   says whose account it is; opens only with the right words
//!   claim   ───────────────────────►  this machine's name, and its new device key
//!           ◄──────────────  answer   a certificate for that key, and the account's root key, locked with the password
//! ```
//!
//! Effects of `link`: adds a place, adds a right.

use ::central::Client;
use ::central::proto::{End, ExchangeId, MailboxKind};
use crdt::id::Digest;
use crdt::keys::KeyPair;
use node::account::Account;
use node::invitations::MessageError;
use node::invitations::answer::Mail;
use node::invitations::exchange::{CodeTarget, Joiner, OpenedOffer, Person};
use node::invitations::locate;
use rand::RngCore as _;
use tokio::sync::broadcast::Receiver;
use tokio::time::Instant;
use zeroize::Zeroizing;

use crate::account::CENTRAL_WAIT;
use crate::account::new_device::{RecoveredAccount, adopt_account};
use commands_core::common::codes;
use commands_core::prelude::*;

/// How long the new machine waits for the other one's answers.
const ANSWER_WAIT: Duration = Duration::from_secs(30);

/// Add this computer to your account, using a code
///
/// To create the code, run /approveDevice on a computer that already has the account. This computer must not have an
/// account yet. It gets the same albums and the same password. If it does not find the central server automatically, add
/// the server's address to the code: CODE@HOST.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype link 7-carpet-monkey-lamp
  calotype link 7-carpet-monkey-lamp@server:7440
  /link 7 carpet monkey lamp")]
pub struct Arguments {
    /// The code: a number and three words (the first four letters of each word are enough)
    #[arg(required = true, value_name = "CODE[@HOST[:PORT]]")]
    pub code: Vec<String>,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, _context: &Context<'_>) -> Result<DoorTask> {
        let (code, host) = codes::parse_code_and_central(&self.code)?;
        Ok(DoorTask::Ask(Link { code, host }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Link {
    pub code: String,
    pub host: Option<String>,
}

impl Command for Link {
    const NAME: &str = "link";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const MAY_MAKE_HOME: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("link", |page| {
        let (code, host) = codes::parse_code_and_central(&[page.get("code")?])?;
        Ok(Link { code, host }.into())
    })];

    type Scope = OfHome;
    type Reply = RecoveredAccount;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let code = codes::parse_code(&self.code)?;
        refuse_if_has_account(call.node).await?;
        let _trial = locate::CentralOnTrial::begin(call.node).await?;
        locate::find_central(call.node, code.number, self.host, MailboxKind::Device, CENTRAL_WAIT).await?;
        let client = central::wait_for_client(call.node, CENTRAL_WAIT).await?;

        let joiner = Joiner::new(code.clone(), *random_seed());
        let mut mail = call.node.with(|node| node.codes.mail.subscribe()).await?;
        let opening =
            client.knock(code.number, joiner.first_message()).await.map_err(central::client_failure)?;
        let exchange = opening.exchange;

        let (body, end) = next_answer(&mut mail, exchange).await?;
        let (central_key, device_name) =
            call.node.with(|node| (node.central.key.map(Digest), node.config.device_name.clone())).await?;
        let (offer, owner) = match check_offer(&joiner, &body, central_key) {
            Ok(checked) => checked,
            Err(fault) => {
                // The other machine is told, unless its message has ended the exchange already.
                if end.is_none() {
                    codes::send_mismatch(&client, exchange).await;
                }
                return Err(fault_failure(fault));
            }
        };

        let device = KeyPair::from_seed(&random_seed());
        // Somebody may have registered an account here meanwhile.
        refuse_if_has_account(call.node).await?;
        let (no_certificate, no_end) = (None, None);
        let claim = offer.make_claim(offer.central, &device_name, &device, no_certificate);
        client.mail(exchange, claim, no_end).await.map_err(central::client_failure)?;

        let (body, _) = next_answer(&mut mail, exchange).await?;
        let account = account_from_answer(&offer, &owner, &body, &device)?;

        let mut reply = log_in(call.node, &client, account).await?;
        Box::pin(super::returning::add_unlisted_albums(call.node, &mut reply)).await?;
        Ok(reply)
    }
}

/// Opens and checks the offer, and also returns whose account it is. `central_key` is that of the central which this machine sees.
fn check_offer(
    joiner: &Joiner,
    body: &[u8],
    central_key: Option<Digest>,
) -> Result<(OpenedOffer, Person), MessageError> {
    let offer = joiner.read_offer(MailboxKind::Device, body)?;
    let CodeTarget::Account(owner) = offer.target.clone() else { return Err(MessageError::WrongKind) };
    // Both machines have to see the same central, and the machine that answers has to be the account's.
    if central_key != Some(offer.central) || offer.cert.root != owner.root {
        return Err(MessageError::BadSignature);
    }
    Ok((offer, owner))
}

/// Reads the answer to the claim, and makes the account from what it gives. `device` is this machine's new key.
fn account_from_answer(
    offer: &OpenedOffer,
    owner: &Person,
    body: &[u8],
    device: &KeyPair,
) -> Result<Account> {
    let answer = offer.read_answer(body).map_err(fault_failure)?;
    if let Some(refused) = answer.refused {
        let message = shorten(&refused.message, REASON_COLUMNS);
        return Err(Failure::new(Code::Auth, message, "make a new code: \0/approveDevice"));
    }
    let (Some(certificate), Some(sealed)) = (answer.cert, answer.sealed_root) else {
        return Err(fault_failure(MessageError::Malformed));
    };
    if certificate.root != owner.root {
        return Err(fault_failure(MessageError::BadSignature));
    }
    Account::from_approval(&owner.name, device, certificate, &sealed.0)
}

/// Logs in at the central, and stores the account on this machine unless the central refuses it.
async fn log_in(node: &Handle, client: &Client, account: Account) -> Result<RecoveredAccount> {
    match client.resume(&account.certificate, &account.device()).await {
        // An error with a code is a refusal by the central.
        Err(error) if error.code().is_some() => Err(central::client_failure(error)),
        // If only the connection was lost, go on: the code is used up, and the session will follow. What the code
        // gave must be kept.
        _ => adopt_account(node, account).await,
    }
}

/// Refuses if the home (calotype's data folder) has an account, so that nothing is overwritten.
async fn refuse_if_has_account(node: &Handle) -> Result<()> {
    let account = node.with(|node| node.account.clone()).await?;
    let Some(account) = account.filter(|account| account.confirmed) else { return Ok(()) };
    let message = format!("this home belongs to {} already", account.name);
    Err(Failure::new(Code::Exists, message, "use another home: calotype --home DIR link CODE"))
}

fn random_seed() -> Zeroizing<[u8; 32]> {
    let mut seed = Zeroizing::new([0; 32]);
    rand::rngs::OsRng.fill_bytes(&mut *seed);
    seed
}

/// The next message of the other machine, and whether the exchange ends with it.
async fn next_answer(mail: &mut Receiver<Mail>, exchange: ExchangeId) -> Result<(Vec<u8>, Option<End>)> {
    let answer = codes::next_message(mail, exchange, Instant::now() + ANSWER_WAIT).await;
    answer.ok_or_else(|| {
        let message = "the computer that made the code does not answer";
        let hint = "leave \0/approveDevice waiting there until this is done, and try again with a new code";
        Failure::new(Code::Unreachable, message, hint)
    })
}

fn fault_failure(fault: MessageError) -> Failure {
    let message = match fault {
        MessageError::BadSignature | MessageError::WrongKind => {
            "the messages of the two computers do not fit together: somebody in between may have changed one"
        }
        _ => "the words of the code are wrong",
    };
    let hint = "the code is used up now: make a new one with \0/approveDevice, and type its words exactly";
    Failure::new(Code::Auth, message, hint)
}
