//! What words may mean beside themselves: a time, a kind of file, or stars.

use super::Field;
use super::dates::{Date, is_plain_word_too};
use super::periods::Period;
use super::vocabulary::{is_among, look_up};

const QUALITIES: [(&str, Quality); 3] = [
    ("video|videos|film|films|filme|filmes|movie|movies|pelicula|peliculas", Quality::Film),
    ("raw|raws", Quality::Raw),
    ("favourite|favourites|favorite|favorites|favoriten|favoris|favoritos|favoritas", Quality::Stars(5)),
];
const STARS: &str = "star|stars|stern|sterne|sternen|estrella|estrellas|etoile|etoiles|estrela|estrelas|★|⭐";
const NUMBERS: [(&str, u8); 5] = [
    ("1|one", 1),
    ("2|two|zwei|dos|deux|duas", 2),
    ("3|three|drei|tres|trois", 3),
    ("4|four|vier|cuatro|quatre|quatro", 4),
    ("5|five|funf|cinco|cinq", 5),
];

/// What a query may ask of a picture that a catalog does not know.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Quality {
    /// It is a film, and not that of a Live Photo.
    Film,
    /// It is a camera's RAW file.
    Raw,
    /// Its average rating is at least this.
    Stars(u8),
}

pub(super) enum Meaning {
    Date(Date),
    Period(Period),
    Quality(Quality),
}

impl Meaning {
    pub(super) fn read(folded: &str, is_one_word: bool, today: Option<u32>) -> Option<Self> {
        let quality = match folded.trim_start().split_once(' ') {
            Some((number, word)) => {
                look_up(number, &NUMBERS).filter(|_| is_among(word, STARS)).map(Quality::Stars)
            }
            None => look_up(folded.trim_start(), &QUALITIES),
        };
        let date = || Date::read(folded, is_one_word).map(Self::Date);
        quality.map(Self::Quality).or_else(date).or_else(|| Period::read(folded, today).map(Self::Period))
    }

    pub(super) fn field(&self) -> Field {
        match self {
            Self::Date(_) | Self::Period(_) => Field::Date,
            Self::Quality(Quality::Stars(_)) => Field::Stars,
            Self::Quality(_) => Field::Kind,
        }
    }

    /// Whether its words may as well say what is to be seen: "protest march", "christmas tree", "raw fish".
    pub(super) fn is_doubtful(&self, folded: &str) -> bool {
        match self {
            Self::Date(_) => is_plain_word_too(folded),
            Self::Period(period) => period.is_of_every_year(),
            Self::Quality(quality) => *quality == Quality::Raw,
        }
    }

    /// For people. `has_south` is whether any picture is from south of the equator.
    pub(super) fn text(&self, has_south: bool) -> String {
        match self {
            Self::Date(date) => format!("taken {}", date.text()),
            Self::Period(period) => match (period.text(false), period.text(has_south)) {
                (north, south) if north == south => format!("taken {north}"),
                (north, south) => format!("taken {north} (south of the equator {south})"),
            },
            Self::Quality(Quality::Film) => "films".to_owned(),
            Self::Quality(Quality::Raw) => "RAW files".to_owned(),
            Self::Quality(Quality::Stars(5)) => "rated 5".to_owned(),
            Self::Quality(Quality::Stars(stars)) => format!("rated {stars} or better"),
        }
    }
}
