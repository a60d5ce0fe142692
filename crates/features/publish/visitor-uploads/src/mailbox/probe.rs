//! Tries what a visitor has to be able to do, and what a visitor must not be able to do. It writes only files of its own, and deletes
//! them. Whether a write has happened is judged by reading the file with the publisher's credentials, and not by the server's word.

use messages::{Code, Failure, Reason};
use percent_encoding::utf8_percent_encode;
use remote::http::header;
use remote::{Address, Bytes};
use url::Url;

use super::{OPEN_MARK, OWN_FOLDER, Storage};
use crate::anonymous::{Response, Visitor};
use crate::slots::{CONTENT_TYPE, ESCAPED, Signer};
use crate::{FILE_PIECE_BYTES, HEAD_BYTES, Result, random_name};

const HEADERS: [(&str, &str); 2] = [("content-type", CONTENT_TYPE), ("if-none-match", "*")];
const HOW_TO: &str = "docs/reference/visitor-uploads.md";
const SECOND_KEY: &str =
    "make a second key that may only do s3:PutObject on */in/*, and name it with --add-secret-file";
const OTHER_PROVIDER: &str = "this provider cannot take answers safely; use another";

impl Storage {
    /// Errors: `denied` if visitors could do harm, `usage` if they could not send. The hint names the setting.
    pub(super) async fn probe(&self) -> Result<()> {
        if self.bucket.is_some() && self.setup.signing_key().token.is_some() {
            let why = "the key is a temporary one, and its signatures would end with it";
            return Err(not_set_up(Code::Usage, why, SECOND_KEY));
        }

        let mut probe = Probe { storage: self, visitor: Visitor::new(), signer: None, made: Vec::new() };
        let found = probe.run().await;

        let deleted = self.delete(probe.made).await;
        found.and(deleted)
    }

    /// Writes one small piece as a visitor does. A key may have been disabled since the probe, or a server's rule removed.
    pub(super) async fn send_test_piece(&self) -> Result<()> {
        let mut probe = Probe { storage: self, visitor: Visitor::new(), signer: None, made: Vec::new() };

        let sent = match probe.send_one_piece().await {
            // Many routers do not let a computer reach its own public address.
            Err(failure) if failure.code == Code::Unreachable && self.bucket.is_none() => Ok(()),
            sent => sent,
        };

        let deleted = self.delete(probe.made).await;
        sent.and(deleted)
    }
}

struct Probe<'a> {
    storage: &'a Storage,
    visitor: Visitor,
    signer: Option<Signer>,
    /// Every name that may have been written.
    made: Vec<String>,
}

/// A name for a piece, and where a visitor writes to it.
struct Slot {
    name: String,
    url: String,
}

impl Probe<'_> {
    async fn run(&mut self) -> Result<()> {
        let witness = self.check_address().await?;
        self.prepare_signer().await?;
        self.check_other_origin().await?;

        self.made.push(self.storage.piece_name(OPEN_MARK));
        self.storage.put_open_mark().await?;

        self.write_piece(FILE_PIECE_BYTES).await?;
        let (filled, content) = self.write_piece(HEAD_BYTES).await?;

        if self.is_written(&filled, &HEADERS, HEAD_BYTES).await? {
            let hint = self.hint("it ignores If-None-Match", "if (-e $request_filename) { return 412; }");
            return Err(unsafe_storage("overwrite what others have sent", hint));
        }

        let slot = self.new_slot(HEAD_BYTES, "");
        if self.is_written(&slot, &HEADERS, 2 * HEAD_BYTES).await? {
            let rule = r#"if ($content_length !~ "^(4096|1048576)$") { return 411; }"#;
            return Err(unsafe_storage(
                "write files of any length",
                self.hint("it ignores the signed length", rule),
            ));
        }

        // A page at this host could read the link's key. A bucket serves a file by its type, and a web server by its name.
        let slot = self.new_slot(HEAD_BYTES, if self.signer.is_some() { "" } else { ".html" });
        if self.is_written(&slot, &[("content-type", "text/html"), HEADERS[1]], HEAD_BYTES).await? {
            let hint = self
                .hint("it ignores the signed type", "a location that matches only names of 32 hex digits");
            return Err(unsafe_storage("put web pages there", hint));
        }

        self.check_copy(&witness).await?;
        self.check_other_changes(&filled, &content).await?;
        self.check_closing().await
    }

    async fn send_one_piece(&mut self) -> Result<()> {
        self.prepare_signer().await?;
        self.check_other_origin().await?;
        self.write_piece(HEAD_BYTES).await.map(drop)
    }

    /// Makes sure that the address shows this very storage, before anything is sent to it. Returns the name of the file that proves it.
    async fn check_address(&mut self) -> Result<String> {
        let name = format!("{OWN_FOLDER}/probe-{}", random_name());
        self.made.push(name.clone());
        self.storage.put(&name, name.clone().into_bytes()).await?;

        let response = self.visitor.send("GET", &self.storage.public_url(&name), &[], Bytes::new()).await?;
        if response.body != name.as_bytes() {
            let why = format!(
                "{} does not show a file that was just written ({}), so it cannot take answers",
                self.storage.setup.address, response.status
            );
            let hint = "check the address for browsers (--url); see that everybody may read there; a folder that is uploaded later has no way back";
            return Err(Failure::new(Code::Usage, why, hint));
        }
        Ok(name)
    }

    async fn prepare_signer(&mut self) -> Result<()> {
        if self.storage.bucket.is_some() {
            let own_clock_ms = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or(0);
            let now = self.storage.seconds(own_clock_ms).await?;

            // Senders use signatures that were dated days before, so this one is too.
            self.signer = self.storage.signer(now.saturating_sub(24 * 60 * 60));
        }
        Ok(())
    }

    /// A browser asks before it writes to another origin than the page's.
    async fn check_other_origin(&mut self) -> Result<()> {
        let Some(other) = self.storage.setup.other_origin() else { return Ok(()) };
        let own = Url::parse(&self.storage.setup.address).map(|url| url.origin().ascii_serialization());
        let own = own.unwrap_or_default();

        if own.starts_with("https:") && !other.starts_with("https:") {
            let why = format!("browsers do not send from {own} to {other}, which has no HTTPS");
            return Err(Failure::new(Code::Usage, why, "name the bucket's public address as --endpoint"));
        }

        let question = [
            ("origin", own.as_str()),
            ("access-control-request-method", "PUT"),
            ("access-control-request-headers", "content-type,if-none-match"),
        ];
        let slot = self.new_slot(HEAD_BYTES, "");
        let response = self.visitor.send("OPTIONS", &slot.url, &question, Bytes::new()).await?;

        let allows = |name: &str, wanted: &str| {
            let allowed = header(&response.headers, name).unwrap_or_default().split(',');
            allowed.map(str::trim).any(|value| value == "*" || value.eq_ignore_ascii_case(wanted))
        };
        let is_allowed = allows("access-control-allow-origin", &own)
            && allows("access-control-allow-methods", "PUT")
            && HEADERS.iter().all(|(name, _)| allows("access-control-allow-headers", name));
        if !is_allowed {
            let why = format!("{other} does not let pages of {own} write to it");
            let hint = format!(
                "add a CORS rule that allows PUT from {own}, with the headers Content-Type and If-None-Match"
            );
            return Err(Failure::new(Code::Usage, why, hint).because(Reason::NotSetUpForAnswers));
        }
        Ok(())
    }

    /// Writes a piece as a visitor does. Returns its slot and its content.
    async fn write_piece(&mut self, bytes: usize) -> Result<(Slot, Bytes)> {
        let slot = self.new_slot(bytes, "");
        let content = content_of(bytes);
        let response = self.visitor.send("PUT", &slot.url, &HEADERS, content.clone()).await?;

        if !response.status.is_success() {
            let why = format!(
                "the web space does not take uploads from visitors: it answers with {}",
                response.status
            );
            return Err(not_set_up(Code::Usage, &why, self.remedy(&response)));
        }
        if !self.has_content(&slot.name, &content).await? {
            let why = "the web space takes a visitor's upload, but does not keep it in the link's folder";
            return Err(not_set_up(Code::Usage, why, "check the root of its rule"));
        }
        Ok((slot, content))
    }

    fn remedy(&self, refusal: &Response) -> &'static str {
        match (self.signer.is_some(), refusal.status.as_u16()) {
            (_, 413) => "let the server take files of 1 MiB (nginx: client_max_body_size 1m)",
            (true, 501) => "it does not know If-None-Match, so answers need another provider",
            (true, _) => "check the key for answers and its secret, and allow it s3:PutObject on */in/*",
            (false, 500) => "let the web server's user write into the link's folder",
            (false, _) => "add the rule for answers to the web server",
        }
    }

    /// MinIO obeys a header that nobody has signed, and fills a slot with any file that the signing key may read.
    async fn check_copy(&mut self, witness: &str) -> Result<()> {
        let Address::Bucket { name, folder, .. } = &self.storage.setup.place else { return Ok(()) };
        let path = self.storage.path(witness);
        let parts = [name, folder, &path]
            .into_iter()
            .flat_map(|text| text.split('/'))
            .filter(|part| !part.is_empty());
        let source: String = parts.map(|part| format!("/{}", utf8_percent_encode(part, ESCAPED))).collect();

        let slot = self.new_slot(HEAD_BYTES, "");
        let headers = [HEADERS[0], HEADERS[1], ("x-amz-copy-source", source.as_str())];
        self.is_written(&slot, &headers, HEAD_BYTES).await?;

        if self.has_content(&slot.name, witness.as_bytes()).await? {
            return Err(unsafe_storage(
                "copy and read any file that its key can read",
                SECOND_KEY.to_owned(),
            ));
        }
        Ok(())
    }

    /// Without any signature: deletes a piece, and writes outside the folder for pieces.
    async fn check_other_changes(&mut self, filled: &Slot, content: &[u8]) -> Result<()> {
        let hint = match self.signer {
            Some(_) => "let everybody only read the bucket (MinIO: mc anonymous set download)",
            None => "allow only PUT, and only in the location for answers (nginx: dav_methods)",
        };

        let _ = self.visitor.send("DELETE", &self.storage.public_url(&filled.name), &[], Bytes::new()).await;
        if !self.has_content(&filled.name, content).await? {
            return Err(unsafe_storage("delete what others have sent", hint.to_owned()));
        }

        let name = format!("{OWN_FOLDER}/{}", random_name());
        self.made.push(name.clone());
        let outside = Slot { url: self.storage.public_url(&name), name };
        if self.is_written(&outside, &HEADERS, HEAD_BYTES).await? {
            return Err(unsafe_storage("write anywhere in the link's folder", hint.to_owned()));
        }
        Ok(())
    }

    async fn check_closing(&mut self) -> Result<()> {
        if self.signer.is_some() {
            return Ok(());
        }

        self.storage.delete(vec![self.storage.piece_name(OPEN_MARK)]).await?;
        let slot = self.new_slot(HEAD_BYTES, "");
        if self.is_written(&slot, &HEADERS, HEAD_BYTES).await? {
            let hint = self.hint("", "if (!-f $document_root$answers/open) { return 403; }");
            return Err(unsafe_storage("go on writing after the link has ended", hint));
        }
        Ok(())
    }

    fn new_slot(&mut self, bytes: usize, ending: &str) -> Slot {
        let slot = format!("{}{ending}", random_name());
        let name = self.storage.piece_name(&slot);
        self.made.push(name.clone());

        let url = match &self.signer {
            Some(signer) => signer.url(&slot, bytes),
            None => self.storage.public_url(&name),
        };
        Slot { name, url }
    }

    /// Sends so many new bytes to a slot, and tells whether it has them then.
    async fn is_written(&self, slot: &Slot, headers: &[(&str, &str)], bytes: usize) -> Result<bool> {
        let content = content_of(bytes);

        // After a refusal a server may close the connection that this request is about to use. No answer is never taken for a refusal.
        if self.visitor.send("PUT", &slot.url, headers, content.clone()).await.is_err() {
            self.visitor.send("PUT", &slot.url, headers, content.clone()).await?;
        }
        self.has_content(&slot.name, &content).await
    }

    async fn has_content(&self, name: &str, content: &[u8]) -> Result<bool> {
        let stored = self.storage.store.get(&self.storage.path(name), 2 * FILE_PIECE_BYTES as u64).await?;
        Ok(stored.is_some_and(|stored| stored == content))
    }

    fn hint(&self, fault_of_bucket: &str, nginx_rule: &str) -> String {
        match self.signer {
            Some(_) => format!("{fault_of_bucket}: {OTHER_PROVIDER}"),
            None => format!("the rule for answers needs, in nginx: {nginx_rule}"),
        }
    }
}

/// Bytes that no other call gives. `bytes` is a multiple of 32.
fn content_of(bytes: usize) -> Bytes {
    random_name().repeat(bytes / 32).into()
}

fn unsafe_storage(harm: &str, hint: String) -> Failure {
    let why = format!("answers are not safe on this web space: visitors could {harm}");
    not_set_up(Code::Denied, &why, &hint)
}

fn not_set_up(code: Code, why: &str, hint: &str) -> Failure {
    Failure::new(code, why, format!("{hint} ({HOW_TO})")).because(Reason::NotSetUpForAnswers)
}
