//! Chooses how pictures are drawn in this terminal. It reads only environment variables and asks the terminal nothing, so it
//! cannot hang.

use std::ffi::OsString;

/// A way to draw in a terminal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DrawingMethod {
    /// Real pixels, by the graphics protocol of the terminal Kitty.
    Kitty,
    /// Half blocks (`▀`) in 24-bit colours: each character shows two pixels.
    TrueColor,
    /// Half blocks in 256 colours.
    Colors,
    /// Plain characters, from dark to bright.
    Shades,
}

impl DrawingMethod {
    /// The best that the terminal can show, according to its environment variables.
    pub(super) fn choose(
        wants_color: bool,
        has_terminal: bool,
        var: &dyn Fn(&str) -> Option<OsString>,
    ) -> Self {
        let text = |name| var(name).and_then(|value| value.into_string().ok()).unwrap_or_default();
        let (term, program) = (text("TERM"), text("TERM_PROGRAM"));
        if !wants_color || term == "dumb" {
            return DrawingMethod::Shades;
        }
        // tmux and screen do not pass graphics on.
        let in_multiplexer =
            !text("TMUX").is_empty() || term.starts_with("tmux") || term.starts_with("screen");
        // A terminal that was started from another one inherits its variables, except TERM. So KITTY_WINDOW_ID proves
        // nothing, and the program's name counts only if no other terminal has left a variable of its own.
        let variables_of_others = ["VTE_VERSION", "XTERM_VERSION", "KONSOLE_VERSION", "ALACRITTY_WINDOW_ID"];
        let knows_kitty_graphics = ["kitty", "ghostty"].iter().any(|name| term.contains(name))
            || ["ghostty", "WezTerm"].contains(&program.as_str())
                && variables_of_others.iter().all(|name| text(name).is_empty());
        if has_terminal && knows_kitty_graphics && !in_multiplexer {
            DrawingMethod::Kitty
        } else if ["truecolor", "24bit"].contains(&text("COLORTERM").as_str()) || term.contains("direct") {
            DrawingMethod::TrueColor
        } else if term == "linux" || term.starts_with("vt") {
            DrawingMethod::Shades
        } else {
            DrawingMethod::Colors
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_terminal_says_what_it_can() {
        let check = |color, terminal, vars: &[(&str, &str)], expect| {
            let var = |name: &str| {
                let found = vars.iter().find(|(key, _)| *key == name);
                found.map(|(_, value)| OsString::from(value))
            };
            assert_eq!(DrawingMethod::choose(color, terminal, &var), expect, "{vars:?}");
        };
        check(true, true, &[("TERM", "xterm-kitty")], DrawingMethod::Kitty);
        check(true, true, &[("TERM", "xterm-256color"), ("KITTY_WINDOW_ID", "1")], DrawingMethod::Colors);
        check(true, true, &[("TERM_PROGRAM", "WezTerm"), ("VTE_VERSION", "7600")], DrawingMethod::Colors);
        check(true, true, &[("TERM_PROGRAM", "ghostty")], DrawingMethod::Kitty);
        check(true, true, &[("TERM", "tmux-256color"), ("KITTY_WINDOW_ID", "1")], DrawingMethod::Colors);
        check(true, false, &[("TERM", "xterm-kitty"), ("COLORTERM", "truecolor")], DrawingMethod::TrueColor);
        check(true, true, &[("TERM", "xterm-direct")], DrawingMethod::TrueColor);
        check(true, true, &[("TERM", "xterm")], DrawingMethod::Colors);
        check(true, true, &[("TERM", "linux")], DrawingMethod::Shades);
        check(true, true, &[("TERM", "dumb"), ("COLORTERM", "truecolor")], DrawingMethod::Shades);
        check(false, true, &[("TERM", "xterm-kitty")], DrawingMethod::Shades);
    }
}
