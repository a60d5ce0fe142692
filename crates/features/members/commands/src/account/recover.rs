//! `recover`: brings an account onto a new machine by its 24 recovery words.
//!
//! The words encode the account's root key, which certifies its devices. With that key the command certifies this machine,
//! and sets a new password at the central, the server that keeps the accounts. The home, calotype's data folder here, must
//! have no account yet. Albums that the central does not list are looked for at their members (`returning.rs`).
//!
//! Effects of `recover`: adds a place, adds a right.

use commands_core::common::codes;
use crdt::keys::KeyPair;
use node::account::Account;
use node::account::recovery;
use node::account::revoke_ops::record_revocations;
use remote::Place;

use crate::account::CENTRAL_WAIT;
use crate::account::change_password::{ChangePassword, RootKeySource};
use crate::account::confirm_words::note_confirmed;
use crate::account::new_device::{RecoveredAccount, adopt_account};
use crate::account::recovering::FoundVaults;
use crate::account::recovering_people::{first_home_around, join_household};
use crate::account::recovering_settings::may_choose_central;
use crate::account::returning::search_albums;
use commands_core::arguments::context::RecoveryWordsSource;
use commands_core::arguments::place::PlaceFlags;
use commands_core::common::held_work::HeldWork;
use commands_core::common::open_purges::OpenPurge;
use commands_core::prelude::*;
use vaults_commands::reaching;
use vaults_commands::reaching::{CertificateFlag, NamesPlace};

/// Recover your account with its 24 recovery words
///
/// Use this command if your computer is lost or broken. You become the same member again, with the same albums. The command
/// asks for the words, and then twice for a new password, which replaces the old one. Afterwards, /devices lists the lost
/// computer, and /revokeDevice revokes its access.
///
/// If the central server has lost your account, or ran on the lost computer, --yes creates the account again. Your albums
/// then come from their members. In the local network, this happens automatically. Elsewhere, you need a code, which any
/// member can create with /invite --back NAME.
///
/// --vault restores all albums that have a vault in that location or in its subfolders. This needs no other member and no
/// central server. A vault for all albums also restores your settings, and the people of your household who have not confirmed
/// their own recovery words.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype recover alice
  calotype recover alice --words-file words --password-file pw
  calotype recover alice --vault /media/usb/photos
  /recover alice")]
pub struct Arguments {
    /// Account name
    pub user: String,
    /// Read the recovery words from FILE (without a terminal: from standard input)
    #[arg(long, value_name = "FILE")]
    pub words_file: Option<PathBuf>,
    /// Restore the albums from their vaults: a folder, s3://BUCKET/FOLDER, or the address of a WebDAV share
    #[arg(long = "vault", value_name = "PLACE")]
    pub place: Option<String>,
    #[command(flatten)]
    pub flags: PlaceFlags,
    #[command(flatten)]
    pub certificate: CertificateFlag,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let user = check::user_name(&self.user)?;
        let words = match self.words_file {
            Some(file) => RecoveryWordsSource::File(paths::make_absolute(&file, context)),
            None => context.words_source()?,
        };
        let vault =
            self.place.map(|place| self.flags.place(&place, false, context).map(Box::new)).transpose()?;
        let from = context.password_source("\0/recover", &user)?;
        Ok(DoorTask::NeedsPassword {
            command: PasswordCommand::Recover {
                user,
                words,
                vault,
                fingerprint: self.certificate.fingerprint,
            },
            from,
        })
    }
}

/// Brings the account of these 24 words into this new home, as a new device with a new password.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Recover {
    pub user: String,
    pub words: Secret,
    pub password: Secret,
    /// Whether to make the account again if the central has lost it.
    pub anew: bool,
    pub vault: Option<Box<Place>>,
    /// That of the certificate of the vault's server, if a person has confirmed it.
    pub fingerprint: Option<String>,
    /// The central to use from now on, for the page, which has no `--central`. Not with a vault.
    pub host: Option<String>,
}

impl Command for Recover {
    const NAME: &str = "recover";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const MAY_MAKE_HOME: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("recover", |page| {
        Ok(Recover {
            user: check::user_name(&page.get::<String>("name")?)?,
            words: page.get("words")?,
            password: page.new_password("password")?,
            anew: page.get("anew")?,
            vault: page.has("place").then(|| page.confirmed_place()).transpose()?.map(Box::new),
            fingerprint: None,
            host: page.get::<Option<String>>("host")?.as_deref().map(codes::complete_address).transpose()?,
        }
        .into())
    })
    .with_details()];

    type Scope = OfHome;
    type Reply = RecoveredAccount;

    fn agree(&mut self) {
        self.anew = true;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        reaching::run(self, call).await
    }
}

impl NamesPlace for Recover {
    fn named_place(&mut self) -> Option<&mut Place> {
        self.vault.as_deref_mut()
    }

    fn fingerprint(&mut self) -> &mut Option<String> {
        &mut self.fingerprint
    }

    async fn run_at_place(self, call: Call<'_>) -> Result<RecoveredAccount> {
        let Call { node, progress: progress_sender, .. } = call;
        let Self { user, words, password, anew, vault, host, .. } = self;
        let root = KeyPair::from_seed(&*recovery::seed_of(&words.0)?);
        let make_account = async {
            refuse_if_home_has_account(node, &root).await?;
            let (user, root, password) = (user.clone(), root.clone(), password.clone());
            blocking(move || Account::create_for_root(&user, &root, &password.0)).await
        };
        if let Some(place) = vault {
            let home = node.with(|node| node.home.path().to_owned()).await?;
            let is_person = first_home_around(&home, &user).is_some();
            let mut found = Box::pin(FoundVaults::search(*place, &root, is_person, progress_sender)).await?;
            if !anew {
                Box::pin(found.require_name(&user, &root)).await?;
            }

            let signed_in = node.with(|node| node.engine.me().map(|me| me.author.certificate.root)).await?;
            if signed_in == Some(root.public()) {
                let is_set =
                    Box::pin(set_password_here(node, words, password.clone(), progress_sender)).await?;
                found.report.keeps_old_password = !is_set;
            } else {
                let account = make_account.await?;
                // The vault has shown that the words are right, and needs no central.
                let tell = Box::pin(async {
                    match tell_central(node, &account, &password, &root, true).await {
                        Err(failure) if failure.code != Code::Unreachable => Err(failure),
                        _ => Ok(()),
                    }
                });
                let host = found.account.central().filter(|_| may_choose_central(node));
                node::invitations::locate::try_central(node, host, tell).await?;
                node.with(move |node| node.keep_account(account)).await??;
                node::sign_in(node).await?;
            }

            // With the first password the owner's `recover` has sent this, and the person has not typed their words.
            let first_password = tokio::fs::read_to_string(home.join(node::household::FIRST_PASSWORD)).await;
            if !first_password.is_ok_and(|first| first == password.0) {
                note_confirmed(node).await?;
            }
            join_household(node, user.clone()).await?;

            let reply = Box::pin(found.bring_here(node, root.clone(), is_person, progress_sender)).await;
            Box::pin(record_revocations(node, &root)).await;
            return reply;
        }
        let account = make_account.await?;
        let tell = Box::pin(tell_central(node, &account, &password, &root, anew));
        node::invitations::locate::try_central(node, host, tell).await?;
        let mut reply = adopt_account(node, account).await?;
        note_confirmed(node).await?;
        join_household(node, user.clone()).await?;
        search_albums(node, &mut reply, progress_sender).await?;
        Box::pin(record_revocations(node, &root)).await;

        let open_purges = node.read_snapshot(OpenPurge::all).await?;
        let on_hold = node.read_snapshot(HeldWork::all).await?;
        Ok(RecoveredAccount { open_purges, on_hold, ..reply })
    }
}

/// Gives the account that is here already the new password. Returns false if the central cannot be reached for that.
async fn set_password_here(
    node: &Handle,
    words: Secret,
    password: Secret,
    progress_sender: &ProgressSender,
) -> Result<bool> {
    let account = commands_core::common::password::own_account(node).await?;
    let typed = password.clone();
    if blocking(move || account.is_password(&typed.0)).await {
        return Ok(true);
    }

    let change = ChangePassword { root_key_from: RootKeySource::Words(words), new_password: password };
    match change.run(Call::of_home(node, progress_sender)).await {
        Err(failure) if failure.code == Code::Unreachable => Ok(false),
        other => other.map(|_| true),
    }
}

/// Sets the new password at the central, and makes this device known there.
async fn tell_central(
    node: &Handle,
    account: &Account,
    password: &Secret,
    root: &KeyPair,
    anew: bool,
) -> Result<()> {
    let (user, client) = (&account.name, central::wait_for_client(node, CENTRAL_WAIT).await?);
    // The central checks the words when it takes the new password, and only then learns of a new device. So nothing
    // is left behind there if they are the words of another account.
    let error_of_central = match client.set_password(user, &password.0, root).await {
        Ok(()) => None,
        // The central does not know this account with these words.
        Err(error) if anew && error.code() == Some(::central::proto::Code::Auth) => {
            let (certificate, device) = (&account.certificate, account.device());
            client.resume_or_reclaim(user, certificate, &device).await.map_err(central::client_failure)?;
            client.set_password(user, &password.0, root).await.err()
        }
        Err(error) => Some(error),
    };
    if let Some(error) = error_of_central {
        let mut failure = central::client_failure(error);
        if failure.code == Code::Auth {
            failure.message = format!("no account {user:?} with these words on the central server");
            failure.hint = "check the name, the words and the server (--central HOST:PORT); \
                                --yes creates the account again on a server that has lost it"
                .to_owned();
        }
        return Err(failure);
    }
    client.resume(&account.certificate, &account.device()).await.map_err(central::client_failure)?;
    Ok(())
}

/// Checks that this home has no account yet. `root` is the key of the account to recover, for the hint.
async fn refuse_if_home_has_account(node: &Handle, root: &KeyPair) -> Result<()> {
    let account = node.with(|node| node.account.clone()).await?;
    // An account that the central never confirmed does not count.
    let Some(account) = account.filter(|account| account.confirmed) else { return Ok(()) };
    let hint = match account.certificate.root == root.public() {
        true => {
            format!(
                "\0/login {}; if you have forgotten the password: \0/changePassword --forgot",
                account.name
            )
        }
        false => "use another home: calotype --home DIR".to_owned(),
    };
    Err(Failure::new(Code::Exists, format!("this home belongs to {} already", account.name), hint))
}
