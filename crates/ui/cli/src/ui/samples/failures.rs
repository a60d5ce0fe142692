//! Samples of failures.

use super::*;

/// One failure of each code.
pub(in crate::ui) fn failures() -> Vec<Failure> {
    let f = Failure::new;
    vec![
        f(Code::Usage, "unknown command /ad", "did you mean \0/addUser? \0/help lists the commands"),
        f(Code::Auth, "the password of alice is wrong", "\0/login alice asks for it again"),
        f(Code::NotFound, "trip has no image moon.jpg", "\0/getImages lists them"),
        f(Code::Denied, "you are viewer of trip; adding needs contributor", "ask alice for \0/addUser"),
        f(Code::Unreachable, "e\x1b[2J\u{202e}vil does not answer", "\0/peers tells who is here"),
        f(Code::Partial, "1 could not be added", "the others were"),
        f(
            Code::Ambiguous,
            "two albums are called trip",
            "name it by the first digits of its id: \0/list shows them",
        ),
        f(
            Code::NotAnImage,
            "notes.txt is no image that calotype knows",
            "it takes JPEG, PNG, GIF, WebP, BMP and TIFF",
        ),
        f(Code::TooLarge, "big.png has 900 megapixels, at most 268 are allowed", "make it smaller first"),
        f(Code::Damaged, "half.jpg ends in the middle", "copy it again from where it came"),
        f(
            Code::DiskFull,
            "no room for 12.0 MB in /home/alice",
            "free some, then try again; nothing is half-added",
        ),
        f(Code::Busy, "process 4711 has this home", "end it, or name another with --home"),
        f(
            Code::Exists,
            "/home/alice/sunset.jpg is there already",
            "\0/save sunset.jpg PATH --force replaces it",
        ),
        f(Code::Internal, "the index is damaged", ""),
    ]
}
