#include "tools/admin/copy/access_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "broker/security/rights/authorizer.h"

namespace weir::copy {
namespace {

using auth::Acl, auth::Effect, auth::Operation, auth::ResourceType;
using Acls = std::set<Acl>;

/// A name that ends in '+' is a prefix.
Acl rule(std::string name, const char* user = "User:a", Effect effect = Effect::allow) {
  const bool is_prefix = name.ends_with('+');
  if (is_prefix) name.pop_back();
  const ResourceType type = name == auth::kCluster ? ResourceType::cluster : ResourceType::topic;
  return {type, is_prefix ? auth::Pattern::prefixed : auth::Pattern::literal, name, user, "*", Operation::all, effect};
}

Access closed_with(Acls acls) { return {std::move(acls), auth::QuotaTable(), false}; }
Access open_with(Acls acls) { return {std::move(acls), auth::QuotaTable(), true}; }

/// A destination that follows its source as a mirror does.
struct Follower {
  Access here;
  AccessRules rules;
  Notes notes{};

  AccessPlan follow(const Access& source) {
    notes.clear();
    AccessPlan plan = plan_access(source, here, rules, notes);
    plan.check_invariants();
    if (here.acls) here.acls->insert(plan.add.begin(), plan.add.end());
    for (const Acl& acl : plan.remove) here.acls->erase(acl);
    for (const auto& [entity, changes] : plan.quotas) {
      for (const auto& [key, value] : changes) {
        (*here.quotas)[entity].erase(key);
        if (value) (*here.quotas)[entity][key] = *value;
      }
    }
    rules.ledger = plan.after;
    return plan;
  }
  bool names(const Acl& acl) const { return std::ranges::count(notes, acl.text(), &Note::name) > 0; }
};

TEST(AccessPlan, OnlyCopiedAclsAreRemoved) {
  Follower mirror{closed_with({rule("both")}), {}};
  mirror.follow(closed_with({rule("a"), rule("both"), rule("cut")}));
  mirror.rules.others = {"cut"};
  EXPECT_TRUE(mirror.follow({.acls_hidden = true}).remove.empty()) << "unknown is not empty";
  mirror.follow(closed_with({}));
  EXPECT_EQ(mirror.here.acls, (Acls{rule("both"), rule("cut")}));
}

TEST(AccessPlan, ACopiedPlaceholderStaysWhileItKeepsTheCopyClosed) {
  const Acl placeholder = rule("pay", kPlaceholderUser, Effect::deny);
  Follower mirror{open_with({}), {.topics = {"pay"}}};
  mirror.follow(closed_with({placeholder}));
  mirror.follow(closed_with({}));
  EXPECT_EQ(mirror.here.acls, Acls{placeholder});
}

TEST(AccessPlanDeathTest, NoPlanRemovesAnAdministratorsAcl) {
  const AccessPlan plan{.remove = {rule("pay")}};
  EXPECT_DEATH(plan.check_invariants(), "an administrator's ACL is never removed");
}

TEST(AccessPlan, ARevocationReachesACopyWhoseOriginalIsGone) {
  Follower mirror{closed_with({}), {.whole = false, .topics = {"pay"}}};
  mirror.follow(closed_with({rule("pay"), rule("p+", "User:b"), rule("pay", "User:c", Effect::deny)}));
  mirror.rules.topics.clear();
  mirror.rules.others = mirror.rules.former = mirror.rules.orphans = {"pay"};
  mirror.follow(closed_with({rule("p+", "User:b"), rule("pay", "User:of-a-new-topic")}));
  EXPECT_EQ(mirror.here.acls, (Acls{rule("pay", "User:b"), rule("pay", "User:c", Effect::deny)}));
}

TEST(AccessPlan, WhatWasCutOverKeepsItsRightsWhileTheCopiesFollow) {
  const auto on_group = [](const char* user, Effect effect = Effect::allow) {
    Acl acl = rule("g", user, effect);
    acl.type = ResourceType::group;
    return acl;
  };
  const auto with_quotas = [](Access access, double value) {
    for (const char* user : {"a", "stays"}) (*access.quotas)[{{"user", user}}]["x"] = value;
    return access;
  };
  Follower mirror{closed_with({}), {.topics = {"shop.moved", "copy"}}};
  mirror.follow(
      with_quotas(closed_with({rule("shop.+"), rule("*", "User:b"), on_group("User:a"), on_group("User:stays")}), 1));
  mirror.rules.topics = {"copy"};
  mirror.rules.others = mirror.rules.former = {"shop.moved"};
  const Access later = with_quotas(closed_with({rule("*", "User:a", Effect::deny), rule("*", "User:new"),
                                                on_group("User:new"), on_group("User:*", Effect::deny)}),
                                   2);
  for (int round = 0; round < 2; ++round) {
    mirror.follow(later);
    EXPECT_EQ(mirror.here.acls, (Acls{rule("shop.+"), rule("shop.moved", "User:b"), on_group("User:a"),
                                      rule("copy", "User:a", Effect::deny), rule("copy", "User:new")}));
    EXPECT_EQ(mirror.here.quotas->at({{"user", "a"}}).at("x"), 1);
    EXPECT_EQ(mirror.here.quotas->at({{"user", "stays"}}).at("x"), 2);
    EXPECT_TRUE(mirror.names(rule("shop.+")));
  }
}

TEST(AccessPlan, NothingIsRemovedForASourceThatHasLostItsData) {
  Access source = closed_with({rule("pay"), rule("*", "User:b")});
  (*source.quotas)[{{"user", "a"}}]["x"] = 1;
  Follower mirror{closed_with({}), {.topics = {"pay"}}};
  mirror.follow(source);
  mirror.rules.topics.clear();
  mirror.rules.others = mirror.rules.former = mirror.rules.orphans = {"pay"};
  mirror.rules.removes = false;
  mirror.follow(closed_with({}));
  EXPECT_EQ(mirror.here, source);
}

TEST(AccessPlan, APartOfTheTopicsBringsOnlyItsRightsAndNamesTheRest) {
  Acl on_group = rule("g");
  on_group.type = ResourceType::group;
  Access source = closed_with(
      {rule("*"), rule("or+", "User:b", Effect::deny), rule("pay+"), rule(auth::kCluster), on_group});
  (*source.quotas)[{{"user", std::nullopt}}]["x"] = 1;
  Follower mirror{closed_with({}), {.whole = false, .topics = {"orders"}, .others = {"payroll", "origins"}}};
  EXPECT_TRUE(mirror.follow(source).quotas.empty());
  EXPECT_EQ(mirror.here.acls, (Acls{rule("orders"), rule("orders", "User:b", Effect::deny)}));
  for (const Acl& acl : *source.acls) EXPECT_TRUE(mirror.names(acl)) << acl.text();
  EXPECT_EQ(std::ranges::count(mirror.notes, "quota", &Note::kind), 1);
}

TEST(AccessPlan, AWideAclOfAnEarlierReleaseStaysUntilItIsRemoved) {
  const Access source = closed_with({rule("*")});
  Follower mirror{source, {.whole = false, .topics = {"orders"}, .ledger = {.copied = {access_hash(rule("*"))}}}};
  mirror.follow(source);
  EXPECT_EQ(mirror.here.acls, (Acls{rule("*"), rule("orders")}));
  mirror.here.acls->erase(rule("*"));
  mirror.follow(source);
  EXPECT_EQ(mirror.here.acls, Acls{rule("orders")});
}

TEST(AccessPlan, AnInterruptedAdditionIsNotTakenForARemoval) {
  const Access source = closed_with({rule("a", "User:a", Effect::deny)});
  Follower mirror{closed_with({}), {}};
  mirror.rules.ledger = plan_access(source, mirror.here, mirror.rules, mirror.notes).during;
  EXPECT_EQ(mirror.follow(source).add, *source.acls);
}

TEST(AccessPlan, AQuotaFollowsUntilItIsChangedHere) {
  const auth::QuotaEntity user{{"user", "a"}};
  const auto with = [&](std::map<std::string, double> values) {
    return Access{.quotas = auth::QuotaTable{{user, std::move(values)}}};
  };
  Follower mirror{with({{"own", 7}}), {}};
  mirror.follow(with({{"own", 1}, {"follows", 1}, {"ends", 1}, {"changed", 1}, {"removed", 1}}));
  mirror.here.quotas->at(user)["changed"] = 7;
  mirror.here.quotas->at(user).erase("removed");
  mirror.follow(with({{"own", 2}, {"follows", 2}, {"changed", 2}, {"removed", 2}}));
  mirror.follow(with({{"follows", 3}, {"removed", 3}}));
  EXPECT_EQ(mirror.here, with({{"own", 7}, {"follows", 3}, {"changed", 7}}));
}

TEST(AccessPlan, NoAclLocksOutTheNodes) {
  const Access source = closed_with({rule(auth::kCluster), rule(auth::kCluster, "User:*", Effect::deny)});
  Notes notes;
  EXPECT_TRUE(plan_access(source, open_with({}), {}, notes).add.empty());
  EXPECT_EQ(plan_access(source, open_with({rule(auth::kCluster, "User:node")}), {}, notes).add,
            Acls{rule(auth::kCluster)});
  EXPECT_EQ(notes.size(), 3U);
}

TEST(Exposure, NamesEachWayInWhichATopicLosesItsProtection) {
  const Access guarded = closed_with({rule("t")}), hidden{.acls_hidden = true};
  const Access all_but_one = closed_with({rule("t", "User:*"), rule("t", "User:b", Effect::deny)});
  const std::vector<std::pair<Access, Access>> exposed{{guarded, {}},
                                                       {closed_with({}), open_with({})},
                                                       {{.acls = Acls()}, open_with({})},
                                                       {guarded, {.acls = Acls()}},
                                                       {guarded, closed_with({rule("*", "User:*")})},
                                                       {guarded, closed_with({rule("t+", auth::kAnonymous)})},
                                                       {all_but_one, {}},
                                                       {all_but_one, closed_with({rule("*", "User:b")})},
                                                       {hidden, {}},
                                                       {hidden, guarded},
                                                       {guarded, hidden}};
  const std::vector<std::pair<Access, Access>> safe{{{}, {}},
                                                    {open_with({rule("other")}), {}},
                                                    {guarded, open_with({rule("t")})},
                                                    {guarded, closed_with({rule("*", "User:auditor")})},
                                                    {all_but_one, all_but_one},
                                                    {hidden, closed_with({})}};
  for (size_t i = 0; i < exposed.size(); ++i) EXPECT_TRUE(Exposure(exposed[i].first, exposed[i].second).of("t")) << i;
  for (size_t i = 0; i < safe.size(); ++i) EXPECT_FALSE(Exposure(safe[i].first, safe[i].second).of("t")) << i;
}

/// Random clusters, judged by the nodes' own authorizer.
class AccessModel {
 public:
  explicit AccessModel(unsigned seed) : random_(seed) {}

  template <class T>
  T pick(const std::vector<T>& values) {
    return values[random_() % values.size()];
  }
  bool coin() { return random_() % 2 == 0; }
  Acl any_acl() {
    Acl acl = rule(pick<std::string>({"*", "a", "ab", "b", "a+", "ab+", "b+", auth::kCluster}),
                   pick<const char*>({"User:x", "User:y", "User:*"}),
                   pick<Effect>({Effect::allow, Effect::allow, Effect::deny}));
    if (acl.type == ResourceType::topic && random_() % 6 == 0) acl.type = ResourceType::group;
    acl.operation = pick<Operation>({Operation::all, Operation::read, Operation::write});
    acl.host = pick<std::string>({"*", "*", "10.0.0.1"});
    return acl;
  }
  Access any_cluster(size_t acls_max) {
    Access out = coin() ? open_with({}) : closed_with({});
    for (size_t n = random_() % (acls_max + 1); n > 0; --n) out.acls->insert(any_acl());
    return out;
  }
  /// Adds an ACL or removes one, and returns it.
  Acl change(Acls& acls) {
    Acl acl = acls.empty() || coin() ? any_acl() : pick<Acl>({acls.begin(), acls.end()});
    if (acls.erase(acl) == 0) acls.insert(acl);
    return acl;
  }

  /// Everything that somebody may do with the resource.
  static std::set<std::string> rights_on(const Access& cluster, ResourceType type, const std::string& name) {
    static const std::array kAuthorizers{authorizer("false"), authorizer("true")};
    auth::AclTable table;
    for (const Acl& acl : cluster.acls.value_or(Acls())) table[acl] = {};
    std::set<std::string> out;
    for (const char* user : {"User:x", "User:y", "User:stranger"})
      for (const char* host : {"10.0.0.1", "10.0.0.2"})
        for (const Operation operation : {Operation::read, Operation::write})
          if (!cluster.acls ||
              kAuthorizers.at(*cluster.open_by_default).allows(table, {user, host}, operation, type, name))
            out.insert(std::string(user).append(host).append(auth::name_of(operation)));
    return out;
  }

 private:
  static broker::Authorizer authorizer(const char* open) {
    config::Warnings warnings;
    return *broker::Authorizer::from(*config::make_broker_config(
        {{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
         {"allow.everyone.if.no.acl.found", open}},
        warnings));
  }

  std::mt19937 random_;
};

TEST(AccessPlan, NoRightOutsideTheChosenTopicsEverChanges) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    AccessModel model(seed);
    Access source = model.any_cluster(6);
    const Access before = model.any_cluster(3);
    Follower mirror{before, {.whole = false, .topics = {"a"}, .others = {"ab"}}};
    for (int round = 0; round < 4; ++round) {
      mirror.follow(source);
      model.change(*source.acls);
      for (const auto& [type, name] : {std::pair(ResourceType::topic, "ab"),
                                       {ResourceType::topic, "b"},
                                       {ResourceType::group, "a"},
                                       {ResourceType::cluster, auth::kCluster}})
        ASSERT_EQ(model.rights_on(mirror.here, type, name), model.rights_on(before, type, name)) << "seed " << seed;
    }
  }
}

TEST(AccessPlan, NobodyWhomTheSourceRefusesIsAllowedHere) {
  int copied = 0, held = 0;
  for (unsigned seed = 0; seed < 400; ++seed) {
    AccessModel model(seed);
    Access source = model.any_cluster(5);
    Follower mirror{seed % 8 == 0 ? Access() : model.any_cluster(0),
                    {.whole = model.coin(), .topics = {"a", "ab", "b"}}};
    std::set<std::string> taken;
    for (int round = 0; round < 5; ++round) {
      const AccessPlan plan = mirror.follow(source);
      for (const std::string& topic : mirror.rules.topics) {
        const auto there = model.rights_on(source, ResourceType::topic, topic);
        const auto here = model.rights_on(mirror.here, ResourceType::topic, topic);
        const bool is_safe = std::ranges::includes(there, here);
        ASSERT_EQ(plan.exposure.of(topic).has_value(), !is_safe) << "seed " << seed << ", topic " << topic;
        ASSERT_TRUE(is_safe || !plan.has_authorizer || !taken.contains(topic)) << "seed " << seed << " opens " << topic;
        if (is_safe) taken.insert(topic);
        ++(is_safe ? copied : held);
      }
      model.change(*source.acls);
    }
  }
  EXPECT_GT(std::min(copied, held), 300);
}

TEST(AccessPlan, NoChangeOfAnAdministratorIsUndone) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    AccessModel model(seed);
    Access source = model.any_cluster(6);
    Follower mirror{closed_with({}), {.whole = model.coin(), .topics = {"a", "ab"}}};
    std::map<Acl, bool> decided;
    for (int round = 0; round < 8; ++round) {
      mirror.follow(source);
      for (const auto& [acl, stays] : decided)
        ASSERT_EQ(mirror.here.acls->contains(acl), stays) << "seed " << seed << ": " << acl.text();
      if (model.coin()) {
        model.change(*source.acls);
        continue;
      }
      const Acl acl = model.change(*mirror.here.acls);
      const bool is_added = mirror.here.acls->contains(acl);
      // An ACL that the source has never had together with this cluster is new when the source gets it.
      const AccessLedger& ledger = mirror.rules.ledger;
      if (is_added || ledger.copied.contains(access_hash(acl)) || ledger.local.contains(access_hash(acl)))
        decided[acl] = is_added;
      else
        decided.erase(acl);
    }
  }
}

}  // namespace
}  // namespace weir::copy
