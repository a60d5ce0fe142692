//! No decision rests on the wording of a message, so that messages can be reworded safely. Messages use the manual's words.

use super::{root, shipped_code, shipped_code_in};
use crate::retired_words::corrections;

#[test]
fn no_code_looks_for_literal_words_in_a_failure() {
    const TEXTS: [&str; 2] = ["message", "hint"];
    const SEARCHES: [&str; 8] = [
        ".contains(\"", ".starts_with(\"", ".ends_with(\"", ".strip_prefix(\"", ".strip_suffix(\"",
        ".split_once(\"", "==\"", "!=\"",
    ];
    // It reads the messages of other people's storage services, which have no code for a full account.
    const ALLOWED: &str = "crates/sync/remote/src/bucket/refusal.rs";

    let mut offences = Vec::new();
    for (path, code) in shipped_code() {
        // Tests for one system only are still in the code, and a chain of calls may go over several lines.
        let before_tests = code.split("\nmod tests {").next().unwrap();
        let code: String = before_tests.split_whitespace().collect();

        for text in TEXTS {
            if SEARCHES.iter().any(|search| code.contains(&format!("{text}{search}"))) {
                offences.push(path.clone());
            }
        }
    }

    offences.dedup();
    assert_eq!(offences, [ALLOWED], "give the failure a messages::Cause");
}

/// The names under which the pages' scripts have the node's sentences, and that a script searches.
fn searched_sentences(script: &str) -> Vec<&'static str> {
    const SENTENCES: [&str; 8] =
        ["message", "hint", "did", "warning", "why", "doing", "parameters", "description"];
    const METHODS: [&str; 9] = [
        "includes", "startsWith", "endsWith", "match", "matchAll", "replace", "replaceAll", "split", "search",
    ];

    let code = script.replace("?.", ".");
    let patterns_arguments: Vec<&str> = [".test(", ".exec("]
        .iter()
        .flat_map(|call| code.split(call).skip(1))
        .filter_map(|rest| rest.split([')', ' ']).next()?.rsplit('.').next())
        .collect();

    let is_searched = |name: &&str| {
        patterns_arguments.contains(name)
            || METHODS.iter().any(|method| code.contains(&format!("{name}.{method}(")))
    };
    SENTENCES.into_iter().filter(is_searched).collect()
}

#[test]
fn no_script_of_the_pages_searches_a_sentence_of_the_node() {
    let bad = "/full/.test(job.error.message); answer.hint?.split(';'); DEFAULTS.exec(filter.parameters)";
    assert_eq!(searched_sentences(bad), ["message", "hint", "parameters"]);

    let mut script_count = 0;
    let mut paths = vec![root().join("crates/ui/gallery-page/assets"), root().join("lab/src/page")];
    while let Some(path) = paths.pop() {
        paths.extend(std::fs::read_dir(&path).into_iter().flatten().map(|entry| entry.unwrap().path()));

        if path.extension().is_some_and(|extension| extension == "js") {
            let searched = searched_sentences(&std::fs::read_to_string(&path).unwrap());
            assert_eq!(
                searched, [""; 0],
                "{path:?}: give the failure a messages::Reason, or the reply a key"
            );
            script_count += 1;
        }
    }
    assert!(script_count > 100, "only {script_count} scripts were found");
}

/// The gallery words a failure by its reason, and the manual lists the reasons for scripts.
#[test]
fn every_reason_of_a_failure_has_a_text_in_the_gallery_and_is_in_the_manual() {
    let read = |path: &str| std::fs::read_to_string(root().join(path)).unwrap();
    let (script, manual) =
        (read("crates/ui/gallery-page/assets/core/known_failures.js"), read("docs/reference/errors.md"));

    // serde's refusal of an unknown name lists the known ones, each between backticks.
    let refusal = serde_json::from_str::<messages::Reason>(r#"{"kind":"?"}"#).unwrap_err().to_string();
    let kinds: Vec<&str> = refusal.split('`').skip(3).step_by(2).collect();
    assert!(kinds.len() > 20, "{refusal}");

    for kind in kinds {
        assert!(script.contains(&format!("\n  {kind}: ")), "known_failures.js lacks {kind}");
        assert!(manual.contains(&format!("`{kind}`")), "errors.md lacks {kind}");
    }
}

/// Strings that are no messages: how their file's path begins, what they contain, and why they keep their words.
const DATA_STRINGS: [(&str, &str, &str); 3] = [
    ("crates/ui/cli/src/ui/samples/", "", "Only tests use these samples."),
    ("crates/lab/jobs/src/", "machine", "It is the name of a column in stored databases."),
    ("lab/src/http/auth.rs", "(this machine)", "It is the name of an account in stored databases."),
];

/// The length of the string literal with which `code` begins, including its quotes. `before` tells whether it is a raw one.
fn literal_length(before: &str, code: &str) -> usize {
    let before_hashes = before.trim_end_matches('#');
    if before_hashes.ends_with('r') {
        let closing = format!("\"{}", &before[before_hashes.len()..]);
        return 1 + code[1..].find(&closing).unwrap() + closing.len();
    }

    let mut is_escaped = false;
    for (position, character) in code.char_indices().skip(1) {
        if character == '"' && !is_escaped {
            return position + 1;
        }
        is_escaped = character == '\\' && !is_escaped;
    }
    panic!("a string does not end: {code}");
}

/// The string literals of Rust code, as they are written.
fn string_literals(code: &str) -> Vec<&str> {
    let mut literals = Vec::new();
    let mut rest = code;

    while let Some(start) = rest.find(['"', '\'', '/']) {
        let (before, token) = rest.split_at(start);

        // A quote in a comment or in a character literal begins no string.
        let length = if token.starts_with("//") {
            token.find('\n').unwrap_or(token.len())
        } else if token.starts_with("'\"'") {
            3
        } else if token.starts_with('"') {
            literal_length(before, token)
        } else {
            1
        };

        if token.starts_with('"') {
            literals.push(&token[..length]);
        }
        rest = &token[length..];
    }
    literals
}

/// What a person reads of a literal. The name in a placeholder belongs to a variable, and the `n` of `\n` to no word.
fn visible_text(literal: &str) -> String {
    let parts = literal.split('{').map(|part| part.split_once('}').map_or(part, |(_, after)| after));

    parts.collect::<Vec<_>>().join(" ").replace("\\n", " ")
}

#[test]
fn retired_words_are_found_only_in_what_a_person_reads() {
    let code = r##"f('"', "a \"b\"\nfilm", r#"c "d" \"#, "{films} --overruled"); // a "room""##;

    let texts = string_literals(code).into_iter().map(visible_text);
    let counts: Vec<usize> = texts.map(|text| corrections(&text).len()).collect();
    assert_eq!(counts, [1, 0, 0]);
}

/// Code without the bodies of `Show::keys_for_browser`, whose strings are lists of JSON keys.
fn without_json_keys(code: &str) -> String {
    let mut parts = code.split("fn keys_for_browser(");
    let first = parts.next().unwrap();
    let after_bodies = parts.map(|part| part.split_once("\n    }\n").unwrap().1);

    [first].into_iter().chain(after_bodies).collect()
}

#[test]
fn no_message_has_a_retired_word() {
    let mut offences = Vec::new();
    let mut checked_count = 0;

    for (path, code) in shipped_code().into_iter().chain(shipped_code_in(&["lab"])) {
        // Tests for one system only are still in the code.
        let before_tests = code.split("\nmod tests {").next().unwrap();

        for literal in string_literals(&without_json_keys(before_tests)) {
            let is_listed = DATA_STRINGS
                .iter()
                .any(|&(start, part, _)| path.starts_with(start) && literal.contains(part));

            // A single word is usually a key or a name.
            if is_listed || !literal.contains(' ') {
                continue;
            }

            for correction in corrections(&visible_text(literal)) {
                offences.push(format!("{path}: {correction} in {literal}"));
            }
            checked_count += 1;
        }
    }

    assert!(checked_count > 1000, "only {checked_count} strings were found");
    assert!(offences.is_empty(), "{}", offences.join("\n"));
}

/// Strings whose commands have no mark: a part of their file's path, what they contain, and why.
const UNMARKED_STRINGS: [(&str, &str, &str); 14] = [
    ("", "\"Example", "The help shows examples as they are typed."),
    ("/ui/help/", "", "The help finds its commands by itself."),
    ("/cli/walk.rs", "", "Only tests use it."),
    ("/ui/goldens.rs", "", "Only tests use it."),
    ("/cli/usage.rs", "echo /list", "The line is for the prompt, also if it is shown in the shell."),
    ("/cli/bare.rs", "/say", "The line goes into the prompt's history."),
    ("/slips/habits.rs", "", "The lines go into the prompt's history."),
    ("/cli/command_line.rs", "/addImage {line}", "The line is carried out."),
    ("/script/groups.rs", "", "It compares what was typed."),
    ("/doors/demo/", "", "Stories have lines as they are typed at the prompt."),
    ("crates/ui/browse/", "", "The screen of /browse always has the prompt's spelling."),
    ("crates/ui/gallery-page/", "", "It is shown in a browser."),
    ("crates/lab/client/", "/login", "It is a route of the job service."),
    ("crdt/", "", "It is a line of chat."),
];

/// The commands of the prompt that a string literal names without the mark before them.
fn unmarked_commands(literal: &str) -> Vec<String> {
    let text = literal.replace("\\n", " ");
    let words = text.split(|c: char| c.is_whitespace() || "\"'`(),;:?".contains(c));

    let is_command = |word: &&str| {
        let name = word.strip_prefix('/').map(cli::names::to_kebab_case);
        name.is_some_and(|name| cli::names::prompt_command_names().contains(&name))
    };
    words.map(|word| word.trim_end_matches('.')).filter(is_command).map(str::to_owned).collect()
}

#[test]
fn a_command_without_its_mark_is_found() {
    let literal = r#""\0/list, /getImages\n/undo. /storage/a /index.jpg a/log (/sync)""#;

    assert_eq!(unmarked_commands(literal), ["/getImages", "/undo", "/sync"]);
}

/// Without its mark, a command keeps its slash in the shell, and acts on the wrong album.
#[test]
fn every_offered_command_has_its_mark() {
    let mut offences = Vec::new();
    let mut marked_count = 0;

    for (path, code) in shipped_code() {
        let before_tests = code.split("\nmod tests {").next().unwrap();

        for literal in string_literals(before_tests) {
            let is_listed =
                UNMARKED_STRINGS.iter().any(|&(file, part, _)| path.contains(file) && literal.contains(part));
            if !is_listed {
                let commands = unmarked_commands(literal).into_iter();
                offences.extend(commands.map(|command| format!("{path}: write \\0{command} in {literal}")));
            }
            marked_count += literal.matches("\\0/").count();
        }
    }

    assert!(marked_count > 500, "only {marked_count} marks were found");
    assert!(offences.is_empty(), "{}", offences.join("\n"));
}

/// The text after each mark of a string literal, up to the next mark. A word of its own stands for each `{…}`.
#[cfg(unix)]
fn marked_offers(literal: &str) -> Vec<String> {
    let text = literal.trim_matches('"').replace("={", " {");
    let parts = text.split('{').map(|part| part.split_once('}').map_or(part, |(_, after)| after));
    let text = parts.collect::<Vec<_>>().join(&format!(" {} ", testkit::offers::UNKNOWN));

    let offers = text.split("\\0/").skip(1).filter(|offer| offer.starts_with(char::is_alphabetic));
    offers.map(str::to_owned).collect()
}

#[test]
#[cfg(unix)]
fn a_wrong_offer_is_found_and_prose_is_none() {
    let fault_count = |literal: &str| {
        marked_offers(literal).iter().filter_map(|offer| testkit::offers::fault_of(offer)).count()
    };

    for good in [
        r"\0/restore brings it back, and \0/log shows the deletion's ID",
        r"\0/rateImage NAME STARS; \0/setDate --to gives a date",
        r"\0/getImages --limit={count} lists them (\0/holders --copies 0{flag})",
    ] {
        assert_eq!(fault_count(good), 0, "{good}");
    }
    for bad in [
        r"\0/noSuchCommand lists them",
        r"\0/setRole {user} owner --no-such-flag does it",
        r"\0/log --limit 1x",
        r"\0/logout a.jpg",
    ] {
        assert_eq!(fault_count(bad), 1, "{bad}");
    }
}

#[test]
#[cfg(unix)]
fn the_parser_understands_every_offered_command() {
    let mut faults = Vec::new();
    let mut checked_count = 0;

    for (path, code) in shipped_code() {
        let before_tests = code.split("\nmod tests {").next().unwrap();

        for offer in string_literals(before_tests).into_iter().flat_map(marked_offers) {
            faults.extend(testkit::offers::fault_of(&offer).map(|fault| format!("{path}: {fault}")));
            checked_count += 1;
        }
    }

    assert!(checked_count > 500, "only {checked_count} offers were found");
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
