//! All that UPnP sends and receives. Here it is decided that only the gateway is listened to and connected with: no name is looked
//! up, no proxy is used, and no redirect is followed.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use http_body_util::{BodyExt as _, Full, Limited};
use hyper::StatusCode;
use hyper::body::Bytes;
use hyper::header::{CONNECTION, CONTENT_TYPE, HOST};
use hyper_util::rt::TokioIo;
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;
use url::{Host, Position, Url};

use crate::{Error, Pace, Request};

pub(crate) const SEARCH_PORT: u16 = 1900;
/// The multicast group in which UPnP devices are searched for.
const SEARCH_GROUP: Ipv4Addr = Ipv4Addr::new(239, 255, 255, 250);
/// How long to wait for the answer to a search that went to the gateway alone.
const DIRECT_SEARCH_WAIT: Duration = Duration::from_millis(300);
/// How long to wait after a search in the group. It allows devices to delay their answer by one second.
const GROUP_SEARCH_WAIT: Duration = Duration::from_millis(1_100);
/// Longest answer to a search that is read, in bytes.
const SEARCH_BYTES_MAX: usize = 2_048;
/// Longest body of an HTTP answer, in bytes. Descriptions have a few thousand.
pub(crate) const ANSWER_BYTES_MAX: usize = 128 * 1024;
/// Longest duration of one HTTP request, from connecting to the last byte. UPnP allows a device this long.
const FETCH_WAIT: Duration = Duration::from_secs(30);
/// The error after that time.
pub(crate) const TOO_SLOW: Error = Error::Unusable("it takes too long");
/// How often a patient search is sent. UDP loses packets, and Wi-Fi does not repeat those to a group.
const PATIENT_SEARCHES: usize = 3;

/// A request to a service.
pub(super) struct Soap {
    /// The value of the header `SOAPAction`.
    pub action: String,
    pub body: String,
}

/// Finds out where the gateway has its description.
pub(super) async fn search(request: Request, pace: Pace) -> Result<Url, Error> {
    let socket = UdpSocket::bind((request.own_ip()?, 0)).await.map_err(|_| Error::Silent)?;
    let question = format!(
        "M-SEARCH * HTTP/1.1\r\nHOST: {SEARCH_GROUP}:{SEARCH_PORT}\r\nMAN: \"ssdp:discover\"\r\nMX: 1\r\n\
         ST: urn:schemas-upnp-org:device:InternetGatewayDevice:1\r\n\r\n"
    );

    // UPnP 1.0 knows only the search in the group. A gateway on loopback is in no network that has one.
    let second_receiver = if request.gateway.is_loopback() { request.gateway } else { SEARCH_GROUP };
    let steps = [(request.gateway, DIRECT_SEARCH_WAIT), (second_receiver, GROUP_SEARCH_WAIT)];
    let searches = if pace == Pace::Patient { PATIENT_SEARCHES } else { 1 };

    for (receiver, wait) in steps.repeat(searches) {
        if socket.send_to(question.as_bytes(), (receiver, SEARCH_PORT)).await.is_ok()
            && let Ok(Some(location)) = timeout(wait, receive_location(&socket, request.gateway)).await
        {
            return Ok(location);
        }
    }
    Err(Error::Silent)
}

/// Waits for an answer of the gateway that names a description. Returns `None` if the socket fails.
async fn receive_location(socket: &UdpSocket, gateway: Ipv4Addr) -> Option<Url> {
    let mut buffer = [0; SEARCH_BYTES_MAX];
    loop {
        // Routers answer from any port.
        let (length, sender) = socket.recv_from(&mut buffer).await.ok()?;
        if sender.ip() != gateway {
            continue;
        }

        // A router may also be a media server or a printer, and these may answer any search.
        let answer = String::from_utf8_lossy(&buffer[..length]);
        if header(&answer, "st").is_some_and(|device_type| !device_type.contains("InternetGatewayDevice")) {
            continue;
        }

        if let Some(location) = header(&answer, "location").and_then(|text| Url::parse(text).ok()) {
            return Some(location);
        }
    }
}

fn header<'a>(answer: &'a str, wanted_name: &str) -> Option<&'a str> {
    let mut headers = answer.lines().filter_map(|line| line.split_once(':'));
    let (_, value) = headers.find(|(name, _)| name.eq_ignore_ascii_case(wanted_name))?;
    Some(value.trim())
}

/// Gets `url`, or posts `soap` to it. Fails without connecting unless the URL is one of the gateway.
pub(super) async fn fetch(
    gateway: Ipv4Addr,
    url: &Url,
    soap: Option<Soap>,
) -> Result<(StatusCode, Vec<u8>), Error> {
    if url.scheme() != "http" || url.host() != Some(Host::Ipv4(gateway)) {
        return Err(Error::Unusable("it points to another computer"));
    }
    let address = SocketAddr::from((gateway, url.port().unwrap_or(80)));

    let path = &url[Position::BeforePath..Position::AfterQuery];
    let head =
        hyper::Request::builder().uri(path).header(HOST, address.to_string()).header(CONNECTION, "close");
    let request = match soap {
        None => head.body(Full::default()),
        Some(Soap { action, body }) => head
            .method("POST")
            .header(CONTENT_TYPE, "text/xml; charset=\"utf-8\"")
            .header("SOAPAction", action)
            .body(Full::from(body)),
    };
    let request = request.map_err(|_| Error::Unusable("it names a malformed address"))?;

    match timeout(FETCH_WAIT, exchange(address, request)).await {
        Ok(answer) => answer.ok_or(Error::Unusable("it is too long, broken off or not HTTP")),
        Err(_) => Err(TOO_SLOW),
    }
}

async fn exchange(
    address: SocketAddr,
    request: hyper::Request<Full<Bytes>>,
) -> Option<(StatusCode, Vec<u8>)> {
    let tcp = TcpStream::connect(address).await.ok()?;
    let mut builder = hyper::client::conn::http1::Builder::new();
    // Small HTTP servers may not know names of headers in lower case.
    builder.title_case_headers(true);
    let (mut sender, connection) = builder.handshake(TokioIo::new(tcp)).await.ok()?;

    // The answer is read to its end also if the connection has closed by then.
    let drive_connection = async {
        let _ = connection.await;
        std::future::pending().await
    };
    let read_answer = async {
        let response = sender.send_request(request).await.ok()?;
        let status = response.status();
        let body = Limited::new(response.into_body(), ANSWER_BYTES_MAX).collect().await.ok()?;
        Some((status, body.to_bytes().to_vec()))
    };
    tokio::select! {
        answer = read_answer => answer,
        never = drive_connection => never,
    }
}
