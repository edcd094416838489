// An operator moves applications with `weir mirror`, and makes the mistakes that people make.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "tests/tools/model/backup_commands.h"
#include "tests/tools/model/running_consumer.h"
#include "tools/admin/manage/acls.h"
#include "tools/admin/manage/errors.h"
#include "tools/cli/copy/mirror_task.h"

namespace weir::model {
namespace {

class MoveHistory {
 public:
  explicit MoveHistory(Scene& scene) : scene_(scene), source_(scene.source), weir_(scene.weir) {}

  Result<bool> play() {
    scene_.source_may_crash = true;
    TRY(source_.start());
    for (uint64_t left = 1 + scene_.random.below(3); left > 0; --left) TRY(scene_.add_application(source_));
    TRY(scene_.any_application().work());
    // Only a source that has a schema gets ids of its own to give out after a cutover.
    TRY(scene_.any_application().register_schema());
    TRY(start());
    for (int left = 24; left > 0 && !over_; --left) {
      TRY(scene_.take_one_of(next_steps()));
      scene_.idle();
    }
    if (!over_ && !returned_) TRY(cut_over_all());
    if (!over_) TRY(stop());
    const bool has_moved = over_ && on(source_).empty();
    if (has_moved) {
      source_.kill_all();
      scene_.source_may_crash = false;
    }
    return has_moved;
  }

 private:
  using Applications = std::vector<Application*>;

  Applications on(const Site& site) {
    Applications found;
    for (Application& application : scene_.applications)
      if (&application.home() == &site) found.push_back(&application);
    return found;
  }
  Application& one_on(const Site& site) {
    const Applications all = on(site);
    return *all[scene_.random.below(all.size())];
  }

  std::vector<Step> next_steps() {
    const bool copies = !on(source_).empty() && !returned_ && !all_cut_, has_cut = !on(weir_).empty();
    const bool is_sound = copies && !may_refuse_;
    std::vector<Step> steps = scene_.everyday_steps();
    const auto add = [&](bool possible, uint64_t weight, Status (MoveHistory::*step)()) {
      steps.push_back({possible ? weight : 0, [this, step] { return (this->*step)(); }});
    };
    add(!returned_, copies ? 3 : 1, &MoveHistory::cut_over_all);
    add(copies, 2, &MoveHistory::cut_over_one);
    add(has_cut, 2, &MoveHistory::go_back);
    add(true, returned_ ? 8 : 1, &MoveHistory::stop);
    add(copies, 1, &MoveHistory::start);
    add(!returned_ && scene_.applications.size() < 5, 1, &MoveHistory::add_at_source);
    add(all_cut_ && scene_.applications.size() < 5, 1, &MoveHistory::add_on_weir);
    add(copies, 1, &MoveHistory::delete_at_source);
    add(copies, 1, &MoveHistory::leave_weir_down);
    add(is_sound, 1, &MoveHistory::try_the_copy);
    add(is_sound, 1, &MoveHistory::move_a_group_early);
    add(is_sound && !has_cut, 1, &MoveHistory::lose_the_source);
    add(has_cut, 1, &MoveHistory::write_late);
    add(has_cut, 2, &MoveHistory::revoke_at_source);
    add(has_cut && !returned_, 2, &MoveHistory::restore_a_topic);
    return steps;
  }

  Command mirror_command(const std::string& action, const mirror::TaskOptions& options = {}) {
    mirror::Order order{.options = options, .from = action == "start" ? source_.address() : ""};
    order.options.quiet_ms = 1000;
    order.options.timeout_ms = 30'000;
    const auto run = [this, action, order](client::Client& client) -> Status {
      problems_.clear();
      TRY_ASSIGN(const mirror::TaskSummary summary, cli::run_mirror_task(client, "old", action, order));
      for (const std::string& warning : summary.warnings) scene_.note("warning: " + warning);
      problems_ = summary.problems;
      if (summary.problems.empty()) return {};
      return manage::failed(fmt::to_string(fmt::join(summary.problems, " ")));
    };
    std::string typed = options.topics.empty() ? "" : "--topics " + options.topics;
    if (options.force) typed += "--force";
    if (options.yes) typed += "--yes";
    for (const std::string& kind : options.accept) typed += copy::accept_option(kind);
    return {.name = "mirror " + action,
            .options = typed,
            .run = run,
            .if_done = action == "stop" ? ErrorCode::not_found : ErrorCode::none};
  }

  /// A refusal is a false alarm unless something has happened that may justify it.
  Result<bool> attempt(const Command& command) {
    TRY_ASSIGN(const bool succeeded, scene_.run(command));
    if (succeeded) return true;
    const auto is_excused = [this](const std::string& problem) { return is_about_hidden_move(problem); };
    if (may_refuse_ || (!problems_.empty() && std::ranges::all_of(problems_, is_excused))) return false;
    return false_alarm(command).error();
  }

  /// A kill excuses only the doubt about a group that has just moved.
  bool is_about_hidden_move(const std::string& problem) const {
    return std::ranges::any_of(group_moves_ms_, [&](const auto& move) {
      return was_killed_just_after(move.second) && problem.starts_with(fmt::format("Group {}:", move.first));
    });
  }

  /// Until a sync round has stored that a group has moved, a restart hides which side has committed last.
  bool was_killed_just_after(int64_t ms) const {
    constexpr int64_t kSyncRoundMs = 3000;
    const auto killed = scene_.weir_killed_ms.lower_bound(ms);
    return killed != scene_.weir_killed_ms.end() && *killed < ms + kSyncRoundMs;
  }

  Status start() {
    TRY(attempt(mirror_command("start")));
    return {};
  }

  Status arrive(const Applications& moved, Site& site) {
    for (Application* application : moved) {
      application->move_to(site);
      TRY(application->check(site));
    }
    return {};
  }

  /// Not every application ends in order.
  Status shut_down(const Applications& moving) {
    for (Application* application : moving) {
      if (!scene_.random.chance(1, 4)) continue;
      scene_.note(application->name() + " crashes in a transaction");
      TRY(application->crash());
    }
    return {};
  }

  Result<bool> cut_over(const Applications& moving, const std::string& topics) {
    TRY(shut_down(moving));
    mirror::TaskOptions options{.topics = topics};
    if (std::ranges::any_of(moving, &Application::reads_elsewhere)) options.accept = {"early-groups"};
    Command command = mirror_command("cutover", options);
    if (!moving.empty() && scene_.random.chance(1, 2)) {
      // Its pauses are shorter than the quiet time.
      command.meanwhile = [&](const bool&) { return all_cut_ || may_refuse_ ? Status() : write_on(*moving.front()); };
    }
    TRY_ASSIGN(const bool succeeded, attempt(command));
    if (succeeded) TRY(arrive(moving, weir_));
    if (!succeeded && !all_cut_) TRY(copy_afresh());
    return succeeded;
  }

  Status write_on(Application& application) {
    scene_.note(application.name() + " has not stopped yet");
    for (uint64_t left = 1 + scene_.random.below(5); left > 0; --left) {
      TRY(application.produce());
      scene_.sleep(200ms);
    }
    return {};
  }

  Status cut_over_all() {
    TRY_ASSIGN(const bool succeeded, cut_over(on(source_), ""));
    all_cut_ |= succeeded;
    return succeeded ? scene_.check_all() : Status();
  }

  Status cut_over_one() {
    Application& application = one_on(source_);
    TRY(cut_over({&application}, fmt::to_string(fmt::join(application.topics(), ","))));
    all_cut_ = on(source_).empty() && deleted_.empty();
    return {};
  }

  /// Deletes the copies of all that has not moved, and with them their groups' offsets.
  Status copy_afresh() {
    std::vector<std::string> topics = std::exchange(deleted_, {});
    for (Application* application : on(source_)) {
      TRY(application->bring_group_home());
      group_moves_ms_.erase(application->name());
      for (const std::string& topic : application->topics()) topics.push_back(topic);
    }
    if (topics.empty()) return {};
    const std::set<std::string> unique(topics.begin(), topics.end());
    scene_.note(fmt::format("the copies are deleted: {}", fmt::join(unique, " ")));
    return remove_topics(weir_.client(), {unique.begin(), unique.end()});
  }

  /// The source refuses the older records of a topic. The applications must be able to stay.
  Result<bool> go_back_to_strict_source(Application& application) {
    const std::string setting = "message.timestamp.before.max.ms", topic = application.events();
    const auto edit = [&](const manage::SettingsEdit& how) {
      return manage::alter_settings(source_.client(), manage::Resource::topic, topic, how, {});
    };
    if (!is_at_source(application)) return false;
    scene_.note(fmt::format("{} gets {} at the source", topic, setting));
    TRY(application.produce());
    TRY(edit({.set = {{setting, "1000"}}}));
    scene_.sleep(2s);
    TRY_ASSIGN(const bool succeeded, scene_.run(mirror_command("back")));
    TRY(edit({.unset = {setting}}));
    if (!succeeded) TRY(application.produce());
    return succeeded;
  }

  bool is_at_source(const Application& application) {
    source_.client().forget_leaders();
    return source_.client().topic(application.events()).ok();
  }

  Status go_back() {
    const Applications moving = on(weir_);
    // Rights do not go back by themselves.
    for (const Application* application : moving) TRY(application->grant_rights(source_));
    bool succeeded = false;
    if (scene_.random.chance(1, 4)) {
      TRY_ASSIGN(succeeded, go_back_to_strict_source(*moving.front()));
    }
    if (!succeeded) TRY(shut_down(moving));
    mirror::TaskOptions options;
    if (!succeeded && std::ranges::any_of(moving, &Application::has_trimmed)) {
      TRY_ASSIGN(succeeded, scene_.run(mirror_command("back")));
      options.accept = {"deleted-records"};
    }
    if (!succeeded) {
      TRY_ASSIGN(succeeded, attempt(mirror_command("back", options)));
    }
    if (!succeeded) return {};
    returned_ = true;
    stays_behind_ = !on(source_).empty();
    all_cut_ = false;
    // Its producer's start ends a transaction that the cutover has not seen, because it holds a group's first offsets.
    for (const Application* application : moving) TRY(Transaction::begin(source_.client(), application->name()));
    return arrive(moving, source_);
  }

  Status stop() {
    Command command = mirror_command("stop");
    const bool is_due = all_cut_ || (returned_ && !stays_behind_);
    TRY_ASSIGN(bool succeeded, is_due ? attempt(command) : scene_.run(command));
    const bool gives_up = !succeeded && !is_due && (returned_ || scene_.random.chance(1, 3));
    if (gives_up) {
      TRY_ASSIGN(succeeded, scene_.run(mirror_command("stop", {.yes = true})));
    }
    if (!succeeded) return {};
    if (all_cut_) {
      scene_.note("the source is retired");
      TRY(arrive(on(source_), weir_));
    }
    TRY(scene_.check_all());
    over_ = !on(weir_).empty();
    if (over_) return {};
    TRY(empty_weir());
    return start();
  }

  /// As the manual says for a second move.
  Status empty_weir() {
    TRY(copy_afresh());
    TRY_ASSIGN(const auto acls, manage::list_acls(weir_.client()));
    returned_ = may_refuse_ = false;
    group_moves_ms_.clear();
    return acls.empty() ? Status() : manage::delete_acls(weir_.client(), acls);
  }

  Status add_at_source() {
    TRY(scene_.add_application(source_));
    if (all_cut_) note_late_write();
    return {};
  }

  Status add_on_weir() { return scene_.add_application(weir_); }

  Status delete_at_source() {
    Application& application = one_on(source_);
    const bool returns = on(source_).size() == 1 || scene_.random.chance(1, 2);
    scene_.note(fmt::format("the topics of {} are deleted{}", application.name(), returns ? " and created again" : ""));
    may_refuse_ = true;
    TRY(application.recover());
    TRY(remove_topics(source_.client(), application.topics()));
    for (const std::string& topic : application.topics()) deleted_.push_back(topic);
    if (!returns) {
      scene_.applications.erase(scene_.applications.begin() + (&application - scene_.applications.data()));
      return {};
    }
    scene_.idle();
    return application.install();
  }

  /// Long enough for the source to clean tombstones away.
  Status leave_weir_down() {
    scene_.note("weir is down for a while");
    may_refuse_ = true;
    weir_.kill_all();
    for (int second = 0; second < 3 * Application::kTombstoneMs / 1000; ++second) {
      for (Application* application : on(source_)) TRY(application->update_table(second == 0));
      scene_.sleep(1s);
    }
    TRY(one_on(source_).produce());
    return weir_.start();
  }

  Status await_copy(Application& application) {
    TRY(application.recover());
    for (client::Patience patience(60'000, 1000);;) {
      Status copied = application.check(weir_);
      if (copied || !patience.pause()) return copied;
    }
  }

  Status try_the_copy() {
    Application& application = one_on(source_);
    if (application.reads_elsewhere()) return {};
    scene_.note(
        fmt::format("somebody tries the group {} on the copy, and it works on at the source", application.name()));
    TRY(application.produce());
    TRY(await_copy(application));
    may_refuse_ = true;
    TRY(application.try_group_at(weir_));
    scene_.idle();
    return application.consume(1);
  }

  Status move_a_group_early() {
    Application& application = one_on(source_);
    scene_.note(fmt::format("the group {} moves to the copy", application.name()));
    TRY(await_copy(application));
    application.move_group_to(weir_);
    group_moves_ms_.emplace(application.name(), mono_clock_ms());
    return application.consume(2);
  }

  /// The standby has caught up, so even a forced cutover must keep everything.
  Status lose_the_source() {
    for (Application* application : on(source_)) TRY(await_copy(*application));
    scene_.note("the source loses its disks, and starts again");
    source_.wipe();
    TRY(source_.start());
    if (scene_.random.chance(1, 3)) {
      const std::string topic = one_on(source_).events();
      scene_.note(fmt::format("a client creates {} there", topic));
      TRY(create_topic(source_.client(), {topic, 1}));
    }
    scene_.sleep(std::chrono::seconds(scene_.random.below(10)));
    TRY_ASSIGN(const bool succeeded, scene_.run(mirror_command("cutover")));
    if (!succeeded) TRY(scene_.must(mirror_command("cutover", {.force = true})));
    TRY(arrive(on(source_), weir_));
    TRY(scene_.must(mirror_command("stop", {.force = true})));
    over_ = true;
    return scene_.check_all();
  }

  Status write_late() {
    Application& application = one_on(weir_);
    if (!is_at_source(application)) return {};
    scene_.note(fmt::format("a forgotten producer of {} writes to the source", application.name()));
    TRY(application.write_astray(source_));
    note_late_write();
    return {};
  }

  /// No command can know of it if the source goes down before the mirror has seen it.
  void note_late_write() {
    may_refuse_ = true;
    if (scene_.random.chance(1, 2))
      scene_.source_may_crash = false;
    else
      scene_.sleep(15s);
  }

  /// With a target of its own.
  Status restore_a_topic() {
    Application& application = one_on(weir_);
    TRY(application.produce());
    int64_t number = 0;
    TRY(scene_.must(create_command(scene_, number)));
    const Application saved = application;
    if (scene_.random.chance(1, 2)) TRY(application.produce());
    RunningConsumer consumer(application);
    TRY(consumer.poll());
    scene_.note(application.events() + " is deleted by mistake");
    TRY(remove_topics(weir_.client(), {application.events()}));
    application.rewind_events(saved);
    TRY(scene_.must(restore_command(scene_, application.events())));
    scene_.store.objects.clear();
    TRY(consumer.resume());
    TRY(application.produce());
    return consumer.poll();
  }

  Status revoke_at_source() {
    Application& application = one_on(weir_);
    scene_.note(fmt::format("the ACLs of {} are removed at the source", application.name()));
    TRY(application.remove_rights(source_));
    scene_.sleep(4s);
    return application.check_rights(weir_);
  }

  Scene& scene_;
  Site &source_, &weir_;
  std::multimap<std::string, int64_t> group_moves_ms_;  // when groups have moved to the copy
  std::vector<std::string> problems_;                   // The last run of a command has reported these.
  bool may_refuse_ = false;
  bool all_cut_ = false;              // so `stop` tells the operator to retire the source
  bool returned_ = false;             // `back` has succeeded
  bool stays_behind_ = false;         // some topics were still being copied then
  bool over_ = false;                 // the mirror is stopped for good
  std::vector<std::string> deleted_;  // topics that the source has deleted
};

}  // namespace

Result<bool> play_move(Scene& scene) { return MoveHistory(scene).play(); }

}  // namespace weir::model
