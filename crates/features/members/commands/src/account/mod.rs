//! Parts that the commands about an account share: the reply after a login, and the recovery words.
//!
//! An account is a root key, which certifies the user's devices. The home (calotype's data folder) has it sealed: encrypted
//! with the password. The 24 recovery words encode the same key. The central is the server that keeps the accounts, and a
//! session is a login there.

pub mod approve_device;
pub mod change_password;
pub mod confirm_words;
pub mod devices;
pub mod escrow;
mod home_owner;
pub mod link;
pub mod login;
pub mod logout;
pub mod new_device;
pub mod new_name;
pub(crate) mod page_input;
pub mod recover;
pub mod recovering;
mod recovering_people;
mod recovering_settings;
pub mod recovery_words;
pub mod register;
pub mod returning;
pub mod revoke_device;
pub mod revoking_household;
pub mod set_name;

use ::central::{Client, ClientError};
use node::access::reach::is_loopback;
use node::account::{Account, EMBEDDED};
use node::{account::recovery, sign_in};

use commands_core::common::password::unseal_root_key;
use commands_core::prelude::*;

/// How long a command waits for any answer of the central.
pub const CENTRAL_WAIT: Duration = Duration::from_secs(5);
/// Recovery words on one line: few enough to copy by hand without losing the place.
const WORDS_PER_LINE: usize = 6;

/// The account that is logged in here, as `register`, `login` and `join` report it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Session {
    pub user: String,
    pub user_id: Hex<UserId>,
    pub device: String,
    pub central: String,
    /// Whether the account was made just now.
    pub registered: bool,
    /// The 24 words, with a space between two; only after the account was made.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery_words: Option<String>,
    /// Whether this home has the root key sealed with another password than the one of this login: it was changed on another
    /// machine, or a change was cut off.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_change_password: bool,
}

impl Session {
    /// The session of the account that is logged in here.
    pub async fn read(node: &Handle, recovery_words: Option<String>) -> Result<Self> {
        node.with(move |node: &mut Node| {
            let account =
                node.account.as_ref().ok_or_else(|| Failure::new(Code::Auth, "nobody is logged in", ""))?;
            Ok(Self {
                user: account.name.clone(),
                user_id: account.certificate.user().into(),
                device: account.certificate.device.hex(),
                central: node.central.address.clone().unwrap_or_default(),
                registered: recovery_words.is_some(),
                recovery_words,
                needs_change_password: false,
            })
        })
        .await?
    }
}

impl Show for Session {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "user user_id device central registered recovery_words needs_change_password",
        ))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        self.page_of(Some(&self.central))
    }

    /// Without the line about a central on this computer: `recover` says that when it is needed.
    fn brief_page(&self, _paint: Paint) -> Option<Page> {
        self.has_central_here().then(|| self.page_of(None))
    }

    fn details(&self) -> Option<String> {
        let device = human::short_id(&self.device);
        Some(format!("the central server is {}, and this device is {device}\n", clean(&self.central)))
    }
}

impl Session {
    fn has_central_here(&self) -> bool {
        self.central == EMBEDDED || is_loopback(&self.central)
    }

    /// `central` is the one to explain below the recovery words.
    fn page_of(&self, central: Option<&str>) -> Page {
        let (text, next) = match self.registered {
            true => ("registered", "\0/createAlbum NAME"),
            false => ("logged in as", "\0/list"),
        };
        let mut out = format!("{text} {}", clean(&self.user));
        // The address of the built-in central is of no use to anybody.
        if !self.has_central_here() {
            out.push_str(&format!(" on {}", clean(&self.central)));
        }
        if let Some(words) = &self.recovery_words {
            out.push_str(&format!("\n{}", recovery_words_text(&self.user, words, central)));
        }
        let mut page = page_with_next(out, next);
        if self.needs_change_password {
            page.notes =
                "another password still opens your account's key on this computer: type \0/changePassword, \
                          and give that one as the old password\n"
                    .to_owned();
        }
        page
    }
}

/// The line above the recovery words. People copy it along with the words, and `recover` knows it by its first sentence.
pub const RECOVERY_WORDS_HEADING: &str =
    "These 24 words bring your account back. Write them down; show nobody.";

/// The recovery words of `user` in numbered lines, and what they are for. `central` is the address of the central, if it
/// is known.
pub fn recovery_words_text(user: &str, words: &str, central: Option<&str>) -> String {
    let words: Vec<&str> = words.split(' ').collect();
    let mut out = format!("\n{RECOVERY_WORDS_HEADING}\n\n");
    let numbered_words: Vec<String> =
        words.iter().zip(1..).map(|(word, number)| format!("{number:>2} {:<9}", clean(word))).collect();
    for line in numbered_words.chunks(WORDS_PER_LINE) {
        out.push_str(&format!("  {}\n", line.join(" ").trim_end()));
    }
    match central {
        None | Some("") => {}
        // It would be lost with this machine, so the account has to be made anew on another central.
        Some(central) if central == EMBEDDED || is_loopback(central) => out.push_str(&format!(
            "\nYour central server is on this computer. If the computer is lost, type on another one:\n  \
             calotype recover {} --yes\n",
            quote_if_needed(user)
        )),
        // /recover has to know which central to ask.
        Some(central) => out.push_str(&format!(
            "\nWrite the address of the central server beside them: {}\n",
            clean(central)
        )),
    }
    out
}

/// Keeps an account that the central has confirmed, and goes online. The reply has the recovery words whatever fails
/// from here on.
pub(crate) async fn keep_confirmed_account(
    node: &Handle,
    account: Account,
    password: Secret,
) -> Result<Session> {
    let root = unseal_root_key(&account, &password).await?;
    let words = recovery::words_of(&root.seed()).to_string();
    let signed_in = sign_in(node).await;
    // Noted last: until then another /register of this name ends here again, and shows the words.
    let stored = node.with(move |node| node::confirm_account(node, account)).await?;
    let session = Session::read(node, Some(words)).await?;
    match signed_in.and(stored) {
        Ok(()) => Ok(session),
        Err(failure) => Err(failure.with_reply(session)),
    }
}

/// The failure for a login that the central refused. Too many wrong passwords count as `auth`, like one wrong password.
pub(crate) fn login_failure(error: ClientError) -> Failure {
    let failure = central::client_failure(error);
    match failure.retry_after_ms {
        Some(_) => Failure { code: Code::Auth, ..failure },
        None => failure,
    }
}

/// The connection with the central, after opening a session on it. The node opens one too, but may not be done yet.
pub(crate) async fn client_with_session(node: &Handle, account: &Account) -> Result<Client> {
    let client = central::wait_for_client(node, CENTRAL_WAIT).await?;
    client.resume(&account.certificate, &account.device()).await.map_err(central::client_failure)?;
    Ok(client)
}
