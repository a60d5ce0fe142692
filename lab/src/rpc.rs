//! The messages between a worker and the service: JSON-RPC 2.0, in both directions over one WebSocket.
//!
//! | method | sent by | parameters | answer |
//! |---|---|---|---|
//! | `hello` | the worker, first of all | [`Hello`] | [`Welcome`] |
//! | `beat` | the worker, every second | [`MachineLoad`] | none |
//! | `bye` | the worker, when it is told to end; its jobs go back to the queue | none | none |
//! | `run` | the service | [`RunParams`] | the job's output, or an [`RpcError`] |
//! | `stop` | the service, for a job that is no longer this worker's | the id of the job's `run` request | none |

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Longest message, in bytes. The histograms of pictures with 16 bits need the most.
pub(crate) const MESSAGE_BYTES_MAX: usize = 4 << 20;
/// How often a worker sends `beat`, to show that it is alive. Its parameters are the present [`MachineLoad`].
pub(crate) const BEAT_INTERVAL: std::time::Duration = std::time::Duration::from_secs(1);
/// Most beats in a row that may be missing. When one more is, the worker's jobs are given to others.
pub(crate) const BEATS_MISSED_MAX: u32 = 3;

/// A request, an answer or a notification. Which one it is depends on the fields that are set.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Message {
    jsonrpc: JsonRpcVersion,
    /// A notification has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<Value>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub method: Option<String>,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub params: Value,
    /// Never `null`, which would be read as no result. So each job must have some output.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<Value>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<RpcError>,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
enum JsonRpcVersion {
    #[default]
    #[serde(rename = "2.0")]
    Two,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RpcError {
    pub code: i64,
    pub message: String,
    #[serde(default)]
    pub data: ErrorData,
}

/// More about a failed job.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ErrorData {
    /// Whether another attempt could succeed.
    #[serde(default, rename = "again")]
    pub may_succeed_later: bool,
    /// Whether the user's text or recipe was refused, which says nothing against the worker.
    #[serde(default, rename = "refused", skip_serializing_if = "std::ops::Not::not")]
    pub is_refusal: bool,
}

impl ErrorData {
    /// For a failure that another attempt may not have.
    pub(crate) const TEMPORARY: ErrorData = ErrorData { may_succeed_later: true, is_refusal: false };
}

/// The code of all errors here. JSON-RPC reserves -32000 to -32099 for a server's own errors.
const JOB_FAILED: i64 = -32_000;

/// The parameters of `hello`, the worker's first request. The answer is [`Welcome`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Hello {
    pub name: String,
    /// Labels, which the service's status shows. A job that needs certain tags goes only to workers that have them all.
    pub tags: Vec<String>,
    /// How many jobs it can run at once.
    #[serde(rename = "jobs")]
    pub jobs_max: usize,
    /// Memory that its jobs may take together, in bytes.
    pub memory: u64,
    #[serde(rename = "machine")]
    pub load: MachineLoad,
    /// The name of the machine. An idle worker gets copies of slow jobs that run on other machines, but not of those on
    /// its own. Workers that send no name count as being on the same machine.
    #[serde(default, rename = "host")]
    pub machine_name: String,
    /// The names of the algorithms that it offers.
    #[serde(default)]
    pub algorithms: Vec<String>,
    /// What it can do: all that is [`REQUIRED`](crate::needs::REQUIRED), and perhaps
    /// [`FFMPEG`](crate::needs::FFMPEG), and the [tag of its separator](crate::needs::separator_tag).
    #[serde(default)]
    pub abilities: Vec<String>,
}

/// The answer to [`Hello`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Welcome {
    /// The path of the stored bytes: a worker sends `GET` and `PUT` to `PATH/HASH`.
    #[serde(rename = "images")]
    pub bytes_path: String,
    /// The token for that path. It is valid as long as the connection lasts.
    pub token: messages::Secret,
}

/// How busy a worker's machine is.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct MachineLoad {
    pub cores: usize,
    /// How much of all cores is in use, by all programs, in percent.
    pub cpu: u8,
    pub memory_bytes: u64,
    pub memory_used_bytes: u64,
    /// The graphics processors.
    pub gpus: Vec<Gpu>,
}

impl MachineLoad {
    /// Bytes of memory that no program uses, if that is known.
    pub(crate) fn free_memory(&self) -> Option<u64> {
        (self.memory_bytes > 0).then(|| self.memory_bytes.saturating_sub(self.memory_used_bytes))
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Gpu {
    pub name: String,
    /// In percent.
    pub busy: u8,
}

/// The parameters of `run`, with which the service gives a worker a job. The answer is the job's output.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RunParams {
    pub kind: String,
    pub input: Value,
}

impl Message {
    pub(crate) fn request(id: impl Into<Value>, method: &str, params: impl Serialize) -> Message {
        Message { id: Some(id.into()), ..Message::notification(method, params) }
    }

    pub(crate) fn notification(method: &str, params: impl Serialize) -> Message {
        // Our own types can always be written as JSON.
        let params = serde_json::to_value(params).unwrap_or_default();
        Message { method: Some(method.to_owned()), params, ..Message::default() }
    }

    pub(crate) fn result(id: Value, result: impl Serialize) -> Message {
        Message {
            id: Some(id),
            result: Some(serde_json::to_value(result).unwrap_or_default()),
            ..Message::default()
        }
    }

    pub(crate) fn failure(id: Value, message: String, data: ErrorData) -> Message {
        let error = RpcError { code: JOB_FAILED, message, data };
        Message { id: Some(id), error: Some(error), ..Message::default() }
    }

    pub(crate) fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }
}
