//! Opens a link as a visitor's browser would, and says what keeps it from working.

use publish::ROOT;
use remote::Address;
use remote::web::{Fetched, fetch};

use super::link::Link;
use crate::prelude::*;
use crate::sharing::new_secret;

pub(super) async fn probe(link: &Link) -> Result<()> {
    for (name, kind) in [("index.html", "text/html"), ("worker.js", "javascript")] {
        let file = get(link, name).await?;
        if file.is_download || !file.content_type.contains(kind) {
            let how = if file.is_download { "a download" } else { &file.content_type };
            let hint = "use a web space that serves pages and scripts; a cloud drive only hands files out";
            return Err(problem(format!("{} comes as {how:?}", link.url_of(name)), hint));
        }
    }
    let root = get(link, &format!("{ROOT}?t={}", &new_secret()[..8])).await?;
    let hint = "check --url, and that files are uploaded unchanged (FTP: in binary mode)";
    let changed = || problem(format!("{} is not the file that was written", link.url_of(ROOT)), hint);
    link.keys.open_root(&root.body).map(drop).ok_or_else(changed)
}

async fn get(link: &Link, name: &str) -> Result<Fetched> {
    let url = link.url_of(name);
    let file = fetch(&url).await?;
    let hint = match (file.status, &link.place.address) {
        (200, _) => return Ok(file),
        (300..400, _) => {
            "it leads to another server; if that is the right one, publish with its address".to_owned()
        }
        (400..=403, Address::Bucket { name, folder, endpoint, .. }) => {
            bucket_setting(name, folder, endpoint.as_deref())
        }
        (401 | 403, _) => "let everybody read that folder, without a login".to_owned(),
        (404, Address::Folder(path)) => {
            format!("upload {}, so that its content is at {}", path.display(), link.address)
        }
        (404, place) => format!("--url must be the address at which browsers find {place}, with its folder"),
        _ => "try again later".to_owned(),
    };
    Err(problem(format!("{url} answers with {}", file.status), &hint))
}

fn bucket_setting(name: &str, folder: &str, endpoint: Option<&str>) -> String {
    let path = format!("{name}/{folder}");
    let policy = format!(
        "a bucket policy that allows s3:GetObject on arn:aws:s3:::{}/* to everybody",
        path.trim_end_matches('/')
    );
    let setting = match endpoint.unwrap_or("amazonaws.com") {
        host if host.contains("amazonaws.com") => format!("turn off Block Public Access, and add {policy}"),
        host if host.contains("r2.cloudflarestorage.com") => {
            "give it a custom domain or an r2.dev address, and publish with that as --url".to_owned()
        }
        host if host.contains("backblazeb2.com") => "in Bucket Settings, make its files Public".to_owned(),
        _ => format!("add {policy} (MinIO: mc anonymous set download ALIAS/{path})"),
    };
    format!("the bucket is not public: {setting}")
}

fn problem(message: String, hint: &str) -> Failure {
    Failure::new(Code::Unreachable, message, hint)
}
