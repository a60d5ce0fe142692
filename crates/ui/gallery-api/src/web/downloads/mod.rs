//! Lists the files for a download from the gallery: as they are stored, or finished.

mod finished;
mod originals;

pub use self::finished::{
    ExportPurpose, FileRecipient, FileWishes, FilmFacts, FinishedFile, FinishedList, Finishing, JpegWish,
    ListFinished, NamePattern, SentFilm,
};
pub use self::originals::{OriginalFile, OriginalFiles, Originals};
