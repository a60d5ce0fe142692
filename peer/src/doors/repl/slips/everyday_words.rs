//! The small words that nearly every sentence has. They tell "rate this one" from "rate sunset 5", and "you will love this one"
//! from five recovery words.

/// Pronouns, articles, prepositions, helping verbs, and the commonest words of talk about photos.
const WORDS: &str = "\
    i me my mine myself you your yours yourself yourselves he him his she her hers it its we us our ours they them their theirs \
    i'm i'll i've it's that's you're we're don't doesn't didn't can't won't isn't wasn't \
    a an the this that these those one ones some any all both each every other another such much many more most few no none \
    everyone everybody everything someone somebody something anyone anything nobody nothing \
    what when where which who why how whatever \
    about above across after again against along around as at away back before behind between by down during for from in into like \
    near of off on onto out over since than through to under until up with without \
    and or but if because so then though while \
    am is are was were be been being do does did done have has had will would can could shall should may might must \
    not never ever always often only just also too very really quite still already almost even maybe here there now soon later \
    today tonight tomorrow yesterday first last next time day night \
    please pls thanks thank sorry yes ok okay sure well \
    good great nice best better bad lovely love happy glad \
    know think want wanted need needed make come look looks feel hope miss enjoy \
    work works worked failed fails broken seems says said sent";

/// Whether this is such a word, in any letter case and with any punctuation around it.
pub(crate) fn is_everyday(word: &str) -> bool {
    let word = word.trim_matches(|c: char| matches!(c, ',' | '.' | '!' | '?' | ';' | ':' | '(' | ')'));
    WORDS.split(' ').any(|everyday| everyday.eq_ignore_ascii_case(word))
}
