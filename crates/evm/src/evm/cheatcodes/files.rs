//! Cheatcodes that read files and folders.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::CheatError,
    host, journal, returns,
};
use alloy_dyn_abi::DynSolValue;
use alloy_primitives::{Address, Bytes, U64, U256};
use revm::{bytecode::Bytecode, context_interface::journaled_state::account::JournaledAccountTr};
use std::{collections::BTreeMap, path::Path, sync::Arc, time::UNIX_EPOCH};

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Reading files",
    about: "These need a trusted workspace (`--trust`) and read access in `fs_permissions`. Links cannot lead out of a \
            permitted folder. A file may have up to 16 MiB. In the editor, a change to it runs the tests again.",
    cheatcodes: &[
        supported(
            "readFile(string)",
            "string",
            |call, a| Ok(returns::text(&host::read_text(call, &a.text(0)?)?)),
            "The text of a file.",
        ),
        supported(
            "readFileBinary(string)",
            "bytes",
            |call, a| Ok(returns::bytes(&host::read(call, &a.text(0)?)?)),
            "The bytes of a file.",
        ),
        supported("readLine(string)", "string", read_line, "The next line of a file; empty at its end."),
        supported("closeFile(string)", "", close, "Makes `readLine` start again."),
        supported("readLink(string)", "string", read_link, "The target of a symbolic link."),
        supported("readDir(string)", "DirEntry[]", |call, a| read_dir(call, a, 1, false), "The entries of a folder."),
        supported("readDir(string,uint64)", "DirEntry[]", |call, a| read_dir(call, a, a.u64(1)?, false), ""),
        supported(
            "readDir(string,uint64,bool)",
            "DirEntry[]",
            |call, a| read_dir(call, a, a.u64(1)?, a.boolean(2)?),
            "Further arguments give the depth and whether to follow links.",
        ),
        supported("exists(string)", "bool", |call, a| is(call, a, Path::exists), "Whether a path exists."),
        supported("isFile(string)", "bool", |call, a| is(call, a, Path::is_file), "Whether it is a file."),
        supported("isDir(string)", "bool", |call, a| is(call, a, Path::is_dir), "Whether it is a folder."),
        supported("fsMetadata(string)", "FsMetadata", metadata, "Its kind, size and times."),
        supported("projectRoot()", "string", root, "The project's root folder."),
        supported("loadAllocs(string)", "", load_allocs, "Loads accounts from a genesis file or its `alloc` object."),
    ],
};

fn root(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::text(&host::access(call)?.root.to_string_lossy()))
}

fn is(call: &mut CheatCall<'_>, arguments: Arguments<'_>, test: fn(&Path) -> bool) -> Answer {
    Ok(returns::boolean(test(&host::readable(call, &arguments.text(0)?)?)))
}

fn read_line(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let path = arguments.text(0)?;
    let file = host::readable(call, &path)?;
    let mut rest = match call.cheats.state().unread.get(&file) {
        Some(rest) => rest.clone(),
        None => host::read_text(call, &path)?.into_bytes().into(),
    };
    let end = memchr::memchr(b'\n', &rest).map_or(rest.len(), |at| at + 1);
    let line = rest.split_to(end);
    Arc::make_mut(&mut call.cheats.state_mut().unread).insert(file, rest);
    Ok(returns::text(String::from_utf8_lossy(&line).lines().next().unwrap_or_default()))
}

fn close(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let file = host::readable(call, &arguments.text(0)?)?;
    Arc::make_mut(&mut call.cheats.state_mut().unread).remove(&file);
    Ok(returns::nothing())
}

fn read_link(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let path = arguments.text(0)?;
    host::readable(call, &path)?;
    let target = host::access(call)?.root.join(&*path).read_link().map_err(CheatError::context(&path))?;
    Ok(returns::text(&target.to_string_lossy()))
}

fn read_dir(call: &mut CheatCall<'_>, arguments: Arguments<'_>, depth: u64, follows: bool) -> Answer {
    let folder = host::readable(call, &arguments.text(0)?)?;
    let host = host::access(call)?;
    let walk = walkdir::WalkDir::new(&folder).min_depth(1).max_depth(depth as usize).follow_links(follows);
    let walk = walk
        .sort_by_file_name()
        .into_iter()
        .filter_entry(|entry| !entry.file_type().is_dir() || host::allowed(host, entry.path()).is_some());
    let entries = walk.take((call.gas / host::FILE_GAS) as usize + 1).map(|entry| {
        let (error, path, depth, is_dir, is_link) = match &entry {
            Ok(it) => (String::new(), it.path(), it.depth(), it.file_type().is_dir(), it.path_is_symlink()),
            Err(error) => (error.to_string(), error.path().unwrap_or(&folder), error.depth(), false, false),
        };
        let path = path.display().to_string();
        DynSolValue::Tuple(vec![error.into(), path.into(), U256::from(depth).into(), is_dir.into(), is_link.into()])
    });
    let entries: Vec<_> = entries.collect();
    call.charge(host::FILE_GAS * entries.len() as u64)?;
    Ok(DynSolValue::Array(entries).abi_encode().into())
}

fn metadata(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let path = arguments.text(0)?;
    let file = host::readable(call, &path)?.metadata().map_err(CheatError::context(&path))?;
    let kind = [file.is_dir().into(), file.is_symlink().into(), file.len(), file.permissions().readonly().into()];
    let times = [file.modified(), file.accessed(), file.created()]
        .map(|time| time.ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok()).map_or(0, |age| age.as_secs()));
    Ok(returns::words(&kind.into_iter().chain(times).map(U256::from).collect::<Vec<_>>()))
}

/// An account in a genesis file. Omitted code and storage are left unchanged.
#[derive(Default, serde::Deserialize)]
#[serde(default)]
struct Alloc {
    balance: U256,
    nonce: Option<U64>,
    code: Option<Bytes>,
    storage: Option<BTreeMap<U256, U256>>,
}

fn load_allocs(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let path = arguments.text(0)?;
    if host::allowed(host::access(call)?, Path::new(&*path)).is_none() {
        // forge does not check this path, so the test is not at fault.
        return Err(CheatError::Unsupported(format!("add read access to {path} to fs_permissions").into()));
    }
    let genesis = host::read_json(call, &path)?;
    let allocs: BTreeMap<Address, Alloc> = serde::Deserialize::deserialize(genesis.get("alloc").unwrap_or(&genesis))
        .map_err(CheatError::context(&path))?;
    for (address, alloc) in allocs {
        let mut account = journal::account(call.machine, address);
        account.set_balance(alloc.balance);
        account.set_nonce(alloc.nonce.unwrap_or_default().to());
        if let Some(code) = alloc.code {
            account.set_code_and_hash_slow(Bytecode::new_raw_checked(code).map_err(CheatError::context(&path))?);
        }
        if let Some(storage) = alloc.storage {
            let cleared = journal::slots(call.machine, address).into_iter().map(|slot| (slot, U256::ZERO));
            cleared.chain(storage).for_each(|(slot, word)| journal::store(call.machine, address, slot, word));
        }
    }
    Ok(returns::nothing())
}
