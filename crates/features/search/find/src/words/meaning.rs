//! What words may mean beside themselves: a time, a kind of file, or stars.

use super::dates::{Date, is_plain_word_too};
use super::periods::Period;
use super::spans::Span;
use super::vocabulary::{is_among, look_up};
use super::{Field, chinese, fold};

const QUALITIES: [(&str, Quality); 6] = [
    ("video|videos|film|films|filme|filmes|movie|movies|pelicula|peliculas", Quality::Film),
    ("raw|raws", Quality::Raw),
    (FAVOURITES, Quality::Stars(5, Rater::Me)),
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
const FAVOURITES: &str = "favourite|favourites|favorite|favorites|favoriten|favoris|favoritos|favoritas|\
    my favourites|my favorites|meine favoriten|mis favoritos|mis favoritas|mes favoris|meus favoritos|minhas favoritas";

const UNCAPTIONED: &str = "no caption|no captions|without caption|without captions|without a caption|uncaptioned|\
    ohne bildunterschrift|ohne beschreibung|sin descripcion|sin pie de foto|sans legende|sem legenda";

const STARS: &str = "star|stars|stern|sterne|sternen|estrella|estrellas|etoile|etoiles|estrela|estrelas|★|⭐";
const UNRATED: &str =
    "unrated|unbewertet|unbewertete|sin valorar|non note|non notee|non notes|non notees|sem avaliacao";
const RATED_WORDS: &str =
    "rated|bewertet|bewertete|valorada|valoradas|note|notee|notes|notees|avaliada|avaliadas";
/// These stand before the member who has rated.
const BY: [&str; 4] = [" by ", " von ", " por ", " par "];
const ME: &str = "me|mir|mi|moi|mim";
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
    /// Its rating is at least this. For [`Rater::Anybody`] that is the average.
    Stars(u8, Rater),
    /// It has a caption.
    Captioned,
    /// It has a rating, even one of no stars.
    Rated(Rater),
    /// It was taken with the front camera of a phone.
    Selfie,
    /// It is much longer than the photos of any camera.
    Panorama,
    /// It is a picture of a screen.
    Screenshot,
}

/// Whose ratings count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rater {
    /// Those of all members.
    Anybody,
    /// Those of the person who searches.
    Me,
    /// Those of the member at this position among the names given to [`super::Query::among_members`].
    Member(usize),
}

impl Rater {
    /// `members` are their names as they are shown.
    fn read(folded: &str, members: &[String]) -> Option<Self> {
        let member = members.iter().position(|name| fold(name).trim_start() == folded);
        is_among(folded, ME).then_some(Self::Me).or(member.map(Self::Member))
    }

    fn text(self, members: &[String]) -> &str {
        match self {
            Self::Anybody => "anybody",
            Self::Me => "you",
            Self::Member(position) => &members[position],
        }
    }
}

pub(super) enum Meaning {
    Date(Date),
    Period(Period),
    Span(Span),
    Quality(Quality),
    /// It lacks the quality [`Quality::Rated`].
    Unrated(Rater),
    /// It lacks the quality [`Quality::Captioned`].
    Uncaptioned,
}

impl Meaning {
    /// Reads folded words, which were typed as `typed_count` words.
    pub(super) fn read(
        folded: &str,
        typed_count: usize,
        today: Option<u32>,
        members: &[String],
    ) -> Option<Self> {
        let translated = chinese::in_english(folded, today);
        let folded = translated.as_deref().unwrap_or(folded);
        let words = folded.trim_start();

        let stars = read_stars(words).map(|stars| Quality::Stars(stars, Rater::Anybody));
        let quality = stars.or_else(|| look_up(words, &QUALITIES));

        quality
            .map(Self::Quality)
            .or_else(|| is_among(words, UNRATED).then_some(Self::Unrated(Rater::Anybody)))
            .or_else(|| is_among(words, UNCAPTIONED).then_some(Self::Uncaptioned))
            .or_else(|| Self::read_with_rater(words, members))
            .or_else(|| Date::read(folded, typed_count == 1).map(Self::Date))
            .or_else(|| Period::read(folded, today).map(Self::Period))
            .or_else(|| Span::read(folded, typed_count, today).map(Self::Span))
    }

    /// Reads `rated by ben`, `4 stars by ben` and `unrated by me`.
    fn read_with_rater(words: &str, members: &[String]) -> Option<Self> {
        let (verb, name) = BY.iter().find_map(|by| words.split_once(by))?;
        let before_rated = verb.rsplit_once(' ').filter(|(_, last)| is_among(last, RATED_WORDS));
        let stars = before_rated.map_or(verb, |(stars, _)| stars);

        if let Some(stars) = read_stars(stars).or(is_among(stars, FAVOURITES).then_some(5)) {
            Rater::read(name, members).map(|rater| Self::Quality(Quality::Stars(stars, rater)))
        } else if is_among(verb, RATED_WORDS) {
            Rater::read(name, members).map(|rater| Self::Quality(Quality::Rated(rater)))
        } else if is_among(verb, UNRATED) {
            Rater::read(name, members).map(Self::Unrated)
        } else {
            None
        }
    }

    /// Whether its words say nothing one by one. Otherwise "after 2019" would find an afternoon in 2019, and "rated by ben" a photo
    /// of Ben's with the tag `rated`.
    pub(super) fn is_phrase(&self) -> bool {
        match self {
            Self::Span(_) | Self::Quality(Quality::Rated(_)) | Self::Uncaptioned => true,
            Self::Quality(Quality::Stars(_, Rater::Member(_))) => true,
            Self::Unrated(rater) => *rater != Rater::Anybody,
            Self::Date(_) | Self::Period(_) | Self::Quality(_) => false,
        }
    }

    /// What has to be known of a picture to tell whether it is meant.
    pub(super) fn quality(&self) -> Option<Quality> {
        match self {
            Self::Quality(quality) => Some(*quality),
            Self::Unrated(rater) => Some(Quality::Rated(*rater)),
            Self::Uncaptioned => Some(Quality::Captioned),
            Self::Date(_) | Self::Period(_) | Self::Span(_) => None,
        }
    }

    pub(super) fn field(&self) -> Field {
        match self {
            Self::Date(_) | Self::Period(_) | Self::Span(_) => Field::Date,
            Self::Quality(Quality::Stars(..) | Quality::Rated(_)) | Self::Unrated(_) => Field::Stars,
            Self::Uncaptioned => Field::Caption,
            Self::Quality(_) => Field::Kind,
        }
    }

    /// Whether its words may as well say what is to be seen: "protest march", "christmas tree", "raw fish".
    pub(super) fn is_doubtful(&self, folded: &str) -> bool {
        match self {
            Self::Date(_) => is_plain_word_too(folded),
            Self::Period(period) => period.is_of_every_year(),
            Self::Span(_) | Self::Unrated(_) | Self::Uncaptioned => false,
            // Not every file tells that it is a selfie or a screenshot, and a panorama is also a view.
            Self::Quality(quality) => {
                !matches!(quality, Quality::Film | Quality::Stars(..) | Quality::Rated(_))
            }
        }
    }

    /// For people. `has_south` is whether any picture is from south of the equator.
    pub(super) fn text(&self, has_south: bool, members: &[String]) -> String {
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
            Self::Quality(Quality::Stars(stars, rater)) => {
                let at_least = if *stars == 5 { "" } else { " or better" };
                let by = if *rater == Rater::Anybody {
                    String::new()
                } else {
                    format!(" by {}", rater.text(members))
                };
                format!("rated {stars}{at_least}{by}")
            }
            Self::Quality(Quality::Captioned) => "has a caption".to_owned(),
            Self::Uncaptioned => "has no caption".to_owned(),
            Self::Quality(Quality::Rated(rater)) => format!("has stars from {}", rater.text(members)),
            Self::Unrated(Rater::Anybody) => "rated by nobody".to_owned(),
            Self::Unrated(rater) => format!("not rated by {}", rater.text(members)),
        }
    }
}

/// Reads `4 stars`.
fn read_stars(words: &str) -> Option<u8> {
    let (number, _) = words.split_once(' ').filter(|(_, word)| is_among(word, STARS))?;
    look_up(number, &NUMBERS)
}
