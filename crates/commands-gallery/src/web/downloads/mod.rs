//! Lists the files for a download from the gallery: as they are stored, or finished.

mod finished;
mod originals;

pub use self::finished::{
    AlbumWords, FileRecipient, FileWishes, FinishedFile, FinishedList, Finishing, JpegWish, ListFinished,
    NamePattern, Purpose,
};
pub use self::originals::{OriginalFile, OriginalFiles, Originals};
