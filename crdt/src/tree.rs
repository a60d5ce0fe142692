//! A hash tree over a set, by which two devices find out in which few entries their copies of an album differ (a Merkle
//! tree as in Dynamo, DeCandia et al. 2007, §4.7; docs/internals/protocol.md §4). They compare the roots, then the nodes, then
//! the leaves of each node that differs.
//!
//! ```text
//! root                     the hash of its 64 nodes' hashes
//!  └ 64 nodes              each the hash of its 64 leaves' hashes
//!     └ 64 leaves each     a leaf, or *bucket*, is the hash of its sorted entries; bucket b is leaf b % 64 of node b / 64
//! ```
//!
//! An entry is a run of bytes, and falls into the [`bucket`] of its key. To save memory the tree keeps only *handles*,
//! small values such as the number of an edit. The caller passes a function that writes the entry of a handle whenever
//! it asks for a hash. Hashes are computed only then, and kept until something below them changes. So a change costs
//! the hashes of one bucket, one node and the root.

use std::sync::OnceLock;

use crate::id::Digest;
use crate::shared::Shared;

/// Children of the root, and of each node.
pub const WIDTH: usize = 64;
/// Buckets in all.
pub const BUCKETS: usize = WIDTH * WIDTH;
/// The hash of an empty bucket.
const EMPTY_BUCKET: Digest = Digest([0; 32]);

/// The bucket that a key falls into: the first 12 bits of its BLAKE3 hash.
pub fn bucket(key: &[u8]) -> u16 {
    let hash = blake3::hash(key);
    let bytes = hash.as_bytes();
    u16::from(bytes[0]) << 4 | u16::from(bytes[1]) >> 4
}

/// A tree of entries of `N` bytes, each known by a handle of type `H`.
#[derive(Debug, Clone)]
pub(crate) struct Tree<H, const N: usize> {
    /// `None` for a node without entries.
    nodes: Vec<Option<Shared<TreeNode<H>>>>,
    /// Like all hashes here it is empty until it is asked for.
    root: OnceLock<Digest>,
    len: usize,
}

/// A node with its 64 buckets.
#[derive(Debug, Clone)]
struct TreeNode<H> {
    leaves: Vec<Leaf<H>>,
    hash: OnceLock<Digest>,
}

/// A bucket.
#[derive(Debug, Clone)]
struct Leaf<H> {
    /// Sorted.
    handles: Vec<H>,
    hash: OnceLock<Digest>,
}

impl<H, const N: usize> Default for Tree<H, N> {
    fn default() -> Self {
        Self { nodes: (0..WIDTH).map(|_| None).collect(), root: OnceLock::new(), len: 0 }
    }
}

impl<H: Copy + Ord, const N: usize> Tree<H, N> {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn insert(&mut self, bucket: u16, handle: H) {
        let handles = self.handles_mut(bucket);
        // New handles are mostly the highest.
        let is_last = handles.last().is_none_or(|last| *last < handle);
        if let Err(index) = if is_last { Err(handles.len()) } else { handles.binary_search(&handle) } {
            if handles.len() == handles.capacity() {
                handles.reserve_exact(4 + handles.len() / 4);
            }
            handles.insert(index, handle);
            self.len += 1;
        }
    }

    pub(crate) fn remove(&mut self, bucket: u16, handle: H) {
        let handles = self.handles_mut(bucket);
        if let Ok(index) = handles.binary_search(&handle) {
            handles.remove(index);
            self.len -= 1;
        }
        if self.handles(bucket).is_empty() {
            self.free_bucket(bucket);
        }
    }

    /// Fills an empty bucket at once, when a saved album is read. The handles must ascend.
    pub(crate) fn set_handles(&mut self, bucket: u16, handles: Vec<H>) {
        self.len += handles.len();
        *self.handles_mut(bucket) = handles;
    }

    /// Sets the hash of a bucket that was saved with it, so that it need not be computed.
    pub(crate) fn set_hash(&mut self, bucket: u16, hash: Digest) {
        if let Some(Some(node)) = self.nodes.get(usize::from(bucket) / WIDTH) {
            let _ = node.leaves[usize::from(bucket) % WIDTH].hash.set(hash);
        }
    }

    /// Frees the memory of an empty bucket, and of its node if all buckets there are empty.
    fn free_bucket(&mut self, bucket: u16) {
        let node = &mut self.nodes[usize::from(bucket) % BUCKETS / WIDTH];
        if let Some(found) = node {
            found.leaves[usize::from(bucket) % WIDTH].handles = Vec::new();
            if found.leaves.iter().all(|leaf| leaf.handles.is_empty()) {
                *node = None;
            }
        }
    }

    /// Bytes on the heap.
    pub(crate) fn heap_bytes(&self) -> usize {
        let of_leaf = |leaf: &Leaf<H>| size_of::<Leaf<H>>() + leaf.handles.capacity() * size_of::<H>();
        let of_node =
            |node: &TreeNode<H>| size_of::<TreeNode<H>>() + node.leaves.iter().map(of_leaf).sum::<usize>();
        let nodes = self.nodes.iter().flatten().map(|node| of_node(node));
        nodes.sum::<usize>() + self.nodes.len() * size_of::<usize>()
    }

    pub(crate) fn handles(&self, bucket: u16) -> &[H] {
        match self.nodes.get(usize::from(bucket) / WIDTH) {
            Some(Some(node)) => &node.leaves[usize::from(bucket) % WIDTH].handles,
            _ => &[],
        }
    }

    /// All handles, bucket by bucket.
    pub(crate) fn all(&self) -> impl Iterator<Item = H> + '_ {
        self.nodes
            .iter()
            .flatten()
            .flat_map(|node| &node.leaves)
            .flat_map(|leaf| leaf.handles.iter().copied())
    }

    /// The hash of the root. Here and below `entry` writes the entry of a handle.
    pub(crate) fn root(&self, entry: impl Fn(H) -> [u8; N]) -> Digest {
        *self.root.get_or_init(|| join_hashes(&self.node_hashes(entry)))
    }

    pub(crate) fn node_hashes(&self, entry: impl Fn(H) -> [u8; N]) -> [Digest; WIDTH] {
        std::array::from_fn(|index| match &self.nodes[index] {
            Some(node) => *node.hash.get_or_init(|| join_hashes(&node.leaf_hashes(&entry))),
            None => empty_node_hash(),
        })
    }

    /// The nodes that are still to be hashed, each with the number of entries that this takes.
    pub(crate) fn unhashed(&self) -> impl Iterator<Item = (u8, usize)> + '_ {
        (0..).zip(&self.nodes).filter_map(|(index, node)| {
            let leaves = node.as_ref().filter(|node| node.hash.get().is_none())?.leaves.iter();
            let count = leaves.filter(|leaf| leaf.hash.get().is_none()).map(|leaf| leaf.handles.len()).sum();
            (count > 0).then_some((index, count))
        })
    }

    /// The hashes of the buckets of a node.
    pub(crate) fn leaf_hashes(&self, node: u8, entry: impl Fn(H) -> [u8; N]) -> [Digest; WIDTH] {
        match self.nodes.get(usize::from(node)) {
            Some(Some(node)) => node.leaf_hashes(&entry),
            _ => [EMPTY_BUCKET; WIDTH],
        }
    }

    /// The handles of a bucket, to be changed. Forgets the hashes that depend on them.
    fn handles_mut(&mut self, bucket: u16) -> &mut Vec<H> {
        let bucket = usize::from(bucket) % BUCKETS;
        let node = self.nodes[bucket / WIDTH].get_or_insert_with(|| {
            let leaf = || Leaf { handles: Vec::new(), hash: OnceLock::new() };
            Shared::from(TreeNode { leaves: (0..WIDTH).map(|_| leaf()).collect(), hash: OnceLock::new() })
        });
        let node = &mut **node;
        self.root.take();
        node.hash.take();
        let leaf = &mut node.leaves[bucket % WIDTH];
        leaf.hash.take();
        &mut leaf.handles
    }
}

impl<H: Copy> TreeNode<H> {
    fn leaf_hashes<const N: usize>(&self, entry: &impl Fn(H) -> [u8; N]) -> [Digest; WIDTH] {
        std::array::from_fn(|index| {
            let Leaf { handles, hash } = &self.leaves[index];
            if handles.is_empty() {
                return EMPTY_BUCKET;
            }
            *hash.get_or_init(|| {
                let mut entries: Vec<[u8; N]> = handles.iter().map(|handle| entry(*handle)).collect();
                entries.sort_unstable();
                Digest(*blake3::hash(entries.as_flattened()).as_bytes())
            })
        })
    }
}

/// The hash of what stands above these 64 hashes.
fn join_hashes(hashes: &[Digest; WIDTH]) -> Digest {
    Digest(*blake3::hash(hashes.map(|hash| hash.0).as_flattened()).as_bytes())
}

/// The hash of a node whose 64 buckets are empty.
fn empty_node_hash() -> Digest {
    static EMPTY_NODE: OnceLock<Digest> = OnceLock::new();
    *EMPTY_NODE.get_or_init(|| join_hashes(&[EMPTY_BUCKET; WIDTH]))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    fn entry(handle: u32) -> [u8; 4] {
        handle.to_be_bytes()
    }

    /// The root as docs/internals/protocol.md §4 defines it, without any caching.
    fn by_definition(set: &BTreeSet<u32>) -> Digest {
        let nodes: Vec<u8> = (0..64u16)
            .flat_map(|node| {
                let leaves: Vec<u8> = (0..64u16)
                    .flat_map(|leaf| {
                        let inside = |key: &&u32| bucket(&entry(**key)) == node * 64 + leaf;
                        let bytes: Vec<u8> = set.iter().filter(inside).flat_map(|key| entry(*key)).collect();
                        if bytes.is_empty() { [0; 32] } else { *blake3::hash(&bytes).as_bytes() }
                    })
                    .collect();
                *blake3::hash(&leaves).as_bytes()
            })
            .collect();
        Digest(*blake3::hash(&nodes).as_bytes())
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(24))]
        #[test]
        fn the_root_after_edits_is_the_defined_one(edits in proptest::collection::vec((any::<bool>(), 0..50u32), 0..60)) {
            let mut tree = Tree::<u32, 4>::default();
            let mut set = BTreeSet::new();
            for (add, key) in edits {
                if add {
                    tree.insert(bucket(&entry(key)), key);
                    set.insert(key);
                } else {
                    tree.remove(bucket(&entry(key)), key);
                    set.remove(&key);
                }
                // Asking for the root after each edit would show a hash that was kept too long.
                tree.root(entry);
            }
            prop_assert_eq!(tree.root(entry), by_definition(&set));
            prop_assert_eq!(tree.len(), set.len());
            prop_assert_eq!(tree.all().collect::<BTreeSet<_>>(), set);
        }
    }

    #[test]
    fn an_edit_changes_only_the_hashes_on_its_path() {
        let mut tree = Tree::<u32, 4>::default();
        (0..1000).for_each(|key| tree.insert(bucket(&entry(key)), key));
        let before = tree.node_hashes(entry);
        let at = bucket(&entry(7));
        let leaves = tree.leaf_hashes((at / 64) as u8, entry);
        tree.remove(at, 7);
        let after = tree.node_hashes(entry);
        let changed: Vec<usize> = (0..64).filter(|node| before[*node] != after[*node]).collect();
        assert_eq!(changed, [usize::from(at / 64)]);
        let leaves_after = tree.leaf_hashes((at / 64) as u8, entry);
        let changed: Vec<usize> = (0..64).filter(|leaf| leaves[*leaf] != leaves_after[*leaf]).collect();
        assert_eq!(changed, [usize::from(at % 64)]);
        assert!(!tree.handles(at).contains(&7));
        assert!(tree.handles(u16::MAX).is_empty());
    }
}
