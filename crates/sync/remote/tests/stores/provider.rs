//! A server that answers each request by a function, and keeps its connections open as real ones do.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

#[derive(Clone)]
pub(crate) struct Request {
    pub method: String,
    pub path: String,
    pub query: BTreeMap<String, String>,
    /// By names in lower case.
    pub headers: BTreeMap<String, String>,
    pub body: Vec<u8>,
}

#[derive(Default)]
struct Seen {
    requests: Mutex<Vec<Request>>,
    accepted: AtomicUsize,
    closed: AtomicUsize,
}

pub(crate) struct Provider {
    pub address: SocketAddr,
    seen: Arc<Seen>,
}

/// `head` is the status, and further lines of headers.
pub(crate) fn reply(head: &str, body: &str) -> String {
    format!("HTTP/1.1 {head}\ncontent-length: {}\n\n", body.len()).replace('\n', "\r\n") + body
}

pub(crate) fn s3_error(head: &str, code: &str, message: &str) -> String {
    reply(head, &format!("<Error><Code>{code}</Code><Message>{message}</Message></Error>"))
}

/// A page of a listing. `rest` has further elements.
pub(crate) fn s3_listing(keys: &[&str], rest: &str) -> String {
    let contents: Vec<String> =
        keys.iter().map(|key| format!("<Contents><Key>{key}</Key><Size>1</Size></Contents>")).collect();
    reply("200", &format!("<ListBucketResult>{}{rest}</ListBucketResult>", contents.concat()))
}

impl Provider {
    /// An empty answer leaves the client waiting.
    pub(crate) fn start(answer: impl Fn(&Request) -> String + Send + Sync + 'static) -> Provider {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let provider = Provider { address: listener.local_addr().unwrap(), seen: Arc::default() };
        let answer = Arc::new(answer);
        let seen = provider.seen.clone();

        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                seen.accepted.fetch_add(1, Ordering::SeqCst);
                let answer = answer.clone();
                let seen = seen.clone();

                std::thread::spawn(move || {
                    let mut reader = BufReader::new(&stream);
                    while let Some(request) = read_request(&mut reader) {
                        seen.requests.lock().unwrap().push(request.clone());
                        let _ = (&stream).write_all(answer(&request).as_bytes());
                    }
                    seen.closed.fetch_add(1, Ordering::SeqCst);
                });
            }
        });
        provider
    }

    pub(crate) fn requests(&self) -> Vec<Request> {
        self.seen.requests.lock().unwrap().clone()
    }

    pub(crate) fn methods(&self) -> Vec<String> {
        self.requests().into_iter().map(|request| request.method).collect()
    }

    pub(crate) fn connections_accepted(&self) -> usize {
        self.seen.accepted.load(Ordering::SeqCst)
    }

    pub(crate) fn connections_open(&self) -> usize {
        let closed = self.seen.closed.load(Ordering::SeqCst);
        self.connections_accepted() - closed
    }

    pub(crate) fn share(&self, folder: &str) -> String {
        format!("http://{}/{folder}", self.address)
    }

    pub(crate) fn bucket(&self, folder: &str) -> String {
        format!("s3://bucket/{folder}?endpoint=http://{}", self.address)
    }
}

fn read_request(reader: &mut BufReader<&TcpStream>) -> Option<Request> {
    let mut lines = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
    let first_line = lines.next()?;
    let mut words = first_line.split(' ');
    let method = words.next()?.to_owned();
    let target = words.next()?;
    let (path, query) = target.split_once('?').unwrap_or((target, ""));

    let mut headers = BTreeMap::new();
    for line in lines {
        let (name, value) = line.split_once(": ")?;
        headers.insert(name.to_lowercase(), value.to_owned());
    }

    let length = headers.get("content-length").map_or(0, |length| length.parse().unwrap());
    let mut body = vec![0; length];
    reader.read_exact(&mut body).ok()?;

    let query = url::form_urlencoded::parse(query.as_bytes()).into_owned().collect();
    Some(Request { method, path: path.to_owned(), query, headers, body })
}
