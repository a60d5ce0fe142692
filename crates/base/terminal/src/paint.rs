//! Colours texts for the terminal, or leaves them plain: as `--color`, the environment and the output decide.

use std::ffi::OsString;

use clap::ValueEnum;

/// The value of `--color`: when to colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Color {
    /// On a terminal, unless NO_COLOR or TERM=dumb say otherwise
    #[default]
    Auto,
    /// Always
    Always,
    /// Never
    Never,
}

/// Whether texts get colours. Its methods return a text coloured for its purpose, or as it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Paint {
    #[default]
    Plain,
    Colored,
}

impl Paint {
    /// Decides whether to use colours. The first of these that says something counts: `--color`, NO_COLOR,
    /// CLICOLOR_FORCE, TERM=dumb, and whether the output is a terminal. `var` reads an environment variable.
    pub fn choose(color: Color, is_terminal: bool, var: &dyn Fn(&str) -> Option<OsString>) -> Self {
        let is_set = |name| var(name).is_some_and(|value| !value.is_empty());
        let is_forced = || var("CLICOLOR_FORCE").is_some_and(|value| !value.is_empty() && value != "0");
        let wants_color = match color {
            Color::Always => true,
            Color::Never => false,
            Color::Auto if is_set("NO_COLOR") => false,
            Color::Auto if is_forced() => true,
            Color::Auto => is_terminal && var("TERM").is_none_or(|term| term != "dumb"),
        };
        if wants_color { Paint::Colored } else { Paint::Plain }
    }

    pub fn has_color(self) -> bool {
        self == Paint::Colored
    }

    /// Puts the escape sequence for `code` before the text, and the one that ends all colours after it. Of the codes, 1 is bold,
    /// 2 is dim, and 31 to 33 are red, green and yellow.
    fn paint_with(self, code: &str, text: &str) -> String {
        if self.has_color() && !text.is_empty() {
            format!("\x1b[{code}m{text}\x1b[0m")
        } else {
            text.to_owned()
        }
    }

    /// For text that matters less.
    pub fn dim(self, text: &str) -> String {
        self.paint_with("2", text)
    }

    /// For text that matters more.
    pub fn bold(self, text: &str) -> String {
        self.paint_with("1", text)
    }

    pub fn good(self, text: &str) -> String {
        self.paint_with("32", text)
    }

    pub fn warn(self, text: &str) -> String {
        self.paint_with("33", text)
    }

    pub fn bad(self, text: &str) -> String {
        self.paint_with("1;31", text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_and_variables_decide_on_colours_in_order() {
        const TERMINAL: bool = true;
        const FILE: bool = false;
        let check = |color, is_terminal, vars: &[(&str, &str)], expect| {
            let var = |name: &str| vars.iter().find(|(n, _)| *n == name).map(|(_, v)| OsString::from(v));
            assert_eq!(Paint::choose(color, is_terminal, &var), expect, "{color:?} {is_terminal} {vars:?}");
        };
        check(Color::Auto, TERMINAL, &[], Paint::Colored);
        check(Color::Auto, FILE, &[], Paint::Plain);
        check(Color::Auto, TERMINAL, &[("NO_COLOR", "1")], Paint::Plain);
        check(Color::Auto, TERMINAL, &[("NO_COLOR", "")], Paint::Colored);
        check(Color::Auto, TERMINAL, &[("TERM", "dumb")], Paint::Plain);
        check(Color::Auto, FILE, &[("CLICOLOR_FORCE", "1")], Paint::Colored);
        check(Color::Auto, FILE, &[("CLICOLOR_FORCE", "0")], Paint::Plain);
        check(Color::Auto, FILE, &[("CLICOLOR_FORCE", "1"), ("NO_COLOR", "1")], Paint::Plain);
        check(Color::Always, FILE, &[("NO_COLOR", "1")], Paint::Colored);
        check(Color::Never, TERMINAL, &[("CLICOLOR_FORCE", "1")], Paint::Plain);
    }
}
