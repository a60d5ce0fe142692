//! The accept loop of the gallery's web server. It uses hyper directly, because `axum::serve` sets no limits on the number of
//! connections, the size of headers, or the time that they may take.

use std::sync::Arc;

use axum::Router;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

use super::limits::{CONNECTIONS_MAX, HEAD_BYTES_MAX, HEAD_WAIT, HEADERS_MAX};

/// Serves browsers, by TLS if `tls` is given, until it is dropped. Connections that are open by then end with the runtime.
pub async fn serve(listener: TcpListener, tls: Option<TlsAcceptor>, router: Router) {
    let connections = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    let service = TowerToHyperService::new(router);
    loop {
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                tracing::warn!("gallery: {error}");
                // There are probably too many open files. Wait until some are closed.
                tokio::time::sleep(std::time::Duration::from_millis(100)).await;
                continue;
            }
        };
        // A connection beyond the limit is closed without an answer.
        let Ok(permit) = connections.clone().try_acquire_owned() else { continue };
        let (tls, service) = (tls.clone(), service.clone());
        tokio::spawn(async move {
            let result = match tls {
                None => serve_connection(stream, service).await,
                Some(tls) => match timeout(HEAD_WAIT, tls.accept(stream)).await {
                    Ok(Ok(stream)) => serve_connection(stream, service).await,
                    Ok(Err(error)) => Err(error.into()),
                    Err(timed_out) => Err(timed_out.into()),
                },
            };
            if let Err(error) = result {
                tracing::debug!("gallery: {error}");
            }
            drop(permit);
        });
    }
}

/// Answers the requests of one connection.
async fn serve_connection(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    service: TowerToHyperService<Router>,
) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_WAIT)
        .max_buf_size(HEAD_BYTES_MAX)
        .max_headers(HEADERS_MAX)
        .serve_connection(TokioIo::new(stream), service);
    Ok(connection.await?)
}
