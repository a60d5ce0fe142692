//! Lets homes work in another folder than the one in which they were recorded.
//!
//! A home stores the folders of its vaults, published links, backups and exports as whole paths, and for a phone a port and
//! the inode of its ledger. The settings name a watched folder. None of these holds on the computer that runs the test. Only these
//! values are replaced, and not by today's libraries: everything around them stays as the release wrote it.

use std::collections::BTreeMap;
use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use rand::Rng as _;
use rusqlite::{Connection, params};
use serde_json::{Value, json};

use crate::released::{phone, read};

const HOMES_WITH_PLACES: [&str; 8] = ["alice", "fay", "gus", "gus/household/mia", "nia", "tom", "wes", "xia"];
const FILES_WITH_PLACES: [&str; 3] = ["web-space.json", "backup-places.json", "vault-settings.json"];
/// The folders with the settings of the homes that watch a folder.
const SETTINGS: [&str; 2] = ["wes-config/calotype", "tom-config/calotype"];
/// The folders of the exports whose files a home has noted.
const NOTED_EXPORTS: [&str; 2] = ["tom-prints", "tom-small"];
const HOME_WITH_PHONE: &str = "fay";
/// Stands in a recording for the folder of all homes.
const HERE: &str = "{here}";

/// Takes the path of `machine` out of the homes that were copied from there.
pub(crate) fn move_out(homes: &Path, machine: &Path) {
    replace_in_settings(homes, machine.canonicalize().unwrap().to_str().unwrap(), HERE);

    for home in homes_with_places(homes) {
        replace_in_places(&home, machine.canonicalize().unwrap().to_str().unwrap(), HERE);

        // Rows that the release has replaced or deleted are still in the file's free space, with the path.
        Connection::open(home.join("calotype.db")).unwrap().execute_batch("VACUUM").unwrap();
    }
}

/// Makes recorded homes at home in the folder to which they were copied.
pub(crate) fn move_in(machine: &Path) {
    replace_in_settings(machine, HERE, machine.canonicalize().unwrap().to_str().unwrap());

    for home in homes_with_places(machine) {
        replace_in_places(&home, HERE, machine.canonicalize().unwrap().to_str().unwrap());
    }

    let home = machine.join(HOME_WITH_PHONE);
    if !home.exists() {
        return;
    }

    choose_free_port(&home.join("gallery/record.json"), &machine.join(phone::ACCOUNT));
    for connection in entries(&home.join("gallery/connections")) {
        adopt_ledger(&connection.join("ledger"));
    }
}

/// Older recordings lack some of them.
fn homes_with_places(folder: &Path) -> Vec<PathBuf> {
    HOMES_WITH_PLACES.iter().map(|name| folder.join(name)).filter(|home| home.exists()).collect()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect()
}

/// Older recordings have no settings.
fn replace_in_settings(machine: &Path, old: &str, new: &str) {
    let folders = SETTINGS.iter().map(|name| machine.join(name)).filter(|folder| folder.exists());
    for file in folders.flat_map(|folder| entries(&folder)) {
        fs::write(&file, read(&file).replace(old, new)).unwrap();
    }
}

/// Replaces a text where a home names the places of its published links, its vaults and its other copies.
fn replace_in_places(home: &Path, old: &str, new: &str) {
    let gallery = home.join("gallery");
    let gallery_files = if gallery.exists() { entries(&gallery) } else { Vec::new() };

    for file in entries(home).into_iter().chain(gallery_files) {
        let is_link = file.extension().is_some_and(|extension| extension == "link" || extension == "chosen");
        if is_link || FILES_WITH_PLACES.iter().any(|name| file.ends_with(name)) {
            fs::write(&file, read(&file).replace(old, new)).unwrap();
        }
    }

    let database = Connection::open(home.join("calotype.db")).unwrap();
    // Otherwise the old text stays in the file's free space.
    database.pragma_update(None, "secure_delete", true).unwrap();

    let mut select = database.prepare("SELECT space, key, value FROM kv").unwrap();
    let rows = select.query_map([], |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?))).unwrap();
    let rows: Vec<(String, Vec<u8>, Vec<u8>)> = rows.map(Result::unwrap).collect();

    let replaced = |bytes: &[u8]| {
        str::from_utf8(bytes).map_or(bytes.to_vec(), |text| text.replace(old, new).into_bytes())
    };

    // The record of a backup or a tree is stored under a hash of its place, and so are the parts of its list of files.
    let records = rows.iter().filter(|(space, ..)| space == "further_copies");
    let mut new_hashes: BTreeMap<Vec<u8>, Vec<u8>> =
        records.map(|(_, key, value)| (key.clone(), copy_key(&replaced(value)))).collect();

    // The notes of an export are stored under a hash of its album and its folder.
    let mut select = database.prepare("SELECT album FROM albums").unwrap();
    for album in select.query_map([], |row| row.get::<_, Vec<u8>>(0)).unwrap().map(Result::unwrap) {
        for folder in NOTED_EXPORTS {
            let hash_below = |machine: &str| {
                let path = format!("{machine}/{folder}");
                blake3::hash(&[&album, path.as_bytes()].concat()).as_bytes().to_vec()
            };
            new_hashes.insert(hash_below(old), hash_below(new));
        }
    }

    for (space, key, value) in &rows {
        let new_hash = key.get(..blake3::OUT_LEN).and_then(|hash| new_hashes.get(hash));
        let new_key = new_hash.map_or_else(|| replaced(key), |hash| [hash, &key[hash.len()..]].concat());
        let new_value = replaced(value);
        if (&new_key, &new_value) == (key, value) {
            continue;
        }

        let update = "UPDATE kv SET key = ?3, value = ?4, chk = ?5 WHERE space = ?1 AND key = ?2";
        let checksum = row_checksum(space, &new_key, &new_value);
        database.execute(update, params![space, key, new_key, new_value, checksum]).unwrap();
    }
}

/// The key that the release gives the record of a backup or a tree.
fn copy_key(record: &[u8]) -> Vec<u8> {
    let record: Value = serde_json::from_slice(record).unwrap();
    let name = json!([record["kind"], record["place"]]).to_string();

    blake3::hash(name.as_bytes()).as_bytes().to_vec()
}

/// The checksum that the release gives a row of the table `kv`.
fn row_checksum(space: &str, key: &[u8], value: &[u8]) -> Vec<u8> {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&(space.len() as u64).to_le_bytes());
    hasher.update(&(key.len() as u64).to_le_bytes());
    hasher.update(space.as_bytes()).update(key).update(value);
    hasher.finalize().as_bytes()[..16].to_vec()
}

/// Gives the home and the phone the same new port, because the recorded one may be taken here.
fn choose_free_port(record_file: &Path, account_file: &Path) {
    // As the program does, look below the ports that the system gives to outgoing connections.
    let mut candidates = (0..100).map(|_| rand::thread_rng().gen_range(20_000..32_000_u16));
    let port = candidates.find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok()).unwrap();

    let mut record: Value = serde_json::from_str(&read(record_file)).unwrap();
    let old_address = format!("127.0.0.1:{}", record["ports"]["connections_here"]);
    let new_address = format!("127.0.0.1:{port}");
    record["ports"]["connections_here"] = port.into();

    fs::write(record_file, record.to_string().replace(&old_address, &new_address)).unwrap();
    fs::write(account_file, read(account_file).replace(&old_address, &new_address)).unwrap();
}

/// A ledger's first line names the inode and the time of birth of its file, and a copy counts as lost. This one is to count as the
/// original, as it does after an update of the program.
fn adopt_ledger(file: &Path) {
    let text = read(file);
    let (first_line, changes) = text.split_once('\n').unwrap();
    let (_checksum, head) = first_line.split_once(' ').unwrap();

    let metadata = file.metadata().unwrap();
    let mut head: Value = serde_json::from_str(head).unwrap();
    head[0] = json!([metadata.ino(), metadata.created().ok()]);

    let head = head.to_string();
    let checksum = crc32fast::hash(head.as_bytes());
    fs::write(file, format!("{checksum:08x} {head}\n{changes}")).unwrap();
}

/// The space, the key and the value of each small value in a home's database.
pub(crate) fn stored_rows(home: &Path) -> Vec<(String, Vec<u8>, Vec<u8>)> {
    let db = Connection::open(home.join(store::backup::DATABASE)).unwrap();
    let mut query = db.prepare("SELECT space, key, value FROM kv").unwrap();
    let rows = query.query_map([], |row| row.try_into()).unwrap();
    rows.map(Result::unwrap).collect()
}
