#include "broker/coordinators/group/classic_group.h"

#include <gtest/gtest.h>

#include "broker/coordinators/group/group_coordinator.h"

namespace weir::broker {
namespace {

using State = ClassicGroup::State;

/// A group with a hand-moved clock; writes are committed at once unless held back.
struct World {
  GroupOptions options;
  SplitMix64 random{7};
  MonoTime now{1'000'000'000};
  bool hold_writes = false;
  std::vector<std::function<void(ErrorCode)>> held;
  std::vector<wire::GroupMetadataValue> written;
  WallMillis wall = 1000;
  ClassicGroup group;

  World() : World(Duration{0}) {}
  explicit World(Duration initial_delay)
      : options{std::chrono::seconds(1), std::chrono::seconds(60), initial_delay, 100},
        group(
            "g", options, random,
            [this](const wire::GroupMetadataValue& v, std::function<void(ErrorCode)> done) {
              written.push_back(v);
              if (hold_writes)
                held.push_back(std::move(done));
              else
                done(ErrorCode::none);
            },
            [this] { return wall; }) {}

  static wire::JoinGroupRequest request(std::string member, std::vector<std::string> protocols = {"range"},
                                        std::optional<std::string> instance = {}) {
    wire::JoinGroupRequest r;
    r.group_id = "g";
    r.session_timeout_ms = 10'000;
    r.rebalance_timeout_ms = 20'000;
    r.member_id = std::move(member);
    r.group_instance_id = std::move(instance);
    r.protocol_type = "consumer";
    for (std::string& p : protocols) r.protocols.push_back({p, {1, 2}});
    return r;
  }
  struct Joined {
    bool answered = false;
    wire::JoinGroupResponse response;
  };
  std::shared_ptr<Joined> join(const wire::JoinGroupRequest& r, int16_t version = 9) {
    auto out = std::make_shared<Joined>();
    group.join(r, {version, "client", "/127.0.0.1"}, now,
               [out](wire::JoinGroupResponse x) { out->answered = true, out->response = std::move(x); });
    group.check_invariants();
    return out;
  }
  /// The two steps of KIP-394.
  std::pair<std::string, std::shared_ptr<Joined>> enter(std::vector<std::string> protocols = {"range"}) {
    auto first = join(request("", protocols));
    EXPECT_EQ(first->response.error_code, 79);
    std::string id = first->response.member_id;
    return {id, join(request(id, protocols))};
  }
  struct Synced {
    bool answered = false;
    wire::SyncGroupResponse response;
  };
  std::shared_ptr<Synced> sync(const std::string& member, int32_t generation,
                               std::map<std::string, std::vector<uint8_t>> assignments = {}) {
    wire::SyncGroupRequest r;
    r.group_id = "g";
    r.member_id = member;
    r.generation_id = generation;
    for (auto& [id, a] : assignments) r.assignments.push_back({id, a});
    auto out = std::make_shared<Synced>();
    group.sync(r, now, [out](wire::SyncGroupResponse x) { out->answered = true, out->response = std::move(x); });
    group.check_invariants();
    return out;
  }
  /// Two members, a leads; both have synced.
  std::pair<std::string, std::string> two() {
    auto [a, ja] = enter();
    auto [b, jb] = enter();
    join(request(a));
    EXPECT_EQ(group.generation(), 2);
    sync(b, 2);
    sync(a, 2, {{a, {1}}, {b, {2}}});
    EXPECT_EQ(group.state(), State::stable);
    return {a, b};
  }
  ErrorCode heartbeat(const std::string& member, int32_t generation) {
    wire::HeartbeatRequest r;
    r.member_id = member;
    r.generation_id = generation;
    return group.heartbeat(r, now);
  }
  void pass(Duration d) {
    now = now + d;
    group.tick(now);
    group.check_invariants();
  }
};

TEST(ClassicGroup, OneMemberGoesThroughBothRounds) {
  World w;
  auto [id, joined] = w.enter();
  ASSERT_TRUE(joined->answered);
  EXPECT_EQ(joined->response.error_code, 0);
  EXPECT_EQ(joined->response.generation_id, 1);
  EXPECT_EQ(joined->response.leader, id);
  ASSERT_EQ(joined->response.members.size(), 1u);
  auto synced = w.sync(id, 1, {{id, {9}}});
  ASSERT_TRUE(synced->answered);
  EXPECT_EQ(synced->response.assignment, (std::vector<uint8_t>{9}));
  EXPECT_EQ(w.group.state(), State::stable);
  EXPECT_EQ(w.heartbeat(id, 1), ErrorCode::none);
  EXPECT_EQ(w.heartbeat(id, 2), ErrorCode::illegal_generation);
  EXPECT_EQ(w.heartbeat("other", 1), ErrorCode::unknown_member_id);
}

TEST(ClassicGroup, OldVersionsJoinWithoutAnIdInOneStep) {
  // kafka-go joins with version 2 and never understands MEMBER_ID_REQUIRED.
  World w;
  auto joined = w.join(World::request(""), 2);
  ASSERT_TRUE(joined->answered);
  EXPECT_EQ(joined->response.error_code, 0);
  EXPECT_FALSE(joined->response.member_id.empty());
}

TEST(ClassicGroup, SecondMemberMakesTheFirstRejoin) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {1}}});
  auto [b, jb] = w.enter();
  EXPECT_FALSE(jb->answered);
  EXPECT_EQ(w.group.state(), State::preparing_rebalance);
  EXPECT_EQ(w.heartbeat(a, 1), ErrorCode::rebalance_in_progress);
  auto again = w.join(World::request(a));
  ASSERT_TRUE(again->answered);
  ASSERT_TRUE(jb->answered);
  EXPECT_EQ(again->response.generation_id, 2);
  EXPECT_EQ(again->response.members.size(), 2u);
  EXPECT_TRUE(jb->response.members.empty());
  auto sb = w.sync(b, 2);
  EXPECT_FALSE(sb->answered);
  auto sa = w.sync(a, 2, {{a, {1}}, {b, {2}}});
  ASSERT_TRUE(sb->answered);
  EXPECT_EQ(sb->response.assignment, (std::vector<uint8_t>{2}));
  EXPECT_EQ(sa->response.assignment, (std::vector<uint8_t>{1}));
}

TEST(ClassicGroup, AssignmentsAreOutOnlyWhenCommitted) {
  World w;
  auto [a, ja] = w.enter();
  w.hold_writes = true;
  auto s = w.sync(a, 1, {{a, {1}}});
  EXPECT_FALSE(s->answered);
  w.held[0](ErrorCode::none);
  EXPECT_TRUE(s->answered);
}

TEST(ClassicGroup, SilentMemberIsRemovedAfterItsSession) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {1}}});
  w.pass(std::chrono::seconds(9));
  EXPECT_EQ(w.group.state(), State::stable);
  w.pass(std::chrono::seconds(2));
  EXPECT_EQ(w.group.state(), State::empty);
  EXPECT_EQ(w.group.generation(), 2);
  EXPECT_TRUE(w.written.back().members.empty());
}

TEST(ClassicGroup, MemberThatDoesNotRejoinIsLeftBehindAtTheRoundsEnd) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {1}}});
  auto [b, jb] = w.enter();
  for (int i = 0; i < 5; ++i) {
    w.pass(std::chrono::seconds(4));
    w.heartbeat(a, 1);  // alive, but never rejoins
  }
  ASSERT_TRUE(jb->answered);
  EXPECT_EQ(jb->response.leader, b);
  EXPECT_EQ(w.heartbeat(a, 1), ErrorCode::unknown_member_id);
}

TEST(ClassicGroup, AStaticMemberThatStaysAwayIsRemovedLikeAnyOther) {
  World w;
  const std::string a = w.join(World::request("", {"range"}, "one"))->response.member_id;
  w.sync(a, 1, {{a, {7}}});
  w.pass(std::chrono::seconds(9));
  EXPECT_EQ(w.group.state(), State::stable);
  w.pass(std::chrono::seconds(2));
  EXPECT_EQ(w.group.state(), State::empty);
}

TEST(ClassicGroup, StaticMemberComesBackWithoutARebalance) {
  World w;
  auto ja = w.join(World::request("", {"range"}, "one"));
  ASSERT_TRUE(ja->answered);
  std::string a = ja->response.member_id;
  w.sync(a, 1, {{a, {7}}});
  auto back = w.join(World::request("", {"range"}, "one"));
  ASSERT_TRUE(back->answered);
  EXPECT_EQ(back->response.error_code, 0);
  EXPECT_EQ(back->response.generation_id, 1);
  EXPECT_TRUE(back->response.skip_assignment);
  std::string a2 = back->response.member_id;
  EXPECT_NE(a2, a);
  EXPECT_EQ(w.group.state(), State::stable);
  auto s = w.sync(a2, 1);
  EXPECT_EQ(s->response.assignment, (std::vector<uint8_t>{7}));
  // The old incarnation is fenced.
  wire::HeartbeatRequest r;
  r.member_id = a;
  r.generation_id = 1;
  r.group_instance_id = "one";
  EXPECT_EQ(w.group.heartbeat(r, w.now), ErrorCode::fenced_instance_id);
}

TEST(ClassicGroup, ProtocolsMustHaveOneInCommon) {
  World w;
  auto [a, ja] = w.enter({"range", "sticky"});
  w.sync(a, 1, {{a, {1}}});
  EXPECT_EQ(w.join(World::request("", {"roundrobin"}))->response.error_code, 23);
  auto [b, jb] = w.enter({"sticky"});
  auto again = w.join(World::request(a, {"range", "sticky"}));
  EXPECT_EQ(again->response.protocol_name, "sticky");
}

TEST(ClassicGroup, NewGroupWaitsForCompany) {
  World w(std::chrono::seconds(3));
  auto [a, ja] = w.enter();
  EXPECT_FALSE(ja->answered);
  w.pass(std::chrono::seconds(2));
  auto [b, jb] = w.enter();
  w.pass(std::chrono::seconds(2));
  EXPECT_FALSE(ja->answered);
  w.pass(std::chrono::seconds(1));
  EXPECT_TRUE(ja->answered);
  EXPECT_TRUE(jb->answered);
  EXPECT_EQ(ja->response.generation_id, 1);
}

TEST(ClassicGroup, AStaticMemberThatIsAwayKeepsItsPlaceInANewRound) {
  World w;
  const std::string a = w.join(World::request("", {"range"}, "one"))->response.member_id;
  w.sync(a, 1, {{a, {1}}});
  auto [b, jb] = w.enter();
  for (int i = 0; i < 5; ++i) {
    w.heartbeat(a, 1);
    w.pass(std::chrono::seconds(4));
  }
  ASSERT_TRUE(jb->answered);
  EXPECT_EQ(jb->response.generation_id, 2);
  EXPECT_EQ(jb->response.members.size(), 2u) << "it is assigned partitions, too";
}

TEST(ClassicGroup, WhoWaitsForItsAssignmentDoesNotExpire) {
  World w;
  auto [a, ja] = w.enter();
  auto [b, jb] = w.enter();
  w.join(World::request(a));
  auto waiting = w.sync(b, 2);
  for (int i = 0; i < 3; ++i) {
    w.pass(std::chrono::seconds(4));
    EXPECT_EQ(w.heartbeat(a, 2), ErrorCode::none);
  }
  EXPECT_FALSE(waiting->answered);
  w.sync(a, 2, {{a, {1}}, {b, {2}}});
  EXPECT_EQ(waiting->response.assignment, (std::vector<uint8_t>{2}));
}

TEST(ClassicGroup, ACommitCountsAsAHeartbeat) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {1}}});
  for (int i = 0; i < 3; ++i) {
    w.pass(std::chrono::seconds(9));
    EXPECT_EQ(w.group.check_commit(a, {}, 1, w.now), ErrorCode::none);
  }
}

TEST(ClassicGroup, TakesNoMoreMembersThanAllowed) {
  World w;
  w.options.members_max = 2;
  auto [a, ja] = w.enter();
  const std::string pending = w.join(World::request(""))->response.member_id;
  EXPECT_EQ(w.join(World::request(""))->response.error_code, static_cast<int16_t>(ErrorCode::group_max_size_reached))
      << "an id that was handed out counts";
  EXPECT_EQ(w.group.leave({pending, {}, {}}, w.now), ErrorCode::none);
  EXPECT_EQ(w.join(World::request(""))->response.error_code, static_cast<int16_t>(ErrorCode::member_id_required));
}

TEST(ClassicGroup, SessionTimeoutOutOfBoundsIsRefused) {
  World w;
  auto r = World::request("");
  r.session_timeout_ms = 10;
  EXPECT_EQ(w.join(r)->response.error_code, 26);
}

TEST(ClassicGroup, CommitsAreCheckedAgainstTheGeneration) {
  World w;
  EXPECT_EQ(w.group.check_commit("", {}, -1, w.now), ErrorCode::none);  // no group management
  auto [a, ja] = w.enter();
  EXPECT_EQ(w.group.check_commit(a, {}, 1, w.now), ErrorCode::rebalance_in_progress);
  w.sync(a, 1, {{a, {1}}});
  EXPECT_EQ(w.group.check_commit(a, {}, 1, w.now), ErrorCode::none);
  EXPECT_EQ(w.group.check_commit(a, {}, 0, w.now), ErrorCode::illegal_generation);
  EXPECT_EQ(w.group.check_commit("", {}, -1, w.now), ErrorCode::unknown_member_id);
}

TEST(ClassicGroup, RestoredFromItsRecord) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {5}}});
  World other;
  other.group.restore(w.written.back(), other.now);
  EXPECT_EQ(other.group.state(), State::stable);
  EXPECT_EQ(other.heartbeat(a, 1), ErrorCode::none);
  EXPECT_EQ(other.sync(a, 1)->response.assignment, (std::vector<uint8_t>{5}));
  // The same protocols bring no new round to a follower; this one leads, so it does.
  EXPECT_EQ(other.join(World::request(a))->response.generation_id, 2);
}

TEST(ClassicGroup, ItsRecordKeepsTimeoutsAndStaticMembers) {
  World w;
  const std::string a = w.join(World::request("", {"range"}, "one"))->response.member_id;
  w.sync(a, 1, {{a, {5}}});
  const auto& member = w.written.back().members.at(0);
  EXPECT_EQ(member.session_timeout, 10'000);
  EXPECT_EQ(member.rebalance_timeout, 20'000);
  World other;
  other.group.restore(w.written.back(), other.now);
  const auto back = other.join(World::request("", {"range"}, "one"))->response;
  EXPECT_EQ(back.generation_id, 1) << "it comes back without a new round";
  EXPECT_EQ(other.group.member_count(), 1u);
}

TEST(ClassicGroup, LeavingEndsTheGroup) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {1}}});
  EXPECT_EQ(w.group.leave({a, {}, {}}, w.now), ErrorCode::none);
  EXPECT_EQ(w.group.state(), State::empty);
  EXPECT_EQ(w.group.leave({a, {}, {}}, w.now), ErrorCode::unknown_member_id);
}

TEST(ClassicGroup, WhatItsMembersBringIsBounded) {
  World w;
  w.options.member_bytes_max = 10'000;
  w.options.group_bytes_max = 30'000;
  auto request = [](std::string member, size_t bytes) {
    auto r = World::request(std::move(member));
    r.protocols[0].metadata.assign(bytes, 7);
    return r;
  };
  EXPECT_EQ(w.join(request("", 10'000))->response.error_code, static_cast<int16_t>(ErrorCode::message_too_large));
  EXPECT_EQ(w.group.kept_bytes(), 0u) << "nothing is kept of who is refused";
  std::vector<std::string> ids;
  for (int i = 0; i < 3; ++i) {
    ids.push_back(w.join(request("", 9'000))->response.member_id);
    w.join(request(ids.back(), 9'000));
  }
  EXPECT_GT(w.group.kept_bytes(), 27'000u);
  EXPECT_LT(w.group.kept_bytes(), 30'000u);
  EXPECT_EQ(w.join(request("", 9'000))->response.error_code, static_cast<int16_t>(ErrorCode::group_max_size_reached));
  // A member may come again with what it has, and leaves room behind.
  EXPECT_NE(w.join(request(ids[0], 9'000))->response.error_code,
            static_cast<int16_t>(ErrorCode::group_max_size_reached));
  EXPECT_EQ(w.group.leave({ids[1], std::nullopt, std::nullopt}, w.now), ErrorCode::none);
  EXPECT_EQ(w.join(request("", 9'000))->response.error_code, static_cast<int16_t>(ErrorCode::member_id_required));
}

TEST(ClassicGroup, AnAssignmentThatIsTooLargeIsRefused) {
  World w;
  w.options.member_bytes_max = 1'000;
  auto [id, joined] = w.enter();
  wire::SyncGroupRequest r;
  r.group_id = "g";
  r.member_id = id;
  r.generation_id = w.group.generation();
  r.assignments.push_back({id, std::vector<uint8_t>(1'001)});
  wire::SyncGroupResponse answer;
  auto sync = [&] { w.group.sync(r, w.now, [&](wire::SyncGroupResponse x) { answer = std::move(x); }); };
  sync();
  EXPECT_EQ(answer.error_code, static_cast<int16_t>(ErrorCode::message_too_large));
  r.assignments[0].assignment.resize(1'000);
  sync();
  EXPECT_EQ(answer.error_code, 0);
  EXPECT_EQ(w.group.state(), State::stable);
}

TEST(ClassicGroup, ARoundWaitsForWhoWasGivenAnId) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {1}}});
  w.join(World::request(""));  // an id is handed out, its owner does not come
  auto again = w.join(World::request(a));
  EXPECT_FALSE(again->answered);
  w.pass(std::chrono::seconds(9));
  EXPECT_FALSE(again->answered);
  w.pass(std::chrono::seconds(1));
  ASSERT_TRUE(again->answered);
  EXPECT_EQ(again->response.members.size(), 1u);
}

TEST(ClassicGroup, AMemberThatDoesNotSyncIsRemoved) {
  World w;
  auto [a, ja] = w.enter();
  auto [b, jb] = w.enter();
  w.join(World::request(a));
  w.sync(a, 2, {{a, {1}}, {b, {2}}});
  EXPECT_EQ(w.group.state(), State::stable);
  for (int i = 0; i < 4; ++i) {
    EXPECT_EQ(w.heartbeat(a, 2), ErrorCode::none);
    EXPECT_EQ(w.heartbeat(b, 2), ErrorCode::none) << "it is alive";
    w.pass(std::chrono::seconds(5));
  }
  EXPECT_EQ(w.heartbeat(b, 2), ErrorCode::unknown_member_id);
  EXPECT_EQ(w.heartbeat(a, 2), ErrorCode::rebalance_in_progress);
}

TEST(ClassicGroup, AssignmentsThatCannotBeWrittenBeginTheRoundAgain) {
  World w;
  auto [a, ja] = w.enter();
  w.hold_writes = true;
  auto s = w.sync(a, 1, {{a, {1}}});
  w.held[0](ErrorCode::coordinator_not_available);
  ASSERT_TRUE(s->answered);
  EXPECT_EQ(s->response.error_code, static_cast<int16_t>(ErrorCode::rebalance_in_progress));
  EXPECT_EQ(w.group.state(), State::preparing_rebalance);
  EXPECT_EQ(w.join(World::request(a))->response.generation_id, 2);
}

TEST(ClassicGroup, AnotherLeadsWhenTheLeaderLeaves) {
  World w;
  auto [a, b] = w.two();
  EXPECT_EQ(w.group.leave({a, {}, {}}, w.now), ErrorCode::none);
  EXPECT_EQ(w.heartbeat(b, 2), ErrorCode::rebalance_in_progress);
  auto alone = w.join(World::request(b));
  EXPECT_EQ(alone->response.generation_id, 3);
  EXPECT_EQ(alone->response.leader, b);
}

TEST(ClassicGroup, AFollowerThatAsksAgainBringsNoRound) {
  World w;
  auto [a, b] = w.two();
  const std::string leader = w.join(World::request(b))->response.leader;
  const std::string follower = leader == a ? b : a;
  EXPECT_EQ(w.join(World::request(follower))->response.generation_id, 2);
  EXPECT_EQ(w.group.state(), State::stable);
  w.join(World::request(follower, {"range", "sticky"}));
  EXPECT_EQ(w.group.state(), State::preparing_rebalance) << "with other protocols it does";
}

TEST(ClassicGroup, TheProtocolThatMostMembersPreferWins) {
  for (uint64_t seed = 1; seed <= 8; ++seed) {  // the ids, and so the order of the members, are random
    World w;
    w.random = SplitMix64(seed);
    auto [a, ja] = w.enter({"range", "sticky"});
    auto [b, jb] = w.enter({"sticky", "range"});
    auto [c, jc] = w.enter({"sticky", "range"});
    w.join(World::request(a, {"range", "sticky"}));
    ASSERT_TRUE(jc->answered);
    EXPECT_EQ(jc->response.protocol_name, "sticky");
  }
}

TEST(ClassicGroup, AStaticMemberIsRemovedByItsInstance) {
  World w;
  auto joined = w.join(World::request("", {"range"}, "one"));
  EXPECT_EQ(w.group.leave({"another", "one", {}}, w.now), ErrorCode::fenced_instance_id);
  EXPECT_EQ(w.group.leave({"", "two", {}}, w.now), ErrorCode::unknown_member_id);
  EXPECT_EQ(w.group.leave({"", "one", {}}, w.now), ErrorCode::none);
  EXPECT_EQ(w.group.state(), State::empty);
}

TEST(ClassicGroup, WhoWaitsIsToldThatTheCoordinatorMoved) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {1}}});
  auto [b, jb] = w.enter();
  EXPECT_FALSE(jb->answered);
  w.group.shut(ErrorCode::not_coordinator);
  ASSERT_TRUE(jb->answered);
  EXPECT_EQ(jb->response.error_code, static_cast<int16_t>(ErrorCode::not_coordinator));
  EXPECT_EQ(w.heartbeat(a, 1), ErrorCode::coordinator_not_available);
}

TEST(ClassicGroup, RestoredMembersExpireAfterAFullSession) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {5}}});
  World other;
  other.now = w.now + std::chrono::hours(1);
  other.group.restore(w.written.back(), other.now);
  other.pass(std::chrono::seconds(9));
  EXPECT_EQ(other.group.member_count(), 1u);
  EXPECT_EQ(other.group.next_deadline(), other.now + std::chrono::seconds(1));
  other.pass(std::chrono::seconds(1));
  EXPECT_EQ(other.group.member_count(), 0u);
  EXPECT_EQ(other.group.state(), State::empty);
}

/// Offsets expire from then on, also after a restart.
TEST(ClassicGroup, ItsRecordSaysSinceWhenItIsEmpty) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {5}}});
  EXPECT_FALSE(w.group.idle());
  w.wall = 5000;
  w.group.leave({a, {}, {}}, w.now);
  EXPECT_TRUE(w.group.idle());
  w.wall = 9000;
  EXPECT_EQ(w.group.metadata().current_state_timestamp, 5000);
  World other;
  other.group.restore(w.written.back(), other.now);
  EXPECT_EQ(other.group.state_since(), 5000);
  EXPECT_TRUE(other.group.idle());
  w.join(World::request(""));
  EXPECT_FALSE(w.group.idle()) << "an id was handed out";
}

TEST(ClassicGroup, IsUnusedWhenAllWhoWereGivenAnIdAreGone) {
  World w;
  EXPECT_TRUE(w.group.unused());
  w.join(World::request(""));
  EXPECT_FALSE(w.group.unused());
  w.group.tick(w.now + std::chrono::seconds(11));
  EXPECT_TRUE(w.group.unused());
}

int16_t code_number(ErrorCode code) { return static_cast<int16_t>(code); }

TEST(ClassicGroup, LimitsOfARequestAreInclusive) {
  World w;
  auto code = [&](auto change) {
    auto r = World::request("");
    change(r);
    return w.join(r)->response.error_code;
  };
  const int16_t accepted = code_number(ErrorCode::member_id_required),
                session = code_number(ErrorCode::invalid_session_timeout);
  for (auto [ms, expected] : {std::pair(999, session), {1000, accepted}, {60'000, accepted}, {60'001, session}})
    EXPECT_EQ(code([ms = ms](auto& r) { r.session_timeout_ms = ms; }), expected) << ms;
  auto protocols = [](size_t n) { return [n](auto& r) { r.protocols.resize(n, r.protocols[0]); }; };
  EXPECT_EQ(code(protocols(100)), accepted);
  EXPECT_EQ(code(protocols(101)), code_number(ErrorCode::invalid_request));
  EXPECT_EQ(code(protocols(0)), code_number(ErrorCode::inconsistent_group_protocol));
  EXPECT_EQ(code([](auto& r) { r.protocol_type = ""; }), code_number(ErrorCode::inconsistent_group_protocol));
  w.options.member_bytes_max = sizeof(wire::JoinGroupRequest::JoinGroupRequestProtocol) + 5 + 1000;
  auto metadata = [](size_t n) { return [n](auto& r) { r.protocols[0].metadata.resize(n); }; };
  EXPECT_EQ(code(metadata(1000)), accepted);
  EXPECT_EQ(code(metadata(1001)), code_number(ErrorCode::message_too_large));
  EXPECT_EQ(w.join(World::request(""), 4)->response.error_code, accepted);
  EXPECT_TRUE(World().join(World::request(""), 3)->answered) << "older clients join in one step";
}

TEST(ClassicGroup, AMemberWithAnIdJoinsAFullGroup) {
  World w;
  w.options.members_max = 2;
  w.enter();
  const std::string pending = w.join(World::request(""))->response.member_id;
  EXPECT_FALSE(w.join(World::request(pending))->answered) << "it waits for the others";
}

TEST(ClassicGroup, ProtocolsAreComparedWithThoseOfTheOthers) {
  World w;
  auto [a, ja] = w.enter({"range", "sticky"});
  auto [b, jb] = w.enter({"range"});
  auto other_type = World::request("");
  other_type.protocol_type = "connect";
  EXPECT_EQ(w.join(other_type)->response.error_code, code_number(ErrorCode::inconsistent_group_protocol));
  auto changed = w.join(World::request(b, {"sticky"}));
  EXPECT_EQ(jb->response.error_code, code_number(ErrorCode::unknown_member_id)) << "its earlier attempt ends";
  w.join(World::request(a, {"range", "sticky"}));
  ASSERT_TRUE(changed->answered);
  EXPECT_EQ(changed->response.protocol_name, "sticky");
}

TEST(ClassicGroup, TheLeaderGetsTheMetadataOfTheSelectedProtocol) {
  World w;
  auto r = World::request("", {"range", "sticky"});
  r.protocols[0].metadata = {1};
  r.protocols[1].metadata = {2};
  r.member_id = w.join(r)->response.member_id;
  EXPECT_EQ(w.join(r)->response.members.at(0).metadata, std::vector<uint8_t>{1});
  std::swap(r.protocols[0], r.protocols[1]);
  const auto again = w.join(r)->response;
  EXPECT_EQ(again.generation_id, 2) << "other protocols begin a new round";
  EXPECT_EQ(again.members.at(0).metadata, std::vector<uint8_t>{2});
  EXPECT_EQ(w.join(r)->response.generation_id, 2) << "the same ones do not: its response was lost";
}

/// A static member that comes back while its former self waits.
TEST(ClassicGroup, AStaticMemberReplacesItsFormerSelf) {
  World w;
  const auto request = World::request("", {"range"}, "one");
  const std::string a = w.join(request)->response.member_id;
  w.hold_writes = true;
  auto syncing = w.sync(a, 1, {{a, {7}}});
  auto second = w.join(request);
  EXPECT_EQ(syncing->response.error_code, code_number(ErrorCode::fenced_instance_id));
  ASSERT_TRUE(second->answered);
  EXPECT_EQ(second->response.generation_id, 2);
  EXPECT_EQ(second->response.leader, second->response.member_id);
  w.hold_writes = false;
  w.sync(second->response.member_id, 2, {{second->response.member_id, {7}}});
  auto [b, jb] = w.enter();  // now it has to join again
  auto joining = w.join(World::request(second->response.member_id, {"range"}, "one"));
  ASSERT_TRUE(joining->answered);
  joining = w.join(World::request(joining->response.member_id, {"range", "sticky"}, "one"));
  EXPECT_FALSE(joining->answered) << "now the other one has to";
  auto third = w.join(request);
  EXPECT_EQ(joining->response.error_code, code_number(ErrorCode::fenced_instance_id));
  EXPECT_FALSE(third->answered);
}

/// After a change of coordinator an id that was not written would be fenced, and its consumer would give up.
TEST(ClassicGroup, AStaticMemberGetsItsNewIdWhenItIsWritten) {
  World w;
  const auto request = World::request("", {"range"}, "one");
  const std::string id = w.join(request)->response.member_id;
  w.sync(id, 1, {{id, {7}}});
  w.hold_writes = true;
  auto lost = w.join(request), second = w.join(request);
  EXPECT_EQ(lost->response.error_code, code_number(ErrorCode::fenced_instance_id));
  ASSERT_EQ(w.held.size(), 2u);
  w.held[0](ErrorCode::none);
  EXPECT_FALSE(second->answered);
  w.held[1](ErrorCode::coordinator_not_available);
  ASSERT_TRUE(second->answered);
  EXPECT_EQ(second->response.error_code, code_number(ErrorCode::coordinator_not_available));
  auto third = w.join(request);
  EXPECT_FALSE(third->answered);
  w.held[2](ErrorCode::none);
  EXPECT_EQ(third->response.error_code, 0);
  EXPECT_EQ(third->response.generation_id, 1);
  // A round that begins before the write is done answers it.
  auto fourth = w.join(request);
  auto [b, jb] = w.enter();
  EXPECT_EQ(fourth->response.generation_id, 2);
  w.held[3](ErrorCode::none);
  EXPECT_EQ(w.group.generation(), 2);
}

TEST(ClassicGroup, AMemberThatIsUnknownOrWasReplacedIsRefusedEverywhere) {
  World w;
  const auto request = World::request("", {"range"}, "one");
  const std::string old = w.join(request)->response.member_id;
  w.sync(old, 1, {{old, {7}}});
  ASSERT_EQ(w.join(request)->response.error_code, 0);
  const int16_t fenced = code_number(ErrorCode::fenced_instance_id),
                unknown = code_number(ErrorCode::unknown_member_id);
  EXPECT_EQ(w.join(World::request(old, {"range"}, "one"))->response.error_code, fenced);
  EXPECT_EQ(w.join(World::request("nobody"))->response.error_code, unknown);
  EXPECT_EQ(w.sync("nobody", 1)->response.error_code, unknown);
  EXPECT_EQ(w.group.check_commit(old, "one", 1, w.now), ErrorCode::fenced_instance_id);
  EXPECT_EQ(w.group.check_commit("nobody", {}, 1, w.now), ErrorCode::unknown_member_id);
  EXPECT_EQ(w.group.leave({old, "one", {}}, w.now), ErrorCode::fenced_instance_id);
  EXPECT_EQ(w.group.member_count(), 1u);
  EXPECT_EQ(World().group.check_commit("nobody", {}, 1, w.now), ErrorCode::unknown_member_id) << "an empty group";
}

TEST(ClassicGroup, ARoundEndsWhenTheOneThatIsMissingLeaves) {
  World w;
  auto [a, b] = w.two();
  auto [c, joined] = w.enter();
  w.join(World::request(a));
  EXPECT_FALSE(joined->answered);
  EXPECT_EQ(w.group.leave({b, {}, {}}, w.now), ErrorCode::none);
  EXPECT_TRUE(joined->answered);
}

TEST(ClassicGroup, ItsRecordHoldsAllThatTheNextCoordinatorNeeds) {
  World w, next;
  w.two();
  const wire::GroupMetadataValue record = w.written.back();
  EXPECT_EQ(record.members.at(0).client_id, "client");
  EXPECT_EQ(record.members.at(0).client_host, "/127.0.0.1");
  next.group.restore(record, next.now);
  EXPECT_TRUE(next.group.metadata() == record);
  // Consumers compare the protocol with their own.
  const auto synced = next.sync(record.members[0].member_id, record.generation)->response;
  EXPECT_EQ(synced.protocol_type, "consumer");
  EXPECT_EQ(synced.protocol_name, "range");
  const auto joined = w.enter().second;
  for (const auto& [id, m] : std::map(w.group.members()))
    if (!m.join_reply) w.join(World::request(id));
  EXPECT_EQ(joined->response.protocol_type, "consumer");
  EXPECT_EQ(joined->response.protocol_name, "range");
}

TEST(ClassicGroup, AStaticMemberBringsANewRoundOnlyIfTheAssignmentMayChange) {
  World w;
  auto request = World::request("", {"range", "sticky"}, "one");
  std::string id = w.join(request)->response.member_id;
  w.sync(id, 1, {{id, {7}}});
  w.pass(std::chrono::seconds(9));
  auto back = w.join(request, 8)->response;
  EXPECT_EQ(back.generation_id, 1);
  EXPECT_EQ(back.leader, id) << "before version 9 it must not take itself for the leader";
  EXPECT_TRUE(back.members.empty());
  EXPECT_EQ(w.written.back().members.at(0).member_id, back.member_id) << "the next coordinator knows it, too";
  w.pass(std::chrono::seconds(9));
  EXPECT_EQ(w.group.state(), State::stable) << "its session started over";
  request.protocols[1].metadata = {9};
  EXPECT_EQ(w.join(request)->response.generation_id, 1) << "not the selected protocol";
  std::swap(request.protocols[0], request.protocols[1]);
  back = w.join(request)->response;
  EXPECT_EQ(back.generation_id, 2) << "it prefers the other one now";
  w.sync(back.member_id, 2, {{back.member_id, {7}}});
  request.protocols[0].metadata = {10};
  EXPECT_EQ(w.join(request)->response.generation_id, 3) << "it subscribes to something else";
}

TEST(ClassicGroup, ARoundWithoutAnybodyIsNotCounted) {
  World w;
  const std::string a = w.join(World::request("", {"range"}, "one"))->response.member_id;
  w.sync(a, 1, {{a, {1}}});
  auto [b, jb] = w.enter();
  w.group.leave({b, {}, {}}, w.now);
  for (int i = 0; i < 6; ++i) {
    w.heartbeat(a, 1);  // alive, but it does not join
    w.pass(std::chrono::seconds(4));
  }
  EXPECT_EQ(w.group.generation(), 1);
  EXPECT_EQ(w.join(World::request(a, {"range"}, "one"))->response.generation_id, 2);
}

TEST(ClassicGroup, OnlyANewGroupWaitsForCompanyAndNotForever) {
  World w(std::chrono::seconds(3));
  auto request = World::request("");
  request.rebalance_timeout_ms = 5000;
  std::vector<std::shared_ptr<World::Joined>> joined;
  for (int i = 0; i < 3; ++i) {
    request.member_id = w.join(request)->response.member_id;
    joined.push_back(w.join(request));
    EXPECT_EQ(w.group.next_deadline(), MonoTime{1'000'000'000} + std::chrono::seconds(i == 0 ? 3 : 5));
    request.member_id.clear();
    w.pass(std::chrono::seconds(i == 2 ? 1 : 2));
  }
  ASSERT_TRUE(joined[0]->answered) << "each member extends the wait, but not beyond the rebalance timeout";
  EXPECT_EQ(joined[0]->response.generation_id, 1);
  for (const auto& j : joined) w.join(World::request(j->response.member_id, {"range", "sticky"}));
  EXPECT_EQ(w.group.generation(), 2) << "later rounds end when all are there";
}

TEST(ClassicGroup, SessionsStartOverWithEachResponse) {
  World w;
  auto [a, ja] = w.enter();
  w.sync(a, 1, {{a, {1}}});
  auto [b, jb] = w.enter();
  for (int i = 0; i < 3; ++i) {
    w.pass(std::chrono::seconds(5));
    w.heartbeat(a, 1);
  }
  w.join(World::request(a));
  ASSERT_TRUE(jb->answered);
  w.pass(std::chrono::seconds(9));
  EXPECT_EQ(w.group.member_count(), 2u) << "the join took longer than a session";
  w.sync(b, 2);
  w.sync(a, 2, {{a, {1}}, {b, {2}}});
  w.pass(std::chrono::seconds(9));
  EXPECT_EQ(w.group.member_count(), 2u);
  w.heartbeat(a, 2);
  EXPECT_EQ(w.join(World::request(b))->response.generation_id, 2);
  w.pass(std::chrono::seconds(9));
  EXPECT_EQ(w.group.member_count(), 2u);
}

TEST(ClassicGroup, ASyncIsCheckedAgainstTheRound) {
  World w;
  auto [a, ja] = w.enter();
  EXPECT_EQ(w.sync(a, 0)->response.error_code, code_number(ErrorCode::illegal_generation));
  auto code = [&, id = a](std::optional<std::string> type, std::optional<std::string> name, size_t bytes = 0) {
    wire::SyncGroupRequest r;
    r.member_id = id;
    r.generation_id = 1;
    r.protocol_type = std::move(type);
    r.protocol_name = std::move(name);
    r.assignments = {{id, std::vector<uint8_t>(bytes)}, {"x", std::vector<uint8_t>(bytes)}};
    int16_t out = -1;
    w.group.sync(r, w.now, [&](wire::SyncGroupResponse x) { out = x.error_code; });
    return out;
  };
  EXPECT_EQ(code("connect", "range"), code_number(ErrorCode::inconsistent_group_protocol));
  EXPECT_EQ(code("consumer", "sticky"), code_number(ErrorCode::inconsistent_group_protocol));
  w.options.group_bytes_max = 2000;
  EXPECT_EQ(code("consumer", "range", 1001), code_number(ErrorCode::message_too_large));
  EXPECT_EQ(code("consumer", "range", 1000), 0);
}

TEST(ClassicGroup, ALeaderThatDoesNotAssignIsRemovedAndNobodyElse) {
  World w;
  auto [a, ja] = w.enter();
  auto [b, jb] = w.enter();
  w.join(World::request(a));
  auto first = w.sync(b, 2), waiting = w.sync(b, 2);
  EXPECT_EQ(first->response.error_code, code_number(ErrorCode::rebalance_in_progress)) << "only the last attempt waits";
  for (int i = 0; i < 4; ++i) {
    EXPECT_FALSE(waiting->answered);
    w.heartbeat(a, 2);
    w.pass(std::chrono::seconds(5));
  }
  EXPECT_EQ(waiting->response.error_code, code_number(ErrorCode::rebalance_in_progress));
  EXPECT_EQ(w.heartbeat(a, 2), ErrorCode::unknown_member_id);
  EXPECT_EQ(w.join(World::request(b))->response.leader, b);
}

TEST(ClassicGroup, AMemberThatSyncsLateStays) {
  World w;
  auto [a, ja] = w.enter();
  auto [b, jb] = w.enter();
  w.join(World::request(a));
  w.sync(a, 2, {{a, {1}}, {b, {2}}});
  w.pass(std::chrono::seconds(5));
  EXPECT_EQ(w.sync(b, 2)->response.assignment, std::vector<uint8_t>{2});
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(w.heartbeat(a, 2), ErrorCode::none);
    EXPECT_EQ(w.heartbeat(b, 2), ErrorCode::none);
    w.pass(std::chrono::seconds(5));
  }
}

TEST(ClassicGroup, AMemberThatLeavesIsToldSoWhereItWaits) {
  World w;
  auto [a, ja] = w.enter();
  auto [b, jb] = w.enter();
  w.join(World::request(a));
  auto waiting = w.sync(b, 2);
  w.group.leave({b, {}, {}}, w.now);
  EXPECT_EQ(waiting->response.error_code, code_number(ErrorCode::unknown_member_id));
  // The round does not wait any longer for an id that is given back.
  const std::string pending = w.join(World::request(""))->response.member_id;
  auto again = w.join(World::request(a));
  EXPECT_FALSE(again->answered);
  EXPECT_EQ(w.group.next_deadline(), w.now + std::chrono::seconds(10));
  w.group.leave({pending, {}, {}}, w.now);
  EXPECT_TRUE(again->answered);
}

TEST(ClassicGroup, WhoIsAssignedNothingKeepsNothing) {
  World w;
  auto [a, b] = w.two();
  w.join(World::request(a, {"range", "sticky"}));
  const std::string leader = w.join(World::request(b, {"range", "sticky"}))->response.leader;
  const std::string other = leader == a ? b : a;
  ASSERT_EQ(w.group.generation(), 3);
  w.sync(leader, 3, {{leader, {3}}});
  EXPECT_TRUE(w.sync(other, 3)->response.assignment.empty());
}

/// The write of a round that is over ends while the next one waits for its leader, or after that.
TEST(ClassicGroup, ALateWriteEndsNoLaterRound) {
  for (bool before_sync : {true, false}) {
    World w;
    auto [a, ja] = w.enter();
    w.hold_writes = true;
    w.sync(a, 1, {{a, {1}}});
    w.sync(a, 1, {{a, {1}}});
    ASSERT_EQ(w.held.size(), 1u) << "one write for one round";
    w.join(World::request(a, {"range", "sticky"}));
    ASSERT_EQ(w.group.generation(), 2);
    if (before_sync) w.held[0](ErrorCode::none);
    EXPECT_EQ(w.group.state(), State::completing_rebalance);
    auto synced = w.sync(a, 2, {{a, {2}}});
    if (!before_sync) w.held[0](ErrorCode::none);
    EXPECT_FALSE(synced->answered);
    ASSERT_EQ(w.held.size(), 2u);
    w.held[1](ErrorCode::none);
    EXPECT_EQ(synced->response.assignment, std::vector<uint8_t>{2});
  }
}

TEST(ClassicGroup, ItsTimerKnowsWhatIsDue) {
  World w;
  auto request = World::request("");
  request.session_timeout_ms = 30'000;
  request.member_id = w.join(request)->response.member_id;
  EXPECT_EQ(w.group.next_deadline(), w.now + std::chrono::seconds(30)) << "the id";
  w.join(request);
  EXPECT_EQ(w.group.next_deadline(), w.now + std::chrono::seconds(20)) << "the sync";
  w.sync(request.member_id, 1, {{request.member_id, {1}}});
  EXPECT_EQ(w.group.next_deadline(), w.now + std::chrono::seconds(30)) << "the session";
  World other;
  other.random = SplitMix64(8);  // other ids
  other.group.restore(w.written.back(), other.now);
  auto [b, jb] = other.enter();
  EXPECT_EQ(other.group.next_deadline(), other.now + std::chrono::seconds(20)) << "a round after a restart";
}

}  // namespace
}  // namespace weir::broker
