//! `man` and `completions`: prints or writes the manual pages and the shells' completions. Both are made from the definition of
//! the commands.

use std::path::Path;

use super::{Invocation, exit_code_of_output};
use cli::api::{Code, Failure, Reply, Result};
use cli::completions;
use cli::completions::{CompletionScript, Completions};
use cli::man;
use cli::man::{Man, ManPages, WrittenPages};
use platform::disk::{Destination, IfExists};

pub(crate) fn man(invocation: &Invocation, flags: &Man) -> Result<u8> {
    let pages = man::pages();
    let answer = match &flags.dir {
        None => Reply::new(ManPages { pages }),
        Some(dir) => {
            let dir = invocation.absolute(dir);
            Reply::new(WrittenPages { written: write_pages(&dir, &pages)? })
        }
    };
    Ok(exit_code_of_output(invocation.ui().print_reply(&answer)))
}

pub(crate) fn completions(invocation: &Invocation, flags: &Completions) -> Result<u8> {
    let (shell, script) = (flags.shell.to_string(), completions::script(flags.shell));
    Ok(exit_code_of_output(invocation.ui().print_reply(&Reply::new(CompletionScript { shell, script }))))
}

/// Writes each page to a file of its own. Returns the paths of the files.
fn write_pages(dir: &Path, pages: &[man::ManPage]) -> Result<Vec<String>> {
    let failure = |path: &Path, e: std::io::Error| {
        let why = match e.kind() {
            std::io::ErrorKind::AlreadyExists => format!("{} is a file, not a folder", path.display()),
            _ => format!("cannot write {}: {e}", path.display()),
        };
        Failure::new(Code::Denied, why, "name a folder that you may write to")
    };
    std::fs::create_dir_all(dir).map_err(|e| failure(dir, e))?;
    let mut paths = Vec::new();
    for page in pages {
        let path = dir.join(&page.name);
        // It takes the place of an earlier version's page.
        let destination = Destination { path: path.clone(), if_exists: IfExists::Replace };
        destination.write(page.text.as_bytes()).map_err(|e| failure(&path, e))?;
        paths.push(path.display().to_string());
    }
    Ok(paths)
}
