//! Measures how fast bytes go from one machine to another, directly and through a relay. `scripts/bench/bench_relay.sh` runs
//! it.
//!
//! Usage: `receive ADDRESS [TICKET]`, `send ADDRESS MEGABYTES [TICKET]`, `ticket CENTRAL`. With a ticket, ADDRESS is
//! that of the relay.

use std::time::Instant;

use anyhow::{Context as _, bail};
use central::relay::GREETING;
use central::{Client, Pin};
use crdt::keys::{Certificate, KeyPair};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

/// Size of the receiver's buffer, in bytes.
const BUFFER_BYTES: usize = 256 * 1024;

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words[..] {
        ["ticket", central] => println!("{}", request_ticket(central).await?),
        ["receive", address] => {
            let listener = TcpListener::bind(address).await?;
            println!("listens");
            receive(listener.accept().await?.0).await?;
        }
        ["receive", relay, ticket] => receive(connect_to_relay(relay, ticket).await?).await?,
        ["send", address, megabytes] => send(TcpStream::connect(address).await?, megabytes.parse()?).await?,
        ["send", relay, megabytes, ticket] => {
            send(connect_to_relay(relay, ticket).await?, megabytes.parse()?).await?
        }
        _ => bail!("receive ADDRESS [TICKET] | send ADDRESS MEGABYTES [TICKET] | ticket CENTRAL"),
    }
    Ok(())
}

/// Connects to a relay and shows a ticket of 64 hexadecimal digits.
async fn connect_to_relay(relay: &str, ticket: &str) -> anyhow::Result<TcpStream> {
    let first_half = u128::from_str_radix(&ticket[..32], 16)?.to_be_bytes();
    let second_half = u128::from_str_radix(&ticket[32..], 16)?.to_be_bytes();
    let mut tcp = TcpStream::connect(relay).await?;
    tcp.write_all(&[&GREETING[..], &first_half, &second_half].concat()).await?;
    Ok(tcp)
}

async fn send(mut tcp: TcpStream, megabytes: usize) -> anyhow::Result<()> {
    let buffer = vec![7; 1_000_000];
    for _ in 0..megabytes {
        tcp.write_all(&buffer).await?;
    }
    tcp.shutdown().await?;
    // Waits until the other side has read everything and closes the connection.
    tcp.read_to_end(&mut Vec::new()).await?;
    Ok(())
}

/// Reads to the end, and prints the megabytes a second.
async fn receive(mut tcp: TcpStream) -> anyhow::Result<()> {
    let mut buffer = vec![0; BUFFER_BYTES];
    let mut bytes = tcp.read(&mut buffer).await?;
    let start = Instant::now();
    loop {
        match tcp.read(&mut buffer).await? {
            0 => break,
            length => bytes += length,
        }
    }
    println!("{:.0}", bytes as f64 / 1e6 / start.elapsed().as_secs_f64());
    Ok(())
}

/// Makes two accounts, and gets a ticket for a connection between them.
async fn request_ticket(central: &str) -> anyhow::Result<String> {
    let mut sessions = Vec::new();
    for n in 0..2 {
        let (root, device) = (KeyPair::from_seed(&rand::random()), KeyPair::from_seed(&rand::random()));
        let certificate = Certificate::issue(&root, &device.public());
        let (client, _) = Client::connect(central, Pin::FirstUse).await?;
        let name = format!("bench{n}-{}", &device.public().hex()[..12]);
        client.resume_or_reclaim(&name, &certificate, &device).await?;
        sessions.push((client, device.public()));
    }
    let [(one, _), (_, other)] = &sessions[..] else { bail!("two sessions") };
    let ticket = one.relay(other).await.context("is it started with --relay?")?;
    Ok(ticket.0.iter().map(|byte| format!("{byte:02x}")).collect())
}
