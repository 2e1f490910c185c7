//! [`Replays`] keep each recording, and the effects of its steps, from build to build.

use super::{effect::Effects, history::History};
use crate::{recording::Recording, world::environment::WorldError};
use bellwether_evm::code::Programs;
use bellwether_source::compile::Build;
use parking_lot::{Mutex, MutexGuard};
use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::SystemTime,
};

/// The recordings of a project.
#[derive(Debug, Default)]
pub struct Replays(Mutex<Vec<Known>>);

#[derive(Debug)]
struct Known {
    path: PathBuf,
    stamp: (SystemTime, u64),
    recording: Arc<Recording>,
    effects: Arc<Effects>,
}

impl Replays {
    /// Reads a recording, unless its file is unchanged.
    ///
    /// # Errors
    ///
    /// Why the file cannot be used.
    pub fn read(&self, path: &Path) -> Result<Arc<Recording>, String> {
        let stamp = |path: &Path| path.metadata().and_then(|it| Ok((it.modified()?, it.len()))).ok();
        let mut all = self.lock();
        all.retain(|it| stamp(&it.path) == Some(it.stamp));
        if let Some(known) = all.iter().find(|it| it.path == path) {
            return Ok(known.recording.clone());
        }
        let (stamp, recording) = (stamp(path), Arc::new(Recording::read(path).map_err(|error| error.to_string())?));
        let known = |stamp| Known { path: path.into(), stamp, recording: recording.clone(), effects: Arc::default() };
        all.extend(stamp.map(known));
        Ok(recording)
    }

    /// Like [`History::new`], but each branch of the recording runs only from its first step with changed code.
    ///
    /// # Errors
    ///
    /// If a linked library cannot be deployed.
    pub fn replay(
        &self,
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        file: &str,
        recording: &Arc<Recording>,
    ) -> Result<History, WorldError> {
        let is_it = |it: &Known| Arc::ptr_eq(&it.recording, recording);
        let earlier = self.lock().iter().find(|it| is_it(it)).map(|it| it.effects.clone()).unwrap_or_default();
        let (history, effects) = History::after(&earlier, build, programs, file, recording)?;
        if let Some(known) = self.lock().iter_mut().find(|it| is_it(it)) {
            known.effects = Arc::new(effects);
        }
        Ok(history)
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Known>> {
        self.0.lock()
    }
}
