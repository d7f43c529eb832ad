//! A pool of resources, mainly control planes, that tests borrow exclusively. They are created on demand up to a limit;
//! after that, tests wait for a free one.

use std::ops::Deref;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

/// A pool of resources that are created on demand and never destroyed.
pub struct Pool<T: 'static> {
    state: Mutex<State<T>>,
    changed: Condvar,
}

struct State<T: 'static> {
    free: Vec<&'static T>,
    /// How many more resources may be created before the pool reaches its limit.
    left: usize,
}

/// A borrowed resource, returned to the pool on drop.
pub struct Taken<T: Sync + 'static> {
    resource: &'static T,
    pool: &'static Pool<T>,
}

/// A reserved slot in the pool, held while a resource is being created. If creation panics, dropping the permit frees the
/// slot, so that other tests do not wait for it forever.
struct Permit<T: 'static>(Option<&'static Pool<T>>);

impl<T: Sync + 'static> Pool<T> {
    /// Creates an empty pool that holds at most `most` resources. Keep it small, because control planes compete for the CPU.
    pub const fn new(most: usize) -> Self {
        Self { state: Mutex::new(State { free: Vec::new(), left: most }), changed: Condvar::new() }
    }

    fn state(&self) -> MutexGuard<'_, State<T>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Borrows a free resource. If none is free, creates one with `make`, or blocks if the pool is at its limit.
    pub fn take(&'static self, make: impl FnOnce() -> T) -> Taken<T> {
        let mut state = self.state();
        loop {
            if let Some(resource) = state.free.pop() {
                return Taken { resource, pool: self };
            }
            if state.left > 0 {
                state.left -= 1;
                drop(state);
                let mut permit = Permit(Some(self));
                let resource: &'static T = Box::leak(Box::new(make()));
                permit.0 = None;
                return Taken { resource, pool: self };
            }
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }
}

impl<T> Drop for Permit<T> {
    fn drop(&mut self) {
        if let Some(pool) = self.0 {
            pool.state.lock().unwrap_or_else(PoisonError::into_inner).left += 1;
            pool.changed.notify_one();
        }
    }
}

impl<T: Sync> Taken<T> {
    /// Returns a `'static` reference to the resource. Do not use it after dropping `self`, because another test may then
    /// borrow the resource.
    pub fn as_static(&self) -> &'static T {
        self.resource
    }
}

impl<T: Sync> Deref for Taken<T> {
    type Target = T;
    fn deref(&self) -> &T {
        self.resource
    }
}

impl<T: Sync> Drop for Taken<T> {
    fn drop(&mut self) {
        self.pool.state().free.push(self.resource);
        self.pool.changed.notify_one();
    }
}
