//! The answer to the request `albums`. The request itself is compared, not parsed.

use crdt::id::AlbumId;
use crdt::keys::{Certificate, KeyPair};
use engine::wire::album_list::{ALBUMS_MAX, AlbumList, DEVICES_MAX, ListedDevice, parse};
use net::limits::REQUEST_FRAME_BYTES_MAX;

use crate::{Seed, seed};

fn encode(list: &AlbumList) -> Vec<u8> {
    serde_json::to_vec(list).unwrap()
}

fn list(albums: usize, devices: usize) -> Vec<u8> {
    let key = KeyPair::from_seed(&[1; 32]);
    let device = ListedDevice {
        cert: Certificate::issue(&key, &key.public()),
        label: Some("laptop".to_owned()),
        addresses: ["192.0.2.1:7", "[fe80::1%3]:65535"].map(|text| text.parse().unwrap()).into(),
    };
    encode(&AlbumList { albums: vec![AlbumId([2; 32]); albums], devices: vec![device; devices] })
}

pub fn run(data: &[u8]) {
    let Some(list) = parse(data) else { return };
    assert!(list.albums.len() <= ALBUMS_MAX && list.devices.len() <= DEVICES_MAX);
    let again = encode(&list);
    assert_eq!(encode(&parse(&again).unwrap()), again);
}

pub fn seeds() -> Vec<Seed> {
    vec![seed("empty", list(0, 0)), seed("two", list(2, 2))]
}

pub fn large() -> Vec<Vec<u8>> {
    let addresses = r#""[::]:1","#.repeat(REQUEST_FRAME_BYTES_MAX / 9);
    let crowded = format!(r#"{{"devices":[{{"addresses":[{addresses}"#);
    let deep = format!(r#"{{"other":{}"#, "[".repeat(REQUEST_FRAME_BYTES_MAX));
    vec![
        list(ALBUMS_MAX, DEVICES_MAX),
        list(ALBUMS_MAX + 1, 0),
        list(0, DEVICES_MAX + 1),
        crowded.into(),
        deep.into(),
    ]
}
