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
        let mut choices = Vec::new();
        let mut styles = Vec::new();
        for filter in filters::catalog() {
            if filter.name == "style" {
                styles.extend(filter.choices().iter().map(|style| FilterChoice {
                    recipe: format!("style:{}", style.name),
                    description: style.looks,
                }));
            } else if filter.name == "look" {
                choices.extend(filter.choices().iter().map(|look| FilterChoice {
                    recipe: format!("look:{}", look.name),
                    description: look.looks,
                }));
            } else if filter.name == "exposure" {
                // No value can be typed here, so both directions are offered.
                choices.push(FilterChoice {
                    recipe: "exposure:0.7".to_owned(),
                    description: "makes it lighter",
                });
                choices.push(FilterChoice {
                    recipe: "exposure:-0.7".to_owned(),
                    description: "makes it darker",
                });
            } else if !is_placed(filter.name) && !CLIPPING.contains(&filter.name) {
                choices.push(FilterChoice {
                    recipe: filter.example.to_owned(),
                    description: filter.description,
                });
            }
        }
        choices.append(&mut styles);

        // A recipe that names another image has to be completed by the node.
        choices.retain(|choice| choice.recipe.parse::<Recipe>().is_ok());
        choices
    });
    &CHOICES
}
