//! As much of a browser as it takes to be paired by one program and to come back to a later one.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;

use crate::released::stage::Stage;
use crate::world::PATIENCE;

const COOKIE: &str = "browser/cookie";

/// Follows a link that pairs. Returns the status line.
pub(crate) fn open(stage: &Stage, link: &str) -> String {
    let (host, path) = host_and_path(link);
    let mut head = get(host, path, "");
    let cookie = head.iter().find_map(|line| line.strip_prefix("set-cookie: ")).unwrap();
    fs::create_dir_all(stage.path(COOKIE).parent().unwrap()).unwrap();
    fs::write(stage.path(COOKIE), cookie).unwrap();
    head.remove(0)
}

/// Asks the server of a link for the albums, with the cookie in place of the link's secret. Returns the status line.
pub(crate) fn revisit(stage: &Stage, link: &str) -> String {
    let cookie = fs::read_to_string(stage.path(COOKIE)).unwrap();
    let mut parts = cookie.split("; ");
    let header = format!("Cookie: {}\r\n", parts.next().unwrap());
    let page = parts.find_map(|part| part.strip_prefix("Path=")).unwrap();
    get(host_and_path(link).0, &format!("{page}api/home"), &header).remove(0)
}

pub(crate) fn host_and_path(link: &str) -> (&str, &str) {
    let rest = link.strip_prefix("http://").unwrap();
    rest.split_at(rest.find('/').unwrap())
}

/// The lines of the answer's head.
fn get(host: &str, path: &str, headers: &str) -> Vec<String> {
    let mut stream = TcpStream::connect(host).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    write!(stream, "GET {path} HTTP/1.1\r\nHost: {host}\r\n{headers}Connection: close\r\n\r\n").unwrap();
    BufReader::new(stream).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect()
}
