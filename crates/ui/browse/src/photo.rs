//! What the browser knows of one photo or film.

use crate::actions::Target;

/// One tile of the grid. Its texts come from other members, and are cleaned only when they are drawn.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Photo {
    /// The hash of its file, by which it is found again when the list changes.
    pub hash: String,
    /// Its name in the album.
    pub name: String,
    /// Who added it.
    pub author: String,
    /// When it was taken, as `2024-07-14T18:30:00`.
    pub taken: Option<String>,
    /// What a member wrote below it.
    pub caption: Option<String>,
    /// The title and the text of its chapter.
    pub chapter: Option<String>,
    /// The filters that made it, if it is a version.
    pub recipe: Option<String>,
    /// Whether it is a picture.
    pub kind: Kind,
    /// The hash of the file that is drawn for it: its own, or that of the version which members have chosen.
    pub shown_hash: String,
    /// By how many degrees that file is turned, clockwise.
    pub turn: u16,
    /// Whether its original is on this computer.
    pub is_here: bool,
    /// How many versions, RAW files and films lie beneath it.
    pub stacked_count: u32,
    /// Its ratings.
    pub stars: Stars,
}

/// What kind of file an entry has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Kind {
    /// A still picture.
    #[default]
    Picture,
    /// A film, of which only the preview can be drawn.
    Film,
    /// The entry was added without a file.
    NoFile,
}

/// The ratings of a photo.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Stars {
    /// This user's.
    pub mine: Option<u8>,
    /// The average of all members'; `None` if nobody has rated it.
    pub mean: Option<f64>,
    /// How many members have rated it.
    pub count: u64,
}

impl Stars {
    /// Shows this user's new rating before the node has confirmed it.
    pub(crate) fn set_mine(&mut self, stars: u8) {
        let sum = self.mean.unwrap_or(0.0) * self.count as f64;
        let sum_of_others = sum - f64::from(self.mine.unwrap_or(0));

        self.count += u64::from(self.mine.is_none());
        self.mine = Some(stars);
        self.mean = Some((sum_of_others + f64::from(stars)) / self.count.max(1) as f64);
    }
}

impl Photo {
    pub(crate) fn target(&self) -> Target {
        Target { hash: self.hash.clone(), name: self.name.clone() }
    }

    /// As `2024-07-14`, or less if no more is known.
    pub(crate) fn day(&self) -> Option<&str> {
        self.taken.as_deref()?.split('T').next()
    }

    /// As `Sun 14 Jul 2024`.
    pub(crate) fn day_text(&self) -> String {
        match self.day().and_then(|day| day.parse::<jiff::civil::Date>().ok()) {
            Some(date) => date.strftime("%a %-d %b %Y").to_string(),
            None => self.day().unwrap_or("No date").to_owned(),
        }
    }

    /// As `18:30`.
    pub(crate) fn time_of_day(&self) -> Option<&str> {
        self.taken.as_deref()?.get(11..16)
    }
}
