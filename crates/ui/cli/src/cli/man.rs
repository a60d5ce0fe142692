//! `man`: writes the manual pages, made from the same definitions as the help.
//!
//! Effects of `man`: none.

use std::path::PathBuf;

use clap::Args;
use clap_mangen::Man as PageRenderer;
use serde::{Deserialize, Serialize};
use terminal::{Paint, clean, human};

use commands_core::command::Show;
use commands_core::printing::page::Page;

/// Print the manual pages, or write them into a folder
///
/// There is one page for calotype, and one for each command. If you write them to ~/.local/share/man/man1, man finds them
/// without further setup, as in man calotype or man calotype-add-image.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype man ~/.local/share/man/man1
  calotype man | man --local-file -")]
pub struct Man {
    /// Folder for the pages; it is created if it does not exist
    #[arg(value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManPage {
    /// The page's file, as in `calotype-add-image.1`.
    pub name: String,
    pub text: String,
}

/// The answer without a folder.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ManPages {
    pub pages: Vec<ManPage>,
}

impl Show for ManPages {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        self.pages.iter().map(|page| page.text.as_str()).collect::<String>().into()
    }
}

/// The answer with a folder. All files are in it, and there is at least the program's own page.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WrittenPages {
    pub written: Vec<String>,
}

impl Show for WrittenPages {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let folder = self.written.first().and_then(|file| std::path::Path::new(file).parent());
        let folder = folder.map(|folder| folder.to_string_lossy()).unwrap_or_default();
        let pages = human::count(self.written.len() as u64, "page", "pages");

        format!("wrote {pages} into {}\n", clean(&folder)).into()
    }
}

/// All pages, calotype(1) first.
pub fn pages() -> Vec<ManPage> {
    let mut pages = Vec::new();
    add_pages(
        crate::cli::parse::parser_for(crate::cli::names::Spelling::Shell).clone(),
        "calotype".to_owned(),
        &mut pages,
    );
    pages
}

/// Adds the page of a command, and those of its subcommands.
fn add_pages(command: clap::Command, name: String, pages: &mut Vec<ManPage>) {
    let subcommands: Vec<clap::Command> = command.get_subcommands().cloned().collect();
    // Writing to memory cannot fail.
    let text = render_page(command, &name).unwrap_or_default();
    pages.push(ManPage { name: format!("{name}.1"), text: String::from_utf8_lossy(&text).into_owned() });
    for command in subcommands {
        let name = format!("{name}-{}", command.get_name());
        add_pages(command, name, pages);
    }
}

fn render_page(command: clap::Command, name: &str) -> std::io::Result<Vec<u8>> {
    // A command has its examples after the help, the program before it.
    let examples = command.get_after_help().or(command.get_before_help());
    let examples = examples.map(ToString::to_string).unwrap_or_default();
    let has_subcommands = command.has_subcommands();
    let page = PageRenderer::new(command.name(name.to_owned()).display_name(name.to_owned()))
        .section("1")
        .manual("calotype");
    let mut text = Vec::new();
    page.render_title(&mut text)?;
    page.render_name_section(&mut text)?;
    page.render_synopsis_section(&mut text)?;
    page.render_description_section(&mut text)?;
    text.extend(examples_section(&examples).into_bytes());
    page.render_options_section(&mut text)?;
    if has_subcommands {
        page.render_subcommands_section(&mut text)?;
    }
    if name == "calotype" {
        page.render_version_section(&mut text)?;
    }
    Ok(text)
}

/// The examples, in which each line stays a line.
fn examples_section(examples: &str) -> String {
    let Some((_heading, lines)) = examples.split_once('\n') else { return String::new() };
    let mut out = ".SH EXAMPLES\n.nf\n".to_owned();
    for line in lines.lines() {
        let line = line.strip_prefix("  ").unwrap_or(line);
        out.push_str(&format!("\\&{}\n", line.replace('\\', "\\e").replace('-', "\\-")));
    }
    out + ".fi\n"
}
