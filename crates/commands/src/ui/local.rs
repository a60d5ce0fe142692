//! Pages of commands that need no node, such as `filters` and `config show`.

use std::path::Path;

use super::{Paint, clean, human};
use crate::command::Show as _;
use crate::printing::page::Page;
use crate::registry::LocalAnswer;
use terminal::table::{lay_out_rows, left};

pub(super) fn render(answer: &LocalAnswer, paint: Paint) -> Page {
    match answer {
        LocalAnswer::Filters(list) => {
            // The list of filters has a fixed layout with short lines, so it needs no width.
            let any_width = None;
            list.page(paint, any_width)
        }
        LocalAnswer::Config { settings, with_origins } => {
            // A value may contain control characters. Cells remove them, so `clean` is not needed here.
            let rows: Vec<_> = settings
                .iter()
                .map(|setting| {
                    let origin = if *with_origins { setting.origin.as_str() } else { "" };
                    vec![left(setting.key), left(&setting.value), left(origin).paint(|t| paint.dim(t))]
                })
                .collect();
            // The rows have no indent.
            lay_out_rows("", &rows).into()
        }
        LocalAnswer::ChangedSetting(setting) => setting.page(),
        LocalAnswer::Man(pages) => pages.iter().map(|page| page.text.as_str()).collect::<String>().into(),
        LocalAnswer::CentralKey(key) => format!("{}\n", key.words).into(),
        LocalAnswer::Service(report) => report.page(paint, None),
        LocalAnswer::WrittenFiles(files) => written_files_page(files),
        LocalAnswer::Completions { script, .. } => script.clone().into(),
    }
}

/// `wrote 60 pages into /home/alice/man`. All files are in one folder, and there is at least the program's own page.
fn written_files_page(files: &[String]) -> Page {
    let folder = files.first().and_then(|file| Path::new(file).parent());
    let folder = folder.map(Path::to_string_lossy).unwrap_or_default();
    format!("wrote {} into {}\n", human::count(files.len() as u64, "page", "pages"), clean(&folder)).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_may_be_written_into_any_folder() {
        let text = |file: &str| written_files_page(&[file.to_owned()]).out;
        assert_eq!(text("/home/alice/man/calotype.1"), "wrote 1 page into /home/alice/man\n");
        assert_eq!(text("/calotype.1"), "wrote 1 page into /\n");
    }
}
