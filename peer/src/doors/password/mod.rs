//! Completes a command that needs a password: reads the password from the terminal, a file or standard input, and makes the request
//! for the node (the running peer). A password is never taken from a flag or an environment variable, where other programs could
//! see it.
//!
//! [`complete_task`] first gets whatever else the command needs from the person: recovery words, the old password, a confirmation, or a name. Then it
//! reads the password, and normalises it if it is a new one. [`tty`] asks the questions at the terminal.

mod recovery_words;
mod tty;

use std::fs::File;
use std::io::{BufRead as _, Read as _, Write as _};
use std::path::Path;

use std::sync::atomic::{AtomicBool, Ordering};

use encoding_rs::{Encoding, UTF_8};
use unicode_normalization::UnicodeNormalization as _;

pub(super) use self::recovery_words::read_recovery_words;
use self::tty::{Echo, ask_line, print_line};
use super::encoding;
use cli::api::{
    Begin, ChangeLink, ChangePassword, Code, Failure, Login, Recover, Register, Result, RootKeySource, Secret,
};
use cli::ui::Ui;
use cli::{DoorTask, OwnerProof, PasswordCommand, PasswordSource};

/// Longest password, and longest text with recovery words, in bytes.
const BYTES_MAX: u64 = 1024;
/// So much of a password's file is read, in bytes.
const FILE_BYTES_MAX: u64 = 64 << 10;
const BYTE_ORDER_MARK: char = '\u{feff}';

/// Why there is no password.
pub(crate) enum NoPassword {
    Failure(Failure),
    /// The person pressed Ctrl-C or Ctrl-D.
    Cancelled,
}

impl From<Failure> for NoPassword {
    fn from(failure: Failure) -> Self {
        NoPassword::Failure(failure)
    }
}

/// Completes a command that needs a password: reads the password, and whatever else only a person or a file can tell. Other
/// commands stay as they are. It blocks while the person types.
pub(crate) fn complete_task(task: DoorTask) -> Result<DoorTask, NoPassword> {
    complete_task_from(task, &mut read_stdin)
}

/// Prints a paragraph on the terminal, without breaking its words or the commands that it offers.
fn print_folded(text: &str) {
    let paragraph = format!("{}\n", cli::ui::clean(text));

    for line in cli::ui::fold_for_terminal(&paragraph, &std::io::stderr()).lines() {
        print_line(line);
    }
}

/// The name to check with the central server, before a person is asked for the password of an account that `home` lacks.
pub(crate) fn new_name_of(task: &DoorTask, home: &Path) -> Option<String> {
    let DoorTask::NeedsPassword { command, from: PasswordSource::Terminal } = task else { return None };
    let (PasswordCommand::Register(user) | PasswordCommand::Login(user)) = command else { return None };

    cli::new_user_name(user).ok().filter(|_| !node::has_account(home))
}

/// As [`complete_task`], for a command that a person may have typed. If it is a login and `home` has no account, they are first
/// offered a new one. `name_check` is the central server's answer about the name of [`new_name_of`], if there is such a name.
pub(crate) fn complete_typed_task(
    mut task: DoorTask,
    home: &Path,
    name_check: Result<()>,
    ui: &Ui,
) -> Result<DoorTask, NoPassword> {
    let name = new_name_of(&task, home);
    let (Some(name), DoorTask::NeedsPassword { command, .. }) = (name, &mut task) else {
        return complete_task(task);
    };
    let is_login = matches!(command, PasswordCommand::Login(_));

    match name_check {
        // The login may still work, if the central server keeps the account's key.
        Err(failure) if failure.code == Code::Exists && is_login => {
            print_folded(&format!("{}, but not in this home.", failure.message));
            let ways = Login::account_is_elsewhere(&name).hint;
            print_folded(&format!("If it is yours, press Ctrl-C and {}.", ui.spell_offers(&ways)));
            print_folded("The password alone is enough only if you have turned on escrow.");
        }
        Err(failure) if matches!(failure.code, Code::Exists | Code::Unreachable) => {
            return Err(failure.into());
        }
        // Any other failure is left to the command itself.
        _ if is_login => {
            let name = cli::ui::clean(&name).to_string();
            let text = format!(
                "There is no account in {} yet. Say yes only if you are new to calotype.",
                home.display()
            );
            if !ask_yes(&text, &format!("Make a new account {name}? [y/N] ")).ok_or(NoPassword::Cancelled)? {
                return Err(Login::account_is_elsewhere(&name).into());
            }
            *command = PasswordCommand::Register(name);
        }
        _ => {}
    }

    complete_task(task)
}

/// As [`complete_task`], in a script. `answers` are the lines that follow the command, and take the place of standard input.
pub(crate) fn complete_task_with_answers(task: DoorTask, answers: &[Secret]) -> Result<DoorTask, NoPassword> {
    let mut answers = answers.iter();
    complete_task_from(task, &mut || {
        let answer = answers.next().map_or("", |answer| &answer.0);
        first_line(answer.as_bytes(), UTF_8, "the rest of the script")
    })
}

/// Reads the next password from standard input.
type ReadInput<'a> = &'a mut dyn FnMut() -> Result<Secret>;

/// Where the password comes from that a task still needs.
pub(super) fn source_of(task: &DoorTask) -> Option<&PasswordSource> {
    match task {
        DoorTask::NeedsPassword { from, .. } => Some(from),
        _ => None,
    }
}

fn complete_task_from(task: DoorTask, read_input: ReadInput<'_>) -> Result<DoorTask, NoPassword> {
    let DoorTask::NeedsPassword { mut command, from } = task else { return Ok(task) };
    // Ask for the password last, so that nobody types it before learning that something else is wrong.
    let mut words = Secret(String::new());
    let mut old_password = None;
    let mut was_asked_for_name = false;
    match &mut command {
        PasswordCommand::Recover { words: source, .. }
        | PasswordCommand::ChangePassword(OwnerProof::Words(source)) => words = read_recovery_words(source)?,
        PasswordCommand::ChangePassword(OwnerProof::Password(source)) => {
            let is_new = false;
            old_password = Some(read_password(source, "Your old password: ", is_new, read_input)?);
        }
        PasswordCommand::Join { user, .. } if user.is_none() => {
            *user = Some(ask_name()?);
            was_asked_for_name = true;
        }
        _ => {}
    }
    let password = read_password(&from, &question_for(&command), command.sets_new_password(), read_input);
    let password = match (password, &command, &from) {
        (
            Err(NoPassword::Failure(failure)),
            PasswordCommand::ChangePassword(OwnerProof::Password(PasswordSource::Stdin)),
            PasswordSource::Stdin,
        ) => {
            let message = format!("after the old password: {}", failure.message);
            Err(Failure::new(failure.code, message, "its second line must be the new password").into())
        }
        (password, ..) => password,
    }?;
    Ok(DoorTask::Ask(match command {
        PasswordCommand::Register(user) => Register { user, password }.into(),
        PasswordCommand::Login(user) => Login { user, password }.into(),
        PasswordCommand::Recover { user, vault, fingerprint, .. } => {
            Recover { user, words, password, anew: false, vault, fingerprint, host: None }.into()
        }
        PasswordCommand::Join { code, host, user, timeout_ms } => {
            let account = Register { user: user.unwrap_or_default(), password };
            let begin = Begin { code, host, account, timeout_ms }.into();
            return Ok(DoorTask::Join { begin, was_asked_for_name });
        }
        PasswordCommand::ChangePassword(_) => {
            let root_key_from = old_password.map_or(RootKeySource::Words(words), RootKeySource::Password);
            ChangePassword { root_key_from, new_password: password }.into()
        }
        PasswordCommand::OfAccount(mut request) | PasswordCommand::OfLink(mut request) => {
            request.set_password(password);
            request
        }
    }))
}

/// Reads a password. A new one is normalised, and gets a remark if it is short. `question` is for the terminal.
fn read_password(
    from: &PasswordSource,
    question: &str,
    is_new: bool,
    read_input: ReadInput<'_>,
) -> Result<Secret, NoPassword> {
    let password = match from {
        PasswordSource::File(path) => read_password_file(path)?,
        PasswordSource::Stdin => read_input()?,
        PasswordSource::Terminal => ask_password(question, is_new)?,
    };
    if !is_new {
        return Ok(password);
    }

    let password = normalize(password, from)?;
    if let Some(remark) = password.remark() {
        let _ = writeln!(platform::surroundings::stderr().lock(), "warning: {remark}");
    }
    Ok(password)
}

/// Reads the password of this machine's account. On a terminal it first shows `why` that is needed.
pub(super) fn read_own_password(from: &PasswordSource, why: &str) -> Result<Secret, NoPassword> {
    if *from == PasswordSource::Terminal {
        print_line(why);
    }

    let is_new = false;
    read_password(from, "Your password: ", is_new, &mut read_stdin)
}

fn ask_name() -> Result<String, NoPassword> {
    loop {
        let name = ask_line("Your name here, as others will see it: ", Echo::On)?;
        match cli::new_user_name(name.0.trim()) {
            Ok(name) => return Ok(name),
            Err(failure) => print_line(&format!("{}; {}", failure.message, failure.hint)),
        }
    }
}

/// Asks for another name, and says why the last one was refused. Returns `None` if the person gives up.
pub(crate) fn ask_other_name(why: &str) -> Option<String> {
    print_line(why);
    ask_name().ok()
}

/// Whether a question stands on the terminal, of which a process has only one.
static IS_QUESTION_OPEN: AtomicBool = AtomicBool::new(false);

pub(super) fn is_question_open() -> bool {
    IS_QUESTION_OPEN.load(Ordering::Relaxed)
}

/// Shows a text on the terminal, and returns the answer to a question in lower case. `None` after Ctrl-C or Ctrl-D.
fn ask_after(text: &str, question: &str) -> Option<String> {
    IS_QUESTION_OPEN.store(true, Ordering::Relaxed);
    text.lines().for_each(print_line);
    let answer = ask_line(question, Echo::On);
    IS_QUESTION_OPEN.store(false, Ordering::Relaxed);

    Some(answer.ok()?.0.trim().to_lowercase())
}

/// Shows a text on the terminal, and asks a question that is answered with yes. Anything else is a no.
pub(crate) fn is_confirmed(text: &str, question: &str) -> bool {
    ask_yes(text, question) == Some(true)
}

/// As [`is_confirmed`]. `None` after Ctrl-C or Ctrl-D.
fn ask_yes(text: &str, question: &str) -> Option<bool> {
    ask_after(text, question).map(|answer| ["yes", "y"].contains(&&*answer))
}

/// As [`is_confirmed`], for something harmless: Enter alone is a yes. `None` after Ctrl-C or Ctrl-D.
pub(super) fn offer(text: &str, question: &str) -> Option<bool> {
    ask_after(text, question).map(|answer| ["yes", "y", ""].contains(&&*answer))
}

/// Normalises a new password to what a person types on any machine: in Unicode's form NFC, and without the byte-order mark that
/// some editors put in front of a file. The password of an existing account is sent as it is: the node tries all its
/// spellings, because older accounts may have one that was not normalised.
fn normalize(password: Secret, source: &PasswordSource) -> Result<Secret> {
    // UTF-16 without a byte-order mark looks like UTF-8 with a NUL beside each letter.
    if password.0.contains('\0') {
        let source_name = match source {
            PasswordSource::File(path) => path.display().to_string(),
            PasswordSource::Stdin | PasswordSource::Terminal => "standard input".to_owned(),
        };
        return Err(encoding::not_utf_8(Code::Auth, &source_name));
    }
    Ok(Secret(password.0.trim_start_matches(BYTE_ORDER_MARK).nfc().collect()))
}

/// Takes only one line, as a second password may follow.
fn read_stdin() -> Result<Secret> {
    let name = "standard input";

    // Two bytes more, for the end of the line.
    let mut input = std::io::stdin().lock().take(BYTES_MAX + 2);
    let mut line = Vec::new();
    input
        .read_until(b'\n', &mut line)
        .map_err(|e| no_password(format!("cannot read the password from {name}: {e}")))?;

    first_line(&line, UTF_8, name)
}

fn read_password_file(path: &Path) -> Result<Secret> {
    let name = path.display().to_string();
    let mut bytes = Vec::new();
    File::open(path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut bytes)).map_err(|e| {
        let code = if e.kind() == std::io::ErrorKind::NotFound { Code::NotFound } else { Code::Auth };
        let message = format!("cannot read the password file {name}: {e}");
        Failure::new(code, message, "name a file whose first line is the password")
    })?;

    let encoding = Encoding::for_bom(&bytes).map_or(UTF_8, |(encoding, _)| encoding);
    first_line(&bytes, encoding, &name)
}

/// The first line of a text, which must be a password. `name` is that of the file, for error messages.
fn first_line(bytes: &[u8], encoding: &'static Encoding, name: &str) -> Result<Secret> {
    // The mark stays, because it is part of the password of some accounts: see `normalize`.
    let (text, has_errors) = encoding.decode_without_bom_handling(bytes);
    let line = text.lines().next().unwrap_or_default().trim_end_matches('\r');

    if has_errors && line.contains(char::REPLACEMENT_CHARACTER) {
        return Err(no_password(format!("the first line of {name} is not UTF-8")));
    }
    if line.trim_start_matches(BYTE_ORDER_MARK).is_empty() {
        return Err(no_password(format!("there is no password in {name}")));
    }
    if line.len() as u64 > BYTES_MAX {
        return Err(no_password(format!("the first line of {name} is longer than {BYTES_MAX} bytes")));
    }
    Ok(Secret(line.to_owned()))
}

fn no_password(why: String) -> Failure {
    Failure::new(Code::Auth, why, "its first line must be the password")
}

fn question_for(command: &PasswordCommand) -> String {
    let label = if matches!(command, PasswordCommand::Recover { .. }) { "New password" } else { "Password" };
    match command.user() {
        Some(user) => format!("{label} of {}: ", cli::ui::clean(user)),
        None if matches!(command, PasswordCommand::OfLink(request) if request.is::<ChangeLink>()) => {
            "The link's new password: ".to_owned()
        }
        None if matches!(command, PasswordCommand::OfLink(_)) => "A password for the link: ".to_owned(),
        None if command.sets_new_password() => "Your new password: ".to_owned(),
        None => "Your password: ".to_owned(),
    }
}

/// Asks for a password until there is one. A new one is asked for twice, until both are the same.
fn ask_password(question: &str, is_new: bool) -> Result<Secret, NoPassword> {
    loop {
        let password = ask_line(question, Echo::Off)?;
        if password.0.is_empty() {
            print_line("the password is empty: type one; nothing shows while you do");
        } else if is_new && ask_line("The same again: ", Echo::Off)? != password {
            print_line("the two passwords differ: type them once more");
        } else {
            return Ok(password);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_line_counts() {
        let check = |text: &[u8], expect: Result<&str, &str>| match (first_line(text, UTF_8, "pw"), expect) {
            (Ok(secret), Ok(password)) => assert_eq!(secret.0, password),
            (Err(failure), Err(message)) => {
                assert_eq!((failure.code, failure.message.as_str()), (Code::Auth, message))
            }
            (got, _) => panic!("{got:?} for {text:?}"),
        };
        check(b"secret\n", Ok("secret"));
        check(b"secret\r\nmore", Ok("secret"));
        check(b" with spaces \n", Ok(" with spaces "));
        check(b"no end", Ok("no end"));
        check(b"\xef\xbb\xbf\n", Err("there is no password in pw"));
        check(b"secret\ncaf\xe9", Ok("secret"));
        check(b"\xff\xfes\0\n", Err("the first line of pw is not UTF-8"));
        check(b"", Err("there is no password in pw"));
        check(b"\nsecond", Err("there is no password in pw"));
        check(b"\xff\n", Err("the first line of pw is not UTF-8"));
        check(&[b'x'; 2000], Err("the first line of pw is longer than 1024 bytes"));
    }

    #[test]
    fn a_new_password_can_be_typed_too() {
        let from = PasswordSource::File("pw".into());
        let typed = |text: &str| normalize(Secret(text.to_owned()), &from);
        assert_eq!(typed("\u{feff}secret").unwrap().0, "secret");
        assert_eq!(typed("secret").unwrap().0, "secret");
        assert_eq!(typed("cafe\u{301}").unwrap().0, "caf\u{e9}");
        // UTF-16 without a byte-order mark looks like UTF-8 with a NUL after each letter.
        let failure = typed("s\0e\0").unwrap_err();
        assert_eq!(failure.message, "pw is not UTF-8");
        assert_eq!(failure.hint, "save it as UTF-8");
    }

    #[test]
    fn a_missing_file_is_named() {
        let failure = read_password_file(Path::new("/no/such/pw")).unwrap_err();
        assert_eq!(failure.code, Code::NotFound);
        assert!(failure.message.starts_with("cannot read the password file /no/such/pw"));
    }
}
