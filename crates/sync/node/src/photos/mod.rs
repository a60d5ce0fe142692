//! What lists, selections and searches share: the albums among which they look, and what those say about a photo.

mod kept;
pub mod photo;
pub mod pool;
pub mod scope;

use messages::{Code, Failure};

pub use kept::Kept;
pub use scope::Scope;

pub fn album_gone() -> Failure {
    Failure::new(Code::NotFound, "the album is not here any more", "\0/list shows the albums you may enter")
}
