//! Connections between the processes of one machine, by a path in a private folder: Unix sockets, or named pipes on Windows.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

pub use system::*;

#[cfg(test)]
mod tests {
    use std::path::Path;

    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;
    use crate::private;

    fn acceptor_at(path: &Path) -> Acceptor {
        start_accepting(listen(path).unwrap()).unwrap()
    }

    /// Answers each connection with `answer`, and hangs up.
    fn serve(acceptor: Acceptor, answer: Vec<u8>) {
        tokio::spawn(async move {
            loop {
                let (mut stream, _) = acceptor.accept().await.unwrap();
                let _ = stream.write_all(&answer).await;
            }
        });
    }

    async fn answer_at(path: &Path) -> Vec<u8> {
        let mut answer = Vec::new();
        connect(path).await.unwrap().read_to_end(&mut answer).await.unwrap();
        answer
    }

    #[tokio::test]
    async fn both_ends_know_each_others_user() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("socket");
        let acceptor = acceptor_at(&path);
        assert!(is_socket(&path.metadata().unwrap()) && !is_socket(&dir.path().metadata().unwrap()));
        let near = connect(&path).await.unwrap();
        let (far, _) = acceptor.accept().await.unwrap();
        let own_user = Some(private::own_user());
        assert_eq!((other_user(&near), other_user(&far)), (own_user, own_user));
    }

    #[tokio::test]
    async fn two_sockets_serve_many_at_once_and_their_last_bytes_arrive() {
        let dir = tempfile::tempdir().unwrap();
        let mut clients = tokio::task::JoinSet::new();
        for (name, answer) in [("short", vec![1]), ("long", vec![2; 300_000])] {
            let path = dir.path().join(name);
            serve(acceptor_at(&path), answer.clone());
            for _ in 0..8 {
                let (path, answer) = (path.clone(), answer.clone());
                clients.spawn(async move { assert!(answer_at(&path).await == answer) });
            }
        }
        clients.join_all().await;
    }

    #[tokio::test]
    async fn a_client_that_left_before_it_was_accepted_holds_nobody_up() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("socket");
        let acceptor = acceptor_at(&path);
        drop(connect(&path).await.unwrap());
        let (mut far, _) = acceptor.accept().await.unwrap();
        assert_eq!(far.read(&mut [0]).await.unwrap(), 0);
        serve(acceptor, vec![1]);
        assert_eq!(answer_at(&path).await, [1]);
    }

    #[tokio::test]
    async fn a_file_that_was_left_behind_leads_nowhere_and_can_be_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let (path, old_path) = (dir.path().join("socket"), dir.path().join("old"));
        drop(listen(&path).unwrap());
        assert!(connect(&path).await.is_err() && listen(&path).is_err());
        let old_id = socket_id(&path).unwrap();
        std::fs::rename(&path, &old_path).unwrap();
        serve(acceptor_at(&path), vec![1]);
        assert_eq!(socket_id(&old_path).unwrap(), old_id);
        assert_ne!(socket_id(&path).unwrap(), old_id);
        assert_eq!(answer_at(&path).await, [1]);
    }

    #[test]
    fn only_a_private_folder_is_fit_for_sockets() {
        let dir = tempfile::tempdir().unwrap();
        let (folder, file) = (dir.path().join("folder"), dir.path().join("file"));
        private::folder().create(&folder).unwrap();
        std::fs::write(&file, "").unwrap();
        assert_eq!(why_not_private(&folder, private::own_user()).unwrap(), None);
        assert_eq!(why_not_private(&file, private::own_user()).unwrap().unwrap(), "not a folder");
    }
}
