//! `fsck`: checks all stored bytes in calotype's data folder (the home). This file has the help and shows the report.
//! `peer/src/doors/fsck.rs` asks the node, or does the work itself if none runs.
//!
//! Effects of `fsck`: moves a file.
//! Effects of `CheckHome`: part of `fsck`.

use node::integrity::fsck::HomeReport;
use node::integrity::missing::MissingOriginal;
use node::integrity::rescue::Rescue;

use commands_core::common::persons_report::PersonsReport;
use commands_core::prelude::*;
use storage_commands::storage::unlisted_text;

const SETTINGS_WARNING: &str = "settings may be lost: add your vaults again if `calotype vaults` lacks them, and check pins and storage limits";

/// Check all stored files for damage, and set damaged files aside
///
/// Damaged images are moved to the folder bad/, and downloaded again from other members. The exit code is 0 if nothing was
/// damaged, and 1 otherwise. In the first home of a household, the command checks the homes of all its people.
///
/// You can run the check while calotype is running. If calotype is not running, the command also repairs a damaged
/// database, and sets aside files that belong to no album.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype fsck
  calotype --home ~/attic fsck --json")]
pub struct Fsck {}

/// The homes that `fsck` checks besides this one. Blocks.
pub fn homes_checked_with(home: &std::path::Path) -> Result<Vec<node::household::PersonsHome>> {
    commands_core::common::covering::covered_homes(home)
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CheckHome {}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct CheckedHome {
    #[serde(flatten)]
    pub report: HomeReport,
    /// In the first home of a household: the other homes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub household: Vec<PersonsReport>,
    /// The originals that the home is to keep and does not have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_originals: Vec<MissingOriginal>,
    /// What was done about lost edits, and what could not be done.
    #[serde(default, skip_serializing_if = "Rescue::is_empty")]
    pub rescue: Rescue,
}

impl From<HomeReport> for CheckedHome {
    fn from(report: HomeReport) -> Self {
        CheckedHome { report, ..CheckedHome::default() }
    }
}

impl Command for CheckHome {
    const NAME: &str = "check-home";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = CheckedHome;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let missing = node::integrity::missing::in_running_home(call.node).await;
        let rescue = Box::pin(node::integrity::rescue::in_running_home(call.node)).await;
        let report = node::integrity::fsck::check_running(call.node, call.progress).await?;

        // If the albums cannot be read because the database is damaged, the report says so better.
        let is_database_sound =
            report.problems.is_empty() && report.bad_ops == 0 && report.bad_settings.is_empty();
        let missing = if is_database_sound { missing? } else { missing.unwrap_or_default() };
        let rescue = if is_database_sound { rescue? } else { rescue.unwrap_or_default() };

        Ok(CheckedHome { report, household: Vec::new(), missing_originals: missing, rescue })
    }
}

fn missing_lines(missing: &[MissingOriginal]) -> String {
    let mut groups: BTreeMap<(&str, bool, bool), Vec<String>> = BTreeMap::new();
    for original in missing {
        let group = (original.album.as_str(), original.in_trash, original.vanished);
        groups.entry(group).or_default().push(original.name.clone());
    }

    let mut lines = String::new();
    for ((album, in_trash, has_vanished), names) in groups {
        let what = match (has_vanished, in_trash) {
            (true, _) => "gone from this disk",
            (false, true) => "gone from this disk, or freed earlier",
            (false, false) => "gone from this disk, or not fetched yet",
        };
        let place = if in_trash { "the trash of " } else { "" };
        lines += &format!("  {what}: {} in {place}{}\n", human::list_names(&names, 10), clean(album));
    }
    lines
}

fn rescue_lines(rescue: &Rescue) -> String {
    let edits = |count| human::count(count, "edit", "edits");
    let mut lines = Vec::new();

    if rescue.repaired_edits > 0 {
        lines.push(format!("repaired from a checkpoint: {}", edits(rescue.repaired_edits)));
    }
    if !rescue.recovered_vaults.is_empty() {
        let places = human::list_names(&rescue.recovered_vaults, 10);
        lines.push(format!("vaults that are in use again, but no longer trusted: {places}"));
    }
    if rescue.lost_edits > 0 {
        lines.push(format!("not repaired: {}", edits(rescue.lost_edits)));
    }

    for incomplete in &rescue.incomplete_albums {
        let album = shorten(&incomplete.album, IMAGE_NAME_COLUMNS);
        lines.push(format!(
            "without effect in {album} until a lost edit is back: {}",
            edits(incomplete.edits)
        ));
        if !incomplete.photos.is_empty() {
            lines.push(format!("no longer in {album}: {}", human::list_names(&incomplete.photos, 10)));
        }
    }

    if !rescue.set_aside.is_empty() {
        lines.push(format!("in no album, and set aside: {}", human::list_names(&rescue.set_aside, 10)));
    }
    if rescue.previews_set_aside > 0 {
        let previews =
            human::count(rescue.previews_set_aside, "preview or small picture", "previews or small pictures");
        lines.push(format!("in no album, and set aside: {previews}"));
    }
    if rescue.unlisted_files > 0 {
        lines.push(unlisted_text(rescue.unlisted_files));
    }

    lines.iter().map(|line| format!("  {}\n", clean(line))).collect()
}

impl Show for CheckedHome {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut out = home_lines(&self.report, &self.rescue, &self.missing_originals);

        for person in &self.household {
            let outcome = match &person.checked {
                Some(report) => home_lines(report, &person.rescue, &person.missing_originals),
                None => format!(
                    "not checked: {}\n",
                    shorten(person.error.as_deref().unwrap_or_default(), REASON_COLUMNS)
                ),
            };
            out += &format!("{}: {outcome}", shorten(&person.name, USER_NAME_COLUMNS));
        }
        out.into()
    }
}

fn home_lines(report: &HomeReport, rescue: &Rescue, missing: &[MissingOriginal]) -> String {
    let images = human::files(report.images);
    let bytes = human::bytes(report.image_bytes);
    let edits = human::count(report.ops + report.bad_ops, "edit", "edits");
    let settings = human::count(report.settings + report.bad_settings.len() as u64, "setting", "settings");

    let mut out = format!("checked {images} ({bytes}), {edits}, {settings}\n");
    let mut add_line = |text: String| out.push_str(&format!("  {}\n", clean(&text)));
    for hash in &report.bad_images {
        add_line(format!("damaged image {hash}, moved to bad/"));
    }
    for file in &report.unreadable {
        add_line(format!("image {} cannot be read: {}; left there", file.hash, file.why));
    }
    for path in &report.strays {
        add_line(format!("{path} does not belong to calotype; left there"));
    }
    if report.bad_ops > 0 {
        add_line(human::count(report.bad_ops, "damaged edit", "damaged edits"));
    }
    for key in &report.bad_settings {
        add_line(format!("damaged setting {key}"));
    }
    for problem in &report.problems {
        add_line(format!("database: {problem}"));
    }
    if report.rebuilt {
        add_line("the database was rebuilt from its undamaged parts; the old one is in bad/".into());

        // Checkpoints have no settings, and those on a page that cannot be read cannot even be counted.
        if !report.problems.is_empty() || !report.bad_settings.is_empty() {
            add_line(SETTINGS_WARNING.into());
        }
    }
    if report.stopped {
        add_line("stopped before the end".into());
    }
    out + &rescue_lines(rescue) + &missing_lines(missing)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_thing_is_counted_in_the_singular() {
        let report = HomeReport { images: 1, ops: 1, settings: 1, ..HomeReport::default() };

        let out = CheckedHome::from(report).page(Paint::Plain, None).out;
        assert!(out.starts_with("checked 1 file ("), "{out}");
        assert!(out.ends_with("), 1 edit, 1 setting\n"), "{out}");
    }
}
