#include "tests/tools/model/scene.h"

#include <atomic>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "base/util/clock.h"
#include "tools/admin/manage/errors.h"

namespace weir::model {

/// One run of a command.
struct Scene::Process {
  std::atomic<bool> killed{false};
  bool ended = false;
  Status exit;
};

/// All runs of a command so far.
struct Scene::Runs {
  bool disturbed = false;
  Status exit;  // The last run ended with this.
};

Status false_alarm(const Command& command) {
  return manage::failed(fmt::format("`weir {}` refuses, although it would lose nothing", command.name));
}

Scene::Scene(Fibers& fibers, Transcript& transcript)
    : random(fibers.world().random().next()),
      source(fibers.world(), "source", random.chance(1, 8) ? 3 : 1),
      weir(fibers.world(), "weir", random.chance(1, 5) ? 3 : 1),
      fibers_(fibers),
      transcript_(transcript),
      terminal_(fibers.world().add_node("terminal")) {
  constexpr uint64_t kEventsPerCheck = 16;
  fibers.world().after_each_event([this] {
    if (fibers_.world().events() % kEventsPerCheck != 0) return;
    source.check_services();
    weir.check_services();
  });
}

Scene::~Scene() { fibers_.world().after_each_event(nullptr); }

void Scene::note(const std::string& what) {
  transcript_.text += fmt::format("{:9.3f}  {}\n", static_cast<double>(fibers_.world().now().ns) / 1e9, what);
}

void Scene::idle() {
  if (random.chance(1, 2)) sleep(std::chrono::milliseconds(random.below(4000)));
}

void Scene::skip_time(Duration time) {
  skipped_ += time;
  for (size_t i = 0; i < fibers_.world().node_count(); ++i) fibers_.world().node(i).set_clock(0, skipped_);
}

Status Scene::take_one_of(const std::vector<Step>& steps) {
  uint64_t total = 0;
  for (const Step& step : steps) total += step.weight;
  uint64_t drawn = random.below(total);
  auto chosen = steps.begin();
  for (; drawn >= chosen->weight; ++chosen) drawn -= chosen->weight;
  return chosen->take();
}

Status Scene::crash_a_node() {
  Site& site = source_may_crash && random.chance(1, 3) ? source : weir;
  const auto node = static_cast<int>(random.below(static_cast<uint64_t>(site.nodes())));
  note(fmt::format("node {} of {} is killed, and starts again", node + 1, site.name()));
  site.kill(node);
  ++crashes;
  if (&site == &weir) weir_killed_ms.insert(mono_clock_ms());
  sleep(std::chrono::milliseconds(random.below(1000)));
  return site.start();
}

Status Scene::disturb(Process& process, Runs& runs) {
  // A command takes anything from milliseconds to seconds.
  const auto delay = std::chrono::microseconds(random.below(uint64_t{1000} << random.below(13)));
  fibers_.wait(&process, fibers_.world().now() + delay);
  if (process.ended) return {};
  runs.disturbed = true;
  if (random.chance(1, 2)) return crash_a_node();
  note("the command is killed");
  process.killed = true;
  store.changes_left = 0;
  terminal_.kill();
  return {};
}

Status Scene::run_once(const Command& command, bool first, Runs& runs) {
  note(fmt::format("$ weir {} {}", command.name, command.options));
  Process process;
  const MonoTime began = fibers_.world().now();
  const bool disturbs = first && random.chance(1, 2);
  if (disturbs && random.chance(1, 3)) store.changes_left = static_cast<int>(random.below(8));
  fibers_.spawn(terminal_.start_shard(), [&] {
    client::ClientOptions options = weir.client_options();
    options.stop = options.connection.abandon = &process.killed;
    client::Client client(options);
    process.exit = command.run(client);
    process.ended = true;
    fibers_.notify(&process);
  });
  Status others;
  if (disturbs)
    others = disturb(process, runs);
  else if (first && command.meanwhile)
    others = command.meanwhile(process.ended);
  while (!process.ended) fibers_.wait(&process);
  if (!process.killed) terminal_.kill();
  if (process.killed) process.exit = manage::failed("killed");
  runs.disturbed |= std::exchange(store.changes_left, INT32_MAX) < 0;
  // A lock is ignored once its process has ended, but here all commands have the process id of the test.
  std::erase_if(store.objects, [](const auto& object) { return object.first.starts_with("locks/"); });
  note(process.exit ? "exit code 0" : "exit code 1: " + manage::explain(process.exit.error()));
  runs.exit = process.exit;
  if (!runs.disturbed && fibers_.world().now() - began > 90s)
    return manage::failed(fmt::format("`weir {}` keeps the applications waiting", command.name));
  return others;
}

Result<bool> Scene::run(const Command& command) {
  Runs runs;
  TRY(run_once(command, true, runs));
  for (int repeats = runs.disturbed ? 2 : 1; !runs.exit && repeats > 0; --repeats) {
    TRY(run_once(command, false, runs));
    if (runs.disturbed && runs.exit.code() == command.if_done) runs.exit = {};
  }
  if (runs.exit) ++transcript_.successes[command.name];
  return runs.exit.ok();
}

Status Scene::must(const Command& command) {
  TRY_ASSIGN(const bool succeeded, run(command));
  return succeeded ? Status() : false_alarm(command);
}

Status Scene::add_application(Site& home) {
  const std::string name = fmt::format("app{}", ++applications_made_);
  note(fmt::format("{} is installed on {}", name, home.name()));
  return applications.emplace_back(name, home, random, schema_ids_).install();
}

std::vector<Step> Scene::everyday_steps() {
  const auto by_an_application = [this](const char* what, Status (Application::*action)()) {
    return [this, what, action] {
      Application& application = any_application();
      note(fmt::format("{} {} on {}", application.name(), what, application.home().name()));
      return (application.*action)();
    };
  };
  return {{12, by_an_application("works", &Application::work)},
          {2, by_an_application("trims its topic", &Application::trim)},
          {1, by_an_application("adds a partition", &Application::add_partition)},
          {2, by_an_application("changes the auditor's right", &Application::toggle_auditor)},
          {2, by_an_application("registers a schema", &Application::register_schema)},
          {1, [this] { return crash_a_node(); }}};
}

Status Scene::check_all() {
  for (Application& application : applications) {
    TRY(application.recover());
    TRY(application.check(application.home()));
  }
  return {};
}

}  // namespace weir::model
