//! Remembers the requests that a router has not answered. It may have made those mappings all the same, so they are given back too.

use std::net::Ipv4Addr;

use parking_lot::Mutex;

use crate::{Protocol, Request, datagrams, upnp};

/// Most requests that are remembered. One router leaves two or three; a laptop meets many routers.
const REQUESTS_MAX: usize = 16;

/// One request for a mapping.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Asked {
    pub request: Request,
    pub protocol: Protocol,
    /// With UPnP, the service and the outer port. The other protocols know a mapping by its inner port.
    pub upnp: Option<(upnp::Service, u16)>,
}

/// The mappings that routers may have without having said so. Each is noted before it is asked for, so a caller may stop waiting
/// at any time.
#[derive(Debug, Default)]
pub struct Unanswered(Mutex<Vec<Asked>>);

impl Unanswered {
    pub(crate) fn note(&self, asked: &Asked) {
        let mut list = self.0.lock();
        list.retain(|other| other != asked);
        if list.len() == REQUESTS_MAX {
            list.remove(0);
        }
        list.push(asked.clone());
    }

    pub(crate) fn settle(&self, asked: &Asked) {
        self.0.lock().retain(|other| other != asked);
    }

    pub(crate) fn contains(&self, asked: &Asked) -> bool {
        self.0.lock().contains(asked)
    }

    /// Whether every request has had its answer.
    pub fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
    }

    /// Whether an answer by UPnP is missing. It is worth waiting for: a removal could overtake the request, and the mapping may
    /// have no lease.
    pub fn has_upnp(&self) -> bool {
        self.0.lock().iter().any(|asked| asked.upnp.is_some())
    }

    /// Asks the router at `gateway` to remove all that it may have mapped. The requests to other routers are forgotten.
    pub async fn give_back(&self, gateway: Option<Ipv4Addr>) {
        let mut list = std::mem::take(&mut *self.0.lock());
        list.retain(|asked| Some(asked.request.gateway) == gateway);

        // They go side by side, so that a protocol which the router ignores delays no other.
        let removals: tokio::task::JoinSet<()> = list.into_iter().map(Asked::take_back).collect();
        removals.join_all().await;
    }
}

impl Asked {
    async fn take_back(self) {
        let _ = match (&self.upnp, self.protocol) {
            (Some((service, outer_port)), _) => service.unmap_if_own(self.request, *outer_port).await,
            (None, Protocol::Pcp) => datagrams::unmap_by_pcp(self.request, datagrams::TWO_TRIES).await,
            (None, _) => datagrams::unmap_by_nat_pmp(self.request, datagrams::TWO_TRIES).await,
        };
    }
}
