//! Reads what a page has sent with a command: its album, its fields and its images.

use remote::Place;
use remote::{Address, Credentials};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use unicode_normalization::UnicodeNormalization as _;

use crate::page::entries::{entries_with_hashes, removed_entries};
use crate::prelude::*;
use crate::selection::chosen::ChosenPhotos;
use crate::selection::image_choice::ImageChoice;
use crate::selection::page_image::PageImage;
use crate::selection::select::SelectFlags;

/// Most lines or entries of a list that a page gets at once.
const LISTED_MAX: usize = 10_000;

/// The fields of a command. `Debug` shows only their names, as one may be a password.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PageFields(pub Map<String, Value>);

impl std::fmt::Debug for PageFields {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}

/// Fields and images are taken out as they are read, so that [`PageInput::finish`] can refuse the rest.
pub struct PageInput<'a> {
    pub node: &'a Snapshot,
    album: Option<AlbumLabel>,
    fields: PageFields,
    images: Option<Vec<PageImage>>,
    pub sender: Access,
    /// The places of the vaults for all albums.
    libraries: Vec<Address>,
}

pub fn refusal(why: String) -> Failure {
    Failure::new(Code::Usage, why, "load the page again")
}

impl<'a> PageInput<'a> {
    pub fn new(
        node: &'a Snapshot,
        libraries: Vec<Address>,
        album: Option<AlbumLabel>,
        fields: PageFields,
        images: Option<Vec<PageImage>>,
    ) -> Self {
        Self { node, album, fields, images, sender: Access::Guest, libraries }
    }

    pub fn sent_by(self, sender: Access) -> Self {
        Self { sender, ..self }
    }

    /// Reads the address of a storage. In a household the computer's folders are not a person's own: the other people's homes are
    /// among them. Neither is the place of the vault for all albums, whose secret a further vault in it would keep.
    pub fn storage_address(
        &self,
        typed: &str,
        endpoint: Option<&str>,
        region: Option<String>,
    ) -> Result<Address> {
        let variable = |name: &str| region.clone().filter(|_| name == "AWS_REGION");
        let address = Address::parse_typed(typed, endpoint, variable)?;
        if matches!(&address, Address::Folder(path) if !path.is_absolute()) {
            let failure = Failure::new(
                Code::Usage,
                "a folder needs its full path here",
                "copy it from the file manager",
            );
            return Err(failure.because(Reason::RelativeFolder));
        }

        let is_persons_home = node::household::Household::person_of(self.node.home.path()).is_some();
        let is_in_library = self.libraries.iter().any(|library| library.contains(&address));
        if is_persons_home && (is_in_library || matches!(address, Address::Folder(_))) {
            self.sender.require(Access::Local)?;
        }
        Ok(address)
    }

    /// A switch that would end a vault, delete its files or give its secret away. In a household the vault is the first home's, and has
    /// everybody's albums, so a person's phone may not turn it on.
    pub fn power_over_vault(&mut self, name: &str) -> Result<bool> {
        let is_on: bool = self.get(name)?;
        if is_on && node::household::Household::person_of(self.node.home.path()).is_some() {
            self.sender.require(Access::Local)?;
        }
        Ok(is_on)
    }

    /// Errors: `usage` if the page has sent something that was not read.
    pub fn finish(&self) -> Result<()> {
        match self.fields.0.keys().next() {
            Some(name) => Err(refusal(format!("a page cannot set the field {:?}", shorten(name, 40)))),
            None if self.images.is_some() => Err(refusal("this command takes no images".to_owned())),
            None => Ok(()),
        }
    }

    /// The album, as requests name it: never `None`.
    pub fn album(&self) -> Result<Option<AlbumLabel>> {
        let no_album = || Failure::new(Code::NotFound, "no album is chosen", "open one under Albums");
        self.album.clone().map(Some).ok_or_else(no_album)
    }

    pub fn get<T: DeserializeOwned + Default>(&mut self, name: &str) -> Result<T> {
        self.get_or(name, T::default())
    }

    /// `null` counts as left out.
    pub fn get_or<T: DeserializeOwned>(&mut self, name: &str, default: T) -> Result<T> {
        let Some(value) = self.fields.0.remove(name).filter(|value| !value.is_null()) else {
            return Ok(default);
        };
        // Without serde's message, which would repeat a password.
        serde_json::from_value(value).map_err(|_| refusal(format!("the field {name} cannot be read")))
    }

    pub fn required<T: DeserializeOwned>(&mut self, name: &str) -> Result<T> {
        self.get::<Option<T>>(name)?.ok_or_else(|| refusal(format!("the field {name} is needed")))
    }

    /// All fields that are not read yet.
    pub fn take_fields(&mut self) -> PageFields {
        std::mem::take(&mut self.fields)
    }

    /// The fields within a field.
    pub fn within(&mut self, name: &str) -> Result<Self> {
        Ok(Self::new(self.node, self.libraries.clone(), None, self.get(name)?, None).sent_by(self.sender))
    }

    pub fn limit(&mut self, default: usize) -> Result<Option<usize>> {
        Ok(Some(self.get_or("limit", default)?.min(LISTED_MAX)))
    }

    /// A caption or a comment as one word, so that no part of it is taken for the name of an image.
    pub fn words(&mut self) -> Result<Vec<String>> {
        let words: Vec<String> = self.get("words")?;
        Ok(if words.is_empty() { words } else { vec![words.join(" ")] })
    }

    /// For how many people a code is.
    pub fn uses(&mut self) -> Result<u32> {
        const USES_MAX: u32 = ::central::limits::MAILBOX_USES_MAX;
        match self.get_or("uses", 1)? {
            uses @ 1..=USES_MAX => Ok(uses),
            _ => Err(Failure::new(
                Code::Usage,
                format!("a code is for 1 to {USES_MAX} people"),
                "make several codes",
            )),
        }
    }

    /// A vault's address and credentials. None of it comes from the node's environment, whose keys are not a page's to use.
    pub fn vault_place(&mut self) -> Result<Place> {
        let (typed, endpoint): (String, Option<String>) = (self.get("place")?, self.get("endpoint")?);
        let region = self.get("region")?;
        let address = self.storage_address(&typed, endpoint.as_deref(), region)?;
        let mut credentials = Credentials {
            user: self.get::<String>("user")?.trim().into(),
            secret: self.get("secret")?,
            token: None,
        };
        // The link of a share has its user in it.
        if let Some(of_link) = Credentials::find(&typed, None, |_| None).ok().filter(|it| !it.user.is_empty())
            && matches!(address, Address::WebDav(_))
        {
            credentials.user = of_link.user;
        }
        Ok(Place { address, credentials, is_chosen: true })
    }

    /// As [`PageInput::vault_place`], with the certificate that the user has confirmed. A web space has none: browsers must trust it.
    pub fn confirmed_place(&mut self) -> Result<Place> {
        let mut place = self.vault_place()?;
        if let Some(fingerprint) = self.get::<Option<String>>("fingerprint")? {
            crate::arguments::place::confirm(&mut place, &fingerprint)?;
        }
        Ok(place)
    }

    /// The chosen images, as all that a link may show.
    pub fn chosen_photos(&mut self) -> Result<ChosenPhotos> {
        let entries = self.entries(false)?;
        ChosenPhotos::of_entries(self.node, self.node.album(self.album()?.as_deref())?, &entries)
    }

    /// New passwords are in NFC.
    pub fn new_password(&mut self, name: &str) -> Result<Secret> {
        match self.get::<Secret>(name)?.0.as_str() {
            "" => Err(Failure::new(Code::Usage, "the password is empty", "type at least one character")),
            typed => Ok(Secret(typed.nfc().collect())),
        }
    }

    /// The album of the page's address.
    pub fn album_itself(&self) -> Result<&'a Album> {
        self.node.album(self.album()?.as_deref())
    }

    pub fn has(&self, name: &str) -> bool {
        self.fields.0.get(name).is_some_and(|value| !value.is_null())
    }

    /// The images as the page names them, for a request that reports those which are gone.
    pub fn images(&mut self) -> Result<Vec<PageImage>> {
        self.images.take().ok_or_else(|| refusal("this command needs images".to_owned()))
    }

    /// Reads the images by `read`, if the page has chosen some.
    pub fn if_chosen<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<Option<T>> {
        self.images.is_some().then(|| read(self)).transpose()
    }

    /// The name under which the album now shows the one chosen image.
    pub fn one_image(&mut self) -> Result<String> {
        if self.images.as_ref().is_some_and(|images| images.len() > 1) {
            return Err(refusal("this command takes one image".to_owned()));
        }
        Ok(self.entries(false)?.swap_remove(0).name)
    }

    /// Flags that select just the chosen images.
    pub fn select(&mut self) -> Result<SelectFlags> {
        self.entries(false).map(SelectFlags::of_entries)
    }

    pub fn files(&mut self) -> Result<ImageChoice> {
        Ok(ImageChoice { names: Vec::new(), select: self.select()? })
    }

    /// The chosen images with what lies beneath them.
    pub fn stacks(&mut self) -> Result<ImageChoice> {
        Ok(self.files()?.with_stacks(true))
    }

    /// As `stacks`; the images may also be in the trash.
    pub fn stacks_or_trash(&mut self) -> Result<ImageChoice> {
        let select = SelectFlags::of_entries(self.entries(true)?);
        Ok(ImageChoice { names: Vec::new(), select }.with_stacks(true))
    }

    /// The entries of the chosen images, at least one. Those that somebody has removed meanwhile are passed over.
    fn entries(&mut self, searches_trash: bool) -> Result<Vec<crdt::ImageView>> {
        let images = self.images.take().filter(|images| !images.is_empty());
        let images =
            images.ok_or_else(|| Failure::new(Code::Usage, "no image is chosen", "choose one first"))?;
        let album = self.album_itself()?;
        let removed = if searches_trash { removed_entries(album) } else { BTreeMap::new() };
        let entries_of = |file: &BlobHash| {
            album
                .images_of_blob(file)
                .into_iter()
                .chain(removed.get(file).cloned().unwrap_or_default())
                .collect()
        };
        match entries_with_hashes(images, entries_of) {
            (views, missing) if views.is_empty() => {
                let name = shorten(missing.first().map_or("", String::as_str), IMAGE_NAME_COLUMNS);
                let message = format!("{name} is not in the album any more");
                Err(Failure::new(Code::NotFound, message, "somebody else was quicker; \0/log tells who")
                    .because(Reason::ImageRemoved))
            }
            (views, _) => Ok(views),
        }
    }
}
