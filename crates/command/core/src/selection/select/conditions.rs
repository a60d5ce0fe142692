//! The one place that decides whether the flags accept an image. Lists, searches and edits all ask it, for the entries of an album
//! and for those of its trash. Each flag that is given becomes one condition, and an image has to meet all.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::collections::HashSet;

use crate::selection::finder::Finder;
use crdt::fact::Image;
use crdt::note::is_same_tag;
use crdt::{EntryRef, FactId, ImageView, ShownNames};
use node::custody::Custody;
use node::custody::further::FurtherCopies;
use node::images::pattern::Pattern;
use node::photos::pool::Pool;

use super::report::{Outcome, SelectionReport, quoted};
use super::{FilterChoice, RatingChoice, SelectFlags};
use crate::prelude::*;
use crate::selection::by_words::Matches;
use crate::selection::image_choice::view_of_removed;
use crate::selection::person::person_named;

/// An entry that the flags are asked about.
#[derive(Clone, Copy)]
enum Candidate<'a> {
    /// It is in the album, and only what a condition needs is read of it.
    Live(EntryRef<'a>),
    /// It is read already, and may have been removed.
    Read(&'a ImageView),
}

impl<'a> Candidate<'a> {
    fn file(self) -> BlobHash {
        match self {
            Self::Live(entry) => entry.file(),
            Self::Read(view) => view.image.hash,
        }
    }

    fn id(self) -> FactId {
        match self {
            Self::Live(entry) => entry.id(),
            Self::Read(view) => view.id,
        }
    }

    fn added_by(self) -> UserId {
        match self {
            Self::Live(entry) => entry.added_by(),
            Self::Read(view) => view.added_by,
        }
    }

    fn taken(self) -> Option<Cow<'a, str>> {
        match self {
            Self::Live(entry) => entry.outline().taken,
            Self::Read(view) => view.image.taken.as_deref().map(Cow::Borrowed),
        }
    }

    fn image_fits(self, fits: impl Fn(&Image) -> bool) -> bool {
        match self {
            Self::Live(entry) => entry.image().is_some_and(|image| fits(&image)),
            Self::Read(view) => fits(&view.image),
        }
    }
}

/// What one flag asks of an image.
type Condition<'a> = Box<dyn Fn(Candidate<'_>) -> bool + 'a>;

/// What the flags ask of an image. Each condition has the flag that it stands for, as people are told.
#[derive(Default)]
struct Conditions<'a>(Vec<(String, Condition<'a>)>);

impl<'a> Conditions<'a> {
    fn require(&mut self, flag: &str, condition: impl Fn(Candidate<'_>) -> bool + 'a) {
        let condition: Condition<'a> = Box::new(condition);
        self.0.push((flag.to_owned(), condition));
    }

    fn require_one_of(&mut self, flag: &str, files: HashSet<BlobHash>) {
        self.require(flag, move |candidate| files.contains(&candidate.file()));
    }

    /// Keeps the images that meet all conditions, and reports the flag that leaves none.
    fn apply<T>(
        &self,
        images: &mut Vec<T>,
        album: &Album,
        report: &SelectionReport,
        meets: impl Fn(&T, &Condition<'a>) -> bool,
    ) {
        if images.is_empty() {
            return;
        }

        for (position, (flag, condition)) in self.0.iter().enumerate() {
            images.retain(|image| meets(image, condition));
            if images.is_empty() {
                // The flag of `take_indexed_flag` comes before all of these.
                report.note_flag(album, position + 1, flag);
                return;
            }
        }
        report.note(Outcome::Selected);
    }
}

/// `--match`, with the word of its search that has left nothing.
fn match_flag(found: &Matches) -> String {
    match &found.emptied_by {
        Some(words) => format!("{} in --match", quoted(words)),
        None => "--match".to_owned(),
    }
}

impl SelectFlags {
    /// The entries of an album that the flags accept, the oldest first.
    /// Errors: `usage` for a pattern that cannot be read; `not_found` for a member or a person whom the album has never had.
    pub(super) fn accepted_in<'a>(&self, node: &Snapshot, album: &'a Album) -> Result<Vec<EntryRef<'a>>> {
        let mut other_flags = self.clone();
        let entries = other_flags.take_indexed_flag(album);
        other_flags.accepted_entries(node, album, entries)
    }

    /// Those of these entries that the flags accept, in the same order.
    pub(super) fn accepted_entries<'a>(
        &self,
        node: &Snapshot,
        album: &Album,
        mut entries: Vec<EntryRef<'a>>,
    ) -> Result<Vec<EntryRef<'a>>> {
        let conditions = self.conditions(node, album, &[])?;
        conditions
            .apply(&mut entries, album, &self.report, |entry, accepts| accepts(Candidate::Live(*entry)));
        Ok(entries)
    }

    /// The same for images that are read already, and that may have been removed.
    pub(super) fn accepted_views(
        &self,
        node: &Snapshot,
        album: &Album,
        mut views: Vec<ImageView>,
    ) -> Result<Vec<ImageView>> {
        // Reading the trash takes a pass over the history. Only these flags look at the stacks or the words of removed files.
        let mut trash = Vec::new();
        if self.matching.is_some()
            || self.rating.is_some()
            || self.chapter.is_some()
            || !self.people.is_empty()
        {
            trash.extend(views.iter().filter(|view| !album.has_file(&view.image.hash)).cloned());
        }
        if !trash.is_empty() {
            let known: BTreeSet<FactId> = trash.iter().map(|view| view.id).collect();
            trash.extend(album.gone().iter().filter(|gone| !known.contains(&gone.id)).map(view_of_removed));
        }

        let conditions = self.conditions(node, album, &trash)?;
        conditions.apply(&mut views, album, &self.report, |view, accepts| accepts(Candidate::Read(view)));
        Ok(views)
    }

    /// Takes out one flag whose entries can be found without a look at all others, and returns these, the oldest first. Without such
    /// a flag it returns all entries.
    pub(super) fn take_indexed_flag<'a>(&mut self, album: &'a Album) -> Vec<EntryRef<'a>> {
        if let Some(ids) = &self.ids {
            // The flag stays, since a file may have further entries.
            let files: BTreeSet<&BlobHash> = ids.iter().map(|(file, _)| file).collect();
            return album.entries_of_files(&mut files.into_iter());
        }

        let (flag, entries) =
            if let Some(found) = self.matching.take_if(|it| it.found.is_some()).and_then(|it| it.found) {
                (match_flag(&found), album.entries_of_files(&mut found.files.iter()))
            } else if let Some(files) = self.place.take_if(|it| it.files.is_some()).and_then(|it| it.files) {
                ("--place".to_owned(), album.entries_of_files(&mut files.iter()))
            } else if let Some(wanted) = self.tags.pop() {
                (format!("--tag {wanted}"), album.entries_tagged(&|tag| is_same_tag(tag, &wanted)))
            } else {
                return album.entry_refs().collect();
            };

        if entries.is_empty() && album.image_count() > 0 {
            self.report.note_flag(album, 0, &flag);
        }
        entries
    }

    /// `trash` is empty unless removed files will be asked about.
    fn conditions<'a>(
        &'a self,
        node: &'a Snapshot,
        album: &'a Album,
        trash: &[ImageView],
    ) -> Result<Conditions<'a>> {
        let mut conditions = Conditions::default();
        self.add_conditions_on_entry(&mut conditions, node, album)?;
        self.add_conditions_on_file(&mut conditions, node, album, trash)?;
        Ok(conditions)
    }

    /// Two entries of one file may differ in these.
    fn add_conditions_on_entry<'a>(
        &'a self,
        conditions: &mut Conditions<'a>,
        node: &Snapshot,
        album: &'a Album,
    ) -> Result<()> {
        if let Some(ids) = &self.ids {
            conditions.require("the choice of photos", move |it| ids.contains(&(it.file(), it.id())));
        }
        if let Some(name) = &self.by {
            let no_member = format!("no member {name:?} in {}", album.name());
            let authors = users_named(node, album, name, no_member, "\0/members lists them")?;
            conditions.require("--by", move |it| authors.contains(&it.added_by()));
        }
        if let Some(taken) = &self.taken {
            conditions.require("--taken", move |it| taken.selects(it.taken().as_deref()));
        }
        if let Some(pattern) = self.pattern()? {
            let names = LazyCell::new(move || ShownNames::of(album));
            conditions.require("--name", move |candidate| match candidate {
                Candidate::Read(view) => name_matches(view, &pattern),
                Candidate::Live(entry) => {
                    pattern.matches(entry.name())
                        || names.with_digits(entry).is_some_and(|name| pattern.matches(name))
                }
            });
        }
        if let Some(since) = self.since {
            conditions.require("--since", move |it| it.image_fits(|image| image.at >= since));
        }
        if let Some(filter) = &self.filter {
            conditions.require("--filter", move |it| it.image_fits(|image| filter.selects(image)));
        }
        Ok(())
    }

    /// Whether the flags may accept this entry without its earlier twin, or the other way round.
    pub(super) fn may_part_from_twin(&self, twin: &ImageView, pattern: Option<&Pattern>) -> bool {
        self.ids.is_some()
            || self.by.is_some()
            || self.taken.is_some()
            || pattern.is_some_and(|it| it.matches(&twin.name) && !it.matches(&twin.image.name))
            || self.since.is_some()
            || self.filter.is_some()
    }

    fn add_conditions_on_file<'a>(
        &'a self,
        conditions: &mut Conditions<'a>,
        node: &'a Snapshot,
        album: &'a Album,
        trash: &[ImageView],
    ) -> Result<()> {
        let (live, removed) = (self.pool(node, album), Pool::of_removed(node, album, trash));
        // A file that is in the album counts with its stack there, even if one of its entries is in the trash.
        let in_both_pools = |find: &dyn Fn(&Pool<'_>) -> HashSet<BlobHash>| {
            let mut files = find(&live);
            if !trash.is_empty() {
                files.extend(find(&removed).into_iter().filter(|file| !album.has_file(file)));
            }
            files
        };
        let not_looked_up =
            || Failure::new(Code::Internal, "the selection was not looked up", "please report this");

        if let Some(matching) = &self.matching {
            let found = matching.found.as_ref().ok_or_else(not_looked_up)?;
            let in_trash = if trash.is_empty() {
                HashSet::new()
            } else {
                Finder::of(&node.handle).matching_in_trash(&removed, &matching.search)?
            };

            // Which word has left nothing is known only of the album.
            let flag = if trash.is_empty() { match_flag(found) } else { "--match".to_owned() };
            conditions.require(&flag, move |it| {
                let file = it.file();
                found.files.binary_search(&file).is_ok()
                    || (in_trash.contains(&file) && !album.has_file(&file))
            });
        }
        if let Some(place) = &self.place {
            let files = place.files.as_ref().ok_or_else(not_looked_up)?;
            conditions.require("--place", move |it| files.contains(&it.file()));
        }
        if let Some(choice) = &self.chapter {
            let wanted = choice.find(album)?.map(|chapter| chapter.title);
            let stacks = node::stacks::current_with(node, album, trash);
            conditions.require("--chapter", move |it| {
                let file = it.file();
                match (album.chapter_of(&stacks.top_above(&file).unwrap_or(file)), &wanted) {
                    (Some(title), Some(wanted)) => crdt::order::is_same_title(title, wanted),
                    (title, wanted) => title.is_none() && wanted.is_none(),
                }
            });
        }

        for name in &self.people {
            let person = person_named(album, name)?;
            let files = in_both_pools(&|pool| pool.people().files_with(person));
            conditions.require_one_of(&format!("--person {name}"), files);
        }
        for wanted in &self.tags {
            let flag = format!("--tag {wanted}");
            conditions.require(&flag, move |it| album.tags(&it.file()).any(|tag| is_same_tag(tag, wanted)));
        }
        if let Some(lowest) = self.min_rating {
            let pool = self.pool(node, album);
            conditions.require("--min-rating", move |it| pool.has_stars(&it.file(), lowest));
        }
        match self.rating {
            None => {}
            Some(RatingChoice::None) => {
                let rated = in_both_pools(&|pool| pool.rated_files(&|_| true));
                conditions.require("--rating", move |it| !rated.contains(&it.file()));
            }
            Some(RatingChoice::Between { lowest, highest }) => {
                let files = in_both_pools(&|pool| pool.files_rated_between(lowest, highest));
                conditions.require_one_of("--rating", files);
            }
        }
        if let Some(most) = self.copies {
            let custody = Custody::of(node, album);
            let further = self.by_computer.then(|| FurtherCopies::of(node));
            conditions.require("--copies", move |it| {
                let file = it.file();
                let copies = match &further {
                    Some(further) => further.places(&file, &custody.verdict(&file)),
                    None => custody.verdict_of_homes(&file).homes,
                };
                copies as usize <= most
            });
        }
        Ok(())
    }

    pub(super) fn pool<'a>(&'a self, node: &'a Snapshot, album: &'a Album) -> Pool<'a> {
        Pool::of_album(node, album).with_ratings(self.merged_ratings.as_deref())
    }

    pub(super) fn pattern(&self) -> Result<Option<Pattern>> {
        let read = |text: &String| {
            Pattern::new(text).map_err(|why| {
                let message = format!("{text:?} is not a pattern for names: {why}");
                Failure::new(Code::Usage, message, "for example: --name 'IMG*'")
            })
        };
        self.name.as_ref().map(read).transpose()
    }
}

/// Whether a pattern matches the name under which the album shows an image, or the name with which it was added.
pub(crate) fn name_matches(view: &ImageView, pattern: &Pattern) -> bool {
    pattern.matches(&view.name) || pattern.matches(&view.image.name)
}

/// Members with this name. Former members count too, since their images may still be here.
/// Errors: `not_found` with this message, and with this hint if no member has a similar name.
pub fn users_named(
    node: &Snapshot,
    album: &Album,
    name: &str,
    not_found: String,
    hint: &str,
) -> Result<BTreeSet<UserId>> {
    let users = album.members().map(|member| member.user).chain(album.carried_authors());
    let names_by_user: BTreeMap<UserId, String> = users.map(|user| (user, node.name_of(&user))).collect();
    let account = crate::arguments::check::without_spaces(name);
    let matching = names_by_user.iter().filter(|(_, user_name)| *user_name == name || **user_name == account);
    let users: BTreeSet<UserId> = matching.map(|(user, _)| *user).collect();
    if !users.is_empty() {
        return Ok(users);
    }
    let names: Vec<String> = names_by_user.into_values().collect();
    Err(Failure::new(Code::NotFound, not_found, did_you_mean(name, &names, hint)))
}

impl FilterChoice {
    /// Whether `--filter` with this choice selects an image.
    fn selects(&self, image: &Image) -> bool {
        match (self, &image.version) {
            (FilterChoice::None, version) => version.is_none(),
            (_, None) => false,
            (FilterChoice::Any, Some(_)) => true,
            (FilterChoice::With(name), Some(version)) => filters::edit::has_filter(&version.recipe, name),
        }
    }
}
