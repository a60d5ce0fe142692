//! Knows the folders of Google's and Apple's exports by their names. An export comes in *parts*, which have the same folders inside.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use messages::{Code, Failure};

use super::WITHHELD;
use super::sidecar_files::caseless;

/// Google's trash and Locked Folder, in the language of the account. The JSON of each photo says the same, but may be in a missing part.
const GOOGLE_PRIVATE: &[&str] = &[
    "trash", "bin", "papierkorb", "corbeille", "papelera", "cestino", "lixeira", "lixo", "prullenbak",
    "kosz", "koš", "papperskorg", "papirkurv", "roskakori", "çöp kutusu", "корзина", "кошик", "ゴミ箱",
    "휴지통", "回收站", "垃圾桶", "locked folder", "gesperrter ordner", "dossier verrouillé",
    "carpeta privada", "carpeta bloqueada", "cartella protetta", "pasta trancada", "vergrendelde map",
];
const APPLE_DELETED: &[&str] = &[
    "recently deleted",
    "zuletzt gelöscht",
    "supprimés récemment",
    "supprimées récemment",
    "suppressions récentes",
    "eliminado recientemente",
    "eliminados recientemente",
    "eliminati di recente",
    "apagados recentemente",
    "recent verwijderd",
    "senast raderade",
    "ostatnio usunięte",
    "недавно удаленные",
    "最近削除した項目",
    "최근 삭제된 항목",
    "最近删除",
    "最近刪除",
];
/// People give such names to folders of their own too, so they count only in an export.
pub(super) const APPLE_HIDDEN: &[&str] = &[
    "hidden", "ausgeblendet", "masqués", "masquées", "oculto", "ocultos", "nascosti", "verborgen", "скрытые",
    "非表示", "가려진 항목", "已隐藏",
];
/// What tells Google Photos and iCloud Photos from the other services of these firms.
const PHOTOS: &[&str] = &[
    "photo", "foto", "fotó", "bilder", "kuvat", "zdjęcia", "фото", "フォト", "写真", "포토", "사진", "相册",
    "相簿", "照片", "fotk", "φωτο", "снимки", "תמונות", "صور", "ảnh", "รูปภาพ",
];

/// Why a photo is not for others to see.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Withheld {
    AtGoogle,
    AtApple,
    /// It is in Google's export, but of another service than Photos.
    NotOfPhotos,
    AtImmich,
    /// The list that would tell cannot be read: its name, and why.
    Unknown(String),
}

pub(crate) const NOT_OF_PHOTOS: &str = "not from Google Photos";

impl Withheld {
    pub fn failure(&self) -> Failure {
        let by_wish = |message: &str| {
            let hint = "to share it all the same, copy the file alone to another folder";
            Failure::new(Code::Denied, message, hint).caused_by(messages::Cause::HiddenInLibrary)
        };
        match self {
            Withheld::AtGoogle => by_wish(WITHHELD),
            Withheld::AtApple => by_wish("hidden or deleted in iCloud"),
            Withheld::NotOfPhotos => by_wish(NOT_OF_PHOTOS),
            Withheld::AtImmich => by_wish("in Immich's trash"),
            Withheld::Unknown(why) => Failure::new(
                Code::Denied,
                format!("it may be hidden in iCloud ({why})"),
                "download that list again, or take it away to share all photos beside it",
            ),
        }
    }

    /// What the name of a folder says of all files in it.
    pub(super) fn by_folder(folder: &Path) -> Option<Withheld> {
        let is_in =
            |path: &Path, names: &[&str]| path.iter().any(|name| names.contains(&&caseless(name)[..]));
        match ExportFolder::of(folder) {
            Some((_, ExportFolder::Google(inside))) if is_in(&inside, GOOGLE_PRIVATE) => {
                Some(Withheld::AtGoogle)
            }
            Some((_, ExportFolder::Apple(inside))) if is_in(&inside, APPLE_HIDDEN) => Some(Withheld::AtApple),
            _ => is_in(folder, APPLE_DELETED).then_some(Withheld::AtApple),
        }
    }
}

/// A folder of an export, by its path within any part.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ExportFolder {
    Google(PathBuf),
    Apple(PathBuf),
}

impl ExportFolder {
    /// Also returns the top of its part.
    pub(super) fn of(folder: &Path) -> Option<(&Path, ExportFolder)> {
        let inside = |top| folder.strip_prefix(top).unwrap_or(folder).to_owned();
        folder.ancestors().find_map(|path| match name_of(path) {
            _ if is_google_photos(path) => path.parent().map(|top| (top, ExportFolder::Google(inside(top)))),
            name if is_google_part(&name) => Some((path, ExportFolder::Google(inside(path)))),
            name => is_photos_of("icloud", &name).then(|| (path, ExportFolder::Apple(inside(path)))),
        })
    }

    pub(super) fn inside(&self) -> &Path {
        let (ExportFolder::Google(inside) | ExportFolder::Apple(inside)) = self;
        inside
    }
}

pub(super) fn name_of(path: &Path) -> String {
    caseless(path.file_name().unwrap_or_default())
}

pub(super) fn letters(name: &str) -> String {
    name.replace(|c: char| !c.is_alphabetic(), "")
}

fn is_photos_of(firm: &str, name: &str) -> bool {
    name.contains(firm) && PHOTOS.iter().any(|word| name.contains(word))
}

/// Whether it is `Google Photos`, in any language.
pub(super) fn is_google_photos(folder: &Path) -> bool {
    let name = name_of(folder);
    is_photos_of("google", &name) && name.split_whitespace().count() == 2
}

/// Whether it is the folder of Drive, Contacts or the like in Google's export of a whole account.
///
/// Their names are translated and Google adds new ones, so every folder counts that is not known as that of Photos.
pub(crate) fn is_other_google_service(folder: &Path) -> bool {
    let is_in_part = folder.parent().is_some_and(|parent| letters(&name_of(parent)) == "takeout");
    let name = name_of(folder);
    // People also collect the numbered parts of an export in a folder that they call `takeout`.
    let is_part = is_google_part(&name) || name.contains(|sign: char| sign.is_ascii_digit());
    is_in_part && !is_part && !is_photos_of("google", &name)
}

/// `takeout`, `takeout (2)`, `takeout-20240102t030405z-001`
fn is_google_part(name: &str) -> bool {
    name.starts_with("takeout-") || letters(name) == "takeout"
}

/// `icloud photos part 1 of 2`, `icloud fotos teil 1 von 2`
pub(super) fn is_apple_part(name: &str) -> bool {
    let numbers = name.split(|c: char| !c.is_ascii_digit()).filter(|it| (1..=3).contains(&it.len()));
    is_photos_of("icloud", name) && numbers.count() >= 2
}

/// Whether a ZIP file is a part of an export.
pub(super) fn is_packed_part(name: &OsStr) -> bool {
    name.as_encoded_bytes().starts_with(b"takeout-") || is_apple_part(&caseless(name))
}

/// Whether a file lies in an unpacked export.
pub fn is_in_export(file: &Path) -> bool {
    file.parent().and_then(ExportFolder::of).is_some()
}

/// Where on the disk the other parts may be: beside this one (`Takeout 2`), or in folders beside its own (`part 2/Takeout`). A folder with
/// another kind of name may be somebody else's, and counts only within what the user has `named`.
pub(super) fn tops_near(top: &Path, named: &[PathBuf]) -> Vec<PathBuf> {
    let mut folders = Vec::new();
    for own in top.ancestors().take(2) {
        let (first, own_letters) = (folders.len(), letters(&name_of(own)));
        let beside = own.parent().into_iter().flat_map(std::fs::read_dir).flatten().flatten();
        folders.extend(beside.map(|entry| entry.path()).filter(|path| {
            let name = name_of(path);
            is_google_part(&name)
                || letters(&name) == own_letters
                || named.iter().any(|it| path.starts_with(it))
        }));
        folders[first..].sort();
    }
    let tops_in = |folder: &PathBuf| {
        [folder.clone(), folder.join("Takeout"), folder.join(folder.file_name().unwrap_or_default())]
    };
    folders.iter().chain(named).flat_map(tops_in).filter(|top| top.is_dir()).collect()
}
