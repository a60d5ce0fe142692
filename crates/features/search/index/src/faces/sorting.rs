//! Puts the faces beside what members have said. Those without a name are *open*: each is suggested for a person, or is in an
//! unnamed group. A face whose suggestion is doubtful stays in its group too, since it may well be somebody else's.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use crdt::note::people::{Area, Presence};
use faces::{Label, Photo, Verdict};
use messages::Failure;

use super::plan;
use super::table::{FaceCounts, FaceTable, Scan};
use crate::pass_over;
use node::run::{Handle, Snapshot};
use node::stacks::PhotoPeople;

#[derive(Default)]
pub struct SortedFaces {
    pub counts: FaceCounts,
    /// For each person's name the likeliest first; the person with the most first.
    pub suggestions: Vec<(String, Vec<OpenFace>)>,
    /// The same for the faces that are only perhaps theirs.
    pub doubtful: Vec<(String, Vec<OpenFace>)>,
    /// The largest first.
    pub groups: Vec<OpenGroup>,
}

pub struct OpenGroup {
    pub label: Label,
    pub is_hidden: bool,
    /// The largest first.
    pub faces: Vec<OpenFace>,
}

#[derive(Clone, Copy)]
pub struct OpenFace {
    pub file: BlobHash,
    pub area: Area,
}

impl OpenFace {
    /// Made of its file and its place in that, so it never comes to mean another face.
    pub fn id(&self) -> String {
        let [x, y, width, height] = self.area.parts();
        let [x, y] = [x + width / 2.0, y + height / 2.0].map(|middle| (middle * 256.0) as u8);
        format!("{}-{x:02x}{y:02x}", &self.file.hex()[..10])
    }
}

/// Fails unless faces are on.
pub async fn sort(handle: &Handle, album: AlbumId) -> Result<SortedFaces, Failure> {
    let plan = plan::current(handle, album).await?;
    let read = move |node: &Snapshot, album: &Album| {
        (Said::default().with(&PhotoPeople::of(node, album), plan.keys().copied()), plan)
    };
    let (said, plan) = pass_over(handle, album, read).await?;
    super::in_table(handle, album, move |table| {
        Ok(SortedFaces { counts: table.counts(&plan), ..said.sort(table) })
    })
    .await
}

/// What members have said of the photos.
#[derive(Default)]
struct Said {
    numbers: BTreeMap<String, usize>,
    /// By number. `None` for a hidden person, whose faces are recognised only to be left out.
    names: Vec<Option<String>>,
    /// Still without their faces.
    photos: BTreeMap<BlobHash, Photo<'static>>,
}

impl Said {
    fn with(mut self, people: &PhotoPeople<'_>, files: impl Iterator<Item = BlobHash>) -> Said {
        for file in files {
            for (person, presence) in people.presences(&file) {
                let number = *self.numbers.entry(person.name.clone()).or_insert_with(|| {
                    self.names.push((!person.is_hidden).then(|| person.name.clone()));
                    self.names.len() - 1
                });
                let photo = self.photos.entry(file).or_default();
                match presence {
                    Presence::In(area) => photo.named.push((number, area.map(to_model))),
                    Presence::Not => photo.absent.push(number),
                }
            }
            // Forgotten people count as hidden ones. Their numbers are beyond all names.
            for (index, area) in people.forgotten_areas(&file).into_iter().enumerate() {
                self.photos.entry(file).or_default().named.push((usize::MAX - index, Some(to_model(area))));
            }
        }
        self
    }

    fn photo<'a>(&mut self, file: &BlobHash, scan: &'a Scan) -> Photo<'a> {
        let Photo { named, absent, .. } = self.photos.remove(file).unwrap_or_default();
        Photo { faces: scan.faces.iter().map(|kept| (&kept.face, kept.group)).collect(), named, absent }
    }

    fn sort(mut self, table: &FaceTable) -> SortedFaces {
        let photos: Vec<Photo<'_>> =
            table.scans().iter().map(|(file, scan)| self.photo(file, scan)).collect();
        let all = table.scans().iter().flat_map(|(file, scan)| scan.faces.iter().map(|kept| (*file, kept)));
        let (mut suggested, mut unknown, mut hidden) = (Piles::default(), Piles::default(), BTreeSet::new());
        let mut doubtful = Piles::default();
        for ((file, kept), verdict) in all.zip(faces::suggest(&photos).into_iter().flatten()) {
            let faces::Area { x, y, width, height } = kept.face.area;
            let Some(area) = Area::new([x, y, width, height].map(f64::from)) else { continue };
            hidden.extend(kept.group.filter(|_| kept.is_hidden));

            if let Verdict::Suggested(person, cosine) = verdict {
                let piles = if verdict.is_doubtful() { &mut doubtful } else { &mut suggested };
                piles.add(person, cosine, OpenFace { file, area });
            }
            if let Some(group) = kept.group.filter(|_| verdict == Verdict::Unknown || verdict.is_doubtful()) {
                unknown.add(group, width * height, OpenFace { file, area });
            }
        }

        let by_name = |piles: Piles<usize>| -> Vec<_> {
            piles
                .sorted()
                .filter_map(|(person, faces)| Some((self.names.get(person)?.clone()?, faces)))
                .collect()
        };
        let groups = unknown.sorted().map(|(label, faces)| OpenGroup {
            label,
            is_hidden: hidden.contains(&label),
            faces,
        });
        SortedFaces {
            suggestions: by_name(suggested),
            doubtful: by_name(doubtful),
            groups: groups.collect(),
            ..SortedFaces::default()
        }
    }
}

fn to_model(area: Area) -> faces::Area {
    let [x, y, width, height] = area.parts().map(|part| part as f32);
    faces::Area { x, y, width, height }
}

/// Faces under keys, each with a rank.
#[derive(Default)]
struct Piles<K>(BTreeMap<K, Vec<(f32, OpenFace)>>);

impl<K: Ord> Piles<K> {
    fn add(&mut self, key: K, rank: f32, face: OpenFace) {
        self.0.entry(key).or_default().push((rank, face));
    }

    /// The largest pile first, and in each the highest rank.
    fn sorted(self) -> impl Iterator<Item = (K, Vec<OpenFace>)> {
        let mut piles = Vec::from_iter(self.0);
        piles.sort_by_key(|(_, faces)| Reverse(faces.len()));
        piles.into_iter().map(|(key, mut faces)| {
            faces.sort_by(|a, b| b.0.total_cmp(&a.0));
            (key, faces.into_iter().map(|(_, face)| face).collect())
        })
    }
}
