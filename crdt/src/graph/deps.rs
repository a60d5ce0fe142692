//! A list of op numbers that needs no allocation while it is short. An *op* is a signed edit of an album, and its
//! `deps` are the newest ops of others that its author had received. The graph of ops (`graph`) keeps one such list for
//! each op.

use crate::graph::OpNumber;

/// The `deps` of an op. Most ops have one or two, which are kept without an allocation. It is used as a slice.
#[derive(Debug, Clone)]
pub(crate) enum Deps {
    /// Up to two deps, filled from the front. The rest is [`NO_OP`].
    Few([OpNumber; 2]),
    Many(Box<[OpNumber]>),
}

/// A number that no op has; it stands for "none".
pub(crate) const NO_OP: OpNumber = OpNumber::MAX;

impl Default for Deps {
    fn default() -> Self {
        Deps::Few([NO_OP; 2])
    }
}

impl std::ops::Deref for Deps {
    type Target = [OpNumber];

    fn deref(&self) -> &[OpNumber] {
        match self {
            Deps::Few([NO_OP, _]) => &[],
            Deps::Few([first, NO_OP]) => std::slice::from_ref(first),
            Deps::Few(both) => both,
            Deps::Many(deps) => deps,
        }
    }
}

impl FromIterator<OpNumber> for Deps {
    fn from_iter<I: IntoIterator<Item = OpNumber>>(deps: I) -> Self {
        let mut deps = deps.into_iter();
        let few = [deps.next().unwrap_or(NO_OP), deps.next().unwrap_or(NO_OP)];
        match deps.next() {
            None => Deps::Few(few),
            Some(third) => Deps::Many(few.into_iter().chain([third]).chain(deps).collect()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_number_of_deps_comes_back() {
        for count in 0..5 {
            let wanted: Vec<u32> = (0..count).collect();
            let deps: Deps = wanted.iter().copied().collect();
            assert_eq!(*deps, *wanted);
        }
        assert!(Deps::default().is_empty());
        assert_eq!(size_of::<Deps>(), 16);
    }
}
