//! `split-person`: parts people who were merged, or who share a name.

use crdt::note::Field;
use crdt::note::people::Presence;
use node::stacks::Reach;

use super::{checked_name, person_named, plan_presences};
use crate::image_choice::ImageChoice;
use crate::notes::writing::write_notes;
use crate::prelude::*;
use crate::select::SelectFlags;

/// Part people who were merged, or who share a name
///
/// Each gets back their name and their photos. Give a merged name to part only that one. With images and --to, these
/// photos go to another person, with their boxes.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype split-person Anna --taken ..1990 --to \"Aunt Anna\"
  /splitPerson Grandma")]
pub struct SplitPerson {
    #[arg(skip)]
    pub album: Option<String>,
    /// The name of the person
    #[arg(value_name = "PERSON")]
    pub person: String,
    /// Names of images, or patterns
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    /// Who is really in these images
    #[arg(long, value_name = "PERSON")]
    pub to: Option<String>,
    #[command(flatten)]
    pub select: SelectFlags,
}

const EXAMPLE: &str = "/splitPerson Anna sunset.jpg --to Hanna";

impl Command for SplitPerson {
    const ACCESS: Access = Access::Visitor;
    selects_by!(select);

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let which = ImageChoice { names: self.names, select: self.select }.refuse_if_empty(EXAMPLE);
        match (self.to, which) {
            (Some(to), which) => move_photos(node, self.album, self.person, checked_name(&to)?, which?).await,
            (None, Ok(_)) => Err(Failure::new(
                Code::Usage,
                "who is in these images?",
                format!("say it by --to: {EXAMPLE}"),
            )),
            (None, Err(_)) => undo_merges(node, self.album, checked_name(&self.person)?).await,
        }
    }
}

async fn undo_merges(node: &Handle, album: Option<String>, name: String) -> Result<Reply> {
    write_notes(node, album, Field::Same, move |_, album, plan| {
        let person = person_named(album, &name)?;
        if person.merged_names().is_empty() {
            let hint = format!("to give some photos to another person: {EXAMPLE}");
            return Err(Failure::new(
                Code::NotFound,
                format!("nobody was merged into {}", person.name),
                hint,
            ));
        }
        plan.add(album, person.split(album, &name, clock_ms()));
        Ok(())
    })
    .await
}

async fn move_photos(
    node: &Handle,
    album: Option<String>,
    from: String,
    to: String,
    which: ImageChoice,
) -> Result<Reply> {
    write_notes(node, album, Field::Person, move |node, album, plan| {
        let person = person_named(album, &from)?;
        if album.people().named(&to).is_some_and(|other| other.name == person.name) {
            return Err(Failure::new(Code::Usage, format!("{to} is the same person"), "give another name"));
        }
        let views = which.with_stacks(true).find_stacked(node, album, Reach::Beneath)?.into_iter();
        let theirs = views.filter_map(|view| album.presence(person, &view.image.hash).map(|it| (view, it)));
        let moved: Vec<_> = theirs.filter(|(_, presence)| *presence != Presence::Not).collect();
        let taken_off = moved.iter().map(|(view, _)| (view.clone(), Presence::Not)).collect();
        plan_presences(node, album, plan, &to, moved)?;
        plan_presences(node, album, plan, &person.name, taken_off)
    })
    .await
}
