//! The routes for logging in and out. A login gives a token, which later requests send in their Authorization header. The
//! web page has it as a cookie instead.

use axum::Json;
use axum::extract::{Request, State};
use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use messages::{Code, Secret};
use serde_json::{Value, json};

use super::auth::{COOKIE, credentials, is_from_web_page, token_in_cookie, token_of};
use super::{Account, is_trusted};
use crate::error::{self, Result, internal};
use crate::state::Lab;

/// Logs in by HTTP Basic. A body is ignored, as some clients send one with every request.
pub(crate) async fn login(State(lab): State<Lab>, request: Request) -> Response {
    // At this challenge a browser would lay a dialog of its own over the page.
    let wants_challenge = !is_from_web_page(request.headers());
    let mut answer = check_login(lab, request).await.into_response();
    if answer.status() == StatusCode::UNAUTHORIZED && wants_challenge {
        let challenge = HeaderValue::from_static("Basic realm=\"calotype-lab\", charset=\"UTF-8\"");
        answer.headers_mut().insert(header::WWW_AUTHENTICATE, challenge);
    }
    answer
}

async fn check_login(lab: Lab, request: Request) -> Result<Response> {
    let (user, password) = basic_login(request.headers()).ok_or_else(|| {
        error::new(
            Code::Auth,
            "name and password are missing",
            "send them by HTTP Basic: curl -u NAME:PASSWORD",
        )
    })?;
    // On the service's own machine, the first login with a new name creates its account.
    let may_create_account = is_trusted(request.extensions(), request.headers());
    let is_https = request.headers().get("x-forwarded-proto").is_some_and(|scheme| scheme == "https");
    let secure = if is_https { "; Secure" } else { "" };
    let earlier =
        token_in_cookie(request.headers()).filter(|_| is_from_web_page(request.headers())).map(str::to_owned);
    let asks_first = request.uri().query() == Some("ask");
    let user = lab.name_as_stored(&user).await?;
    let is_new = may_create_account && !lab.account_names().await?.contains(&user);
    // A mistyped name would give an empty account, in which the work seems lost. So the page asks first.
    if is_new && asks_first {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    let remark = password.remark().filter(|_| is_new);
    let token = lab.login(&user, password, may_create_account).await?;
    // A browser has one login. Nobody could end the one whose cookie is replaced now.
    if let Some(earlier) = earlier {
        lab.logout(&earlier).await?;
    }

    // Without a Path, a browser sends the cookie to the folder of this route: `/`, or only `/lab` behind a proxy (RFC 6265, 5.1.4).
    let cookie = format!("{COOKIE}={}; HttpOnly; SameSite=Strict{secure}", token.0);
    let cookie =
        HeaderValue::from_str(&cookie).map_err(|_| internal("a token cannot be written into a header"))?;
    let mut answer = json!({ "user": user, "token": token });
    if let Some(remark) = remark {
        answer["warning"] = remark.into();
    }
    Ok(([(header::SET_COOKIE, cookie)], Json(answer)).into_response())
}

/// The name and the password in the Authorization header.
fn basic_login(headers: &HeaderMap) -> Option<(String, Secret)> {
    let decoded = String::from_utf8(STANDARD.decode(credentials(headers, "basic")?).ok()?).ok()?;
    let (user, password) = decoded.split_once(':')?;
    Some((user.to_owned(), Secret(password.to_owned())))
}

/// `GET /user`: who is logged in. The page cannot read its cookie, and asks here.
pub(crate) async fn show(account: Result<Account>) -> Result<Json<Value>> {
    match account {
        Ok(Account(user)) => Ok(Json(json!({ "user": user }))),
        Err(error) if error.0.code == Code::Auth => Ok(Json(json!({ "user": null }))),
        Err(error) => Err(error),
    }
}

/// Logs out. Clients of an older service, which this one imitates, read `logout_message`.
pub(crate) async fn logout(
    State(lab): State<Lab>,
    Account(user): Account,
    headers: HeaderMap,
) -> Result<Json<Value>> {
    lab.logout(token_of(&Method::DELETE, &headers)?).await?;
    Ok(Json(json!({ "logout_message": format!("Bye {user}, your token is no longer valid") })))
}
