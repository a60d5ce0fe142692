//! Finds the images of an album that flags such as `--by bob --sort rating --limit 20` select ([`SelectFlags`]). It keeps the
//! images that match all flags, sorts them, and cuts out the page that `--offset` and `--limit` ask for.
//!
//! An `ImageView` is one entry of the album: an image, with its id and who added it.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use crdt::fact::Image;
use crdt::note::is_same_tag;
use crdt::{ImageView, RatingView, ShownNames};
use node::custody::Custody;
use node::images::pattern::Pattern;
use node::stacks::{PhotoPeople, Stacks};

use super::by_rating::entries_with_rating;
use super::{FilterChoice, SelectFlags, Sort};
use crate::prelude::*;

/// The images that the flags select.
pub struct SelectedImages {
    pub views: Vec<ImageView>,
    /// How many images match, whatever `--limit` and `--offset` leave out.
    pub total: u64,
    /// How many matching images `--offset` leaves out before these.
    pub offset: u64,
}

impl SelectedImages {
    /// Turns the views into entries of a reply, and leaves none.
    pub fn take_entries(&mut self, node: &Snapshot, album: &Album) -> Vec<ImageEntry> {
        super::placed_entries(node, album, std::mem::take(&mut self.views))
    }
}

impl SelectFlags {
    /// Finds the images of an album that these flags select.
    /// Errors: `usage` for a pattern that cannot be read; `not_found` for a member whom the album has never had.
    pub fn find(&self, node: &Snapshot, album: &Album) -> Result<SelectedImages> {
        self.check_people(album)?;
        match self.quick_page(node, album, &self.stacks_that_count(node, album))? {
            Some(page) => Ok(page),
            None => self.select_from(node, album, self.possible_images(album)),
        }
    }

    /// As `find`, among these files, and in their order unless `--sort` asks for another.
    pub fn find_ranked(&self, node: &Snapshot, album: &Album, files: &[BlobHash]) -> Result<SelectedImages> {
        let SelectFlags { sort, reverse, limit, offset, .. } = *self;
        let views_of = |file| album.images_of_blob(file);
        if sort.is_some() {
            return self.select_from(node, album, files.iter().flat_map(views_of));
        }
        let ranks = LazyCell::new(|| files.iter().zip(0..).collect::<HashMap<&BlobHash, usize>>());
        let (limit, unpaged) = (limit.unwrap_or(usize::MAX), Self { limit: None, offset: 0, ..self.clone() });
        if unpaged.narrows() {
            let mut selected = unpaged.select_from(node, album, files.iter().flat_map(views_of))?;
            selected.views.sort_by_cached_key(|view| {
                ranks.get(&view.image.hash).map(|rank| if reverse { files.len() - rank } else { *rank })
            });
            let views = selected.views.into_iter().skip(offset).take(limit).collect();
            return Ok(SelectedImages { views, total: selected.total, offset: offset as u64 });
        }
        // If the flags only ask for a page, no views are made of the images after it.
        let stacks = self.stacks_that_count(node, album);
        let is_shown = |file: &&BlobHash| stacks.top_above(file).is_none_or(|top| !ranks.contains_key(&top));
        let mut shown: Vec<&BlobHash> = files.iter().filter(is_shown).collect();
        if reverse {
            shown.reverse();
        }
        let hidden = self.hidden_twins(album);
        let twin_count = hidden
            .views()
            .map(|it| &it.image.hash)
            .filter(|file| ranks.contains_key(file) && is_shown(file))
            .count();
        let total =
            (shown.iter().map(|file| album.glances_of(file).count()).sum::<usize>() - twin_count) as u64;
        let views = shown
            .into_iter()
            .flat_map(views_of)
            .filter(|view| !hidden.has(&view.id))
            .skip(offset)
            .take(limit)
            .collect();
        Ok(SelectedImages { views, total, offset: offset as u64 })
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

    fn check_people(&self, album: &Album) -> Result<()> {
        self.people.iter().try_for_each(|name| crate::selection::person::person_named(album, name).map(drop))
    }

    /// The files that have all people of `--person`; `None` without that flag.
    pub(super) fn files_with_people<'a>(
        &self,
        album: &Album,
        people: impl FnOnce() -> PhotoPeople<'a>,
    ) -> Option<HashSet<BlobHash>> {
        if self.people.is_empty() {
            return None;
        }

        let people = people();
        let files_of = |name: &String| album.people().named(name).map(|person| people.files_with(person));
        self.people.iter().map(|name| files_of(name).unwrap_or_default()).reduce(|mut files, of_next| {
            files.retain(|file| of_next.contains(file));
            files
        })
    }

    /// People count as tags here: both are known without a view of the image.
    pub(super) fn asks_date_or_tags(&self) -> bool {
        self.taken.is_some() || !self.tags.is_empty() || !self.people.is_empty()
    }

    pub(super) fn has_date_and_tags(&self, album: &Album, file: &BlobHash, taken: Option<&str>) -> bool {
        self.taken.as_ref().is_none_or(|choice| choice.selects(taken))
            && self.tags.iter().all(|wanted| album.tags(file).any(|tag| is_same_tag(tag, wanted)))
    }

    /// The images of an album among which these flags select: those of the place, or with the hashes in `ids`, or with the date and
    /// the tags, or all.
    pub(crate) fn possible_images(&self, album: &Album) -> Vec<ImageView> {
        if let Some(files) = self.place.as_ref().and_then(|place| place.files.as_ref()) {
            return files.iter().flat_map(|file| album.images_of_blob(file)).collect();
        }
        match &self.ids {
            None => {
                let names = ShownNames::of(album);
                let with_people = self
                    .files_with_people(album, || PhotoPeople::in_stacks(album, Arc::new(Stacks::of(album))));
                album
                    .entry_refs()
                    .filter(|entry| with_people.as_ref().is_none_or(|files| files.contains(&entry.file())))
                    .filter(|it| self.fits_date_and_tags(album, *it))
                    .filter_map(|it| names.view(it))
                    .collect()
            }
            Some(ids) => {
                let hashes: BTreeSet<&BlobHash> = ids.iter().map(|(hash, _)| hash).collect();
                hashes.into_iter().flat_map(|hash| album.images_of_blob(hash)).collect()
            }
        }
    }

    /// As `find`, among given images, which may have been removed from the album.
    pub fn select_from(
        &self,
        node: &Snapshot,
        album: &Album,
        images: impl IntoIterator<Item = ImageView>,
    ) -> Result<SelectedImages> {
        self.check_people(album)?;
        let pattern = self.pattern()?;
        let authors = match &self.by {
            Some(name) => {
                let no_member = format!("no member {name:?} in {}", album.name());
                Some(users_named(node, album, name, no_member, "\0/members lists them")?)
            }
            None => None,
        };
        let not_looked_up =
            || Failure::new(Code::Internal, "the place was not looked up", "please report this");
        let at_place =
            self.place.as_ref().map(|place| place.files.as_ref().ok_or_else(not_looked_up)).transpose()?;
        let has_min_rating = |view: &ImageView, min_rating: f64| {
            sum_ratings(album, view).mean().is_some_and(|mean| mean >= min_rating)
        };
        let with_rating = self.rating.map(|choice| entries_with_rating(node, album, choice));
        let custody = Custody::of(node, album);
        let further = std::cell::LazyCell::new(|| node::custody::further::FurtherCopies::of(node));
        let count_copies = |file: &BlobHash| {
            if self.by_computer {
                further.places(file, &custody.verdict(file))
            } else {
                custody.verdict_of_homes(file).homes
            }
        };
        // Each flag that is not given selects every image.
        let is_selected = |view: &ImageView| {
            self.ids.as_ref().is_none_or(|ids| ids.contains(&(view.image.hash, view.id)))
                && with_rating.as_ref().is_none_or(|entries| entries.contains(&(view.image.hash, view.id)))
                && authors.as_ref().is_none_or(|authors| authors.contains(&view.added_by))
                && at_place.is_none_or(|files| files.contains(&view.image.hash))
                && self.since.is_none_or(|since| view.image.at >= since)
                && self.has_date_and_tags(album, &view.image.hash, view.image.taken.as_deref())
                && self.filter.as_ref().is_none_or(|filter| filter.selects(&view.image))
                && pattern.as_ref().is_none_or(|pattern| name_matches(view, pattern))
                && self.copies.is_none_or(|most| count_copies(&view.image.hash) as usize <= most)
                && self.min_rating.is_none_or(|min_rating| has_min_rating(view, min_rating))
        };
        let mut views: Vec<ImageView> = match self.files_with_people(album, || PhotoPeople::of(node, album)) {
            None => images.into_iter().filter(is_selected).collect(),
            Some(mut files) => {
                // Removed images have stacks of their own.
                let images: Vec<ImageView> = images.into_iter().collect();
                let removed = images.iter().filter(|view| !album.has_file(&view.image.hash));
                let in_trash = || PhotoPeople::in_stacks(album, Arc::new(Stacks::within(album, removed)));
                files.extend(
                    self.files_with_people(album, in_trash)
                        .into_iter()
                        .flatten()
                        .filter(|file| !album.has_file(file)),
                );

                images
                    .into_iter()
                    .filter(|view| files.contains(&view.image.hash) && is_selected(view))
                    .collect()
            }
        };
        self.fold_twins(album, &mut views);
        if self.stacks {
            Self::keep_tops(node, album, &mut views);
        }
        // Views are large, so their positions are sorted, and only the wanted ones move. First by age: by Lamport time, and then by
        // id, so that every device has the same order.
        let id_of = |position: usize| &views[position].id;
        let mut by_age: Vec<(u64, usize)> = views.iter().map(|view| view.lamport).zip(0..).collect();
        by_age.sort_unstable_by(|(lamport, position), (other_lamport, other)| {
            lamport.cmp(other_lamport).then_with(|| {
                let (id, other) = (id_of(*position), id_of(*other));
                (&id.actor, &id.header, id.seq).cmp(&(&other.actor, &other.header, other.seq))
            })
        });
        let order =
            self.sort(node, &|_| album, &views, by_age.into_iter().map(|(_, position)| position).collect());
        let total = views.len() as u64;
        if self.offset == 0 && self.limit.is_none() && order.is_sorted() {
            return Ok(SelectedImages { views, total, offset: 0 });
        }
        let wanted = order.into_iter().skip(self.offset).take(self.limit.unwrap_or(usize::MAX));
        let mut views: Vec<Option<ImageView>> = views.into_iter().map(Some).collect();
        let views = wanted.filter_map(|position| views[position].take()).collect();
        Ok(SelectedImages { views, total, offset: self.offset as u64 })
    }

    /// Brings the positions of images, which are sorted by age, into the wanted order. Equal ones stay in the order of age.
    pub(super) fn sort<'a>(
        &self,
        node: &Snapshot,
        album_of: &dyn Fn(usize) -> &'a Album,
        views: &[ImageView],
        mut by_age: Vec<usize>,
    ) -> Vec<usize> {
        let Some(sort) = self.sort else {
            if self.reverse {
                by_age.reverse();
            }
            return by_age;
        };
        let mut member_names = BTreeMap::new();
        let mut keyed: Vec<(Option<SortKey<'_>>, usize)> = Vec::with_capacity(by_age.len());
        for (age, position) in by_age.iter().enumerate() {
            let view = &views[*position];
            let key = match sort {
                Sort::Name => Some(SortKey::Text(view.name.to_lowercase(), &view.name)),
                Sort::Date => Some(SortKey::Rising(view.image.at)),
                Sort::Size => Some(SortKey::Falling(Reverse((view.image.size, 0)))),
                Sort::Taken => view.image.taken.as_deref().map(|taken| SortKey::Text(String::new(), taken)),
                Sort::Rating => {
                    let ratings = sum_ratings(album_of(*position), view);
                    // In millionths of a star, since floating-point numbers have no total order.
                    let mean = (ratings.stars * 1_000_000).checked_div(ratings.count);
                    mean.map(|mean| SortKey::Falling(Reverse((mean, ratings.count))))
                }
                Sort::Member => {
                    let name = member_names
                        .entry(view.added_by)
                        .or_insert_with(|| node.name_of(&view.added_by).to_lowercase());
                    Some(SortKey::Text(name.clone(), ""))
                }
            };
            keyed.push((key, age));
        }
        keyed.sort_unstable_by(|(key, age), (other, other_age)| {
            let order = match (key, other) {
                (Some(key), Some(other)) if self.reverse => other.cmp(key),
                (Some(key), Some(other)) => key.cmp(other),
                // Images without a key stay last, also in reverse.
                _ => key.is_none().cmp(&other.is_none()),
            };
            order.then(age.cmp(other_age))
        });
        keyed.into_iter().map(|(_, age)| by_age[age]).collect()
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
            // A recipe looks like `grayscale+blur:2`.
            (FilterChoice::With(name), Some(version)) => {
                // The name of a look counts too, so that `sepia` finds `look:sepia,50`.
                let has_name = |step: &str| {
                    let look = step.strip_prefix("look:").and_then(|values| values.split(',').next());
                    step.split(':').next() == Some(name) || look == Some(name)
                };
                version.recipe.split('+').any(has_name)
            }
        }
    }
}

pub(super) fn sum_ratings(album: &Album, view: &ImageView) -> RatingView {
    let mut sum = RatingView::default();
    for (_, stars) in album.ratings(&view.image.hash) {
        sum.stars += u64::from(stars);
        sum.count += 1;
    }
    sum
}

/// What images are sorted by. It is one type for all orders, since the compiler writes a whole sorting algorithm for each type.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum SortKey<'a> {
    Rising(u64),
    Falling(Reverse<(u64, u64)>),
    /// The second text decides where the first ones are equal.
    Text(String, &'a str),
}
