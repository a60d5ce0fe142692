//! The script for Stable Diffusion servers, run by a real worker. A stand-in answers in the forms of stable-diffusion.cpp's
//! `examples/server/routes_sdapi.cpp` and AUTOMATIC1111's `modules/api/api.py`.

use std::sync::{Arc, Mutex};

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::{Json, Router};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use crate::readers::are_installed;
use crate::service::{Service, bytes, decoded, order, png, raster, worked_on};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/algorithms/stable_diffusion.py");

type Requests = Arc<Mutex<Vec<Value>>>;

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

#[tokio::test(flavor = "multi_thread")]
async fn the_server_gets_only_text_and_shape_and_its_errors_reach_the_user() {
    if !are_installed(&["python3"]) {
        return;
    }
    let requests = Requests::default();
    let router =
        Router::new().route("/sdapi/v1/txt2img", axum::routing::post(txt2img)).with_state(requests.clone());
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let option = format!("--algorithm=dream=python3 '{SCRIPT}' http://{address}/");
    let with_login =
        format!("--algorithm=login=python3 '{SCRIPT}' http://ann:p%40ss@{address}/sdapi/v1/txt2img");
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let service = hyper_util::service::TowerToHyperService::new(router.clone());
            let http = hyper::server::conn::http1::Builder::new();
            let _ = http.serve_connection(hyper_util::rt::TokioIo::new(stream), service).await;
        }
    });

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
