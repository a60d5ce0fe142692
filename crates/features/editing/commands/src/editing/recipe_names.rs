//! Gives recipes the form in which people read them: `background:beach.jpg`, where the album stores `background:HASH,PIXELS`.
//!
//! Replies and news always have the stored form, which scripts rely on. A door asks for this one before it prints text.
//!
//! Effects of `NameRecipes`: none.

use filters::{Draft, Recipe};

use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NameRecipes {
    pub recipes: BTreeSet<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NamedRecipes {
    /// The readable form by the stored one, for those recipes that have one.
    pub named: BTreeMap<String, String>,
}

impl Command for NameRecipes {
    const NAME: &str = "name-recipes";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;
    needs_one_album!(ReadsFacts);

    type Scope = OfAlbum;
    type Reply = NamedRecipes;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        call.node.read_snapshot(move |node| self.look_up(call.album.as_deref(), node)).await?
    }
}

impl NameRecipes {
    fn look_up(&self, album_label: Option<&str>, node: &Snapshot) -> Result<NamedRecipes> {
        let album = node.album(album_label)?;
        let mut taken = self.recipes.clone();
        let mut named = BTreeMap::new();

        for recipe in &self.recipes {
            // Two recipes must not read the same, or the votes for them could not be told apart.
            if let Some(readable) = readable_form(album, recipe)
                && taken.insert(readable.clone())
            {
                named.insert(recipe.clone(), readable);
            }
        }
        Ok(NamedRecipes { named })
    }
}

fn readable_form(album: &Album, recipe: &str) -> Option<String> {
    let hash = BlobHash(recipe.parse::<Recipe>().ok()?.background_file()?);
    let name = album.images_of_blob(&hash).into_iter().next()?.name;
    let readable = with_background_name(recipe, &name);

    // People type what they read. With a `+` in it, or as the name of a colour, the name would mean something else.
    let draft: Draft = readable.parse().ok()?;
    (draft.background_name() == Some(name.as_str())).then_some(readable)
}

/// A stored recipe with this name in place of the hashes of its background.
pub fn with_background_name(recipe: &str, name: &str) -> String {
    let readable_step = |step: &str| match step.parse::<Recipe>() {
        Ok(parsed) if parsed.background_file().is_some() => format!("background:{name}"),
        _ => step.to_owned(),
    };
    filters::edit::steps_of(recipe).map(readable_step).collect::<Vec<_>>().join("+")
}

impl Show for NamedRecipes {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let lines = self.named.values().map(|recipe| shorten(recipe, RECIPE_COLUMNS) + "\n");
        lines.collect::<String>().into()
    }
}
