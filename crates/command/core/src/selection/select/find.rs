//! Finds the images of an album that flags such as `--by bob --sort rating --limit 20` select ([`SelectFlags`]). It takes the
//! images that `conditions.rs` accepts, sorts them, and cuts out the page that `--offset` and `--limit` ask for.
//!
//! An `ImageView` is one entry of the album: an image, with its id and who added it.

use crate::selection::image_choice::ImageChoice;
use node::timeline::AlbumOrder;
use std::cmp::Reverse;
use std::sync::Arc;

use crdt::{EntryRef, ImageView};
use terminal::order::ByName;

use super::page::views_of;
use super::{SelectFlags, Sort};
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
        if !self.typed_names.is_empty() {
            return self.find_named(node, album);
        }

        let mut entries = self.accepted_in(node, album)?;
        if let Some(order) = self.album_order(node, album) {
            entries.sort_by_cached_key(|entry| order.place_of(entry.file()));
            return Self { sort: None, ..self.clone() }.arrange_entries(node, album, entries);
        }
        self.arrange_entries(node, album, entries)
    }

    /// As `find`, among the images of `typed_names`. They keep the typed order unless `--sort` asks for another.
    fn find_named(&self, node: &Snapshot, album: &Album) -> Result<SelectedImages> {
        let which = ImageChoice::from_names(self.typed_names.clone());
        let named = which.find(node, album)?;
        if !which.has_typed_order() || self.sort.is_some() {
            return self.select_from(node, album, named);
        }

        let views = self.accepted_views(node, album, which.in_typed_order(album, named))?;
        Ok(self.arrange_views(node, album, views, |views| (0..views.len()).collect()))
    }

    /// The album's own order, if these flags list the images in it.
    pub fn album_order(&self, node: &Snapshot, album: &Album) -> Option<Arc<AlbumOrder>> {
        match self.sort {
            Some(Sort::Album) => Some(AlbumOrder::of(node, album)),
            None if !self.ignores_arrangement => AlbumOrder::if_arranged(node, album),
            _ => None,
        }
    }

    /// As `find`, among these files, and in their order unless `--sort` asks for another.
    pub fn find_ranked(&self, node: &Snapshot, album: &Album, files: &[BlobHash]) -> Result<SelectedImages> {
        let entries = match self.sort {
            Some(_) => album.entries_of_files(&mut files.iter()),
            None => files.iter().flat_map(|file| album.entry_refs_of(file)).collect(),
        };
        self.arrange_entries(node, album, self.accepted_entries(node, album, entries)?)
    }

    /// As `find`, among given images, which may have been removed from the album.
    pub fn select_from(
        &self,
        node: &Snapshot,
        album: &Album,
        images: impl IntoIterator<Item = ImageView>,
    ) -> Result<SelectedImages> {
        let views = self.accepted_views(node, album, images.into_iter().collect())?;
        if self.sort.is_none() && self.album_order(node, album).is_some() {
            return Ok(Self { sort: Some(Sort::Album), ..self.clone() }
                .arrange_views(node, album, views, positions_by_age));
        }
        Ok(self.arrange_views(node, album, views, positions_by_age))
    }

    /// The images of an album among which these flags select. They need not meet all of them.
    pub(crate) fn possible_images(&self, album: &Album) -> Vec<ImageView> {
        views_of(album, self.clone().take_indexed_flag(album))
    }

    /// Makes the page of accepted entries, which come in the order that holds without `--sort`.
    fn arrange_entries(
        &self,
        node: &Snapshot,
        album: &Album,
        entries: Vec<EntryRef<'_>>,
    ) -> Result<SelectedImages> {
        let hidden = self.hidden_twins(album);
        let pattern = self.pattern()?;
        let parts_twins = hidden.views().any(|twin| self.may_part_from_twin(twin, pattern.as_ref()));

        if matches!(self.sort, None | Some(Sort::Name)) && self.per.is_none() && !parts_twins {
            return Ok(self.quick_page(node, album, entries, &hidden));
        }
        Ok(self.arrange_views(node, album, views_of(album, entries), |views| (0..views.len()).collect()))
    }

    /// Makes the page of accepted images. `usual_order` gives their positions in the order that holds without `--sort`.
    fn arrange_views(
        &self,
        node: &Snapshot,
        album: &Album,
        mut views: Vec<ImageView>,
        usual_order: fn(&[ImageView]) -> Vec<usize>,
    ) -> SelectedImages {
        self.fold_twins(album, &mut views);
        if self.stacks {
            Self::keep_tops(node, album, &mut views);
        }

        // Views are large, so their positions are sorted, and only the wanted ones move.
        let order = self.sort(node, &|_| album, &views, usual_order(&views));
        let order = self.limit_groups(node, &views, order);
        let total = order.len() as u64;
        if self.offset == 0 && self.limit.is_none() && order.is_sorted() {
            return SelectedImages { views, total, offset: 0 };
        }
        let wanted = self.page_of(order);
        let mut views: Vec<Option<ImageView>> = views.into_iter().map(Some).collect();
        let views = wanted.filter_map(|position| views[position].take()).collect();
        SelectedImages { views, total, offset: self.offset as u64 }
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
        let (mut member_names, mut orders) = (BTreeMap::new(), BTreeMap::new());
        let mut keyed: Vec<(Option<SortKey<'_>>, usize)> = Vec::with_capacity(by_age.len());
        for (age, position) in by_age.iter().enumerate() {
            let view = &views[*position];
            let key = match sort {
                Sort::Name => Some(SortKey::Name(ByName(&view.name))),
                Sort::Date => Some(SortKey::Rising(view.image.at)),
                Sort::Size => Some(SortKey::Falling(Reverse((view.image.size, 0)))),
                Sort::Taken => view.image.taken.as_deref().map(SortKey::Date),
                Sort::Rating => {
                    let ratings = self.pool(node, album_of(*position)).sum_ratings(&view.image.hash);
                    // In millionths of a star, since floating-point numbers have no total order.
                    let mean = (ratings.stars * 1_000_000).checked_div(ratings.count);
                    mean.map(|mean| SortKey::Falling(Reverse((mean, ratings.count))))
                }
                Sort::Album => {
                    let album = album_of(*position);
                    let order = orders.entry(album.id()).or_insert_with(|| AlbumOrder::of(node, album));
                    Some(SortKey::Place(album.name(), order.place_of(view.image.hash)))
                }
                Sort::Member => {
                    let name = member_names
                        .entry(view.added_by)
                        .or_insert_with(|| node.name_of(&view.added_by).to_lowercase());
                    Some(SortKey::Member(name.clone()))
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
        let (keys, ages): (Vec<_>, Vec<usize>) = keyed.into_iter().unzip();

        // The images of one import have the same time, but were still added one after the other.
        if !matches!(sort, Sort::Date | Sort::Album) && self.per.is_none() {
            self.report_tie(&keys);
        }
        ages.into_iter().map(|age| by_age[age]).collect()
    }
}

/// By Lamport time, and then by id, so that every device has the same order.
fn positions_by_age(views: &[ImageView]) -> Vec<usize> {
    let mut by_age: Vec<(u64, usize)> = views.iter().map(|view| view.lamport).zip(0..).collect();
    by_age.sort_unstable_by(|(lamport, position), (other_lamport, other)| {
        lamport.cmp(other_lamport).then_with(|| {
            let (id, other) = (&views[*position].id, &views[*other].id);
            (&id.actor, &id.header, id.seq).cmp(&(&other.actor, &other.header, other.seq))
        })
    });
    by_age.into_iter().map(|(_, position)| position).collect()
}

/// What images are sorted by. It is one type for all orders, since the compiler writes a whole sorting algorithm for each type.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum SortKey<'a> {
    Rising(u64),
    Falling(Reverse<(u64, u64)>),
    Name(ByName<'a>),
    Date(&'a str),
    Member(String),
    /// The name of an album, and a place in its order.
    Place(&'a str, usize),
}
