//! What the gallery opens with: who is logged in, and a card for each album. It works without an account, and asks no server.
//!
//! Effects of `HomeAlbums`: none.

use node::account::called::NamesToShow;
use node::photos::{PhotoCount, Photos};

use super::day_text;
use albums_commands::albums::list::{AlbumEntry, known_albums};
use albums_commands::albums::succession_notes::open_offers;
use commands_core::entrances::AlbumAudience;
use commands_core::entrances::announcements::Publication;
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HomeAlbums {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AlbumCards {
    /// Who is logged in.
    pub user: Option<String>,
    /// Whose home this is, also while they are logged out.
    pub account: Option<String>,
    /// By name.
    pub albums: Vec<AlbumCard>,
    pub invited: Vec<InvitedAlbum>,
    pub names: NamesToShow,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AlbumCard {
    pub id: Hex<AlbumId>,
    pub name: String,
    pub owner: String,
    pub description: Option<String>,
    /// The image that the owner chose, or else the last taken.
    pub cover: Option<AlbumCover>,
    pub count: PhotoCount,
    /// The first and the last day on which one of its images was taken, or as much of it as is known, such as `1960s`.
    pub first: Option<String>,
    pub last: Option<String>,
    pub role: String,
    /// The owner first.
    pub members: Vec<CardMember>,
    pub deleted: bool,
    /// The links by which people who are no members see it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<Publication>,
    /// Who else sees a photo that is added now.
    pub audience: AlbumAudience,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AlbumCover {
    pub hash: Hex<BlobHash>,
    pub turn: u16,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CardMember {
    pub name: String,
    pub role: String,
    pub online: bool,
    /// Those that this node has met or heard of.
    pub machines: Vec<MemberMachine>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MemberMachine {
    /// What it calls itself.
    pub label: Option<String>,
    /// Whether it is this machine, or connected with it.
    pub online: bool,
    pub here: bool,
}

/// An album that the user was let into, and that has not come to this machine yet.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InvitedAlbum {
    pub id: Hex<AlbumId>,
    pub name: String,
    pub owner: String,
}

impl Command for HomeAlbums {
    const NAME: &str = "home-albums";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfHome;
    type Reply = AlbumCards;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let read = |node: &Snapshot| {
            let account = node.account.as_ref().filter(|it| it.confirmed).map(|it| it.name.clone());
            let (here, mut elsewhere): (Vec<_>, Vec<_>) =
                known_albums(node).into_iter().partition(|it| it.here);

            // An offer has a note of its own on the page, whose button asks before it follows.
            let offered: Vec<AlbumId> = open_offers(node).iter().map(|(_, offer)| offer.next).collect();
            elsewhere.retain(|entry| !offered.contains(&entry.album_id));

            let invited = |it: AlbumEntry| InvitedAlbum { id: it.album_id, name: it.name, owner: it.owner };
            AlbumCards {
                user: account.clone().filter(|_| node.signed_in),
                account,
                albums: here.into_iter().filter_map(|entry| card(node, entry)).collect(),
                invited: elsewhere.into_iter().map(invited).collect(),
                names: NamesToShow::in_home(node),
            }
        };
        call.node.read_snapshot(read).await
    }
}

fn card(node: &Snapshot, entry: AlbumEntry) -> Option<AlbumCard> {
    let album = node.engine.album(&entry.album_id.0)?;
    let photos = Photos::of_album(node, album);
    let timeline = &photos.timelines()[0];
    let tops = timeline.tops();
    let dated = &tops[..tops.partition_point(|top| top.day > 0)];
    let cover = album.cover().or(tops.first().map(|top| top.file));
    let cover = cover.map(|file| timeline.stacks().shown(album, &file).map_or(file, |view| view.image.hash));
    Some(AlbumCard {
        id: entry.album_id,
        name: entry.name,
        owner: entry.owner,
        description: entry.about.description,
        cover: cover.map(|file| AlbumCover { hash: file.into(), turn: album.turn(&file) }),
        count: photos.count(),
        first: dated.last().map(day_text),
        last: dated.first().map(day_text),
        role: entry.role,
        members: members(node, album),
        deleted: entry.about.deleted,
        links: entry.links,
        audience: AlbumAudience::of_new_photos(node, album),
    })
}

fn members(node: &Snapshot, album: &Album) -> Vec<CardMember> {
    let linked: BTreeSet<PublicKey> = node.engine.linked().map(|(device, _)| device).collect();
    let here = MemberMachine { label: Some(node.config.device_name.clone()), online: true, here: true };
    let mut machines: BTreeMap<UserId, Vec<MemberMachine>> =
        node.user().map(|me| (me, vec![here])).into_iter().collect();
    for (device, known) in &node.known_devices {
        let user = known.certificate.user();
        if Some(*device) != node.device() && !album.device_revoked(&user, device) {
            let (label, online) = (known.label.clone(), linked.contains(device));
            machines.entry(user).or_default().push(MemberMachine { label, online, here: false });
        }
    }
    let members = album.members().filter(|member| member.is_listed()).map(|member| CardMember {
        name: node.name_of(&member.user),
        role: rights::known_role(node, album, member.user).to_string(),
        online: Some(member.user) == node.user() || node.engine.is_online(&album.id(), &member.user),
        machines: machines.remove(&member.user).unwrap_or_default(),
    });
    members.collect()
}

impl Show for AlbumCards {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = |album: &AlbumCard| format!("{} {}\n", shorten(&album.name, 64), album.count.get());
        self.albums.iter().map(line).collect::<String>().into()
    }
}
