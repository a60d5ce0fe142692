//! `confirm-words`: checks the user's copy of the recovery words, and notes that they have one.
//!
//! Effects of `confirm-words`: none.

use crdt::keys::KeyPair;
use node::account::recovery;
use node::household::{FIRST_PASSWORD, Household};

use commands_core::arguments::context::RecoveryWordsSource;
use commands_core::common::password::own_account;
use commands_core::entrances::GalleryFolder;
use commands_core::prelude::*;

/// Check your copy of the 24 recovery words
///
/// Type the words as you wrote them down. The first four letters of each word are enough. Until you have done this, /status
/// warns that nobody may be able to open your vaults. /recoveryWords shows the words.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype confirm-words --words-file words
  /confirmWords")]
pub struct Arguments {
    /// Read the recovery words from FILE
    #[arg(long, value_name = "FILE")]
    pub words_file: Option<PathBuf>,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let source = match self.words_file {
            Some(file) => RecoveryWordsSource::File(paths::make_absolute(&file, context)),
            None => {
                let message = "the recovery words are needed, and nobody can be asked for them here";
                context.require_person(|| {
                    Failure::new(Code::Usage, message, "give them with --words-file FILE")
                })?;
                RecoveryWordsSource::Terminal
            }
        };

        Ok(DoorTask::Ask(ConfirmWords { words: Secret::default(), source: Some(source) }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ConfirmWords {
    pub words: Secret,
    /// Where the door reads the words before it sends the request.
    #[serde(skip)]
    pub source: Option<RecoveryWordsSource>,
}

impl Command for ConfirmWords {
    const NAME: &str = "confirm-words";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let account = own_account(call.node).await?;
        let root = KeyPair::from_seed(&*recovery::seed_of(&self.words.0)?);
        if root.public() != account.certificate.root {
            let message = format!("these are the words of another account than {}", account.name);
            return Err(Failure::new(Code::Auth, message, "\0/recoveryWords shows the right ones"));
        }

        note_confirmed(call.node).await?;
        reply_done("these are your recovery words; keep them away from this computer")
    }
}

/// Notes that the user has typed their words.
pub(super) async fn note_confirmed(node: &Handle) -> Result<()> {
    let home = node.with(|node| node.home.clone()).await?;

    let note = move || {
        GalleryFolder::of_home(home.path()).note_words_kept()?;

        // In a household the first password only serves to show the words. If it stays, the phone offers them once more.
        if Household::person_of(home.path()).is_some() {
            let _ = home.remove_private(FIRST_PASSWORD);
        }
        Ok(())
    };
    blocking(note).await
}
