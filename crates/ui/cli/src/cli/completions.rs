//! `completions`: what a shell needs to complete commands and flags, made from the same definitions as the help.
//!
//! Effects of `completions`: none.

use clap::Args;
use clap_complete::Shell;
use serde::{Deserialize, Serialize};
use terminal::Paint;

use commands_core::command::Show;
use commands_core::printing::page::Page;

/// Print the completion script of a shell
///
/// For bash, save the script as ~/.local/share/bash-completion/completions/calotype. For fish, save it as
/// ~/.config/fish/completions/calotype.fish. For zsh, save it as _calotype in a folder of your fpath. For elvish and
/// PowerShell, load it from the shell's startup file.
///
/// The script completes commands, flags and file names. The names of images and albums are completed at calotype's own
/// prompt.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype completions bash > ~/.local/share/bash-completion/completions/calotype
  calotype completions fish > ~/.config/fish/completions/calotype.fish")]
pub struct Completions {
    /// Shell for which to print the script
    #[arg(value_name = "SHELL")]
    pub shell: Shell,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CompletionScript {
    pub shell: String,
    pub script: String,
}

impl Show for CompletionScript {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        self.script.clone().into()
    }
}

pub fn script(shell: Shell) -> String {
    let mut text = Vec::new();
    let mut parser = crate::cli::aliases::with_aliases(
        crate::cli::parse::parser_for(crate::cli::names::Spelling::Shell).clone(),
    );
    clap_complete::generate(shell, &mut parser, "calotype", &mut text);
    String::from_utf8_lossy(&text).into_owned()
}
