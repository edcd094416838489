#include <gtest/gtest.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>
#include <tuple>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "tests/tools/model/scene.h"
#include "tools/admin/copy/faults.h"
#include "tools/admin/manage/errors.h"

namespace weir::model {
namespace {

struct Played {
  Transcript transcript;
  Status verdict = manage::failed("the history does not end");
  uint64_t trace_hash = 0;
};

bool is_verbose() { return std::getenv("WEIR_MODEL_VERBOSE") != nullptr; }

void print_log_line(diag::Level, std::string_view line) {
  fmt::print(stderr, "{:9.3f}  [{}] {}\n", static_cast<double>(mono_clock_ms()) / 1000, sim::SimRuntime::running_node,
             line);
}

Status play_history(Scene& scene) {
  TRY(scene.weir.start());
  if (scene.random.chance(2, 3)) {
    TRY_ASSIGN(const bool has_moved, play_move(scene));
    if (!has_moved || scene.random.chance(1, 2)) return {};
  }
  return play_backups(scene);
}

Played play_seed(uint64_t seed) {
  diag::set_level(is_verbose() ? diag::Level::info : diag::Level::off);
  diag::set_sink(print_log_line);
  Played played;
  sim::SimWorld world(seed);
  Fibers fibers(world);
  fibers.spawn(world.add_node("applications").start_shard(), [&] {
    Scene scene(fibers, played.transcript);
    played.verdict = play_history(scene);
  });
  EXPECT_TRUE(fibers.run(std::chrono::hours(1))) << "seed " << seed << " leaves a thread running";
  played.trace_hash = world.trace_hash();
  return played;
}

TEST(Model, SeedsKeepTheRule) {
  unsigned first = 1, last = 40;
  if (const char* seeds = std::getenv("WEIR_MODEL_SEEDS"))
    if (std::sscanf(seeds, "%u-%u", &first, &last) == 1) last = first;
  std::map<std::string, int> successes;
  for (unsigned seed = first; seed <= last; ++seed) {
    const Played played = play_seed(seed);
    if (!played.verdict)
      ADD_FAILURE() << played.transcript.text << "WEIR_MODEL_SEEDS=" << seed << ": "
                    << manage::explain(played.verdict.error());
    else if (is_verbose())
      fmt::print("{}", played.transcript.text);
    for (const auto& [command, count] : played.transcript.successes) successes[command] += count;
  }
  // Commands that always refused would keep the rule, too.
  for (const char* command :
       {"mirror start", "mirror cutover", "mirror back", "mirror stop", "backup create", "backup prune", "restore"}) {
    fmt::print("{:5} times exit code 0: weir {}\n", successes[command], command);
    EXPECT_TRUE(successes[command] > 0 || last - first < 20) << command;
  }
}

/// The search begins at a seed that caught the bug when this was written, and goes on if the histories have changed.
TEST(Model, CatchesDeliberateBugs) {
  using copy::Faults;
  for (const auto& [name, bug, first_seed] : {std::tuple("offsets_given_again", &Faults::offsets_given_again, 6U),
                                              std::tuple("only_disks_get_lost", &Faults::only_disks_get_lost, 2U),
                                              std::tuple("one_backup_for_all", &Faults::one_backup_for_all, 14U),
                                              std::tuple("restored_topic_is_new", &Faults::restored_topic_is_new, 20U),
                                              std::tuple("damage_ends_backup", &Faults::damage_ends_backup, 3U),
                                              std::tuple("groups_seem_early", &Faults::groups_seem_early, 1U)}) {
    copy::faults().*bug = true;
    Status verdict;
    unsigned seed = first_seed;
    while ((verdict = play_seed(seed).verdict) && seed < first_seed + 100) ++seed;
    copy::faults().*bug = false;
    ASSERT_FALSE(verdict.ok()) << name << " is not caught";
    fmt::print("{} is caught by seed {}: {:.200}\n", name, seed, manage::explain(verdict.error()));
    EXPECT_TRUE(play_seed(seed).verdict.ok()) << "seed " << seed << " fails without " << name << ", too";
  }
}

TEST(Model, TheSeedDecidesEverything) {
  const Played once = play_seed(1), again = play_seed(1);
  EXPECT_EQ(once.transcript.text, again.transcript.text);
  EXPECT_EQ(once.trace_hash, again.trace_hash);
}

}  // namespace
}  // namespace weir::model
