//! `calotype demo --gallery`: starts the demo's three peers, fills their album (`sample.rs`), and shows alice's gallery until Ctrl-C.

mod sample;

use super::world::World;
use crate::doors::{CANCELLED, exit_code_of_output};
use cli::LinkWish;
use cli::api::Result;
use cli::sharing::GalleryFolder;
use cli::ui::Ui;
use platform::signals::Signals;

/// Returns the exit code. The caller ends the peers.
pub(crate) async fn show(world: &mut World, ui: &Ui, stop_signal: &mut Signals) -> Result<u8> {
    ui.print_message("alice, bob and carol are filling an album in a temporary folder on this computer\n");
    let prepare = async {
        let files = sample::write_photos(world.cast.files_dir(), world.photos.clone());
        let ((), files) = tokio::try_join!(world.start_peers(), files)?;
        sample::fill(world, files).await?;
        let [alice, bob, _] = world.all()?;

        // Nobody knows their passwords, so the page must not ask for their recovery words.
        for home in [alice.home(), bob.home()] {
            GalleryFolder::of_home(&home).note_words_kept()?;
        }
        let (home, album) = (alice.home(), Some(sample::ALBUM.into()));
        let wish = LinkWish { home, lan: None, album, port: 0, phone: false, lasts: None, by_name: false };
        gallery_server::print_link(wish, alice.control(), ui).await
    };
    let printed = tokio::select! {
        biased;
        () = stop_signal.received() => return Ok(CANCELLED),
        printed = Box::pin(prepare) => printed?,
    };
    if printed.is_err() {
        return Ok(exit_code_of_output(printed));
    }
    let bob = world.cast.peer("bob")?.home().display().to_string();
    ui.print_message(&format!(
        "You are alice. Ctrl-C ends the demo. To be bob in another browser, and see each other's changes arrive:\n  \
         calotype --home {} gallery\n",
        terminal::quote_if_needed(&bob)
    ));
    stop_signal.received().await;
    Ok(0)
}
