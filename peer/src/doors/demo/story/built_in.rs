//! The stories of `scripts/demos`, which are built into the program. They can be played by name, and most are steps of the
//! built-in demo.

use super::format::Story;
use cli::api::Result;

macro_rules! stories {
    ($($name:literal)*) => {
        [$(($name, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../scripts/demos/", $name, ".story")))),*]
    };
}

/// The name of each story, and its text.
const STORIES: [(&str, &str); 12] = stories! {
    "add-wins" "two-cameras" "filter" "edits-merge" "arrange" "ratings" "partition" "crash" "lost-message" "lost-central" "removed-member" "strategies"
};

pub(crate) fn names() -> [&'static str; STORIES.len()] {
    STORIES.map(|(name, _)| name)
}

/// The story of this name, with or without `.story`.
pub(crate) fn named(name: &str) -> Option<Result<Story>> {
    let stem = name.strip_suffix(".story").unwrap_or(name);
    let (_, text) = STORIES.iter().find(|(known, _)| known.eq_ignore_ascii_case(stem))?;
    Some(Story::read(text.as_bytes(), name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_story_of_the_folder_is_built_in_and_named_in_the_help() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../scripts/demos");
        let parser = cli::shell_parser();
        let help = parser.find_subcommand("demo").unwrap().clone().render_long_help().to_string();

        let mut count = 0;
        for entry in std::fs::read_dir(folder).unwrap() {
            let file_name = entry.unwrap().file_name().into_string().unwrap();
            assert!(named(&file_name).unwrap().is_ok(), "{file_name}");
            assert!(help.contains(file_name.trim_end_matches(".story")), "{file_name}");
            count += 1;
        }
        assert_eq!(count, STORIES.len());
    }
}
