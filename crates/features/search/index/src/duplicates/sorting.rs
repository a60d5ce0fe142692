//! Sorts a *crowd*, files with nearly the same fingerprint, into groups. Each copy in a group was compared with its best one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crdt::id::BlobHash;
use find::duplicates::{Fingerprint, Sketch};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use messages::{Failure, Progress};

use super::candidate::{Candidate, Outcome};
use super::looks::Looks;
use super::{Duplicates, Undecided};
use crate::index;
use crate::index::Kind;
use node::ProgressSender;
use node::common::blocking;
use node::run::Handle;

/// With how many groups a file is compared, so that n tickets of one kind do not take n² looks.
const TRIES: usize = 3;
/// A larger crowd is sorted in parts, as all its sketches are in memory and each is held against each.
const CROWD_MAX: usize = 2_000;
/// A look takes one core. Each crowd keeps its decoded pictures in memory, so more at once would need much of it.
const CROWDS_AT_ONCE: usize = 2;

pub(super) type Crowd = Vec<(Candidate, Fingerprint)>;

/// Adds to `found` crowd by crowd, so it may be dropped at any time.
pub(super) async fn sort(
    handle: &Handle,
    scope: &node::photos::Scope,
    mut crowds: Vec<Crowd>,
    progress: &ProgressSender,
    found: &mut Duplicates,
) -> Result<(), Failure> {
    let total = crowds.iter().map(|crowd| crowd.len() as u64).sum();
    let files: Vec<_> = crowds.iter().flatten().map(|it| it.0.file).collect();
    let _ = progress.try_send(Progress::new("comparing", 0, total, "files"));
    crate::index::update_files_in(handle, scope, Kind::Camera, &files).await?;
    let index = index::of(handle);
    let rows = blocking(move || index.cameras.get(&files)).await;
    for ((candidate, _), row) in crowds.iter_mut().flatten().zip(rows) {
        candidate.facts = row.and_then(|row| row.value);
    }

    let done = AtomicU64::new(0);
    let count_file = || {
        let done = done.fetch_add(1, Ordering::Relaxed);
        let _ = progress.try_send(Progress::new("comparing", done, total, "files"));
    };

    let decoders = Arc::new(handle.decoder.series());
    let parts = crowds.iter_mut().flat_map(|crowd| crowd.chunks_mut(CROWD_MAX));
    let sorts: Vec<_> =
        parts.map(|crowd| sort_crowd(crowd, Looks::new(handle, decoders.clone()), &count_file)).collect();

    let mut sorted = stream::iter(sorts).buffered(CROWDS_AT_ONCE);
    while let Some((groups, undecided)) = sorted.try_next().await? {
        found.groups.extend(groups);
        found.undecided.extend(undecided);
    }
    Ok(())
}

/// Returns the groups of more than one file, and the doubts that are left.
async fn sort_crowd(
    crowd: &mut [(Candidate, Fingerprint)],
    looks: Looks,
    count_file: &impl Fn(),
) -> Result<(Vec<Vec<BlobHash>>, Vec<Undecided>), Failure> {
    crowd.sort_by_key(|it| it.0.order());
    let mut sorter = Sorter { crowd, looks, groups: Vec::new(), doubts: Vec::new(), sketches: Vec::new() };
    for member in 0..crowd.len() {
        count_file();
        sorter.add(member).await?;
    }

    let undecided = sorter.settle_doubts().await?;
    let groups = sorter.groups.into_iter().filter(|group| group.len() > 1);
    let files = groups.map(|group| group.into_iter().map(|at| crowd[at].0.file).collect());
    Ok((files.collect(), undecided))
}

struct Sorter<'a> {
    crowd: &'a [(Candidate, Fingerprint)],
    looks: Looks,
    /// Positions in the crowd, the best first. Single files are groups too.
    groups: Vec<Vec<usize>>,
    /// Files that may be copies, and came into different groups.
    doubts: Vec<[usize; 2]>,
    /// Those of the crowd's first files, as far as they were needed.
    sketches: Vec<Option<Arc<Sketch>>>,
}

impl Sorter<'_> {
    async fn add(&mut self, member: usize) -> Result<(), Failure> {
        let mut doubt = None;
        for (rank, group) in self.nearest_groups(member).await?.into_iter().enumerate() {
            let best = self.groups[group][0];
            if rank > 0 && self.previews_differ(best, member).await? {
                continue;
            }
            match self.judge(best, member).await? {
                Outcome::FirstIsBetter => self.groups[group].push(member),
                Outcome::SecondIsBetter => {
                    let others = std::mem::replace(&mut self.groups[group], vec![member]);
                    self.take_in(group, others).await?;
                }
                Outcome::NoCopies => continue,
                Outcome::BothStay(_) => {
                    doubt.get_or_insert([best, member]);
                    continue;
                }
            }
            return Ok(());
        }
        self.groups.push(vec![member]);
        self.doubts.extend(doubt);
        Ok(())
    }

    /// Adds the files of another group, whose best copy has lost. That may be so blurred that different pictures matched it.
    async fn take_in(&mut self, group: usize, others: Vec<usize>) -> Result<(), Failure> {
        self.groups[group].extend(others.first());
        for other in others.into_iter().skip(1) {
            match self.judge(self.groups[group][0], other).await? {
                Outcome::FirstIsBetter => self.groups[group].push(other),
                _ => self.groups.push(vec![other]),
            }
        }
        Ok(())
    }

    /// Of two edits neither is the better, but their original may have come after them. Returns the doubts that are left.
    async fn settle_doubts(&mut self) -> Result<Vec<Undecided>, Failure> {
        let mut left = BTreeMap::<[usize; 2], _>::new();
        for files in std::mem::take(&mut self.doubts) {
            let groups = files.map(|file| self.groups.iter().position(|group| group.contains(&file)));
            let [Some(one), Some(other)] = groups else { continue };
            if one == other {
                continue;
            }
            let bests = [self.groups[one][0], self.groups[other][0]];
            let (better, worse) = match self.judge(bests[0], bests[1]).await? {
                Outcome::FirstIsBetter => (one, other),
                Outcome::SecondIsBetter => (other, one),
                Outcome::NoCopies => continue,
                Outcome::BothStay(why) => {
                    left.insert(bests, why);
                    continue;
                }
            };
            let others = std::mem::take(&mut self.groups[worse]);
            left.retain(|bests, _| !bests.contains(&others[0]));
            self.take_in(better, others).await?;
        }
        Ok(left
            .into_iter()
            .map(|(bests, why)| Undecided { files: bests.map(|at| self.crowd[at].0.file), why })
            .collect())
    }

    async fn judge(&mut self, one: usize, other: usize) -> Result<Outcome, Failure> {
        let ((first, from), (second, to)) = (&self.crowd[one], &self.crowd[other]);
        if first.is_pair_with(second) {
            return Ok(Outcome::NoCopies);
        }
        Ok(match self.looks.compare([first.file, second.file], from.turn_to(to)).await? {
            Ok(Some(likeness)) => first.weigh(second, likeness),
            Err(doubt) if !self.previews_differ(one, other).await? => Outcome::BothStay(doubt),
            _ => Outcome::NoCopies,
        })
    }

    /// Previews tell most pictures apart at little cost. They never confirm a copy: they lack small print, and may be forged.
    async fn previews_differ(&mut self, one: usize, other: usize) -> Result<bool, Failure> {
        let ((first, from), (second, to)) = (&self.crowd[one], &self.crowd[other]);
        let previews = [first, second].map(|it| it.preview.unwrap_or(it.file));
        Ok(self.looks.compare(previews, from.turn_to(to)).await? == Ok(None))
    }

    /// The nearest first, so that a thumbnail which fits two tickets comes to its own.
    async fn nearest_groups(&mut self, member: usize) -> Result<Vec<usize>, Failure> {
        let mut groups = Vec::from_iter(0..self.groups.len());
        if groups.len() < 2 {
            return Ok(groups);
        }
        for (candidate, fingerprint) in &self.crowd[self.sketches.len()..=member] {
            let look = self.looks.of(candidate.preview.unwrap_or(candidate.file)).await?;
            let turn = fingerprint.turn_to(&self.crowd[0].1);
            self.sketches.push(blocking(move || Some(Arc::new(look?.sketch(turn)))).await);
        }
        let own = self.sketches[member].clone();
        let bests: Vec<_> = self.groups.iter().map(|group| self.sketches[group[0]].clone()).collect();
        let choose = move || {
            let distance = |group: usize| Some(own.as_ref()?.distance(bests[group].as_ref()?));
            groups.sort_by_cached_key(|group| distance(*group).unwrap_or(u32::MAX));
            groups.truncate(TRIES);
            groups
        };
        Ok(blocking(choose).await)
    }
}
