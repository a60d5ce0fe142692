//! Has a decoder read where and with which camera a file was taken. It gets only the pieces that it asks for, within limits.

use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;

use codec::{PIECE_BYTES_MAX, PIECES_MAX, Shot, ShotDetails};
use tokio::io::AsyncWriteExt as _;

use crate::Limits;
use crate::ask::send_question;
use crate::error::AnswerFailure;
use crate::process::{DecoderProcess, within};
use crate::receive::read_answer;
use crate::wire::{Question, ShotAnswer};

/// A file of which a decoder may ask for pieces.
pub(crate) struct ShotFile {
    file: Arc<File>,
    length: u64,
}

impl ShotFile {
    pub(crate) async fn open(path: &Path) -> io::Result<ShotFile> {
        let path = path.to_owned();
        let open = move || {
            let file = File::open(path)?;
            Ok(ShotFile { length: file.metadata()?.len(), file: Arc::new(file) })
        };
        tokio::task::spawn_blocking(open).await?
    }

    /// The inner error is the disk's. The decoder then gets zeros, so that it stays in step for the next file.
    pub(crate) async fn ask(
        &self,
        DecoderProcess { stdin, stdout, .. }: &mut DecoderProcess,
        limits: Limits,
    ) -> Result<io::Result<ShotDetails>, AnswerFailure> {
        let conversation = async {
            send_question(stdin, Question::Shot, &self.length.to_le_bytes()).await?;
            let mut reading = Ok(());
            for _ in 0..=PIECES_MAX {
                match read_answer(stdout).await? {
                    ShotAnswer::Found { degrees, make, model, lens, is_screenshot } => {
                        let shot = Shot { degrees, make, model };
                        return Ok(reading.map(|()| ShotDetails { shot, lens, is_screenshot }));
                    }
                    ShotAnswer::Piece { len, .. } if len > PIECE_BYTES_MAX => break,
                    ShotAnswer::Piece { start, len } => {
                        let piece = self.read(start, len).await;
                        stdin
                            .write_all(&piece.unwrap_or_else(|error| {
                                reading = Err(error);
                                vec![0; len]
                            }))
                            .await?;
                    }
                }
            }
            Err("a wish for too much of the file".into())
        };
        within(limits.patience, conversation).await?
    }

    async fn read(&self, start: u64, len: usize) -> io::Result<Vec<u8>> {
        let (file, mut piece) = (self.file.clone(), vec![0; len]);
        let read = move || platform::disk::read_exact_at(&file, &mut piece, start).map(|()| piece);
        tokio::task::spawn_blocking(read).await?
    }
}
