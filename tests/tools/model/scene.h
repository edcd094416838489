#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/tools/admin/backup/memory_store.h"
#include "tests/tools/model/application.h"
#include "tests/tools/model/fibers.h"

namespace weir::model {

/// What a history leaves for its reader.
struct Transcript {
  std::string text;
  std::map<std::string, int> successes;  // by command: how often it has ended with exit code 0
};

/// Something that may happen next. It returns an error if the rule is broken.
struct Step {
  uint64_t weight;  // 0: not now
  std::function<Status()> take;
};

/// A command line of the operator.
struct Command {
  std::string name, options;
  /// Returns an error where `weir` exits with 1.
  std::function<Status(client::Client&)> run;
  /// The error with which a second run says that an interrupted one had done everything.
  ErrorCode if_done = ErrorCode::none;
  /// What others do while its first run lasts.
  std::function<Status(const bool& ended)> meanwhile{};
};

/// The error for a refusal that nothing justifies.
Status false_alarm(const Command& command);

/// The clusters, applications and backups of a history, and the operator's terminal. Use it from a fiber.
class Scene {
 public:
  Scene(Fibers& fibers, Transcript& transcript);
  ~Scene();

  /// Adds a line to the transcript.
  void note(const std::string& what);
  void sleep(Duration time) { fibers_.sleep(time); }
  /// Often no time at all, so that the next step meets what the last one has left unfinished.
  void idle();
  /// Moves the wall clocks of all machines ahead.
  void skip_time(Duration time);
  Status take_one_of(const std::vector<Step>& steps);

  /// Runs a command against `weir`. It may be killed, or a node may be. A run that fails is repeated, as a script or an
  /// impatient person would. Returns whether the last run has ended with exit code 0.
  Result<bool> run(const Command& command);
  /// The same for a command that has no reason to refuse.
  Status must(const Command& command);

  Status add_application(Site& home);
  Application& any_application() { return applications[random.below(applications.size())]; }
  /// What applications and machines do, whatever the operator is busy with.
  std::vector<Step> everyday_steps();
  /// Checks the rule for every application, at its home.
  Status check_all();

  SplitMix64 random;
  Site source, weir;
  bool source_may_crash = false;
  int crashes = 0;                   // Nodes have crashed this often so far.
  std::set<int64_t> weir_killed_ms;  // by the monotonic clock
  std::vector<Application> applications;
  backup::MemoryStore store;

 private:
  struct Process;
  struct Runs;
  Status run_once(const Command& command, bool first, Runs& runs);
  Status disturb(Process& process, Runs& runs);
  Status crash_a_node();

  Fibers& fibers_;
  Transcript& transcript_;
  sim::SimNode& terminal_;
  Duration skipped_{0};
  int applications_made_ = 0;
  std::set<int64_t> schema_ids_;
};

/// Moves the applications from the source to Weir, and perhaps back. Returns whether they all run on Weir at the end,
/// without a mirror.
Result<bool> play_move(Scene& scene);
/// Backs Weir up, loses topics or all of it, and restores them.
Status play_backups(Scene& scene);

}  // namespace weir::model
