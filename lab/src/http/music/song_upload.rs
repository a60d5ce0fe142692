//! The route `POST /music`, for uploading a song. The file is stored piece by piece while it arrives, so it is never whole
//! in memory. At the end the song is recorded, with the hashes of its pieces and the title and artist from its two ends.
//! It is taken apart only when the user asks for that.

use axum::Json;
use axum::extract::{FromRequest as _, Multipart, Request, State};
use axum::http::Uri;
use axum::http::header;
use futures_util::StreamExt as _;
use messages::Code;

use super::Music;
use crate::error::{self, Result, internal};
use crate::http::AccountOrLocal;
use crate::http::images::id_for_request;
use crate::http::upload::{announced_length, file_name_of, header_text, too_large, unreadable};
use crate::songs::{self, NewSong};
use crate::state::{Lab, blocking};
use crate::tags;

/// Longest file of a song, in bytes: twelve hours of FLAC or six of WAV.
const SONG_BYTES_MAX: u64 = 4 << 30;
/// A song is stored in pieces of at least this many bytes. Only the last one may be smaller.
const PIECE_BYTES: usize = 4 << 20;
/// How many of a file's last bytes are kept. An M4A file may have its tags there.
const END_BYTES: usize = 1 << 20;
/// Memory that an upload takes, in MiB: two pieces and the end.
const MEMORY_MIB: u32 = 9;

pub(crate) async fn upload(
    State(lab): State<Lab>,
    AccountOrLocal(account): AccountOrLocal,
    request: Request,
) -> Result<Json<Music>> {
    announced_length(request.headers(), SONG_BYTES_MAX)?;
    let request_id = id_for_request(&account, request.headers());
    // This waits until the service has memory free for another upload.
    let _memory = lab
        .upload_memory
        .acquire_many(MEMORY_MIB)
        .await
        .map_err(|_| internal("the service is shutting down"))?;
    let mut song_upload = SongUpload {
        lab: &lab,
        unstored: Vec::new(),
        pieces: Vec::new(),
        size: 0,
        first_piece: Vec::new(),
        end: Vec::new(),
    };
    let name = receive_file(request, &mut song_upload).await?;
    if song_upload.size == 0 {
        return Err(error::new(Code::Usage, "the file is missing", "send it: curl -F body=@song.mp3"));
    }
    if !song_upload.unstored.is_empty() {
        song_upload.store_piece().await?;
    }
    // Some browsers and scripts send a path. Only its last part is the name.
    let name = name.rsplit(['/', '\\']).next().unwrap_or_default();
    let SongUpload { pieces, size, first_piece, end, .. } = song_upload;
    // If the tags crash their reader, the song has none.
    let tags = blocking(move || sound::Tags::of_file_ends(first_piece, end, size)).await.unwrap_or_default();
    let tags = tags::read(&tags, name);
    let (name, band, size) = (tags.title, tags.artist, size as i64);
    let new_song = NewSong { request: request_id, account, name, band, size, pieces };
    let song = lab.run(move |sql| {
        let id = songs::add_song(sql, &new_song)?;
        songs::song_info(sql, &new_song.account, id)
    });
    Ok(Json(song.await?.into()))
}

/// Receives the file and returns its name. The body is either the file itself or a multipart form. In a form, the first field
/// with a file name is taken, or one called `body`.
async fn receive_file(request: Request, song_upload: &mut SongUpload<'_>) -> Result<String> {
    let content_type = header_text(request.headers(), header::CONTENT_TYPE).unwrap_or_default();
    if !content_type.to_ascii_lowercase().starts_with("multipart/form-data") {
        let name = name_in_query(request.uri());
        let mut body = request.into_body().into_data_stream();
        while let Some(bytes) = body.next().await {
            song_upload.add_bytes(&bytes.map_err(|error| unreadable(&error.to_string()))?).await?;
        }
        return Ok(name);
    }
    let form = Multipart::from_request(request, &()).await;
    let mut form = form.map_err(|error| unreadable(&error.body_text()))?;
    while let Some(mut field) = form.next_field().await.map_err(|error| unreadable(&error.body_text()))? {
        let name = file_name_of(&field);
        if name.is_none() && field.name() != Some("body") {
            continue;
        }
        while let Some(bytes) = field.chunk().await.map_err(|error| unreadable(&error.body_text()))? {
            song_upload.add_bytes(&bytes).await?;
        }
        return Ok(name.unwrap_or_default());
    }
    Ok(String::new())
}

fn name_in_query(uri: &Uri) -> String {
    let mut pairs = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
    pairs.find(|(name, _)| name == "name").map_or_else(String::new, |(_, value)| value.into_owned())
}

/// A file that is arriving. It gathers the bytes, and stores a piece whenever there are enough.
struct SongUpload<'a> {
    lab: &'a Lab,
    /// Bytes that have arrived and are not stored yet.
    unstored: Vec<u8>,
    /// The hashes of the stored pieces.
    pieces: Vec<String>,
    /// How many bytes have arrived.
    size: u64,
    /// The file's first piece and its last bytes, which have the title and the artist.
    first_piece: Vec<u8>,
    end: Vec<u8>,
}

impl SongUpload<'_> {
    async fn add_bytes(&mut self, bytes: &[u8]) -> Result<()> {
        self.size += bytes.len() as u64;
        if self.size > SONG_BYTES_MAX {
            return Err(too_large(SONG_BYTES_MAX));
        }
        self.unstored.extend_from_slice(bytes);
        if self.unstored.len() >= PIECE_BYTES { self.store_piece().await } else { Ok(()) }
    }

    async fn store_piece(&mut self) -> Result<()> {
        let piece = std::mem::take(&mut self.unstored);
        if self.pieces.is_empty() {
            if !tags::may_be_sound(&piece) {
                return Err(sound::Error::NotAudio("there is no sound in this file".into()).into());
            }
            self.first_piece.clone_from(&piece);
        }
        self.end.drain(..self.end.len().saturating_sub(END_BYTES.saturating_sub(piece.len())));
        self.end.extend_from_slice(&piece[piece.len().saturating_sub(END_BYTES)..]);
        self.pieces.push(self.lab.store(piece).await?);
        Ok(())
    }
}
