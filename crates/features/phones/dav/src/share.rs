//! Answers the WebDAV requests of a client that was let in.

use std::pin::Pin;
use std::sync::Arc;

use axum::body::{Body, BodyDataStream};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, Response, StatusCode, header};
use axum::response::IntoResponse as _;

use crate::chunks::Transfer;
use crate::incoming::{Incoming, discard, read_small, require_room};
use crate::request::{self, Action, Claims, Depth, Property};
use crate::search::Found;
use crate::tree::Placed;
use crate::{Refusal, Resource, Result, Tree, blocking, clock_seconds, listing, sent_back};

/// The folder that has the albums, for those who may see them.
pub(crate) const ALBUMS: &str = "Albums";
/// The name whose MOVE joins the chunks of a transfer.
const JOINED: &str = ".file";
const METHODS: &str = "OPTIONS, GET, HEAD, PROPFIND, PROPPATCH, MKCOL, PUT, DELETE, COPY, MOVE";

/// An HTTP response.
pub type Answer = Response<Body>;
/// The future of a method of [`Library`].
pub type Pending<'a, T> = Pin<Box<dyn Future<Output = Result<T>> + Send + 'a>>;

/// The albums behind a share.
pub trait Library: Sync {
    /// Fails if the connection's album takes no files now.
    fn require_open(&self) -> Pending<'_, ()>;

    /// What is in a folder beneath `/Albums`. Numbers, and the tags of folders, are left out.
    fn list<'a>(&'a self, folder: &'a [String]) -> Pending<'a, Arc<[Resource]>>;

    /// All files beneath `/Albums`, for a search. A library that does not list them cannot be searched.
    fn album_files(&self) -> Pending<'_, Arc<[Found]>> {
        Box::pin(async { Err(Refusal::unavailable("the albums cannot be searched")) })
    }

    /// The one of [`Library::album_files`] that has this number.
    fn album_file(&self, _number: u64) -> Pending<'_, Option<Resource>> {
        Box::pin(async { Ok(None) })
    }

    /// Whether an album has a file with this hash, or had one that somebody has removed.
    fn has_or_had<'a>(&'a self, _hash: &'a str) -> Pending<'a, bool> {
        Box::pin(async { Ok(false) })
    }

    /// Answers a GET of a file.
    fn send<'a>(&'a self, file: &'a Resource, request: &'a Parts) -> Pending<'a, Answer>;
}

/// All that one connection reaches. Paths are those of addresses as the client writes them.
pub struct Share<'a> {
    /// The paths under which its files are.
    pub roots: Vec<Vec<String>>,
    /// The path under which it sends chunks.
    pub transfers: Option<Vec<String>>,
    /// `None` if it only reads.
    pub tree: Option<Arc<Tree>>,
    /// Whether it has the folder `Albums`.
    pub sees_albums: bool,
    /// Where its files go, and albums come from.
    pub library: &'a dyn Library,
}

/// What a path leads to, and the rest of it.
pub(crate) enum Place<'a> {
    Own(&'a [String]),
    Albums(&'a [String]),
    Transfers(&'a [String]),
}

pub(crate) fn read_only() -> Refusal {
    Refusal::forbidden("this folder can only be read")
}

pub(crate) fn with_headers(mut answer: Answer, headers: &[(&'static str, &str)]) -> Answer {
    for (name, value) in headers {
        if let Ok(value) = HeaderValue::from_str(value) {
            answer.headers_mut().insert(*name, value);
        }
    }
    answer
}

pub(crate) fn placed(Placed { resource, is_new }: Placed) -> Answer {
    let (status, etag) = (if is_new { StatusCode::CREATED } else { StatusCode::NO_CONTENT }, resource.etag());
    let headers =
        [("etag", &*etag), ("oc-etag", &etag), ("oc-fileid", &resource.id()), ("x-oc-mtime", "accepted")];
    with_headers(status.into_response(), &headers)
}

/// Completes an entry of the folder `parent` that is in no ledger. Its number comes from its path, and lies above those of a tree.
/// A folder gets a new tag each second, since only a look at all beneath it could tell whether it has changed.
pub(crate) fn outside_tree(parent: &[String], mut resource: Resource) -> Resource {
    let hash = blake3::hash(format!("{}/{}", parent.join("/"), resource.name).as_bytes());
    resource.number = hash.as_bytes()[..6].iter().fold(1, |number, byte| number << 8 | u64::from(*byte));
    if resource.source.is_none() {
        resource.tag = format!("{:x}", clock_seconds());
    }
    resource
}

fn plain_folder(name: &str) -> Resource {
    outside_tree(
        &[String::from("/")],
        Resource { name: name.to_owned(), modified: clock_seconds(), ..Resource::default() },
    )
}

impl Share<'_> {
    /// Answers a request for `path`.
    pub fn answer<'a>(&'a self, path: &'a [String], request: &'a Parts, body: Body) -> Pending<'a, Answer> {
        Box::pin(async move {
            let mut body = body.into_data_stream();
            let answer = self.carry_out(path, request, &mut body).await;
            if answer.is_err() && !request.headers.contains_key(header::EXPECT) {
                discard(&mut body).await;
            }
            answer
        })
    }

    pub(crate) fn place<'a>(&self, path: &'a [String]) -> Result<Place<'a>> {
        if let Some(rest) = self.transfers.as_ref().and_then(|root| path.strip_prefix(&root[..])) {
            return Ok(Place::Transfers(rest));
        }
        match self
            .roots
            .iter()
            .find_map(|root| path.strip_prefix(&root[..]))
            .ok_or_else(Refusal::not_found)?
        {
            [first, rest @ ..] if self.sees_albums && first == ALBUMS => Ok(Place::Albums(rest)),
            rest => Ok(Place::Own(rest)),
        }
    }

    /// The path in the tree that a request may write to.
    fn own(&self, path: &[String]) -> Result<Vec<String>> {
        match self.place(path) {
            Ok(Place::Own(rest)) => Ok(rest.to_vec()),
            _ => Err(read_only()),
        }
    }

    pub(crate) async fn in_tree<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Tree) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let tree = self.tree.clone().ok_or_else(read_only)?;
        blocking(move || work(&tree)).await
    }

    pub(crate) fn require_ledger(&self) -> Result<()> {
        if self.tree.as_ref().is_some_and(|tree| tree.is_lost()) {
            return Err(Refusal::unavailable("the list of this connection's files is lost; connect again"));
        }
        Ok(())
    }

    /// Ids end alike throughout a connection, also outside its tree.
    pub(crate) fn give_id_ending(&self, resource: &mut Resource) {
        resource.id_ending = self.tree.as_ref().and_then(|tree| tree.id_ending.clone());
    }

    async fn carry_out(&self, path: &[String], request: &Parts, body: &mut BodyDataStream) -> Result<Answer> {
        self.require_ledger()?;
        let may_send_back = self.tree.is_some() && sent_back::is_from_sync_client(request);
        match (self.place(path)?, Action::parse(&request.method, &request.headers)?) {
            (_, Action::Options) => Ok(with_headers(
                Answer::default(),
                &[("dav", "1"), ("allow", METHODS), ("ms-author-via", "DAV")],
            )),
            (place, Action::Read) => self.read(place, request).await,
            (place, Action::List(depth)) => {
                let wanted = request::properties(&read_small(body).await?)?;
                let is_in_albums = matches!(place, Place::Albums(_));
                let mut resources = match self.list(place, depth).await {
                    Err(refusal) if refusal.status == StatusCode::NOT_FOUND => {
                        if !(may_send_back && is_in_albums && depth == Depth::Zero) {
                            return Err(refusal);
                        }
                        vec![sent_back::folder_at(path)]
                    }
                    listed => listed?,
                };
                resources.iter_mut().for_each(|resource| self.give_id_ending(resource));
                if depth == Depth::Infinity && resources[0].source.is_none() {
                    return Err(Refusal::forbidden("folders are listed with Depth 0 or 1"));
                }

                // A sync client reads the fingerprint from the folder that it syncs. In the albums it has sent nothing that
                // could be lost, and a new one would make it send back what was removed.
                let tree = self.tree.as_ref().filter(|_| !is_in_albums);
                let fingerprint = tree.map_or(0, |tree| tree.fingerprint);
                Ok(listing::list(listing::href(path), resources, wanted, fingerprint))
            }
            (Place::Albums(_), Action::MakeFolder) if may_send_back => {
                Ok(placed(Placed { resource: sent_back::folder_at(path), is_new: true }))
            }
            (Place::Albums(_), Action::Put(claims)) if may_send_back => {
                self.take_back_file(path, claims, body).await
            }
            (Place::Transfers([id, name]), Action::Move(to, claims))
                if may_send_back && name == JOINED && matches!(self.place(&to), Ok(Place::Albums(_))) =>
            {
                self.take_back_chunks(&to, id.clone(), claims).await
            }
            (Place::Albums(_), _) => Err(read_only()),
            (Place::Transfers(rest), action) => self.change_transfer(rest, action, body).await,
            (Place::Own(own), Action::Put(claims)) => {
                self.noting(own, self.put(own.to_vec(), claims, body).await)
            }
            (Place::Own(_), Action::Patch) => {
                self.patch(path, request::properties(&read_small(body).await?)?).await
            }
            (Place::Own(own), Action::MakeFolder) => {
                if !read_small(body).await?.is_empty() {
                    return Err(Refusal::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "MKCOL takes no body"));
                }
                let own = own.to_vec();
                self.in_tree(move |tree| tree.make_folder(&own)).await.map(placed)
            }
            (Place::Own(own), Action::Delete(claims)) => {
                let own = own.to_vec();
                self.in_tree(move |tree| tree.delete(own, &claims)).await?;
                Ok(StatusCode::NO_CONTENT.into_response())
            }
            (Place::Own(from), Action::Copy(to, depth, claims)) => {
                self.relocate(from, &to, Some(depth), claims).await
            }
            (Place::Own(from), Action::Move(to, claims)) => self.relocate(from, &to, None, claims).await,
        }
    }

    /// What is at a place, and for [`Depth::One`] what is in it.
    pub(crate) async fn list(&self, place: Place<'_>, depth: Depth) -> Result<Vec<Resource>> {
        match place {
            Place::Own(path) => {
                let own = path.to_vec();
                let mut resources = match self.tree {
                    Some(_) => self.in_tree(move |tree| tree.list(&own, depth)).await?,
                    None if path.is_empty() => vec![plain_folder("")],
                    None => return Err(Refusal::not_found()),
                };
                if self.sees_albums && path.is_empty() {
                    let albums = plain_folder(ALBUMS);
                    resources[0].tag += &albums.tag;
                    resources.extend((depth == Depth::One).then_some(albums));
                }
                Ok(resources)
            }
            Place::Albums(path) => {
                let mut resources = vec![match path.split_last() {
                    None => plain_folder(ALBUMS),
                    Some((name, parent)) => {
                        let found =
                            self.library.list(parent).await?.iter().find(|it| it.name == *name).cloned();
                        outside_tree(parent, found.ok_or_else(Refusal::not_found)?)
                    }
                }];
                if depth == Depth::One && resources[0].source.is_none() {
                    resources.extend(
                        self.library.list(path).await?.iter().map(|it| outside_tree(path, it.clone())),
                    );
                }
                Ok(resources)
            }
            Place::Transfers([]) => Ok(vec![plain_folder("")]),
            Place::Transfers([id, rest @ ..]) => {
                let (folder, id) = (plain_folder(id), id.clone());
                let mut chunks = self
                    .in_tree(move |tree| Transfer::find(&tree.transfers(), &id)?.list())
                    .await?
                    .into_iter();
                match rest {
                    [] => Ok([folder].into_iter().chain(chunks.filter(|_| depth == Depth::One)).collect()),
                    _ => Ok(vec![
                        chunks.find(|it| *rest == [it.name.as_str()]).ok_or_else(Refusal::not_found)?,
                    ]),
                }
            }
        }
    }

    /// HEAD says what a listing says, even if the bytes are gone: the Android app asks so whether a file has arrived.
    async fn read(&self, place: Place<'_>, request: &Parts) -> Result<Answer> {
        let resource = self.list(place, Depth::Zero).await?.swap_remove(0);
        let answer = match resource.source {
            None => {
                "This is a WebDAV folder. Open its address in a file manager or an app.\n".into_response()
            }
            Some(_) if request.method == Method::GET => self.library.send(&resource, request).await?,
            Some(_) => with_headers(
                Answer::default(),
                &[("content-length", &resource.size.to_string()), ("content-type", resource.content_type())],
            ),
        };
        Ok(with_headers(answer, &[("etag", &resource.etag()), ("last-modified", &resource.last_modified())]))
    }

    /// Keeps for the user why a file did not come.
    fn noting(&self, path: &[String], result: Result<Placed>) -> Result<Answer> {
        if let Some(tree) = &self.tree {
            tree.note(|summary| {
                match &result {
                    Ok(_) => summary.obstacle = None,
                    Err(refusal) if refusal.status.is_server_error() => {
                        summary.obstacle = Some(refusal.why.clone());
                    }
                    Err(_) => {}
                }
                summary.note_try(path.join("/"), result.as_ref().err().map(|it| it.why.clone()))
            });
        }
        result.map(placed)
    }

    async fn put(&self, path: Vec<String>, claims: Claims, body: &mut BodyDataStream) -> Result<Placed> {
        let begin = move |tree: &Tree| {
            tree.prepare(&path, &claims)?;
            Ok((Incoming::begin(&tree.temporary(), &claims)?, path, claims))
        };
        let (incoming, path, claims) = self.in_tree(begin).await?;
        self.library.require_open().await?;
        let received = incoming.receive(body).await?;
        self.in_tree(move |tree| tree.put(&path, &claims, received)).await
    }

    async fn relocate(
        &self,
        from: &[String],
        to: &[String],
        copy: Option<Depth>,
        claims: Claims,
    ) -> Result<Answer> {
        let (from, to) = (from.to_vec(), self.own(to)?);
        self.in_tree(move |tree| tree.relocate(from, &to, copy, claims)).await.map(placed)
    }

    /// Only the time is stored. The checksum that rclone repeats and the partner that iOS names for a Live Photo are known already.
    async fn patch(&self, path: &[String], properties: Vec<Property>) -> Result<Answer> {
        let time_in = |it: &Property| request::seconds(&it.text).filter(|_| it.element == "d:lastmodified");
        let (own, time) = (self.own(path)?, properties.iter().find_map(time_in));
        let touch = move |tree: &Tree| match time {
            Some(time) => tree.touch(own, time),
            None => tree.list(&own, Depth::Zero).map(drop),
        };
        self.in_tree(touch).await?;
        let (set, refused): (Vec<_>, Vec<_>) = properties.into_iter().partition(|it| {
            time_in(it).is_some() || matches!(&*it.element, "oc:checksums" | "nc:metadata-files-live-photo")
        });
        Ok(listing::patched(&listing::href(path), &set, &refused))
    }

    async fn change_transfer(
        &self,
        path: &[String],
        action: Action,
        body: &mut BodyDataStream,
    ) -> Result<Answer> {
        let (id, name) = match path {
            [id] | [id, _] => (id.clone(), path.get(1).cloned()),
            _ => return Err(read_only()),
        };
        self.library.require_open().await?;
        if name.is_none() && action == Action::MakeFolder {
            self.in_tree(move |tree| Transfer::make(&tree.transfers(), &id)).await?;
            return Ok(StatusCode::CREATED.into_response());
        }
        let transfer = self.in_tree(move |tree| Transfer::find(&tree.transfers(), &id)).await?;
        match (name, action) {
            (name, Action::Delete(_)) => {
                let delete = move || {
                    match name {
                        Some(name) => transfer.delete_chunk(&name)?,
                        None => transfer.delete(),
                    }
                    Ok(StatusCode::NO_CONTENT.into_response())
                };
                blocking(delete).await
            }
            (Some(name), Action::Put(claims)) => {
                let put = async {
                    // What a client states with a chunk may be about the whole file.
                    let begin = move |tree: &Tree| {
                        require_room(&tree.temporary(), claims.size.unwrap_or(0), 0)?;
                        Incoming::begin(&tree.temporary(), &Claims::default())
                    };
                    let chunk = self.in_tree(begin).await?.receive(body).await?;
                    let resource = Resource { tag: chunk.hash.clone(), ..Resource::default() };
                    blocking(move || transfer.put(&name, chunk))
                        .await
                        .map(|()| Placed { resource, is_new: true })
                };
                self.noting(&["a chunk of a large file".to_owned()], put.await)
            }
            (Some(name), Action::Move(to, claims)) if name == JOINED => {
                let own = self.own(&to)?;
                let join = move |tree: &Tree| {
                    tree.prepare(&own, &claims)?;
                    let placed = tree.put(&own, &claims, transfer.join(&tree.temporary(), &claims)?)?;
                    transfer.delete();
                    Ok(placed)
                };
                self.noting(&self.own(&to)?, self.in_tree(join).await)
            }
            _ => Err(Refusal::not_allowed("chunks are put, listed, deleted, and joined by a MOVE of .file")),
        }
    }
}
