//! `delete-set-aside`: deletes the files that are set aside. Also how `storage` and `status` show them.
//!
//! Effects of `delete-set-aside`: ends a file.

use node::keep::aside::ENDINGS_OF_REMOVED;
use node::purge::keepers::{KeptFor, kept_for_others};
use platform::deleting::{Permit, Reason};

use commands_core::arguments::offered_line::offered_line;
use commands_core::prelude::*;

/// Most names of a folder that people are shown. `--json` has all.
const NAMES_SHOWN: usize = 10;

/// Delete the files that were set aside as possible last copies
///
/// Three kinds of files are set aside: originals of which nobody proved a copy when you quit an album, your own photos that
/// somebody else has purged, and visitors' answers that could not be added to an album. /storage shows them.
///
/// They may be the last copies, so they stay until you delete them. Without --yes, the command only lists the files, and
/// deletes nothing.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype delete-set-aside trip --yes
  /deleteSetAside")]
pub struct Arguments {
    /// Name of one folder that /storage shows (default: all)
    #[arg(value_name = "NAME")]
    pub folder: Vec<String>,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, _context: &Context<'_>) -> Result<DoorTask> {
        let folder = (!self.folder.is_empty()).then(|| self.folder.join(" "));
        Ok(DoorTask::Ask(DeleteSetAside { folder, is_confirmed: false }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DeleteSetAside {
    pub folder: Option<String>,
    pub is_confirmed: bool,
}

/// What is set aside of one album, or of its trash.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SetAsideFolder {
    pub name: String,
    pub path: String,
    pub files: Vec<String>,
    pub bytes: u64,
    /// Always 30: the files stay for at least so many days, as they do not expire.
    pub days_left: u64,
}

impl From<store::AsideFolder> for SetAsideFolder {
    fn from(store::AsideFolder { path, names, bytes }: store::AsideFolder) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self { name, path: path.display().to_string(), files: names, bytes, days_left: 30 }
    }
}

impl SetAsideFolder {
    /// A folder has a file of this name if it comes from the home of a person who has left the household.
    pub const MARK_OF_PERSON: &str = node::keep::aside::MARK_OF_PERSON;

    pub async fn all(node: &Handle) -> Vec<Self> {
        let aside = node.blobs.aside();
        blocking(move || aside.folders().into_iter().map(Self::from).collect()).await
    }

    /// For each of these folders whose album is on this computer: that album's name.
    pub(crate) async fn albums_of(node: &Handle, folders: &[Self]) -> Result<BTreeMap<String, String>> {
        let folders: Vec<String> = folders.iter().map(|folder| folder.name.clone()).collect();
        let find = move |node: &mut Node| {
            let mut albums = BTreeMap::new();
            for album in node.engine.albums().filter(|album| !node::albums::has_quit(node, &album.id())) {
                let is_its_folder = |folder: &&String| {
                    let ending = folder.strip_prefix(album.name());
                    ending.is_some_and(|ending| ending == "-answers" || ENDINGS_OF_REMOVED.contains(&ending))
                };
                for folder in folders.iter().filter(is_its_folder) {
                    albums.insert(folder.clone(), album.name().to_owned());
                }
            }
            albums
        };
        node.with(find).await
    }

    /// `album` is the one that the files come from, if it is here.
    pub(crate) fn advice(&self, kept_for: &[KeptFor], album: Option<&String>) -> String {
        // Without the flag the photos would go to the members of whichever album is the current one.
        let adding = match album {
            Some(album) => {
                format!("add again: \0/addImage {} --album {}", as_argument(&self.path), as_argument(album))
            }
            None => format!("add to the current album: \0/addImage {}", as_argument(&self.path)),
        };

        let mut owners = String::new();
        for kept in kept_for.iter().filter(|kept| kept.folder == self.name) {
            owners += &format!("  {}: ask them before you delete it\n", kept_for_text(kept));
        }

        format!(
            "set aside from {} ({}), kept until you delete it: {}\n{owners}  {adding}\n  delete now: {}\n",
            clean(&self.name),
            human::bytes(self.bytes),
            human::list_names(&self.files, NAMES_SHOWN),
            offered_line("\0/deleteSetAside", &[&self.name], &["--yes".to_owned()])
        )
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct DeletedSetAside {
    /// The names of the files.
    pub deleted: Vec<String>,
    pub bytes: u64,
}

impl DeleteSetAside {
    fn delete_in(self, aside: &store::Aside, kept_for: &[KeptFor]) -> Result<DeletedSetAside> {
        let mut folders = aside.folders();
        if let Some(name) = &self.folder {
            folders.retain(|folder| !name.is_empty() && folder.path.ends_with(name));
            if folders.is_empty() {
                let message = format!("nothing is set aside from {name}");
                return Err(Failure::new(Code::NotFound, message, "\0/storage shows what is"));
            }
        }
        let deleted: Vec<String> = folders.iter().flat_map(|folder| folder.names.clone()).collect();
        if !self.is_confirmed && !deleted.is_empty() {
            let names = human::list_names(&deleted, NAMES_SHOWN);
            let mut message = format!("this deletes what may be the last copies of {names}");
            for kept in kept_for {
                if folders.iter().any(|folder| folder.path.ends_with(&kept.folder)) {
                    message += &format!("; {}", kept_for_text(kept));
                }
            }
            return Err(Failure::new(Code::Usage, message, "if you are sure, add --yes"));
        }
        for folder in &folders {
            aside.delete_with(Permit::because(Reason::Chosen), &folder.path).map_err(|error| {
                let message = format!("cannot delete {}: {error}", folder.path.display());
                Failure::new(
                    Code::Denied,
                    message,
                    "close the programs that use it, and check its permissions",
                )
            })?;
        }
        Ok(DeletedSetAside { deleted, bytes: folders.iter().map(|folder| folder.bytes).sum() })
    }
}

impl Command for DeleteSetAside {
    const NAME: &str = "delete-set-aside";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("delete-set-aside", |page| {
        Ok(DeleteSetAside { folder: Some(page.get("folder")?), is_confirmed: true }.into())
    })];

    type Scope = OfHome;
    type Reply = DeletedSetAside;

    fn agree(&mut self) {
        self.is_confirmed = true;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // What an album shows must not go with the rest.
        Box::pin(node::keep::aside::take_back(call.node)).await?;

        let kept_for = kept_for_others(call.node).await?;
        let aside = call.node.blobs.aside();
        blocking(move || self.delete_in(&aside, &kept_for)).await
    }
}

impl Show for DeletedSetAside {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("deleted bytes"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        match self.deleted.len() as u64 {
            0 => "nothing is set aside\n".to_owned(),
            count => {
                format!("deleted {} ({})\n", human::count(count, "file", "files"), human::bytes(self.bytes))
            }
        }
        .into()
    }
}

/// What people read before they delete these files.
fn kept_for_text(kept: &KeptFor) -> String {
    let user = shorten(&kept.user, CHOSEN_NAME_COLUMNS);
    format!("kept for {user}, who first added {} and may have no copy", human::list_names(&kept.files, 10))
}
