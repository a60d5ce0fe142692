//! The routes for uploading a picture (`POST /images`) and for fetching an upload or a result (`GET /images/ID`). Each
//! upload goes into a *workload*, which says what filter is applied to it.
//!
//! The routes `/preview` and `/equalize` take and return pictures in the same way, so they use the helpers here.

use axum::Json;
use axum::extract::{Path, Request, State};
use axum::http::header::HeaderMap;
use axum::response::Response;
use lab_client::Image;
use messages::Code;

use super::upload::{Form, FormContent, UploadedFile, read_picture_header};
use super::{Account, download};
use crate::error::{self, Error, Result};
use crate::records::{self, Upload};
use crate::state::{Lab, NEW_JOBS, id_of_key, new_id};

/// Some work is shared among workers by cutting a picture into *bands* of rows. Unless the user says how many, a band has
/// at least this many pixels, as smaller ones are not worth the transport.
const BAND_PIXELS_MIN: u64 = 8_000_000;
/// Most bands that a picture is cut into.
const BANDS_MAX: u64 = 64;
/// Longer names of files are cut.
const NAME_CHARS_MAX: usize = 200;

/// `POST /images`: a form with the file and `workload_id`.
pub async fn upload(
    State(lab): State<Lab>,
    Account(account): Account,
    request: Request,
) -> Result<Json<Image>> {
    let id = id_for_request(&account, request.headers());
    let mut form = Form::read(&lab, request, FormContent::FieldsAndFile).await?;
    let workload = form.get("workload_id").ok_or_else(|| {
        error::new(
            Code::Usage,
            "the field workload_id is missing",
            "POST /workloads creates a workload and returns its id",
        )
    })?;
    let workload = workload.to_owned();
    match form.get("type") {
        None => {}
        Some(kind) if kind.eq_ignore_ascii_case("original") => {}
        Some(kind) => {
            let hint = "upload originals only; the workers make the filtered pictures";
            return Err(error::new(Code::Usage, format!("the type must be original, not {kind:?}"), hint));
        }
    }
    let file = form.file.take().ok_or_else(missing_file)?;
    let options =
        UploadOptions { id: id.clone(), account, workload: workload.clone(), bands: None, is_awaited: false };
    lab.store_picture(options, file).await?;
    Ok(Json(Image { workload_id: workload, image_id: id, kind: "original".into() }))
}

/// What belongs to an uploaded file: its ids, and how it should be worked on.
pub struct UploadOptions {
    pub id: String,
    pub account: String,
    pub workload: String,
    /// How many bands to cut it into, if the user has said so.
    pub bands: Option<u64>,
    /// Somebody is waiting for the result, so it comes before other work.
    pub is_awaited: bool,
}

impl Lab {
    /// Stores a picture and queues the work on it.
    pub async fn store_picture(&self, options: UploadOptions, file: UploadedFile) -> Result<()> {
        let (bytes, header) = read_picture_header(file.bytes).await?;
        let size = bytes.len() as i64;
        let workers = self.workers().await?.len() as u64;
        let pixels = u64::from(header.width) * u64::from(header.height);
        let bands = options.bands.unwrap_or_else(|| workers.min(pixels / BAND_PIXELS_MIN));
        let hash = self.store(bytes).await?;
        let UploadOptions { id, account, workload, is_awaited, .. } = options;
        // Some browsers and scripts send a path. Only its last part is the name.
        let name = file.name.rsplit(['/', '\\']).next().unwrap_or_default();
        let name: String = name.chars().filter(|c| !c.is_control()).take(NAME_CHARS_MAX).collect();
        // Bands are cut from the first frame only.
        let bands_max = if header.has_more_frames { 1 } else { BANDS_MAX.min(header.height.max(1).into()) };
        let bands = bands.clamp(1, bands_max) as i64;
        let upload = Upload { id, workload, account, name, hash, size, header, bands, is_awaited };
        self.run(move |sql| records::add_image(sql, &upload)).await?;
        // This notice reaches all services, so that their idle workers get the new jobs at once.
        self.ring_bell(NEW_JOBS);
        Ok(())
    }
}

/// `GET /images/ID`.
pub async fn bytes(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Result<Response> {
    picture_answer(&lab, account, id, &headers).await
}

/// Answers with the file of one of the account's pictures. `headers` are those of the request.
pub async fn picture_answer(lab: &Lab, account: String, id: String, headers: &HeaderMap) -> Result<Response> {
    let stored = lab.run(move |sql| records::find_stored_picture(sql, &account, &id)).await?;
    let bytes = lab.load(&stored.hash).await?;
    Ok(download::file_answer(headers, &stored.name, &stored.media, &stored.hash, bytes))
}

/// The id for whatever a request creates. A request that is repeated with the same Idempotency-Key header gets the same id,
/// and so creates nothing new.
pub fn id_for_request(account: &str, headers: &HeaderMap) -> String {
    let key = headers.get("idempotency-key").and_then(|key| key.to_str().ok());
    key.map_or_else(new_id, |key| id_of_key(account, key))
}

pub fn missing_file() -> Error {
    error::new(Code::Usage, "the file is missing", "send it as the field data: curl -F data=@photo.jpg")
}
