//! Quantifiers, `old()` under them, and whole numbers.

use super::check;

#[test]
fn old_sees_the_keys_that_a_call_adds_or_deletes() {
    check(
        "/// #if_succeeds forall (address a in credit) credit[a] > old(credit[a]) ==> a == msg.sender; => broken
        /// #if_succeeds forall (address a in credit) a != msg.sender ==> credit[a] >= old(credit[a]); => broken
        /// #if_succeeds forall (address a in credit) let b := a in credit[a] <= old(this.credit(b)) + 255; => holds
        /// #if_succeeds {} forall (address a in old(credit)) old(credit[a]) > 0; => holds
        /// #if_succeeds forall (address a in credit) old(1 / credit[a]) <= 1; => partly checked
        contract A {
            mapping(address => uint256) public credit;
            uint256[] list;
            /// #if_succeeds old(credit[$result]) + n == credit[to]; => holds
            function give(address to, uint8 n) external returns (address) { require(n > 0); credit[to] += n; return to; }
            function wipe(address who) external { delete credit[who]; }
            /// #if_succeeds forall (uint256 i in old(list)) old(list[i]) == list[i]; => holds
            function add(uint8 x) external { require(list.length < 3); list.push(x); }
            /// #if_succeeds forall (uint256 i in xs) xs[i] == old(xs[i]) / 2; => holds
            function halve(uint8[2] memory xs) public { xs[0] /= 2; xs[1] /= 2; }
            /// #if_succeeds old($result.balance) == $result.balance + msg.value; => holds
            function burn() external payable returns (address) { payable(0).transfer(msg.value); return address(this); }
        }",
    );
}

/// The last rule is not broken. It gets no ✓, since the `delete` always follows a write of zero.
#[test]
fn a_key_stays_until_it_is_deleted() {
    check(
        "/// #invariant forall (address a in pledged) pledged[a] >= debt[a]; => broken
        /// #invariant forall (address a in limit) limit[a] >= late[a]; => broken
        /// #invariant forall (address a in debt) debt[a] > 0; => partly checked
        contract A {
            mapping(address => uint256) pledged; mapping(address => uint256) debt;
            mapping(address => uint256) limit; mapping(address => uint256) late;
            bool isListed;
            function open() external { pledged[msg.sender] = 2; debt[msg.sender] = 1; }
            function leave() external { pledged[msg.sender] = 0; }
            function close() external { debt[msg.sender] = 0; delete debt[msg.sender]; delete pledged[msg.sender]; }
            function list() external { require(!isListed); isListed = true; limit[msg.sender] = 0; }
            function fine() external { require(isListed); late[msg.sender] = 1; }
        }",
    );
}

#[test]
fn exists_and_sums_of_expressions_range_like_forall() {
    check(
        "/// #invariant sum(address a in weight, weight[a] * 3) == tripled; => holds
        /// #invariant sum(address a in weight, weight[a] > 0 ? 1 : 0) == roll.length; => broken
        /// #invariant forall (address a in weight) exists (uint256 i in roll) roll[i] == a; => holds
        contract A {
            mapping(address => uint8) weight; address[] roll; uint256 tripled;
            /// #if_succeeds exists (address a in weight) weight[a] > old(weight[a]); => broken
            /// #if_succeeds sum(address a in weight, old(weight[a]) - weight[a]) == -n; => holds
            function join(uint8 n) external {
                require(roll.length < 3); roll.push(msg.sender); weight[msg.sender] += n; tripled += 3 * uint256(n);
            }
        }",
    );
}

#[test]
fn arithmetic_does_not_stop_at_the_bounds_of_a_type() {
    let findings = check(
        "/// #define less(uint256 a, uint256 b) uint256 = a - b;
        /// #const uint256 ONE := uint256(type(uint8).max - 254);
        /// #invariant sum(minted) == total; => broken
        /// #invariant unchecked_sum(minted) == total; => holds
        contract A {
            uint256 held; uint256 total; mapping(address => uint256) minted;
            /// #if_succeeds held == old(held) - n; => broken
            /// #if_succeeds let rest := old(held - n) in held <= rest; => broken
            /// #if_succeeds held == less(old(held), n); => broken
            function spend(uint64 n) external {
                /// #let rest := held - n;
                /// #if_succeeds held == rest; => broken
                held = n > held ? 0 : held - n;
            }
            /// #if_succeeds total == uint256(old(total) + n); => holds
            function mint(uint256 n) external { unchecked { total += n; minted[msg.sender] += n; } }
            /// #if_succeeds (a - b) * (a + b) == a ** 2 - b * b && a - ONE < a && a + 0 < 2**256; => holds
            /// #if_succeeds b != 0 ==> a / b * b + a % b == a && (a * 4 >> 2) == a; => holds
            function laws(uint256 a, int256 b) external {}
        }",
    );
    assert!(findings.iter().any(|it| it.contains("`old(held) - n` is -1")), "{findings:#?}");
}

#[test]
fn free_functions_and_assignments_to_push_are_checked() {
    check(
        "/// #if_succeeds $result <= whole; => broken
        /// #if_succeeds 2 * $result > whole; => holds
        function half(uint256 whole) pure returns (uint256) { return whole / 2 + 1; }
        contract A {
            /// #if_updated marks.length <= 2; => broken
            /// #if_updated marks[marks.length - 1] > 0; => holds
            uint256[] marks;
            function mark(uint64 whole) external { marks.push() = half(whole); }
        } // The file ends in a comment.",
    );
}

#[test]
fn long_arithmetic_fits_the_stack_and_calldata_can_be_passed_on() {
    check(
        "contract A {
            /// #if_succeeds let x, y := $result in a + b + c + d + e + x + y + a + b + c + d + e + a + b >= x + y; => holds
            function mix(uint a, uint b, uint c, uint d, uint e) external returns (uint, uint) { return (a ^ b, c ^ d ^ e); }
            /// #if_succeeds $result == size(data); => holds
            function count(bytes calldata data) external returns (uint256) { return data.length; }
            function size(bytes calldata data) internal pure returns (uint256) { return data.length; }
        }",
    );
}

#[test]
fn calldata_can_be_sliced() {
    check(
        "contract A {
            /// #if_succeeds abi.decode(msg.data[4:], (uint256)) == n; => holds
            function set(uint256 n) external {}
            /// #if_succeeds bytes4(msg.data[:4]) != msg.sig; => broken
            function ping() external {}
            /// #if_succeeds keccak256(data[1:]) == $result; => holds
            /// #if_succeeds let rest := data[1:data.length] in rest.length == data.length - 1; => holds
            function hash(bytes calldata data) external returns (bytes32) { return keccak256(data[1:]); }
        }",
    );
}

#[test]
fn a_wrong_answer_of_the_caller_excuses_a_revert() {
    check(
        "interface Receiver { function accept() external returns (bytes4); }
        contract A { uint n;
            /// #succeeds_if true; => holds
            function leave() external {
                n++;
                if (msg.sender.code.length > 0) require(Receiver(msg.sender).accept() == Receiver.accept.selector); } }",
    );
}
