//! The flags of a link's selection, taken one by one: to change some of them, and to tell people what they are.

use clap::ValueEnum as _;
use commands_core::prelude::*;
use commands_core::selection::select::{FilterChoice, SelectFlags};
use commands_core::selection::typed_dates::TakenChoice;

/// The flags that were `told`, and of all others those that the link has.
pub(super) fn merged(kept: SelectFlags, told: SelectFlags) -> SelectFlags {
    // `--rating` and `--min-rating` exclude each other, so either replaces both.
    let is_rating_told = told.rating.is_some() || told.min_rating.is_some();

    SelectFlags {
        sort: told.sort.or(kept.sort),
        reverse: told.reverse || (kept.reverse && told.sort.is_none()),
        min_rating: if is_rating_told { told.min_rating } else { kept.min_rating },
        rating: if is_rating_told { told.rating } else { kept.rating },
        matching: told.matching.or(kept.matching),
        by: told.by.or(kept.by),
        name: told.name.or(kept.name),
        since: told.since.or(kept.since),
        taken: told.taken.or(kept.taken),
        tags: if told.tags.is_empty() { kept.tags } else { told.tags },
        people: if told.people.is_empty() { kept.people } else { told.people },
        place: told.place.or(kept.place),
        chapter: told.chapter.or(kept.chapter),
        filter: told.filter.or(kept.filter),
        copies: told.copies.or(kept.copies),
        limit: told.limit.or(kept.limit),
        per: told.per.or(kept.per),
        offset: if told.offset > 0 { told.offset } else { kept.offset },
        ..kept
    }
}

/// As they are typed: `--min-rating 4 --tag best`.
pub(super) fn flags_text(select: &SelectFlags) -> String {
    let taken = select.taken.as_ref().map(|taken| match taken {
        TakenChoice::None => "none".to_owned(),
        TakenChoice::Between { first, last } if first == last => first.clone(),
        TakenChoice::Between { first, last } => format!("{first}..{last}"),
    });
    let filter = select.filter.as_ref().map(|filter| match filter {
        FilterChoice::Any => "any".to_owned(),
        FilterChoice::None => "none".to_owned(),
        FilterChoice::With(name) => name.clone(),
    });
    let per = select.per.and_then(|per| per.to_possible_value());

    let mut flags = vec![
        ("match", select.matching.as_ref().map(|matching| matching.search.clone())),
        ("min-rating", select.min_rating.map(|stars| stars.to_string())),
        ("rating", select.rating.map(|rating| rating.to_string())),
        ("by", select.by.clone()),
        ("name", select.name.clone()),
        ("since", select.since.map(rfc3339)),
        ("taken", taken),
        ("place", select.place.as_ref().map(|place| place.name.clone())),
        ("chapter", select.chapter.as_ref().map(|chapter| chapter.title.clone())),
        ("filter", filter),
        ("copies", select.copies.map(|count| count.to_string())),
        ("limit", select.limit.map(|count| count.to_string())),
        ("per", per.map(|per| per.get_name().to_owned())),
        ("offset", (select.offset > 0).then(|| select.offset.to_string())),
    ];
    flags.extend(select.tags.iter().map(|tag| ("tag", Some(tag.clone()))));
    flags.extend(select.people.iter().map(|person| ("person", Some(person.clone()))));

    let typed =
        flags.into_iter().filter_map(|(flag, value)| Some(format!("--{flag} {}", quote_if_needed(&value?))));
    typed.collect::<Vec<_>>().join(" ")
}
