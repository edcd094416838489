#include "processor/host/table/kept_logins.h"

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <set>

#include <fmt/format.h>

#include "base/util/rng.h"

namespace weir::processor::host {
namespace {

class OnlyAdminMay final : public auth::Authority {
 public:
  bool enforces() const override { return true; }
  bool allows_all(const auth::Identity& who) const override { return who.principal == "User:admin"; }
  bool allows(const auth::Identity& who, auth::Operation, auth::ResourceType, std::string_view) const override {
    return allows_all(who);
  }
  bool allows_some(const auth::Identity& who, auth::Operation, auth::ResourceType) const override {
    return allows_all(who);
  }
  uint64_t version() const override { return 0; }
  void refused(auth::Refusal) override {}
};

std::string script_with_login(const std::string& host, const std::string& password) {
  return fmt::format("CREATE TABLE t (k INT) WITH ('url' = 'http://u:{}@{}/in'); SELECT 1", password, host);
}

void drop_job(KeptLogins& kept, const std::string& owner, const std::string& name, const std::string& sql) {
  JobDefinition job{"id", name, sql};
  job.owner = service::Owner{{owner}};
  job.keep_passwords_apart();
  const service::StateRecord record = SealedLogins::of(job, std::to_string(kept.all().size()))->record();
  ASSERT_TRUE(kept.replay(record.key.substr(record.key.find('/') + 1), ConstBytes(*record.value)).ok());
}

TEST(KeptLogins, APasswordGoesOnlyToItsAddressAndForItsOwner) {
  OnlyAdminMay authority;
  const std::vector<std::string> users = {"User:admin", "User:ann", "User:bob"}, names = {"a", "b", "c"},
                                 hosts = {"one", "two"};
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    SplitMix64 random(seed);
    const auto any_of = [&](const std::vector<std::string>& all) { return all[random.below(all.size())]; };
    KeptLogins kept;
    std::map<std::array<std::string, 3>, std::string> model;  // the last script, by owner, name and host
    for (int step = 0; step < 40; ++step) {
      const std::string user = any_of(users), name = any_of(names), host = any_of(hosts);
      if (random.below(3) == 0) {
        model[{user, name, host}] = script_with_login(host, fmt::format("s3cret{}", step));
        drop_job(kept, user, name, model[{user, name, host}]);
        continue;
      }
      std::set<std::string> allowed;
      for (const auto& [key, script] : model)
        if (key[2] == host && (key[0] == user || user == "User:admin")) allowed.insert(script);
      const std::string shown = script_with_login(host, "***");
      const auto got = with_known_passwords(shown, name, {authority, {user}}, {kept.all().begin(), kept.all().end()});
      if (const auto own = model.find({user, name, host}); own != model.end())
        EXPECT_EQ(*got, own->second) << seed;
      else if (got)
        EXPECT_TRUE(allowed.empty() ? *got == shown : allowed.contains(*got)) << seed << ": " << *got;
      else
        EXPECT_GT(allowed.size(), 1U) << seed;
    }
  }
}

TEST(KeptLogins, TwoJobsWithOtherPasswordsAreNotGuessedBetween) {
  KeptLogins kept;
  drop_job(kept, "User:ann", "a", script_with_login("one", "first"));
  drop_job(kept, "User:ann", "b", script_with_login("one", "second"));
  const std::vector<SealedLogins> known(kept.all().begin(), kept.all().end());
  EXPECT_EQ(with_known_passwords(script_with_login("one", "***"), "c", {}, known).code(), ErrorCode::invalid_argument);
  EXPECT_EQ(*with_known_passwords(script_with_login("one", "typed"), "c", {}, known),
            script_with_login("one", "typed"));
}

TEST(KeptLogins, OneUserCannotPushOutThoseOfAnother) {
  KeptLogins kept;
  drop_job(kept, "User:ann", "a", script_with_login("one", "s3cret"));
  SealedLogins flood = kept.all().front();
  flood.owner = "User:bob";
  for (size_t n = 0; n < 2 * KeptLogins::kJobsMax; ++n) {
    flood.job = std::to_string(n);
    ASSERT_TRUE(kept.replay("", ConstBytes(*flood.record().value)).ok());
  }
  EXPECT_LE(kept.all().size(), KeptLogins::kJobsMax + KeptLogins::kJobsMax / 8);
  EXPECT_EQ(kept.all().front().owner, "User:ann");
}

}  // namespace
}  // namespace weir::processor::host
