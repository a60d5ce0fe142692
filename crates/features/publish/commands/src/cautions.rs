//! What to know about a host before it is too late: that its limit is near, or that it keeps deleted files.

use publish_format::{FILM_PIECE_BYTES, PIECE_BYTES};
use remote::Address;

use crate::destination::Destination;
use crate::link::LinkFiles;
use commands_core::entrances::GalleryFolder;
use commands_core::outsiders::{Grant, OutgoingPhoto, Outside};
use commands_core::prelude::*;
use commands_core::selection::select::SelectFlags;

/// A warning is given from this share of a limit on.
const NEAR_PERCENT: u64 = 80;
/// A guess at the small and the large picture of one photo together.
const PICTURES_BYTES: u64 = 600_000;
const GB: u64 = 1_000_000_000;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Caution {
    /// The bucket has versioning.
    KeepsVersions,
    /// The files go through Git.
    KeepsHistory,
    /// `needed` is what this machine's links have there, with a guess for a new one.
    FileLimit {
        host: String,
        limit: u64,
        needed: u64,
    },
    SizeLimit {
        host: String,
        limit: u64,
        needed: u64,
    },
    /// More is possible, but costs money.
    FreeSize {
        host: String,
        limit: u64,
        needed: u64,
    },
}

impl Caution {
    pub(super) fn text(&self) -> String {
        let name = |host: &str| shorten(host, IMAGE_NAME_COLUMNS);
        match self {
            Self::KeepsVersions => {
                "this bucket keeps deleted files as old versions, also those of ended links: \
                                    turn its versioning off, or add a lifecycle rule"
                    .to_owned()
            }
            Self::KeepsHistory => "Git's history keeps deleted files, also those of ended links".to_owned(),
            Self::FileLimit { host, limit, needed } => {
                format!("{} takes {limit} files for free, and your links need about {needed}", name(host))
            }
            Self::SizeLimit { host, limit, needed } => {
                let limit = human::bytes(*limit);
                format!("{} takes {limit}, and your links need about {}", name(host), human::bytes(*needed))
            }
            Self::FreeSize { host, limit, needed } => {
                let limit = human::bytes(*limit);
                format!(
                    "{} charges for more than {limit}, and your links need about {}",
                    name(host),
                    human::bytes(*needed)
                )
            }
        }
    }

    pub(super) fn lines(cautions: &[Caution]) -> String {
        cautions.iter().map(|caution| caution.text() + "\n").collect()
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Usage {
    pub files: u64,
    pub bytes: u64,
}

impl Usage {
    /// What the links of this machine have in a place.
    pub(crate) async fn of_links(folder: &GalleryFolder, place: &Address) -> Self {
        let mut usage = Usage::default();
        for files in LinkFiles::all(folder).await {
            if matches!(files.link().await, Ok(Some(link)) if link.place.address.is_same_folder(place)) {
                let status = files.status().await;
                usage.files += status.files;
                usage.bytes += status.bytes;
            }
        }
        usage
    }

    fn add_file(&mut self, bytes: u64, piece_bytes: u64) {
        self.files = self.files.saturating_add(bytes.div_ceil(piece_bytes));
        self.bytes = self.bytes.saturating_add(bytes);
    }

    fn add_guess_for(&mut self, photo: &OutgoingPhoto) {
        self.files = self.files.saturating_add(2);
        self.bytes = self.bytes.saturating_add(photo.view.image.size.min(PICTURES_BYTES));

        if let Some(film) = &photo.film {
            self.add_file(film.image.size, FILM_PIECE_BYTES);
        }
        if photo.original().is_some() {
            self.add_file(photo.view.image.size, PIECE_BYTES);
        }
    }
}

/// A link that is not made yet.
pub(super) struct Plan {
    pub album: Option<AlbumLabel>,
    pub select: SelectFlags,
    pub grant: Grant,
}

/// The hosts whose limits are known, from their own documentation. docs/reference/web-space.md has the same figures.
#[derive(Clone, Copy, PartialEq)]
enum Host {
    CloudflarePages,
    GitHubPages,
    CloudflareR2,
    BackblazeB2,
}

impl Host {
    fn of(destination: &Destination) -> Option<Self> {
        let host_in = |url: &str| url.split('/').nth(2).unwrap_or_default().to_owned();
        let for_browsers = host_in(&destination.address);
        let for_uploads = host_in(&destination.place.address.server_key().unwrap_or_default());

        let domains = [
            (".pages.dev", Host::CloudflarePages),
            (".github.io", Host::GitHubPages),
            (".r2.cloudflarestorage.com", Host::CloudflareR2),
            (".backblazeb2.com", Host::BackblazeB2),
        ];
        let is_used = |domain: &str| for_browsers.ends_with(domain) || for_uploads.ends_with(domain);
        domains.into_iter().find(|(domain, _)| is_used(domain)).map(|(_, host)| host)
    }

    fn caution(self, usage: Usage) -> Option<Caution> {
        let (name, limit, needed) = match self {
            Host::CloudflarePages => ("Cloudflare Pages", 20_000, usage.files),
            Host::GitHubPages => ("GitHub Pages", GB, usage.bytes),
            Host::CloudflareR2 => ("Cloudflare R2", 10 * GB, usage.bytes),
            Host::BackblazeB2 => ("Backblaze B2", 10 * GB, usage.bytes),
        };
        if needed < limit / 100 * NEAR_PERCENT {
            return None;
        }

        let host = name.to_owned();
        Some(match self {
            Host::CloudflarePages => Caution::FileLimit { host, limit, needed },
            Host::GitHubPages => Caution::SizeLimit { host, limit, needed },
            Host::CloudflareR2 | Host::BackblazeB2 => Caution::FreeSize { host, limit, needed },
        })
    }
}

/// Whether the host's limit is near, or would be with one more link.
pub(super) async fn near_limit(
    node: &Handle,
    folder: &GalleryFolder,
    destination: &Destination,
    plan: Option<Plan>,
) -> Result<Option<Caution>> {
    let Some(host) = Host::of(destination) else { return Ok(None) };
    let mut usage = Usage::of_links(folder, &destination.place.address).await;
    let Some(Plan { album, select, grant }) = plan else { return Ok(host.caution(usage)) };

    let add_plan = move |node: &Snapshot| {
        let album = node.album(album.as_deref())?;
        let outside = Outside::of(node, album, grant);
        let views = SelectFlags { stacks: true, ..select }.find(node, album)?.views;

        for photo in views.into_iter().filter_map(|view| outside.photo(view).ok()) {
            usage.add_guess_for(&photo);
        }
        Ok(host.caution(usage))
    };
    node.read_snapshot(add_plan).await?
}

/// Whether deleted files outlive their link. `has_versioning` is what the bucket has said of itself.
pub(super) async fn kept_files(destination: &Destination, has_versioning: bool) -> Option<Caution> {
    if has_versioning {
        return Some(Caution::KeepsVersions);
    }

    // A site is the top of its repository, or a folder such as `docs` in it.
    let Address::Folder(path) = destination.place.address.clone() else { return None };
    let is_in_git =
        blocking(move || path.ancestors().take(2).any(|folder| folder.join(".git").exists())).await;
    (is_in_git || Host::of(destination) == Some(Host::GitHubPages)).then_some(Caution::KeepsHistory)
}

#[cfg(test)]
mod tests {
    use remote::Place;

    use super::*;

    fn host_of(place: &str, address: &str) -> Option<Host> {
        let place = Place {
            address: Address::parse(place, None, |_| None).unwrap(),
            credentials: remote::Credentials::default(),
            is_chosen: true,
        };
        Host::of(&Destination { place, address: address.to_owned() })
    }

    #[test]
    fn a_host_is_known_by_either_address_and_warned_of_from_four_fifths_of_its_limit() {
        let pages = host_of("/site", "https://family.pages.dev/").unwrap();
        assert_eq!(pages.caution(Usage { files: 15_999, bytes: 50 * GB }), None);
        assert!(matches!(pages.caution(Usage { files: 16_000, bytes: 0 }), Some(Caution::FileLimit { .. })));

        let r2 =
            host_of("s3://web?endpoint=https://a.r2.cloudflarestorage.com", "https://example.org/").unwrap();
        assert_eq!(r2.caution(Usage { files: 50_000, bytes: 8 * GB - 1 }), None);
        assert!(matches!(r2.caution(Usage { files: 0, bytes: 8 * GB }), Some(Caution::FreeSize { .. })));

        assert!(host_of("/site", "https://example.org/a.github.io/").is_none());
    }
}
