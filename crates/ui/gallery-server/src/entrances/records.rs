//! The home's record of browsers and guests, as the server reads and changes it.

use std::sync::Arc;

use cli::api::Result;
use cli::host::run_blocking;
use cli::sharing::{GalleryFolder, Record};
use parking_lot::Mutex;

pub(crate) struct Records {
    pub folder: GalleryFolder,
    /// The text that was read last, and what it says.
    last: Mutex<(Vec<u8>, Arc<Record>)>,
}

impl Records {
    pub(crate) fn new(folder: GalleryFolder) -> Self {
        Records { folder, last: Mutex::default() }
    }

    /// The record as it is now. Each request reads the small file again, so what another process has ended counts at once. A
    /// damaged record lets nobody in.
    pub(crate) fn read(&self) -> Result<Arc<Record>> {
        let mut last = self.last.lock();
        let text = self.folder.read_text()?;
        if text != last.0 {
            let record = self.folder.parse(&text).inspect_err(|failure| tracing::warn!("{failure}"));
            *last = (text, Arc::new(record.unwrap_or_default()));
            node::run::rest::wake();
        }
        Ok(last.1.clone())
    }

    pub(crate) fn last_read(&self) -> Arc<Record> {
        self.last.lock().1.clone()
    }

    pub(crate) async fn change<T: Send + 'static>(
        &self,
        change: impl FnOnce(&mut Record) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let folder = self.folder.clone();
        let result = run_blocking(move || folder.change(change)).await??;
        let _ = self.read();
        Ok(result)
    }
}
