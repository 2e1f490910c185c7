//! Released members of the types that `bellwether` shares with this crate, which only this crate can define.

#[allow(non_upper_case_globals, reason = "these were variants")]
impl crate::world::ActorRole {
    #[deprecated(note = "use `Deployer`")]
    pub const Owner: Self = Self::Deployer;
    #[deprecated(note = "use `User`")]
    pub const Sender: Self = Self::User;
}
