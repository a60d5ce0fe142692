//! `central`: runs the central, the server that keeps the accounts and helps members find each other. The program
//! `calotype-central` is the same server; this file has only the arguments for it.
//!
//! The rest is about the server's key. A node remembers (pins) that key, and refuses a server with another one. If the server
//! has a new key for a good reason, `central words` shows it there as six words, and `central trust WORDS` pins it here
//! (`TrustCentral`).
//!
//! Effects of `central`, `central accounts`, `central backup`, `central health`, `central trust`, `central words`, `TrustCentral`: none.

use ::central::{Client, Pin, words};
use clap::Subcommand;
use node::CentralChoice;

use commands_core::prelude::*;
use members_commands::account::CENTRAL_WAIT;

/// Run a central server: it helps members find each other and keeps no images
///
/// The server runs until it receives Ctrl-C or SIGTERM. The ready file contains its address and process id. Members give
/// that address with --central HOST:PORT. The program calotype-central is the same server.
///
/// If the server loses its key, it starts with a new one. Each member's computer refuses the new key until that member runs
/// calotype central trust WORDS.
#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Example:
  calotype central --listen 127.0.0.1:7400 --data ~/central --ready-file central.json
  calotype central --listen 0.0.0.0:7440 --data ~/central --allow ~/members.txt
  calotype central accounts --data ~/central
  calotype central health --data ~/central
  calotype central backup ~/central-2027-01-02 --data ~/central
  calotype central words --data ~/central
  calotype central trust legal winner thank year wave sausage"
)]
pub struct Central {
    /// The server's own flags.
    #[command(flatten)]
    pub args: ::central::cli::Args,
    /// What to do instead of serving.
    #[command(subcommand)]
    pub subcommand: Option<CentralCommand>,
}

/// What `central` can do besides serving.
#[derive(Debug, Subcommand)]
pub enum CentralCommand {
    /// Trust the key that the central server has now
    Trust(Trust),
    /// Show the six words of a central server's key, from its data folder
    Words {
        /// Data folder [default: that of the embedded central server]
        #[arg(long, value_name = "DIR")]
        data: Option<PathBuf>,
    },
    #[command(flatten)]
    Task(::central::admin::Task),
}

/// The six words of a key, as typed.
#[derive(Debug, Args)]
pub struct Trust {
    /// The six words that calotype central words shows on the server's computer (the first four letters of each word are
    /// enough)
    #[arg(required = true, value_name = "WORD")]
    words: Vec<String>,
}

impl Trust {
    pub fn into_task(self) -> DoorTask {
        let words = self.words.join(" ");
        DoorTask::Ask(TrustCentral { words }.into())
    }
}

/// Confirm that the central server's new key is correct
///
/// If a central server has lost its key, it has a new one, which calotype refuses until you confirm it. Ask the person who
/// runs the server for the six words of the key. You need to do nothing else, because accounts are registered again
/// automatically.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  /central trust legal winner thank year wave sausage")]
pub struct CentralAtPrompt {
    #[command(subcommand)]
    subcommand: PromptSubcommand,
}

#[derive(Debug, Subcommand)]
enum PromptSubcommand {
    /// Trust the key that the central server has now
    Trust(Trust),
}

impl CentralAtPrompt {
    pub fn into_task(self, _context: &Context<'_>) -> Result<DoorTask> {
        let PromptSubcommand::Trust(trust) = self.subcommand;
        Ok(trust.into_task())
    }
}

/// The key of a central server, as `central words` shows it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CentralKey {
    pub key: String,
    /// The first 66 bits of the key's hash, as six words.
    pub words: String,
}

impl Show for CentralKey {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", clean(&self.words)).into()
    }
}

/// Trusts the key that the central has now, if it has these words.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct TrustCentral {
    pub words: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrustedCentral {
    pub address: String,
    pub words: String,
    /// Whether another key, or none, was trusted before.
    pub changed: bool,
    /// Whether this node is connected with the central now.
    pub connected: bool,
}

impl Command for TrustCentral {
    const NAME: &str = "trust-central";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const MAY_MAKE_HOME: bool = true;

    type Scope = OfHome;
    type Reply = TrustedCentral;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let usage_failure = |message: String| {
            let hint =
                "`calotype central words` on the server's computer shows them: six words, in their order";
            Failure::new(Code::Usage, message, hint)
        };
        let typed_words = words::read(&self.words).map_err(|error| usage_failure(error.to_string()))?;
        let word_count = typed_words.split_whitespace().count();
        if word_count != words::FINGERPRINT_WORDS {
            return Err(usage_failure(format!(
                "the key of a central server has six words, and these are {word_count}"
            )));
        }
        let address = match call.node.with(|node| node.config.central.clone()).await? {
            CentralChoice::Address(address) => address,
            CentralChoice::Embedded { dir } => {
                let message = format!(
                    "this home uses the central server of this computer, whose key it reads in {}",
                    dir.display()
                );
                let hint = "there is nothing to do; another server is named with --central HOST:PORT";
                return Err(Failure::new(Code::Usage, message, hint));
            }
        };
        // Connects without a pinned key, only to learn which key the server has now.
        let (client, central_key) =
            Client::connect(&address, Pin::FirstUse).await.map_err(central::client_failure)?;
        drop(client);
        if words::fingerprint(&central_key) != typed_words {
            let message = format!("the key of the central server at {address} has other words");
            let hint = "ask again who runs it; if the words are right, somebody else answers at this address";
            return Err(Failure::new(Code::Auth, message, hint));
        }
        let pinned_address = address.clone();
        let pin = move |node: &mut Node| {
            let changed = central::pinned_key(node, &pinned_address) != Some(central_key);
            if changed {
                central::pin_key(node, &pinned_address, central_key);
            }
            node.central.request_connection();
            changed
        };
        let changed = call.node.with(pin).await?;
        Ok(TrustedCentral {
            address,
            words: typed_words,
            changed,
            connected: central::wait_for_client(call.node, CENTRAL_WAIT).await.is_ok(),
        })
    }
}

impl Show for TrustedCentral {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (address, words) = (clean(&self.address), clean(&self.words));
        let mut out = match self.changed {
            true => format!("the key of the central server at {address} is trusted from now on: {words}\n"),
            false => format!("the key of the central server at {address} was trusted already: {words}\n"),
        };
        if !self.connected {
            out.push_str("it does not answer yet; calotype goes on trying\n");
        }
        out.into()
    }
}
