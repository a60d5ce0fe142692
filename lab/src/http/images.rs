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

use super::upload::{Form, FormContent, UploadedFile, header_text, read_picture_header};
use super::{Account, download};
use crate::error::{self, Result};
use crate::kinds::frames::MP4;
use crate::records::{self, Upload};
use crate::state::{JOBS_CANCELLED, Lab, NEW_JOBS, id_of_key, new_id};

/// Some work is shared among workers by cutting a picture into *bands* of rows. Unless the user says how many, a band has
/// at least this many pixels, as smaller ones are not worth the transport.
const BAND_PIXELS_MIN: u64 = 8_000_000;
/// Most bands that a picture is cut into.
const BANDS_MAX: u64 = 64;
/// Longer names of files are cut.
const NAME_CHARS_MAX: usize = 200;

/// `POST /images`: a form with the file and `workload_id`. With `type=filtered` the file is stored as a result.
pub(crate) async fn upload(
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
    let image_type = ImageType::read(&form)?;
    let file = form.take_file()?;
    let options =
        UploadOptions { id: id.clone(), account, workload: workload.clone(), bands: None, is_awaited: false };

    let kind = match image_type {
        ImageType::Original => {
            lab.store_picture(options, file).await?;
            "original"
        }
        ImageType::Filtered { source } => {
            lab.store_delivered_result(options, file, source).await?;
            "filtered"
        }
    };
    Ok(Json(Image { workload_id: workload, image_id: id, kind: kind.into() }))
}

/// What an upload is, by its fields `type` and `source_id`.
enum ImageType {
    /// A picture for the workers.
    Original,
    /// A result that somebody's own program has made, and the id of its original if the program names that.
    Filtered { source: Option<String> },
}

impl ImageType {
    fn read(form: &Form) -> Result<ImageType> {
        let source = form.get("source_id").map(str::to_owned);

        match form.get("type").unwrap_or("original").to_ascii_lowercase().as_str() {
            "filtered" => Ok(ImageType::Filtered { source }),
            "original" if source.is_none() => Ok(ImageType::Original),
            "original" => Err(error::new(Code::Usage, "only a result has a source_id", "add type=filtered")),
            other => {
                let message = format!("the type must be original or filtered, not {other:?}");
                Err(error::new(Code::Usage, message, "an original is filtered by the workers"))
            }
        }
    }
}

/// What belongs to an uploaded file: its ids, and how it should be worked on.
pub(crate) struct UploadOptions {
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
    pub(crate) async fn store_picture(&self, options: UploadOptions, file: UploadedFile) -> Result<()> {
        let upload = self.store_upload(options, file).await?;
        self.run(move |sql| records::add_image(sql, &upload)).await?;
        // This notice reaches all services, so that their idle workers get the new jobs at once.
        self.ring_bell(NEW_JOBS);
        Ok(())
    }

    /// Stores a picture as a result of its workload. That ends the work on the original `source`.
    async fn store_delivered_result(
        &self,
        options: UploadOptions,
        file: UploadedFile,
        source: Option<String>,
    ) -> Result<()> {
        let upload = self.store_upload(options, file).await?;
        // The page plays results, and their names get the endings of the formats that workers write.
        if upload.header.media.starts_with("video/") && upload.header.media != MP4 {
            return Err(error::new(Code::NotAnImage, "a filtered video must be an MP4", "convert it first"));
        }

        let source_id = source.clone();
        self.run(move |sql| records::add_delivered_result(sql, &upload, source_id.as_deref())).await?;
        if let Some(source) = source {
            // The first notice stops a worker that has the original, and the second wakes whoever waits for its result.
            self.ring_bell(JOBS_CANCELLED);
            self.ring_bell(source);
        }
        Ok(())
    }

    /// Stores the bytes of a picture, and returns what has to be recorded about it.
    pub(super) async fn store_upload(&self, options: UploadOptions, file: UploadedFile) -> Result<Upload> {
        let (bytes, header) = read_picture_header(file.bytes).await?;
        let size = bytes.len() as i64;
        let workers = self.workers().await?.len() as u64;
        let pixels = u64::from(header.width) * u64::from(header.height);
        let bands = options.bands.unwrap_or_else(|| workers.min(pixels / BAND_PIXELS_MIN));
        let hash = self.store(bytes).await?;
        let UploadOptions { id, account, workload, is_awaited, .. } = options;
        let name = stored_name(&file.name);
        // Bands are cut from the first frame only.
        let bands_max = if header.has_more_frames { 1 } else { BANDS_MAX.min(header.height.max(1).into()) };
        let bands = bands.clamp(1, bands_max) as i64;
        Ok(Upload { id, workload, account, name, hash, size, header, bands, is_awaited })
    }
}

/// The name under which a file is recorded. Some browsers and scripts send a path, of which only the last part is the name.
pub(super) fn stored_name(sent: &str) -> String {
    let name = sent.rsplit(['/', '\\']).next().unwrap_or_default();
    name.chars().filter(|c| !c.is_control()).take(NAME_CHARS_MAX).collect()
}

/// `GET /images/ID`.
pub(crate) async fn bytes(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Result<Response> {
    picture_answer(&lab, account, id, &headers).await
}

/// Answers with the file of one of the account's pictures. `headers` are those of the request.
pub(crate) async fn picture_answer(
    lab: &Lab,
    account: String,
    id: String,
    headers: &HeaderMap,
) -> Result<Response> {
    let stored = lab.run(move |sql| records::find_stored_picture(sql, &account, &id)).await?;
    download::file_answer(lab, headers, &stored.name, &stored.media, &stored.hash).await
}

/// The id for whatever a request creates. A request that is repeated with the same Idempotency-Key header gets the same id,
/// and so creates nothing new.
pub(crate) fn id_for_request(account: &str, headers: &HeaderMap) -> String {
    header_text(headers, "idempotency-key").map_or_else(new_id, |key| id_of_key(account, key))
}
