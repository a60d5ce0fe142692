//! Devices with real albums and ciphers, each with its own copy of a folder. Files and deletions travel late and in any order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::fact::{Fact, Image};
use crdt::id::{AlbumId, BlobHash, HeaderHash, Incarnation};
use crdt::keys::{Certificate, KeyPair};
use crdt::{Album, Author, Draft, Trust};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use vault_format::*;

pub(crate) type Folder = BTreeMap<String, Vec<u8>>;
/// A new file, or a deletion.
pub(crate) type Change = (String, Option<Vec<u8>>);

pub(crate) fn root(user: u8) -> KeyPair {
    KeyPair::from_seed(&[user; 32])
}

pub(crate) fn author(user: u8) -> Author {
    let device = KeyPair::from_seed(&[100 + user; 32]);
    Author {
        certificate: Certificate::issue(&root(user), &device.public()),
        device,
        incarnation: Incarnation([0; 16]),
    }
}

pub(crate) struct Device {
    pub author: Author,
    pub reader: KeyPair,
    pub album: Album,
    pub blobs: BTreeMap<BlobHash, Vec<u8>>,
    pub catalog: Catalog,
    pub folder: Folder,
    pub to_send: Vec<Change>,
    pub to_get: Vec<Change>,
    /// The write after these is cut off, and ends the visit.
    pub writes_left: usize,
    pub sees_storage: bool,
    pub claim: Option<Claim>,
    pub links: Vec<crdt::id::PublicKey>,
    pub known: Vec<Certificate>,
    pub rng: ChaCha8Rng,
}

impl Device {
    pub(crate) fn new(user: u8, album: AlbumId, folder: &Folder) -> Device {
        Device {
            author: author(user),
            reader: author(user).device,
            album: Album::empty(album),
            blobs: BTreeMap::new(),
            catalog: Catalog::new(album, []),
            folder: folder.clone(),
            to_send: Vec::new(),
            to_get: Vec::new(),
            writes_left: usize::MAX,
            sees_storage: false,
            claim: None,
            links: Vec::new(),
            known: (0..6).map(|user| author(user).certificate).collect(),
            rng: ChaCha8Rng::seed_from_u64(user.into()),
        }
    }

    pub(crate) fn owner() -> Device {
        let (album, _) =
            Album::create(&author(0), crdt::id::AlbumSeed([0; 16]), "holidays", "alice", 0).unwrap();
        let device = Device::new(0, album.id(), &Folder::new());
        Device { album, ..device }
    }

    /// What the 24 words bring back.
    pub(crate) fn recovered(user: u8, album: AlbumId, folder: &Folder) -> Device {
        let mut device = Device { reader: root(user), ..Device::new(user, album, folder) };
        device.read();
        device
    }

    pub(crate) fn edit(&mut self, fact: Fact) -> Option<HeaderHash> {
        let ops = self.album.author(&self.author, Draft { facts: vec![fact], removes: Vec::new() }).ok()?;
        Some(ops.last()?.hash)
    }

    pub(crate) fn add_photo(&mut self) -> Option<(HeaderHash, BlobHash)> {
        let bytes = self.rng.r#gen::<[u8; 32]>().to_vec();
        let (hash, name) = (BlobHash(blake3::hash(&bytes).into()), "sunset.jpg".to_owned());
        let image = Image {
            name,
            hash,
            size: 32,
            at: 0,
            shape: None,
            taken: None,
            damaged: false,
            preview: None,
            version: None,
        };
        let op = self.edit(Fact::Image(image))?;
        self.blobs.insert(hash, bytes);
        Some((op, hash))
    }

    pub(crate) fn survey(&self) -> Survey {
        Survey::new(&self.catalog, &self.album)
    }

    pub(crate) fn read(&mut self) {
        let logs = self.folder.iter().filter(|(path, _)| path.starts_with("log/"));
        self.catalog.note_listing(
            logs.filter_map(|(path, it)| Some((Name::from_path(path)?, Some(it.len() as u64)))).collect(),
        );
        while let Some(name) = self.catalog.to_read(&self.album).pop() {
            let readers = std::slice::from_ref(&self.reader);
            let read =
                LogFile::open(name, &self.folder[&name.log_path()], self.catalog.key_of(&name), readers);
            self.catalog.note_read(name, read.clone().map(|it| it.0), self.album.op_count());
            if self.catalog.takes_ops(&name, &self.album) {
                for op in read.into_iter().flat_map(|it| it.1) {
                    self.album.receive(Arc::new(op), Trust::Verify);
                }
            }
        }
    }

    pub(crate) fn fetch(&self, blob: BlobHash) -> Option<Vec<u8>> {
        let (piece, pack) = self.survey().locate(blob, &|pack| self.is_whole(pack))?.pop()?;
        let range = pack.range_of(|it| *it == piece);
        let sealed = self.folder[&pack.name.pack_path()][range.start as usize..range.end as usize].to_vec();
        pack.open(sealed, |it| *it == piece, |pieces| pieces[0].1.to_vec())
    }

    fn is_whole(&self, pack: &Name) -> bool {
        self.folder.get(&pack.pack_path()).is_some_and(|bytes| Name::of(bytes) == *pack)
    }

    fn change(&mut self, path: String, mut bytes: Option<Vec<u8>>) -> Option<()> {
        if let (0, Some(bytes)) = (self.writes_left, &mut bytes) {
            bytes.truncate(bytes.len() / 2);
        }
        apply(&mut self.folder, (path.clone(), bytes.clone()));
        self.to_send.push((path, bytes));
        self.writes_left = self.writes_left.checked_sub(1)?;
        Some(())
    }

    fn write(&mut self, news: &PackNews) -> Option<()> {
        let (certificate, known) = (self.author.certificate.clone(), self.known.clone());
        let writer = Writer {
            certificate,
            known,
            links: self.links.clone(),
            ended_links: Vec::new(),
            claim: self.claim.clone(),
            now: 0,
            merge_at: 5,
        };
        while let Some(draft) = self.survey().next_log(&self.album, &writer, news, &|_| false) {
            let (file, bytes) = draft.seal(&self.author.device, &mut self.rng);
            self.change(file.name.log_path(), Some(bytes))?;
            self.catalog.insert(file);
        }
        Some(())
    }

    pub(crate) fn check(&mut self) {
        self.catalog = Catalog::new(self.album.id(), []);
        self.read();
        let lost = self.survey().packs().map(|pack| pack.name).filter(|it| !self.is_whole(it)).collect();
        self.write(&PackNews { lost, ..PackNews::default() });
    }

    /// `None` if it was cut off.
    pub(crate) fn visit(&mut self) -> Option<()> {
        self.read();
        let (files, mut news) = (album_files(&self.album), PackNews::default());
        let strays = self.survey().stray_packs(&files);
        news.added.extend(strays.iter().filter(|it| self.is_whole(&it.name)).map(|it| Pack::clone(it)));
        self.write(&news)?;
        if !is_member(&self.album, &self.author.certificate) {
            return Some(());
        }
        self.catalog.forget_vanished();
        let survey = self.survey();
        let mut packs = Vec::new();
        for pieces in Pack::fill(files.iter().flat_map(|file| survey.lacking(file.blob, file.size))) {
            packs.extend(Pack::seal(
                pieces,
                |piece, to| self.blobs.get(&piece.blob).map(|it| to.extend(it)),
                &mut self.rng,
            ));
        }
        let deleter =
            Deleter { device: self.author.certificate.device, now: 0, sees_storage: self.sees_storage };
        for (pack, step) in survey.purge_steps(&purged_blobs(&self.album, &self.album.purges()), deleter) {
            match step {
                PurgeStep::Rewrite(staying) => {
                    let file = self.folder.get(&pack.name.pack_path()).cloned();
                    packs.extend(file.and_then(|file| pack.rewrite(file, staying, &mut self.rng)));
                }
                PurgeStep::Delete(rest) if rest.as_ref().is_none_or(|it| self.is_whole(&it.name)) => {
                    self.change(pack.name.pack_path(), None)?;
                    news.deleted.insert(pack.name);
                }
                _ => {}
            }
        }
        for (pack, bytes) in packs {
            self.change(pack.name.pack_path(), Some(bytes))?;
            news.added.push(pack);
        }
        self.write(&news)?;
        for old in self.survey().spent_logs(deleter).into_iter().flat_map(|it| it.1) {
            self.change(old.log_path(), None)?;
        }
        Some(())
    }
}

pub(crate) fn apply(folder: &mut Folder, (path, bytes): Change) {
    folder.remove(&path);
    folder.extend(bytes.map(|bytes| (path, bytes)));
}

/// Takes a share of the changes out of a queue. Only those of one file keep their order.
pub(crate) fn some_of(queue: &mut Vec<Change>, share: f64, rng: &mut ChaCha8Rng) -> Vec<Change> {
    let mut held_back = BTreeSet::new();
    let goes = |(path, _): &mut Change| {
        if !rng.gen_bool(share) {
            held_back.insert(path.clone());
        }
        !held_back.contains(path)
    };
    queue.extract_if(.., goes).collect()
}
