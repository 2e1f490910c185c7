//! Gives each shared value of the engine one released twin, so that `Arc::ptr_eq` still identifies it.

use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

/// The living twins, by the address of the engine's value. A twin keeps that value alive, so the address is not reused.
pub(crate) struct Twins<T>(Mutex<BTreeMap<usize, Weak<T>>>);

impl<T> Twins<T> {
    pub(crate) const fn new() -> Self {
        Self(Mutex::new(BTreeMap::new()))
    }

    pub(crate) fn get<E>(&self, engine: &E) -> Option<Arc<T>> {
        self.0.lock().get(&std::ptr::from_ref(engine).addr())?.upgrade()
    }

    pub(crate) fn insert<E>(&self, engine: &E, twin: &Arc<T>) {
        let mut twins = self.0.lock();
        twins.retain(|_, twin| twin.strong_count() > 0);
        twins.insert(std::ptr::from_ref(engine).addr(), Arc::downgrade(twin));
    }

    pub(crate) fn get_or_wrap<E>(&self, engine: Arc<E>, wrap: impl FnOnce(Arc<E>) -> T) -> Arc<T> {
        self.get(&*engine).unwrap_or_else(|| {
            let twin = Arc::new(wrap(engine.clone()));
            self.insert(&*engine, &twin);
            twin
        })
    }
}

/// Adds the conversions of an `Arc` to a struct that `wraps` the engine's.
macro_rules! shared {
    ($name:ident, $engine:ty) => {
        static TWINS: crate::convert::Twins<$name> = crate::convert::Twins::new();

        impl crate::convert::IntoReleased for Arc<$engine> {
            type Released = Arc<$name>;

            fn into_released(self) -> Arc<$name> {
                TWINS.get_or_wrap(self, $name::wrap)
            }
        }

        impl crate::convert::ToEngine for Arc<$name> {
            type Engine = Arc<$engine>;

            fn to_engine(&self) -> Arc<$engine> {
                // An `Arc` with a weak reference cannot be changed in place.
                let is_unchanged = TWINS.get(&*self.engine).is_some_and(|twin| Arc::ptr_eq(&twin, self));
                if is_unchanged { self.engine.clone() } else { Arc::new($name::to_engine(self)) }
            }
        }
    };
}

pub(crate) use shared;
