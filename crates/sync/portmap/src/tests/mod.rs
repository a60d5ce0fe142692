//! Routers that misbehave, each at a loopback address of its own. scripts/net/mapped_port.sh has a real one.

// Only Linux answers at all loopback addresses.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used)]

mod slow_routers;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream, UdpSocket};

use super::*;
use crate::upnp::{ANSWER_BYTES_MAX, SEARCH_PORT};

impl Request {
    /// Asks for the mapping. With a router that never answers this takes about three seconds.
    async fn send(self) -> Result<Mapping, Error> {
        self.send_at(Pace::Quick, &Unanswered::default()).await
    }
}

impl Mapping {
    /// Extends the lease. After an error the caller gives the mapping back, and sends a new [`Request`].
    async fn renew(&mut self) -> Result<(), Error> {
        self.send_renewal(&Unanswered::default()).await
    }
}

const PORT: u16 = 40_000;

/// How a router differs from one that speaks only UPnP, and that well.
#[derive(Clone, Default)]
struct Quirks {
    /// Its answer to each packet of PCP and NAT-PMP.
    datagram: Option<Vec<u8>>,
    ignores_search: bool,
    /// The address from which the answer to a search comes.
    answers_from: Option<Ipv4Addr>,
    location: Option<String>,
    /// The whole HTTP answer to the request for the description. If it is empty, the connection stays open and silent.
    description: Option<String>,
    /// Its error for a mapping that is not permanent.
    error_for_lease: Option<u16>,
    /// Its error for any mapping.
    error_for_mapping: Option<u16>,
    /// Whether it reports a conflict for a port that it has mapped for us.
    never_replaces: bool,
    /// The whole HTTP answer to the question for its outer address. It may be empty too.
    outer_address: Option<String>,
    /// Whether a media server at its address answers a search first.
    has_media_server: bool,
    /// Outer ports below this one belong to other machines.
    first_free_port: u16,
    /// How long it takes to confirm a mapping that it has made.
    confirms_after: Duration,
    /// How many searches get lost.
    lost_searches: usize,
}

#[derive(Default)]
struct Table {
    mapped_ports: BTreeSet<u16>,
    connections: usize,
    was_asked_for_address: bool,
}

struct Router {
    request: Request,
    url: String,
    table: Arc<Mutex<Table>>,
}

/// The protocols have fixed ports, so each router needs an address that no other test has, also in another process.
fn new_address() -> Ipv4Addr {
    static COUNT: AtomicU8 = AtomicU8::new(1);
    let [_, _, high, low] = std::process::id().to_be_bytes();
    Ipv4Addr::new(127, high, low, COUNT.fetch_add(1, Ordering::Relaxed) + 100)
}

fn http(status: u16, body: &str) -> String {
    format!("HTTP/1.1 {status} X\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

fn fault(code: u16) -> String {
    http(500, &format!("<a><errorCode>{code}</errorCode></a>"))
}

fn outer_address(text: &str) -> String {
    http(200, &format!("<a><NewExternalIPAddress>{text}</NewExternalIPAddress></a>"))
}

fn description(control_url: &str) -> String {
    format!(
        "<root><maker>A & B</maker><service><controlURL>{control_url}</controlURL>\
         <serviceType>urn:schemas-upnp-org:service:WANIPConnection:1</serviceType></service></root>"
    )
}

impl Router {
    async fn start(mut quirks: Quirks) -> Self {
        let gateway = new_address();
        let datagrams = UdpSocket::bind((gateway, crab_nat::GATEWAY_PORT)).await.unwrap();
        let searches = UdpSocket::bind((gateway, SEARCH_PORT)).await.unwrap();
        let answers = UdpSocket::bind((quirks.answers_from.unwrap_or(gateway), 0)).await.unwrap();
        let listener = TcpListener::bind((gateway, 0)).await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let table = Arc::<Mutex<Table>>::default();

        let found =
            format!("HTTP/1.1 200 OK\r\nLocation: {}\r\n\r\n", quirks.location.as_ref().unwrap_or(&url));
        let media_server = format!(
            "HTTP/1.1 200 OK\r\nST: urn:schemas-upnp-org:device:MediaServer:1\r\nLocation: {url}media\r\n\r\n"
        );
        let served_table = table.clone();
        tokio::spawn(async move {
            let mut datagram = [0; 2_048];
            let mut search = [0; 2_048];
            loop {
                tokio::select! {
                    Ok((_, from)) = datagrams.recv_from(&mut datagram) => if let Some(answer) = &quirks.datagram {
                        datagrams.send_to(answer, from).await.unwrap();
                    },
                    Ok((_, from)) = searches.recv_from(&mut search) => if quirks.lost_searches > 0 {
                        quirks.lost_searches -= 1;
                    } else if !quirks.ignores_search {
                        if quirks.has_media_server {
                            answers.send_to(media_server.as_bytes(), from).await.unwrap();
                        }
                        answers.send_to(found.as_bytes(), from).await.unwrap();
                    },
                    Ok((tcp, _)) = listener.accept() => {
                        tokio::spawn(answer_http(tcp, quirks.clone(), served_table.clone()));
                    }
                }
            }
        });

        let request = Request { gateway, port: NonZeroU16::new(PORT).unwrap(), secret: [1, 2, 3] };
        Self { request, url, table }
    }

    fn mapped_ports(&self) -> Vec<u16> {
        self.table.lock().mapped_ports.iter().copied().collect()
    }
}

async fn answer_http(mut tcp: TcpStream, quirks: Quirks, table: Arc<Mutex<Table>>) {
    table.lock().connections += 1;

    let mut request = String::new();
    while !request.ends_with(if request.starts_with("GET") { "\r\n\r\n" } else { "</s:Envelope>\r\n" }) {
        request.push(tcp.read_u8().await.unwrap().into());
    }

    let answer = answer_request(&request, tcp.peer_addr().unwrap().ip(), &quirks, &mut table.lock());
    if answer.is_empty() {
        std::future::pending::<()>().await;
    }
    if request.contains("AddPortMapping") {
        tokio::time::sleep(quirks.confirms_after).await;
    }
    let _ = tcp.write_all(answer.as_bytes()).await;
}

fn answer_request(request: &str, client: IpAddr, quirks: &Quirks, table: &mut Table) -> String {
    if request.starts_with("GET /media") {
        return http(200, "<root></root>");
    }
    if request.starts_with("GET") {
        return quirks.description.clone().unwrap_or_else(|| http(200, &description("/control")));
    }
    let Some((_, rest)) = request.split_once("<NewExternalPort>") else {
        table.was_asked_for_address = true;
        return quirks.outer_address.clone().unwrap_or_else(|| outer_address("100.64.0.7"));
    };

    let port: u16 = rest.split_once('<').unwrap().0.parse().unwrap();
    if request.contains("DeletePortMapping") {
        table.mapped_ports.remove(&port);
    } else if request.contains("GetSpecificPortMappingEntry") {
        let description = if table.mapped_ports.contains(&port) { "calotype" } else { "the owner's rule" };
        let entry = format!(
            "<a><NewInternalPort>{PORT}</NewInternalPort><NewInternalClient>{client}</NewInternalClient>\
             <NewPortMappingDescription>{description}</NewPortMappingDescription></a>"
        );
        return http(200, &entry);
    } else if port < quirks.first_free_port || (quirks.never_replaces && table.mapped_ports.contains(&port)) {
        return fault(718);
    } else if let Some(code) = quirks.error_for_mapping {
        return fault(code);
    } else if let Some(code) = quirks.error_for_lease.filter(|_| !request.contains("<NewLeaseDuration>0<")) {
        return fault(code);
    } else {
        table.mapped_ports.insert(port);
    }
    http(200, "")
}

/// Quirks with nonsense for an answer to PCP and NAT-PMP, which spares the tests the wait for these.
fn upnp_only() -> Quirks {
    Quirks { datagram: Some(vec![0xff; 1_400]), ..Quirks::default() }
}

async fn error_with(quirks: Quirks) -> Error {
    let router = Router::start(quirks).await;
    let error =
        router.request.send_by(Protocol::Upnp, Pace::Quick, &Unanswered::default()).await.unwrap_err();
    assert!(router.mapped_ports().is_empty());
    error
}

#[tokio::test]
async fn a_router_that_never_answers_is_given_up() {
    let router = Router::start(Quirks { ignores_search: true, ..Quirks::default() }).await;
    assert_eq!(router.request.send().await.unwrap_err(), Error::Silent);
}

#[tokio::test]
async fn a_router_that_stops_in_the_middle_is_given_up() {
    let quirks = Quirks { description: Some(String::new()), ..upnp_only() };
    assert_eq!(error_with(quirks).await, Error::Unusable("it takes too long"));
}

#[tokio::test]
async fn permanent_leases_do_not_pile_up_after_crashes() {
    let router =
        Router::start(Quirks { error_for_lease: Some(725), first_free_port: PORT + 2, ..upnp_only() }).await;
    for _ in 0..3 {
        drop(router.request.send().await.unwrap());
    }

    let mapping = router.request.send().await.unwrap();
    assert_eq!(mapping.grant().lease, None);
    assert_eq!(mapping.grant().outer_ip, Some(Ipv4Addr::new(100, 64, 0, 7)));
    assert_eq!(router.mapped_ports(), [PORT + 2]);

    mapping.give_back().await.unwrap();
    assert!(router.mapped_ports().is_empty());
}

#[tokio::test]
async fn a_router_that_calls_a_lease_invalid_is_asked_without_one() {
    let router = Router::start(Quirks { error_for_lease: Some(402), ..upnp_only() }).await;
    assert_eq!(router.request.send().await.unwrap().grant().lease, None);
}

#[tokio::test]
async fn mappings_do_not_pile_up_in_a_router_that_never_replaces_one() {
    let router = Router::start(Quirks { never_replaces: true, ..upnp_only() }).await;
    drop(router.request.send().await.unwrap());

    let mut mapping = router.request.send().await.unwrap();
    mapping.renew().await.unwrap();
    assert_eq!(router.mapped_ports(), [PORT]);
}

#[tokio::test]
async fn a_request_that_is_dropped_while_it_waits_for_the_outer_address_leaves_no_mapping() {
    let router = Router::start(Quirks { outer_address: Some(String::new()), ..upnp_only() }).await;
    let is_waiting = async {
        while !router.table.lock().was_asked_for_address {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };

    tokio::select! {
        biased;
        () = is_waiting => {}
        result = router.request.send() => panic!("it did not wait: {result:?}"),
    }
    assert!(router.mapped_ports().is_empty());
}

#[tokio::test]
async fn a_media_server_in_the_router_is_not_taken_for_it() {
    let router = Router::start(Quirks { has_media_server: true, ..upnp_only() }).await;
    router.request.send().await.unwrap();
}

#[tokio::test]
async fn a_router_that_refuses_tells_whether_it_is_behind_another() {
    let refusing =
        |answer: String| Quirks { error_for_mapping: Some(501), outer_address: Some(answer), ..upnp_only() };

    for address in ["", "0.0.0.0", "192.168.0.2", "100.64.0.0", "100.127.255.255"] {
        assert_eq!(
            error_with(refusing(outer_address(address))).await,
            Error::BehindAnotherRouter,
            "{address}"
        );
    }
    assert_eq!(error_with(refusing(http(200, "<NewExternalIPAddress/>"))).await, Error::BehindAnotherRouter);

    for answer in [outer_address("100.128.0.0"), outer_address("nonsense"), fault(401)] {
        assert_eq!(error_with(refusing(answer)).await, Error::Refused("UPnP: error 501".to_owned()));
    }
}

#[tokio::test]
async fn only_four_ports_are_tried() {
    let router = Router::start(Quirks { first_free_port: PORT + 3, ..upnp_only() }).await;
    assert_eq!(router.request.send().await.unwrap().grant().outer_port, PORT + 3);

    let error = error_with(Quirks { first_free_port: PORT + 4, ..upnp_only() }).await;
    assert_eq!(error, Error::Refused("UPnP: error 718".to_owned()));
}

#[tokio::test]
async fn a_renewal_restores_what_a_restart_has_lost() {
    let router = Router::start(upnp_only()).await;
    let mut mapping = router.request.send().await.unwrap();
    assert_eq!(mapping.renew_after(), RENEWAL_MAX);

    router.table.lock().mapped_ports.clear();
    mapping.renew().await.unwrap();
    assert_eq!(router.mapped_ports(), [PORT]);
}

#[tokio::test]
async fn no_other_machine_is_connected_with() {
    let other = Router::start(upnp_only()).await;
    let elsewhere = Error::Unusable("it points to another computer");

    assert_eq!(error_with(Quirks { location: Some(other.url.clone()), ..upnp_only() }).await, elsewhere);

    let with_base =
        description("/control").replace("<root>", &format!("<root><URLBase>{}</URLBase>", other.url));
    for text in [description(&other.url), with_base] {
        assert_eq!(
            error_with(Quirks { description: Some(http(200, &text)), ..upnp_only() }).await,
            elsewhere
        );
    }

    let redirect = format!("HTTP/1.1 302 Found\r\nLocation: {}\r\nContent-Length: 0\r\n\r\n", other.url);
    let error = error_with(Quirks { description: Some(redirect), ..upnp_only() }).await;
    assert_eq!(error, Error::Unusable("it has no description where it says"));

    assert_eq!(other.table.lock().connections, 0);
}

#[tokio::test]
async fn another_machine_that_answers_the_search_is_ignored() {
    assert_eq!(error_with(Quirks { answers_from: Some(new_address()), ..upnp_only() }).await, Error::Silent);
}

#[tokio::test]
async fn the_size_of_a_description_is_limited() {
    let with_size = |bytes: usize| {
        let text = description("/control");
        let padding = " ".repeat(bytes - text.len());
        Quirks { description: Some(http(200, &(text + &padding))), ..upnp_only() }
    };
    Router::start(with_size(ANSWER_BYTES_MAX)).await.request.send().await.unwrap();

    let error = error_with(with_size(ANSWER_BYTES_MAX + 1)).await;
    assert_eq!(error, Error::Unusable("it is too long, broken off or not HTTP"));
}

#[tokio::test]
async fn nonsense_for_a_description_is_an_error() {
    for text in
        ["\u{1b}[2J".to_owned(), http(200, "<a></b>"), http(200, &"<a>".repeat(40_000)), http(200, "")]
    {
        let error = error_with(Quirks { description: Some(text), ..upnp_only() }).await;
        assert!(matches!(error, Error::Unusable(_)), "{error}");
    }
}

#[tokio::test]
async fn a_useless_grant_is_an_error() {
    // An answer of NAT-PMP: version, operation, result, the router's uptime, inner and outer port, lease.
    let granting = async |outer_port: u16, seconds: u32| {
        let head = [0, 130, 0, 0, 0, 0, 0, 1];
        let answer =
            [&head[..], &PORT.to_be_bytes(), &outer_port.to_be_bytes(), &seconds.to_be_bytes()].concat();
        Router::start(Quirks { datagram: Some(answer), ..Quirks::default() }).await.request.send().await
    };
    assert_eq!(granting(1_024, 1).await.unwrap().renew_after(), RENEWAL_MIN);
    assert_eq!(granting(1_024, u32::MAX).await.unwrap().renew_after(), RENEWAL_MAX);
    assert_eq!(granting(1_023, 60).await.unwrap_err(), Error::Unusable("it gives a port below 1024"));
    assert_eq!(granting(1_024, 0).await.unwrap_err(), Error::Unusable("it gives the port for no time"));
}
