//! Declares a released struct together with its conversions.

/// Declares the released twin of one of the engine's structs. A field marked `=> twin` has a twin itself.
///
/// A struct that `copies` has exactly the engine's fields. One that `wraps` also keeps the engine's value, for the fields
/// that were never released. Either way, the engine sees the changes that a user makes to a field.
macro_rules! mirror {
    ($(#[$attribute:meta])* pub struct $name:ident copies $module:ident::$engine:ident {
        $($(#[$doc:meta])* pub $field:ident: $type:ty $(=> $twin:ident)?,)*
    }) => {
        $(#[$attribute])*
        pub struct $name {
            $($(#[$doc])* pub $field: $type,)*
        }

        impl crate::convert::IntoReleased for $module::$engine {
            type Released = $name;

            fn into_released(self) -> $name {
                $name { $($field: mirror!(@released self.$field $(, $twin)?),)* }
            }
        }

        impl crate::convert::ToEngine for $name {
            type Engine = $module::$engine;

            fn to_engine(&self) -> Self::Engine {
                $module::$engine { $($field: mirror!(@engine self.$field $(, $twin)?),)* }
            }
        }
    };
    ($(#[$attribute:meta])* pub struct $name:ident wraps $engine:ty {
        $($(#[$doc:meta])* pub $field:ident: $type:ty $(=> $twin:ident)?,)*
    }) => {
        $(#[$attribute])*
        pub struct $name {
            $($(#[$doc])* pub $field: $type,)*
            engine: std::sync::Arc<$engine>,
        }

        impl $name {
            fn wrap(engine: std::sync::Arc<$engine>) -> Self {
                Self { $($field: mirror!(@released engine.$field.clone() $(, $twin)?),)* engine }
            }
        }

        impl crate::convert::IntoReleased for $engine {
            type Released = $name;

            fn into_released(self) -> $name {
                $name::wrap(self.into())
            }
        }

        impl crate::convert::ToEngine for $name {
            type Engine = $engine;

            fn to_engine(&self) -> $engine {
                let mut engine = <$engine>::clone(&self.engine);
                $(engine.$field = mirror!(@engine self.$field $(, $twin)?);)*
                engine
            }
        }
    };
    (@released $value:expr) => { $value };
    (@released $value:expr, twin) => { crate::convert::IntoReleased::into_released($value) };
    (@engine $value:expr) => { $value.clone() };
    (@engine $value:expr, twin) => { $value.to_engine() };
}

pub(crate) use mirror;
