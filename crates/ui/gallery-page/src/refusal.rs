//! The page for a browser that is not let in, and its texts.
//!
//! Such a browser may load none of the other files, so the page contains its style and its icon, and the server translates it.
//! `scripts/lint/texts.js` checks that the catalogs have every public text of this file.

use std::collections::HashMap;
use std::sync::LazyLock;

use super::{languages, text_of};

/// The heading for a browser without a valid cookie.
pub const NOT_PAIRED: &str = "This browser is not paired with the gallery";
/// The heading for the bare address, and for an unknown link.
pub const NEEDS_LINK: &str = "This address alone does not open the gallery";
/// The heading for a link that has paired a browser before.
pub const LINK_USED: &str = "This link was used already";
/// The heading for a link that is used or too old, if the server does not know which.
pub const LINK_ENDED: &str = "This link has ended";
/// The heading for a guest's link that never existed.
pub const NO_SUCH_LINK: &str = "There is no such link. Is a part of it missing?";
/// The heading for a computer that has no try left.
pub const TOO_MANY_TRIES: &str = "Too many wrong links or passwords came from here. Try again in a moment.";

/// Advice for a browser that was paired before.
pub const USE_BOOKMARK: &str =
    "If the gallery was open in this browser before, use your bookmark or the browser’s history.";
/// Advice for the computer that serves the gallery.
pub const USE_LAUNCHER: &str =
    "On the computer that has your photos, open “calotype” from the menu of programs.";
/// Advice for the owner's phone.
pub const PAIR_PHONE: &str =
    "For a phone, open the gallery on that computer, and choose Settings, Phones and browsers, Pair a phone.";
/// Advice for a person in a household.
pub const ASK_FOR_CODE: &str =
    "Ask for a new code. On the computer it is under Settings, Account, Household.";
/// Advice for a guest.
pub const ASK_SENDER: &str = "Ask whoever sent it for a new one.";
/// Advice for a phone that is away from home.
pub const PREPARE_AT_HOME: &str =
    "At home, open the gallery on this phone, and choose Settings, Phones and browsers, Use away from home.";
/// Advice for a computer without a launcher. The page hides it under `NO_LAUNCHER`.
pub const USE_TERMINAL: &str = "Type /gallery at calotype’s prompt, or run “calotype gallery” in a terminal. If that runs, start it again.";
/// The label that reveals [`USE_TERMINAL`].
pub(crate) const NO_LAUNCHER: &str = "The menu has no such entry";

/// The translations of each language, by their English text.
static TRANSLATIONS: LazyLock<Vec<(&str, HashMap<String, String>)>> = LazyLock::new(|| {
    languages::translations_of(&[
        NOT_PAIRED, NEEDS_LINK, LINK_USED, LINK_ENDED, NO_SUCH_LINK, TOO_MANY_TRIES, USE_BOOKMARK,
        USE_LAUNCHER, PAIR_PHONE, ASK_FOR_CODE, ASK_SENDER, PREPARE_AT_HOME, USE_TERMINAL, NO_LAUNCHER,
    ])
});

/// Makes a page of a refusal in plain text. The first line becomes the heading, and each further line a paragraph.
///
/// `accepted_languages` is the request's header `Accept-Language`. The response's content policy must allow styles with
/// `style_nonce`. `script_path` names a script that runs before the page is shown.
pub fn html(text: &str, accepted_languages: &str, style_nonce: &str, script_path: Option<&str>) -> String {
    let mut lines = text.lines();
    let heading = lines.next().unwrap_or_default();

    // A refusal without a translation is shown in English, and must not claim another language.
    let catalog = catalog_for(accepted_languages).filter(|(_, texts)| texts.contains_key(heading));
    let language = catalog.map_or("en", |(language, _)| *language);
    let translated = |english: &str| {
        let translation = catalog.and_then(|(_, texts)| texts.get(english));
        translation.map_or(english, String::as_str).replace('&', "&amp;").replace('<', "&lt;")
    };

    let mut body = format!("<h1>{}</h1>", translated(heading));
    for line in lines {
        let paragraph = format!("<p>{}</p>", translated(line));
        if line == USE_TERMINAL {
            let summary = translated(NO_LAUNCHER);
            body.push_str(&format!("<details><summary>{summary}</summary>{paragraph}</details>"));
        } else {
            body.push_str(&paragraph);
        }
    }

    let script = script_path.map(|path| format!("<script src=\"{path}\"></script>")).unwrap_or_default();
    let style = text_of("refusal.css");
    let icon = text_of("icon.svg");
    format!(
        "<!doctype html><html lang=\"{language}\"><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\
         <meta name=\"color-scheme\" content=\"light dark\"><title>calotype</title>\
         <style nonce=\"{style_nonce}\">{style}</style>{script}\
         <main><div aria-hidden=\"true\">{icon}</div>{body}</main></html>\n"
    )
}

/// The catalog of the first accepted language that the page has, unless that is English. Browsers list the best one first.
fn catalog_for(accepted_languages: &str) -> Option<&'static (&'static str, HashMap<String, String>)> {
    for tag in accepted_languages.split(',') {
        let wished = tag.trim().split(['-', ';']).next().unwrap_or_default();
        if wished.eq_ignore_ascii_case("en") {
            return None;
        }

        let catalog = TRANSLATIONS.iter().find(|(language, _)| wished.eq_ignore_ascii_case(language));
        if catalog.is_some() {
            return catalog;
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_known_language_is_used_and_text_stays_text() {
        let page = |text: &str, languages: &str| html(text, languages, "abc", None);

        assert!(
            page(LINK_ENDED, "it-IT,DE-at;q=0.8,en;q=0.5").contains("<h1>Dieser Link gilt nicht mehr</h1>")
        );
        assert!(page(LINK_ENDED, "en-GB,de;q=0.8").contains("<h1>This link has ended</h1>"));

        let unknown = page("<b>&", "de");
        assert!(unknown.contains("<html lang=\"en\">") && unknown.contains("<h1>&lt;b>&amp;</h1>"));
    }
}
