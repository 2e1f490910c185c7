//! Checks that the project's RPC endpoints respond. They are contacted only with `--trust`.

use super::check::Check;
use bellwether_source::{compile::cache_folder, project::Project};

pub(super) fn checks(project: &Project, trusted: bool, checks: &mut Vec<Check>) {
    let forks = project.check_forks(trusted, &cache_folder(project));
    if !trusted && !forks.is_empty() {
        return checks.push(Check::note(
            "fork",
            "the project's nodes were not contacted",
            "give --trust to check them",
        ));
    }
    checks.extend(forks.into_iter().map(|(place, opened)| match opened {
        Ok(usage) if usage.failure.is_none() => Check::ok("fork", format!("{place}: {usage}")),
        Ok(usage) => Check::warning("fork", format!("{place}: {usage}"), "until then only cached state is available"),
        Err(why) => {
            let (cause, remedy) = why.split_once("; ").unwrap_or((&why, ""));
            Check::warning("fork", format!("{place}: {cause}"), remedy)
        }
    }));
}
