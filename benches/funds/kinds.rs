//! The kinds of contract that hold funds, each with one accounting bug.
//!
//! In a template, `«bug¦fix»` is the planted code and its correct twin. `$pay` marks a function that takes `amount`. `$only` is that
//! parameter, and `$amount` the same before others. `$take` collects it, and `_send` pays out. `$lock` is a duration, and `$net` the
//! amount after the fee.

pub(crate) struct Kind {
    pub(crate) name: &'static str,
    /// Whether it is left out while the search is tuned.
    pub(crate) is_held_out: bool,
    pub(crate) state: &'static str,
    pub(crate) functions: &'static [&'static str],
}

pub(crate) const KINDS: [Kind; 18] = [
    Kind {
        name: "cooldown",
        is_held_out: false,
        state: "mapping(address => uint256) public staked; mapping(address => uint256) public cooling; mapping(address => uint256) readyAt;",
        functions: &[
            "function stake($only) external $pay { $take staked[msg.sender] += $net; }",
            "function cool(uint256 part) external { staked[msg.sender] -= part; cooling[msg.sender] += part; readyAt[msg.sender] = block.timestamp + $lock; }",
            "function abort() external { staked[msg.sender] += cooling[msg.sender]; «readyAt[msg.sender] = 0;¦cooling[msg.sender] = 0;» }",
            "function leave() external { require(block.timestamp >= readyAt[msg.sender]); uint256 due = cooling[msg.sender]; cooling[msg.sender] = 0; _send(msg.sender, due); }",
        ],
    },
    Kind {
        name: "handover",
        is_held_out: false,
        state: "mapping(address => uint256) public held; mapping(address => uint256) public offered; mapping(address => address) public heir; mapping(address => uint256) until;",
        functions: &[
            "function put($only) external $pay { $take held[msg.sender] += $net; until[msg.sender] = block.timestamp + $lock; }",
            "function offer(address to) external { require(to != msg.sender); heir[msg.sender] = to; offered[msg.sender] = held[msg.sender]; }",
            "function accept(address from) external { require(heir[from] == msg.sender); uint256 part = offered[from]; delete offered[from]; «held[from] = 0;¦held[from] -= part;» held[msg.sender] += part; }",
            "function pull(uint256 part) external { require(block.timestamp >= until[msg.sender]); held[msg.sender] -= part; _send(msg.sender, part); }",
        ],
    },
    Kind {
        name: "vesting",
        is_held_out: false,
        state: "struct Plan { address payer; address payee; uint256 total; uint256 released; uint256 start; bool ended; } Plan[] public plans;",
        functions: &[
            "function open($amount address payee) external $pay returns (uint256) { $take require(payee != address(0)); plans.push(Plan(msg.sender, payee, $net, 0, block.timestamp, false)); return plans.length - 1; }",
            "function release(uint256 id) external { Plan storage p = plans[id]; require(msg.sender == p.payee && !p.ended); uint256 t = block.timestamp - p.start; uint256 due = (t >= $lock ? p.total : p.total * t / $lock) - p.released; p.released += due; _send(msg.sender, due); }",
            "function revoke(uint256 id) external { Plan storage p = plans[id]; require(msg.sender == p.payer && !p.ended); p.ended = true; _send(msg.sender, «p.total¦p.total - p.released»); }",
        ],
    },
    Kind {
        name: "orders",
        is_held_out: false,
        state: "enum Status { None, Open, Closed } struct Order { address maker; uint256 size; uint256 expiry; Status status; } mapping(uint256 => Order) public orders; uint256 public count;",
        functions: &[
            "function place($only) external $pay returns (uint256 id) { $take id = ++count; orders[id] = Order(msg.sender, $net, block.timestamp + $lock, Status.Open); }",
            "function cancel(uint256 id) external { Order storage o = orders[id]; require(o.maker == msg.sender && o.status == Status.Open); o.status = Status.Closed; _send(msg.sender, o.size); }",
            "function renew(uint256 id) external { Order storage o = orders[id]; require(o.maker == msg.sender && block.timestamp > o.expiry); «o.status = Status.Open;¦require(o.status == Status.Open);» o.expiry = block.timestamp + $lock; }",
        ],
    },
    Kind {
        name: "shares",
        is_held_out: false,
        state: "mapping(address => uint256) public shares; mapping(address => uint256) public queued; mapping(address => uint256) readyAt; uint256 public supply; uint256 public assets;",
        functions: &[
            "function join($only) external $pay { $take uint256 minted = supply == 0 ? $net : $net * supply / assets; require(minted > 0); shares[msg.sender] += minted; supply += minted; assets += $net; }",
            "function queue(uint256 part) external { uint256 worth = part * assets / supply; shares[msg.sender] -= part; supply -= part; «¦assets -= worth;» queued[msg.sender] += worth; readyAt[msg.sender] = block.timestamp + $lock; }",
            "function collect() external { require(block.timestamp >= readyAt[msg.sender]); uint256 due = queued[msg.sender]; queued[msg.sender] = 0; «assets -= due;¦» _send(msg.sender, due); }",
        ],
    },
    Kind {
        name: "emergency",
        is_held_out: false,
        state: "struct User { uint256 principal; uint256 locked; uint256 until; } mapping(address => User) public users;",
        functions: &[
            "function deposit($only) external $pay { $take users[msg.sender].principal += $net; }",
            "function lock(uint256 part) external { User storage u = users[msg.sender]; u.principal -= part; u.locked += part; u.until = block.timestamp + $lock; }",
            "function unlock() external { User storage u = users[msg.sender]; require(block.timestamp >= u.until); u.principal += u.locked; u.locked = 0; }",
            "function withdraw(uint256 part) external { users[msg.sender].principal -= part; _send(msg.sender, part); }",
            "function flee() external { User storage u = users[msg.sender]; uint256 due = u.principal + u.locked * 9 / 10; «u.principal = 0;¦delete users[msg.sender];» _send(msg.sender, due); }",
        ],
    },
    Kind {
        name: "lending",
        is_held_out: false,
        state: "mapping(address => uint256) public funds; mapping(address => uint256) public debt;",
        functions: &[
            "function supply($only) external $pay { $take funds[msg.sender] += $net; }",
            "function borrow(uint256 part) external { debt[msg.sender] += part; require(debt[msg.sender] * 2 <= funds[msg.sender]); _send(msg.sender, part); }",
            "function repay($only) external $pay { $take debt[msg.sender] -= amount; }",
            "function redeem(uint256 part) external { funds[msg.sender] -= part; require(debt[msg.sender] * 2 <= funds[msg.sender]); _send(msg.sender, part); }",
            "function give(address to, uint256 part) external { funds[msg.sender] -= part; funds[to] += part; «¦require(debt[msg.sender] * 2 <= funds[msg.sender]);» }",
        ],
    },
    Kind {
        name: "freeze",
        is_held_out: false,
        state: "mapping(address => uint256) public bond; mapping(address => uint256) public frozen; uint256 public active;",
        functions: &[
            "function post($only) external $pay { $take bond[msg.sender] += $net; active += $net; }",
            "function freeze(address who) external { require(msg.sender == admin); frozen[who] += bond[who]; active -= bond[who]; bond[who] = 0; }",
            "function thaw(address who) external { require(msg.sender == admin); bond[who] += frozen[who]; «¦active += frozen[who];» frozen[who] = 0; }",
            "function exit() external { uint256 due = bond[msg.sender]; bond[msg.sender] = 0; active -= due; _send(msg.sender, due); }",
        ],
    },
    Kind {
        name: "merge",
        is_held_out: false,
        state: "struct Lock { address owner; uint256 value; uint256 end; } mapping(uint256 => Lock) public locks; uint256 public last;",
        functions: &[
            "function create($only) external $pay returns (uint256) { $take locks[++last] = Lock(msg.sender, $net, block.timestamp + $lock); return last; }",
            "function merge(uint256 from, uint256 to) external { Lock memory a = locks[from]; Lock memory b = locks[to]; require(a.owner == msg.sender && b.owner == msg.sender); «¦require(from != to);» delete locks[from]; locks[to] = Lock(msg.sender, a.value + b.value, a.end > b.end ? a.end : b.end); }",
            "function close(uint256 id) external { Lock memory a = locks[id]; require(a.owner == msg.sender && block.timestamp >= a.end); delete locks[id]; _send(msg.sender, a.value); }",
        ],
    },
    Kind {
        name: "subscription",
        is_held_out: false,
        state: "struct Plan { address seller; uint256 prepaid; uint256 since; uint256 charged; } mapping(address => Plan) public plans;",
        functions: &[
            "function subscribe($amount address seller) external $pay { $take require(plans[msg.sender].prepaid == 0); plans[msg.sender] = Plan(seller, $net, block.timestamp, 0); }",
            "function charge(address buyer) external { Plan storage p = plans[buyer]; require(msg.sender == p.seller); uint256 t = block.timestamp - p.since; uint256 due = (t >= $lock ? p.prepaid : p.prepaid * t / $lock) - p.charged; p.charged += due; _send(msg.sender, due); }",
            "function switchTo(address seller) external { Plan storage p = plans[msg.sender]; «¦p.prepaid -= p.charged;» p.seller = seller; p.since = block.timestamp; p.charged = 0; }",
            "function quit() external { Plan memory p = plans[msg.sender]; delete plans[msg.sender]; _send(msg.sender, p.prepaid - p.charged); }",
        ],
    },
    Kind {
        name: "rounds",
        is_held_out: false,
        state: "mapping(uint256 => mapping(address => uint256)) public pledged; mapping(address => uint256) public roundOf; uint256 immutable born = block.timestamp;",
        functions: &[
            "function pledge($only) external $pay { $take uint256 round = (block.timestamp - born) / $lock; require(roundOf[msg.sender] == round || pledged[roundOf[msg.sender]][msg.sender] == 0); roundOf[msg.sender] = round; pledged[round][msg.sender] += $net; }",
            "function roll() external { uint256 old = roundOf[msg.sender]; uint256 round = (block.timestamp - born) / $lock; require(round > old); pledged[round][msg.sender] = pledged[old][msg.sender]; «¦delete pledged[old][msg.sender];» roundOf[msg.sender] = round; }",
            "function refund(uint256 round) external { require(round < (block.timestamp - born) / $lock); uint256 due = pledged[round][msg.sender]; delete pledged[round][msg.sender]; _send(msg.sender, due); }",
        ],
    },
    Kind {
        name: "votes",
        is_held_out: false,
        state: "mapping(address => uint256) public stake; mapping(address => uint256) public votes; mapping(address => address) public proxy;",
        functions: &[
            "function enter($only) external $pay { $take if (proxy[msg.sender] == address(0)) proxy[msg.sender] = msg.sender; stake[msg.sender] += $net; votes[proxy[msg.sender]] += $net; }",
            "function delegate(address to) external { require(to != address(0) && stake[msg.sender] > 0); votes[proxy[msg.sender]] -= stake[msg.sender]; votes[to] += stake[msg.sender]; proxy[msg.sender] = to; }",
            "function reset(address who) external { require(msg.sender == admin); «votes[proxy[who]] = 0;¦votes[proxy[who]] -= stake[who]; votes[who] += stake[who];» proxy[who] = who; }",
            "function quit() external { uint256 due = stake[msg.sender]; stake[msg.sender] = 0; votes[proxy[msg.sender]] -= due; _send(msg.sender, due); }",
        ],
    },
    Kind {
        name: "roster",
        is_held_out: true,
        state: "struct Member { address wallet; uint256 savings; uint256 until; } Member[] public members; mapping(address => uint256) public seat;",
        functions: &[
            "function enroll($only) external $pay { $take require(seat[msg.sender] == 0); members.push(Member(msg.sender, $net, block.timestamp + $lock)); seat[msg.sender] = members.length; }",
            "function save($only) external $pay { $take require(seat[msg.sender] != 0); members[seat[msg.sender] - 1].savings += $net; }",
            "function resign() external { uint256 place = seat[msg.sender]; require(place != 0); Member memory m = members[place - 1]; require(block.timestamp >= m.until); Member memory moved = members[members.length - 1]; members[place - 1] = moved; «¦seat[moved.wallet] = place;» members.pop(); delete seat[msg.sender]; _send(msg.sender, m.savings); }",
        ],
    },
    Kind {
        name: "crowdfunding",
        is_held_out: true,
        state: "struct Campaign { address founder; uint256 goal; uint256 raised; uint256 deadline; bool paid; } Campaign[] public campaigns; mapping(uint256 => mapping(address => uint256)) public backed;",
        functions: &[
            "function launch(address founder, uint256 goal) external returns (uint256) { require(msg.sender == admin && founder != address(0) && goal > 0); campaigns.push(Campaign(founder, goal, 0, block.timestamp + $lock, false)); return campaigns.length - 1; }",
            "function back($amount uint256 id) external $pay { $take Campaign storage c = campaigns[id]; require(block.timestamp < c.deadline); c.raised += $net; backed[id][msg.sender] += $net; }",
            "function payOut(uint256 id) external { Campaign storage c = campaigns[id]; require(msg.sender == c.founder && block.timestamp >= c.deadline && c.raised >= c.goal && !c.paid); uint256 due = c.raised; c.paid = true; «c.raised = 0;¦» _send(msg.sender, due); }",
            "function refund(uint256 id) external { Campaign storage c = campaigns[id]; require(block.timestamp >= c.deadline && c.raised < c.goal); uint256 due = backed[id][msg.sender]; backed[id][msg.sender] = 0; _send(msg.sender, due); }",
        ],
    },
    Kind {
        name: "rewards",
        is_held_out: true,
        state: "struct Staker { uint256 size; uint256 index; uint256 earned; } mapping(address => Staker) public stakers; uint256 public total; uint256 public index;",
        functions: &[
            "function stake($only) external $pay { $take Staker storage s = stakers[msg.sender]; if (s.size > 0) { s.earned += s.size * (index - s.index) / 1e18; «s.index = index;¦» } «¦s.index = index;» s.size += $net; total += $net; }",
            "function distribute($only) external $pay { $take require(msg.sender == admin && total > 0); index += $net * 1e18 / total; }",
            "function harvest() external { Staker storage s = stakers[msg.sender]; uint256 due = s.earned + s.size * (index - s.index) / 1e18; s.earned = 0; s.index = index; _send(msg.sender, due); }",
            "function unstake(uint256 part) external { Staker storage s = stakers[msg.sender]; require(part <= s.size); s.earned += s.size * (index - s.index) / 1e18; s.index = index; s.size -= part; total -= part; _send(msg.sender, part); }",
        ],
    },
    Kind {
        name: "escrow",
        is_held_out: true,
        state: "struct Deal { address buyer; address seller; uint256 price; uint256 deadline; bool done; } Deal[] public deals;",
        functions: &[
            "function buy($amount address seller) external $pay returns (uint256) { $take require(seller != address(0) && seller != address(this)); deals.push(Deal(msg.sender, seller, $net, block.timestamp + $lock, false)); return deals.length - 1; }",
            "function confirm(uint256 id) external { Deal storage d = deals[id]; require(msg.sender == d.buyer && !d.done); d.done = true; _send(d.seller, d.price); }",
            "function decline(uint256 id) external { Deal storage d = deals[id]; require(msg.sender == d.seller && !d.done); d.done = true; _send(d.buyer, d.price); }",
            "function reclaim(uint256[] calldata ids) external { uint256 due; for (uint256 i; i < ids.length; i++) { Deal storage d = deals[ids[i]]; require(msg.sender == d.buyer && !d.done && block.timestamp >= d.deadline); due += d.price; «¦d.done = true;» } «for (uint256 i; i < ids.length; i++) deals[ids[i]].done = true;¦» _send(msg.sender, due); }",
        ],
    },
    Kind {
        name: "auction",
        is_held_out: true,
        state: "address public leader; uint256 public highest; uint256 public end; mapping(address => uint256) public owed; mapping(address => uint256) public lotsWon;",
        functions: &[
            "function bid($only) external $pay { $take require($net > highest); if (leader == address(0)) { end = block.timestamp + $lock; } else { require(block.timestamp < end); owed[leader] «=¦+=» highest; } leader = msg.sender; highest = $net; }",
            "function sell() external { require(msg.sender == admin && leader != address(0) && block.timestamp < end); lotsWon[leader] += 1; owed[admin] += highest; leader = address(0); highest = 0; }",
            "function lapse() external { require(leader != address(0) && block.timestamp >= end); owed[leader] += highest; leader = address(0); highest = 0; }",
            "function withdraw() external { uint256 due = owed[msg.sender]; owed[msg.sender] = 0; _send(msg.sender, due); }",
        ],
    },
    Kind {
        name: "insurance",
        is_held_out: true,
        state: "struct Policy { address insurer; address holder; uint256 cover; uint256 expiry; bool open; } Policy[] public policies; mapping(address => uint256) public capital; mapping(address => uint256) public reserved;",
        functions: &[
            "function provide($only) external $pay { $take capital[msg.sender] += $net; }",
            "function insure(address holder, uint256 cover) external returns (uint256) { require(holder != address(0) && cover <= capital[msg.sender] - reserved[msg.sender]); reserved[msg.sender] += cover; policies.push(Policy(msg.sender, holder, cover, block.timestamp + $lock, true)); return policies.length - 1; }",
            "function settle(uint256 id, uint256 loss) external { Policy storage p = policies[id]; require(msg.sender == admin && p.open && block.timestamp < p.expiry && loss <= p.cover); p.open = false; reserved[p.insurer] -= «loss¦p.cover»; capital[p.insurer] -= loss; capital[p.holder] += loss; }",
            "function expire(uint256 id) external { Policy storage p = policies[id]; require(p.open && block.timestamp >= p.expiry); p.open = false; reserved[p.insurer] -= p.cover; }",
            "function withdraw(uint256 part) external { require(part <= capital[msg.sender] - reserved[msg.sender]); capital[msg.sender] -= part; _send(msg.sender, part); }",
        ],
    },
];
