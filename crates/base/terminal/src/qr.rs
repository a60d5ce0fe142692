//! Draws a QR code that a phone's camera can read from the terminal.

use qrcode::{Color, EcLevel, QrCode};

use crate::Paint;

/// Width of the light margin around the code, in modules, as ISO/IEC 18004 asks for. Without it some cameras do not
/// find the code.
const MARGIN: usize = 4;

/// The QR code for `text`. A module (one of its small squares) is one column wide and half a line high.
///
/// With colours the code is black on white. Without them the light modules are drawn, which is right on a dark screen;
/// on a light screen the code is inverted, but most cameras can read that too. Returns `None` if the text is too long
/// for a code, or the code too wide for `columns`.
pub fn qr(text: &str, paint: Paint, columns: Option<usize>) -> Option<String> {
    let code = QrCode::with_error_correction_level(text, EcLevel::L).ok()?;
    let (code_width, modules) = (code.width(), code.to_colors());
    let width = code_width + 2 * MARGIN;
    if columns.is_some_and(|columns| columns < width) {
        return None;
    }
    let is_dark = |x: usize, y: usize| {
        let without_margin = |at: usize| at.checked_sub(MARGIN).filter(|at| *at < code_width);
        let module = without_margin(x).zip(without_margin(y));
        module.is_some_and(|(x, y)| modules[y * code_width + x] == Color::Dark)
    };
    // With colours the ink is black, so it draws the dark modules. Without them it is the colour of the terminal's
    // text, which draws the light ones.
    let has_ink = |x: usize, y: usize| if paint.has_color() { is_dark(x, y) } else { !is_dark(x, y) };
    let mut out = String::new();
    // A character shows two modules, one above the other. `width` is odd, so the last `y + 1` is one more row of margin.
    for y in (0..width).step_by(2) {
        let line = (0..width).map(|x| match (has_ink(x, y), has_ink(x, y + 1)) {
            (true, true) => '█',
            (true, false) => '▀',
            (false, true) => '▄',
            (false, false) => ' ',
        });
        let line: String = line.collect();
        // Colours 16 and 231 are black and white on all terminals, whatever colours the user has chosen.
        out += &if paint.has_color() {
            format!("\x1b[38;5;16;48;5;231m{line}\x1b[0m\n")
        } else {
            format!("{line}\n")
        };
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The marks by which a camera finds the code are in their places, and the margin is empty.
    #[test]
    fn a_qr_code_has_its_marks_and_its_margin() {
        let text = format!("https://192.168.178.20:40223/?token={}", "5d".repeat(16));
        let drawn = qr(&text, Paint::Plain, Some(80)).unwrap();
        let lines: Vec<Vec<char>> = drawn.lines().map(|line| line.chars().collect()).collect();
        let width = lines[0].len();
        assert!(width <= 41 && lines.len() == width.div_ceil(2) && lines.iter().all(|it| it.len() == width));
        assert!(lines[0].iter().chain(&lines[1]).all(|c| *c == '█'));
        let mark: [String; 4] = ["█ ▄▄▄▄▄ █", "█ █   █ █", "█ █▄▄▄█ █", "█▄▄▄▄▄▄▄█"].map(str::to_owned);
        // A mark is 7 modules wide, and is compared together with one light module on each side.
        for left in [MARGIN - 1, width - MARGIN - 7 - 1] {
            let found: Vec<String> = (2..6).map(|y| lines[y][left..left + 9].iter().collect()).collect();
            assert_eq!(found, mark, "{drawn}");
        }
        let coloured = qr(&text, Paint::Colored, None).unwrap();
        assert!(coloured.lines().all(|line| line.starts_with("\x1b[38;5;16;48;5;231m    ")));
        assert_eq!(qr(&text, Paint::Plain, Some(width - 1)), None);
        assert_eq!(qr(&"x".repeat(5000), Paint::Plain, None), None);
    }
}
