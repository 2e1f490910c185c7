//! The regression test of an upgrade, with OpenZeppelin's proxies and under forge.

#![cfg(unix)]

use crate::{
    base::Repository,
    client::project::newest_compiler,
    proxies::{contract, upgrade},
    support::{executable, forge::forge_test, npm},
};
use std::fs;

const BANK: &str = "mapping(address => uint) public held;
    function deposit() external payable { held[msg.sender] += msg.value; /*in*/ }
    function withdraw(uint amount) external { held[msg.sender] -= amount; /*out*/ payable(msg.sender).transfer(amount); }";
const TEST: &str = "test/BankUpgrade.bellwether.t.sol";
const OLD: &str = "test/BankUpgrade.bellwether.old.sol";

/// An upgrade after which earlier depositors cannot withdraw.
fn faulty_upgrade() -> Repository {
    let new = BANK.replace("/*in*/", "total += msg.value;").replace("/*out*/", "total -= amount;") + " uint total;";
    upgrade(&contract("Bank", "", BANK), &contract("Bank", "", &new))
}

fn write_test(repository: &Repository) -> String {
    let report = repository.run_for("fuzz", 12_000);
    let id = report["findings"][0]["id"].as_str().unwrap();
    let output = executable().args(["test", id]).current_dir(repository.0.root()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    read(repository, TEST)
}

fn read(repository: &Repository, name: &str) -> String {
    fs::read_to_string(repository.0.path(name)).unwrap()
}

#[track_caller]
fn assert_red_until_fixed(repository: &Repository) {
    let run = || forge_test(&repository.0.root(), &[newest_compiler().0.split('+').next().unwrap()], &[]);
    let red = run();
    assert!(red.failed.len() == 1 && red.failed[0].1.contains("underflow"), "{}", red.output);
    repository.edit("src/A.sol", "total -= amount;", "");
    let green = run();
    assert_eq!((green.passed.len(), green.failed.len()), (1, 0), "{}", green.output);
}

#[test]
fn the_old_version_is_source_in_a_file_of_its_own_which_is_never_overwritten() {
    let repository = faulty_upgrade();
    let test = write_test(&repository);
    for part in
        ["new BankOld()", "        _upgrade();", "function _upgrade() internal", "gets a migration", ".balance == "]
    {
        assert!(test.contains(part), "{part}\n{test}");
    }
    assert!(
        !test.contains("hex\"") && read(&repository, OLD).contains("contract BankOld is InitializableOld"),
        "{test}"
    );

    let edited = read(&repository, OLD) + "// Reviewed.\n";
    fs::write(repository.0.path(OLD), &edited).unwrap();
    fs::remove_file(repository.0.path(TEST)).unwrap();
    assert_eq!((write_test(&repository), read(&repository, OLD)), (test, edited));
    assert_red_until_fixed(&repository);
}

#[test]
fn the_test_keeps_the_time_that_only_the_expected_result_needs() {
    let members = |name: &str| {
        format!(
            "uint first; uint second; function visit() external {{ {name} = block.timestamp; }}
            function lastVisit() external view returns (uint) {{ return {name}; }}"
        )
    };
    let repository = upgrade(&contract("Bank", "", &members("first")), &contract("Bank", "", &members("second")));
    let test = write_test(&repository);
    let run = || forge_test(&repository.0.root(), &[newest_compiler().0.split('+').next().unwrap()], &[]);
    assert_eq!(run().failed.len(), 1, "{test}");
    repository.edit("src/A.sol", "return second;", "return second == 0 ? first : second;");
    let green = run();
    assert_eq!((green.passed.len(), green.failed.len()), (1, 0), "{test}\n{}", green.output);
}

#[test]
fn an_old_version_that_inherits_documentation_is_source_too() {
    let documented = |members: &str| {
        let base = "abstract contract Named { function name() external pure virtual returns (uint); }\n";
        let name = "\n/// @inheritdoc Named\nfunction name() external pure override returns (uint) { return 1; }";
        base.to_owned() + &contract("Bank", "", &format!("{members}{name}")).replace(" is ", " is Named, ")
    };
    let new = BANK.replace("/*in*/", "total += msg.value;").replace("/*out*/", "total -= amount;") + " uint total;";
    let repository = upgrade(&documented(BANK), &documented(&new));
    write_test(&repository);
    assert!(read(&repository, OLD).contains("@inheritdoc NamedOld"), "{}", read(&repository, OLD));
}

#[test]
fn an_old_version_for_another_compiler_is_bytecode() {
    let repository = faulty_upgrade();
    let new = read(&repository, "src/A.sol");
    repository.git("checkout --quiet -- src");
    repository.edit("src/A.sol", "^0.8.20", "0.8.20");
    repository.commit("");
    repository.0.write("src/A.sol", &new.replace("^0.8.20", "^0.8.30"));
    assert!(write_test(&repository).contains("BankOld.creationCode()"));
    assert!(read(&repository, OLD).contains("needs another compiler"));
    assert_red_until_fixed(&repository);
}

#[test]
#[ignore = "installs two versions of OpenZeppelin's contracts"]
fn the_upgrade_uses_the_projects_kind_of_proxy() {
    for (version, script, upgrade) in [
        ("4.9.6", "", "ITransparentUpgradeableProxy(address(bank)).upgradeTo("),
        ("5.0.2", "", "admin.upgradeAndCall("),
        ("4.9.6", "upgrades.deployBeacon(Bank);", "beacon.upgradeTo("),
        ("5.0.2", "upgrades.deployBeacon(Bank);", "beacon.upgradeTo("),
    ] {
        let repository = faulty_upgrade();
        let package = npm::package(&format!("@openzeppelin/contracts@{version}"));
        fs::create_dir_all(repository.0.path("lib")).unwrap();
        crate::client::project::copy(&package, &repository.0.path("lib/oz"));
        repository.0.write("remappings.txt", "@openzeppelin/contracts/=lib/oz/");
        repository.0.write("scripts/deploy.js", script);
        let test = write_test(&repository);
        assert!(test.contains(upgrade) && test.contains("abi.encodeCall(BankOld.initialize, ())"), "{test}");
        assert_red_until_fixed(&repository);
    }
}
