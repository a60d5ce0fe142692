//! Notices on Linux, by the Desktop Notifications Specification of freedesktop.org.

use std::error::Error;
use std::io;
use std::os::unix::net::UnixStream;
use std::path::Path;

use tokio::sync::Mutex;
use tokio_dbus::{Body, BodyBuf, Buffers, Connection, ConnectionBuilder, MessageKind, ObjectPath, ty};

use super::TITLE;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const DAEMON: &str = "org.freedesktop.Notifications";
const DAEMON_PATH: &ObjectPath = ObjectPath::new_const(b"/org/freedesktop/Notifications");

/// It stays open, as GNOME takes the notices of an application away when that leaves the bus.
static OPEN_BUS: Mutex<Option<SessionBus>> = Mutex::const_new(None);

pub(super) async fn send(text: &str) -> io::Result<()> {
    let mut open_bus = OPEN_BUS.lock().await;
    // The bus is another one if the user has logged in anew.
    if let Some(mut bus) = open_bus.take()
        && bus.notify(text).await.is_ok()
    {
        *open_bus = Some(bus);
        return Ok(());
    }
    let mut bus = SessionBus::connect().await.map_err(io::Error::other)?;
    bus.notify(text).await.map_err(io::Error::other)?;
    *open_bus = Some(bus);
    Ok(())
}

struct SessionBus {
    connection: Connection,
    buffers: Buffers,
}

impl SessionBus {
    async fn connect() -> Result<Self> {
        let mut connection = match ["DBUS_SESSION_BUS_ADDRESS", "XDG_RUNTIME_DIR"]
            .map(crate::surroundings::variable)
        {
            // A service that starts with the machine may not have been told the address.
            [None, Some(folder)] => {
                let stream = UnixStream::connect(Path::new(&folder).join("bus"));
                ConnectionBuilder::new().build_with_stream(stream.map_err(|_| "there is no session bus")?)?
            }
            _ => Connection::session_bus()?,
        };
        let mut buffers = Buffers::new();
        connection.connect(&mut buffers).await?;
        buffers.hello()?;
        Ok(SessionBus { connection, buffers })
    }

    async fn notify(&mut self, text: &str) -> Result<()> {
        const REPLACES_NONE: u32 = 0;
        const USUAL_TIME: i32 = -1;
        let text = match self.reads_markup().await? {
            true => text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;"),
            false => text.to_owned(),
        };
        let mut arguments = BodyBuf::new();
        arguments.arguments((TITLE, REPLACES_NONE, "camera-photo", TITLE, text.as_str()))?;
        // No actions, and no hints.
        arguments.store_array::<ty::Str>()?.finish();
        arguments.store_array::<ty::Dict<ty::Str, ty::Variant>>()?.finish();
        arguments.store(USUAL_TIME)?;
        self.call("Notify", arguments).await?;
        Ok(())
    }

    async fn reads_markup(&mut self) -> Result<bool> {
        let mut reply = self.call("GetCapabilities", BodyBuf::new()).await?;
        let mut capabilities = reply.load_array::<ty::Str>()?;
        while let Some(capability) = capabilities.read()? {
            if capability == "body-markup" {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn call(&mut self, method: &str, arguments: BodyBuf) -> Result<Body<'_>> {
        let call = self.buffers.send.method_call(DAEMON_PATH, method).with_body(&arguments);
        let serial = self.buffers.send.write_message(call.with_destination(DAEMON).with_interface(DAEMON))?;
        loop {
            self.connection.wait(&mut self.buffers).await?;
            match self.buffers.recv.last_message()?.kind() {
                MessageKind::MethodReturn { reply_serial } if reply_serial == serial => break,
                MessageKind::Error { error_name, .. } => return Err(error_name.into()),
                _ => {}
            }
        }
        Ok(self.buffers.recv.last_message()?.body())
    }
}
