//! The faces of one album with their groups, in memory and on the disk.
//!
//! A photo has a row under its hash, and each of its faces one under a key made of that. A photo that lacks a row, after a crash
//! or damage, is looked at again.
//!
//! ```text
//! photo: number of faces | quarter turns | is of the original | is a crowd | has failed | method     (a byte each)
//! face:  group, or 0 (4 bytes) | is hidden (1) | Face::to_bytes
//! ```

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::path::PathBuf;

use crdt::id::BlobHash;
use crdt::note::people::Area;
use faces::{Face, Found, Groups, Label};
use serde::{Deserialize, Serialize};
use store::{Blobs, CacheTable, Hash};

use super::plan::{Job, Plan};

const ROW_BYTES_MAX: usize = size_of::<Label>() + 1 + Face::BYTES;
/// Counts the changes to how faces are found and grouped. Photos with faces of an earlier method are looked at again. The rows of
/// the first lack this byte.
const METHOD: u8 = 1;

/// How far the model is with an album.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaceCounts {
    pub faces: u64,
    /// Photos that it has looked at.
    pub indexed: u64,
    /// Those of them with more faces than are kept.
    pub crowds: u64,
    /// Photos that cannot be decoded.
    pub failed: u64,
    /// All photos.
    pub of: u64,
}

/// What the model has made of one photo.
pub(super) struct Scan {
    pub faces: Vec<KeptFace>,
    quarter_turns: u8,
    is_of_original: bool,
    is_crowd: bool,
    has_failed: bool,
    method: u8,
}

pub(super) struct KeptFace {
    pub face: Face,
    /// Only clear faces have one.
    pub group: Option<Label>,
    /// A group is hidden if any of its faces is, so also after it has grown.
    pub is_hidden: bool,
}

impl Scan {
    pub(super) fn new(job: Job, found: Option<Found>) -> Scan {
        let (has_failed, Found { faces, is_crowd }) = (found.is_none(), found.unwrap_or_default());
        let faces = faces.into_iter().map(|face| KeptFace { face, group: None, is_hidden: false }).collect();
        Scan {
            faces,
            quarter_turns: job.quarter_turns,
            is_of_original: job.has_original,
            is_crowd,
            has_failed,
            method: METHOD,
        }
    }

    fn row(&self) -> Vec<u8> {
        let flags = [self.is_of_original, self.is_crowd, self.has_failed].map(u8::from);
        [&[self.faces.len() as u8, self.quarter_turns][..], &flags, &[self.method]].concat()
    }

    fn read(file: BlobHash, rows: &HashMap<Hash, Vec<u8>>) -> Option<Scan> {
        // The row of a face is longer.
        let row = rows.get(&file.0).filter(|row| row.len() <= 6)?;
        let (&[count, quarter_turns, flags @ ..], method) = row.split_first_chunk::<5>()?;
        let [is_of_original, is_crowd, has_failed] = flags.map(|flag| flag != 0);
        let faces = (0..count.into()).map(|number| KeptFace::read(rows.get(&key(file, number))?));
        Some(Scan {
            faces: faces.collect::<Option<_>>()?,
            quarter_turns,
            is_of_original,
            is_crowd,
            has_failed,
            method: method.first().copied().unwrap_or(0),
        })
    }

    /// Hides the faces that were hidden in an earlier scan of the photo. Their group may get another label now.
    fn hide_as_in(&mut self, former: &Scan) {
        let area = |kept: &KeptFace| {
            let faces::Area { x, y, width, height } = kept.face.area;
            Area::new([x, y, width, height].map(f64::from))
        };
        let hidden: Vec<Area> = former.faces.iter().filter(|kept| kept.is_hidden).filter_map(area).collect();

        for kept in &mut self.faces {
            kept.is_hidden = area(kept).is_some_and(|new| hidden.iter().any(|old| old.is_same_face(new)));
        }
    }

    fn keys(&self, file: BlobHash) -> impl Iterator<Item = Hash> + use<> {
        (0..self.faces.len()).map(move |number| key(file, number)).chain([file.0])
    }
}

impl KeptFace {
    fn row(&self) -> Vec<u8> {
        [&self.group.unwrap_or(0).to_le_bytes()[..], &[self.is_hidden.into()], &self.face.to_bytes()].concat()
    }

    fn read(row: &[u8]) -> Option<KeptFace> {
        let (&[group @ .., is_hidden], face) = row.split_first_chunk::<5>()?;
        let group = Some(Label::from_le_bytes(group)).filter(|group| *group != 0);
        Some(KeptFace { face: Face::from_bytes(face)?, group, is_hidden: is_hidden != 0 })
    }
}

/// No file has a hash so near to another's.
fn key(BlobHash(mut key): BlobHash, face: usize) -> Hash {
    key[31] ^= face as u8 + 1;
    key
}

pub(super) struct FaceTable {
    stored: CacheTable,
    /// That of `stored` after the last write.
    mark: u64,
    scans: BTreeMap<BlobHash, Scan>,
    groups: Groups<BlobHash>,
}

impl FaceTable {
    pub(super) fn load(path: PathBuf) -> io::Result<FaceTable> {
        let (stored, mut rows, mut groups) =
            (CacheTable::at(path, ROW_BYTES_MAX as u16), HashMap::new(), Groups::default());
        stored.for_each(|key, row| _ = rows.insert(*key, row.to_vec()));
        let files = rows.keys().map(|key| BlobHash(*key));
        let scans: BTreeMap<_, _> = files.filter_map(|file| Some((file, Scan::read(file, &rows)?))).collect();
        for (file, scan) in &scans {
            scan.keys(*file).for_each(|key| _ = rows.remove(&key));
            for (number, kept) in scan.faces.iter().enumerate() {
                if let Some(group) = kept.group {
                    groups.restore((*file, number), &kept.face.vector, group);
                }
            }
        }
        // No purge would find these.
        stored.remove(&Vec::from_iter(rows.into_keys()))?;
        Ok(FaceTable { mark: stored.mark(), stored, scans, groups })
    }

    /// `false` if somebody else has changed or deleted the file.
    pub(super) fn is_as_stored(&self) -> bool {
        self.mark == self.stored.mark()
    }

    pub(super) fn scans(&self) -> &BTreeMap<BlobHash, Scan> {
        &self.scans
    }

    /// Whether the model has yet to see a photo as well as it can now.
    pub(super) fn lacks(&self, file: &BlobHash, job: &Job) -> bool {
        let is_stale = |scan: &Scan| {
            // If the original has been freed since, its preview would show less than is known.
            let is_outdated =
                scan.method < METHOD && !scan.faces.is_empty() && (job.has_original || !scan.is_of_original);
            is_outdated
                || scan.quarter_turns != job.quarter_turns
                || (job.has_original && !scan.is_of_original)
        };
        (job.has_original || job.preview.is_some()) && self.scans.get(file).is_none_or(is_stale)
    }

    pub(super) fn counts(&self, plan: &Plan) -> FaceCounts {
        let sum = |of: fn(&Scan) -> u64| self.scans.values().map(of).sum();
        FaceCounts {
            faces: sum(|scan| scan.faces.len() as u64),
            indexed: sum(|scan| (!scan.has_failed).into()),
            crowds: sum(|scan| scan.is_crowd.into()),
            failed: sum(|scan| scan.has_failed.into()),
            of: plan.len() as u64,
        }
    }

    /// Groups and stores the faces of some photos, in place of those that they had.
    pub(super) fn add(&mut self, mut scans: Vec<(BlobHash, Scan)>, blobs: &Blobs) -> io::Result<()> {
        let files: Vec<BlobHash> = scans.iter().map(|(file, _)| *file).collect();
        let former = files.iter().filter_map(|file| self.scans.get(file)).flat_map(|scan| &scan.faces);
        let hidden: BTreeSet<Label> =
            former.filter(|kept| kept.is_hidden).filter_map(|kept| kept.group).collect();
        for (file, scan) in &mut scans {
            if let Some(former) = self.scans.get(file) {
                scan.hide_as_in(former);
            }
        }
        self.remove(&files)?;
        let (mut rows, mut clear) = (Vec::new(), Vec::new());
        for (file, scan) in &scans {
            rows.push((file.0, scan.row()));
            for (number, kept) in scan.faces.iter().enumerate() {
                match kept.face.is_clear {
                    true => clear.push(((*file, number), &kept.face.vector)),
                    false => rows.push((key(*file, number), kept.row())),
                }
            }
        }
        let labels = self.groups.add(&clear);
        self.scans.extend(scans);
        for ((file, number), label) in labels {
            let Some(kept) = self.scans.get_mut(&file).and_then(|scan| scan.faces.get_mut(number)) else {
                continue;
            };
            kept.group = Some(label);
            kept.is_hidden |= hidden.contains(&label);
            rows.push((key(file, number), kept.row()));
        }
        self.write(|stored| stored.put(&rows, blobs))
    }

    /// Returns whether there is such a group.
    pub(super) fn hide(&mut self, group: Label, is_hidden: bool) -> io::Result<bool> {
        let mut rows = HashMap::new();
        for (file, scan) in &mut self.scans {
            for (number, kept) in
                scan.faces.iter_mut().enumerate().filter(|(_, kept)| kept.group == Some(group))
            {
                kept.is_hidden = is_hidden;
                rows.insert(key(*file, number), kept.row());
            }
        }
        let keys: Vec<Hash> = rows.keys().copied().collect();
        self.write(|stored| stored.change(&keys, |key, _| rows.get(key).cloned()))?;
        Ok(!keys.is_empty())
    }

    pub(super) fn keep_only(&mut self, plan: &Plan) -> io::Result<()> {
        self.remove_where(|file, _| !plan.contains_key(file))
    }

    pub(super) fn retry_failed(&mut self) -> io::Result<()> {
        self.remove_where(|_, scan| scan.has_failed)
    }

    fn remove_where(&mut self, goes: impl Fn(&BlobHash, &Scan) -> bool) -> io::Result<()> {
        let files = self.scans.iter().filter(|(file, scan)| goes(file, scan)).map(|(file, _)| *file);
        self.remove(&Vec::from_iter(files))
    }

    /// Overwrites their rows.
    pub(super) fn remove(&mut self, files: &[BlobHash]) -> io::Result<()> {
        let mut keys = Vec::new();
        for (file, scan) in files.iter().filter_map(|file| self.scans.remove_entry(file)) {
            keys.extend(scan.keys(file));
            for (kept, group) in scan.faces.iter().filter_map(|kept| Some((kept, kept.group?))) {
                self.groups.remove(file, &kept.face.vector, group);
            }
        }
        self.write(|stored| stored.remove(&keys))
    }

    fn write(&mut self, write: impl FnOnce(&CacheTable) -> io::Result<()>) -> io::Result<()> {
        write(&self.stored).map(|()| self.mark = self.stored.mark())
    }
}
