//! The file that makes a tree durable. Each line is a CRC-32 in hex, a space, and JSON. The first has the file's identity and a
//! whole state, and each further one a change.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use platform::{disk, private};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::state::{Change, State};

/// The file is written anew when it has so many more changes than two for each entry.
const SPARE_CHANGES_MAX: u64 = 1_000;

/// What a copy of a file does not share with it: its inode and its time of birth. The disk's number may change at a restart.
type Identity = (u64, Option<SystemTime>);

pub(super) struct Ledger {
    folder: PathBuf,
    /// `None` after a failure that leaves open what is on the disk.
    file: Option<File>,
    len: u64,
    change_count: u64,
}

fn identity(file: &File) -> io::Result<Identity> {
    // NTFS gives a file the birth of the one that it replaces, but does not use an id twice.
    let birth = file
        .metadata()?
        .created()
        .ok()
        .filter(|_| platform::names::Style::HERE != platform::names::Style::Windows);
    Ok((disk::open_file_id(file)?.1, birth))
}

fn encode(value: &impl Serialize) -> io::Result<Vec<u8>> {
    let json = serde_json::to_string(value)?;
    Ok(format!("{:08x} {json}\n", crc32fast::hash(json.as_bytes())).into_bytes())
}

fn decode<T: DeserializeOwned>(line: &[u8]) -> Option<T> {
    let (crc, json) = std::str::from_utf8(line).ok()?.strip_suffix('\n')?.split_once(' ')?;
    (u32::from_str_radix(crc, 16) == Ok(crc32fast::hash(json.as_bytes())))
        .then(|| serde_json::from_str(json).ok())?
}

fn open_file(folder: &Path) -> io::Result<File> {
    private::file().read(true).create(true).truncate(false).open(folder.join("ledger"))
}

/// Whether the ledger was written as another file. Only its beginning is read.
pub(super) fn is_copy(folder: &Path) -> io::Result<bool> {
    let file = File::open(folder.join("ledger"))?;
    let mut reader = BufReader::new(&file);

    // The identity is the first item of the array behind the checksum.
    reader.skip_until(b'[')?;
    let written_as: Identity =
        serde::Deserialize::deserialize(&mut serde_json::Deserializer::from_reader(reader))?;
    Ok(written_as != identity(&file)?)
}

impl Ledger {
    pub(crate) fn create(folder: &Path, state: &State) -> io::Result<Ledger> {
        let mut ledger = Ledger { folder: folder.to_owned(), file: None, len: 0, change_count: 0 };
        ledger.rewrite(state).map(|()| ledger)
    }

    /// The state is marked as lost if the file is missing, damaged, a copy, or ends before `known_serial`.
    pub(crate) fn open(folder: &Path, known_serial: u64) -> io::Result<(Ledger, State)> {
        let file = open_file(folder)?;
        let (mut reader, mut line) = (BufReader::new(&file), Vec::new());
        let (mut len, mut change_count) = (reader.read_until(b'\n', &mut line)? as u64, 0);
        let (written_as, state) = decode::<(Identity, State)>(&line).unzip();
        let mut state = state.unwrap_or_default();
        loop {
            line.clear();
            reader.read_until(b'\n', &mut line)?;
            let Some(change) = decode(&line).filter(|change| state.check(change).is_ok()) else { break };
            state.apply(change);
            (len, change_count) = (len + line.len() as u64, change_count + 1);
        }
        // A crash may tear the last line, of which no client was told.
        let is_whole = reader.fill_buf()?.is_empty() && state.serial >= known_serial;
        if !is_whole || written_as != Some(identity(&file)?) {
            drop(file);
            (state.is_lost, state.serial) = (true, state.serial.max(known_serial));
            return Ok((Ledger::create(folder, &state)?, state));
        }
        file.set_len(len)?;
        // What a killed process has written may not be on the disk yet, and is about to be listed.
        disk::sync_data(&file)?;
        disk::sync_folder(folder)?;
        Ok((Ledger { folder: folder.to_owned(), file: Some(file), len, change_count }, state))
    }

    /// Writes a change of `state` durably.
    pub(crate) fn append(&mut self, state: &State, change: &Change) -> io::Result<()> {
        if self.file.is_none() || self.change_count > 2 * state.entry_count + SPARE_CHANGES_MAX {
            self.rewrite(state)?;
        }
        let (line, file) = (encode(change)?, self.file.take().ok_or(io::ErrorKind::NotFound)?);
        if let Err(error) = disk::write_all_at(&file, &line, self.len) {
            self.file = file.set_len(self.len).ok().map(|()| file);
            return Err(error);
        }
        disk::sync_data(&file).inspect_err(|_| drop(file.set_len(self.len)))?;
        (self.file, self.len, self.change_count) =
            (Some(file), self.len + line.len() as u64, self.change_count + 1);
        Ok(())
    }

    fn rewrite(&mut self, state: &State) -> io::Result<()> {
        let new = disk::temp_file(&self.folder.join(super::TEMPORARY))?;
        let line = encode(&(identity(new.as_file())?, state))?;
        disk::write_all_at(new.as_file(), &line, 0)?;
        disk::sync(new.as_file())?;
        self.file = None;
        disk::persist(new, &self.folder.join("ledger"))?;
        disk::sync_folder(&self.folder)?;
        (self.file, self.len, self.change_count) = (Some(open_file(&self.folder)?), line.len() as u64, 0);
        Ok(())
    }
}
