//! The films of an import that have no preview: frames from a browser, a second try, and what the user is told.

use album_import::library::SentFolders;
use album_import::poster::late;
use base64::prelude::{BASE64_STANDARD, Engine as _};

use super::AddedImages;
use commands_core::prelude::*;

/// The frames that a browser has sent along. A film comes all the same if its frame cannot be read.
pub(super) fn sent_frames(sent: Option<&SentFolders>) -> BTreeMap<PathBuf, Vec<u8>> {
    let frames = sent.into_iter().flat_map(|sent| &sent.frames);
    frames.filter_map(|(path, text)| Some((path.clone(), BASE64_STANDARD.decode(text).ok()?))).collect()
}

impl AddedImages {
    /// A film that is added again gets the preview that it lacks.
    pub(super) async fn make_lacking_previews(
        &mut self,
        node: &Handle,
        album: AlbumId,
        progress_sender: &ProgressSender,
    ) {
        let known = self.already.iter().map(|known| (known.hash.0, &known.name));
        let names: BTreeMap<BlobHash, &String> = known.collect();
        let failures = tokio::select! {
            failures = late::make_now(node, album, names.keys().copied().collect()) => failures,
            () = progress_sender.closed() => return,
        };
        for (file, failure) in failures {
            self.no_preview.entry(failure.message).or_default().push(names[&file].clone());
        }
    }

    pub(super) fn shown_poorly_text(&self) -> String {
        let line = |(why, names): (&String, &Vec<String>)| {
            format!("  of {} {}\n", human::list_names(names, 3), clean_advice(why))
        };
        self.shown_poorly.iter().map(line).collect()
    }

    pub(super) fn no_preview_text(&self) -> String {
        let line = |(why, names): (&String, &Vec<String>)| {
            format!("  no preview of {}: {}\n", human::list_names(names, 3), clean_advice(why))
        };
        let later = "  it is made later, here or by another member, as soon as an ffmpeg can read the file\n";
        self.no_preview
            .iter()
            .map(line)
            .chain((!self.no_preview.is_empty()).then(|| later.to_owned()))
            .collect()
    }
}
