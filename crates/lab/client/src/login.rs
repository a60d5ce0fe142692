//! Logs in to the job service (`calotype-lab`) with a name and a password from a file. For a user who names no file, it
//! makes up an account and keeps that in `~/.config/calotype-lab/login`.

use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use messages::{Code, Failure, Secret};
use rand::RngCore as _;

use crate::{Client, Result, read_text_file};

/// How many random bytes go into a made-up login.
const RANDOM_BYTES: usize = 20;
/// How many of their hexadecimal digits make its name unique. The others are its password.
const SUFFIX_DIGITS: usize = 6;

/// Logs in with the NAME:PASSWORD in `file`. Without a file it uses an account that was made up for this user of the
/// machine; a service on the same machine creates that account at its first login.
pub async fn sign_in(url: &str, file: Option<&Path>) -> Result<Client> {
    let client = Client::new(url)?;
    let path = match file {
        Some(file) => file.to_owned(),
        None => own_login_file()?,
    };
    let unreadable = |why: String| {
        let hint = "write NAME:PASSWORD into its first line; `calotype-lab user add NAME` makes an account";
        Failure::new(Code::Usage, format!("{}: {why}", path.display()), hint)
    };
    let text = read_text_file(&path).map_err(|error| unreadable(error.to_string()))?;
    let line = text.lines().next().unwrap_or_default().trim();
    let (name, password) = line.split_once(':').ok_or_else(|| unreadable("no NAME:PASSWORD in it".into()))?;

    let address = client.address().to_owned();
    client.login(name, &Secret(password.to_owned())).await.map_err(|failure| match failure.code {
        Code::Auth => refused_login(&address, &path, name, password),
        // The service itself has answered, but the address has a path that it does not know.
        Code::NotFound => Failure::new(
            Code::NotFound,
            format!("there is no job service at {url}"),
            "check the path in the address; a service has one only behind a proxy",
        ),
        _ => failure,
    })
}

/// The service says only "wrong name or password", but the user has typed neither. This says where both come from.
fn refused_login(address: &str, file: &Path, name: &str, password: &str) -> Failure {
    let message = match is_made_up(name, password) {
        true => format!("the job service at {address} needs a login, and you have not stored one"),
        false => format!("the job service at {address} says: wrong name or password for {name:?}"),
    };
    let hint = format!(
        "write NAME:PASSWORD into the first line of {}; to create an account, run `calotype-lab user add NAME` on the service's computer",
        file.display()
    );
    Failure::new(Code::Auth, message, hint)
}

/// Whether a login has the form of those that [`own_login_file`] writes.
fn is_made_up(name: &str, password: &str) -> bool {
    let is_hex = |text: &str, digits: usize| {
        text.len() == digits && text.chars().all(|digit| digit.is_ascii_hexdigit())
    };
    let suffix = name.rsplit('-').next().unwrap_or_default();
    is_hex(suffix, SUFFIX_DIGITS) && is_hex(password, 2 * RANDOM_BYTES - SUFFIX_DIGITS)
}

/// The path of the login file for the made-up account. Writes the file if it does not exist.
fn own_login_file() -> Result<PathBuf> {
    let folder = config_folder()?.join("calotype-lab");
    let file = folder.join("login");
    if file.exists() {
        return Ok(file);
    }
    let mut random = [0; RANDOM_BYTES];
    rand::rngs::OsRng.fill_bytes(&mut random);
    let digits = HEXLOWER.encode(&random);
    let (unique_suffix, password) = digits.split_at(SUFFIX_DIGITS);
    let user = std::env::var("USER").unwrap_or_default();
    let user_letters: String = user.chars().filter(char::is_ascii_alphanumeric).take(32).collect();
    let line = format!("{user_letters}-{unique_suffix}:{password}");

    let unfinished = folder.join(format!("login-{unique_suffix}"));
    let written = std::fs::create_dir_all(&folder).and_then(|()| write_whole(&line, &unfinished, &file));
    // It is there still if the login was linked, and if writing it failed.
    let _ = platform::scratch::remove_file(&unfinished);
    match written {
        // If the file exists by now, another process has just written it.
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(Failure::new(
            Code::Denied,
            format!("cannot write {}: {error}", file.display()),
            "name a login file",
        )),
        _ => Ok(file),
    }
}

fn config_folder() -> Result<PathBuf> {
    platform::dirs::UserFolders::OWN
        .config()
        .ok_or_else(|| Failure::new(Code::Usage, "there is no HOME to keep a login in", "name a login file"))
}

/// Writes a line to `unfinished`, and then gives that the name `file`. So `file` appears only when it is complete; an empty one
/// would make every later login fail.
fn write_whole(line: &str, unfinished: &Path, file: &Path) -> std::io::Result<()> {
    let mut output = platform::private::file().create_new(true).open(unfinished)?;
    writeln!(output, "{line}")?;
    platform::disk::sync(&output)?;
    // A link does not replace the login that another process has just written, as a rename would. The rename is for file
    // systems that have no links.
    match std::fs::hard_link(unfinished, file) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => std::fs::rename(unfinished, file),
        linked => linked,
    }
}
