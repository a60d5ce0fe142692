//! What a tree tells the apps that show its pictures: its files by number or by a search.

use super::state::{Entry, Upload};
use super::{Fate, Tree};
use crate::Resource;
use crate::search::Found;

impl Upload {
    /// Its hash in the album, if that has it or had it.
    pub(super) fn album_hash(&self) -> Option<&String> {
        match &self.fate {
            Some(Fate::Added(hash)) => Some(hash),
            Some(Fate::Removed) => Some(&self.hash),
            _ => None,
        }
    }

    /// One that waits counts too: the apps list a folder again only if its ETag changes, and adding a file does not change that.
    pub(super) fn has_preview(&self) -> bool {
        matches!(self.fate, None | Some(Fate::Added(_)))
    }
}

/// Calls `visit` with each entry beneath a folder, and its path. `path` is that of the folder.
fn walk(folder: &Entry, path: &mut Vec<String>, visit: &mut dyn FnMut(&[String], &Entry)) {
    for (name, entry) in &folder.children {
        path.push(name.clone());
        visit(path, entry);
        walk(entry, path, visit);
        path.pop();
    }
}

/// The entry with this number beneath a folder, and its name.
fn find_number(folder: &Entry, number: u64) -> Option<(&String, &Entry)> {
    folder.children.iter().find_map(|(name, entry)| {
        if entry.number == number { Some((name, entry)) } else { find_number(entry, number) }
    })
}

impl Tree {
    pub(crate) fn with_number(&self, number: u64) -> Option<Resource> {
        let state = &self.stored.lock().state;
        let (name, entry) = find_number(state.get(&[])?, number)?;

        Some(self.resource(state, name, entry))
    }

    /// All files and folders of which `is_wanted` says so, given the path.
    pub(crate) fn select(&self, is_wanted: impl Fn(&[String], &Resource) -> bool) -> Vec<Found> {
        let state = &self.stored.lock().state;
        let Some(top) = state.get(&[]) else { return Vec::new() };

        let mut selected = Vec::new();
        walk(top, &mut Vec::new(), &mut |path, entry| {
            let resource = self.resource(state, path.last().map_or("", String::as_str), entry);
            if is_wanted(path, &resource) {
                selected.push(Found { path: path.to_vec(), resource });
            }
        });
        selected
    }
}
