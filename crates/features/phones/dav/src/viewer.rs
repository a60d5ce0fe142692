//! What a share answers the apps that show its pictures: searches, and files by their number or path.

use std::sync::Arc;

use axum::body::Body;
use axum::http::request::Parts;

use crate::request::Depth;
use crate::search::{Found, Search};
use crate::share::{ALBUMS, outside_tree, with_headers};
use crate::{Answer, Refusal, Resource, Result, Share, blocking, listing, read_small};

impl Found {
    /// A file of an album, with the number that a listing gives it. `folder` is its place beneath `Albums`.
    pub fn in_albums(folder: &[String], resource: Resource) -> Found {
        let mut path = vec![ALBUMS.to_owned()];
        path.extend_from_slice(folder);
        path.push(resource.name.clone());

        Found { path, resource: outside_tree(folder, resource) }
    }
}

impl Share<'_> {
    /// Answers a request to `/remote.php/dav`. The Android app searches only if OPTIONS allows it.
    pub async fn answer_search(&self, request: &Parts, body: Body) -> Result<Answer> {
        match request.method.as_str() {
            "OPTIONS" => {
                let headers = [("dav", "1"), ("allow", "OPTIONS, SEARCH"), ("dasl", "<DAV:basicsearch>")];
                Ok(with_headers(Answer::default(), &headers))
            }
            "SEARCH" => self.search(Search::parse(&read_small(&mut body.into_data_stream()).await?)?).await,
            _ => Err(Refusal::not_found()),
        }
    }

    async fn search(&self, search: Search) -> Result<Answer> {
        self.require_ledger()?;

        // A scope begins with the last two names of the root: `files` and the user.
        let root = self.roots.first().ok_or_else(Refusal::not_found)?;
        let top = &root[root.len().saturating_sub(2)..];
        let folder = search.scope.strip_prefix(top).ok_or_else(Refusal::not_found)?.to_vec();

        let reaches_albums = self.sees_albums && folder.first().is_none_or(|name| name == ALBUMS);
        let album_files = if reaches_albums { self.library.album_files().await? } else { Arc::from([]) };

        let tree = self.tree.clone();
        let find = move || {
            let is_wanted = |path: &[String], resource: &Resource| search.wants(&folder, path, resource);
            let mut results = tree.map(|tree| tree.select(is_wanted)).unwrap_or_default();
            results.extend(album_files.iter().filter(|file| is_wanted(&file.path, &file.resource)).cloned());

            Ok((search.arrange(results)?, search.wanted))
        };
        let (mut results, wanted) = blocking(find).await?;

        for found in &mut results {
            self.give_id_ending(&mut found.resource);
        }
        Ok(listing::describe(listing::href(root), results.into_iter(), wanted, 0))
    }

    /// The file or folder with this `oc:fileid`.
    pub async fn with_number(&self, number: u64) -> Result<Resource> {
        self.require_ledger()?;

        let tree = self.tree.clone();
        let mut found = blocking(move || Ok(tree.and_then(|tree| tree.with_number(number)))).await?;
        if found.is_none() && self.sees_albums {
            found = self.library.album_file(number).await?;
        }
        found.ok_or_else(Refusal::not_found)
    }

    /// The file or folder at this path from the top of the connection's files.
    pub async fn with_path(&self, path: &[String]) -> Result<Resource> {
        self.require_ledger()?;

        let whole_path = [&self.roots.first().ok_or_else(Refusal::not_found)?[..], path].concat();
        Ok(self.list(self.place(&whole_path)?, Depth::Zero).await?.swap_remove(0))
    }
}
