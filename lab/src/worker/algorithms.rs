//! The programs that a worker offers by `--algorithm NAME=COMMAND`, and how one is run for a picture.

use lab_client::AlgorithmCall;
use lab_client::TEXT_FOR_ALGORITHM;
use messages::Code;

use super::program::{INPUT, OUTPUT, Program, temporary_folder};
use crate::error::{self, Result, internal};
use crate::needs::TAGS_MAX;
use crate::time_limit::TimeLimit;

const TEXT: &str = "{text}";
const SHELLS: [&str; 7] = ["sh", "bash", "dash", "ash", "ksh", "zsh", "fish"];

#[derive(Clone, Debug)]
pub(crate) struct Algorithm {
    program: Program,
}

/// Released workers took these names, so they must still start with them. Such an algorithm is called as `algorithm:NAME`.
const SHARED_WITH_FILTERS: [&str; 10] = [
    "balance", "curve", "enhance", "exposure", "hide", "lightness", "look", "straighten", "unfade", "unskew",
];

impl Algorithm {
    /// Reads `NAME=COMMAND`.
    pub(crate) fn parse(option: &str) -> std::result::Result<Algorithm, String> {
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

        let program = Program::parse(name, command, &[INPUT, OUTPUT, TEXT])?;
        if shell_script(program.words()).is_some_and(|script| script.contains(TEXT)) {
            return Err(format!("the shell would run the users' text; write sh -c '… \"$1\" …' sh {TEXT}"));
        }
        Ok(Algorithm { program })
    }

    fn name(&self) -> &str {
        &self.program.name
    }

    /// Refuses a text that the program would take for an option, or by the `@` for a file to read its argument from.
    fn check_text(&self, text: &str) -> Result<()> {
        let mut before_end_of_options = self.program.words().iter().take_while(|word| *word != "--");
        let is_option =
            text.starts_with('-') && !text[1..].starts_with(|c: char| c.is_ascii_digit() || c == '.');
        if (is_option || text.starts_with('@')) && before_end_of_options.any(|word| word.starts_with(TEXT)) {
            let why = format!("{TEXT_FOR_ALGORITHM} {} must not begin with {}", self.name(), &text[..1]);
            return Err(error::new(Code::Usage, why, ""));
        }
        Ok(())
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

/// All algorithms of a worker.
pub(crate) struct Algorithms {
    all: Vec<Algorithm>,
}

impl Algorithms {
    pub(crate) fn new(all: Vec<Algorithm>) -> Result<Algorithms> {
        let is_first =
            |(index, one): (usize, &Algorithm)| all[..index].iter().all(|other| other.name() != one.name());
        if all.len() > TAGS_MAX || !all.iter().enumerate().all(is_first) {
            let why = format!("a worker offers at most {TAGS_MAX} algorithms, each with a name of its own");
            return Err(error::new(Code::Usage, why, ""));
        }
        Ok(Algorithms { all })
    }

    pub(crate) fn names(&self) -> Vec<String> {
        self.all.iter().map(|algorithm| algorithm.name().to_owned()).collect()
    }

    /// Gives a PNG file to an algorithm, and returns the file that it has written. If this is dropped, the program is killed.
    pub(crate) async fn run(
        &self,
        call: &AlgorithmCall,
        png: &[u8],
        time_limit: TimeLimit,
    ) -> Result<Vec<u8>> {
        let name = &call.name;
        let algorithm = self.all.iter().find(|algorithm| algorithm.name() == name);
        let algorithm = algorithm.ok_or_else(|| internal(format!("this worker does not offer {name}")))?;
        algorithm.check_text(&call.text)?;

        let folder = temporary_folder()?;
        let (input, output) = (folder.path().join("input.png"), folder.path().join("output.png"));
        tokio::fs::write(&input, png).await?;

        let values = [(INPUT, input.as_os_str()), (OUTPUT, output.as_os_str()), (TEXT, call.text.as_ref())];
        let finished = algorithm.program.run(folder.path(), &values, time_limit).await?;

        match tokio::fs::metadata(&output).await {
            Ok(file) if file.len() > store::BLOB_BYTES_MAX => {
                Err(error::new(Code::TooLarge, format!("{name} wrote a file of {} bytes", file.len()), ""))
            }
            Ok(file) if file.is_file() => Ok(tokio::fs::read(&output).await?),
            _ => Err(error::new(Code::Damaged, format!("{name} wrote no picture{}", finished.message), "")),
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
