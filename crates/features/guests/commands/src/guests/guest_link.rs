//! `guest-link`: makes a link by which people without calotype look at one album in their browser.
//!
//! Effects of `guest-link`: adds a right.

use std::net::IpAddr;

use commands_core::arguments::sizes::parse_size;
use commands_core::arguments::when;
use commands_core::entrances::announcements::{Announcement, Extent, Terms};
use commands_core::entrances::guest_keeper::change_guest;
use commands_core::entrances::shared_album::AlbumToShow;
use commands_core::entrances::shared_album::{GUEST_BYTES_DEFAULT, GUEST_COMMENTS_MAX};
use commands_core::entrances::{
    Guest, Holder, PortKind, Record, THIS_MACHINE, change_record, lan_address, new_secret, time_text,
    unserved_note,
};
use commands_core::outsiders::left_out::LeftOut;
use commands_core::outsiders::left_out::names_by_reason;
use commands_core::outsiders::{Grant, Outside, Withheld};
use commands_core::prelude::*;
use commands_core::selection::chosen::ChosenPhotos;
use commands_core::selection::select::SelectFlags;

/// Number of guest links that are open at once.
const GUEST_LINKS_MAX: usize = 100;
/// The longest time that a link may last: a year.
const LIFE_MAX: Duration = Duration::from_secs(366 * 24 * 60 * 60);

/// Create a link at which guests can view the album in a browser
///
/// Guests install nothing and need no account. They see the photos with their names, dates, captions, chapters and average
/// ratings. They do not see tags, locations, members or the members' comments.
///
/// The link works while calotype is running on this computer. It works in the local network, or from anywhere if you have
/// set up /guestProxy. You need the role contributor, and the link ends if you lose that role. All members can see that the
/// link exists.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype guest-link
  calotype guest-link --label grandma --for 30d
  /guestLink --add --originals")]
pub struct Arguments {
    /// Show only these photos, by names or patterns (default: the whole album)
    #[arg(value_name = "NAME")]
    pub images: Vec<String>,
    /// How long the link works, up to one year
    #[arg(long = "for", value_name = "TIME", default_value = "7d", value_parser = when::parse_duration)]
    pub lasts: Duration,
    /// Let guests add photos and videos, which members see under the link's label
    #[arg(long)]
    pub add: bool,
    /// How much guests may upload in total (default: 10GB)
    #[arg(long, value_name = "SIZE", requires = "add", value_parser = parse_size)]
    pub up_to: Option<u64>,
    /// Let guests download originals, which are not cropped and may reveal where they were taken
    #[arg(long)]
    pub originals: bool,
    /// Show guests the tags and the names of the people in the photos, and keep names and keywords in the originals
    #[arg(long)]
    pub names: bool,
    /// Let guests comment and give hearts, under a name that they type
    #[arg(long, alias = "comments")]
    pub comment: bool,
    /// Who the link is for
    #[arg(long, value_name = "TEXT")]
    pub label: Option<String>,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for Arguments {
    arguments_are!([Any(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let select = SelectFlags { typed_names: self.images, ..self.select };
        if self.add && select.narrows() {
            let why = "guests of a link to chosen photos would not see what they add";
            return Err(Failure::new(Code::Usage, why, "leave out --add, or share the whole album"));
        }

        let request = MakeGuestLink {
            seconds: self.lasts.as_secs(),
            bytes: self.add.then_some(self.up_to.unwrap_or(GUEST_BYTES_DEFAULT)),
            originals: self.originals,
            comment: self.comment,
            names: self.names,
            chosen: None,
            select,
            label: self.label,
            no_lan: !context.settings.lan.value,
        }
        .in_album(context.album());
        Ok(DoorTask::Ask(request.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MakeGuestLink {
    pub seconds: u64,
    /// How much guests may send; `None`: they may not add.
    pub bytes: Option<u64>,
    pub originals: bool,
    pub comment: bool,
    pub names: bool,
    /// The photos that were picked in the gallery. `None`: those of `select`.
    pub chosen: Option<ChosenPhotos>,
    /// The names and flags that were typed. Without any, the link shows the whole album.
    #[serde(default)]
    pub select: SelectFlags,
    pub label: Option<String>,
    /// Whether the settings of who asks keep out of the local network. Those of the node count too.
    pub no_lan: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GuestLinkEntry {
    pub id: String,
    pub url: String,
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub label: Option<String>,
    pub may_add: bool,
    /// How many more bytes its guests may send.
    pub bytes_left: Option<u64>,
    pub may_download: bool,
    pub may_comment: bool,
    /// Whether its guests see who is named in the photos.
    pub sees_names: bool,
    /// How many photos were chosen for it, if it is not for the whole album.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chosen: Option<u64>,
    /// From where it works: `lan`, `proxy`, or only on this `machine`.
    pub reach: String,
    /// Whether the gallery listens for it now.
    pub served: bool,
    /// Whether this machine cannot convert films for its guests.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_ffmpeg: bool,
    pub made: String,
    pub until: String,
    /// The photos of the album that guests do not get. Only the reply of `guest-link` has them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub withheld: Vec<LeftOut>,
}

impl GuestLinkEntry {
    pub(super) fn new(
        record: &Record,
        guest: &Guest,
        album_id: Hex<AlbumId>,
        album: String,
        served: bool,
    ) -> Self {
        let reach = match (guest.entrance().is_in_lan(), &record.proxy) {
            (true, _) => "lan",
            (false, Some(_)) => "proxy",
            (false, None) => "machine",
        };
        GuestLinkEntry {
            id: guest.id.clone(),
            url: format!("{}/guest/{}/", record.public_url(guest.entrance()), guest.token),
            album,
            album_id,
            label: guest.label.clone(),
            may_add: guest.bytes_left.is_some(),
            bytes_left: guest.bytes_left,
            may_download: guest.may_download,
            may_comment: guest.comments_left.is_some(),
            sees_names: guest.sees_names,
            chosen: guest.chosen.as_ref().map(ChosenPhotos::count),
            reach: reach.to_owned(),
            served,
            lacks_ffmpeg: !video::is_installed(),
            made: rfc3339(guest.made),
            until: rfc3339(guest.until),
            withheld: Vec::new(),
        }
    }

    /// One line for each reason why photos are withheld.
    fn withheld_lines(&self) -> String {
        let line = |(why, names): (&str, Vec<String>)| {
            format!("{}: {}\n", human::list_names(&names, 5), clean_advice(why))
        };
        names_by_reason(&self.withheld).into_iter().map(line).collect()
    }

    /// What its guests may do, such as `look and download originals`.
    pub(super) fn rights_text(&self) -> String {
        let add = self.bytes_left.map(|bytes| format!("add {}", human::bytes(bytes)));
        let look = self
            .chosen
            .map(|count| format!("look at {}", human::count(count, "chosen photo", "chosen photos")));
        let rights = [
            Some(look.as_deref().unwrap_or("look")),
            self.may_comment.then_some("comment"),
            self.may_download.then_some("download originals"),
            add.as_deref(),
        ];
        let mut rights: Vec<&str> = rights.into_iter().flatten().collect();
        let last = rights.pop().unwrap_or_default();
        if rights.is_empty() { last.to_owned() } else { format!("{} and {last}", rights.join(", ")) }
    }
}

impl Command for MakeGuestLink {
    const NAME: &str = "make-guest-link";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Album(|request, album| {
        let gets_new_photos = request.chosen.is_none() && !request.select.narrows();
        gets_new_photos.then_some(SharedAlbum::ForOutsiders(album))
    });
    selects_by!(select);

    const FROM_PAGE: &[PageRule] = &[
        // A guest link to chosen photos. It cannot let guests add, since they would not see what they have added.
        PageRule::at_home("guest-link", |page| {
            let chosen = Some(page.chosen_photos()?);
            Ok(MakeGuestLink {
                chosen,
                select: SelectFlags::default(),
                seconds: page.required("seconds")?,
                bytes: None,
                originals: page.get("originals")?,
                comment: page.get("comment")?,
                names: page.get("names")?,
                label: page.get("label")?,
                no_lan: false,
            }
            .in_album(page.album()?)
            .into())
        }),
    ];

    type Scope = OfAlbum;
    type Reply = GuestLinkEntry;

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Some(TypedNames::new(&mut self.select.typed_names).unique())
    }

    fn given_originals(&self, album: Option<AlbumLabel>) -> Option<GivenOriginals> {
        self.originals.then_some(GivenOriginals::ByNewLink(album))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let MakeGuestLink { seconds, bytes, originals, names, mut chosen, select, comment, label, no_lan } =
            self;
        let album = call.album;
        if !(1..=LIFE_MAX.as_secs()).contains(&seconds) {
            let why = "a guest link lasts a second at least, and a year at most";
            return Err(Failure::new(Code::Usage, why, "give a time such as --for 30d"));
        }
        let label = commands_core::entrances::checked_label(label)?;
        let AlbumToShow { id: album, name, user: maker } = AlbumToShow::resolve(call.node, album).await?;
        if select.narrows() {
            let choose = move |node: &Snapshot| {
                ChosenPhotos::selected_by(node, node.album(Some(&album.hex()))?, select)
            };
            chosen = Some(call.node.read_snapshot(choose).await??);
        }

        let lan = call.node.with(|node| node.lan_address).await?;
        let (folder, guest, mut entry) = change_record(call.node, move |folder, record| {
            let now = clock_ms();
            if record.guests.iter().filter(|guest| guest.is_live(now)).count() >= GUEST_LINKS_MAX {
                let why = format!("{GUEST_LINKS_MAX} guest links are open, which is the most");
                return Err(Failure::new(Code::TooLarge, why, "end one with \0/guestLinks --end ID"));
            }
            let address = match &record.proxy {
                Some(proxy) => (THIS_MACHINE, proxy.port).into(),
                None => {
                    let ip: IpAddr = lan_address(lan.filter(|_| !no_lan)).unwrap_or(THIS_MACHINE);
                    folder.open_port(record, PortKind::Guests, (ip, 0), Holder::Other)?.entrance.address
                }
            };
            let guest = Guest {
                id: Record::new_id(),
                token: new_secret(),
                address,
                album: Some(album),
                maker,
                label,
                may_download: originals,
                sees_names: names,
                chosen,
                bytes_left: bytes,
                comments_left: comment.then_some(GUEST_COMMENTS_MAX),
                made: now,
                until: now + seconds * 1000,
                announced_in: None,
            };
            let entry = GuestLinkEntry::new(record, &guest, album, name, false);
            record.guests.push(guest.clone());
            Ok((folder.clone(), guest, entry))
        })
        .await?;

        let withheld = withheld_from(call.node, album, &guest).await?;
        let address = guest.address;
        announce(call.node, album, guest).await?;
        entry.served = blocking(move || folder.wait_until_served(address)).await;
        Ok(GuestLinkEntry { withheld, ..entry })
    }
}

async fn withheld_from(node: &Handle, album: Hex<AlbumId>, guest: &Guest) -> Result<Vec<LeftOut>> {
    let grant = Grant { chosen: guest.chosen.clone(), ..Grant::default() };

    let find = move |node: &Snapshot| {
        let Ok(album) = node.album(Some(&album.hex())) else { return Vec::new() };
        let stacks = node::stacks::current(node, album);
        let outside = Outside::of(node, album, grant);

        let mut withheld = Vec::new();
        for entry in album.entry_refs().filter(|entry| !stacks.is_beneath(&entry.file())) {
            if let Some(why) = outside.withholds(&entry.file()).filter(|why| *why != Withheld::NotChosen)
                && let Some(view) = entry.view()
            {
                withheld.push(why.left_out(view.name));
            }
        }
        withheld
    };
    node.read_snapshot(find).await
}

/// Tells the members of a new link. If that fails, the link ends.
async fn announce(node: &Handle, album: Hex<AlbumId>, guest: Guest) -> Result<()> {
    let Guest { id, made, until, chosen, .. } = guest;
    let extent = if chosen.is_some() { Extent::ChosenPhotos } else { Extent::WholeAlbum };
    let terms = Terms::Guests { until, extent };
    let announcement = Announcement { album, id: id.clone(), made, terms };

    match announcement.write(node).await {
        Ok(()) => change_guest(node, id, move |guest| guest.announced_in = Some(album)).await,
        Err(failure) => change_guest(node, id, |guest| guest.end(clock_ms())).await.and(Err(failure)),
    }
}

impl Show for GuestLinkEntry {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "id url album album_id label may_add bytes_left may_download may_comment sees_names chosen reach \
         served lacks_ffmpeg made until",
        ))
    }

    /// The address is alone on stdout, so that it can be passed on to another program.
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (album, until) = (shorten(&self.album, IMAGE_NAME_COLUMNS), time_text(&self.until));
        let mut notes =
            format!("whoever has this link to {album} may {}, until {until}\n", self.rights_text());
        if self.sees_names {
            notes += "they see who is named in the photos, and the tags\n";
        }
        notes += match self.reach.as_str() {
            "lan" => "it works in this network; browsers will warn that they do not know the certificate\n",
            "machine" => {
                "it works on this computer only: there is no local network, or access to it is turned off\n"
            }
            _ => "",
        };
        if self.lacks_ffmpeg {
            notes += match self.may_download {
                true => {
                    "ffmpeg is not installed here, so guests can play only videos that their browser knows\n"
                }
                false => {
                    "ffmpeg is not installed here, so guests can play only MP4 and MOV videos in H.264\n"
                }
            };
        }
        if !self.served {
            notes += &unserved_note("the link");
        }
        notes += &self.withheld_lines();

        let next = format!("\0/guestLinks --end {} ends it", shorten(&self.id, USER_NAME_COLUMNS));
        Page {
            out: format!("{}\n", shorten(&self.url, commands_core::entrances::URL_COLUMNS)),
            notes,
            next: Some(next),
        }
    }
}
