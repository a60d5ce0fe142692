//! Accepts a path with a doubled slash, or with a slash at its end. A script sends `//login` when it appends `/login` to an
//! address that was copied from a browser.

use axum::Router;
use axum::extract::Request;
use axum::http::Uri;
use axum::middleware::map_request;

/// Gives a request that matches none of the routes a second try, without its extra slashes. A redirect would not do, because most
/// programs do not follow one, and the service does not know its own path behind a proxy.
pub(super) fn accept(routes: Router) -> Router {
    let second_try: Router = Router::new().fallback_service(routes.clone());
    routes.fallback_service(second_try.layer(map_request(remove_extra_slashes)))
}

async fn remove_extra_slashes(mut request: Request) -> Request {
    let segments: Vec<&str> = request.uri().path().split('/').filter(|segment| !segment.is_empty()).collect();
    let path = segments.join("/");
    let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();

    if let Ok(uri) = format!("/{path}{query}").parse::<Uri>() {
        *request.uri_mut() = uri;
    }
    request
}
