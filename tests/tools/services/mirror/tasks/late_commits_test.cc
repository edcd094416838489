#include "tools/services/mirror/tasks/late_commits.h"

#include <gtest/gtest.h>

#include "base/text/json_writer.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {
namespace {

/// The topic `t` was cut over at offset 100, when the group `g` stood at 10.
struct LateCommits : testing::Test {
  using Ranges = std::vector<std::pair<Offset, Offset>>;

  LateCommits() {
    state.topics["t"].phase = Phase::cut;
    state.topics["t"].forks = {{100}};
    const CutoverNote cut{"id", {position_hashes("g", group_at(10).at("g")).at("t")}};
    state.notes[cut_key("t")] = JsonWriter().value(cut).take();
  }
  static copy::Groups group_at(Offset offset, const std::string& name = "g") {
    copy::Groups out;
    out[name].offsets[{"t", 0}].offset = offset;
    return out;
  }
  /// As a round does: looks, stores, and gives what is stored.
  Ranges after_round(const copy::Groups& source, const copy::Groups& here) {
    const auto found = late_commits(state, source, [&] { return Result<copy::Groups>(here); });
    late_commits_change(state, *found).apply_to(state);
    EXPECT_TRUE(late_commits_change(state, *found).notes.empty());
    Ranges out;
    for (const Incident& late : incidents_of(state, kLateCommit)) out.emplace_back(late.from, late.end);
    return out;
  }

  State state;
};

TEST_F(LateCommits, LastUntilTheGroupHereHasReachedThem) {
  EXPECT_EQ(after_round(group_at(60), group_at(10)), (Ranges{{10, 60}}));
  EXPECT_EQ(after_round(group_at(130), group_at(60)), (Ranges{{60, 100}})) << "later records are not here";
  EXPECT_EQ(after_round(group_at(130), group_at(100)), Ranges{});
  EXPECT_EQ(after_round(group_at(5, "new"), {}), (Ranges{{0, 5}}));
}

TEST_F(LateCommits, AreNotWhatHappensHereOrHarmsNobody) {
  EXPECT_EQ(after_round(group_at(10), group_at(0)), Ranges{}) << "a reset here";
  EXPECT_EQ(after_round(group_at(10), {}), Ranges{}) << "a deletion here";
  EXPECT_EQ(after_round(group_at(60, "console-consumer-7"), {}), Ranges{});
  state.topics["t"].phase = Phase::returned;
  EXPECT_EQ(after_round(group_at(60), group_at(10)), Ranges{});
}

}  // namespace
}  // namespace weir::mirror
