//! Identifies the roots of one topology.

use std::ops::{Index, IndexMut};

/// The position of a root in each [`ByRoot`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct RootId(usize);

impl RootId {
    pub(crate) const FIRST: Self = Self(0);
}

/// Something that belongs to a root.
pub(crate) trait InRoot {
    fn root(&self) -> RootId;

    /// Those of `items` that belong to `root`. They must be sorted by their roots.
    fn of_root(items: &[Self], root: RootId) -> &[Self]
    where
        Self: Sized,
    {
        let start = items.partition_point(|it| it.root() < root);
        items.get(start..items.partition_point(|it| it.root() <= root)).unwrap_or_default()
    }
}

impl InRoot for RootId {
    fn root(&self) -> RootId {
        *self
    }
}

/// One value for each root.
#[derive(Debug)]
pub(crate) struct ByRoot<T>(Vec<T>);

impl<T> ByRoot<T> {
    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = (RootId, &T)> + Clone {
        self.0.iter().enumerate().map(|(position, value)| (RootId(position), value))
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = RootId> + use<T> {
        (0..self.0.len()).map(RootId)
    }

    pub(crate) fn values(&self) -> std::slice::Iter<'_, T> {
        self.0.iter()
    }

    pub(crate) fn values_mut(&mut self) -> std::slice::IterMut<'_, T> {
        self.0.iter_mut()
    }

    pub(crate) fn map<'a, U>(&'a self, change: impl FnMut(&'a T) -> U) -> ByRoot<U> {
        self.0.iter().map(change).collect()
    }
}

impl<T> Default for ByRoot<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> Extend<T> for ByRoot<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, values: I) {
        self.0.extend(values);
    }
}

impl<T> FromIterator<T> for ByRoot<T> {
    fn from_iter<I: IntoIterator<Item = T>>(values: I) -> Self {
        Self(values.into_iter().collect())
    }
}

#[expect(clippy::indexing_slicing, reason = "an id comes from a table of the same roots")]
impl<T> Index<RootId> for ByRoot<T> {
    type Output = T;

    fn index(&self, root: RootId) -> &T {
        &self.0[root.0]
    }
}

#[expect(clippy::indexing_slicing, reason = "an id comes from a table of the same roots")]
impl<T> IndexMut<RootId> for ByRoot<T> {
    fn index_mut(&mut self, root: RootId) -> &mut T {
        &mut self.0[root.0]
    }
}
