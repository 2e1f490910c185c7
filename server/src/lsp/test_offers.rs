//! The offers that follow a written regression test: to run it now, and to finish it when a save fixes its finding.

use super::{
    client::outbox::{Outbox, Outgoing},
    requests::written_test::{self, FinishedTest},
    view::{View, Views},
};
use crate::written_tests::WrittenTest;
use bellwether_fork::panics::contain;
use bellwether_testgen::Behaviour;
use std::sync::Arc;
use tokio::sync::oneshot;
use tower_lsp_server::ls_types::MessageType;

pub(super) async fn run(test: WrittenTest, note: Option<&str>, views: Views, outbox: Outbox) -> Option<()> {
    let note = note.map(|note| format!(" {note}.")).unwrap_or_default();
    let words = format!("Bellwether has written {}, which fails until the bug is fixed.{note}", test.name);
    if outbox.offer(words, "Run it").await {
        outbox.send(on_thread(views.when(|_| true).await?, move |view| written_test::run(view, &test)).await?);
    }
    Some(())
}

pub(super) async fn finish(test: WrittenTest, views: Views, outbox: Outbox) -> Option<()> {
    let (fixed, own) = (views.clone().when(|view| written_test::is_due(view, &test)).await?, test.clone());
    let outcome = match on_thread(fixed, move |view| written_test::finished(view, &own)).await? {
        Ok(None) => Ok(Outgoing::Log(MessageType::INFO, format!("{} passes with the fix", test.name))),
        Ok(Some(FinishedTest { change, behaviour })) => {
            let words = format!("The finding of {} is fixed, and its call now {behaviour}.", test.name);
            let action = match behaviour {
                Behaviour::Reverts(_) => "Expect that error",
                Behaviour::Leaves(_) => "Assert those values",
            };
            if !outbox.offer(words, action).await {
                return None;
            }
            written_test::apply(&*views.when(|_| true).await?, change)
        }
        Err(why) => Err(why),
    };
    outbox.send(outcome.unwrap_or_else(|why| {
        Outgoing::Show(MessageType::WARNING, format!("{} cannot be finished: {why}.", test.name))
    }));
    Some(())
}

/// Runs work that compiles. The runtime would wait for one of its own blocking threads before it exits.
async fn on_thread<T: Send + 'static>(view: Arc<View>, work: impl FnOnce(&View) -> T + Send + 'static) -> Option<T> {
    let (done, result) = oneshot::channel();
    std::thread::spawn(move || contain(|| work(&view)).map(|value| done.send(value).is_ok()).is_ok());
    result.await.ok()
}
