#include "broker/security/rights/quota_budgets.h"

#include <gtest/gtest.h>

#include <bit>
#include <vector>

namespace weir::broker {
namespace {

using auth::Quota;
using auth::QuotaEntity;

constexpr MonoTime kQuotaStart{1'000'000'000'000};
const std::optional<std::string> kAnyName;

QuotaBudgets budgets_with(Quota quota, const std::map<QuotaEntity, double>& limits, BudgetLimits sizes = {}) {
  auth::QuotaTable table;
  for (const auto& [entity, limit] : limits) table[entity][quota_key(quota)] = limit;
  QuotaBudgets budgets(quota, {}, sizes);
  budgets.set(table);
  return budgets;
}

/// In the order of precedence, for the user "u" with the client id "c".
std::vector<QuotaEntity> quota_levels() {
  return {{{"user", "u"}, {"client-id", "c"}},
          {{"user", "u"}, {"client-id", kAnyName}},
          {{"user", "u"}},
          {{"user", kAnyName}, {"client-id", "c"}},
          {{"user", kAnyName}, {"client-id", kAnyName}},
          {{"user", kAnyName}},
          {{"client-id", "c"}},
          {{"client-id", kAnyName}}};
}

TEST(QuotaBudgets, TheFirstOfTheEightLevelsApplies) {
  const auto levels = quota_levels();
  for (unsigned chosen = 1; chosen < 256; ++chosen) {
    std::map<QuotaEntity, double> limits;
    for (unsigned i = 0; i < 8; ++i)
      if ((chosen >> i) & 1) limits[levels[i]] = 100 + i;
    EXPECT_EQ(budgets_with(Quota::produce, limits).charge({"u", "c"}, 0, kQuotaStart).room,
              10 * (100 + std::countr_zero(chosen)))
        << chosen;
  }
}

TEST(QuotaBudgets, ALevelWithOtherKeysDoesNotHideALaterOne) {
  QuotaBudgets budgets(Quota::produce, {});
  budgets.set({{{{"user", "u"}}, {{auth::kConsumerByteRate, 1}}},
               {{{"ip", kAnyName}}, {{auth::kConnectionCreationRate, 1}}},
               {{{"client-id", "c"}}, {{auth::kProducerByteRate, 7}}}});
  EXPECT_EQ(budgets.charge({"u", "c"}, 0, kQuotaStart).room, 70);
  EXPECT_EQ(budgets.charge({"u", "d"}, 1e9, kQuotaStart).delay, 0ms);
}

TEST(QuotaBudgets, ABudgetIsSharedByThoseWhomItsLevelDoesNotTellApart) {
  for (const QuotaEntity& level : quota_levels()) {
    QuotaBudgets budgets = budgets_with(Quota::fetch, {{level, 100}});
    ASSERT_EQ(budgets.charge({"u", "c"}, 1500, kQuotaStart).delay, 5s);
    EXPECT_EQ(budgets.charge({"u", "d"}, 0, kQuotaStart).delay, level.contains("client-id") ? 0s : 5s);
    EXPECT_EQ(budgets.charge({"v", "c"}, 0, kQuotaStart).delay, level.contains("user") ? 0s : 5s);
  }
}

/// KAFKA-9980, KAFKA-9942.
TEST(QuotaBudgets, NoNameIsTakenForTheDefault) {
  for (const char* name : {"<default>", "*", "="}) {
    QuotaBudgets budgets = budgets_with(Quota::produce, {{{{"client-id", name}}, 1}});
    EXPECT_EQ(budgets.charge({"u", "c"}, 100, kQuotaStart).delay, 0s);
    EXPECT_EQ(budgets.charge({"u", name}, 100, kQuotaStart).delay, 90s);
  }
  EXPECT_EQ(budgets_with(Quota::produce, {{{{"client-id", kAnyName}}, 1}}).charge({"u", ""}, 100, kQuotaStart).delay,
            90s);
}

TEST(QuotaBudgets, TheDelayIsTheExcessAsAShareOfTheQuotaTimesTheWindow) {
  QuotaBudgets budgets = budgets_with(Quota::produce, {{{{"user", "u"}}, 500}});
  MonoTime now = kQuotaStart;
  for (int i = 0; i < 10; ++i, now = now + 1s) EXPECT_EQ(budgets.charge({"u", "c"}, 400, now).delay, 0s);
  now = now + 500ms;
  const Standing over = budgets.charge({"u", "c"}, 2300, now);
  EXPECT_EQ(over.delay, 2100ms) << "6,300 bytes in 10.5 s";
  EXPECT_EQ(budgets.charge({"u", "c"}, 0, now + over.wait).delay, 0s);
}

TEST(QuotaBudgets, AClientThatObeysGetsItsQuotaWhateverTheSizeOfItsRequests) {
  for (const double size : {10.0, 900.0, 5000.0, 30'000.0}) {
    QuotaBudgets budgets = budgets_with(Quota::produce, {{{{"user", "u"}}, 1000}});
    double sent = 0;
    for (MonoTime now = kQuotaStart; now < kQuotaStart + 3000s; sent += size)
      now = now + 1ms + budgets.charge({"u", "c"}, size, now).delay;
    // The last request is sent before it is paid for, so a window holds up to one more than the quota.
    EXPECT_GT(sent / 3000, 900) << size;
    EXPECT_LT(sent / 3000, size < 10'000 ? 1100 + size / 10 : 1510) << size;
  }
}

TEST(QuotaBudgets, ALongDelayOutlastsTheWindowsUnlessTheQuotaIsRaised) {
  QuotaBudgets budgets = budgets_with(Quota::fetch, {{{{"user", "u"}}, 10}});
  EXPECT_EQ(budgets.charge({"u", "c"}, 1100, kQuotaStart).delay, 100s);
  EXPECT_EQ(budgets.charge({"u", "c"}, 0, kQuotaStart + 60s).delay, 40s);
  budgets.set({{{{"user", "u"}}, {{auth::kConsumerByteRate, 1000}}}});
  EXPECT_EQ(budgets.charge({"u", "c"}, 0, kQuotaStart + 60s).delay, 0s);
}

TEST(QuotaBudgets, ExtremeQuotasGiveDelaysThatFitAResponse) {
  const double infinite = std::numeric_limits<double>::infinity();
  for (const Quota quota : {Quota::time, Quota::mutation})
    EXPECT_EQ(budgets_with(quota, {{{{"user", "u"}}, infinite}}).charge({"u", "c"}, 1e9, kQuotaStart).delay, 0s);
  EXPECT_EQ(budgets_with(Quota::time, {{{{"user", "u"}}, 1e-300}}).charge({"u", "c"}, 1, kQuotaStart).delay, 1s);
  EXPECT_EQ(budgets_with(Quota::mutation, {{{{"user", "u"}}, 1e-300}}).charge({"u", "c"}, 1, kQuotaStart).delay,
            std::chrono::milliseconds(INT32_MAX));
}

TEST(QuotaBudgets, MutationsComeFromABucket) {
  QuotaBudgets budgets = budgets_with(Quota::mutation, {{{{"user", "u"}}, 2}});
  EXPECT_EQ(budgets.charge({"u", "c"}, 30, kQuotaStart).delay, 4s) << "the bucket holds 22";
  EXPECT_EQ(budgets.charge({"u", "c"}, 0, kQuotaStart + 3s).delay, 1s);
  EXPECT_EQ(budgets.charge({"u", "c"}, -6, kQuotaStart + 3s).room, 4);
  EXPECT_EQ(budgets.charge({"u", "c"}, 0, kQuotaStart + 100s).room, 22);
}

TEST(QuotaBudgets, NewClientIdsNeitherGrowTheStateNorPushOutABudget) {
  QuotaBudgets budgets = budgets_with(Quota::produce,
                                      {{{{"user", kAnyName}, {"client-id", kAnyName}}, 100}, {{{"user", "u"}}, 100}},
                                      {.per_user = 10, .all = 50});
  ASSERT_EQ(budgets.charge({"u", "c"}, 1500, kQuotaStart).delay, 5s);
  int passed = 0;
  for (int i = 0; i < 1000; ++i) passed += budgets.charge({"v", std::to_string(i)}, 1000, kQuotaStart).delay == 0s;
  EXPECT_EQ(passed, 11) << "ten have their own budget, and the others share one";
  EXPECT_EQ(budgets.charge({"w", "c"}, 1000, kQuotaStart).delay, 0s);
  for (int i = 0; i < 1000; ++i) budgets.charge({std::to_string(i), std::to_string(i)}, 1, kQuotaStart);
  EXPECT_LE(budgets.size(), 101U);
  EXPECT_EQ(budgets.charge({"u", "new"}, 0, kQuotaStart).delay, 5s);
  budgets.charge({"u", "c"}, 0, kQuotaStart + 20'000s);
  EXPECT_EQ(budgets.size(), 1U);
}

}  // namespace
}  // namespace weir::broker
