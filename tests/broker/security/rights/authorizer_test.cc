#include "broker/security/rights/authorizer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <thread>

#include "base/util/rng.h"
#include "broker/security/rights/node_authority.h"

namespace weir::broker {
namespace {

using auth::Acl, auth::AclTable, auth::Effect, auth::Operation, auth::Pattern, auth::ResourceType;

constexpr const char* kStandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

auth::Identity alice_at(const char* host = "10.0.0.1") { return {"User:alice", host}; }

Result<Authorizer> authorizer_with(config::Values values) {
  values.emplace("authorizer.class.name", kStandardAuthorizer);
  values.emplace("super.users", "User:root; User:CN=node,O=weir");
  config::Warnings warnings;
  TRY_ASSIGN(const config::BrokerConfig config, config::make_broker_config(values, warnings));
  return Authorizer::from(config);
}

Authorizer standard_authorizer(bool open = false) {
  return *authorizer_with({{"allow.everyone.if.no.acl.found", open ? "true" : "false"}});
}

/// A name that ends in '+' is a prefix.
Acl topic_acl(Effect effect, Operation operation, std::string name, std::string principal = "User:alice") {
  const bool prefix = name.ends_with('+');
  if (prefix) name.pop_back();
  return {ResourceType::topic,
          prefix ? Pattern::prefixed : Pattern::literal,
          name,
          std::move(principal),
          "*",
          operation,
          effect};
}

AclTable table_of(const std::vector<Acl>& acls) {
  AclTable table;
  for (const Acl& acl : acls) table.emplace(acl, Uuid());
  return table;
}

bool alice_may(const std::vector<Acl>& acls, Operation operation, std::string_view topic, bool open = false) {
  return standard_authorizer(open).allows(table_of(acls), alice_at(), operation, ResourceType::topic, topic);
}

TEST(Authorizer, AllowsAPrefixOnlyIfItAllowsEveryNameWithIt) {
  const auto may = [](const std::vector<Acl>& acls, bool open = false) {
    return standard_authorizer(open).allows_prefix(table_of(acls), alice_at(), Operation::read, "shop");
  };
  for (const char* name : {"*", "sh+", "shop+"}) EXPECT_TRUE(may({topic_acl(Effect::allow, Operation::read, name)}));
  const Acl all = topic_acl(Effect::allow, Operation::read, "*");
  EXPECT_TRUE(may({all, topic_acl(Effect::deny, Operation::read, "vault")}));
  for (const char* name : {"shop", "shop-a", "shop-+"}) {
    EXPECT_FALSE(may({topic_acl(Effect::allow, Operation::read, name)}));
    EXPECT_FALSE(may({all, topic_acl(Effect::deny, Operation::read, name)}));
    EXPECT_FALSE(may({topic_acl(Effect::allow, Operation::read, name, "User:bob")}, true));
  }
}

/// The rules as Kafka's manual states them, with none of the authorizer's code.
bool by_linear_scan(const AclTable& acls, bool open, const auth::Identity& who, Operation operation, ResourceType type,
                    const std::string& name) {
  const std::map<Operation, std::vector<Operation>> implied_by{
      {Operation::describe, {Operation::read, Operation::write, Operation::remove, Operation::alter}},
      {Operation::describe_configs, {Operation::alter_configs}}};
  bool any = false, allowed = false;
  for (const auto& [acl, id] : acls) {
    const bool names_it = acl.pattern == Pattern::literal ? acl.name == name || acl.name == "*"
                                                          : name.compare(0, acl.name.size(), acl.name) == 0;
    if (acl.type != type || !names_it) continue;
    any = true;
    if ((acl.principal != who.principal && acl.principal != "User:*") || (acl.host != who.host && acl.host != "*"))
      continue;
    const bool exact = acl.operation == operation || acl.operation == Operation::all;
    if (acl.effect == Effect::deny && exact) return false;
    const bool implied = implied_by.contains(operation) &&
                         std::ranges::count(implied_by.at(operation), acl.operation) > 0;
    allowed = allowed || (acl.effect == Effect::allow && (exact || implied));
  }
  return any ? allowed : open;
}

TEST(Authorizer, DecidesAsALinearScan) {
  const std::array authorizers{standard_authorizer(false), standard_authorizer(true)};
  int allowed = 0, asked = 0;
  for (uint64_t seed = 1; seed <= 400; ++seed) {
    SplitMix64 random(seed);
    const auto pick = [&](std::initializer_list<const char*> from) { return from.begin()[random.below(from.size())]; };
    const auto name = [&] {
      std::string out;
      for (uint64_t n = 1 + random.below(4); n > 0; --n) out += pick({"a", "a", "b", "b", "*", "\xc3"});
      return out;
    };
    const auto type = [&] { return random.chance(3, 4) ? ResourceType::topic : ResourceType::group; };
    AclTable acls;
    for (uint64_t n = random.below(60); n > 0; --n) {
      acls.emplace(
          Acl{type(), random.chance(1, 2) ? Pattern::literal : Pattern::prefixed, name(),
              pick({"User:alice", "User:alice2", "User:*", "Group:alice"}), pick({"*", "*", "10.0.0.1"}),
              static_cast<Operation>(2 + random.below(10)), random.chance(1, 4) ? Effect::deny : Effect::allow},
          Uuid());
    }
    const bool open = seed % 2 == 1;
    for (int i = 0; i < 100; ++i, ++asked) {
      const auth::Identity who{pick({"User:alice", "User:alice2", "User:bob"}), pick({"10.0.0.1", "10.0.0.2"})};
      const auto operation = static_cast<Operation>(3 + random.below(9));
      const ResourceType of = type();
      const std::string resource = name();
      const bool expected = by_linear_scan(acls, open, who, operation, of, resource);
      ASSERT_EQ(authorizers.at(seed % 2).allows(acls, who, operation, of, resource), expected)
          << "seed " << seed << ": " << who.principal << " " << name_of(operation) << " " << resource;
      ASSERT_TRUE(!expected || open || authorizers[0].allows_some(acls, who, operation, of)) << "seed " << seed;
      allowed += expected ? 1 : 0;
    }
  }
  EXPECT_GT(allowed, asked / 10);
  EXPECT_LT(allowed, asked * 9 / 10);
}

TEST(Authorizer, OnePrefixDoesNotHideAnother) {  // KAFKA-14265
  const std::vector acls{topic_acl(Effect::allow, Operation::read, "f+"),
                         topic_acl(Effect::deny, Operation::read, "fooa+"),
                         topic_acl(Effect::deny, Operation::read, "foobaq+")};
  EXPECT_TRUE(alice_may(acls, Operation::read, "foobar"));
  EXPECT_FALSE(alice_may(acls, Operation::read, "fooab"));
}

TEST(Authorizer, TheDefaultHoldsOnlyForResourcesWithoutAnyAcl) {  // KAFKA-14435
  const std::vector acls{topic_acl(Effect::allow, Operation::write, "bobs", "User:bob")};
  EXPECT_FALSE(alice_may(acls, Operation::read, "bobs", true));
  EXPECT_TRUE(alice_may(acls, Operation::read, "other", true));
  EXPECT_FALSE(alice_may(acls, Operation::read, "other", false));
}

TEST(Authorizer, AllIsEveryOperationAndADenialImpliesNothing) {  // KAFKA-13697
  const Acl all = topic_acl(Effect::allow, Operation::all, "*");
  EXPECT_TRUE(alice_may({all}, Operation::alter_configs, "t"));
  EXPECT_TRUE(alice_may({all, topic_acl(Effect::deny, Operation::read, "t")}, Operation::describe, "t"));
  EXPECT_FALSE(alice_may({all, topic_acl(Effect::deny, Operation::all, "t")}, Operation::describe, "t"));
}

TEST(Authorizer, AWildcardForTopicsDoesNotOpenTheStateOfServices) {
  std::vector acls{topic_acl(Effect::allow, Operation::all, "*")};
  for (const Operation operation : {Operation::read, Operation::write, Operation::remove, Operation::alter_configs})
    for (const char* topic : {"__weir_jobs", "__weir_alerts", "__weir_audit"})
      EXPECT_FALSE(alice_may(acls, operation, topic)) << topic;
  EXPECT_FALSE(alice_may(acls, Operation::read, "__weir_metrics"));  // it names all topics
  acls.push_back(
      {ResourceType::cluster, Pattern::literal, auth::kAudit, "User:alice", "*", Operation::all, Effect::allow});
  EXPECT_TRUE(alice_may(acls, Operation::read, "__weir_audit"));
  EXPECT_FALSE(alice_may(acls, Operation::write, "__weir_audit"));
}

TEST(Authorizer, SomeResourceIsAllowedUnlessADenialCoversAllOfThem) {
  const auto some = [](const std::vector<Acl>& acls) {
    return standard_authorizer().allows_some(table_of(acls), alice_at(), Operation::write, ResourceType::topic);
  };
  const Acl allow = topic_acl(Effect::allow, Operation::write, "ab+");
  EXPECT_FALSE(some({}));
  EXPECT_TRUE(some({allow, topic_acl(Effect::deny, Operation::write, "ab")}));
  EXPECT_FALSE(some({allow, topic_acl(Effect::deny, Operation::write, "a+")}));
  EXPECT_FALSE(some({allow, topic_acl(Effect::deny, Operation::all, "*")}));
}

TEST(Authorizer, AnAddressMatchesInAnySpelling) {
  Acl acl = topic_acl(Effect::allow, Operation::read, "t");
  acl.host = "0:0:0:0:0:0:0:1";
  const auto from = [&](const char* host) {
    return standard_authorizer().allows(table_of({acl}), alice_at(host), Operation::read, ResourceType::topic, "t");
  };
  EXPECT_TRUE(from("::1"));
  EXPECT_FALSE(from("::2"));
}

TEST(Authorizer, ADeniedRangeWinsInsideAnAllowedOne) {
  Acl allow = topic_acl(Effect::allow, Operation::read, "t"), deny = topic_acl(Effect::deny, Operation::read, "t");
  allow.host = "10.0.0.0/8";
  deny.host = "10.1.2.0/23";
  const auto from = [&](const char* host) {
    return standard_authorizer().allows(table_of({allow, deny}), alice_at(host), Operation::read, ResourceType::topic,
                                        "t");
  };
  for (const char* host : {"10.0.0.0", "10.1.1.255", "10.1.4.0", "10.255.255.255"}) EXPECT_TRUE(from(host)) << host;
  for (const char* host : {"10.1.2.0", "10.1.3.255", "11.0.0.0", "a00::", ""}) EXPECT_FALSE(from(host)) << host;
}

TEST(Authorizer, RefusesSettingsThatWouldNotDoWhatTheySay) {
  EXPECT_TRUE(standard_authorizer().allows_all({"User:CN=node,O=weir"}));
  EXPECT_FALSE(authorizer_with({{"authorizer.class.name", "com.example.Mine"}}).ok());
  EXPECT_FALSE(authorizer_with({{"super.users", "admin"}}).ok());
  EXPECT_FALSE(authorizer_with({{"super.users", "User:a,User:b"}}).ok());
  EXPECT_TRUE(authorizer_with({{"authorizer.class.name", ""}})->allows_all(alice_at()));
}

TEST(NodeAuthority, OnlySuperUsersPassBeforeTheAclsAreKnown) {  // KAFKA-13649
  NodeAuthority authority(standard_authorizer(true));
  const auth::Rights alice(authority, alice_at()), root(authority, {"User:root"});
  EXPECT_TRUE(root.may(Operation::read, ResourceType::topic, "t"));
  EXPECT_EQ(alice.require(Operation::read, ResourceType::topic, "t").code(), ErrorCode::topic_authorization_failed);
  const uint64_t before = alice.version();
  authority.set_acls(std::make_shared<AclTable>());
  EXPECT_TRUE(alice.may(Operation::read, ResourceType::topic, "t"));
  EXPECT_NE(alice.version(), before);
}

TEST(NodeAuthority, NoDecisionSeesHalfOfAChange) {  // KAFKA-14214
  NodeAuthority authority(standard_authorizer());
  const Acl allow = topic_acl(Effect::allow, Operation::read, "t+"),
            deny = topic_acl(Effect::deny, Operation::all, "t");
  const std::array tables{std::make_shared<AclTable>(), std::make_shared<AclTable>(table_of({allow, deny}))};
  std::thread changer([&] {
    for (size_t i = 0; i < 20'000; ++i) authority.set_acls(tables.at(i % 2));
  });
  int allowed = 0;
  for (int i = 0; i < 5'000; ++i)
    allowed += authority.allows(alice_at(), Operation::read, ResourceType::topic, "t") ? 1 : 0;
  changer.join();
  EXPECT_EQ(allowed, 0);
}

TEST(Authorizer, AnAclOnTheClusterClosesItsSecretsToo) {
  const Authorizer open = standard_authorizer(true);
  const auto on = [](const char* name, const char* principal) {
    return Acl{ResourceType::cluster, Pattern::literal, name, principal, "*", Operation::all, Effect::allow};
  };
  const auto may = [&](const std::vector<Acl>& acls, const char* name) {
    return open.allows(table_of(acls), alice_at(), Operation::describe, ResourceType::cluster, name);
  };
  const Acl closed = on(auth::kCluster, "User:ops");
  for (const char* name : {auth::kSecrets, auth::kFiles, auth::kNetwork, auth::kAudit, auth::kDrills}) {
    EXPECT_FALSE(may({closed}, name)) << name;
    EXPECT_TRUE(may({closed, on(name, "User:alice")}, name)) << name;
    EXPECT_TRUE(may({on(auth::kCluster, "User:alice")}, name)) << name;
  }
  EXPECT_FALSE(alice_may({closed}, Operation::read, "__weir_audit", true));
  EXPECT_TRUE(may({closed}, auth::kJobs));
}

TEST(NodeAuthority, OneUserCannotHideTheRefusalsOfOthers) {
  NodeAuthority authority(standard_authorizer());
  for (int i = 0; i < 1000; ++i)
    authority.refused({.who = {"User:alice", std::to_string(i / 100)}, .what = std::to_string(i)});
  authority.refused({.who = {"User:bob", "0"}, .what = "other"});
  const auto noted = authority.take_refusals(MonoTime{1}).noted;
  ASSERT_EQ(noted.size(), 101U);
  EXPECT_EQ(noted.back().what, "other");
}

TEST(NodeAuthority, OneHostCannotHideTheRefusalsOfOthers) {
  NodeAuthority authority(standard_authorizer());
  const MonoTime start{1};
  EXPECT_TRUE(authority.take_refusals(start).noted.empty());
  for (int i = 0; i < 1000; ++i) authority.refused({.who = alice_at(), .what = std::to_string(i)});
  authority.refused({.who = alice_at("10.0.0.2"), .what = "other"});
  const auto first = authority.take_refusals(start + std::chrono::seconds(1));
  ASSERT_EQ(first.noted.size(), 26U);
  EXPECT_EQ(first.noted.back().what, "other");
  const auto later = authority.take_refusals(start + std::chrono::minutes(1));
  EXPECT_TRUE(later.noted.empty());
  EXPECT_EQ(later.left_out, 975U);
  EXPECT_EQ(authority.denials(), 1001U);
}

}  // namespace
}  // namespace weir::broker
