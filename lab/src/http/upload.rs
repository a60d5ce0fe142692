//! Reads what a request sends: a form in any of the usual encodings, with at most one file. The routes for workloads and
//! pictures call [`Form::read`].
//!
//! The body is read into memory whole. So that many uploads cannot exhaust it, each first waits for its share of the
//! service's memory for uploads.

use std::collections::HashMap;

use axum::body::Body;
use axum::extract::multipart::{Field, MultipartError};
use axum::extract::{DefaultBodyLimit, FromRequest as _, Multipart, Request};
use axum::http::StatusCode;
use axum::http::header::{self, HeaderMap};
use http_body_util::LengthLimitError;
use messages::{Code, Failure};
use tokio::sync::OwnedSemaphorePermit;

use super::BODY_BYTES_MAX;
use crate::error::{self, Error, Result, internal};
use crate::kinds::frames::MP4;
use crate::records::PictureHeader;
use crate::state::{Lab, blocking};

/// Longest text of a form's field, in bytes. A form without a file may not be longer either.
const TEXT_BYTES_MAX: usize = 64 << 10;
/// The field with the names of a workload's files, which may be longer in a multipart form.
pub(super) const FILES_FIELD: &str = "files";
const FILES_BYTES_MAX: usize = 4 << 20;
/// Most fields of a form.
const FIELDS_MAX: usize = 32;

#[derive(Default)]
pub(crate) struct Form {
    fields: HashMap<String, String>,
    pub file: Option<UploadedFile>,
    /// This request's share of the memory for uploads. It is free again when the form is dropped.
    _memory: Option<OwnedSemaphorePermit>,
}

/// What a request may contain.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FormContent {
    FieldsOnly,
    FieldsAndFile,
}

pub(crate) struct UploadedFile {
    pub name: String,
    pub bytes: Vec<u8>,
}

impl Form {
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.fields.get(name).map(|text| text.trim()).filter(|text| !text.is_empty())
    }

    pub(crate) fn take_file(&mut self) -> Result<UploadedFile> {
        let hint = "send it as the field data: curl -F data=@photo.jpg";
        self.file.take().ok_or_else(|| error::new(Code::Usage, "the file is missing", hint))
    }

    /// Reads a request. The fields are in its query or its body. The body may be a multipart form, a URL-encoded form, JSON
    /// or empty. If the request may contain a file, a body whose Content-Type is not that of a form is that file, even if
    /// it is JSON.
    pub(crate) async fn read(lab: &Lab, mut request: Request, content: FormContent) -> Result<Form> {
        let may_have_file = content == FormContent::FieldsAndFile;
        let body_max = if may_have_file { BODY_BYTES_MAX } else { TEXT_BYTES_MAX as u64 };
        let memory = reserve_memory(lab, request.headers(), body_max).await?;
        let mut form = Form { _memory: Some(memory), ..Form::default() };
        if let Some(query) = request.uri().query() {
            form.read_urlencoded(query.as_bytes())?;
        }
        let content_type = media_type(request.headers());
        if content_type == "multipart/form-data" {
            // Without a Content-Length the length shows only now. `Multipart` reads no more than this.
            DefaultBodyLimit::max(body_max as usize).apply(&mut request);
            let multipart = Multipart::from_request(request, &()).await;
            let multipart = multipart.map_err(|error| unreadable(&error.body_text()))?;
            form.read_multipart(multipart, body_max).await?;
            return Ok(form);
        }
        let body = read_body(request.into_body(), body_max).await?;
        let first_visible_byte = body.iter().find(|byte| !byte.is_ascii_whitespace());
        match first_visible_byte {
            None => {}
            Some(_) if may_have_file && content_type != "application/x-www-form-urlencoded" => {
                let name = form.get("name").unwrap_or("image").to_owned();
                form.file = Some(UploadedFile { name, bytes: body });
            }
            // Look at the body, not at its Content-Type: `curl -d` says that everything is a URL-encoded form.
            Some(b'{') => form.read_json(&body)?,
            Some(_) => form.read_urlencoded(&body)?,
        }
        Ok(form)
    }

    async fn read_multipart(&mut self, mut multipart: Multipart, body_max: u64) -> Result<()> {
        let to_error = |error: MultipartError| match error.status() {
            StatusCode::PAYLOAD_TOO_LARGE => too_large(body_max),
            _ => unreadable(&error.body_text()),
        };
        while let Some(field) = multipart.next_field().await.map_err(to_error)? {
            let name = field.name().unwrap_or_default().to_owned();
            let file_name = file_name_of(&field);
            let bytes = field.bytes().await.map_err(to_error)?;
            if file_name.is_some() || name == "data" {
                if self.file.is_some() {
                    let hint = "send one request for each picture";
                    return Err(error::new(Code::Usage, "there are two files in this request", hint));
                }
                let name = file_name.filter(|name| !name.is_empty()).unwrap_or_else(|| "image".into());
                self.file = Some(UploadedFile { name, bytes: bytes.into() });
            } else {
                self.add_field(name, String::from_utf8_lossy(&bytes).into_owned())?;
            }
        }
        Ok(())
    }

    fn read_urlencoded(&mut self, text: &[u8]) -> Result<()> {
        let mut pairs = form_urlencoded::parse(text);
        pairs.try_for_each(|(name, value)| self.add_field(name.into_owned(), value.into_owned()))
    }

    fn read_json(&mut self, text: &[u8]) -> Result<()> {
        let object: serde_json::Map<String, serde_json::Value> = serde_json::from_slice(text)
            .map_err(|error| unreadable(&format!("its JSON is wrong: {error}")))?;
        object.into_iter().try_for_each(|(name, value)| match value {
            serde_json::Value::String(text) => self.add_field(name, text),
            serde_json::Value::Null => Ok(()),
            value => self.add_field(name, value.to_string()),
        })
    }

    fn add_field(&mut self, name: String, value: String) -> Result<()> {
        let bytes_max = if name == FILES_FIELD { FILES_BYTES_MAX } else { TEXT_BYTES_MAX };
        if value.len() > bytes_max || self.fields.len() >= FIELDS_MAX {
            return Err(error::new(
                Code::TooLarge,
                "this form has too much text",
                "send only the fields that /openapi.json describes",
            ));
        }
        self.fields.insert(name, value);
        Ok(())
    }
}

/// Waits until there is memory for a request's body: for its Content-Length, or else for `body_max` bytes. Refuses a longer body.
async fn reserve_memory(lab: &Lab, headers: &HeaderMap, body_max: u64) -> Result<OwnedSemaphorePermit> {
    let length = announced_length(headers, body_max)?;
    // Rounded up, as `upload_memory` has a permit for each MiB.
    let memory_mib = (length.unwrap_or(body_max) >> 20) as u32 + 1;
    let memory = lab.upload_memory.clone().acquire_many_owned(memory_mib).await;
    memory.map_err(|_| internal("the service is shutting down"))
}

/// A request's Content-Length. Fails if it is more than `bytes_max`.
pub(super) fn announced_length(headers: &HeaderMap, bytes_max: u64) -> Result<Option<u64>> {
    match header_text(headers, header::CONTENT_LENGTH).and_then(|text| text.parse().ok()) {
        Some(length) if length > bytes_max => Err(too_large(bytes_max)),
        length => Ok(length),
    }
}

pub(super) fn header_text(headers: &HeaderMap, name: impl header::AsHeaderName) -> Option<&str> {
    headers.get(name)?.to_str().ok()
}

pub(crate) fn media_type(headers: &HeaderMap) -> String {
    let value = header_text(headers, header::CONTENT_TYPE).unwrap_or_default();
    value.split(';').next().unwrap_or_default().trim().to_ascii_lowercase()
}

pub(crate) fn too_large(bytes_max: u64) -> Error {
    error::new(Code::TooLarge, format!("a request may have at most {bytes_max} bytes"), "send a smaller file")
}

pub(crate) fn unreadable(why: &str) -> Error {
    error::new(
        Code::Usage,
        format!("the request cannot be read: {why}"),
        "/openapi.json shows what it must look like",
    )
}

/// Reads a whole body, if it has no more than `bytes_max` bytes.
pub(crate) async fn read_body(body: Body, bytes_max: u64) -> Result<Vec<u8>> {
    match axum::body::to_bytes(body, bytes_max as usize).await {
        Ok(bytes) => Ok(bytes.into()),
        Err(error) if std::error::Error::source(&error).is_some_and(|why| why.is::<LengthLimitError>()) => {
            Err(too_large(bytes_max))
        }
        Err(error) => Err(unreadable(&error.to_string())),
    }
}

/// Reads the header of a picture's file, on a thread that may block. Gives the file back together with it. The pixels are
/// decoded later, by a worker. Of a film the service reads only the first bytes.
pub(crate) async fn read_picture_header(bytes: Vec<u8>) -> Result<(Vec<u8>, PictureHeader)> {
    if let Some(format) = video::video_format(&bytes) {
        let media = match format {
            "matroska" => "video/x-matroska",
            "mov" => MP4,
            _ => codec::UndecodedMedia::sniff(&bytes).map_or(MP4, codec::UndecodedMedia::mime),
        };
        let header = PictureHeader { media, width: 0, height: 0, decoded_bytes: 0, has_more_frames: true };
        return Ok((bytes, header));
    }
    blocking(move || {
        let probe = codec::probe(&bytes, &codec::Limits::default());
        let probe = probe.map_err(|error| match error {
            // Its own text says what an album does with such a file.
            codec::CodecError::OnlyKept { what } => Error(Failure {
                message: format!("{what} files cannot be filtered"),
                ..error::explained(&error).0
            }),
            _ => error::explained(&error),
        })?;
        let codec::Probe { media, width, height, decoded_bytes, frames_ignored: has_more_frames, .. } = probe;
        Ok((bytes, PictureHeader { media: media.mime(), width, height, decoded_bytes, has_more_frames }))
    })
    .await?
}

/// The name of the file in a field of a form.
pub(super) fn file_name_of(field: &Field<'_>) -> Option<String> {
    // Browsers and curl write a quote in a file's name as `%22`, and escape nothing else that a name may keep.
    field.file_name().map(|name| name.replace("%22", "\""))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::state::{new_bells, now_ms};
    use crate::storage::Storage;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_form_that_may_have_no_file_is_short_also_without_a_stated_length() {
        let folder = tempfile::tempdir().unwrap();
        let (bells, ring) = new_bells();
        let db = jobs::Sqlite::open(&folder.path().join("lab.db"), Arc::new(now_ms), ring).unwrap();
        let lab = Lab::new(Arc::new(db), Storage::Rows, bells).await.unwrap();
        let file = "a".repeat(TEXT_BYTES_MAX);
        let body = format!(
            "--edge\r\nContent-Disposition: form-data; name=\"data\"; filename=\"a\"\r\n\r\n{file}\r\n--edge--\r\n"
        );
        let read = async |content: FormContent| {
            let request = axum::http::Request::builder()
                .header(header::CONTENT_TYPE, "multipart/form-data; boundary=edge")
                .body(Body::from(body.clone()))
                .unwrap();
            Form::read(&lab, request, content).await.map(drop).map_err(|error| error.0.code)
        };
        assert_eq!(read(FormContent::FieldsAndFile).await, Ok(()));
        assert_eq!(read(FormContent::FieldsOnly).await, Err(Code::TooLarge));
    }
}
