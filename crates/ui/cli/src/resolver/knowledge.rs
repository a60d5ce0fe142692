//! Looks up what the words of a line name, each by itself and together with its neighbours. Paths are looked up on the disk, and all
//! other names in the node, with one request.

use std::path::Path;

use super::grammar::Grammar;
use super::line::Line;
use commands_core::control::Control;
use commands_core::prelude::*;
use commands_core::selection::image_choice::looks_like_pattern;
use status_commands::meanings::{LookUpWords, NamedKind, WordMeaning, WordMeanings};

/// Longest text that the node is asked about, in bytes. No name in an album is longer.
const NAME_BYTES_MAX: usize = 300;
/// How long the node may take to answer. After that the line fails without better advice.
const ANSWER_WAIT: Duration = Duration::from_secs(30);

pub(super) struct Knowledge {
    /// The name of the line's album. `None` if there is no such album, or if the node was not asked.
    pub album: Option<String>,
    meanings: BTreeMap<String, Vec<WordMeaning>>,
}

impl Knowledge {
    pub(super) async fn gather(
        line: &Line,
        grammar: &Grammar,
        control: Option<&Control>,
        context: &Context<'_>,
    ) -> Self {
        let mut texts: BTreeSet<String> = line.runs().into_iter().map(|(_, text)| text).collect();

        // A pattern for images must not start a search of the disk.
        let may_be_path = |text: &&String| grammar.takes_kind(NamedKind::Path) || !looks_like_pattern(text);
        let paths: Vec<String> =
            texts.iter().filter(may_be_path).filter(|text| paths::exists(text, context)).cloned().collect();

        texts.extend(paths.iter().filter_map(|path| file_name(path)).map(str::to_owned));
        for flag in line.flags.iter().filter(|flag| grammar.kind_of_flag(&flag.name).is_some()) {
            texts.extend(flag.value.clone());
            texts.extend(line.longer_values(flag).into_iter().map(|(value, _)| value));
        }
        texts.retain(|text| text.len() <= NAME_BYTES_MAX);

        let album = line.flag_value("album").map(AlbumLabel::from).or_else(|| context.album());
        let answer = match control {
            Some(control) => ask_node(control, album, texts).await.unwrap_or_default(),
            None => WordMeanings::default(),
        };

        let mut meanings = BTreeMap::<String, Vec<WordMeaning>>::new();
        let of_paths = paths.iter().map(|path| WordMeaning::new(path, NamedKind::Path));
        for meaning in answer.meanings.into_iter().chain(of_paths) {
            meanings.entry(meaning.text.clone()).or_default().push(meaning);
        }
        Knowledge { album: answer.looked_in, meanings }
    }

    /// All that a text names.
    pub(super) fn meanings(&self, text: &str) -> &[WordMeaning] {
        self.meanings.get(text).map(Vec::as_slice).unwrap_or_default()
    }

    pub(super) fn meaning(&self, text: &str, kind: NamedKind) -> Option<&WordMeaning> {
        self.meanings(text).iter().find(|meaning| meaning.kind == kind)
    }
}

/// The last part of a path.
pub(super) fn file_name(path: &str) -> Option<&str> {
    Path::new(path).file_name()?.to_str()
}

/// `None` if the node does not answer.
async fn ask_node(
    control: &Control,
    album: Option<AlbumLabel>,
    texts: BTreeSet<String>,
) -> Option<WordMeanings> {
    tokio::time::timeout(ANSWER_WAIT, control.get(LookUpWords { texts }.in_album(album))).await.ok()?.ok()
}
