//! Reads and checks the parameters of a step, one by one.

use std::ops::RangeInclusive;

use crate::catalog::Choice;
use crate::decimal::{self, NotADecimal, Thousandths};
use crate::error::RecipeError;
use crate::limits::LENGTH_MAX;
use crate::step::nearest;

type Parsed<T> = Result<T, RecipeError>;

/// The parameters as text: `p1` and `p2` of `name:p1,p2`, without spaces around them.
///
/// A filter first checks their number with [`Parameters::expect_count`], as reading a missing parameter panics.
pub(crate) struct Parameters<'a> {
    pub filter: &'static str,
    pub texts: Vec<&'a str>,
}

impl Parameters<'_> {
    /// Checks that there are none.
    pub(crate) fn expect_none(&self) -> Parsed<()> {
        self.expect_count("no parameters", 0..=0).map(|_| ())
    }

    /// Checks that the number of parameters is within `allowed`, and returns `self`. `expects` says for the error what
    /// the filter takes.
    pub(crate) fn expect_count(
        &self,
        expects: &'static str,
        allowed: RangeInclusive<usize>,
    ) -> Parsed<&Self> {
        let found = self.texts.len();
        if allowed.contains(&found) {
            return Ok(self);
        }
        Err(RecipeError::Arity { filter: self.filter, expects, found })
    }

    /// The first parameter: a whole number from `-limit` to `limit`.
    pub(crate) fn signed(&self, limit: i32) -> Parsed<i32> {
        let text = self.texts[0];
        let digits = text.strip_prefix('-').unwrap_or(text);
        if digits.is_empty() || !digits.bytes().all(|b| b.is_ascii_digit()) {
            return Err(self.not_a_number("n", "a whole number", text));
        }
        text.parse::<i32>()
            .ok()
            .filter(|n| (-limit..=limit).contains(n))
            .ok_or_else(|| self.out_of_range("n", format!("-{limit} to {limit}"), text))
    }

    /// Parameter `i`, counted from 0: a number with decimals. It and its range are in thousandths. `name` is what errors
    /// call it.
    pub(crate) fn decimal(&self, i: usize, name: &'static str, min: u32, max: u32) -> Parsed<u32> {
        let text = self.texts[i];
        let value = self.thousandths(name, text, text)?;
        if (min..=max).contains(&value) {
            return Ok(value);
        }
        Err(self.out_of_range(name, format!("{}-{}", Thousandths(min), Thousandths(max)), text))
    }

    /// Like [`Parameters::decimal`], from `-limit` to `limit`.
    pub(crate) fn signed_decimal(&self, i: usize, name: &'static str, limit: i32) -> Parsed<i32> {
        let text = self.texts[i];
        let thousandths = self.thousandths(name, text.strip_prefix('-').unwrap_or(text), text)?;
        match i32::try_from(thousandths) {
            Ok(size) if size <= limit => Ok(if text.starts_with('-') { -size } else { size }),
            _ => {
                let limit = Thousandths(limit.unsigned_abs());
                Err(self.out_of_range(name, format!("-{limit} to {limit}"), text))
            }
        }
    }

    /// Parameter `i`: a whole number.
    pub(crate) fn whole(&self, i: usize, name: &'static str, min: u32, max: u32) -> Parsed<u32> {
        self.parse_whole(name, "a whole number", self.texts[i], min, max)
    }

    /// The result of `parse` if there is a parameter `i`, else `default`.
    pub(crate) fn optional<T>(
        &self,
        i: usize,
        default: T,
        parse: impl FnOnce(&Self) -> Parsed<T>,
    ) -> Parsed<T> {
        if i < self.texts.len() { parse(self) } else { Ok(default) }
    }

    /// Reads `text` as a number of pixels. It may have spaces around it, as the halves of `800 x 600` do.
    pub(crate) fn length(&self, name: &'static str, text: &str, min: u32) -> Parsed<u32> {
        self.parse_whole(name, "a whole number of pixels", text.trim(), min, LENGTH_MAX)
    }

    /// Reads `digits` as thousandths. A number too large for `u32` becomes `u32::MAX`, which is outside of every range.
    /// Errors show `text`, the whole parameter with its sign.
    fn thousandths(&self, name: &'static str, digits: &str, text: &str) -> Parsed<u32> {
        decimal::parse(digits).map_err(|err| match err {
            NotADecimal::Form => self.not_a_number(name, "a number like 2 or 0.5", text),
            NotADecimal::TooPrecise => {
                RecipeError::TooPrecise { filter: self.filter, parameter: name, found: text.to_owned() }
            }
        })
    }

    /// Reads `text`, which may have nothing but digits. `wanted` says for the error what it should have been.
    fn parse_whole(
        &self,
        name: &'static str,
        wanted: &'static str,
        text: &str,
        min: u32,
        max: u32,
    ) -> Parsed<u32> {
        if text.is_empty() || !text.bytes().all(|b| b.is_ascii_digit()) {
            return Err(self.not_a_number(name, wanted, text));
        }
        text.parse::<u32>()
            .ok()
            .filter(|n| (min..=max).contains(n))
            .ok_or_else(|| self.out_of_range(name, format!("{min}-{max}"), text))
    }

    /// The error for a word that is not in `choices`.
    pub(crate) fn unknown_choice(&self, found: &str, choices: &'static [Choice]) -> RecipeError {
        RecipeError::UnknownChoice {
            filter: self.filter,
            found: found.to_owned(),
            suggestion: nearest(&found.to_ascii_lowercase(), choices.iter().map(|choice| choice.name)),
        }
    }

    /// The error for a parameter that is not of the wanted form.
    pub(crate) fn not_a_number(
        &self,
        parameter: &'static str,
        wanted: &'static str,
        found: &str,
    ) -> RecipeError {
        RecipeError::NotANumber { filter: self.filter, parameter, wanted, found: found.to_owned() }
    }

    fn out_of_range(&self, parameter: &'static str, range: String, found: &str) -> RecipeError {
        RecipeError::OutOfRange { filter: self.filter, parameter, range, found: found.to_owned() }
    }
}
