//! Chooses how pictures are drawn in this terminal: by its answers, or by its environment variables if it gave none.

use std::ffi::OsString;

use crate::answers::Answers;
use crate::ask::last_answers;
use crate::palette::COLORS_MAX;
use crate::tmux::Pane;

/// The size of a character in pixels if the terminal does not tell: that of the VT340, which Windows Terminal keeps for sixel.
const USUAL_CELL_PIXELS: (usize, usize) = (10, 20);
/// The largest side of a character that is believed, in pixels.
const CELL_SIDE_MAX: usize = 128;

/// Reads an environment variable.
type Variables<'a> = &'a dyn Fn(&str) -> Option<OsString>;

/// A way to draw in a terminal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// Real pixels, by the graphics protocol of the terminal Kitty.
    Kitty,
    /// Real pixels, by the protocol of iTerm2.
    Iterm2,
    /// Real pixels in at most 256 colours.
    Sixel,
    /// Half blocks (`▀`) in 24-bit colours: each character shows two pixels.
    TrueColor,
    /// Half blocks in 256 colours.
    Colors,
    /// Plain characters, from dark to bright.
    Shades,
}

/// Why pictures are drawn with characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Coarseness {
    /// The terminal knows no better way.
    Terminal,
    /// tmux does not let us reach the terminal around it.
    Tmux,
}

/// How to draw in a certain terminal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Display {
    /// The protocol, or the kind of characters.
    pub method: Method,
    /// Width and height of a character in pixels; `None` if the terminal does not tell.
    pub(crate) known_cell_pixels: Option<(usize, usize)>,
    pub(crate) sixel_colors: usize,
    pub(crate) sixel_pixels_max: Option<(usize, usize)>,
    /// Whether tmux draws the pictures or hands them on. Either way it limits their size.
    pub(crate) is_in_tmux: bool,
    /// If pictures go past tmux: column and row at which its pane begins in the outer terminal.
    pub(crate) tmux_origin: Option<(usize, usize)>,
}

impl Display {
    /// For a terminal of which only the method is known.
    pub fn with_method(method: Method) -> Self {
        Display {
            method,
            known_cell_pixels: None,
            sixel_colors: COLORS_MAX,
            sixel_pixels_max: None,
            is_in_tmux: false,
            tmux_origin: None,
        }
    }

    /// For standard output as it is now, by the last answers to [`ask`](crate::ask()). It asks the terminal nothing.
    pub fn of_terminal(wants_color: bool) -> Self {
        let answers = last_answers();
        let has_terminal = platform::surroundings::stdout().is_terminal();
        let method =
            Method::choose(wants_color, has_terminal, answers.as_ref(), &platform::surroundings::variable);
        let answers = answers.unwrap_or_default();

        // The system's figure follows a change of the font's size, but tmux makes one up if it has none.
        let system_pixels = platform::tty::screen::cell_pixels();
        let cell_pixels = if answers.is_behind_tmux {
            answers.cell_pixels.or(system_pixels)
        } else {
            system_pixels.or(answers.cell_pixels)
        };

        let pane = if answers.is_behind_tmux && method.has_real_pixels() { Pane::read() } else { None };
        Display {
            method,
            known_cell_pixels: cell_pixels.filter(|(width, height)| *width.max(height) <= CELL_SIDE_MAX),
            sixel_colors: answers.sixel_colors.map_or(COLORS_MAX, |colors| colors.min(COLORS_MAX)),
            sixel_pixels_max: answers.sixel_pixels_max,
            is_in_tmux: answers.is_behind_tmux || answers.is_tmux(),
            tmux_origin: pane.map(|pane| pane.origin),
        }
    }

    /// `None` if the terminal shows real pixels, or the user has chosen half blocks.
    pub fn coarseness(&self) -> Option<Coarseness> {
        if self.method.has_real_pixels() || chosen_method(&platform::surroundings::variable).is_some() {
            return None;
        }
        let has_tmux_answered = last_answers().is_some_and(|answers| answers.is_tmux());
        Some(if has_tmux_answered { Coarseness::Tmux } else { Coarseness::Terminal })
    }

    /// How many pixels of a picture one character shows, across and down.
    pub fn cell_pixels(&self) -> (usize, usize) {
        if self.method.has_real_pixels() {
            self.known_cell_pixels.unwrap_or(USUAL_CELL_PIXELS)
        } else {
            (1, 2)
        }
    }

    /// Whether pictures go past tmux, which then knows nothing of them.
    pub fn goes_past_tmux(&self) -> bool {
        self.tmux_origin.is_some()
    }

    /// Whether pictures go past a tmux that shows another window just now. They would be drawn over that.
    pub fn is_hidden_by_tmux(&self) -> bool {
        self.goes_past_tmux() && Pane::read().is_some_and(|pane| !pane.is_visible)
    }

    /// The terminal around tmux, for [`write_around_tmux`](crate::write_around_tmux).
    pub fn without_tmux(self) -> Self {
        Display { tmux_origin: None, ..self }
    }

    /// The same terminal, drawn on with characters.
    pub fn without_real_pixels(self) -> Self {
        if !self.method.has_real_pixels() {
            return self;
        }
        Display::with_method(characters_by_variables(&platform::surroundings::variable))
    }
}

impl Method {
    /// Whether it shows more than two pixels for each character.
    pub fn has_real_pixels(self) -> bool {
        matches!(self, Method::Kitty | Method::Iterm2 | Method::Sixel)
    }

    /// The best that the terminal can show.
    fn choose(wants_color: bool, has_terminal: bool, answers: Option<&Answers>, var: Variables<'_>) -> Self {
        if !wants_color || text_of(var, "TERM") == "dumb" {
            return Method::Shades;
        }

        let method = match (chosen_method(var), answers) {
            (Some(chosen), _) => Some(chosen),
            _ if !has_terminal => None,
            (None, Some(answers)) => pixels_by_answers(answers),
            (None, None) => pixels_by_variables(var),
        };
        method.filter(|method| method.has_real_pixels()).unwrap_or_else(|| characters_by_variables(var))
    }
}

fn text_of(var: Variables<'_>, name: &str) -> String {
    var(name).and_then(|value| value.into_string().ok()).unwrap_or_default()
}

/// What the user has chosen. [`Method::Colors`] stands for any kind of half blocks.
pub(crate) fn chosen_method(var: Variables<'_>) -> Option<Method> {
    match text_of(var, "CALOTYPE_GRAPHICS").to_lowercase().as_str() {
        "kitty" => Some(Method::Kitty),
        "iterm2" => Some(Method::Iterm2),
        "sixel" => Some(Method::Sixel),
        "blocks" => Some(Method::Colors),
        _ => None,
    }
}

fn pixels_by_answers(answers: &Answers) -> Option<Method> {
    // iTerm2's protocol has no question, so its terminals are known by name. They have had it far longer than Kitty's.
    if ["iterm2", "wezterm", "mintty"].iter().any(|name| answers.name.starts_with(name)) {
        Some(Method::Iterm2)
    } else if answers.knows_kitty {
        Some(Method::Kitty)
    } else if answers.knows_sixel {
        Some(Method::Sixel)
    } else {
        None
    }
}

fn pixels_by_variables(var: Variables<'_>) -> Option<Method> {
    let term = text_of(var, "TERM");
    if !text_of(var, "TMUX").is_empty() || term.starts_with("tmux") || term.starts_with("screen") {
        return None;
    }
    if term.contains("kitty") || term.contains("ghostty") {
        return Some(Method::Kitty);
    }
    if term.starts_with("foot") || term.starts_with("mlterm") {
        return Some(Method::Sixel);
    }

    // A terminal that was started from another one inherits its variables, except TERM. So KITTY_WINDOW_ID proves
    // nothing, and the program's name counts only if no other terminal has left a variable of its own.
    let variables_of_others = ["VTE_VERSION", "XTERM_VERSION", "KONSOLE_VERSION", "ALACRITTY_WINDOW_ID"];
    if variables_of_others.iter().any(|name| !text_of(var, name).is_empty()) {
        return None;
    }
    match text_of(var, "TERM_PROGRAM").as_str() {
        "ghostty" => Some(Method::Kitty),
        "iTerm.app" | "WezTerm" | "mintty" => Some(Method::Iterm2),
        _ => None,
    }
}

fn characters_by_variables(var: Variables<'_>) -> Method {
    let term = text_of(var, "TERM");
    if ["truecolor", "24bit"].contains(&text_of(var, "COLORTERM").as_str()) || term.contains("direct") {
        Method::TrueColor
    } else if term == "linux" || term.starts_with("vt") {
        Method::Shades
    } else {
        Method::Colors
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_answers_the_variables_decide() {
        let check = |color, terminal, vars: &[(&str, &str)], expect| {
            let var = |name: &str| {
                let found = vars.iter().find(|(key, _)| *key == name);
                found.map(|(_, value)| OsString::from(value))
            };
            assert_eq!(Method::choose(color, terminal, None, &var), expect, "{vars:?}");
        };
        check(true, true, &[("TERM", "xterm-kitty")], Method::Kitty);
        check(true, true, &[("TERM", "xterm-256color"), ("KITTY_WINDOW_ID", "1")], Method::Colors);
        check(true, true, &[("TERM_PROGRAM", "WezTerm"), ("VTE_VERSION", "7600")], Method::Colors);
        check(true, true, &[("TERM_PROGRAM", "ghostty")], Method::Kitty);
        check(true, true, &[("TERM", "tmux-256color"), ("KITTY_WINDOW_ID", "1")], Method::Colors);
        check(true, false, &[("TERM", "xterm-kitty"), ("COLORTERM", "truecolor")], Method::TrueColor);
        check(true, true, &[("TERM", "xterm-direct")], Method::TrueColor);
        check(true, true, &[("TERM", "xterm")], Method::Colors);
        check(true, true, &[("TERM", "linux")], Method::Shades);
        check(true, true, &[("TERM", "dumb"), ("COLORTERM", "truecolor")], Method::Shades);
        check(false, true, &[("TERM", "xterm-kitty")], Method::Shades);
        check(true, true, &[("TERM_PROGRAM", "iTerm.app")], Method::Iterm2);
        check(true, true, &[("TERM", "foot")], Method::Sixel);
    }

    #[test]
    fn answers_count_more_than_variables() {
        let choose = |name: &str, knows_kitty, knows_sixel, chosen: &str| {
            let answers = Answers { name: name.into(), knows_kitty, knows_sixel, ..Answers::default() };
            let var = |variable: &str| match variable {
                "TERM" => Some(OsString::from("xterm-kitty")),
                "CALOTYPE_GRAPHICS" => Some(OsString::from(chosen)),
                _ => None,
            };
            Method::choose(true, true, Some(&answers), &var)
        };
        assert_eq!(choose("xterm(379)", false, false, ""), Method::Colors);
        assert_eq!(choose("xterm(379)", false, true, ""), Method::Sixel);
        assert_eq!(choose("konsole 24.08", true, true, ""), Method::Kitty);
        assert_eq!(choose("iterm2 3.5.0", true, true, ""), Method::Iterm2);
        assert_eq!(choose("kitty(0.26.5)", true, false, "blocks"), Method::Colors);
        assert_eq!(choose("", false, false, "Sixel"), Method::Sixel);
    }
}
