//! A tree in memory, and the changes that lead from one state to the next. It touches no file.

use std::collections::{BTreeMap, BTreeSet};

use axum::http::StatusCode;
use platform::deleting::{Permit, Reason};
use serde::{Deserialize, Serialize};

use super::{EarlierFile, Fate};
use crate::limits::{DEPTH_MAX, ENTRIES_MAX};
use crate::temporary::is_temporary;
use crate::{Refusal, Result};

#[derive(Default, Serialize, Deserialize)]
pub(super) struct State {
    /// Rises with each change.
    pub serial: u64,
    /// Whether changes may be missing that the client was told of.
    pub is_lost: bool,
    pub received: u64,
    pub uploads: BTreeMap<u64, Upload>,
    /// The uploads whose bytes are in the connection's folder.
    pub on_disk: BTreeSet<u64>,
    pub entry_count: u64,
    /// What follows the number in `oc:id`. Trees of earlier releases have none, and keep their ids.
    #[serde(default)]
    pub id_ending: Option<String>,
    root: Entry,
}

/// A file or folder.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Entry {
    pub number: u64,
    /// The serial of the last change beneath it.
    pub version: u64,
    pub size: u64,
    pub modified: u64,
    /// `None` for a folder.
    pub upload: Option<u64>,
    pub children: BTreeMap<String, Entry>,
}

/// The content that one PUT has brought.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Upload {
    /// The path under which it goes to the album.
    pub path: String,
    /// Its name in the connection's folder.
    pub file_name: String,
    pub size: u64,
    pub hash: String,
    pub checksum: Option<String>,
    pub created: Option<u64>,
    /// The earliest time that the sender has stated.
    pub made: Option<u64>,
    /// `None` while it waits for the album.
    pub fate: Option<Fate>,
    /// Number of entries that have it.
    pub links: u64,
    /// The files whose path it has taken, while it has its bytes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<EarlierFile>,
    /// Upright width and height; `None` until the album was asked. They have a file of their own (`sides`).
    #[serde(skip)]
    pub sides: Option<(u32, u32)>,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Change {
    Folder {
        path: Vec<String>,
        modified: u64,
    },
    File {
        path: Vec<String>,
        modified: u64,
        number: u64,
        upload: Box<Upload>,
    },
    Touch {
        path: Vec<String>,
        modified: u64,
    },
    Delete {
        path: Vec<String>,
    },
    Copy {
        from: Vec<String>,
        to: Vec<String>,
        is_deep: bool,
    },
    Move {
        from: Vec<String>,
        to: Vec<String>,
    },
    Settle(Vec<(u64, Fate)>),
    /// A whole file that the ledger does not name, as after a crash. It goes to the album, and is not listed.
    Found {
        number: u64,
        upload: Box<Upload>,
    },
}

impl Entry {
    fn count(&self) -> u64 {
        1 + self.children.values().map(Entry::count).sum::<u64>()
    }

    fn height(&self) -> usize {
        self.children.values().map(|child| child.height() + 1).max().unwrap_or(0)
    }

    fn visit(&mut self, path: &str, visit: &mut dyn FnMut(&str, &mut Entry)) {
        visit(path, self);
        for (name, child) in &mut self.children {
            child.visit(&format!("{path}/{name}"), visit);
        }
    }

    /// Puts an entry, or none, at a path beneath this folder. Returns what was there.
    fn replace(&mut self, path: &[String], new: Option<Entry>, serial: u64) -> Option<Entry> {
        let new_size = new.as_ref().map_or(0, |entry| entry.size);
        let old = match (path.split_first()?, new) {
            ((name, []), Some(entry)) => self.children.insert(name.clone(), entry),
            ((name, []), None) => self.children.remove(name),
            ((name, rest), new) => self.children.get_mut(name)?.replace(rest, new, serial),
        };
        self.size = self.size + new_size - old.as_ref().map_or(0, |entry| entry.size);
        self.version = serial;
        old
    }
}

impl Upload {
    /// Gives it its path. Empty, hidden and temporary files are held back until they get another.
    fn name(&mut self, path: &str) {
        let is_held_back =
            self.size == 0 || path.split('/').any(|name| name.starts_with('.')) || is_temporary(path);
        if matches!(self.fate, None | Some(Fate::Other)) && !is_held_back {
            (self.path, self.fate) = (path.to_owned(), None);
        }
    }

    /// What may be a photo is kept until the album has it, even if its client deletes it.
    /// `None` while its bytes are needed.
    fn permit(&self) -> Option<Permit> {
        let reason = match self.fate {
            None | Some(Fate::Refused(_)) => return None,
            Some(Fate::Other) if self.links > 0 => return None,
            Some(Fate::Added(_)) => Reason::Proved,
            // Its client has deleted it, or a member has removed it from the album.
            Some(Fate::Other | Fate::Removed) => Reason::Chosen,
        };
        Some(Permit::because(reason))
    }
}

impl State {
    pub(crate) fn get(&self, path: &[String]) -> Option<&Entry> {
        path.iter().try_fold(&self.root, |entry, name| entry.children.get(name))
    }

    pub(crate) fn on_disk(&self) -> impl Iterator<Item = (u64, &Upload)> {
        self.on_disk.iter().filter_map(|number| Some((*number, self.uploads.get(number)?)))
    }

    pub(crate) fn check_file(&self, path: &[String]) -> Result<()> {
        match self.get(path) {
            Some(Entry { upload: None, .. }) => Err(Refusal::not_allowed("a folder has this name")),
            old => self.check_place(path, u64::from(old.is_none()), 0),
        }
    }

    pub(crate) fn check(&self, change: &Change) -> Result<()> {
        let existing = |path: &[String]| match path {
            [] => Err(Refusal::forbidden("the top folder stays as it is")),
            _ => self.get(path).ok_or_else(Refusal::not_found),
        };
        match change {
            Change::Folder { path, .. } if self.get(path).is_some() => {
                Err(Refusal::not_allowed("this name is taken"))
            }
            Change::Folder { path, .. } => self.check_place(path, 1, 0),
            Change::File { path, .. } => self.check_file(path),
            Change::Touch { path, .. } | Change::Delete { path } => existing(path).map(drop),
            Change::Copy { from, to, .. } | Change::Move { from, to } => {
                let entry = existing(from)?;
                if to.starts_with(from) || from.starts_with(to) {
                    return Err(Refusal::forbidden("one of the two paths lies within the other"));
                }
                let more = if matches!(change, Change::Copy { .. }) { entry.count() } else { 0 };
                self.check_place(to, more, entry.height())
            }
            Change::Settle(_) | Change::Found { .. } => Ok(()),
        }
    }

    fn check_place(&self, path: &[String], more_entries: u64, height: usize) -> Result<()> {
        if path.len() + height > DEPTH_MAX {
            return Err(Refusal::bad(format!("a path has at most {DEPTH_MAX} names")));
        }
        if self.entry_count.max(self.on_disk.len() as u64) + more_entries > ENTRIES_MAX {
            let why = format!("a connection has at most {ENTRIES_MAX} files and folders; make a new one");
            return Err(Refusal::new(StatusCode::INSUFFICIENT_STORAGE, why));
        }
        match path.split_last().and_then(|(_, parent)| self.get(parent)) {
            Some(Entry { upload: None, .. }) => Ok(()),
            _ => Err(Refusal::new(StatusCode::CONFLICT, "its folder does not exist")),
        }
    }

    /// Makes a change that was checked. Returns the names of the files that are no longer needed.
    pub(crate) fn apply(&mut self, change: Change) -> Vec<(String, Permit)> {
        self.serial += 1;
        let mut touched = Vec::new();
        match change {
            Change::Folder { path, modified } => {
                self.set(&path, Some(Entry { modified, ..Entry::default() }), &mut touched);
            }
            Change::File { path, modified, number, upload } => {
                let entry = Entry {
                    number: self.get(&path).map_or(0, |old| old.number),
                    size: upload.size,
                    modified,
                    upload: Some(number),
                    ..Entry::default()
                };
                self.add_upload(number, *upload);
                self.set(&path, Some(entry), &mut touched);
            }
            Change::Found { number, upload } => self.add_upload(number, Upload { links: 1, ..*upload }),
            Change::Touch { path, modified } => {
                let entry = self.root.replace(&path, None, self.serial);
                self.root.replace(&path, entry.map(|entry| Entry { modified, ..entry }), self.serial);
            }
            Change::Delete { path } => _ = self.set(&path, None, &mut touched),
            Change::Move { from, to } => {
                let entry = self.set(&from, None, &mut touched);
                self.set(&to, entry, &mut touched);
            }
            Change::Copy { from, to, is_deep } => {
                let mut copy = self.get(&from).cloned().unwrap_or_default();
                if !is_deep && copy.upload.is_none() {
                    (copy.children, copy.size) = Default::default();
                }
                copy.visit("", &mut |_, entry| entry.number = 0);
                self.set(&to, Some(copy), &mut touched);
            }
            Change::Settle(fates) => {
                self.tell_successors(&fates);
                for (number, fate) in fates {
                    self.uploads.entry(number).and_modify(|upload| upload.fate = Some(fate));
                    touched.push(number);
                }
            }
        }
        touched.into_iter().filter_map(|number| self.release(number)).collect()
    }

    fn add_upload(&mut self, number: u64, mut upload: Upload) {
        upload.fate = Some(Fate::Other);
        upload.name(&upload.path.clone());
        self.uploads.insert(number, upload);
        self.on_disk.insert(number);
        self.received += 1;
    }

    /// As [`Entry::replace`], and numbers what has no number. `unlinked` gets the uploads that have lost an entry.
    fn set(&mut self, path: &[String], mut new: Option<Entry>, unlinked: &mut Vec<u64>) -> Option<Entry> {
        if let Some(new) = &mut new {
            new.visit(&path.join("/"), &mut |path, entry| {
                self.entry_count += 1;
                if entry.number == 0 {
                    self.serial += 1;
                    (entry.number, entry.version) = (self.serial, self.serial);
                }
                if let Some(upload) = entry.upload.and_then(|number| self.uploads.get_mut(&number)) {
                    upload.links += 1;
                    upload.name(path);
                }
            });
        }
        let new_upload = new.as_ref().and_then(|entry| entry.upload);
        let mut old = self.root.replace(path, new, self.serial)?;
        if let (Some(old_upload), Some(new_upload)) = (old.upload, new_upload) {
            self.note_overwritten(old_upload, new_upload);
        }
        old.visit("", &mut |_, entry| {
            self.entry_count -= 1;
            if let Some(number) = entry.upload {
                self.uploads.entry(number).and_modify(|upload| upload.links -= 1);
                unlinked.push(number);
            }
        });
        Some(old)
    }

    fn note_overwritten(&mut self, old_number: u64, new_number: u64) {
        if self.on_disk.contains(&new_number)
            && let Some(old) = self.uploads.get(&old_number).cloned()
            && let Some(new) = self.uploads.get_mut(&new_number)
        {
            new.note_overwritten(old_number, &old);
        }
    }

    /// An upload that was overwritten is forgotten when it is settled, so the one that has its path keeps its fate.
    fn tell_successors(&mut self, fates: &[(u64, Fate)]) {
        for number in &self.on_disk {
            let Some(upload) = self.uploads.get_mut(number) else { continue };
            for earlier in &mut upload.earlier {
                if let Some((_, fate)) = fates.iter().find(|(settled, _)| *settled == earlier.number) {
                    earlier.fate = Some(fate.clone());
                }
            }
        }
    }

    /// Forgets what is not needed of an upload. Returns the name of its file if that can go now.
    fn release(&mut self, number: u64) -> Option<(String, Permit)> {
        let upload = self.uploads.get_mut(&number)?;
        let permit = upload.permit()?;
        let file_name = std::mem::take(&mut upload.file_name);
        upload.path = String::new();
        upload.earlier = Vec::new();
        if upload.links == 0 {
            self.uploads.remove(&number);
        }
        self.on_disk.remove(&number).then_some((file_name, permit))
    }
}
