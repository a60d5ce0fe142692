//! `vaults`: shows how an album's vaults stand, checks them, and tidies them.

use node::vaults::{VaultState, VaultStatus};
use terminal::time::date_and_time;

use crate::prelude::*;

/// Show the album's vaults: what each lacks, and who has read it
///
/// --check downloads all of each vault, and sends again what is missing or damaged. --tidy deletes what a purge or a merge has
/// replaced, so let a program that syncs the folder finish first. It also deletes leftovers of broken uploads that an earlier
/// --tidy saw 30 days ago.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype vaults --check
  /vaults")]
pub struct Vaults {
    #[arg(skip)]
    pub album: Option<String>,
    /// Read everything back, and repair
    #[arg(long)]
    pub check: bool,
    /// Delete files that are of no use
    #[arg(long)]
    pub tidy: bool,
    /// Whether to answer from memory, without asking the storage.
    #[arg(skip)]
    pub cached: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VaultList {
    pub album: String,
    pub vaults: Vec<VaultStatus>,
}

impl Command for Vaults {
    const ACCESS: Access = Access::Paired;

    fn access(&self) -> Access {
        if self.only_looks() { Access::Visitor } else { Self::ACCESS }
    }

    fn only_looks(&self) -> bool {
        !self.check && !self.tidy
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { album, check, tidy, cached } = self;
        let (id, album) = node
            .with(move |node| node.album(album.as_deref()).map(|it| (it.id(), it.name().to_owned())))
            .await??;
        node::vaults::refresh(node).await?;
        let mut counts = BTreeMap::new();
        for vault in node.vaults.of(id) {
            let work = async {
                let damaged = if check { Some(vault.check(Some(progress_sender)).await?) } else { None };
                let tidied = if tidy { Some(vault.tidy().await?) } else { None };
                if !cached {
                    // A failure is a part of the status.
                    let _ = vault.look().await;
                }
                Ok::<_, Failure>((damaged, tidied))
            };
            counts.insert(vault.id, work.await);
        }
        let mut list = VaultList { album, vaults: Vec::new() };
        for (id, status) in super::statuses(node, id).await? {
            let (damaged, tidied) = counts.get(&id).cloned().and_then(Result::ok).unwrap_or_default();
            list.vaults.push(VaultStatus { damaged, tidied, ..status });
        }
        let unrepaired =
            list.vaults.iter().find(|it| it.damaged > Some(0) && it.lacking_files > 0).map(|it| {
                let message = format!("the vault {} lacks files that this machine does not have", it.name);
                Failure::new(
                    Code::Partial,
                    message,
                    "members who have them send them again when they are online",
                )
            });
        match counts.into_values().find_map(Result::err).or(unrepaired) {
            Some(failure) => Err(Failure { reply: Reply::Vaults(list).for_failure(), ..failure }),
            None => Ok(Reply::Vaults(list)),
        }
    }
}

fn details(vault: &VaultStatus) -> Vec<(String, String)> {
    let files = |count| human::count(count, "file", "files");
    let if_any = |count: u64, text: &str| (count > 0).then(|| files(count) + text);
    let when = |time: &Option<String>| Some(time.as_deref().map_or("never".to_owned(), date_and_time));
    let lines = [
        ("hint", vault.error.as_ref().map(|it| it.hint.clone())),
        ("place", vault.place.clone()),
        ("holds", Some(format!("{}, {}", files(vault.files), human::bytes(vault.bytes)))),
        ("lacks", if_any(vault.lacking_files, &format!(", {}", human::bytes(vault.lacking_bytes)))),
        ("purged", if_any(vault.purges_pending, " still in it, until the purge delay is over")),
        ("unreadable", if_any(vault.unreadable, " of its log: incomplete, or not written for this machine")),
        ("trusted", vault.trusted.then(|| "counts as a copy for /freeSpace".to_owned())),
        ("read", when(&vault.read)),
        ("checked", when(&vault.checked)),
        ("damaged", vault.damaged.map(files)),
        ("tidied", vault.tidied.map(files)),
    ];
    let readers = vault.readers.iter().map(|reader| {
        let how_far = if reader.up_to_date { "has all changes," } else { "has read up to" };
        let credentials =
            if reader.has_credentials || vault.kind == "folder" { "" } else { "; may have old credentials" };
        let who =
            format!("{} ({})", shorten(&reader.user, USER_NAME_COLUMNS), human::short_id(&reader.device));
        (who, format!("{how_far} {}{credentials}", date_and_time(&reader.read)))
    });
    lines.into_iter().filter_map(|(label, text)| Some((label.to_owned(), text?))).chain(readers).collect()
}

impl Show for VaultList {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        if self.vaults.is_empty() {
            return page_with_next(format!("{} has no vault", clean(&self.album)), "/addVault PLACE");
        }
        let texts = self.vaults.iter().map(|vault| {
            let lines = details(vault).into_iter().filter(|_| vault.state != VaultState::Unused);
            let rows: Vec<_> = lines
                .map(|(label, text)| vec![left(label).paint(|t| paint.dim(t)), left(clean(&text))])
                .collect();
            format!("{}\n{}", super::state_line(vault), lay_out_rows("  ", &rows))
        });
        texts.collect::<String>().into()
    }
}
