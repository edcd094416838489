// An operator backs a cluster up, loses topics or all of it, and follows docs/backups.md.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "tests/tools/model/scene.h"
#include "tools/admin/backup/create.h"
#include "tools/admin/backup/prune.h"
#include "tools/admin/backup/restore.h"
#include "tools/admin/manage/errors.h"
#include "tools/cli/saved_states.h"

namespace weir::model {
namespace {

class BackupHistory {
 public:
  explicit BackupHistory(Scene& scene) : scene_(scene), weir_(scene.weir) {}

  Status play() {
    while (scene_.applications.size() < 2) TRY(scene_.add_application(weir_));
    for (int left = 20; left > 0 && !over_; --left) {
      TRY(scene_.take_one_of(next_steps()));
      scene_.idle();
    }
    return scene_.check_all();
  }

 private:
  std::vector<Step> next_steps() {
    std::vector<Step> steps = scene_.everyday_steps();
    const auto add = [&](bool possible, uint64_t weight, Status (BackupHistory::*step)()) {
      steps.push_back({possible ? weight : 0, [this, step] { return (this->*step)(); }});
    };
    add(true, is_origin_ ? 3 : 8, &BackupHistory::back_up);
    add(is_origin_, 2, &BackupHistory::prune);
    add(is_origin_, 2, &BackupHistory::lose_a_topic);
    add(!saved_.empty(), 2, &BackupHistory::lose_the_cluster);
    add(true, 2, &BackupHistory::start_a_job);
    add(scene_.applications.size() < 4, 1, &BackupHistory::add_application);
    add(scene_.applications.size() > 2, 1, &BackupHistory::retire_application);
    return steps;
  }

  /// The limit stretches a few records to the time that a large topic takes.
  backup::Repository open_repository() {
    backup::Watcher watcher;
    watcher.warn = [this](const std::string& text) { scene_.note("warning: " + text); };
    if (scene_.random.chance(1, 2)) watcher.bytes_per_second = 1000;
    scene_.store.now = wall_clock_ms();
    return backup::Repository(scene_.store, watcher);
  }

  Command create_command(int64_t& number) {
    const bool full = scene_.random.chance(1, 6);
    return {"backup create", full ? "--full" : "", [this, full, &number](client::Client& client) -> Status {
              backup::Repository repository = open_repository();
              TRY_ASSIGN(const backup::BackupSummary made,
                         backup::create_backup(client, repository, cli::saved_states, full));
              number = made.number;
              return {};
            }};
  }

  Command prune_command(int keep) {
    return {"backup prune", fmt::format("--keep {}", keep), [this, keep](client::Client&) -> Status {
              backup::Repository repository = open_repository();
              TRY_ASSIGN(const backup::Pruned pruned, backup::prune_backups(repository, {.keep = keep}));
              const int64_t newest = saved_.rbegin()->first;
              // The newest stays in the model, so that its restore fails if it is gone.
              std::erase_if(saved_, [&](const auto& saved) {
                return saved.first != newest && std::ranges::count(pruned.kept, saved.first) == 0;
              });
              return {};
            }};
  }

  Command restore_command(const backup::RestoreOptions& options, const std::string& typed) {
    return {.name = "restore",
            .options = typed,
            .run = [this, options](client::Client& client) -> Status {
              backup::Repository repository = open_repository();
              TRY(backup::restore_backup(client, repository, cli::saved_states, options));
              return {};
            },
            .if_done = ErrorCode::topic_already_exists};
  }

  /// A topic that the model does not care about.
  Result<std::string> add_stray_topic() {
    const std::string topic = fmt::format("stray{}", ++stray_topics_);
    scene_.note("a client creates " + topic);
    TRY(create_topic(weir_.client(), {topic, 1}));
    const std::vector<client::OutRecord> records{{std::nullopt, "stray", wall_clock_ms()}};
    TRY(client::Producer(weir_.client(), {}).send({topic, 0}, records));
    return topic;
  }

  Status back_up() {
    int64_t number = 0;
    Command command = create_command(number);
    if (scene_.random.chance(1, 3)) {
      TRY_ASSIGN(const std::string topic, add_stray_topic());
      command.meanwhile = [this, topic](const bool&) {
        scene_.sleep(std::chrono::microseconds(scene_.random.below(30'000)));
        scene_.note(topic + " is deleted");
        return remove_topics(weir_.client(), {topic});
      };
    }
    TRY(scene_.must(command));
    saved_[number] = scene_.applications;
    is_origin_ = true;
    brought_back_.clear();
    return {};
  }

  Status prune() { return scene_.must(prune_command(1 + static_cast<int>(scene_.random.below(2)))); }

  Status start_a_job() {
    Application& application = scene_.any_application();
    if (application.has_job()) return {};
    scene_.note(application.name() + " starts a job");
    TRY(application.recover());
    return application.start_job();
  }

  Status add_application() { return scene_.add_application(weir_); }

  Status retire_application() {
    Application& application = scene_.applications.front();
    if (application.has_job()) return {};
    scene_.note(fmt::format("the topics of {} are deleted for good", application.name()));
    TRY(application.recover());
    TRY(remove_topics(weir_.client(), application.topics()));
    scene_.applications.erase(scene_.applications.begin());
    return {};
  }

  Status consume_meanwhile(const Application& application, const bool& ended) {
    client::ClientOptions options = weir_.client_options();
    options.retry_ms = 0;
    for (client::Client client(options); !ended; client.forget_leaders()) {
      TRY(application.check_no_repeats(client));
      scene_.sleep(50ms);
    }
    return {};
  }

  Status lose_a_topic() {
    Application& application = scene_.any_application();
    const std::vector<Application>& saved = saved_.rbegin()->second;
    const auto earlier = std::ranges::find(saved, application.name(), &Application::name);
    if (earlier == saved.end()) return {};
    scene_.note(application.events() + " is deleted by mistake");
    TRY(application.recover());
    TRY(application.check_job());
    TRY(remove_topics(weir_.client(), {application.events()}));
    application.rewind_events(*earlier);
    const int crashes_before = scene_.crashes;
    scene_.idle();

    backup::RestoreOptions options;
    TRY_ASSIGN(options.topics, copy::TopicPattern::parse(application.events()));
    Command command = restore_command(options, "--topics " + application.events());
    command.meanwhile = [&](const bool& ended) { return consume_meanwhile(application, ended); };
    TRY_ASSIGN(const bool succeeded, scene_.run(command));
    const bool is_again = !brought_back_.insert(application.name()).second;
    if (succeeded) return continue_after_restore();
    // A job cannot go back to an earlier topic than the one that it has read last, and a restart hides its position.
    const bool stops_job = application.has_job() && (is_again || scene_.crashes > crashes_before);
    const bool is_more_open = application.lets_auditor_read() && !earlier->lets_auditor_read();
    return stops_job || is_more_open ? give_up() : false_alarm(command);
  }

  Status give_up() {
    over_ = true;
    scene_.applications.clear();
    return {};
  }

  /// Retention and jobs get time to do harm, and new records must follow the restored ones.
  Status continue_after_restore() {
    weir_.client().forget_leaders();
    for (Application& application : scene_.applications) TRY(application.check_rights(weir_));
    if (scene_.random.chance(1, 2)) scene_.sleep(3s);
    for (Application& application : scene_.applications) TRY(application.produce());
    TRY(scene_.any_application().register_schema());
    scene_.sleep(3s);
    return scene_.check_all();
  }

  Status run_the_timer() {
    if (scene_.random.chance(1, 2)) TRY(add_stray_topic());
    for (uint64_t left = 1 + scene_.random.below(2); left > 0; --left) {
      int64_t number = 0;
      TRY(scene_.run(create_command(number)));
      TRY(scene_.run(prune_command(1)));
    }
    return {};
  }

  Status lose_the_cluster() {
    scene_.note("weir loses its disks, and starts again");
    weir_.wipe();
    const bool was_origin = std::exchange(is_origin_, false);
    const bool is_late = !was_late_ && scene_.random.chance(1, 3);
    scene_.skip_time(std::chrono::minutes(10));
    if (is_late) {
      scene_.note("two days pass");
      scene_.skip_time(std::chrono::milliseconds(2 * Application::kShortRetentionMs));
      was_late_ = true;
    }
    TRY(weir_.start());
    const bool timer_runs = scene_.random.chance(1, 3);
    if (timer_runs) TRY(run_the_timer());

    auto chosen = std::prev(saved_.end());
    if (chosen != saved_.begin() && scene_.random.chance(1, 4)) --chosen;
    scene_.applications = chosen->second;
    backup::RestoreOptions options;
    if (timer_runs || !was_origin || std::next(chosen) != saved_.end()) options.number = chosen->first;
    std::string typed = options.number ? fmt::format("--backup {}", *options.number) : "";
    bool succeeded = false;
    if (was_late_ && std::ranges::any_of(scene_.applications, &Application::has_short_retention)) {
      TRY_ASSIGN(succeeded, scene_.run(restore_command(options, typed)));
      options.settings = {{"retention.ms", "-1"}};
      typed += " --config retention.ms=-1";
    }
    if (!succeeded) TRY(scene_.must(restore_command(options, typed)));
    return continue_after_restore();
  }

  Scene& scene_;
  Site& weir_;
  std::map<int64_t, std::vector<Application>> saved_;  // by the number of the backup
  bool is_origin_ = false;                             // the cluster has made the newest of them since it was wiped
  std::set<std::string> brought_back_;                 // the applications whose topic was restored since then
  bool was_late_ = false, over_ = false;
  int stray_topics_ = 0;
};

}  // namespace

Status play_backups(Scene& scene) { return BackupHistory(scene).play(); }

}  // namespace weir::model
