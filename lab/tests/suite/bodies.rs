//! Requests with a body that their route does not read.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;

use serde_json::Value;

use crate::classic::send_request;
use crate::service::{PATIENCE, Service, png, raster, upload, workload};

/// More than the buffers of two sockets hold, so it can be sent only to a service that reads it.
const LARGE_BODY_BYTES: usize = 16 << 20;

struct Connection(BufReader<TcpStream>);

impl Connection {
    fn open(service: &Service) -> Connection {
        let stream = TcpStream::connect(&service.address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        stream.set_write_timeout(Some(PATIENCE)).unwrap();
        stream.set_nodelay(true).unwrap();
        Connection(BufReader::new(stream))
    }

    fn send(&mut self, bytes: impl AsRef<[u8]>) {
        self.0.get_mut().write_all(bytes.as_ref()).unwrap();
    }

    fn line(&mut self) -> String {
        let mut line = String::new();
        assert_ne!(self.0.read_line(&mut line).unwrap(), 0, "the connection was closed");
        line.trim_end().to_owned()
    }

    /// Reads the head of an answer. Returns its status, and the length of its body.
    fn head(&mut self) -> (u16, usize) {
        let status = self.line()[9..12].parse().unwrap();
        let headers: Vec<String> =
            std::iter::repeat_with(|| self.line()).take_while(|line| !line.is_empty()).collect();
        let length = headers.iter().find_map(|line| line.strip_prefix("content-length: "));
        (status, length.map_or(0, |length| length.parse().unwrap()))
    }

    fn body(&mut self, length: usize) -> Vec<u8> {
        let mut body = vec![0; length];
        self.0.read_exact(&mut body).unwrap();
        body
    }
}

fn authorization(service: &Service) -> String {
    let basic = ("Authorization", "Basic YW5uOmEgcGFzc3dvcmQ=");
    let login: Value =
        serde_json::from_slice(&send_request(&service.address, "POST", "/login", &[basic], b"").1).unwrap();
    format!("Authorization: Bearer {}", login["token"].as_str().unwrap())
}

/// The body comes as late as it can: after the answer has begun.
#[tokio::test(flavor = "multi_thread")]
async fn a_late_body_does_not_break_a_download() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let file = [png(&raster(40, 30, 1)), vec![7; 600_000]].concat();
    let id = upload(&ann, &workload(&ann, "invert").await.workload_id, &file).await.image_id;
    let who = authorization(&service);
    for (framing, body) in [
        ("Content-Length: 10", "image_id=1"),
        ("Content-Length: 10\r\nConnection: close", "image_id=1"),
        ("Content-Length: 10\r\nExpect: 100-continue", "image_id=1"),
        ("Transfer-Encoding: chunked", "a\r\nimage_id=1\r\n0\r\n\r\n"),
    ] {
        let mut connection = Connection::open(&service);
        // So most of the file still waits at the service when that has written all of it. A reset would drop it.
        rustix::net::sockopt::set_socket_recv_buffer_size(connection.0.get_ref(), 64 << 10).unwrap();
        connection.send(format!("GET /images/{id} HTTP/1.1\r\nHost: lab\r\n{who}\r\n{framing}\r\n\r\n"));
        assert_eq!(connection.head(), (200, file.len()), "{framing}");
        connection.send(body);
        assert!(connection.body(file.len()) == file, "{framing}");
    }
}

/// All requests go over one connection, which the service would close after a body that it has not read.
#[test]
fn every_route_takes_a_late_body() {
    let service = Service::start(0, &[]);
    let who = authorization(&service);
    let description: Value = serde_json::from_str(include_str!("../../src/page/openapi.json")).unwrap();
    let paths = description["paths"].as_object().unwrap().keys().map(|path| path.replace(['{', '}'], ""));
    let mut connection = Connection::open(&service);
    for path in paths.chain(["/".into(), "/nothing".into()]) {
        // Without a token, so that the routes that read a body refuse it.
        for (method, who) in [("GET", who.as_str()), ("POST", "Origin: null"), ("DELETE", "Origin: null")] {
            connection
                .send(format!("{method} {path} HTTP/1.1\r\nHost: lab\r\n{who}\r\nContent-Length: 3\r\n\r\n"));
            let (status, length) = connection.head();
            assert!(status < 500, "{method} {path}: {status}");
            connection.body(length);
            connection.send("a=1");
        }
    }
}

/// Many clients read only when they have sent everything.
#[test]
fn a_refused_upload_gets_its_answer() {
    let service = Service::start(0, &[]);
    let mut connection = Connection::open(&service);
    connection.send(format!("POST /images HTTP/1.0\r\nContent-Length: {LARGE_BODY_BYTES}\r\n\r\n"));
    connection.send(vec![0; LARGE_BODY_BYTES]);
    assert_eq!(connection.head().0, 401);
}
