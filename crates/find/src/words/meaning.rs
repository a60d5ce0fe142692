//! What words may mean beside themselves: a time, a kind of file, or stars.

use super::dates::{Date, is_plain_word_too};
use super::periods::Period;
use super::spans::Span;
use super::vocabulary::{is_among, look_up};
use super::{Field, chinese};

const QUALITIES: [(&str, Quality); 6] = [
    ("video|videos|film|films|filme|filmes|movie|movies|pelicula|peliculas", Quality::Film),
    ("raw|raws", Quality::Raw),
    ("favourite|favourites|favorite|favorites|favoriten|favoris|favoritos|favoritas", Quality::Stars(5)),
    ("selfie|selfies|selfi|selfis", Quality::Selfie),
    (
        "panorama|panoramas|panoramen|pano|panos|panoramica|panoramicas|panoramique|panoramiques",
        Quality::Panorama,
    ),
    (
        "screenshot|screenshots|screen shot|screen shots|bildschirmfoto|bildschirmfotos|captura de pantalla|capturas de pantalla|\
         capture d ecran|captures d ecran|captura de tela|capturas de tela|captura de ecra|capturas de ecra",
        Quality::Screenshot,
    ),
];
const STARS: &str = "star|stars|stern|sterne|sternen|estrella|estrellas|etoile|etoiles|estrela|estrelas|★|⭐";
const UNRATED: &str =
    "unrated|unbewertet|unbewertete|sin valorar|non note|non notee|non notes|non notees|sem avaliacao";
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
    /// It was taken with the front camera of a phone.
    Selfie,
    /// It is much longer than the photos of any camera.
    Panorama,
    /// It is a picture of a screen.
    Screenshot,
}

/// What every picture has that somebody has rated.
pub(super) const RATED: Quality = Quality::Stars(0);

pub(super) enum Meaning {
    Date(Date),
    Period(Period),
    Span(Span),
    Quality(Quality),
    /// It lacks the quality [`RATED`].
    Unrated,
}

impl Meaning {
    /// Reads folded words, which were typed as `typed_count` words.
    pub(super) fn read(folded: &str, typed_count: usize, today: Option<u32>) -> Option<Self> {
        let translated = chinese::in_english(folded, today);
        let folded = translated.as_deref().unwrap_or(folded);
        let words = folded.trim_start();

        let stars = words.split_once(' ').filter(|(_, word)| is_among(word, STARS));
        let quality = match stars {
            Some((number, _)) => look_up(number, &NUMBERS).map(Quality::Stars),
            None => look_up(words, &QUALITIES),
        };

        quality
            .map(Self::Quality)
            .or_else(|| is_among(words, UNRATED).then_some(Self::Unrated))
            .or_else(|| Date::read(folded, typed_count == 1).map(Self::Date))
            .or_else(|| Period::read(folded, today).map(Self::Period))
            .or_else(|| Span::read(folded, typed_count, today).map(Self::Span))
    }

    /// What has to be known of a picture to tell whether it is meant.
    pub(super) fn quality(&self) -> Option<Quality> {
        match self {
            Self::Quality(quality) => Some(*quality),
            Self::Unrated => Some(RATED),
            Self::Date(_) | Self::Period(_) | Self::Span(_) => None,
        }
    }

    pub(super) fn field(&self) -> Field {
        match self {
            Self::Date(_) | Self::Period(_) | Self::Span(_) => Field::Date,
            Self::Quality(Quality::Stars(_)) | Self::Unrated => Field::Stars,
            Self::Quality(_) => Field::Kind,
        }
    }

    /// Whether its words may as well say what is to be seen: "protest march", "christmas tree", "raw fish".
    pub(super) fn is_doubtful(&self, folded: &str) -> bool {
        match self {
            Self::Date(_) => is_plain_word_too(folded),
            Self::Period(period) => period.is_of_every_year(),
            Self::Span(_) | Self::Unrated => false,
            // Not every file tells that it is a selfie or a screenshot, and a panorama is also a view.
            Self::Quality(quality) => !matches!(quality, Quality::Film | Quality::Stars(_)),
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
            Self::Span(span) => format!("taken {}", span.text()),
            Self::Quality(Quality::Selfie) => "photos of a front camera".to_owned(),
            Self::Quality(Quality::Panorama) => "panoramas".to_owned(),
            Self::Quality(Quality::Screenshot) => "screenshots".to_owned(),
            Self::Quality(Quality::Film) => "videos".to_owned(),
            Self::Quality(Quality::Raw) => "RAW files".to_owned(),
            Self::Quality(Quality::Stars(5)) => "rated 5".to_owned(),
            Self::Quality(Quality::Stars(stars)) => format!("rated {stars} or better"),
            Self::Unrated => "rated by nobody".to_owned(),
        }
    }
}
