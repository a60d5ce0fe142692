//! A local stand-in for Hugging Face, which serves the tiny model. Like the real one, it redirects each request, and knows `Range`.

#![allow(dead_code, reason = "each suite uses a part")]

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

/// What the server does with requests for the weights. The tokenizer it always serves well.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum Behaviour {
    #[default]
    Honest,
    /// Never gets past this byte of the file.
    CutAt(usize),
    /// Cuts each answer after so many bytes.
    CutEvery(usize),
    /// Falls silent at this byte, until the client hangs up.
    StallAt(usize),
    /// Sends the file from its start, whatever is asked for, but at most so many bytes.
    IgnoreRange(usize),
    /// Changes one byte.
    Wrong,
    /// Sends a page of text, as the portal of a hotel does.
    Page,
    /// Sends bytes until the client hangs up.
    Endless,
    /// Redirects so many times in all.
    Redirect(usize),
    /// Answers with this status.
    Refuse(u16),
    /// Answers so many times with this status and these headers, and then honestly. For the status 0 it hangs up.
    Overloaded(usize, u16, &'static str),
}

#[derive(Default)]
struct State {
    behaviour: Behaviour,
    requests: Vec<(String, u64)>,
}

pub(crate) struct Hub {
    url: String,
    state: Arc<Mutex<State>>,
}

impl Hub {
    pub(crate) fn start() -> Hub {
        Hub::with_files(siglip::tiny::files())
    }

    /// For another model.
    pub(crate) fn with_files(files: [(&'static str, Vec<u8>); 2]) -> Hub {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let hub = Hub { url: format!("http://{}", listener.local_addr().unwrap()), state: Arc::default() };
        let state = hub.state.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (state, files) = (state.clone(), files.clone());
                std::thread::spawn(move || answer(stream, &files, &state));
            }
        });
        hub
    }

    /// For `HF_ENDPOINT`.
    pub(crate) fn url(&self) -> &str {
        &self.url
    }

    pub(crate) fn behave(&self, behaviour: Behaviour) {
        self.state.lock().unwrap().behaviour = behaviour;
    }

    /// The files that were asked for, each with the first byte wanted. Redirected requests count once.
    pub(crate) fn requests(&self) -> Vec<(String, u64)> {
        self.state.lock().unwrap().requests.clone()
    }
}

fn answer(mut stream: TcpStream, files: &[(&str, Vec<u8>)], state: &Mutex<State>) -> std::io::Result<()> {
    let lines = BufReader::new(&stream).lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let path = head.first().and_then(|line| line.split(' ').nth(1)).unwrap_or_default();
    let range =
        head.iter().find_map(|line| line.strip_prefix("range: bytes=")?.strip_suffix('-')?.parse().ok());
    let mut send_head = |status: u16, headers: String| {
        write!(stream, "HTTP/1.1 {status} \r\nConnection: close\r\n{headers}\r\n")
    };
    let Some((name, mut file)) = files.iter().find(|(name, _)| path.ends_with(name)).cloned() else {
        return send_head(404, String::new());
    };
    let behaviour =
        if name == "tokenizer.json" { Behaviour::Honest } else { state.lock().unwrap().behaviour };
    let redirects = if let Behaviour::Redirect(count) = behaviour { count } else { 1 };
    if path.matches("/moved").count() < redirects {
        return send_head(302, format!("Location: /moved{path}\r\n"));
    }
    state.lock().unwrap().requests.push((name.to_owned(), range.unwrap_or(0) as u64));
    let (mut start, mut end) = (range.unwrap_or(0), usize::MAX);
    match behaviour {
        Behaviour::Honest | Behaviour::Redirect(_) | Behaviour::Overloaded(0, ..) => {}
        Behaviour::Overloaded(times, status, headers) => {
            state.lock().unwrap().behaviour = Behaviour::Overloaded(times - 1, status, headers);
            return if status == 0 { Ok(()) } else { send_head(status, headers.into()) };
        }
        Behaviour::CutAt(byte) | Behaviour::StallAt(byte) => end = byte.max(start),
        Behaviour::CutEvery(bytes) => end = start + bytes,
        Behaviour::IgnoreRange(bytes) => (start, end) = (0, bytes),
        Behaviour::Wrong => *file.last_mut().unwrap() ^= 1,
        Behaviour::Page => (start, file) = (0, b"<html>Please log in".to_vec()),
        Behaviour::Endless => {
            send_head(200, String::new())?;
            loop {
                stream.write_all(&[7; 4096])?;
            }
        }
        Behaviour::Refuse(status) => return send_head(status, String::new()),
    }
    let length = format!("Content-Length: {}\r\n", file.len() - start);
    match start {
        0 => send_head(200, length)?,
        _ => send_head(
            206,
            format!("{length}Content-Range: bytes {start}-{}/{}\r\n", file.len() - 1, file.len()),
        )?,
    }
    stream.write_all(&file[start..end.min(file.len())])?;
    if matches!(behaviour, Behaviour::StallAt(_)) {
        std::io::copy(&mut stream, &mut std::io::sink())?;
    }
    Ok(())
}
