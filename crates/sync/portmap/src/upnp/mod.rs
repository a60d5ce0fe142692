//! UPnP. A search by UDP gives the address of the router's description. That names the *service* for connections to the internet,
//! which takes requests as SOAP over HTTP.

mod transport;
mod xml;

use std::net::Ipv4Addr;
use std::time::Duration;

use hyper::StatusCode;
use url::Url;

use crate::unanswered::{Asked, Unanswered};
use crate::{Error, Grant, LEASE_SECONDS, OUTER_PORT_MIN, Pace, Protocol, Request};
pub(crate) use transport::TOO_SLOW;
#[cfg(test)]
pub(crate) use transport::{ANSWER_BYTES_MAX, SEARCH_PORT};

/// The services that map ports. Only these texts get into a request, never one of the router.
const SERVICE_TYPES: [&str; 3] = [
    "urn:schemas-upnp-org:service:WANIPConnection:2",
    "urn:schemas-upnp-org:service:WANIPConnection:1",
    "urn:schemas-upnp-org:service:WANPPPConnection:1",
];
/// Most services of one router that are looked at.
const SERVICES_MAX: usize = 3;
/// How long the outer address is waited for. A mapping can do without it.
const OUTER_ADDRESS_WAIT: Duration = Duration::from_secs(5);
/// How many outer ports are tried if other machines have them.
const PORTS_TRIED: u16 = 4;
/// The router's error if another machine has the outer port.
const CONFLICT: u16 = 718;
/// The router's error if it knows no leases.
const ONLY_PERMANENT_LEASES: u16 = 725;
/// Some routers give this general error in that case.
const INVALID_ARGUMENTS: u16 = 402;
/// What the router's list of mappings shows for ours.
const DESCRIPTION: &str = "calotype";

/// Where a router takes requests for mappings.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Service {
    gateway: Ipv4Addr,
    service_type: &'static str,
    control_url: Url,
}

/// The body of the answer to an action, or the number of the router's error.
type Outcome = Result<Vec<u8>, u16>;

/// What a router answers when it is asked for its outer address.
#[derive(Clone, Copy)]
enum OuterAddress {
    /// It gives no usable answer.
    Unknown,
    /// It says that it has none. miniupnpd does so if the address is private.
    Missing,
    Named(Ipv4Addr),
}

impl OuterAddress {
    fn ip(self) -> Option<Ipv4Addr> {
        match self {
            Self::Named(ip) => Some(ip),
            Self::Unknown | Self::Missing => None,
        }
    }

    fn is_outside_internet(self) -> bool {
        match self {
            Self::Unknown => false,
            Self::Missing => true,
            // Providers use 100.64.0.0/10 between their router and those of their customers (RFC 6598).
            Self::Named(ip) => ip.is_private() || matches!(ip.octets(), [100, 64..=127, _, _]),
        }
    }
}

impl Service {
    pub(crate) async fn find(request: Request, pace: Pace) -> Result<Self, Error> {
        let location = transport::search(request, pace).await?;
        let (status, description) = transport::fetch(request.gateway, &location, None).await?;
        if status != StatusCode::OK {
            return Err(Error::Unusable("it has no description where it says"));
        }

        // A router may list a service for each kind of line. The one that is connected has an outer address.
        let services = read_services(request.gateway, &location, &description)?;
        if services.len() > 1 {
            for service in &services {
                if service.outer_address().await.ip().is_some() {
                    return Ok(service.clone());
                }
            }
        }
        services.into_iter().next().ok_or(Error::Unusable("it has no service that maps ports"))
    }

    /// Maps the port with the number of the inner one, or one of the next ports if it is taken. They are not random, so that a
    /// mapping which a crash has left behind is found again.
    pub(crate) async fn map(&self, request: Request, unanswered: &Unanswered) -> Result<Grant, Error> {
        // This comes first, so that nothing is waited for once the mapping exists.
        let outer_address = self.outer_address().await;

        for step in 0..PORTS_TRIED {
            let outer_port = request.port.get().wrapping_add(step).max(OUTER_PORT_MIN + step);
            match self.map_port(request, outer_port, outer_address, unanswered).await {
                Err(error) if error == refusal(CONFLICT) => {}
                Err(Error::Refused(_)) if outer_address.is_outside_internet() => {
                    return Err(Error::BehindAnotherRouter);
                }
                result => return result,
            }
        }
        Err(refusal(CONFLICT))
    }

    pub(crate) async fn renew(
        &self,
        request: Request,
        outer_port: u16,
        unanswered: &Unanswered,
    ) -> Result<Grant, Error> {
        let outer_address = self.outer_address().await;
        self.map_port(request, outer_port, outer_address, unanswered).await
    }

    /// Makes or renews the mapping of exactly this outer port.
    async fn map_port(
        &self,
        request: Request,
        outer_port: u16,
        outer_address: OuterAddress,
        unanswered: &Unanswered,
    ) -> Result<Grant, Error> {
        let asked = Asked { request, protocol: Protocol::Upnp, upnp: Some((self.clone(), outer_port)) };
        unanswered.note(&asked);

        let mut result = self.lease_port(request, outer_port).await;

        // Some routers report a conflict with our own mapping, instead of replacing it.
        if result == Err(refusal(CONFLICT)) && self.has_own_mapping(request, outer_port).await {
            self.unmap(outer_port).await?;
            result = self.lease_port(request, outer_port).await;
        }

        if matches!(result, Ok(_) | Err(Error::Refused(_))) {
            unanswered.settle(&asked);
        }
        Ok(Grant { protocol: Protocol::Upnp, outer_ip: outer_address.ip(), outer_port, lease: result? })
    }

    /// Returns the lease, which is `None` if the router knows only permanent mappings.
    async fn lease_port(&self, request: Request, outer_port: u16) -> Result<Option<Duration>, Error> {
        match self.add_mapping(request, outer_port, LEASE_SECONDS).await? {
            Ok(_) => return Ok(Some(Duration::from_secs(LEASE_SECONDS.into()))),
            Err(ONLY_PERMANENT_LEASES | INVALID_ARGUMENTS) => {}
            Err(code) => return Err(refusal(code)),
        }

        self.add_mapping(request, outer_port, 0).await?.map_err(refusal)?;
        Ok(None)
    }

    /// Whether calotype has mapped this outer port to the port of the request. A rule of the router's owner has another description.
    async fn has_own_mapping(&self, request: Request, outer_port: u16) -> bool {
        let Ok(own_ip) = request.own_ip() else { return false };
        let Ok(Ok(entry)) = self.call("GetSpecificPortMappingEntry", &mapping_key(outer_port)).await else {
            return false;
        };

        let has = |element: &str, text: &str| xml::text_of(&entry, element).as_deref() == Some(text);
        has("NewInternalClient", &own_ip.to_string())
            && has("NewInternalPort", &request.port.to_string())
            && has("NewPortMappingDescription", DESCRIPTION)
    }

    /// For a port that was asked for without an answer: it may belong to another computer.
    pub(crate) async fn unmap_if_own(&self, request: Request, outer_port: u16) -> Result<(), Error> {
        if self.has_own_mapping(request, outer_port).await {
            self.unmap(outer_port).await?;
        }
        Ok(())
    }

    pub(crate) async fn unmap(&self, outer_port: u16) -> Result<(), Error> {
        self.call("DeletePortMapping", &mapping_key(outer_port)).await?.map(drop).map_err(refusal)
    }

    async fn add_mapping(&self, request: Request, outer_port: u16, seconds: u32) -> Result<Outcome, Error> {
        // The arguments have to come in the order of the specification.
        let arguments = format!(
            "{}<NewInternalPort>{}</NewInternalPort><NewInternalClient>{}</NewInternalClient><NewEnabled>1</NewEnabled>\
             <NewPortMappingDescription>{DESCRIPTION}</NewPortMappingDescription><NewLeaseDuration>{seconds}</NewLeaseDuration>",
            mapping_key(outer_port),
            request.port,
            request.own_ip()?,
        );
        self.call("AddPortMapping", &arguments).await
    }

    async fn outer_address(&self) -> OuterAddress {
        let question = self.call("GetExternalIPAddress", "");
        let Ok(Ok(Ok(answer))) = tokio::time::timeout(OUTER_ADDRESS_WAIT, question).await else {
            return OuterAddress::Unknown;
        };

        match xml::text_of(&answer, "NewExternalIPAddress").as_deref() {
            Some("" | "0.0.0.0") => OuterAddress::Missing,
            Some(text) => text.parse().map_or(OuterAddress::Unknown, OuterAddress::Named),
            None => OuterAddress::Unknown,
        }
    }

    async fn call(&self, action: &str, arguments: &str) -> Result<Outcome, Error> {
        let service_type = self.service_type;
        let body = format!(
            "<?xml version=\"1.0\"?>\r\n<s:Envelope xmlns:s=\"http://schemas.xmlsoap.org/soap/envelope/\" \
             s:encodingStyle=\"http://schemas.xmlsoap.org/soap/encoding/\"><s:Body>\
             <u:{action} xmlns:u=\"{service_type}\">{arguments}</u:{action}></s:Body></s:Envelope>\r\n"
        );
        let soap = transport::Soap { action: format!("\"{service_type}#{action}\""), body };

        let (status, answer) = transport::fetch(self.gateway, &self.control_url, Some(soap)).await?;
        if status == StatusCode::OK {
            return Ok(Ok(answer));
        }
        let code = xml::text_of(&answer, "errorCode").and_then(|code| code.parse().ok());
        code.map(Err).ok_or(Error::Unusable("it is not UPnP"))
    }
}

/// The services for mappings in a description that was fetched from `location`.
fn read_services(gateway: Ipv4Addr, location: &Url, description: &[u8]) -> Result<Vec<Service>, Error> {
    let mut services = Vec::new();
    let mut base = location.clone();
    let mut service_type = None;
    let mut control_path = None;

    let read = xml::read(description, |name, text| match name {
        "URLBase" => base = Url::parse(text).unwrap_or_else(|_| location.clone()),
        "serviceType" => service_type = SERVICE_TYPES.into_iter().find(|known| *known == text),
        "controlURL" => control_path = Some(text.to_owned()),
        "service" => services.extend(service_type.take().zip(control_path.take())),
        _ => {}
    });
    read.ok_or(Error::Unusable("its description is not XML"))?;

    let service = |(service_type, path): (&'static str, String)| {
        Some(Service { gateway, service_type, control_url: base.join(&path).ok()? })
    };
    Ok(services.into_iter().filter_map(service).take(SERVICES_MAX).collect())
}

/// The arguments by which a router knows a mapping.
fn mapping_key(outer_port: u16) -> String {
    format!(
        "<NewRemoteHost></NewRemoteHost><NewExternalPort>{outer_port}</NewExternalPort><NewProtocol>TCP</NewProtocol>"
    )
}

fn refusal(code: u16) -> Error {
    Error::Refused(format!("UPnP: error {code}"))
}
