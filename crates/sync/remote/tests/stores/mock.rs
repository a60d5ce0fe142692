//! A server that gives prepared answers, one for each connection, and then falls silent.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener};
use std::sync::{Arc, Mutex};

pub(crate) struct Mock {
    pub address: SocketAddr,
    heads: Arc<Mutex<Vec<String>>>,
}

/// `head` is the status, and further lines of headers.
pub(crate) fn answer(head: &str, body: &str) -> String {
    format!("HTTP/1.1 {head}\nconnection: close\ncontent-length: {}\n\n", body.len()).replace('\n', "\r\n")
        + body
}

impl Mock {
    pub(crate) fn start(answers: &[String]) -> Mock {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mock = Mock { address: listener.local_addr().unwrap(), heads: Arc::default() };
        let (answers, heads) = (answers.to_vec(), mock.heads.clone());
        std::thread::spawn(move || {
            for (answer, stream) in answers.iter().zip(listener.incoming().flatten()) {
                let mut reader = BufReader::new(&stream);
                let lines = reader.by_ref().lines().map_while(Result::ok);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
                let _ = reader.read_exact(&mut vec![0; length.unwrap_or(0)]);
                heads.lock().unwrap().push(head.join("\n"));
                let _ = (&stream).write_all(answer.as_bytes());
            }
            listener.incoming().collect::<Vec<_>>()
        });
        mock
    }

    /// Those of the requests that were answered.
    pub(crate) fn heads(&self) -> Vec<String> {
        self.heads.lock().unwrap().clone()
    }

    pub(crate) fn share(&self) -> String {
        format!("http://{}/Me@home", self.address)
    }

    pub(crate) fn bucket(&self) -> String {
        format!("s3://bucket/album?endpoint=http://{}", self.address)
    }
}
