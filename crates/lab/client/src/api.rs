//! The JSON answers of the job service (`calotype-lab`), which applies filters to uploaded pictures. The service writes
//! these types and its clients read them, so the names of the keys must not change.

use messages::Secret;
use serde::{Deserialize, Serialize};

/// The answer to a login.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Login {
    pub user: String,
    pub token: Secret,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum WorkloadStatus {
    /// Nothing runs yet.
    Scheduling,
    Running,
    Completed,
    Cancelled,
}

/// A group of pictures to which the same filter is applied.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Workload {
    pub workload_id: String,
    pub filter: String,
    pub workload_name: String,
    pub status: WorkloadStatus,
    pub running_jobs: i64,
    /// Ids of the results.
    pub filtered_images: Vec<String>,
    /// How many pictures were uploaded.
    #[serde(default)]
    pub images: i64,
    /// How many of the uploaded pictures gave no result.
    #[serde(default)]
    pub failed: i64,
}

/// The answer to the upload of a picture.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Image {
    pub workload_id: String,
    pub image_id: String,
    /// `original` or `filtered`.
    #[serde(rename = "type")]
    pub kind: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FileStatus {
    Queued,
    Running,
    Done,
    Failed,
    Cancelled,
}

/// A picture at the service, and how far the work on it is.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct File {
    pub file_id: String,
    pub name: String,
    pub status: FileStatus,
    /// The name of the result, once there is one.
    pub result_name: Option<String>,
    /// The id of the result, once there is one.
    pub result_id: Option<String>,
    /// In percent.
    pub progress: i64,
    /// Why there is no result; or, beside a result, what is wrong with the source.
    pub error: Option<String>,
    /// The path at this service where the picture itself can be fetched.
    pub location: String,
    /// Only for workloads whose results go into an album: what the album notes about the result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<Version>,
}

/// The data of an event of `GET /files/ID/events`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FileNews {
    #[serde(flatten)]
    pub file: File,
    #[serde(flatten)]
    pub reason: WaitReason,
}

/// What holds up the jobs of a workload, if anything does. An older service leaves both keys out of its events.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitReason {
    /// The worker that its jobs need, if none such is connected.
    pub waiting_for: Option<String>,
    /// The error of a job that waits for another attempt.
    pub retrying_after: Option<String>,
}

/// What an album notes about a version, which is a filtered picture. By this others can make it again and compare the
/// two.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Version {
    /// BLAKE3 of the pixels, hex.
    pub pixels: String,
    /// The ids of the filter engine and the encoder that made it.
    pub pixel_engine: String,
    pub encoder: String,
    /// The type of its file, for example `image/jpeg`.
    pub media: String,
    pub width: u32,
    pub height: u32,
    /// When the photo was taken, in the camera's own time: `YYYY-MM-DDTHH:MM:SS`.
    pub taken: Option<String>,
    /// A small JPEG, in base64.
    pub preview: String,
}
