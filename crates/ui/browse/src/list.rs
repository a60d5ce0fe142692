//! The list of photos, of which only the part around the cursor is known. The cursor stays on its photo when the list changes.
//!
//! That holds even if the photo leaves the list, because somebody removes it or it stops matching. It is then *departed*: it keeps
//! its place until the cursor moves. Otherwise a key that was meant for it would hit its neighbour.

use crate::actions::Target;
use crate::photo::Photo;

/// Which photos a list has.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Scope {
    /// Those that the command has chosen.
    #[default]
    All,
    /// Those of them that these words find.
    Search(String),
    /// The files of this photo's stack: the photo, its versions, its RAW and its film.
    Stack(Target),
}

/// Asks the node for a part of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PageRequest {
    /// Comes back with the page. Only the page of the latest request counts.
    pub serial: u64,
    /// The list.
    pub scope: Scope,
    /// The hash of the photo in the middle of the page.
    pub around: Option<String>,
    /// The middle of the page if the list does not have that photo.
    pub position: usize,
    /// How many photos are wanted on each side of the middle.
    pub reach: usize,
}

/// A part of a list.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Page {
    /// The album's name.
    pub album: String,
    /// How many photos the whole list has.
    pub total: usize,
    /// How many of them come before these.
    pub offset: usize,
    /// In the list's order.
    pub photos: Vec<Photo>,
}

impl Page {
    /// The position in the whole list of the file with this hash.
    fn position_of(&self, hash: &str) -> Option<usize> {
        let index = self.photos.iter().position(|photo| photo.hash == hash)?;
        Some(self.offset + index)
    }
}

#[derive(Debug, Default)]
pub(crate) struct List {
    pub scope: Scope,
    pub cursor: usize,
    /// The first row of the grid that is on the screen.
    pub top_row: usize,
    /// `None` until the first one has come.
    page: Option<Page>,
    /// Whether the album has changed since the page was asked for.
    is_stale: bool,
    /// The photo around which the awaited page was asked for, and its position at that time.
    anchor: Option<(String, usize)>,
    /// The hash of a photo to which the cursor goes with the next page.
    destination: Option<String>,
    /// Whether the photo under the cursor is departed. The page has it and counts it all the same.
    has_departed: bool,
}

impl List {
    pub(crate) fn new(scope: Scope) -> Self {
        List { scope, ..List::default() }
    }

    pub(crate) fn total(&self) -> usize {
        self.page.as_ref().map_or(0, |page| page.total)
    }

    pub(crate) fn has_page(&self) -> bool {
        self.page.is_some()
    }

    /// `None` beyond the end, and outside of the known part.
    pub(crate) fn photo(&self, position: usize) -> Option<&Photo> {
        let page = self.page.as_ref()?;
        page.photos.get(position.checked_sub(page.offset)?)
    }

    pub(crate) fn current(&self) -> Option<&Photo> {
        self.photo(self.cursor)
    }

    /// Whether it is known which photo a key would act on.
    pub(crate) fn is_settled(&self) -> bool {
        self.has_page() && self.destination.is_none() && (self.total() == 0 || self.current().is_some())
    }

    /// Whether the known part has the file with this hash.
    pub(crate) fn knows(&self, hash: &str) -> bool {
        self.page.as_ref().is_some_and(|page| page.position_of(hash).is_some())
    }

    /// The photo under the cursor, if the node's list no longer has it.
    pub(crate) fn departed(&self) -> Option<&Photo> {
        self.current().filter(|_| self.has_departed)
    }

    pub(crate) fn move_to(&mut self, position: usize) {
        let position = position.min(self.total().saturating_sub(1));
        let left_behind = self.departed().filter(|_| position != self.cursor).map(Photo::target);
        self.cursor = position;

        if let Some(target) = left_behind {
            self.has_departed = false;
            self.remove(&[target]);
        }
    }

    pub(crate) fn mark_stale(&mut self) {
        self.is_stale = true;
    }

    /// Has the cursor go to a photo that may not be in the known part.
    pub(crate) fn go_to(&mut self, hash: String) {
        self.destination = Some(hash);
        self.is_stale = true;
    }

    /// Whether the page is old, or lacks one of the `margin` photos on each side of the cursor.
    pub(crate) fn needs_page(&self, margin: usize) -> bool {
        let Some(page) = &self.page else { return true };
        let first_needed = self.cursor.saturating_sub(margin);
        let end_needed = (self.cursor + margin + 1).min(page.total);
        self.is_stale || first_needed < page.offset || end_needed > page.offset + page.photos.len()
    }

    pub(crate) fn request(&mut self, serial: u64, reach: usize) -> PageRequest {
        self.is_stale = false;
        self.anchor = self.current().map(|photo| (photo.hash.clone(), self.cursor));

        let around = self.destination.clone().or_else(|| self.current().map(|photo| photo.hash.clone()));
        PageRequest { serial, scope: self.scope.clone(), around, position: self.cursor, reach }
    }

    /// Returns `false` if the page is of no use, and another one has to be asked for.
    pub(crate) fn take_page(&mut self, mut page: Page) -> bool {
        let destination = self.destination.take();
        let anchor = self.anchor.take();

        let at_destination = destination.as_ref().and_then(|hash| page.position_of(hash));
        let at_same_photo = self.current().and_then(|photo| page.position_of(&photo.hash));
        let found = at_destination.or(at_same_photo);

        if let Some(photo) = self.current().filter(|_| found.is_none()).cloned() {
            // Only a page that was asked for around this photo proves that the list lacks it.
            let asked_around = destination.or(anchor.map(|(hash, _)| hash));
            if asked_around.as_ref() != Some(&photo.hash) {
                self.is_stale = true;
                return false;
            }

            self.cursor = self.place_among_neighbours(&page);
            page.photos.insert(self.cursor - page.offset, photo);
            page.total += 1;
            self.page = Some(page);
            self.has_departed = true;
            return true;
        }

        // The cursor may have left the page meanwhile. It then keeps its distance to the photo that was asked for.
        let at_same_distance = anchor.and_then(|(hash, former_position)| {
            Some((self.cursor + page.position_of(&hash)?).saturating_sub(former_position))
        });

        self.page = Some(page);
        self.has_departed = false;
        self.move_to(found.or(at_same_distance).unwrap_or(self.cursor));
        true
    }

    /// Where the photo under the cursor belongs in a new page that lacks it: before the first of its followers that is left.
    fn place_among_neighbours(&self, page: &Page) -> usize {
        let mut followers = (self.cursor + 1..self.total()).map_while(|position| self.photo(position));
        let before_follower = followers.find_map(|photo| page.position_of(&photo.hash));
        before_follower.unwrap_or(self.cursor).clamp(page.offset, page.offset + page.photos.len())
    }

    /// Shows a rating before the node has confirmed it.
    pub(crate) fn rate(&mut self, targets: &[Target], stars: u8) {
        let photos = self.page.iter_mut().flat_map(|page| &mut page.photos);
        for photo in photos.filter(|photo| is_among(photo, targets)) {
            photo.stars.set_mine(stars);
        }
    }

    /// Takes photos out before the node has confirmed it, so that the next key acts on the next photo.
    pub(crate) fn remove(&mut self, targets: &[Target]) {
        self.has_departed = self.departed().is_some_and(|photo| !is_among(photo, targets));

        let Some(page) = &mut self.page else { return };
        let before_cursor = page.photos.iter().take(self.cursor.saturating_sub(page.offset));
        let removed_before_cursor = before_cursor.filter(|photo| is_among(photo, targets)).count();

        let former_count = page.photos.len();
        page.photos.retain(|photo| !is_among(photo, targets));
        page.total = page.total.saturating_sub(former_count - page.photos.len());
        self.cursor = (self.cursor - removed_before_cursor).min(page.total.saturating_sub(1));
    }
}

fn is_among(photo: &Photo, targets: &[Target]) -> bool {
    targets.iter().any(|target| target.hash == photo.hash)
}
