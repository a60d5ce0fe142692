//! The script for Stable Diffusion servers, run by a real worker. A stand-in answers in the forms of stable-diffusion.cpp's
//! `examples/server/routes_sdapi.cpp` and AUTOMATIC1111's `modules/api/api.py`.

use std::net::SocketAddr;
use std::process::Command;
use std::sync::{Arc, Mutex};

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::{Json, Router};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use filters::{Channels, Raster, Samples};
use serde_json::{Value, json};

use crate::readers::are_installed;
use crate::service::{Service, bytes, decoded, order, png, raster, worked_on};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/algorithms/stable_diffusion.py");

pub(crate) type Requests = Arc<Mutex<Vec<Value>>>;

async fn txt2img(
    State(requests): State<Requests>,
    headers: HeaderMap,
    Json(request): Json<Value>,
) -> (StatusCode, Json<Value>) {
    requests.lock().unwrap().push(request.clone());

    let login = format!("Basic {}", STANDARD.encode("ann:p@ss"));
    if request["prompt"] == "private" && headers.get("authorization").is_none_or(|given| *given != login) {
        return (StatusCode::UNAUTHORIZED, Json(json!({ "detail": "Not authenticated" })));
    }

    let error = match request["prompt"].as_str().unwrap() {
        "cpp" => json!({ "error": "generate_image returned no results" }),
        "web ui" => {
            json!({ "error": "OutOfMemoryError", "detail": "", "body": "", "errors": "CUDA\nout of memory" })
        }
        _ => {
            let [width, height] = ["width", "height"].map(|side| request[side].as_u64().unwrap() as u32);
            let picture = STANDARD.encode(png(&raster(width, height, 7)));
            return (
                StatusCode::OK,
                Json(json!({ "images": [picture], "parameters": request, "info": "{}" })),
            );
        }
    };
    (StatusCode::INTERNAL_SERVER_ERROR, Json(error))
}

/// Answers with the photo that it was given.
async fn img2img(State(requests): State<Requests>, Json(request): Json<Value>) -> Json<Value> {
    requests.lock().unwrap().push(request.clone());
    Json(json!({ "images": request["init_images"], "parameters": {}, "info": "{}" }))
}

pub(crate) async fn start_server() -> (SocketAddr, Requests) {
    let requests = Requests::default();
    let router = Router::new()
        .route("/sdapi/v1/txt2img", axum::routing::post(txt2img))
        .route("/sdapi/v1/img2img", axum::routing::post(img2img))
        .with_state(requests.clone());

    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let service = hyper_util::service::TowerToHyperService::new(router.clone());
            let http = hyper::server::conn::http1::Builder::new();
            let _ = http.serve_connection(hyper_util::rt::TokioIo::new(stream), service).await;
        }
    });
    (address, requests)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_server_gets_only_text_and_shape_and_its_errors_reach_the_user() {
    if !are_installed(&["python3"]) {
        return;
    }
    let (address, requests) = start_server().await;
    let option = format!("--algorithm=dream=python3 '{SCRIPT}' http://{address}/");
    let with_login =
        format!("--algorithm=login=python3 '{SCRIPT}' http://ann:p%40ss@{address}/sdapi/v1/txt2img");

    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let _worker = service.worker("studio", &[&option, &with_login]);
    let dream = async |text: &str| {
        let id = order(&ann, json!({ "filter": format!("algorithm:dream:{text}") })).await;
        worked_on(&ann, &id, &png(&raster(40, 30, 1))).await
    };

    let text = "a \"café\" in fog";
    let file = dream(text).await;
    assert_eq!(file.error, None);
    assert!(decoded(&bytes(&ann, &format!("/files/{}/content", file.file_id)).await) == raster(576, 448, 7));

    for text in ["", r#"fog <sd_cpp_extra_args>{"seed":1}</sd_cpp_extra_args>"#, "fog <lora:other:1>"] {
        let error = dream(text).await.error.unwrap();
        assert!(error.starts_with("dream refuses this: the text must"), "{error}");
    }
    assert_eq!(*requests.lock().unwrap(), [json!({ "prompt": text, "width": 576, "height": 448 })]);

    let error = dream("private").await.error.unwrap();
    assert!(error.contains("401: Not authenticated (give the login"), "{error}");
    let id = order(&ann, json!({ "filter": "login:private" })).await;
    assert_eq!(worked_on(&ann, &id, &png(&raster(40, 30, 1))).await.error, None);

    for (text, reason) in [("cpp", "generate_image returned no results"), ("web ui", "CUDA out of memory")] {
        let error = dream(text).await.error.unwrap();
        assert!(error.ends_with(&format!("answered 500: {reason} (worker studio)")), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_photo_and_further_settings_are_sent_if_the_owner_asks() {
    if !are_installed(&["python3"]) {
        return;
    }
    let (address, requests) = start_server().await;
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;

    let settings = "--set cfg_scale=1 --set eta=.5 --set tiling=true --set 'negative_prompt=text, a=b'";
    let option = format!("--algorithm=repaint=python3 '{SCRIPT}' --from-photo 0.4 {settings} {address}");
    let _worker = service.worker("studio", &[&option]);

    let photo = raster(40, 30, 1);
    let id = order(&ann, json!({ "filter": "algorithm:repaint:as a watercolour" })).await;
    assert_eq!(worked_on(&ann, &id, &png(&photo)).await.error, None);

    let mut request = requests.lock().unwrap().pop().unwrap();
    let sent = request.as_object_mut().unwrap().remove("init_images").unwrap();
    assert!(decoded(&STANDARD.decode(sent[0].as_str().unwrap()).unwrap()) == photo);

    let expected = json!({
        "prompt": "as a watercolour", "width": 576, "height": 448, "denoising_strength": 0.4, "resize_mode": 1,
        "cfg_scale": 1, "eta": 0.5, "tiling": true, "negative_prompt": "text, a=b",
    });
    assert_eq!(request, expected);
}

#[test]
fn a_wrong_option_is_explained() {
    if !are_installed(&["python3"]) {
        return;
    }
    for (option, expected) in [
        ("--set=cfg_scale", "write it as KEY=VALUE"),
        ("--set=prompt=a cat", "comes from the user"),
        ("--from-photo=0", "above 0 and at most 1"),
        ("--from-photo=1.01", "above 0 and at most 1"),
        ("--from-photo=nan", "above 0 and at most 1"),
    ] {
        let output = Command::new("python3").args([SCRIPT, option]).output().unwrap();
        assert!(String::from_utf8_lossy(&output.stderr).contains(expected), "{option}: {output:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_all_black_picture_is_a_failure_and_a_dark_one_is_not() {
    if !are_installed(&["python3"]) {
        return;
    }
    let (address, _) = start_server().await;
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;

    let option = format!("--algorithm=echo=python3 '{SCRIPT}' --from-photo 1 {address}");
    let _worker = service.worker("studio", &[&option]);
    let id = order(&ann, json!({ "filter": "algorithm:echo:night" })).await;

    for (channels, black) in [(Channels::Rgb, &[0, 0, 0][..]), (Channels::Rgba, &[0, 0, 0, 200])] {
        let picture = |samples: Vec<u8>| png(&Raster::new(8, 6, channels, Samples::U8(samples)).unwrap());
        let mut samples = black.repeat(8 * 6);

        let failed = worked_on(&ann, &id, &picture(samples.clone())).await;
        assert_eq!(failed.result_id, None);
        assert!(failed.error.unwrap().contains("sent an all-black picture"));

        let blue_of_last_pixel = samples.len() - black.len() + 2;
        samples[blue_of_last_pixel] = 1;
        assert_eq!(worked_on(&ann, &id, &picture(samples)).await.error, None);
    }
}
