//! The one way to store a small value in the home's database, such as the last port or a known device.
//!
//! A [`Space`] is a named part of the database, with one type of key and one of value. It is declared as a constant beside the code
//! that uses it, and says what a value means that cannot be read:
//!
//! ```
//! # use node::space::{Space, IfUnreadable};
//! const GREETINGS: Space<crdt::id::AlbumId, String> = Space::json("greetings", IfUnreadable::Absent).per_album();
//! ```
//!
//! Its methods read at once. For a change they return a [`Write`], which `Node::queue` or `Handle::commit` stores.
//! A feature lists its spaces in `Feature::spaces`. By those lists a test decodes every row that a release has stored.

mod plain;

use std::collections::BTreeSet;
use std::marker::PhantomData;

use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use store::{Db, ReadError, Write};

pub use plain::Plain;

/// What a stored value means if it cannot be decoded. The methods without `try_` treat a damaged database in the same way.
pub enum IfUnreadable<V> {
    /// It is a cache, and is made again without a word.
    Remade,
    /// There is none. The user is warned.
    Absent,
    /// It is this, which errs on the safe side. The user is warned.
    Means(fn() -> V),
}

pub struct Space<K, V> {
    name: &'static str,
    /// Comes before each key. Several spaces can have one name, if their prefixes or the lengths of their keys differ.
    prefix: &'static [u8],
    is_per_album: bool,
    encode: fn(&V) -> Vec<u8>,
    decode: fn(&[u8]) -> Option<V>,
    if_unreadable: IfUnreadable<V>,
    key: PhantomData<fn(K)>,
}

/// A space with a single value. It is made with [`Space::under`].
pub type Single<V> = Space<(), V>;

/// A space whose keys are all that it says.
pub type Marks<K> = Space<K, ()>;

impl<K: Plain, V> Space<K, V> {
    /// Its values are stored as JSON.
    pub const fn json(name: &'static str, if_unreadable: IfUnreadable<V>) -> Self
    where
        V: Serialize + DeserializeOwned,
    {
        let encode = |value: &V| serde_json::to_vec(value).expect("plain data has a JSON text");
        Self::new(name, encode, |json| serde_json::from_slice(json).ok(), if_unreadable)
    }

    /// Its values are stored as bare bytes.
    pub const fn plain(name: &'static str, if_unreadable: IfUnreadable<V>) -> Self
    where
        V: Plain,
    {
        Self::new(name, V::to_stored, V::from_stored, if_unreadable)
    }

    const fn new(
        name: &'static str,
        encode: fn(&V) -> Vec<u8>,
        decode: fn(&[u8]) -> Option<V>,
        if_unreadable: IfUnreadable<V>,
    ) -> Self {
        Space { name, prefix: b"", is_per_album: false, encode, decode, if_unreadable, key: PhantomData }
    }

    pub const fn under(mut self, prefix: &'static [u8]) -> Self {
        self.prefix = prefix;
        self
    }

    /// Its keys begin with an album's id, and its values are deleted when the user quits that album.
    pub const fn per_album(mut self) -> Self {
        self.is_per_album = true;
        self
    }

    pub fn get(&self, db: &Db, key: &K) -> Option<V> {
        self.try_get(db, key).unwrap_or_else(|error| self.in_place_of_unreadable(&error))
    }

    /// Fails if the database is damaged.
    pub fn try_get(&self, db: &Db, key: &K) -> Result<Option<V>, ReadError> {
        let stored = db.get(self.name, &self.stored_key(key))?;
        Ok(stored.and_then(|bytes| self.read(&bytes)))
    }

    pub fn has(&self, db: &Db, key: &K) -> bool {
        self.get(db, key).is_some()
    }

    /// The rows whose keys begin with `start`, in the order of their bytes. `&()` gives all. One damaged row hides them all.
    pub fn scan(&self, db: &Db, start: &impl Plain) -> Vec<(K, V)> {
        self.try_scan(db, start).unwrap_or_else(|error| {
            self.in_place_of_unreadable(&error);
            Vec::new()
        })
    }

    /// Fails if the database is damaged.
    pub fn try_scan(&self, db: &Db, start: &impl Plain) -> Result<Vec<(K, V)>, ReadError> {
        let mut rows = Vec::new();
        for (key, bytes) in db.scan(self.name, &self.stored_key(start))? {
            // A key of another form belongs to another space of this name.
            if let Some(key) = self.read_key(&key) {
                rows.extend(self.read(&bytes).map(|value| (key, value)));
            }
        }
        Ok(rows)
    }

    /// The values that a backup has in this space. Blocks.
    pub fn values_in(&self, backup: &store::backup::Backup) -> Vec<V> {
        backup.values_in(self.name).iter().filter_map(|bytes| self.read(bytes)).collect()
    }

    #[must_use]
    pub fn put(&self, key: &K, value: &V) -> Write {
        Write::Put { space: self.name, key: self.stored_key(key), value: (self.encode)(value) }
    }

    /// `None` if the value is larger than the database takes.
    pub fn put_if_it_fits(&self, key: &K, value: &V) -> Option<Write> {
        let write = self.put(key, value);
        matches!(&write, Write::Put { value, .. } if value.len() <= store::VALUE_BYTES_MAX).then_some(write)
    }

    #[must_use]
    pub fn delete(&self, key: &K) -> Write {
        Write::Delete { space: self.name, key: self.stored_key(key) }
    }

    fn stored_key(&self, key: &impl Plain) -> Vec<u8> {
        let mut bytes = self.prefix.to_vec();
        key.write(&mut bytes);
        bytes
    }

    fn read_key(&self, stored: &[u8]) -> Option<K> {
        K::from_stored(stored.strip_prefix(self.prefix)?)
    }

    fn read(&self, bytes: &[u8]) -> Option<V> {
        (self.decode)(bytes).or_else(|| self.in_place_of_unreadable(&"it has an unknown form"))
    }

    fn in_place_of_unreadable(&self, why: &dyn std::fmt::Display) -> Option<V> {
        if !matches!(self.if_unreadable, IfUnreadable::Remade) {
            warn_once(self.name, why);
        }

        match self.if_unreadable {
            IfUnreadable::Means(value) => Some(value()),
            IfUnreadable::Remade | IfUnreadable::Absent => None,
        }
    }
}

impl<K: Plain> Marks<K> {
    /// Any stored value counts as the mark.
    pub const fn marks(name: &'static str, if_unreadable: IfUnreadable<()>) -> Self {
        Self::new(name, |()| Vec::new(), |_| Some(()), if_unreadable)
    }

    #[must_use]
    pub fn mark(&self, key: &K) -> Write {
        self.put(key, &())
    }

    /// The writes that turn one set of marks into another.
    pub(crate) fn changes<'a>(
        &self,
        before: impl Iterator<Item = &'a K>,
        after: impl Iterator<Item = &'a K>,
    ) -> Vec<Write>
    where
        K: Ord + 'a,
    {
        let (before, after) = (BTreeSet::from_iter(before), BTreeSet::from_iter(after));
        let added = after.difference(&before).map(|key| self.mark(key));
        added.chain(before.difference(&after).map(|key| self.delete(key))).collect()
    }

    /// Fails if the database is damaged.
    pub fn try_keys(&self, db: &Db) -> Result<Vec<K>, ReadError> {
        Ok(self.try_scan(db, &())?.into_iter().map(|(key, ())| key).collect())
    }
}

impl<V> Single<V> {
    pub fn value(&self, db: &Db) -> Option<V> {
        self.get(db, &())
    }

    /// Fails if the database is damaged.
    pub fn try_value(&self, db: &Db) -> Result<Option<V>, ReadError> {
        self.try_get(db, &())
    }

    #[must_use]
    pub fn set(&self, value: &V) -> Write {
        self.put(&(), value)
    }

    #[must_use]
    pub fn unset(&self) -> Write {
        self.delete(&())
    }
}

/// Some values are read at every command, so each space warns only once in a run.
fn warn_once(space: &'static str, why: &dyn std::fmt::Display) {
    static WARNED: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());

    if WARNED.lock().insert(space) {
        tracing::warn!("a stored value of {space:?} cannot be read: {why}");
    }
}

/// A space without its types, for the lists of all spaces.
pub trait AnySpace: Sync {
    fn name(&self) -> &'static str;

    fn is_per_album(&self) -> bool;

    /// Whether a row of the database is one of this space, and can be decoded.
    fn can_read(&self, space: &str, key: &[u8], value: &[u8]) -> bool;

    /// The writes that delete an album's rows, whether they can be decoded or not.
    fn deletions_for(&self, db: &Db, album: crdt::id::AlbumId) -> Result<Vec<Write>, ReadError>;
}

impl<K: Plain, V> AnySpace for Space<K, V> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn is_per_album(&self) -> bool {
        self.is_per_album
    }

    fn can_read(&self, space: &str, key: &[u8], value: &[u8]) -> bool {
        space == self.name && self.read_key(key).is_some() && (self.decode)(value).is_some()
    }

    fn deletions_for(&self, db: &Db, album: crdt::id::AlbumId) -> Result<Vec<Write>, ReadError> {
        let rows = db.scan(self.name, &self.stored_key(&album))?;
        Ok(rows.into_iter().map(|(key, _)| Write::Delete { space: self.name, key }).collect())
    }
}

#[cfg(test)]
mod tests {
    use crdt::id::AlbumId;
    use store::Home;

    use super::*;

    const TRIP: AlbumId = AlbumId([1; 32]);
    const TEXTS: Space<AlbumId, String> = Space::plain("test", IfUnreadable::Absent);

    fn with_rows(rows: Vec<Write>, check: impl FnOnce(&Db)) {
        let folder = tempfile::tempdir().unwrap();
        let home = Home::open(&folder.path().join("home"), std::time::Duration::ZERO).unwrap();
        let (db, _) = Db::open(&home).unwrap();
        db.commit_wait(rows).unwrap();
        check(&db);
    }

    #[test]
    fn an_unreadable_value_means_what_its_space_says() {
        let absent = Space::<AlbumId, u64>::json("test", IfUnreadable::Absent);
        let seven = Space::<AlbumId, u64>::json("test", IfUnreadable::Means(|| 7));

        with_rows(vec![TEXTS.put(&TRIP, &"no number".to_owned())], |db| {
            assert_eq!((absent.get(db, &TRIP), absent.scan(db, &())), (None, Vec::new()));
            assert_eq!((seven.get(db, &TRIP), seven.scan(db, &())), (Some(7), vec![(TRIP, 7)]));
            assert_eq!(seven.get(db, &AlbumId([2; 32])), None, "a value that is not there is not unreadable");
        });
    }

    #[test]
    fn spaces_of_one_name_keep_to_their_own_rows() {
        let pairs = Marks::<(AlbumId, u8)>::marks("test", IfUnreadable::Absent);
        let single = Single::<u16>::plain("test", IfUnreadable::Absent).under(b"port");

        let rows = vec![TEXTS.put(&TRIP, &"text".to_owned()), pairs.mark(&(TRIP, 3)), single.set(&7440)];
        with_rows(rows, |db| {
            assert_eq!(TEXTS.scan(db, &()), [(TRIP, "text".to_owned())]);
            assert_eq!(pairs.try_keys(db).unwrap(), [(TRIP, 3)]);
            assert_eq!(single.value(db), Some(7440));
        });
    }
}
