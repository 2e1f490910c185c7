const _: () = { fn f() -> std::process::ExitCode { run() } };
const _: () = { fn f(x: Frame) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { x } };
const _: () = { fn f(x: Frame) { use Frame as E; match &x { E::Message { body: a0, method: a1 } => {is::<Vec<u8>>(&mut &*a0); is::<Option<String>>(&mut &*a1);} E::Skipped(a0) => {is::<String>(&mut &*a0);} E::Unreadable { id: a0, is_json: a1, why: a2 } => {is::<Option<tower_lsp_server::jsonrpc::Id>>(&mut &*a0); is::<bool>(&mut &*a1); is::<String>(&mut &*a2);} } } };
const _: () = { fn f(x: Frames) -> impl Default + Send + Sync + Unpin + std::fmt::Debug + std::panic::RefUnwindSafe + std::panic::UnwindSafe { x } };
const _: () = { fn f(x: Frames) { match &x { Frames { .. } => {} } } };
const _: () = { fn f<'r>(a0: &'r Frames) -> usize { <Frames>::held(a0) } };
const _: () = { fn f<'r>(a0: &'r mut Frames) -> Option<Frame> { <Frames>::next(a0) } };
const _: () = { fn f<'r>(a0: &'r mut Frames, a1: &[u8]) -> () { <Frames>::push(a0, a1) } };
