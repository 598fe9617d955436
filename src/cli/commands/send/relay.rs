//! Passes a job's output on unchanged: stdin for `--tee`, and the command's output for `--run`.

use std::fs::File;
use std::io::{self, PipeReader, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{ioctl_fionread, retry_on_intr};

use crate::cli::commands::{EXIT_OK, EXIT_REJECTED, OutputError, print_error};
use crate::cli::tty::write_all;
use crate::limits;
use crate::util::text::ends::Ends;

const BUFFER_BYTES: usize = 64 * 1024;

/// Copies stdin to stdout. The rest of the process reads a second copy, through a pipe that has replaced stdin.
pub(super) struct Tee {
    copy: PipeReader,
    thread: JoinHandle<u8>,
}

impl Tee {
    pub fn start() -> io::Result<Tee> {
        let stdin = File::from(io::stdin().as_fd().try_clone_to_owned()?);
        let (copy, writer) = io::pipe()?;
        rustix::stdio::dup2_stdin(&copy)?;
        let thread = std::thread::Builder::new().name("syncnet-tee".to_string()).spawn(move || tee(stdin, writer))?;
        Ok(Tee { copy, thread })
    }

    /// Copies the rest of the input, and returns the exit code of the copying.
    pub fn finish(mut self) -> u8 {
        let _ = io::copy(&mut self.copy, &mut io::sink());
        self.thread.join().unwrap_or(EXIT_REJECTED)
    }
}

fn tee(mut stdin: File, mut copy: impl Write) -> u8 {
    let (mut buffer, mut failure) = (vec![0; BUFFER_BYTES], None);
    loop {
        let bytes = match stdin.read(&mut buffer) {
            Ok(0) => return failure.unwrap_or(EXIT_OK),
            Ok(count) => &buffer[..count],
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(error) => {
                print_error(&format!("cannot read stdin: {error}"));
                return EXIT_REJECTED;
            }
        };
        // Without a stdout, the lines are still sent.
        failure = failure.or_else(|| Some(OutputError::from(write_all(io::stdout().as_fd(), bytes).err()?).code()));
        let _ = copy.write_all(bytes);
    }
}

/// Copies one output of a job to where it would have gone, and records it.
pub(super) struct Relay {
    pub from: PipeReader,
    pub to: File,
    pub output: Arc<Mutex<Ends>>,
    /// If set, it collects this output in place of `to`.
    pub held: Option<Arc<Mutex<Ends>>>,
}

/// The output that a relay has held back.
pub(super) struct HeldOutput {
    bytes: Arc<Mutex<Ends>>,
    to: File,
}

impl HeldOutput {
    pub fn print(self) -> io::Result<()> {
        let bytes = self.bytes.lock().map(|mut bytes| std::mem::take(&mut *bytes)).unwrap_or_default();
        write_all(self.to.as_fd(), &bytes.into_bytes())
    }
}

impl Relay {
    pub fn held_output(&self) -> io::Result<Option<HeldOutput>> {
        self.held.clone().map(|bytes| Ok(HeldOutput { bytes, to: self.to.try_clone()? })).transpose()
    }

    /// Copies until the output ends, or until shortly after `exited` is closed. Returns the relay if a process that the job
    /// has left running still holds the pipe. After a failed write, the pipe is closed, so that the job's next write fails
    /// too.
    pub fn run(mut self, exited: &PipeReader) -> io::Result<Option<Relay>> {
        let mut buffer = vec![0; BUFFER_BYTES];
        loop {
            let mut fds = [PollFd::new(exited, PollFlags::IN), PollFd::new(&self.from, PollFlags::IN)];
            retry_on_intr(|| poll(&mut fds, None))?;
            if !fds[0].revents().is_empty() {
                break;
            }
            if self.copy(&mut buffer)? == 0 {
                return Ok(None);
            }
        }
        // The job's own output is copied however long that takes.
        self.copy(&mut vec![0; ioctl_fionread(&self.from)? as usize])?;
        let deadline = Instant::now() + Duration::from_micros(limits::CLIENT_JOB_OUTPUT_TIMEOUT.0);
        while let Some(rest) = deadline.checked_duration_since(Instant::now()) {
            let (mut fds, rest) =
                ([PollFd::new(&self.from, PollFlags::IN)], Timespec::try_from(rest).unwrap_or_default());
            if retry_on_intr(|| poll(&mut fds, Some(&rest)))? > 0 && self.copy(&mut buffer)? == 0 {
                return Ok(None);
            }
        }
        Ok(Some(self))
    }

    /// Leaves the copying to another process, so that the job's background processes are neither waited for nor cut off.
    pub fn detach(self) {
        let mut path = std::env::var_os("PATH").unwrap_or_default();
        path.push(if path.is_empty() { "/usr/bin:/bin" } else { ":/usr/bin:/bin" });
        let mut cat = Command::new("cat");
        // A daemon outlives a signal to the caller's process group, so its relay must too.
        cat.process_group(0).env("PATH", path).stdin(self.from).stdout(self.to).stderr(Stdio::null());
        if let Err(error) = cat.spawn() {
            print_error(&format!("cannot run cat to pass on the output of the job's background processes: {error}"));
        }
    }

    fn copy(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = retry_on_intr(|| rustix::io::read(&self.from, &mut *buffer))?;
        for mut record in self.held.iter().chain([&self.output]).filter_map(|record| record.lock().ok()) {
            record.push(&buffer[..count]);
        }
        if self.held.is_some() { Ok(count) } else { write_all(self.to.as_fd(), &buffer[..count]).map(|()| count) }
    }
}
