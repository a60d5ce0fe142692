//! Routers that answer late, and packets that get lost.

use super::*;

/// A router that speaks only PCP.
#[derive(Default)]
struct PcpRouter {
    is_mapped: bool,
    /// `None` while its answers get lost.
    answers_after: Option<Duration>,
}

async fn start_pcp(answers_after: Option<Duration>) -> (Request, Arc<Mutex<PcpRouter>>) {
    let gateway = new_address();
    let socket = Arc::new(UdpSocket::bind((gateway, crab_nat::GATEWAY_PORT)).await.unwrap());
    let router = Arc::new(Mutex::new(PcpRouter { is_mapped: false, answers_after }));

    let served = router.clone();
    tokio::spawn(async move {
        loop {
            let mut packet = [0; 60];
            let (_, from) = socket.recv_from(&mut packet).await.unwrap();
            if packet[0] != 2 {
                continue;
            }

            let mut router = served.lock();
            router.is_mapped = packet[4..8] != [0; 4];
            let Some(delay) = router.answers_after else { continue };

            // The answer repeats the request, with the bit for an answer and without the client's address.
            packet[1] |= 0x80;
            packet[8..24].fill(0);
            let socket = socket.clone();
            tokio::spawn(async move {
                tokio::time::sleep(delay).await;
                socket.send_to(&packet, from).await.unwrap();
            });
        }
    });

    (Request { gateway, port: NonZeroU16::new(PORT).unwrap(), secret: [1, 2, 3] }, router)
}

#[tokio::test]
async fn a_mapping_whose_answer_never_came_is_given_back() {
    let (request, router) = start_pcp(None).await;
    let unanswered = Unanswered::default();
    assert_eq!(request.send_at(Pace::Quick, &unanswered).await.unwrap_err(), Error::Silent);
    assert!(router.lock().is_mapped);

    unanswered.give_back(Some(request.gateway)).await;
    assert!(!router.lock().is_mapped);
}

#[tokio::test]
async fn a_late_answer_counts_and_lost_renewals_end_a_mapping_only_with_its_lease() {
    let (request, router) = start_pcp(Some(Duration::from_secs(1))).await;
    let unanswered = Unanswered::default();
    let mut mapping = request.send_at(Pace::Patient, &unanswered).await.unwrap();

    router.lock().answers_after = None;
    mapping.keep(&unanswered).await.unwrap();
    assert_eq!(mapping.renew_after(), REPEAT_MAX);

    router.lock().answers_after = Some(Duration::ZERO);
    mapping.keep(&unanswered).await.unwrap();
    assert_eq!(mapping.renew_after(), RENEWAL_MAX);

    router.lock().answers_after = None;
    mapping.confirmed_at -= Duration::from_secs(LEASE_SECONDS.into());
    assert_eq!(mapping.keep(&unanswered).await, Err(Error::Silent));
}

#[tokio::test]
async fn lost_searches_are_repeated_and_a_slow_confirmation_is_waited_for() {
    let quirks = Quirks { lost_searches: 2, confirms_after: Duration::from_secs(4), ..upnp_only() };
    let router = Router::start(quirks).await;
    let unanswered = Unanswered::default();

    router.request.send_at(Pace::Patient, &unanswered).await.unwrap();
    assert_eq!(router.mapped_ports(), [PORT]);
    assert!(unanswered.is_empty());
}

#[tokio::test]
async fn a_request_that_is_dropped_before_its_confirmation_is_given_back() {
    let router = Router::start(Quirks { confirms_after: Duration::from_secs(3_600), ..upnp_only() }).await;
    let unanswered = Unanswered::default();
    let is_mapped = async {
        while router.mapped_ports().is_empty() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::select! {
        () = is_mapped => {}
        result = router.request.send_at(Pace::Patient, &unanswered) => panic!("it did not wait: {result:?}"),
    }

    unanswered.give_back(Some(router.request.gateway)).await;
    assert!(router.mapped_ports().is_empty());
}
