//! The programs that a worker offers by `--algorithm NAME=COMMAND`, and how one is run for a picture.
//!
//! The command is split into arguments once, at the start. A user's text is put into these afterwards, and no shell reads them. So
//! the text stays within one argument, whatever is in it.

use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

use lab_client::AlgorithmCall;
use messages::Code;
use messages::wording::{ALGORITHM_REFUSES, TEXT_FOR_ALGORITHM};

use super::guard::Guard;
use crate::error::{self, Result, internal};
use crate::needs::TAGS_MAX;

const INPUT: &str = "{input}";
const OUTPUT: &str = "{output}";
const TEXT: &str = "{text}";
const SHELLS: [&str; 7] = ["sh", "bash", "dash", "ash", "ksh", "zsh", "fish"];
/// The exit code by which a program says that the text or the picture is wrong, so that it is not asked again. It is `EX_DATAERR`
/// of sysexits.h.
const REFUSED: i32 = 65;

#[derive(Clone, Debug)]
pub struct Algorithm {
    name: String,
    /// The program and its arguments, with the placeholders.
    words: Vec<String>,
}

/// Released workers took these names, so they must still start with them. Such an algorithm is called as `algorithm:NAME`.
const SHARED_WITH_FILTERS: [&str; 7] =
    ["balance", "enhance", "exposure", "hide", "straighten", "unfade", "unskew"];

impl Algorithm {
    /// Reads `NAME=COMMAND`.
    pub fn parse(option: &str) -> std::result::Result<Algorithm, String> {
        let (name, command) = option
            .split_once('=')
            .filter(|(name, _)| !name.contains(':'))
            .ok_or("write it as NAME=COMMAND")?;
        let name =
            AlgorithmCall::parse(name).map_err(|wrong| format!("{}: {}", wrong.message, wrong.hint))?.name;
        let is_filter = filters::catalog().iter().any(|filter| filter.name == name);
        if name == "algorithm" || (is_filter && !SHARED_WITH_FILTERS.contains(&name.as_str())) {
            return Err(format!("{name} is the name of a filter; choose another one"));
        }
        let mut words = shlex::split(command).ok_or("a quote in the command is not closed")?;
        let has = |placeholder| words.iter().any(|word| word.contains(placeholder));
        match (has(INPUT), has(OUTPUT), has(TEXT)) {
            _ if words.is_empty() => return Err("the command is empty".into()),
            (false, false, false) => words.extend([INPUT, OUTPUT, TEXT].map(str::to_owned)),
            (_, false, _) => {
                return Err(format!("the command must name the file that it writes as {OUTPUT}"));
            }
            _ => {}
        }
        if !is_installed(&words[0]) {
            return Err(format!("there is no program {}", words[0]));
        }
        if shell_script(&words).is_some_and(|script| script.contains(TEXT)) {
            return Err(format!("the shell would run the users' text; write sh -c '… \"$1\" …' sh {TEXT}"));
        }
        Ok(Algorithm { name, words })
    }

    /// Refuses a text that the program would take for an option, or by the `@` for a file to read its argument from.
    fn check_text(&self, text: &str) -> Result<()> {
        let mut before_end_of_options = self.words.iter().take_while(|word| *word != "--");
        let is_option =
            text.starts_with('-') && !text[1..].starts_with(|c: char| c.is_ascii_digit() || c == '.');
        if (is_option || text.starts_with('@')) && before_end_of_options.any(|word| word.starts_with(TEXT)) {
            let why = format!("{TEXT_FOR_ALGORITHM} {} must not begin with {}", self.name, &text[..1]);
            return Err(error::new(Code::Usage, why, ""));
        }
        Ok(())
    }
}

fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    match program.contains('/') {
        true => Path::new(program).is_file(),
        false => std::env::split_paths(&path).any(|folder| folder.join(program).is_file()),
    }
}

/// What follows the `-c` of a shell, if the command has one.
fn shell_script(words: &[String]) -> Option<&String> {
    let is_shell = |word: &String| SHELLS.contains(&word.rsplit('/').next().unwrap_or_default());
    let is_c = |word: &String| word.starts_with('-') && !word.starts_with("--") && word.contains('c');
    words
        .iter()
        .skip_while(|word| !is_shell(word))
        .skip_while(|word| !is_c(word))
        .find(|word| !word.starts_with('-'))
}

/// Puts the values in place of their placeholders. A placeholder within a value stays as it is.
fn fill(mut word: &str, values: &[(&str, &std::ffi::OsStr)]) -> OsString {
    let mut filled = OsString::new();
    while let Some((at, placeholder, value)) =
        values.iter().filter_map(|(name, value)| Some((word.find(name)?, name, value))).min()
    {
        filled.push(&word[..at]);
        filled.push(value);
        word = &word[at + placeholder.len()..];
    }
    filled.push(word);
    filled
}

/// All algorithms of a worker.
pub struct Algorithms {
    all: Vec<Algorithm>,
    time_max: Duration,
}

impl Algorithms {
    pub fn new(all: Vec<Algorithm>, time_max: Duration) -> Result<Algorithms> {
        let is_first =
            |(index, one): (usize, &Algorithm)| all[..index].iter().all(|other| other.name != one.name);
        if all.len() > TAGS_MAX || !all.iter().enumerate().all(is_first) {
            let why = format!("a worker offers at most {TAGS_MAX} algorithms, each with a name of its own");
            return Err(error::new(Code::Usage, why, ""));
        }
        Ok(Algorithms { all, time_max })
    }

    pub fn names(&self) -> Vec<String> {
        self.all.iter().map(|algorithm| algorithm.name.clone()).collect()
    }

    /// Gives a PNG file to an algorithm, and returns the file that it has written. If this is dropped, the program is killed.
    pub async fn run(&self, call: &AlgorithmCall, png: &[u8]) -> Result<Vec<u8>> {
        let name = &call.name;
        let algorithm = self.all.iter().find(|algorithm| algorithm.name == *name);
        let algorithm = algorithm.ok_or_else(|| internal(format!("this worker does not offer {name}")))?;
        algorithm.check_text(&call.text)?;
        let folder = tempfile::Builder::new().prefix("calotype-lab-").tempdir()?;
        let (input, output) = (folder.path().join("input.png"), folder.path().join("output.png"));
        tokio::fs::write(&input, png).await?;
        let values = [(INPUT, input.as_os_str()), (OUTPUT, output.as_os_str()), (TEXT, call.text.as_ref())];
        let arguments = algorithm.words[1..].iter().map(|word| fill(word, &values));

        let cannot_start = |error: std::io::Error| internal(format!("cannot start {name}: {error}"));
        let mut guard = Guard::start(folder.path(), &algorithm.words[0], arguments).map_err(cannot_start)?;
        let Ok(ending) = tokio::time::timeout(self.time_max, guard.wait()).await else {
            let why = format!("{name} was stopped after {}", humantime::format_duration(self.time_max));
            // By this code it is not tried again on this worker.
            return Err(error::new(Code::TooLarge, why, ""));
        };
        let (status, message) = ending.map_err(cannot_start)?;
        let message = message.replace(&format!("{}/", folder.path().display()), "");

        match tokio::fs::metadata(&output).await {
            _ if status.code() == Some(REFUSED) => {
                Err(error::new(Code::Usage, format!("{name} {ALGORITHM_REFUSES}{message}"), ""))
            }
            _ if !status.success() => Err(internal(format!("{name} failed ({status}){message}"))),
            Ok(file) if file.len() > store::BLOB_BYTES_MAX => {
                Err(error::new(Code::TooLarge, format!("{name} wrote a file of {} bytes", file.len()), ""))
            }
            Ok(file) if file.is_file() => Ok(tokio::fs::read(&output).await?),
            _ => Err(error::new(Code::Damaged, format!("{name} wrote no picture{message}"), "")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_that_cannot_work_or_would_run_the_text_is_refused() {
        for (option, said) in [
            ("cp", "NAME=COMMAND"),
            ("blur=cp", "name of a filter"),
            ("my algorithm=cp", "no name"),
            ("a=", "empty"),
            ("a=cp 'open", "quote"),
            ("a=cp {input} b.png", "{output}"),
            ("a=no-such-program", "no program"),
            ("a={text} {output}", "no program"),
            ("a=sh -c 'echo {text} > {output}'", "shell"),
            ("a=/usr/bin/env A=b /bin/sh -ec {text} {output}", "shell"),
        ] {
            assert!(Algorithm::parse(option).unwrap_err().contains(said), "{option}");
        }
        assert!(Algorithm::parse("enhance=sh {input} {output}").is_ok());
        assert!(Algorithm::parse(r#"a=sh -c 'echo "$1" > {output}' sh {text}"#).is_ok());
    }

    #[test]
    fn a_text_never_becomes_an_option() {
        let takes =
            |command: &str, text| Algorithm::parse(&format!("a={command}")).unwrap().check_text(text).is_ok();
        for text in ["-write", "--help", "-", "@list"] {
            assert!(
                !takes("/bin/cp", text)
                    && takes("/bin/cp {output} -- {text}", text)
                    && takes("/bin/cp --to={text} {output}", text)
            );
        }
        assert!(takes("/bin/cp", "-30") && takes("/bin/cp", "") && takes("/bin/cp", "ünï -x"));
    }
}
