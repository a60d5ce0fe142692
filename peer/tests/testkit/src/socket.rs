//! Asks a node over its control socket without a runtime. The examples use this file too.

use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::net::UnixStream;
use std::path::Path;

use cli::api::{Failure, Reply, Request};
use cli::control::lines::{AnswerReader, Event, request_line};

/// Sends a request, and returns what the node answers until it hangs up. That is nothing if it cannot be reached.
pub fn send(socket: &Path, request: Request) -> impl Iterator<Item = Result<Event<Reply>, Failure>> + use<> {
    let line = request_line(&request).unwrap();
    let stream = UnixStream::connect(socket)
        .and_then(|mut stream| stream.write_all(line.0.as_bytes()).map(|()| stream));
    let mut lines = stream.ok().map(BufReader::new);

    // A line without its end is from a node that died while it wrote.
    let next_line = move || {
        let mut line = Vec::new();
        lines.as_mut()?.read_until(b'\n', &mut line).ok()?;
        line.ends_with(b"\n").then_some(line)
    };
    let mut reader = AnswerReader::for_request(&request);
    std::iter::from_fn(next_line).filter_map(move |line| reader.read_line(line).transpose())
}

/// The result of a request; `None` if the node has died.
pub fn ask(socket: &Path, request: Request) -> Option<Result<Reply, Failure>> {
    send(socket, request).find_map(|event| match event {
        Ok(Event::Reply(reply)) => Some(Ok(reply)),
        Ok(_) => None,
        Err(failure) => Some(Err(failure)),
    })
}
