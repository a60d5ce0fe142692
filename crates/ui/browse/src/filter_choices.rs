//! The filters that the key `f` offers.

use std::sync::LazyLock;

use filters::Recipe;
use filters::edit::is_placed;

/// These clip light or dark shades, and other filters do their jobs without that.
const CLIPPING: [&str; 3] = ["brightness", "contrast", "sepia"];

pub(crate) struct FilterChoice {
    pub recipe: String,
    pub description: &'static str,
}

/// Each look, each filter that fits any photo with the parameters of its example, and then each style.
pub(crate) fn filter_choices() -> &'static [FilterChoice] {
    static CHOICES: LazyLock<Vec<FilterChoice>> = LazyLock::new(|| {
        let choice = |recipe: &str, description| FilterChoice { recipe: recipe.to_owned(), description };
        let mut choices = Vec::new();
        let mut styles = Vec::new();
        for filter in filters::catalog() {
            let named =
                filter.choices().iter().map(|it| choice(&format!("{}:{}", filter.name, it.name), it.looks));
            match filter.name {
                "style" => styles.extend(named),
                "look" => choices.extend(named),
                // No value can be typed here, so both directions are offered.
                "exposure" => {
                    choices.push(choice("exposure:0.7", "makes it lighter"));
                    choices.push(choice("exposure:-0.7", "makes it darker"));
                }
                name if is_placed(name) || CLIPPING.contains(&name) => {}
                _ => choices.push(choice(filter.example, filter.description)),
            }
        }
        choices.append(&mut styles);

        // A recipe that names another image has to be completed by the node.
        choices.retain(|choice| choice.recipe.parse::<Recipe>().is_ok());
        choices
    });
    &CHOICES
}
