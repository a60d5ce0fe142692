//! As much of a phone's app as it takes to send a photo to one program, and to find it again at a later one.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use base64::prelude::{BASE64_STANDARD, Engine as _};

use crate::released::browser::host_and_path;
use crate::released::read;
use crate::released::stage::Stage;
use crate::world::{PATIENCE, wait_for};

/// The file with the address of the phone's folder, its user and its password, between spaces.
pub(crate) const ACCOUNT: &str = "phone/account";

pub(crate) fn remember(stage: &Stage, account: &str) {
    let file = stage.path(ACCOUNT);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, account).unwrap();
}

/// Sends a request such as `PUT c.bmp`, and returns the status line. `PUT` sends the file of that name, and `GET` must bring it.
/// A third word is used in place of the password.
pub(crate) fn ask(stage: &Stage, request: &str) -> String {
    let account = read(&stage.path(ACCOUNT));
    let account: Vec<&str> = account.split(' ').collect();
    let [address, user, password] = account[..] else { panic!("{account:?} is no account") };

    let mut words = request.split(' ');
    let method = words.next().unwrap();
    let name = words.next().unwrap();
    let password = words.next().unwrap_or(password);

    let (host, folder) = host_and_path(address);
    let login = BASE64_STANDARD.encode(format!("{user}:{password}"));
    let file = fs::read(stage.path(name)).unwrap();
    let body = if method == "PUT" { &file[..] } else { &[] };
    let head = format!(
        "{method} {folder}{name} HTTP/1.1\r\nHost: {host}\r\nAuthorization: Basic {login}\r\nDepth: 0\r\n\
         Content-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );

    // A node opens the port some time after it is ready.
    let mut stream = wait_for("the phone's port", || TcpStream::connect(host).ok());
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.write_all(&[head.as_bytes(), body].concat()).unwrap();
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).unwrap();

    let status = String::from_utf8_lossy(&answer).lines().next().unwrap().to_owned();
    if method == "GET" && status.ends_with("200 OK") {
        assert!(answer.ends_with(&file), "{request} brings other bytes");
    }
    status
}
