//! PostgreSQL as those run it who host it for others: with TLS, passwords, few rights, timeouts, and behind PgBouncer.

use std::os::unix::process::CommandExt as _;
use std::process::Command;

use messages::Code;
use serde_json::json;
use tokio::task::block_in_place;

use crate::output::Capture as _;
use crate::readers::{are_installed, output_of};
use crate::server::Server;
use crate::service::{
    PROGRAM, Running, Service, completed, json, make_certificate, order, png, raster, reserved_address,
    until, upload, worked_on,
};

fn psql(url: &str, statement: &str) -> String {
    String::from_utf8(output_of(Command::new("psql").args(["-XAtvON_ERROR_STOP=1", url, "-c", statement])))
        .unwrap()
}

#[test]
fn tls_and_passwords_work_as_they_do_for_psql() {
    let Some(mut server) = Server::start().filter(|_| are_installed(&["openssl", "psql"])) else {
        return;
    };
    let ((_held, address), data) = (reserved_address(), server.data());
    let admin = server.database("lab");
    psql(
        &admin,
        "CREATE USER ann PASSWORD 'a:b c'; CREATE USER ben PASSWORD 'ben'; CREATE USER cat; ALTER DATABASE lab OWNER TO ann",
    );
    psql(&admin, "GRANT ann TO cat");
    let from_authority = "-CA authority.crt -CAkey authority.key -addext basicConstraints=CA:FALSE";
    make_certificate(&data, "authority", "-subj /CN=authority");
    make_certificate(
        &data,
        "signed",
        &format!("-subj /CN=any -addext subjectAltName=DNS:db.test {from_authority}"),
    );
    make_certificate(&data, "cat", &format!("-subj /CN=cat {from_authority}"));
    make_certificate(&data, "self", "-subj /CN=db.test");
    std::fs::write(data.join("passwords"), "db.test:*:lab:ann:a\\:b c\n").unwrap();
    output_of(Command::new("chmod").arg("600").arg(data.join("passwords")));

    // Each case has an address, variables, and a part of the refusal. psql must agree on whether it works.
    let check = |cases: &[(&str, &str, &str)]| {
        for (url, variables, refusal) in cases {
            let run = |program: &str, words: &[&str]| {
                let mut command = Command::new(program);
                command.args(words).current_dir(&data).env("HOME", &data).env("PGPASSFILE", "passwords");
                command.env("PGHOSTADDR", address.ip().to_string()).env("PGPORT", address.port().to_string());
                command.envs(variables.split(',').filter_map(|pair| pair.split_once('='))).output().unwrap()
            };
            let ours = run(PROGRAM, &["user", "--database", url, "list"]);
            let told = String::from_utf8_lossy(&ours.stderr);
            assert_eq!(ours.status.success(), refusal.is_empty(), "{url} {variables}: {told}");
            assert!(told.contains(refusal) && !told.contains("report this"), "{url} {variables}: {told}");
            let theirs = run("psql", &["-Xw", url, "-c", "CREATE TABLE trial (); DROP TABLE trial"]);
            assert_eq!(theirs.status.success(), refusal.is_empty(), "{url} {variables}: {theirs:?}");
        }
    };
    let only_tls = "hostssl all cat all cert\nhostssl all all all scram-sha-256";
    let tls = |name: &str| {
        format!(
            "ssl = on\nssl_cert_file = '{name}.crt'\nssl_key_file = '{name}.key'\nssl_ca_file = 'authority.crt'"
        )
    };
    server.listen(address, &tls("signed"), only_tls);
    let (lab, full) = ("postgres://ann@db.test/lab", "PGSSLMODE=verify-full,PGSSLROOTCERT=authority.crt");
    check(&[
        (lab, "", ""),
        (lab, full, ""),
        (lab, "PGSSLMODE=allow", ""),
        (lab, "PGSSLMODE=disable", "sslmode"),
        (lab, "PGSSLMODE=strict", "verify-full"),
        (lab, "PGSSLMODE=verify-full", "not from a trusted authority"),
        (lab, "PGSSLMODE=verify-ca", "needs sslrootcert"),
        (lab, "PGSSLMODE=require,PGSSLROOTCERT=self.crt", "not from a trusted authority"),
        (lab, "PGSSLMODE=verify-full,PGSSLROOTCERT=lost.crt", "cannot read lost.crt"),
        (lab, "PGPASSWORD=guess", "PGPASSWORD"),
        (lab, "PGPASSFILE=lost", "PGPASSWORD"),
        ("postgres://ann@db.test/lab?sslmode=require&channel_binding=require", "PGSSLMODE=disable", ""),
        ("postgres://ann:a%3Ab%20c@other.test/lab", full, "not valid for name"),
        ("postgres://ann:a%3Ab%20c@other.test/lab?sslmode=verify-ca&sslrootcert=authority.crt", "", ""),
        ("postgres://", "PGHOST=db.test,PGUSER=ann,PGDATABASE=lab", ""),
        (
            "host=db.test user=ann dbname=lab password='a:b c' sslmode=verify-full sslrootcert=authority.crt",
            "",
            "",
        ),
        ("postgres://cat@db.test/lab?sslcert=cat.crt&sslkey=cat.key", full, ""),
        ("postgres://ben:ben@db.test/lab", "", "GRANT CREATE"),
        ("postgres://ben:ben@db.test/lost", "", "createdb"),
    ]);
    server.listen(address, &tls("self"), only_tls);
    let own = "PGSSLMODE=verify-full,PGSSLROOTCERT=self.crt";
    check(&[
        (lab, own, ""),
        (lab, full, "trusted authority"),
        ("postgres://ann@other.test/lab", own, "certificate"),
    ]);
    // A common name counts, but not beyond the names for which an issuer may sign, be that trusted itself or sent by the server.
    make_certificate(&data, "named", &format!("-subj /CN=db.test {from_authority}"));
    server.listen(address, &tls("named"), only_tls);
    check(&[(lab, full, "")]);
    let narrow = "-subj /CN=narrow -CA authority.crt -CAkey authority.key -addext nameConstraints=permitted;DNS:other.test";
    make_certificate(&data, "narrow", narrow);
    make_certificate(
        &data,
        "beyond",
        &format!("-subj /CN=db.test {}", from_authority.replace("authority", "narrow")),
    );
    let chain = ["beyond.crt", "narrow.crt"].map(|name| std::fs::read(data.join(name)).unwrap());
    std::fs::write(data.join("beyond.crt"), chain.concat()).unwrap();
    server.listen(address, &tls("beyond"), only_tls);
    check(&[
        (lab, full, "not valid for"),
        (lab, "PGSSLMODE=verify-full,PGSSLROOTCERT=narrow.crt", "not valid for"),
    ]);
    server.listen(address, "", "host all all all scram-sha-256");
    check(&[(lab, "", ""), (lab, "PGSSLMODE=require", "does not support TLS")]);
}

#[tokio::test(flavor = "multi_thread")]
async fn sessions_that_the_server_ends_and_a_nul_cause_no_internal_error() {
    let Some(server) = block_in_place(Server::start).filter(|_| are_installed(&["psql"])) else {
        return;
    };
    let url = block_in_place(|| server.database("lab"));
    psql(&url, "ALTER DATABASE lab SET idle_session_timeout = '150ms'");
    let service = Service::start(0, &["--database", &url]);
    let ann = service.login("ann").await;
    for _ in 0..3 {
        let pooled = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'calotype-lab' AND query = 'COMMIT'";
        until("the end of idle sessions", async || (psql(&url, pooled).trim() == "0").then_some(())).await;
        futures_util::future::join_all((0..8).map(|_| json(&ann, "/workloads"))).await;
    }
    for path in ["/workloads/a%00b", "/images/%00"] {
        assert_eq!(ann.get(path).await.err().unwrap().code, Code::NotFound);
    }
    assert_eq!(json(&ann, "/files?name=%00").await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn two_services_work_behind_pgbouncer_in_both_of_its_modes() {
    let Some(server) = block_in_place(Server::start).filter(|_| are_installed(&["pgbouncer"])) else {
        return;
    };
    for mode in ["transaction", "session"] {
        block_in_place(|| server.database(&format!("in_{mode}")));
        let (_held, address) = reserved_address();
        let (socket, size) = (server.socket(), if mode == "session" { 30 } else { 3 });
        let folder = socket.parent().unwrap();
        let settings = format!(
            "[databases]\nlab = host={} dbname=in_{mode} user=calotype\n[pgbouncer]\nlisten_addr = {}\nlisten_port = {}\n\
            unix_socket_dir =\nauth_type = any\npool_mode = {mode}\ndefault_pool_size = {size}\n",
            folder.display(),
            address.ip(),
            address.port()
        );
        std::fs::write(folder.join("pgbouncer.ini"), settings).unwrap();
        let mut pgbouncer = Command::new("pgbouncer");
        // It refuses to run as root.
        pgbouncer.uid(std::os::unix::fs::MetadataExt::uid(&folder.metadata().unwrap()));
        let _pgbouncer =
            Running(pgbouncer.arg("-q").arg(folder.join("pgbouncer.ini")).capture_output().spawn().unwrap());
        let (url, images) = (format!("postgres://ann@{address}/lab"), tempfile::tempdir().unwrap());
        let first = Service::start(0, &["--database", &url, "--images", images.path().to_str().unwrap()]);
        let _second = Service::start(1, &["--database", &url]);
        let ann = first.login("ann").await;
        let id = order(&ann, json!({ "filter": "invert", "workload_name": "many" })).await;
        let pictures: Vec<_> = (0..32).map(|seed| png(&raster(9, 9, seed))).collect();
        futures_util::future::join_all(pictures.iter().map(|picture| upload(&ann, &id, picture))).await;
        assert_eq!(completed(&ann, &id).await.filtered_images.len(), 32, "{mode}");
        assert_eq!(std::fs::read_dir(images.path().join("many")).unwrap().count(), 32);
        assert!(worked_on(&ann, &id, &crate::clips::clip(codec::Media::Gif, 4)).await.result_id.is_some());
    }
}

/// In a network of its own, socat stands for the server's machine, and a rule of the firewall for a cut line.
#[test]
fn a_server_whose_packets_are_lost_gives_503_and_may_come_back() {
    let Some(server) = Server::start().filter(|_| are_installed(&["socat", "nft", "ip", "unshare", "curl"]))
    else {
        return;
    };
    server.database("lab");
    let new_network = if rustix::process::geteuid().is_root() { "-n" } else { "-rn" };
    if !Command::new("unshare").args([new_network, "true"]).status().unwrap().success() {
        return crate::skip::skip("no network namespaces here");
    }
    let script = r#"
        trap 'kill $(jobs -p)' EXIT
        ip link set lo up
        socat TCP4-LISTEN:5432,fork UNIX-CONNECT:"$1" >/dev/null 2>&1 &
        "$0" serve --workers 0 --database postgres://calotype@127.0.0.1/lab >/dev/null &
        ask() { curl -qs --noproxy '*' -m 50 -o /dev/null -w '%{http_code} ' "$@" http://127.0.0.1:8480/healthz; }
        ask --retry 9 --retry-connrefused
        nft 'add table ip cut; add chain ip cut in { type filter hook input priority 0; }; add rule ip cut in tcp dport 5432 drop'
        ask
        nft delete table ip cut
        ask"#;
    let statuses = output_of(
        Command::new("unshare").args([new_network, "bash", "-ec", script, PROGRAM]).arg(server.socket()),
    );
    assert_eq!(String::from_utf8_lossy(&statuses), "200 503 200 ");
}
