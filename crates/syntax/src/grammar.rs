//! Checks the syntax of a text without a compiler, with solar's parser.

use solar_parse::{
    Parser,
    ast::Arena,
    interface::{Session, source_map::FileName},
};

/// Whether a text is a source unit. Some syntax from before Solidity 0.6 is rejected.
pub fn parses(text: &str) -> bool {
    let session = Session::builder().with_silent_emitter(None).single_threaded().build();
    session.enter_sequential(|| {
        let arena = Arena::new();
        let Ok(file) = session.source_map().new_source_file(FileName::Custom(String::new()), text) else {
            return false;
        };
        let unit = Parser::from_source_file(&session, &arena, &file).parse_file().map_err(|error| error.emit());
        unit.is_ok() && session.dcx.has_errors().is_ok()
    })
}
