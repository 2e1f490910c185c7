/// An expression of any type.
fn any<T>() -> T {
    unreachable!("the generated code is compiled and never called")
}

/// Accepts exactly a `T`: nothing is coerced behind `&mut &`.
fn is<T: ?Sized>(_: &mut &T) {}
