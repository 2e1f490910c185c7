//! Conversions between the released types and the engine's. A type that holds or takes a call has a released twin in this
//! crate, so that the engine's can change. All other types are re-exported.

mod mirror;
mod twins;

pub(crate) use mirror::mirror;
pub(crate) use twins::{Twins, shared};

use bellwether_evm::{compat, evm};

/// A type of the engine that has a released twin.
pub(crate) trait IntoReleased {
    type Released;

    fn into_released(self) -> Self::Released;
}

/// A released type that has a twin in the engine.
pub(crate) trait ToEngine {
    type Engine;

    fn to_engine(&self) -> Self::Engine;
}

/// Lets the engine change a released value.
pub(crate) fn edit<T, R>(value: &mut T, change: impl FnOnce(&mut T::Engine) -> R) -> R
where
    T: ToEngine<Engine: IntoReleased<Released = T>>,
{
    let mut engine = value.to_engine();
    let result = change(&mut engine);
    *value = engine.into_released();
    result
}

impl IntoReleased for evm::Call {
    type Released = compat::Call;

    fn into_released(self) -> Self::Released {
        compat::released_call(self)
    }
}

impl ToEngine for compat::Call {
    type Engine = evm::Call;

    fn to_engine(&self) -> Self::Engine {
        compat::engine_call(self.clone())
    }
}

impl<T: IntoReleased> IntoReleased for Option<T> {
    type Released = Option<T::Released>;

    fn into_released(self) -> Self::Released {
        self.map(T::into_released)
    }
}

impl<T: ToEngine> ToEngine for Option<T> {
    type Engine = Option<T::Engine>;

    fn to_engine(&self) -> Self::Engine {
        self.as_ref().map(T::to_engine)
    }
}

impl<T: IntoReleased> IntoReleased for Box<T> {
    type Released = Box<T::Released>;

    fn into_released(self) -> Self::Released {
        Box::new(T::into_released(*self))
    }
}

impl<T: ToEngine> ToEngine for Box<T> {
    type Engine = Box<T::Engine>;

    fn to_engine(&self) -> Self::Engine {
        Box::new(T::to_engine(self))
    }
}

impl<T: IntoReleased> IntoReleased for Vec<T> {
    type Released = Vec<T::Released>;

    fn into_released(self) -> Self::Released {
        self.into_iter().map(T::into_released).collect()
    }
}

impl<T: ToEngine> ToEngine for Vec<T> {
    type Engine = Vec<T::Engine>;

    fn to_engine(&self) -> Self::Engine {
        self.as_slice().to_engine()
    }
}

impl<T: ToEngine> ToEngine for [T] {
    type Engine = Vec<T::Engine>;

    fn to_engine(&self) -> Self::Engine {
        self.iter().map(T::to_engine).collect()
    }
}

impl<T: IntoReleased, E> IntoReleased for Result<T, E> {
    type Released = Result<T::Released, E>;

    fn into_released(self) -> Self::Released {
        self.map(T::into_released)
    }
}
