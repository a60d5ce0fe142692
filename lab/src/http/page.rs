//! Serves the web page where people drop pictures or songs and fetch the results. Its files are built into the program.

use axum::Router;
use axum::body::Bytes;
use axum::http::header;
use axum::routing::get;

use super::TrustLocal;
use crate::state::Lab;

/// The path of each file that the page loads, its Content-Type and its content.
const FILES: [(&str, &str, &[u8]); 13] = [
    ("/page.css", "text/css; charset=utf-8", include_bytes!("../page/page.css")),
    ("/page.js", JAVASCRIPT, include_bytes!("../page/page.js")),
    ("/background.js", JAVASCRIPT, include_bytes!("../page/background.js")),
    ("/common.js", JAVASCRIPT, include_bytes!("../page/common.js")),
    ("/music.js", JAVASCRIPT, include_bytes!("../page/music.js")),
    ("/preview.js", JAVASCRIPT, include_bytes!("../page/preview.js")),
    ("/styles.js", JAVASCRIPT, include_bytes!("../page/styles.js")),
    ("/uploads.js", JAVASCRIPT, include_bytes!("../page/uploads.js")),
    ("/workers.js", JAVASCRIPT, include_bytes!("../page/workers.js")),
    ("/workloads.js", JAVASCRIPT, include_bytes!("../page/workloads.js")),
    ("/styles.jpg", "image/jpeg", include_bytes!("../../../docs/pictures/all-styles.jpg")),
    ("/icon.svg", "image/svg+xml", include_bytes!("../page/icon.svg")),
    ("/openapi.json", "application/json", include_bytes!("../page/openapi.json")),
];
const JAVASCRIPT: &str = "text/javascript; charset=utf-8";
/// The Content-Security-Policy: the page may load its own files only. `blob:` is for pictures that it shows before they are
/// uploaded.
const ALLOWED_SOURCES: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; connect-src 'self'; \
                     media-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

pub(crate) fn router(trust_local: TrustLocal) -> Router<Lab> {
    let page = ("/", "text/html; charset=utf-8", Bytes::from(page_text(trust_local)));
    let files = FILES.map(|(path, content_type, content)| (path, content_type, Bytes::from_static(content)));

    files.into_iter().chain([page]).fold(Router::new(), |router, (path, content_type, text)| {
        let headers = [
            (header::CONTENT_TYPE, content_type),
            (header::CONTENT_SECURITY_POLICY, ALLOWED_SOURCES),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (header::CACHE_CONTROL, "no-cache"),
        ];
        router.route(path, get(move || std::future::ready((headers, text))))
    })
}

/// The page's HTML. Its login form offers a new account only if a login can create one.
fn page_text(trust_local: TrustLocal) -> String {
    let advice = match trust_local {
        TrustLocal::Yes => "On the computer that runs the service, a new name creates a new account.",
        TrustLocal::No => {
            "To get an account, ask whoever runs the service. They create it with <code>calotype-lab user add NAME</code>."
        }
    };
    include_str!("../page/index.html").replace("{how_to_get_an_account}", advice)
}
