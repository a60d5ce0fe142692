//! Which way a connection takes.

use remote::http::{Connector, Http, Proxy, first_cause};

use crate::mock::{Mock, answer};

async fn get(connector: &Connector, url: &str) -> Result<u16, String> {
    let client: Http = connector.clone().client(Vec::new());
    client
        .get(url.parse().unwrap())
        .await
        .map(|answer| answer.status().as_u16())
        .map_err(|error| first_cause(&error))
}

#[tokio::test]
async fn https_goes_through_the_proxy_but_not_to_this_machine() {
    let (proxy, server) = (Mock::start(&vec![answer("407", ""); 2]), Mock::start(&[answer("204", "")]));
    let connector =
        Connector::new(&Proxy { url: format!("me:p%40ss@{}", proxy.address), except: String::new() });
    let why = get(&connector, "https://hub.test/a").await.unwrap_err();
    assert!(why.contains("HTTPS_PROXY") && why.contains("authorization") && !why.contains("me:"), "{why}");
    assert_eq!(get(&connector, &server.share()).await, Ok(204));
    let closing = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}", closing.local_addr().unwrap());
    std::thread::spawn(move || drop(closing.accept()));
    assert!(!get(&connector, &url).await.unwrap_err().contains("proxy"));
    assert_eq!(
        proxy.heads(),
        ["CONNECT hub.test:443 HTTP/1.1\nHost: hub.test:443\nProxy-Authorization: Basic bWU6cEBzcw=="]
    );
}

#[tokio::test]
async fn a_proxy_that_cannot_be_read_is_not_passed_by_and_its_password_is_not_shown() {
    let server = Mock::start(&vec![answer("204", ""); 7]);

    let logins = [r"CORP\ann:secret", "ann:secret^", "ann:secretä", "ann:secret#1", "ann:1@secret"];
    let ports = ["31z8", "65536"].map(|port| ("ann:secret", port));

    for (login, port) in logins.map(|login| (login, "1")).into_iter().chain(ports) {
        let connector =
            Connector::new(&Proxy { url: format!("http://{login}@127.0.0.1:{port}"), except: String::new() });

        let why = get(&connector, "https://hub.test/a").await.unwrap_err();
        assert!(
            why.starts_with("HTTPS_PROXY cannot be read") && !why.contains("secret"),
            "{login} {port}: {why}"
        );
        assert_eq!(get(&connector, &server.share()).await, Ok(204));
    }
}

#[tokio::test]
async fn a_name_for_a_private_address_can_be_refused() {
    let (server, connector) = (Mock::start(&[answer("204", "")]), Connector::new(&Proxy::default()));
    let url = format!("http://localhost:{}", server.address.port());
    assert!(get(&connector.clone().public_only(true), &url).await.unwrap_err().contains("private network"));
    assert_eq!(get(&connector, &url).await, Ok(204));
}
