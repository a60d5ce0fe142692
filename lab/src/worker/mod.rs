//! The command `calotype-lab worker`. It connects to a service (`connect.rs`), runs the jobs that it gets
//! (`running_jobs.rs`), and reports every second how busy the machine is (the *beat*). When the connection ends, it
//! connects again. At SIGINT, SIGTERM or SIGHUP it gives its jobs back and ends.
//!
//! Pictures and songs are read in child processes, so that a broken file cannot crash the worker. [`Decoder`] starts those
//! for pictures, and [`Studio`] those for songs.

pub(crate) mod algorithms;
mod connect;
mod container;
pub(crate) mod guard;
pub(crate) mod local;
mod machine;
mod program;
mod running_jobs;
pub(crate) mod separator;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use decoder::Decoder;
use futures_util::{SinkExt as _, StreamExt as _};
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use lab_client::Client;
use messages::Code;
use platform::signals::{Signal, Signals, outlasts_terminal};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message as WsMessage;
use tokio_util::sync::CancellationToken;

use crate::error::{Result, internal};
use crate::kinds::JobContext;
use crate::rpc::{BEAT_INTERVAL, Message};
use crate::studio::Studio;
use crate::time_limit::TimeLimit;
use algorithms::{Algorithm, Algorithms};
use machine::LoadMeter;
use running_jobs::RunningJobs;
use separator::Separator;

/// The environment variable in which `serve` gives its own workers their token.
const TOKEN_VARIABLE: &str = "CALOTYPE_LAB_WORKER_TOKEN";
/// Pause between two attempts to reach the service.
const RETRY_PAUSE: Duration = Duration::from_millis(300);
/// How long a worker that ends waits for the service to take its jobs back.
const BYE_TIMEOUT: Duration = Duration::from_secs(2);

/// Run jobs for a service, on this or another machine
///
/// You can start and stop workers at any time. If one stops, others take over its jobs.
#[derive(Args)]
#[command(after_help = "Example:
  calotype-lab worker --controller 192.168.1.5:8480 --token-file token
  calotype-lab worker --controller https://lab.example.org --token-file token --tags gpu,big
  calotype-lab worker --algorithm 'swirl=convert {input} -swirl {text} {output}'
  calotype-lab worker --jobs 1 --separator 'demucs=demucs --float32 --clip-mode none -o {output} {input}'")]
pub(crate) struct Worker {
    /// Address of the service: HOST:PORT, or a URL with http or https
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:8480")]
    controller: String,
    /// Name to show in the service's status (default: this machine's name)
    #[arg(long, value_name = "NAME")]
    worker_name: Option<String>,
    /// Labels of this worker. A workload that asks for tags goes only to workers that have them all. One with an NVIDIA card has
    /// the tag gpu by itself
    #[arg(long, value_name = "TAG,TAG", value_delimiter = ',')]
    tags: Vec<String>,
    /// How many jobs to run at once (default: one for each processor)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    jobs: Option<u16>,
    /// File with a token. A service on another machine, or with --trust-local=no, asks for it; `calotype-lab user worker-token` makes one there
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Folder with your own models for taking songs apart (docs/lab/sound.md). Give all workers the same ones
    #[arg(long, value_name = "FOLDER")]
    models: Option<PathBuf>,
    /// Offer a program of your own as the filter NAME:TEXT. In COMMAND, {input} is a PNG file, {output} the file to write, and {text}
    /// the user's text; without them these are its last three arguments. No shell runs it. May be repeated
    #[arg(long, value_name = "NAME=COMMAND", value_parser = Algorithm::parse)]
    algorithm: Vec<Algorithm>,
    /// Take songs apart with a program of your own, such as Demucs (docs/lab/sound.md). In COMMAND, {input} is a WAV file with some twelve
    /// seconds of a song, and {output} the folder for vocals.wav, drums.wav, bass.wav and other.wav. No shell runs it
    #[arg(long, value_name = "NAME=COMMAND", value_parser = Separator::parse)]
    separator: Option<Separator>,
    /// How long the program of an algorithm may take for a picture, and that of a separator for each block of a song (0: no limit)
    #[arg(long, value_name = "TIME", value_parser = TimeLimit::parse, default_value = "10m")]
    algorithm_timeout: TimeLimit,
    /// Crash on purpose after this time, to see how other workers take over its jobs (0: never)
    #[arg(long, value_name = "TIME", value_parser = TimeLimit::parse)]
    crash_after: Option<TimeLimit>,
    /// End when standard input closes. `serve` starts its workers like this
    #[arg(long, hide = true)]
    until_stdin_ends: bool,
}

type Socket = WebSocketStream<TokioIo<Upgraded>>;

impl Worker {
    pub(crate) async fn run(self) -> Result<()> {
        if let Some(after) = self.crash_after {
            tokio::spawn(async move {
                after.expired().await;
                std::process::abort();
            });
        }
        let stop = self.stop_when_told()?;
        let context = JobContext {
            decoder: Decoder::own(),
            studio: Studio::new(self.models.as_deref()).await?,
            algorithms: Arc::new(Algorithms::new(self.algorithm.clone())?),
            separator: self.separator.clone().map(Arc::new),
            program_time_limit: self.algorithm_timeout,
            client: Client::new(&self.controller)?,
            // Each connection sets the first, and each job the second.
            bytes_path: String::new(),
            task: String::new(),
        };
        self.work(&context, &stop).await?;
        // Returning would wait for the threads that still compute for stopped jobs.
        std::process::exit(0)
    }

    /// Returns a token that is cancelled when this worker is to end.
    fn stop_when_told(&self) -> Result<CancellationToken> {
        let stop = CancellationToken::new();

        let mut kinds = Signals::STOP.to_vec();
        if !outlasts_terminal() {
            kinds.push(Signal::TerminalClosed);
        }
        let mut signals = Signals::listen(&kinds)?;
        let stop_at_signal = stop.clone();
        tokio::spawn(async move {
            signals.received().await;
            stop_at_signal.cancel();
        });

        if self.until_stdin_ends {
            let stop = stop.clone();
            // Not a task: when the program ends, the runtime would wait for the read to return.
            std::thread::spawn(move || {
                let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
                stop.cancel();
            });
        }
        Ok(stop)
    }

    /// Works for the service until `stop`, or until the service refuses this worker. If the service cannot be reached, tries again
    /// for ever.
    async fn work(&self, context: &JobContext, stop: &CancellationToken) -> Result<()> {
        let mut has_warned = false;
        let mut load_meter = LoadMeter::new();
        loop {
            let connect =
                async { self.connect_to_service(context, load_meter.wait_and_measure().await).await };
            match stop.run_until_cancelled(connect).await {
                None => return Ok(()),
                Some(Ok((mut socket, welcome))) => {
                    println!("working for {}", self.controller);
                    has_warned = false;
                    let client = context.client.clone().with_token(welcome.token);
                    let context = JobContext { client, bytes_path: welcome.bytes_path, ..context.clone() };
                    let mut running = RunningJobs::default();
                    let ended = tokio::select! {
                        // A signal may reach a job's child process too. That must not be reported as the job's failure.
                        biased;
                        () = stop.cancelled() => Ok(()),
                        ended = run_jobs(&mut socket, &mut running, &context, &mut load_meter) => ended,
                    };
                    running.stop_all().await;
                    if stop.is_cancelled() {
                        let _ = tokio::time::timeout(BYE_TIMEOUT, say_bye(socket)).await;
                    } else if let Err(error) = ended {
                        tracing::warn!("{}", error.0);
                    }
                }
                Some(Err(error)) if error.0.code != Code::Unreachable => return Err(error),
                Some(Err(error)) if !has_warned => {
                    eprintln!("{}; trying again until it does", terminal::clean(&error.0.message));
                    has_warned = true;
                }
                Some(Err(_)) => {}
            }
            stop.run_until_cancelled(tokio::time::sleep(RETRY_PAUSE)).await;
        }
    }
}

/// Runs jobs and sends beats until the connection ends.
async fn run_jobs(
    socket: &mut Socket,
    running: &mut RunningJobs,
    context: &JobContext,
    load_meter: &mut LoadMeter,
) -> Result<()> {
    let mut beat = tokio::time::interval_at(tokio::time::Instant::now() + BEAT_INTERVAL, BEAT_INTERVAL);
    beat.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        let outgoing = tokio::select! {
            received = socket.next() => match received {
                Some(Ok(WsMessage::Text(text))) => {
                    let message: Message = serde_json::from_str(&text)
                        .map_err(|error| internal(format!("the service sent something that is not JSON-RPC: {error}")))?;
                    running.handle_message(message, context)
                }
                Some(Ok(WsMessage::Ping(_) | WsMessage::Pong(_))) => None,
                Some(Err(error)) => return Err(internal(format!("the connection to the service ended: {error}"))),
                _ => return Ok(()),
            },
            answer = running.next_answer() => answer,
            _ = beat.tick() => Some(Message::notification("beat", load_meter.measure())),
        };
        if let Some(message) = outgoing {
            let sent = socket.send(WsMessage::text(message.to_json())).await;
            sent.map_err(|error| internal(format!("the connection to the service ended: {error}")))?;
        }
    }
}

/// Gives the jobs back, and waits until the service closes the connection. Closing it first could lose the message.
async fn say_bye(mut socket: Socket) {
    let _ = socket.send(WsMessage::text(Message::notification("bye", ()).to_json())).await;
    let _ = socket.close(None).await;
    while let Some(Ok(_)) = socket.next().await {}
}
