//! Lists the files in `assets/`, so that the program contains the whole page and nobody keeps a list by hand.

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=assets");
    let mut names = Vec::new();
    list_files("", &mut names)?;
    names.sort();
    let entry = |name: &String| {
        format!(
            "({name:?}, include_bytes!(concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/assets/\", {name:?}))),\n"
        )
    };
    let entries: String = names.iter().map(entry).collect();
    let folder = env::var_os("OUT_DIR").ok_or(io::ErrorKind::NotFound)?;
    fs::write(Path::new(&folder).join("page_files.rs"), format!("&[\n{entries}]\n"))
}

/// `folder` is empty or ends with a slash. Hidden files, such as an editor's, are left out.
fn list_files(folder: &str, names: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(Path::new("assets").join(folder))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        match entry.file_type()?.is_dir() {
            _ if name.starts_with('.') => {}
            true => list_files(&format!("{folder}{name}/"), names)?,
            false => names.push(format!("{folder}{name}")),
        }
    }
    Ok(())
}
