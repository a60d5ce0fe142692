//! One proxy for a whole household. Each person's home takes its proxy from the first home ([`follow_first_home`]) and opens a port
//! of its own. The first home passes `/NAME/…` on to that port, and looks at no secret: each home lets its own visitors in.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::middleware::{Next, from_fn_with_state};
use axum::{Extension, Router};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;

use crate::entrances::{Connection, Records};
use crate::guard::{self, text_response};
use crate::responses::Answer;
use cli::host::run_blocking;
use cli::sharing::{GalleryFolder, Record, THIS_MACHINE, path_of_person};
use node::household::Household;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// Gives a person's home the proxy of the first home, or ends it with that one. A proxy that the person has named stays. If
/// anything fails, it is tried again at the next call.
pub(crate) async fn follow_first_home(home: &Path, records: &Records) {
    let record = records.last_read();
    if record.proxy.as_ref().is_some_and(|proxy| !proxy.is_of_household) {
        return;
    }

    // A home that has moved out counts as a first home, and so loses the household's proxy.
    let household = Household::of(home);
    let mut wish = None;
    if household.first_home() != home {
        let Ok(first) = GalleryFolder::of_home(household.first_home()).read() else { return };
        let name = home.file_name().unwrap_or_default().to_string_lossy();
        wish = first.proxy.map(|proxy| proxy.for_person(&name));
    }
    if wish.as_ref().map_or(record.proxy.is_none(), |wish| record.has_proxy(wish)) {
        return;
    }

    let folder = records.folder.clone();
    let follow = move |record: &mut Record| match wish {
        Some(wish) => record.set_proxy(&folder, wish, None),
        None => {
            record.end_proxy();
            Ok(())
        }
    };
    let _ = records.change(follow).await;
}

struct Passage {
    home: PathBuf,
    records: Arc<Records>,
}

/// Takes the requests for the homes of other people, before `own` gets them.
pub(crate) fn before(own: Router, home: &Path, records: Arc<Records>) -> Router {
    let passage = Arc::new(Passage { home: home.to_owned(), records });
    Router::new().fallback_service(own).layer(from_fn_with_state(passage, divert))
}

async fn divert(
    State(passage): State<Arc<Passage>>,
    Extension(connection): Extension<Arc<Connection>>,
    request: Request,
    own: Next,
) -> Answer {
    let has_own_proxy =
        passage.records.last_read().proxy.as_ref().is_some_and(|proxy| !proxy.is_of_household);
    let name = request.uri().path().split('/').nth(1).unwrap_or_default().to_owned();
    let could_be_person = name.starts_with('~') || path_of_person(&name) == name;
    if connection.entrance.is_in_lan() || !has_own_proxy || !could_be_person {
        return own.run(request).await;
    }

    let name_length = name.len();
    let passed = match run_blocking(move || port_of_person(&passage.home, &name)).await {
        Ok(Ok(None)) => return own.run(request).await,
        Ok(Ok(Some(address))) => Box::pin(pass_on(request, name_length, address)).await.ok(),
        Ok(Err(_)) | Err(_) => None,
    };

    // It must not be 404, which would tell a sync client that its files are gone.
    passed.unwrap_or_else(|| {
        let why = "This person's calotype does not answer now. Try again later.\n";
        let mut answer = text_response(StatusCode::SERVICE_UNAVAILABLE, why.to_owned());
        guard::add_headers(&mut answer);
        answer
    })
}

/// Where the home with this name in its path listens; `None` if the household has none. Fails if it does not listen now. Blocks.
fn port_of_person(first_home: &Path, name: &str) -> Result<Option<SocketAddr>, Error> {
    let household = Household::of(first_home);
    let people = if household.first_home() == first_home { household.people()? } else { Vec::new() };
    let Some(person) = people.into_iter().find(|person| path_of_person(&person.name) == name) else {
        return Ok(None);
    };

    let folder = GalleryFolder::of_home(&person.path);
    let record = folder.read().map_err(|failure| failure.message)?;
    let proxy = record.proxy.filter(|proxy| proxy.is_of_household).ok_or("it does not follow the proxy")?;
    let address = SocketAddr::new(THIS_MACHINE, proxy.port);

    // While that home is down, another program may have its port, and must not get cookies and passwords.
    if !folder.is_served(address) {
        return Err("it does not run".into());
    }
    Ok(Some(address))
}

/// Sends a request on without the first name of its path. Both bodies are passed on as they come.
async fn pass_on(mut request: Request, name_length: usize, address: SocketAddr) -> Result<Answer, Error> {
    let whole = request.uri().path_and_query().map_or("", |whole| whole.as_str());
    let rest = whole.get(1 + name_length..).unwrap_or_default();
    let uri: Uri = format!("/{}", rest.strip_prefix('/').unwrap_or(rest)).parse()?;
    *request.uri_mut() = uri;

    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    // It ends when the answer has been read or dropped.
    platform::tasks::spawn(connection);

    Ok(sender.send_request(request).await?.map(Body::new))
}
