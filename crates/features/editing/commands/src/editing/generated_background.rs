//! `background:NAME:TEXT`, with `--lab`: the algorithm NAME of a job service generates the picture that comes behind a person.
//!
//! The picture is added to the album first, as the version that the algorithm has made of the photo. The recipe then becomes an
//! ordinary `background:HASH`. So every member can see, make and verify its result without a job service.

use crdt::fact::Image;
use filters::Recipe;
use lab_client::AlgorithmCall;

use crate::editing::algorithm_picture::{find_picture, make_picture, name_after_text};
use crate::editing::lab::names_algorithm;
use crate::editing::versions::read_recipe;
use albums_commands::images::adding::{IfKnown, add_images};
use commands_core::prelude::*;

/// A typed recipe whose background is still to be generated.
#[derive(Clone)]
pub struct BackgroundWish {
    call: AlgorithmCall,
    steps: Vec<String>,
    /// Which of the steps is the background.
    position: usize,
}

impl BackgroundWish {
    /// `None` if no step has that form. The text ends at a `+`, where the next step begins.
    pub fn parse(recipe: &str) -> Option<Self> {
        if names_algorithm(recipe) {
            return None;
        }

        let call_in = |step: &str| {
            let (filter, call) = step.split_once(':')?;
            let has_form = filter.trim().eq_ignore_ascii_case("background") && call.contains(':');
            AlgorithmCall::parse(call).ok().filter(|_| has_form)
        };
        let steps: Vec<String> = filters::edit::steps_of(recipe).map(str::to_owned).collect();
        let (position, call) =
            steps.iter().enumerate().find_map(|(position, step)| Some((position, call_in(step)?)))?;

        Some(Self { call, steps, position })
    }

    /// As [`Self::parse`], but an image of the album that is called `NAME:TEXT` comes first. Fails if the other steps are wrong,
    /// so that nothing is generated for a recipe that cannot work.
    pub(crate) async fn read(node: &Handle, id: AlbumId, recipe: &str) -> Result<Option<Self>> {
        let Some(wish) = Self::parse(recipe) else { return Ok(None) };

        let (_, name) = wish.steps[wish.position].split_once(':').unwrap_or_default();
        let name = name.trim().to_owned();
        let names_image =
            move |node: &Snapshot| album_here(node, id).is_ok_and(|album| image_named(album, &name).is_ok());
        if node.read_snapshot(names_image).await? {
            return Ok(None);
        }

        // Zeros take as much room in the recipe as the two hashes will.
        let trial = wish.with_background(&format!("{:064},{:016}", 0, 0));
        read_recipe(node, Some(&id.hex()), &trial).await.map_err(|failure| wish.explain_plus(failure))?;
        Ok(Some(wish))
    }

    /// Says where the text ends, if what follows it is no filter.
    fn explain_plus(&self, failure: Failure) -> Failure {
        match self.steps.get(self.position + 1) {
            Some(next_step) if next_step.trim().is_empty() || names_algorithm(next_step) => {
                let hint = format!(
                    "the text for {} ends at a +, where the next filter begins; {}",
                    self.call.name, failure.hint
                );
                Failure { hint, ..failure }
            }
            _ => failure,
        }
    }

    pub(crate) fn call(&self) -> &AlgorithmCall {
        &self.call
    }

    /// Has the lab generate the picture and adds it, unless the album has it for this photo and text. Returns the ordinary recipe.
    pub(crate) async fn generate(
        &self,
        node: &Handle,
        id: AlbumId,
        photo: &Image,
        lab_url: &str,
        progress_sender: &ProgressSender,
    ) -> Result<Recipe> {
        if let Some(recipe) = self.known_recipe(node, id, photo.hash).await? {
            return Ok(recipe);
        }

        let activity = "generating a background";
        let made = make_picture(node, id, photo, &self.call, lab_url, activity, progress_sender);
        let mut picture = Box::pin(made).await?.image;

        if let Some(name) = name_after_text(&self.call.text, &picture.name) {
            picture.name = name;
        }
        let hash = picture.hash;
        add_images(node, id, vec![(photo.name.clone(), picture)], IfKnown::LeaveOut).await?;

        self.recipe_with(node, id, hash).await
    }

    /// The ordinary recipe, if the picture was generated for this photo before.
    pub(crate) async fn known_recipe(
        &self,
        node: &Handle,
        id: AlbumId,
        photo: BlobHash,
    ) -> Result<Option<Recipe>> {
        match find_picture(node, id, photo, self.call.to_string()).await? {
            Some(picture) => self.recipe_with(node, id, picture.image.hash).await.map(Some),
            None => Ok(None),
        }
    }

    async fn recipe_with(&self, node: &Handle, id: AlbumId, picture: BlobHash) -> Result<Recipe> {
        // The beginning of a hash is read as an image's name. So the picture is fetched and decoded, and the recipe is the very
        // one that a member gets who types that name.
        let text = self.with_background(&picture.hex()[..32]);
        read_recipe(node, Some(&id.hex()), &text).await
    }

    fn with_background(&self, background: &str) -> String {
        let mut steps = self.steps.clone();
        steps[self.position] = format!("background:{background}");
        steps.join("+")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_ends_at_the_next_step() {
        let wish = BackgroundWish::parse("auto+Background: Dream: a beach, 16:9 +style:ink").unwrap();
        assert_eq!(wish.call.to_string(), "algorithm:dream:a beach, 16:9");
        assert_eq!(wish.with_background("white"), "auto+background:white+style:ink");

        for other in ["background:sea.jpg", "backdrop:blur:8", "dream:fog+background:a:b"] {
            assert!(BackgroundWish::parse(other).is_none(), "{other}");
        }
    }
}
