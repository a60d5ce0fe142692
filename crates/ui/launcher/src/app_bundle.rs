//! The launcher on macOS: an application's folder with a shell script in it.

use std::path::Path;
use std::{fs, io};

use crate::{MARK, Target, write_file};

/// The file that describes the application, within its folder.
pub(crate) const PLIST: &str = "Contents/Info.plist";

const PLIST_OF_PACKAGES: &str = include_str!("../files/Info.plist");
const SCRIPT_OF_PACKAGES: &str = include_str!("../files/open-gallery");
const COMMAND_OF_PACKAGES: &str = "/usr/local/bin/calotype service open";
const ICON: &[u8] = include_bytes!("../files/calotype.icns");

pub(crate) fn write(folder: &Path, name: &str, target: &Target<'_>) -> io::Result<()> {
    // This comes first, so that the rest can be removed if writing it fails.
    let plist = PLIST_OF_PACKAGES
        .replace("calotype</string>", &format!("{name}</string>"))
        .replace("<plist ", &format!("<!-- {MARK} -->\n<plist "));
    write_file(&folder.join(PLIST), plist.as_bytes())?;
    write_file(&folder.join("Contents/Resources/calotype.icns"), ICON)?;

    let mut words = vec![quoted(target.program)];
    words.extend(target.arguments.iter().copied().map(quoted));
    let script = SCRIPT_OF_PACKAGES.replace(COMMAND_OF_PACKAGES, &words.join(" "));
    let script_path = folder.join("Contents/MacOS/open-gallery");
    write_file(&script_path, script.as_bytes())?;

    // Whoever may run the program may run the script.
    fs::set_permissions(&script_path, fs::metadata(target.program)?.permissions())
}

/// One word for the shell.
fn quoted(word: &str) -> String {
    format!("'{}'", word.replace('\'', r"'\''"))
}
