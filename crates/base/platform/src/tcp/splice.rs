//! Moves bytes from one TCP connection to another through a pipe, with `splice`. The system only passes on where they lie in
//! memory, so the relay takes less than half of the processor time that reading and writing them would. Linux only.

use std::io;
use std::os::fd::OwnedFd;

use rustix::pipe::{PipeFlags, SpliceFlags, pipe_with, splice};
use tokio::io::Interest;
use tokio::net::TcpStream;

/// Connection and pipe never block: where nothing can be moved now, the task waits for the connection.
const FLAGS: SpliceFlags = SpliceFlags::MOVE.union(SpliceFlags::NONBLOCK);

/// A pipe that holds what is on its way. By default Linux gives it room for 64 KiB.
pub struct Pipe {
    read_end: OwnedFd,
    write_end: OwnedFd,
}

impl Pipe {
    /// Fails if too many files are open.
    pub fn new() -> io::Result<Pipe> {
        let (read_end, write_end) = pipe_with(PipeFlags::CLOEXEC | PipeFlags::NONBLOCK)?;
        Ok(Pipe { read_end, write_end })
    }

    /// Waits until `from` has bytes, and moves at most `bytes_max` of them into the pipe, which must be empty. Returns their
    /// number, which is 0 at the end of the connection.
    pub async fn fill(&self, from: &TcpStream, bytes_max: usize) -> io::Result<usize> {
        let move_bytes = || Ok(splice(from, None, &self.write_end, None, bytes_max, FLAGS)?);
        from.async_io(Interest::READABLE, move_bytes).await
    }

    /// Moves the next `length` bytes out of the pipe into `to`. They must be in the pipe already.
    pub async fn drain(&self, to: &TcpStream, mut length: usize) -> io::Result<()> {
        while length > 0 {
            let move_bytes = || Ok(splice(&self.read_end, None, to, None, length, FLAGS)?);
            length -= to.async_io(Interest::WRITABLE, move_bytes).await?;
        }
        Ok(())
    }
}
