#include "tests/processor/job/live_model.h"

#include <gtest/gtest.h>

#include "processor/faults.h"
#include "tests/processor/job/seed_count.h"

namespace weir::processor::live_model {
namespace {

using enum Role;

// The time of a window's row is that of its last record, so `due_ms` covers the window.
constexpr Form kForms[] = {
    {"tumble",
     "SELECT MAX(ts), SUM(v) FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), INTERVAL '2' SECOND)) "
     "GROUP BY window_start, window_end, k",
     {waited_for, none},
     2000},
    {"hop_over_union",
     "WITH u AS (SELECT * FROM a UNION ALL SELECT * FROM b) SELECT MAX(ts), SUM(v) * 100 + EXTRACT(SECOND FROM "
     "window_end) "
     "FROM TABLE(HOP(TABLE u, DESCRIPTOR(et), INTERVAL '1' SECOND, INTERVAL '3' SECOND)) "
     "GROUP BY window_start, window_end",
     {waited_for, waited_for},
     3000},
    {"sessions",
     "SELECT MAX(ts), SUM(v) FROM TABLE(SESSION(TABLE a PARTITION BY k, DESCRIPTOR(et), INTERVAL '0.6' SECOND)) "
     "GROUP BY window_start, window_end, k",
     {waited_for, none},
     600},
    {"over", "SELECT ts, SUM(v) OVER (PARTITION BY k ORDER BY et) FROM a", {waited_for, none}},
    {"first_rows",
     "SELECT ts, v FROM a QUALIFY ROW_NUMBER() OVER (PARTITION BY ts / 3000 ORDER BY et) = 1",
     {waited_for, none},
     1,
     true},
    {"pattern",
     "SELECT t, n FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY et MEASURES Y.ts AS t, X.v AS n "
     "PATTERN (X Y) DEFINE Y AS Y.v > X.v)",
     {waited_for, none},
     1},
    {"window_rank",
     "SELECT ts, v FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY v, ts) AS place "
     "FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), INTERVAL '2' SECOND))) WHERE place <= 2",
     {waited_for, none},
     2000},
    {"union_of_windows",
     "SELECT MAX(ts), SUM(v) FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), INTERVAL '2' SECOND)) "
     "GROUP BY window_start, window_end UNION ALL "
     "SELECT MAX(ts), SUM(v) FROM TABLE(TUMBLE(TABLE b, DESCRIPTOR(et), INTERVAL '3' SECOND)) "
     "GROUP BY window_start, window_end",
     {waited_for, waited_for},
     3000},
    {"window_join",
     "SELECT l.t, l.n * 1000 + r.n FROM "
     "(SELECT window_start, window_end, MAX(ts) AS t, SUM(v) AS n FROM "
     "TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), INTERVAL '2' SECOND)) GROUP BY window_start, window_end) l JOIN "
     "(SELECT window_start, window_end, SUM(v) AS n FROM "
     "TABLE(TUMBLE(TABLE b, DESCRIPTOR(et), INTERVAL '2' SECOND)) GROUP BY window_start, window_end) r "
     "ON l.window_start = r.window_start AND l.window_end = r.window_end",
     {waited_for, waited_for},
     2000},
    {"outer_interval_join",
     "SELECT a.ts, b.ts FROM a LEFT JOIN b ON a.k = b.k AND b.et BETWEEN a.et AND a.et + INTERVAL '1' SECOND",
     {waited_for, waited_for},
     1001},
    {"inner_interval_join",
     "SELECT b.ts, a.ts FROM a JOIN b ON a.k = b.k AND b.et BETWEEN a.et AND a.et + INTERVAL '1' SECOND",
     {none, none}},
    {"temporal_join",
     "WITH newest AS (SELECT k, ts, et FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY et DESC) AS place "
     "FROM b) WHERE place = 1) SELECT a.ts, r.ts FROM a LEFT JOIN newest FOR SYSTEM_TIME AS OF a.et AS r ON a.k = r.k",
     {waited_for, versions},
     0,
     true},
    // Each row of `b` has one window as its partner, which closes after the row has come.
    {"windows_before_a_join",
     "SELECT GREATEST(w.t, b.ts), b.ts FROM (SELECT MAX(ts) AS t FROM "
     "TABLE(TUMBLE(TABLE a, DESCRIPTOR(et), INTERVAL '2' SECOND)) GROUP BY window_start, window_end) w "
     "JOIN b ON w.t / 2000 = b.ts / 2000",
     {waited_for, joined},
     2000,
     true},
};

const Form& form_named(std::string_view name) {
  return *std::ranges::find(kForms, name, [](const Form& form) { return std::string_view(form.name); });
}

class LiveModel : public testing::TestWithParam<Form> {};

TEST_P(LiveModel, GivesTheRowsOfTheBoundedRunWhenTheyAreDue) {
  for (const Option option : {Option::none, Option::idle_timeout, Option::max_wait})
    for (uint64_t seed = 1; seed <= seed_count(4); ++seed)
      ASSERT_EQ(live_model::Run(GetParam(), option, seed).check(), "") << "option " << int(option) << ", seed " << seed;
}

INSTANTIATE_TEST_SUITE_P(Forms, LiveModel, testing::ValuesIn(kForms), [](const auto& one) { return one.param.name; });

std::string first_fault(const char* form, Option option, WeirVersion level = kNewestLevel) {
  std::string fault;
  for (uint64_t seed = 1; seed <= 40 && fault.empty(); ++seed)
    fault = live_model::Run(form_named(form), option, seed, level).check();
  return fault;
}

TEST(LiveModelWithABug, FindsRecordsThatAreLateForLackOfALook) {
  faults().rest_unconfirmed = true;
  EXPECT_TRUE(first_fault("tumble", Option::idle_timeout).contains("is late"));
  faults().rest_unconfirmed = false;
}

TEST(LiveModelWithABug, FindsABacklogThatFillsTheState) {
  faults().leads_unchecked = true;
  for (const char* form : {"tumble", "inner_interval_join"})
    EXPECT_TRUE(first_fault(form, Option::none).contains("the state has")) << form;
  faults().leads_unchecked = false;
}

TEST(LiveModelOfLevel6, FindsTheStepsThatWaitForEverything) {
  for (const auto& [name, option] : {std::pair("temporal_join", Option::none),
                                     {"temporal_join", Option::idle_timeout},
                                     {"inner_interval_join", Option::none},
                                     {"hop_over_union", Option::idle_timeout},
                                     {"windows_before_a_join", Option::none}}) {
    const std::string fault = first_fault(name, option, kOldestLevel);
    EXPECT_NE(fault, "") << name;
    EXPECT_FALSE(fault.contains("bounded run")) << name << ": its rows come late, but they are right";
  }
}

}  // namespace
}  // namespace weir::processor::live_model
