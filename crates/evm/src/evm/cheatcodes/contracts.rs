//! Cheatcodes that read and deploy compiled artifacts.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, Creation, supported, unsupported},
    error::CheatError,
    host, returns,
};
use crate::{
    code::Stage,
    evm::cheatcode_state::{ArtifactError, Artifacts, find_artifact},
};
use alloy_json_abi::ContractObject;
use alloy_primitives::{Address, B256, U256};
use bellwether_source::{compile::Contract, project::HostAccess};
use revm::context_interface::CreateScheme;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Compiled contracts",
    about: "A contract is named as `File.sol:Name`, as `Name`, as `File.sol`, or by the path of its artifact. A \
            contract of a dependency or script is compiled on demand; if that fails, the test is not run. Other \
            artifacts are [read as files](#reading-files).",
    cheatcodes: &[
        supported("getCode(string)", "bytes", get_code, "The creation code of a contract."),
        supported("getDeployedCode(string)", "bytes", get_deployed_code, "The deployed code of a contract."),
        supported("getSelectors(string)", "bytes4[]", get_selectors, "The selectors of a contract of the build."),
        supported("deployCode(string)", "address", deploy, "Creates a contract."),
        supported(
            "deployCode(string,bytes)",
            "address",
            deploy_with,
            "The same with encoded arguments for the constructor.",
        ),
        supported("deployCode(string,uint256)", "address", deploy_paid, "With this much ether."),
        supported("deployCode(string,bytes,uint256)", "address", deploy_with_paid, ""),
        supported("deployCode(string,bytes32)", "address", deploy_salted, "By CREATE2, with this salt."),
        supported("deployCode(string,bytes,bytes32)", "address", deploy_with_salted, ""),
        supported("deployCode(string,uint256,bytes32)", "address", deploy_paid_salted, ""),
        supported("deployCode(string,bytes,uint256,bytes32)", "address", deploy_with_paid_salted, ""),
        supported(
            "getArtifactPathByCode(bytes)",
            "string",
            |call, a| artifact_path(call, a, Stage::Creation),
            "Where forge writes the artifact with this creation code.",
        ),
        supported(
            "getArtifactPathByDeployedCode(bytes)",
            "string",
            |call, a| artifact_path(call, a, Stage::Runtime),
            "The same for deployed code.",
        ),
        supported("currentFilePath()", "string", current_file, "The source file of the test contract."),
        unsupported("getDeployment(string)", "address", BROADCASTS),
        unsupported("getDeployment(string,uint64)", "address", BROADCASTS),
        unsupported("getDeployments(string,uint64)", "address[]", BROADCASTS),
        unsupported("getBroadcast(string,uint64,uint8)", "BroadcastTxSummary", BROADCASTS),
        unsupported("getBroadcasts(string,uint64,uint8)", "BroadcastTxSummary[]", BROADCASTS),
        unsupported("getBroadcasts(string,uint64)", "BroadcastTxSummary[]", BROADCASTS),
    ],
};

const BROADCASTS: &str = "no transaction was sent";

/// The compiled artifacts.
fn artifacts<'a>(call: &'a CheatCall<'_>) -> Result<&'a dyn Artifacts, CheatError> {
    let none = || CheatError::Unsupported("no compiled contracts are known here".into());
    call.cheats.artifacts.as_deref().ok_or_else(none)
}

impl From<ArtifactError> for CheatError {
    fn from(error: ArtifactError) -> Self {
        match error {
            ArtifactError::Invalid(message) => Self::new(message),
            ArtifactError::Unavailable(why) => Self::Unsupported(why.into()),
        }
    }
}

/// The code of a contract that is compiled from source.
fn compiled_code(call: &CheatCall<'_>, name: &str, stage: Stage) -> Answer {
    let artifacts = artifacts(call)?;
    if let Some((build, user)) = artifacts.build().zip(call.machine.chain.recorder.preferred) {
        build.record_artifact_use(user, name);
    }
    let code = if stage == Stage::Creation { artifacts.creation(name) } else { artifacts.runtime(name) };
    code.map_err(|message| match artifacts.build().map(|build| find_artifact(build, name)) {
        Some(Err(error)) => error.into(),
        // A library is missing, which forge would have deployed.
        Some(Ok(_)) => CheatError::Unsupported(format!("{message}; create the contract with `new`").into()),
        None => CheatError::new(message),
    })
}

/// The code of a contract of the build, or of an artifact file.
fn code(call: &mut CheatCall<'_>, name: &str, stage: Stage) -> Answer {
    // Artifacts in forge's output directory may be stale, so the build takes precedence over them.
    let is_vendored = |host: &HostAccess| {
        !host.root.join(name).starts_with(host.root.join(&host.out))
            && host::allowed(host, name.as_ref()).is_some_and(|file| file.is_file())
    };
    let is_path = name.ends_with(".json");
    let mut unavailable = None;
    if !(is_path && host::access(call).is_ok_and(is_vendored)) {
        match compiled_code(call, name, stage) {
            Err(error) if is_path => unavailable = Some(error).filter(|it| matches!(it, CheatError::Unsupported(_))),
            compiled => return compiled,
        }
    }
    let artifact = host::read_json(call, name).map_err(|error| unavailable.unwrap_or(error))?.to_string();
    let artifact: ContractObject = serde_json::from_str(&artifact).map_err(CheatError::context(name))?;
    let code = if stage == Stage::Creation { artifact.bytecode } else { artifact.deployed_bytecode };
    code.ok_or(CheatError::new("no bytecode for contract; is it abstract or unlinked?"))
}

fn get_code(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::bytes(&code(call, &arguments.text(0)?, Stage::Creation)?))
}

fn get_selectors(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let build = call.build().ok_or(CheatError::Unsupported("no compiled contracts are known here".into()))?;
    let contract = find_artifact(build, &arguments.text(0)?)?;
    let selectors = contract
        .abi
        .functions()
        .map(|function| U256::from_be_bytes(B256::right_padding_from(&function.selector()[..]).0));
    Ok(returns::list(selectors.collect::<Vec<_>>().into_iter()))
}

fn get_deployed_code(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::bytes(&code(call, &arguments.text(0)?, Stage::Runtime)?))
}

/// The contract of the build that has this code, and its file.
pub(super) fn with_code<'a>(call: &'a CheatCall<'_>, code: &[u8], stage: Stage) -> Option<(&'a str, &'a Contract)> {
    let (build, recorder) = (call.build()?, &call.machine.chain.recorder);
    let found = recorder.programs.recognise(code, stage).into_iter().map(|id| recorder.programs.get(id));
    // Among contracts with identical code, prefer the running test, then the contracts in its file.
    let file = recorder.preferred.map(|test| build.contract(test).source);
    let id = found
        .map(|program| program.contract)
        .min_by_key(|id| (Some(*id) != recorder.preferred, Some(build.contract(*id).source) != file))?;
    Some((build.qualified_name(id).0, build.contract(id)))
}

/// The contract of the build at an address, and its file.
pub(super) fn deployed_at<'a>(call: &'a CheatCall<'_>, address: Address) -> Option<(&'a str, &'a Contract)> {
    let journal = &call.machine.journaled_state;
    let loaded = journal.state.get(&address).and_then(|account| account.info.code.as_ref());
    let code = loaded.map_or_else(|| journal.database.code(address), |code| code.original_bytes());
    with_code(call, &code, Stage::Runtime).filter(|_| !code.is_empty())
}

fn artifact_path(call: &CheatCall<'_>, arguments: Arguments<'_>, stage: Stage) -> Answer {
    let host = host::access(call)?;
    let (file, contract) =
        with_code(call, arguments.bytes(0)?, stage).ok_or(CheatError::new("no matching artifact found"))?;
    let folder = host.root.join(&host.out).join(file.rsplit('/').next().unwrap_or(file));
    Ok(returns::text(&folder.join(format!("{}.json", contract.name)).to_string_lossy()))
}

fn current_file(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let test = deployed_at(call, call.chain().test_address)
        .or_else(|| with_code(call, &call.machine.tx.data, Stage::Creation));
    Ok(returns::text(test.ok_or(CheatError::new("no running contract found"))?.0))
}

/// The argument indices of a `deployCode` overload.
#[derive(Clone, Copy, Default)]
struct Overload {
    arguments: Option<usize>,
    value: Option<usize>,
    salt: Option<usize>,
}

/// Replaces the cheatcode call by a contract creation.
fn create(call: &mut CheatCall<'_>, arguments: Arguments<'_>, form: Overload) -> Answer {
    let mut code = code(call, &arguments.text(0)?, Stage::Creation)?;
    if let Some(index) = form.arguments {
        code = [code.as_ref(), arguments.bytes(index)?].concat().into();
    }
    if std::mem::take(&mut call.cheats.intercepts_creation) {
        return Err(CheatError::Data(code));
    }
    let value = form.value.map_or(Ok(U256::ZERO), |index| arguments.word(index))?;
    let scheme = match form.salt {
        Some(index) => CreateScheme::Create2 { salt: arguments.word(index)? },
        None => CreateScheme::Create,
    };
    let mut origin = call.machine.tx.caller;
    let mut creator = call.cheats.pranks.at(call.depth).map_or(call.caller, |prank| prank.sender);
    if let Some(broadcast) = call.cheats.broadcast.filter(|broadcast| broadcast.of == creator) {
        creator = broadcast.sender;
        origin = broadcast.sender;
    }
    call.creation = Some(Creation { creator, origin, scheme, value, code });
    Ok(returns::nothing())
}

fn deploy(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    create(call, arguments, Overload::default())
}

fn deploy_with(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    create(call, arguments, Overload { arguments: Some(1), ..Overload::default() })
}

fn deploy_paid(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    create(call, arguments, Overload { value: Some(1), ..Overload::default() })
}

fn deploy_with_paid(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    create(call, arguments, Overload { arguments: Some(1), value: Some(2), salt: None })
}

fn deploy_salted(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    create(call, arguments, Overload { salt: Some(1), ..Overload::default() })
}

fn deploy_with_salted(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    create(call, arguments, Overload { arguments: Some(1), salt: Some(2), value: None })
}

fn deploy_paid_salted(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    create(call, arguments, Overload { value: Some(1), salt: Some(2), arguments: None })
}

fn deploy_with_paid_salted(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    create(call, arguments, Overload { arguments: Some(1), value: Some(2), salt: Some(3) })
}
