//! The text of the prompt, such as `alice@trip (3 peers, ↓2) > `: the user, the current album, and in brackets how many peers are
//! connected, how many files are coming, and whatever else is worth a glance.

use unicode_width::UnicodeWidthStr as _;

use cli::api::PromptFacts;
use cli::ui::shorten;

/// The prompt for a terminal that is `columns` wide. It is shortened until a third of the columns is left for typing.
pub(crate) fn format_prompt(facts: &PromptFacts, columns: usize) -> String {
    let Some(user) = &facts.user else { return "calotype > ".to_owned() };
    let state = if facts.offline { "offline".to_owned() } else { format_state(facts) };
    let with_names_of = |name_columns_max| {
        let user = shorten(user, name_columns_max);
        match &facts.album {
            Some(album) => format!("{user}@{}", shorten(album, name_columns_max)),
            None => user,
        }
    };
    let with_state = |names: String| match state.as_str() {
        "" => format!("{names} > "),
        state => format!("{names} ({state}) > "),
    };
    let without_state = |names: String| format!("{names} > ");
    // From the longest to the shortest.
    let prompts = [
        with_state(with_names_of(20)),
        with_state(with_names_of(10)),
        without_state(with_names_of(20)),
        without_state(with_names_of(10)),
        without_state(with_names_of(5)),
    ];
    let fits = |prompt: &String| prompt.width() * 3 <= columns * 2;
    prompts.into_iter().find(fits).unwrap_or_else(|| "> ".to_owned())
}

/// The part of the prompt in brackets.
fn format_state(facts: &PromptFacts) -> String {
    let mut parts = Vec::new();
    if facts.album.is_some() {
        parts.push(match facts.peers {
            1 => "1 peer".to_owned(),
            n => format!("{n} peers"),
        });
    }
    if facts.fetching > 0 {
        parts.push(format!("↓{}", facts.fetching));
    }
    // Members are computing the picture that has won a vote.
    if let Some(percent) = facts.making {
        parts.push(format!("result {percent} %"));
    }
    // The central server, which has the accounts, cannot be reached.
    if facts.central == "down" {
        parts.push("central down".to_owned());
    }
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_prompt_says_where_we_are() {
        let at = |columns,
                  user: Option<&str>,
                  album: Option<&str>,
                  peers,
                  fetching,
                  central: &str,
                  expect: &str| {
            let [user, album] = [user, album].map(|t| t.map(str::to_owned));
            let now = PromptFacts {
                user,
                album,
                album_id: None,
                peers,
                fetching,
                making: (fetching == 9).then_some(40),
                central: central.into(),
                central_name: None,
                offline: false,
            };
            assert_eq!(format_prompt(&now, columns), expect);
        };
        let check = |user, album, peers, fetching, central, expect| {
            at(80, user, album, peers, fetching, central, expect);
        };
        check(None, None, 0, 0, "connected", "calotype > ");
        check(Some("alice"), None, 0, 0, "connected", "alice > ");
        check(Some("alice"), Some("trip"), 3, 2, "connected", "alice@trip (3 peers, ↓2) > ");
        check(Some("alice"), Some("trip"), 1, 0, "connected", "alice@trip (1 peer) > ");
        check(Some("alice"), Some("trip"), 1, 9, "connected", "alice@trip (1 peer, ↓9, result 40 %) > ");
        check(Some("alice"), Some("trip"), 0, 0, "down", "alice@trip (0 peers, central down) > ");
        check(Some("a\x1b[2J"), Some("t\u{202e}"), 0, 0, "none", "a[2J@t (0 peers) > ");
        // Narrow terminals, wide characters, long names.
        let narrow = |columns, expect| {
            let (user, album) = (Some("alexandra"), Some("写真のアルバム"));
            at(columns, user, album, 3, 2, "connected", expect);
        };
        narrow(80, "alexandra@写真のアルバム (3 peers, ↓2) > ");
        narrow(58, "alexandra@写真のア… (3 peers, ↓2) > ");
        narrow(45, "alexandra@写真のアルバム > ");
        narrow(35, "alexandra@写真のア… > ");
        narrow(21, "alex…@写真… > ");
        narrow(20, "> ");
        at(20, Some("alice"), Some("trip"), 3, 2, "connected", "alice@trip > ");
        let long = "x".repeat(10_000);
        let cut = format!("{}@{} (0 peers, central down) > ", "xxxxxxxxx…", "xxxxxxxxx…");
        at(80, Some(&long), Some(&long), 0, 0, "down", &cut);
    }
}
