//! The launcher on Linux: a file by the Desktop Entry Specification of freedesktop.org.

use std::io;
use std::path::Path;

use crate::{MARK, Target, write_file};

const OF_PACKAGES: &str = include_str!("../files/calotype.desktop");

pub(crate) fn write(path: &Path, icon: &Path, target: &Target<'_>) -> io::Result<()> {
    let picture = gallery_page::file("icon.svg").ok_or(io::ErrorKind::NotFound)?;
    write_file(icon, &picture.content)?;

    let mut text = format!("# {MARK}\n");
    for line in OF_PACKAGES.lines() {
        let (key, usual_value) = line.split_once('=').unwrap_or((line, ""));
        let value = match key {
            "Name" => target.title.to_owned(),
            // By its name, a desktop would find the icon only after its cache of icons was renewed.
            "Icon" => icon.to_string_lossy().into_owned(),
            // The menu hides the entry when this program is gone.
            "TryExec" => target.program.to_owned(),
            "Exec" => command_line(target),
            _ => usual_value.to_owned(),
        };

        text.push_str(key);
        if !value.is_empty() {
            text.push('=');
            text.push_str(&value.replace('\\', r"\\"));
        }
        text.push('\n');
    }
    write_file(path, text.as_bytes())
}

fn command_line(target: &Target<'_>) -> String {
    let mut words = Vec::new();

    // The specification forbids `=` in the program's path, and GLib looks for the program before it reads `%%` as `%`.
    if target.program.contains(['=', '%']) {
        words.extend(["/bin/sh", "-c", r#"exec "$0" "$@""#]);
    }
    words.push(target.program);
    words.extend(target.arguments);

    words.into_iter().map(quoted).collect::<Vec<_>>().join(" ")
}

/// One word of the key `Exec`.
fn quoted(word: &str) -> String {
    let mut text = String::from('"');
    for character in word.chars() {
        match character {
            '"' | '`' | '$' | '\\' => text.push('\\'),
            '%' => text.push('%'),
            _ => {}
        }
        text.push(character);
    }
    text.push('"');
    text
}
