//! `web-space`: shows, tests, changes and forgets the web space to which `publish` sends when it is given no place.
//!
//! Effects of `web-space`: adds a place.

use crate::page_input;
use remote::Place;
use remote::{Credentials, Deletion};

use crate::answering::key;
pub use crate::answering::sending_test::SendingTest;
pub use crate::cautions::Caution;
use crate::cautions::{Plan, Usage, kept_files, near_limit};
pub use crate::destination::Destination;
use crate::destination::Trial;
use crate::link::LinkFiles;
use commands_core::arguments::place::PlaceFlags;
use commands_core::entrances::{GalleryFolder, URL_COLUMNS, folder_of};
use commands_core::outsiders::Grant;
use commands_core::prelude::*;
use commands_core::selection::chosen::ChosenPhotos;
use commands_core::selection::select::SelectFlags;

/// Show, test or change the web space to which albums are published
///
/// With PLACE, the command writes a small file there, downloads it from --url and deletes it. It then remembers the web
/// space. The credentials stay on this computer, and are never shown. docs/reference/web-space.md has the steps for each
/// provider.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype web-space s3://family --url https://family.s3.amazonaws.com
  /webSpace --test")]
pub struct Arguments {
    /// A folder, s3://BUCKET/FOLDER, or the address of a WebDAV share
    #[arg(requires = "url")]
    pub place: Option<String>,
    /// The https:// address at which browsers find PLACE
    #[arg(long, value_name = "ADDRESS", requires = "place")]
    pub url: Option<String>,
    #[command(flatten)]
    pub flags: PlaceFlags,
    /// Only test PLACE, or the remembered web space
    #[arg(long)]
    pub test: bool,
    /// Forget the web space; the links that are published there keep working
    #[arg(long, conflicts_with_all = ["place", "test"])]
    pub forget: bool,
    /// Test and remember the bucket's second key, which may only write answers; FILE contains KEY:SECRET
    #[arg(long, value_name = "FILE", conflicts_with_all = ["place", "test", "forget"])]
    pub add_secret_file: Option<PathBuf>,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        if let Some(file) = &self.add_secret_file {
            let deed = WebSpaceDeed::RememberAnswerKey(key::read(file, context)?);
            return Ok(DoorTask::Ask(ManageWebSpace { deed, sending_test: None }.into()));
        }

        let mut named = None;
        if let (Some(place), Some(url)) = (&self.place, &self.url) {
            let address = remote::web::secure_address(url)?;
            named = Some(Box::new(Destination { place: self.flags.place(place, false, context)?, address }));
        }

        let deed = match named {
            named if self.test => WebSpaceDeed::Test(named),
            Some(destination) => WebSpaceDeed::Remember(destination),
            None if self.forget => WebSpaceDeed::Forget,
            None => WebSpaceDeed::Show { album: None, chosen: None },
        };
        Ok(DoorTask::Ask(ManageWebSpace { deed, sending_test: None }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ManageWebSpace {
    pub deed: WebSpaceDeed,
    /// With this, a web space is remembered only if visitors can send to it.
    pub sending_test: Option<SendingTest>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WebSpaceDeed {
    /// With an album, the cautions count a new link to it.
    Show {
        album: Option<AlbumLabel>,
        chosen: Option<ChosenPhotos>,
    },
    /// `None` is the remembered one.
    Test(Option<Box<Destination>>),
    /// For a vault, which browsers need not find.
    TestStorage(Box<Place>),
    Remember(Box<Destination>),
    /// For the remembered one.
    RememberAnswerKey(Credentials),
    Forget,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct WebSpaceReport {
    /// `None` if there is no web space.
    pub place: Option<String>,
    pub url: Option<String>,
    /// What the links of this machine have there.
    pub files: u64,
    pub bytes: u64,
    /// Whether a file was written there, read and deleted just now.
    pub tested: bool,
    /// Why browsers did not get that file.
    pub problem: Option<Failure>,
    pub cautions: Vec<Caution>,
    /// Whether a second key is remembered, which signs for the links that take answers.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_answer_key: bool,
    /// Whether visitors can send, if that was tried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sending: Option<Box<SendingResult>>,
}

impl Command for ManageWebSpace {
    const NAME: &str = "manage-web-space";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[
        PageRule::at_home("web-space", |page| {
            let deed = if page.get("forget")? {
                WebSpaceDeed::Forget
            } else if page.has("answer_key") {
                WebSpaceDeed::RememberAnswerKey(page_input::answer_key(page)?)
            } else if page.has("place") {
                WebSpaceDeed::Remember(page_input::destination(page)?)
            } else {
                WebSpaceDeed::Show { album: page.album()?, chosen: page.if_chosen(PageInput::chosen_photos)? }
            };
            Ok(ManageWebSpace { deed, sending_test: page_input::sending_test(page)? }.into())
        })
        .with_details(),
        PageRule::at_home("test-place", |page| {
            let deed = if page.has("url") {
                WebSpaceDeed::Test(Some(page_input::destination(page)?))
            } else if page.has("place") {
                WebSpaceDeed::TestStorage(Box::new(page.confirmed_place()?))
            } else {
                WebSpaceDeed::Test(None)
            };
            Ok(ManageWebSpace { deed, sending_test: page_input::sending_test(page)? }.into())
        })
        .with_details(),
    ];

    type Scope = OfHome;
    type Reply = WebSpaceReport;

    fn only_looks(&self) -> bool {
        matches!(self.deed, WebSpaceDeed::Show { .. })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let ManageWebSpace { deed, sending_test } = self;
        let folder = folder_of(call.node).await?;
        let mut sending = None;

        let report = match deed {
            WebSpaceDeed::Show { album, chosen } => {
                let grant = Grant { chosen, ..Grant::default() };
                let plan = album.is_some().then(|| Plan { album, select: SelectFlags::default(), grant });
                match Destination::remembered(&folder).await? {
                    Some(destination) => describe(call.node, &folder, &destination, plan, None).await?,
                    None => WebSpaceReport::default(),
                }
            }
            WebSpaceDeed::Test(Some(named)) => {
                let report = test(call.node, &folder, &named).await?;
                sending = Box::pin(try_sending(sending_test, &folder, &named)).await;
                report
            }
            WebSpaceDeed::Test(None) => {
                let destination = Destination::required(&folder).await?;
                destination.refuse_folder_that_is_away(&folder).await?;

                let report = test(call.node, &folder, &destination).await?;
                sending = Box::pin(try_sending(sending_test, &folder, &destination)).await;
                report
            }
            WebSpaceDeed::TestStorage(place) => {
                Box::pin(Trial::run(&place, None)).await?;
                WebSpaceReport {
                    place: Some(place.address.to_string()),
                    tested: true,
                    ..WebSpaceReport::default()
                }
            }
            WebSpaceDeed::Remember(destination) => {
                let report = test(call.node, &folder, &destination).await?;

                // A folder may still have to be uploaded, and many routers do not let a computer reach its own public address.
                let is_certain =
                    |problem: &Failure| problem.code != Code::Unreachable && !destination.place.is_folder();
                if let Some(problem) = report.problem.clone().filter(is_certain) {
                    return Err(problem);
                }

                if let Some(sending_test) = sending_test {
                    Box::pin(sending_test.run(&folder, &destination)).await?;
                    if let Some(key) = sending_test.key {
                        key::remember(&folder, &destination.place.address, key).await?;
                    }
                    sending = Some(Box::new(SendingResult { problem: None }));
                }

                destination.renew_links(LinkFiles::all(&folder).await).await;
                Destination::remember(&folder, Some(*destination)).await?;
                Destination::note_named(&folder).await?;
                report
            }
            WebSpaceDeed::RememberAnswerKey(key) => {
                let destination = Destination::required(&folder).await?;
                Box::pin(key::try_and_remember(&folder, &destination, key)).await?;
                describe(call.node, &folder, &destination, None, None).await?
            }
            WebSpaceDeed::Forget => {
                key::forget(&folder).await?;
                Destination::remember(&folder, None).await?;
                WebSpaceReport::default()
            }
        };
        Ok(WebSpaceReport { sending, ..report })
    }
}

/// `None` if nobody has asked for the test, and the web space is not used for answers.
async fn try_sending(
    asked: Option<SendingTest>,
    folder: &GalleryFolder,
    destination: &Destination,
) -> Option<Box<SendingResult>> {
    let sending_test = match asked {
        Some(asked) => asked,
        None => SendingTest::if_used(folder, &destination.place.address).await?,
    };

    let problem = sending_test.run(folder, destination).await.err();
    Some(Box::new(SendingResult { problem }))
}

async fn test(node: &Handle, folder: &GalleryFolder, destination: &Destination) -> Result<WebSpaceReport> {
    destination.refuse_folder_with_home(node).await?;

    let trial = Box::pin(Trial::run(&destination.place, Some(&destination.address))).await?;
    describe(node, folder, destination, None, Some(trial)).await
}

async fn describe(
    node: &Handle,
    folder: &GalleryFolder,
    destination: &Destination,
    plan: Option<Plan>,
    trial: Option<Trial>,
) -> Result<WebSpaceReport> {
    let usage = Usage::of_links(folder, &destination.place.address).await;
    let has_versioning = trial.as_ref().is_some_and(|trial| trial.deletion == Deletion::KeptAsVersion);

    let mut cautions = Vec::from_iter(near_limit(node, folder, destination, plan).await?);
    cautions.extend(kept_files(destination, has_versioning).await);

    Ok(WebSpaceReport {
        place: Some(destination.place.address.to_string()),
        url: Some(destination.address.clone()),
        files: usage.files,
        bytes: usage.bytes,
        tested: trial.is_some(),
        problem: trial.and_then(|trial| trial.problem),
        cautions,
        has_answer_key: key::remembered(folder, &destination.place.address).await.is_some(),
        sending: None,
    })
}

/// How it went when a piece was sent to a web space as a visitor sends it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SendingResult {
    /// `None` if visitors can send, and can do no harm.
    pub problem: Option<Failure>,
}

impl Show for WebSpaceReport {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("place url files bytes tested problem cautions has_answer_key")
                .full_details("sending"),
        )
    }

    fn warning(&self) -> Option<String> {
        let mut lines = Caution::lines(&self.cautions);
        if let Some(Failure { message, hint, .. }) = &self.problem {
            lines += &format!("browsers do not get its files yet: {}\n", shorten(message, URL_COLUMNS));
            lines += &format!("{}\n", shorten_advice(hint, URL_COLUMNS));
        }
        (!lines.is_empty()).then_some(lines)
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (Some(place), Some(url)) = (&self.place, &self.url) else {
            let next = Some("\0/webSpace PLACE --url ADDRESS".to_owned());
            return Page { out: "no web space is set up\n".to_owned(), notes: String::new(), next };
        };

        let mut out = format!("{}\n", shorten(place, URL_COLUMNS));
        out += &format!("browsers find it at {}\n", shorten(url, URL_COLUMNS));
        let files = human::count(self.files, "file", "files");
        out += &format!("your links have {files} there, {}\n", human::bytes(self.bytes));
        if self.has_answer_key {
            out += "it has a second key for answers\n";
        }

        let sending_problem = self.sending.as_ref().and_then(|sending| sending.problem.as_ref());
        if self.tested && self.problem.is_none() {
            let verdict = if sending_problem.is_some() { "links open" } else { "it works" };
            out += &format!("{verdict}: a test file was written, fetched and deleted\n");
        }

        let mut notes = self.warning().unwrap_or_default();
        if let Some(problem) = sending_problem {
            out += &format!("visitors cannot send photos there: {}\n", clean(&problem.message));
            notes += &format!("{}\n", clean_advice(&problem.hint));
            return Page { out, notes, next: None };
        }

        if self.sending.is_some() {
            out += "visitors can send photos there\n";
        }
        Page { out, notes, next: Some("\0/publish".to_owned()) }
    }
}
