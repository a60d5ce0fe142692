//! `tv`: lets the browser of a television see one album. `entrances/televisions.rs` has the steps by which a TV comes in.
//!
//! Effects of `tv`: none.

use std::net::SocketAddr;

use commands_core::arguments::when;
use commands_core::entrances::shared_album::AlbumToShow;
use commands_core::entrances::shared_album::shared_album;
use commands_core::entrances::televisions::{
    Television, Televisions, WaitingCode, entrance_at, is_private_address,
};
use commands_core::entrances::{
    GalleryFolder, Holder, PortKind, Record, THIS_MACHINE, URL_COLUMNS, change_record, checked_label,
    folder_of, guest_keeper, lan_address, time_text, tv_announcing, unserved_note,
};
use commands_core::prelude::*;

/// Number of TVs that see an album at once.
const TVS_MAX: usize = 32;
/// The longest time for which a TV is let in: a year.
const LIFE_MAX: Duration = Duration::from_secs(366 * 24 * 60 * 60);

/// Show this album on a television
///
/// Without DIGITS, the command shows a short address. Open this address in the TV's browser, which then shows six digits.
/// Run the command again with these digits to let the TV see the album as guests do, but without originals.
///
/// This works in the local network, over plain HTTP, while calotype is running on this computer. You need the role
/// contributor, and all members can see that a TV has access. /guestLinks lists the TVs, and can end their access.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype tv
  /tv 482913 --label lounge --for 30d")]
pub struct Arguments {
    /// The six digits that the TV shows
    pub digits: Vec<String>,
    /// How long the TV can see the album, up to one year
    #[arg(
        long = "for", value_name = "TIME", default_value = "7d", value_parser = when::parse_duration,
        requires = "digits"
    )]
    pub lasts: Duration,
    /// A name for the TV
    #[arg(long, value_name = "TEXT", requires = "digits")]
    pub label: Option<String>,
}

impl Typed for Arguments {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        if self.digits.is_empty() {
            let no_lan = !context.settings.lan.value;
            let is_album_named = context.album_flag().is_some();
            return Ok(DoorTask::Ask(InviteTv { no_lan, is_album_named }.in_album(context.album()).into()));
        }

        // The TV shows the command without an album, so one that was named at the first step counts before the current one.
        let record = GalleryFolder::of_home(&context.settings.home.value).read().unwrap_or_default();
        let invited_album = record.televisions.invited_album(clock_ms()).map(AlbumLabel::from);
        let album = context.album_flag().or(invited_album).or_else(|| context.album());

        let digits = self.digits.concat();
        Ok(DoorTask::Ask(
            AdmitTv { digits, seconds: self.lasts.as_secs(), label: self.label }.in_album(album).into(),
        ))
    }
}

/// Opens the port at which TVs ask for digits.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InviteTv {
    /// Whether the settings of who asks keep out of the local network. Those of the node count too.
    pub no_lan: bool,
    /// Whether the user has named the album. If it was only the current one, they may enter another before they type the digits.
    pub is_album_named: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TvAddress {
    pub url: String,
    pub album: String,
    /// From where it works: `lan`, or only on this `machine`.
    pub reach: String,
    /// Whether the gallery listens there now.
    pub served: bool,
    /// Until when a TV gets digits there.
    pub until: String,
}

impl Command for InviteTv {
    const NAME: &str = "invite-tv";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("invite-tv", |page| {
        Ok(InviteTv { no_lan: false, is_album_named: true }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = TvAddress;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let InviteTv { no_lan, is_album_named } = self;
        let album = call.album;
        let album = AlbumToShow::resolve(call.node, album).await?;
        let lan = call.node.with(|node| node.lan_address).await?.filter(|_| !no_lan);

        let (folder, entrance, until) = change_record(call.node, move |folder, record| {
            let ip = lan_address(lan).unwrap_or(THIS_MACHINE);
            if !is_private_address(ip) {
                let why = format!("this computer's address {ip} is not one of a home's network");
                return Err(Failure::new(Code::Denied, why, "join the TV's network, or use \0/guestLink"));
            }

            let entrance = folder.open_port(record, PortKind::Televisions, (ip, 0), Holder::Other)?.entrance;
            let named_album = is_album_named.then_some(album.id);
            let until = record.televisions.invite(entrance.address, named_album, clock_ms());
            Ok((folder.clone(), entrance, until))
        })
        .await?;

        let own_folder = folder.clone();
        blocking(move || own_folder.invite_tv_at_other_homes(entrance.address.ip())).await;

        Ok(TvAddress {
            url: entrance.origin(),
            album: album.name,
            reach: if entrance.is_in_lan() { "lan" } else { "machine" }.to_owned(),
            served: blocking(move || folder.wait_until_served(entrance.address)).await,
            until: rfc3339(until),
        })
    }
}

impl Show for TvAddress {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("url album reach served until"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut notes =
            format!("open this in the TV's browser before {}; it shows six digits\n", time_text(&self.until));
        if self.reach == "machine" {
            notes +=
                "it works on this computer only: there is no local network, or access to it is turned off\n";
        }
        if !self.served {
            notes += &unserved_note("the address");
        }

        let album = shorten(&self.album, IMAGE_NAME_COLUMNS);
        let next = format!("\0/tv DIGITS --album {}", quote_if_needed(&album));
        Page { out: format!("{}\n", shorten(&self.url, URL_COLUMNS)), notes, next: Some(next) }
    }
}

/// Lets the TV that shows these digits see an album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AdmitTv {
    /// As they were typed.
    pub digits: String,
    pub seconds: u64,
    pub label: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TvEntry {
    pub id: String,
    /// The address that the TV opens.
    pub url: String,
    /// The TV's own address when it was let in.
    pub machine: String,
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub label: Option<String>,
    /// Whether the gallery listens for it now.
    pub served: bool,
    pub made: String,
    pub until: String,
}

impl TvEntry {
    pub(super) fn new(tv: &Television, album: String, served: bool) -> Self {
        TvEntry {
            id: tv.id.clone(),
            url: entrance_at(tv.address).origin(),
            machine: tv.machine.to_string(),
            album,
            album_id: tv.album,
            label: tv.label.clone(),
            served,
            made: rfc3339(tv.made),
            until: rfc3339(tv.until),
        }
    }
}

impl Command for AdmitTv {
    const NAME: &str = "admit-tv";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Album(|_, album| Some(SharedAlbum::ForOutsiders(album)));

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("admit-tv", |page| {
        Ok(AdmitTv { digits: page.get("digits")?, seconds: page.get("seconds")?, label: page.get("label")? }
            .in_album(page.album()?)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = TvEntry;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let AdmitTv { digits, seconds, label } = self;
        let album = call.album;
        let digits = checked_digits(&digits)?;
        let label = checked_label(label)?;
        if !(1..=LIFE_MAX.as_secs()).contains(&seconds) {
            let why = "a TV is let in for a second at least, and a year at most";
            return Err(Failure::new(Code::Usage, why, "give a time such as --for 30d"));
        }
        let AlbumToShow { id, name, user } = AlbumToShow::resolve(call.node, album).await?;

        let (own_folder, typed) = (folder_of(call.node).await?, digits.clone());
        let at_other_home = blocking(move || own_folder.tv_code_at_other_home(&typed)).await;

        let (folder, tv) = change_record(call.node, move |folder, record| {
            let now = clock_ms();
            let (code, address) = match (own_code(&record.televisions, &digits, now), at_other_home) {
                (Err(_), Some((code, ip))) => {
                    let port = folder.open_port(record, PortKind::Televisions, (ip, 0), Holder::Other)?;
                    (code, port.entrance.address)
                }
                (own, _) => own?,
            };

            let televisions = &mut record.televisions;
            if televisions.live(now).filter(|tv| tv.secret_hash != code.secret_hash).count() >= TVS_MAX {
                let why = format!("{TVS_MAX} TVs see an album, which is the most");
                return Err(Failure::new(Code::TooLarge, why, "end one with \0/guestLinks --end ID"));
            }

            let tv = Television {
                id: Record::new_id(),
                secret_hash: code.secret_hash,
                address,
                machine: code.machine,
                album: id,
                maker: user,
                label,
                made: now,
                until: now + seconds * 1000,
            };
            televisions.admit(tv.clone());
            Ok((folder.clone(), tv))
        })
        .await?;

        tv_announcing::announce(call.node, &tv).await?;
        // The members of the album that the TV had before are told now, or else by the next look of the keeper.
        let _ = Box::pin(guest_keeper::catch_up(call.node, &folder)).await;

        // The TV is sent on only to an address that answers, so the other homes keep it until then.
        let admitted = tv.clone();
        let take_over = move || {
            let served = folder.wait_until_served(admitted.address);
            folder.take_tv_from_other_homes(&admitted);
            served
        };
        let served = blocking(take_over).await;
        Ok(TvEntry::new(&tv, name, served))
    }
}

/// The code of the TV that shows these digits at this home's address, and that address.
fn own_code(televisions: &Televisions, digits: &str, now: u64) -> Result<(WaitingCode, SocketAddr)> {
    let Some(address) = televisions.invited_at(now) else {
        let why = format!("no TV shows the digits {digits}, as none is awaited");
        let hint = "each \0/tv lets one TV in, within 15 minutes; type \0/tv again";
        return Err(Failure::new(Code::NotFound, why, hint));
    };
    let Some(code) = televisions.code_with(digits, now) else {
        let why = format!("no TV shows the digits {digits}");
        let hint = "digits change after five minutes; if the TV shows none, \0/tv gives it new ones";
        return Err(Failure::new(Code::NotFound, why, hint));
    };
    Ok((code.clone(), address))
}

/// The TV shows its digits in two groups, so people type a blank or a dash between them. Chinese keyboards give wide digits.
fn checked_digits(typed: &str) -> Result<String> {
    let narrow = |sign: char| match sign {
        '０'..='９' => char::from_digit(sign as u32 - '０' as u32, 10).unwrap_or(sign),
        _ => sign,
    };
    let digits: String =
        typed.chars().filter(|sign| !sign.is_whitespace() && *sign != '-').map(narrow).collect();

    if digits.len() == 6 && digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Ok(digits);
    }
    let why = format!("\"{}\" is not six digits", shorten(typed, USER_NAME_COLUMNS));
    Err(Failure::new(
        Code::Usage,
        why,
        "type the digits that the TV shows; \0/tv alone shows the address for it",
    ))
}

impl Show for TvEntry {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("id url machine album album_id label served made until"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let out = format!(
            "the TV at {} sees {} until {}\n",
            shorten(&self.machine, REASON_COLUMNS),
            shorten(&self.album, IMAGE_NAME_COLUMNS),
            time_text(&self.until),
        );

        let mut notes = "the pictures go through the local network unencrypted\n".to_owned();
        if !self.served {
            notes += &unserved_note("the TV");
        }
        let next = format!("\0/guestLinks --end {} ends it", shorten(&self.id, USER_NAME_COLUMNS));
        Page { out, notes, next: Some(next) }
    }
}

/// Asks whether a TV's album has changed. The gallery sends it every few seconds for as long as the TV is on.
/// Errors: `denied` if whoever let the TV in has lost the album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CheckTvAlbum {
    /// Ids of the album and of who let the TV in.
    pub album: Hex<AlbumId>,
    pub maker: Hex<UserId>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TvAlbum {
    pub name: String,
    /// It is another after each change of the album.
    pub mark: String,
}

impl Command for CheckTvAlbum {
    const NAME: &str = "check-tv-album";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfHome;
    type Reply = TvAlbum;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let look = move |node: &mut Node| {
            let album = shared_album(node, self.album, self.maker)?;
            Ok::<_, Failure>(TvAlbum { name: album.name().to_owned(), mark: album.received().to_string() })
        };
        call.node.with(look).await?
    }
}

impl Show for TvAlbum {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", shorten(&self.name, IMAGE_NAME_COLUMNS)).into()
    }
}
