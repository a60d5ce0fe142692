//! Opens a link as a visitor's browser would, and keeps with the link what stops it from working.

use publish_format::ROOT;
use remote::Address;
use remote::web::{Fetched, fetch};

use crate::destination::Destination;
use crate::keeper::report_health;
use crate::link::{Link, LinkFiles};
use commands_core::entrances::new_secret;
use commands_core::prelude::*;

/// Sets or clears the link's `problem`. The errors are those of the home.
pub(super) async fn probe(node: &Handle, files: &LinkFiles) -> Result<()> {
    let Some(link) = files.link().await?.filter(|link| !link.is_over()) else { return Ok(()) };

    let visited = visit(&link).await;
    let note = move |link: &mut Link| match visited {
        Ok(opens_by_folder) => {
            link.opens_by_folder = opens_by_folder;
            link.problem = None;
        }
        // That there is no answer now does not clear what the address has answered before.
        Err(problem) if problem.code == Code::Unreachable && link.certain_problem().is_some() => {}
        Err(problem) => link.problem = Some(problem),
    };
    files.change(note).await?;

    report_health(node, files).await;
    Ok(())
}

/// Returns whether the page works only at the address of its folder. The code `unreachable` says that there was no clear answer.
async fn visit(link: &Link) -> Result<bool> {
    // Some hosts send `FOLDER/index.html` on to `FOLDER`, where a browser looks for the page's files one folder too high.
    let lacks_slash = |page: &Fetched| without_query(&page.address).ends_with(&format!("/{}", link.folder));

    let destination = Destination::of(link);
    let mut page = get(&destination, &link.url_of("index.html")).await?;
    let opens_by_folder = lacks_slash(&page);
    if opens_by_folder {
        page = get(&destination, &link.url_of("")).await?;
    }
    if lacks_slash(&page) {
        let message =
            format!("{} is sent on to {}, where the page finds no files", link.url_of(""), page.address);
        return Err(Failure::new(
            Code::Usage,
            message,
            "set the host to keep the slash at the end of an address",
        ));
    }
    require_type(&page, "text/html")?;

    // As in a browser, the other files are sought beside the address at which the page was found.
    let folder = without_query(&page.address).trim_end_matches(|character| character != '/');
    require_type(&get(&destination, &format!("{folder}worker.js")).await?, "javascript")?;

    let root = get(&destination, &format!("{folder}{ROOT}?t={}", &new_secret()[..8])).await?;
    if link.keys.open_root(&root.body).is_none() {
        let hint = "check the address for browsers (--url); see that files are uploaded unchanged (FTP: in binary mode)";
        return Err(Failure::new(
            Code::Usage,
            format!("{folder}{ROOT} is not the file that was written"),
            hint,
        ));
    }
    Ok(opens_by_folder)
}

/// Checks that browsers get a page that was written to a web space, and that has this text in it.
pub(super) async fn check_page(destination: &Destination, name: &str, text: &str) -> Result<()> {
    let page = get(destination, &format!("{}{name}", destination.address)).await?;
    require_type(&page, "text/html")?;

    if !String::from_utf8_lossy(&page.body).contains(text) {
        let why = format!("{} is not the file that was written", page.address);
        return Err(Failure::new(Code::Usage, why, "check the address for browsers"));
    }
    Ok(())
}

fn without_query(address: &str) -> &str {
    address.split_once('?').map_or(address, |(before, _)| before)
}

fn require_type(file: &Fetched, kind: &str) -> Result<()> {
    if !file.is_download && file.content_type.contains(kind) {
        return Ok(());
    }

    let how = if file.is_download { "a download" } else { &file.content_type };
    let hint = "use a web space that serves pages and scripts; a cloud drive only hands files out";
    Err(Failure::new(Code::Usage, format!("{} comes as {how:?}", file.address), hint))
}

async fn get(destination: &Destination, url: &str) -> Result<Fetched> {
    let file = fetch(url).await?;
    let (code, hint) = match (file.status, &destination.place.address) {
        (200, _) => return Ok(file),
        (300..400, _) => {
            let hint = "it leads to another server; if that is the right one, publish with its address";
            (Code::Usage, hint.to_owned())
        }
        (400..=403, Address::Bucket { name, folder, endpoint, .. }) => {
            (Code::Denied, bucket_setting(name, folder, endpoint.as_deref()))
        }
        (401 | 403, _) => (Code::Denied, "let everybody read that folder, without a login".to_owned()),
        (404, Address::Folder(path)) => (
            Code::NotFound,
            format!("upload {}, so that its content is at {}", path.display(), destination.address),
        ),
        (404, place) => {
            let hint = format!("give the address at which browsers find {place}, with its folder (--url)");
            (Code::NotFound, hint)
        }
        _ => (Code::Unreachable, "try again later".to_owned()),
    };
    Err(Failure::new(code, format!("{url} answers with {}", file.status), hint))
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
