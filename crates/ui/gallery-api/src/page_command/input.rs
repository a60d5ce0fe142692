//! Reads what a page has sent with a command: its album, its fields and its images.

use remote::Place;
use remote::{Address, Credentials};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use unicode_normalization::UnicodeNormalization as _;
use vault_sync::HasVaults as _;

use crate::web::page_entries::{entries_with_hashes, removed_entries};
use commands_core::outsiders::chosen::ChosenPhotos;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::page_image::PageImage;
use commands_core::selection::select::SelectFlags;
use members_commands::account::register::Register;
use publish_commands::answering::sending_test::SendingTest;
use publish_commands::publish::AnswerWish;
use publish_commands::web_space::Destination;

/// Most lines or entries of a list that a page gets at once.
const LISTED_MAX: usize = 10_000;

/// The fields of a command. `Debug` shows only their names, as one may be a password.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PageFields(pub(super) Map<String, Value>);

impl std::fmt::Debug for PageFields {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}

/// Fields and images are taken out as they are read, so that [`Input::finish`] can refuse the rest.
pub(super) struct Input<'a> {
    pub node: &'a Snapshot,
    album: Option<String>,
    fields: PageFields,
    images: Option<Vec<PageImage>>,
    pub sender: Access,
}

fn vault_address(typed: &str, endpoint: Option<&str>, region: Option<String>) -> Result<Address> {
    match Address::parse_typed(typed, endpoint, |name| region.clone().filter(|_| name == "AWS_REGION"))? {
        Address::Folder(path) if !path.is_absolute() => Err(Failure::new(
            Code::Usage,
            "a folder needs its full path here",
            "copy it from the file manager",
        )
        .because(Reason::RelativeFolder)),
        address => Ok(address),
    }
}

pub(super) fn refusal(why: String) -> Failure {
    Failure::new(Code::Usage, why, "load the page again")
}

impl<'a> Input<'a> {
    pub(crate) fn new(
        node: &'a Snapshot,
        album: Option<String>,
        fields: PageFields,
        images: Option<Vec<PageImage>>,
    ) -> Self {
        Self { node, album, fields, images, sender: Access::Guest }
    }

    pub(crate) fn sent_by(self, sender: Access) -> Self {
        Self { sender, ..self }
    }

    /// In a household the computer's folders are not a person's own: the other people's homes are among them. Neither is the
    /// place of the vault for all albums, whose secret a further vault in it would keep.
    fn allowed(&self, address: Address) -> Result<Address> {
        let is_persons_home = node::household::Household::person_of(self.node.home.path()).is_some();
        let libraries = self.node.handle.vaults().libraries();
        let is_in_library = libraries.iter().any(|library| library.place.address.contains(&address));

        if is_persons_home && (is_in_library || matches!(address, Address::Folder(_))) {
            self.sender.require(Access::Local)?;
        }
        Ok(address)
    }

    /// A switch that would end a vault, delete its files or give its secret away. In a household the vault is the first home's, and has
    /// everybody's albums, so a person's phone may not turn it on.
    pub(crate) fn power_over_vault(&mut self, name: &str) -> Result<bool> {
        let is_on: bool = self.get(name)?;
        if is_on && node::household::Household::person_of(self.node.home.path()).is_some() {
            self.sender.require(Access::Local)?;
        }
        Ok(is_on)
    }

    /// Errors: `usage` if the page has sent something that was not read.
    pub(crate) fn finish(&self) -> Result<()> {
        match self.fields.0.keys().next() {
            Some(name) => Err(refusal(format!("a page cannot set the field {:?}", shorten(name, 40)))),
            None if self.images.is_some() => Err(refusal("this command takes no images".to_owned())),
            None => Ok(()),
        }
    }

    /// The album, as requests name it: never `None`.
    pub(crate) fn album(&self) -> Result<Option<String>> {
        let no_album = || Failure::new(Code::NotFound, "no album is chosen", "open one under Albums");
        self.album.clone().map(Some).ok_or_else(no_album)
    }

    pub(crate) fn get<T: DeserializeOwned + Default>(&mut self, name: &str) -> Result<T> {
        self.get_or(name, T::default())
    }

    /// `null` counts as left out.
    pub(crate) fn get_or<T: DeserializeOwned>(&mut self, name: &str, default: T) -> Result<T> {
        let Some(value) = self.fields.0.remove(name).filter(|value| !value.is_null()) else {
            return Ok(default);
        };
        // Without serde's message, which would repeat a password.
        serde_json::from_value(value).map_err(|_| refusal(format!("the field {name} cannot be read")))
    }

    pub(crate) fn required<T: DeserializeOwned>(&mut self, name: &str) -> Result<T> {
        self.get::<Option<T>>(name)?.ok_or_else(|| refusal(format!("the field {name} is needed")))
    }

    /// All fields that are not read yet.
    pub(crate) fn take_fields(&mut self) -> PageFields {
        std::mem::take(&mut self.fields)
    }

    /// The fields within a field.
    pub(crate) fn within(&mut self, name: &str) -> Result<Self> {
        Ok(Self::new(self.node, None, self.get(name)?, None).sent_by(self.sender))
    }

    pub(crate) fn limit(&mut self, default: usize) -> Result<Option<usize>> {
        Ok(Some(self.get_or("limit", default)?.min(LISTED_MAX)))
    }

    /// A caption or a comment as one word, so that no part of it is taken for the name of an image.
    pub(crate) fn words(&mut self) -> Result<Vec<String>> {
        let words: Vec<String> = self.get("words")?;
        Ok(if words.is_empty() { words } else { vec![words.join(" ")] })
    }

    /// For how many people a code is.
    pub(crate) fn uses(&mut self) -> Result<u32> {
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
    pub(crate) fn vault_place(&mut self) -> Result<Place> {
        let (typed, endpoint): (String, Option<String>) = (self.get("place")?, self.get("endpoint")?);
        let address = vault_address(&typed, endpoint.as_deref(), self.get("region")?)?;
        let address = self.allowed(address)?;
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

    /// As [`Input::vault_place`], with the certificate that the user has confirmed. A web space has none: browsers must trust it.
    pub(crate) fn confirmed_place(&mut self) -> Result<Place> {
        let mut place = self.vault_place()?;
        if let Some(fingerprint) = self.get::<Option<String>>("fingerprint")? {
            vaults_commands::reaching::confirm(&mut place, &fingerprint)?;
        }
        Ok(place)
    }

    /// A place, and the address at which browsers find it.
    pub(crate) fn destination(&mut self) -> Result<Box<Destination>> {
        let place = self.vault_place()?;
        let address = remote::web::secure_address(&self.get::<String>("url")?)?;
        Ok(Box::new(Destination { place, address }))
    }

    /// By which tags and stars a link chooses its photos.
    pub(crate) fn link_selection(&mut self) -> Result<SelectFlags> {
        Ok(SelectFlags { tags: self.get("tags")?, min_rating: self.get("min_rating")?, ..Default::default() })
    }

    /// What a link is to take from its visitors.
    pub(crate) fn answer_wish(&mut self) -> Result<AnswerWish> {
        Ok(AnswerWish {
            add: self.get("add")?,
            up_to: self.get::<Option<std::num::NonZeroU64>>("up_to")?.map(u64::from),
            comment: self.get("comment")?,
            show: self.get("show_answers")?,
            ..AnswerWish::default()
        })
    }

    /// Whether a web space is to be tried as a visitor who sends, and with which second key.
    pub(crate) fn sending_test(&mut self) -> Result<Option<SendingTest>> {
        if !self.has("sending") {
            return Ok(None);
        }

        let mut sending = self.within("sending")?;
        let key = sending.has("answer_key").then(|| sending.answer_key()).transpose()?;
        sending.finish()?;
        Ok(Some(SendingTest { key }))
    }

    /// The second key of a bucket.
    pub(crate) fn answer_key(&mut self) -> Result<Credentials> {
        let mut key = self.within("answer_key")?;
        let user: String = key.get("user")?;
        let secret: String = key.get("secret")?;
        key.finish()?;
        Ok(Credentials { user: user.trim().to_owned(), secret: secret.trim().to_owned(), token: None })
    }

    /// The chosen images, as all that a link may show.
    pub(crate) fn chosen_photos(&mut self) -> Result<ChosenPhotos> {
        let entries = self.entries(false)?;
        ChosenPhotos::of_entries(self.node, self.node.album(self.album()?.as_deref())?, &entries)
    }

    /// An invitation: a code, or a link and where its vault is. The address of a central behind a code would make this home use that
    /// server from now on.
    pub(crate) fn invitation(&mut self) -> Result<(String, Option<String>)> {
        let (code, vault): (String, String) = (self.get("code")?, self.get("vault")?);
        if vault_format::Link::is_meant(&code) {
            let address =
                (!vault.trim().is_empty()).then(|| self.allowed(vault_address(vault.trim(), None, None)?));
            return Ok((code, address.transpose()?.map(|address| address.to_string())));
        }
        if code.contains('@') {
            let hint = "try the part before the @, or type in a terminal: calotype join CODE@HOST";
            return Err(Failure::new(
                Code::Usage,
                "a code with a server's address cannot be used here",
                hint,
            )
            .because(Reason::CodeWithServer));
        }
        Ok((node::normalize_code(&code)?, None))
    }

    /// The name and the password of an account to make, which are all of its fields.
    pub(crate) fn new_account(&mut self) -> Result<Register> {
        let user = check::new_user_name(self.get::<String>("user")?.trim())?;
        let password = self.new_password("password")?;
        self.finish().map(|()| Register { user, password })
    }

    /// New passwords are in NFC.
    pub(crate) fn new_password(&mut self, name: &str) -> Result<Secret> {
        match self.get::<Secret>(name)?.0.as_str() {
            "" => Err(Failure::new(Code::Usage, "the password is empty", "type at least one character")),
            typed => Ok(Secret(typed.nfc().collect())),
        }
    }

    /// The album of the page's address.
    pub(crate) fn album_itself(&self) -> Result<&'a Album> {
        self.node.album(self.album()?.as_deref())
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.fields.0.get(name).is_some_and(|value| !value.is_null())
    }

    /// The images as the page names them, for a request that reports those which are gone.
    pub(crate) fn images(&mut self) -> Result<Vec<PageImage>> {
        self.images.take().ok_or_else(|| refusal("this command needs images".to_owned()))
    }

    /// Reads the images by `read`, if the page has chosen some.
    pub(crate) fn if_chosen<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<Option<T>> {
        self.images.is_some().then(|| read(self)).transpose()
    }

    /// The name under which the album now shows the one chosen image.
    pub(crate) fn one_image(&mut self) -> Result<String> {
        if self.images.as_ref().is_some_and(|images| images.len() > 1) {
            return Err(refusal("this command takes one image".to_owned()));
        }
        Ok(self.entries(false)?.swap_remove(0).name)
    }

    /// Flags that select just the chosen images.
    pub(crate) fn select(&mut self) -> Result<SelectFlags> {
        self.entries(false).map(SelectFlags::of_entries)
    }

    pub(crate) fn files(&mut self) -> Result<ImageChoice> {
        Ok(ImageChoice { names: Vec::new(), select: self.select()? })
    }

    /// The chosen images with what lies beneath them.
    pub(crate) fn stacks(&mut self) -> Result<ImageChoice> {
        Ok(self.files()?.with_stacks(true))
    }

    /// As `stacks`; the images may also be in the trash.
    pub(crate) fn stacks_or_trash(&mut self) -> Result<ImageChoice> {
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
