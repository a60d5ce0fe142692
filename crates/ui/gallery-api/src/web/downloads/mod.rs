//! Lists the files for a download from the gallery: as they are stored, or finished.

mod finished;
mod originals;

pub use self::finished::{
    AlbumWords, ExportPurpose, FileRecipient, FileWishes, FinishedFile, FinishedList, Finishing, JpegWish,
    ListFinished, NamePattern,
};
pub use self::originals::{OriginalFile, OriginalFiles, Originals};
