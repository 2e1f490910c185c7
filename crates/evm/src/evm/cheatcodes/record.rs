//! Cheatcodes that record storage accesses and logs.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, ignored, supported, unsupported},
    journal, returns,
};
use alloy_dyn_abi::DynSolValue;
use alloy_primitives::Log;
use serde_json::{Value, json};
use std::sync::Arc;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Recordings",
    about: "",
    cheatcodes: &[
        supported("record()", "", record, "Records reads and writes of storage from now on."),
        supported("stopRecord()", "", stop_record, "Stops recording."),
        supported(
            "accesses(address)",
            "bytes32[],bytes32[]",
            accesses,
            "The slots of an account that were read and written.",
        ),
        supported("recordLogs()", "", record_logs, "Records logs from now on."),
        supported(
            "getRecordedLogs()",
            "Log[]",
            recorded_logs,
            "The logs since `recordLogs`, or since this was last called.",
        ),
        supported("getRecordedLogsJson()", "string", recorded_logs_json, "The same as JSON."),
        unsupported("startDebugTraceRecording()", "", "single instructions are not recorded"),
        unsupported("stopAndReturnDebugTraceRecording()", "DebugStep[]", "single instructions are not recorded"),
        ignored("pauseTracing()", "", journal::nothing, "Tests cannot read traces."),
        ignored("resumeTracing()", "", journal::nothing, ""),
        ignored(
            "breakpoint(string)",
            "",
            journal::nothing,
            "The debugger stops only at the breakpoints of the editor.",
        ),
        ignored("breakpoint(string,bool)", "", journal::nothing, ""),
    ],
};

fn record(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Arc::make_mut(&mut call.cheats.state_mut().accesses).start();
    call.cheats.records_storage = true;
    Ok(returns::nothing())
}

fn stop_record(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    if call.cheats.records_storage {
        Arc::make_mut(&mut call.cheats.state_mut().accesses).is_on = false;
        call.cheats.records_storage = false;
    }
    Ok(returns::nothing())
}

fn accesses(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let slots = call.cheats.state().accesses.of(arguments.address(0)?);
    let list = |slots: &[alloy_primitives::U256]| {
        DynSolValue::Array(slots.iter().map(|slot| DynSolValue::FixedBytes((*slot).into(), 32)).collect())
    };
    Ok(DynSolValue::Tuple(slots.map(list).into()).abi_encode_params().into())
}

fn record_logs(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Arc::make_mut(&mut call.cheats.state_mut().logs).start();
    Ok(returns::nothing())
}

fn take_logs(call: &mut CheatCall<'_>) -> Vec<Log> {
    let recorded = Arc::make_mut(&mut call.cheats.state_mut().logs);
    let logs = recorded.take();
    // As in Foundry, reading the logs also turns recording on.
    recorded.is_on = true;
    logs
}

fn recorded_logs_json(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let value =
        |log: &Log| json!({ "topics": log.topics(), "data": log.data.data, "emitter": log.address.to_string() });
    Ok(returns::text(&take_logs(call).iter().map(value).collect::<Value>().to_string()))
}

fn recorded_logs(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let value = |log: Log| {
        let topics = log.topics().iter().map(|topic| DynSolValue::FixedBytes(*topic, 32)).collect();
        DynSolValue::Tuple(vec![
            DynSolValue::Array(topics),
            DynSolValue::Bytes(log.data.data.to_vec()),
            DynSolValue::Address(log.address),
        ])
    };
    Ok(DynSolValue::Array(take_logs(call).into_iter().map(value).collect()).abi_encode().into())
}
