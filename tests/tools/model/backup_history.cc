// An operator backs a cluster up, loses topics, machines or all of it, and follows docs/operate/backups.md.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "tests/tools/model/backup_commands.h"
#include "tests/tools/model/machines.h"
#include "tests/tools/model/running_consumer.h"
#include "tools/admin/manage/errors.h"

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
    add(true, 1, &BackupHistory::lose_two_topics);
    add(true, 1, &BackupHistory::set_the_cluster_back);
    add(weir_.nodes() == 3, 3, &BackupHistory::lose_an_only_replica);
    add(true, 1, &BackupHistory::damage_a_topic);
    add(true, 2, &BackupHistory::start_a_job);
    add(scene_.applications.size() < 4, 1, &BackupHistory::add_application);
    add(scene_.applications.size() > 2, 1, &BackupHistory::retire_application);
    std::ranges::move(machines_.steps(), std::back_inserter(steps));
    return steps;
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
    Command command = create_command(scene_, number, scene_.random.chance(1, 6));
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

  int64_t newest() const { return saved_.rbegin()->first; }

  Status prune_to(int keep) {
    std::vector<int64_t> kept;
    TRY(scene_.must(prune_command(scene_, keep, kept)));
    // The newest stays in the model, so that its restore fails if it is gone.
    const int64_t last = newest();
    std::erase_if(saved_,
                  [&](const auto& saved) { return saved.first != last && std::ranges::count(kept, saved.first) == 0; });
    return {};
  }

  Status prune() { return prune_to(1 + static_cast<int>(scene_.random.below(2))); }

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
    RunningConsumer consumer(application);
    TRY(consumer.poll());
    TRY(remove_topics(weir_.client(), {application.events()}));
    application.rewind_events(*earlier);
    const int crashes_before = scene_.crashes;
    scene_.idle();

    Command command = restore_command(scene_, application.events());
    command.meanwhile = [&](const bool& ended) { return consume_meanwhile(application, ended); };
    TRY_ASSIGN(const bool succeeded, scene_.run(command));
    const bool is_again = !brought_back_.insert(application.name()).second;
    if (succeeded) {
      TRY(consumer.resume());
      TRY(continue_after_restore());
      return consumer.poll();
    }
    // A job cannot go back to an earlier topic than the one that it has read last, and a restart hides its position.
    const bool stops_job = application.has_job() && (is_again || scene_.crashes > crashes_before);
    const bool is_more_open = application.lets_auditor_read() && !earlier->lets_auditor_read();
    return stops_job || is_more_open ? give_up() : false_alarm(command);
  }

  /// One is deleted before the last backup, and the other after it.
  Status lose_two_topics() {
    Application &first = scene_.applications.front(), &second = scene_.applications.back();
    if (first.has_job() || second.has_job()) return {};
    TRY(first.recover());
    TRY(second.recover());
    TRY(back_up());
    scene_.note(first.events() + " is deleted by mistake");
    TRY(remove_topics(weir_.client(), {first.events()}));
    TRY(second.produce());
    int64_t number = 0;
    TRY(scene_.must(create_command(scene_, number)));
    scene_.note(second.events() + " is deleted by mistake");
    TRY(remove_topics(weir_.client(), {second.events()}));
    TRY_ASSIGN(const bool succeeded, scene_.run(restore_command(scene_, first.events() + "," + second.events())));
    if (!succeeded) {
      for (const Application* one : {&first, &second}) TRY(scene_.must(restore_command(scene_, one->events())));
    }
    TRY(continue_after_restore());
    return back_up();
  }

  /// Returns the values of a new topic that has one replica of each of its three partitions.
  Result<std::multiset<std::string>> add_unreplicated_topic(const std::string& topic) {
    scene_.note(topic + " is created with one replica");
    TRY(create_topic(weir_.client(), {topic, 3, 1}));
    std::multiset<std::string> values;
    client::Producer producer(weir_.client(), {});
    for (PartitionId batch = 0; batch < 9; ++batch) {
      const std::vector<client::OutRecord> records{
          {std::nullopt, *values.insert(std::to_string(batch)), wall_clock_ms()}};
      TRY(producer.send({topic, batch % 3}, records));
    }
    return values;
  }

  /// The timer runs while the machine is down, and after it was replaced. Its records must still be in the target.
  Status lose_an_only_replica() {
    const std::string topic = fmt::format("single{}", ++stray_topics_), copy = topic + "-back";
    TRY_ASSIGN(const auto written, add_unreplicated_topic(topic));
    TRY(back_up());
    const int64_t before = newest();
    TRY_ASSIGN(const BrokerId leader, weir_.client().leader({topic, 0}));
    if (scene_.random.chance(1, 2)) {
      scene_.note(fmt::format("machine {} is down", leader));
      weir_.kill(leader - 1);
      int64_t number = 0;
      TRY(scene_.must(create_command(scene_, number)));
      TRY(weir_.start());
    }
    TRY(machines_.lose(leader - 1));
    has_open_loss_ = true;
    TRY(back_up());
    TRY(prune_to(1));
    // One from the time in between has the same records.
    backup::Repository repository(scene_.store);
    TRY(repository.scan());
    const auto after = std::ranges::lower_bound(repository.numbers(), before);
    const backup::RestoreOptions options{.number = *after,
                                         .topics = copy::TopicPattern::parse(topic).value(),
                                         .renames = {{topic, copy}},
                                         .accepted = {backup::kMissingRecords}};
    TRY(scene_.must(restore_command(scene_, options, fmt::format("--backup {} --rename {}={}", *after, topic, copy))));
    std::multiset<std::string> found;
    for (PartitionId partition = 0; partition < 3; ++partition) {
      TRY_ASSIGN(const auto records, read_partition(weir_.client(), {copy, partition}));
      for (const StoredRecord& record : records) found.insert(*record.value);
    }
    if (found != written)
      return manage::failed(
          fmt::format("the backups have {} of the {} records of {}", found.size(), written.size(), topic));
    return remove_topics(weir_.client(), {topic, copy});
  }

  /// The other topics must get their backup.
  Status damage_a_topic() {
    const std::string topic = fmt::format("rotten{}", ++stray_topics_);
    TRY(add_unreplicated_topic(topic));
    TRY_ASSIGN(const BrokerId leader, weir_.client().leader({topic, 0}));
    scene_.note(fmt::format("node {} stops, and a bit of {} flips", leader, topic));
    TRY(weir_.stop(leader - 1));
    ++scene_.crashes;
    constexpr FilePos kInSecondBatch = 100;
    const std::string segment = fmt::format("{}/{}-0/{:020}.log", sim::SimCluster::kLogDir, topic, 0);
    TRY(weir_.cluster().machine(leader - 1).fs().rot(segment, kInSecondBatch, 1));
    TRY(weir_.start());
    int64_t number = 0;
    TRY(scene_.must(create_command(scene_, number)));
    TRY(remove_topics(weir_.client(), {topic}));
    return back_up();
  }

  /// The metadata is set back, too, so only the backups know what is gone.
  Status set_the_cluster_back() {
    machines_.take_snapshots();
    Application& application = scene_.any_application();
    Application as_it_was = application;
    TRY(application.produce());
    TRY(back_up());
    TRY(machines_.roll_all_back());
    for (uint64_t left = scene_.random.below(4); left > 0; --left) TRY(as_it_was.produce());
    TRY(run_the_timer());
    has_open_loss_ = true;
    // Older backups may have been pruned.
    saved_.erase(saved_.begin(), std::prev(saved_.end()));
    return lose_the_cluster();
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
      std::vector<int64_t> kept;
      TRY(scene_.run(create_command(scene_, number, scene_.random.chance(1, 6))));
      TRY(scene_.run(prune_command(scene_, 1, kept)));
    }
    return {};
  }

  Status lose_the_cluster() {
    scene_.note("weir loses its disks, and starts again");
    machines_.lose_all();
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
    if (timer_runs) {
      TRY(run_the_timer());
      saved_.erase(saved_.begin(), std::prev(saved_.end()));
    }

    auto chosen = std::prev(saved_.end());
    if (chosen != saved_.begin() && scene_.random.chance(1, 4)) --chosen;
    scene_.applications = chosen->second;
    backup::RestoreOptions options;
    has_open_loss_ |= timer_runs || std::next(chosen) != saved_.end();
    if (has_open_loss_ || !was_origin) options.number = chosen->first;
    std::string typed = options.number ? fmt::format("--backup {}", *options.number) : "";
    bool succeeded = false;
    if (was_late_ && std::ranges::any_of(scene_.applications, &Application::has_short_retention)) {
      TRY_ASSIGN(succeeded, scene_.run(restore_command(scene_, options, typed)));
      for (const Application& application : scene_.applications) {
        if (!application.has_short_retention()) continue;
        options.topic_settings[application.events()] = {{"retention.ms", "-1"}};
        typed += fmt::format(" --config {}:retention.ms=-1", application.events());
      }
    }
    if (!succeeded) TRY(scene_.must(restore_command(scene_, options, typed)));
    return continue_after_restore();
  }

  Scene& scene_;
  Site& weir_;
  Machines machines_{scene_};
  std::map<int64_t, std::vector<Application>> saved_;  // by the number of the backup
  bool is_origin_ = false;                             // the cluster has made the newest of them since it was wiped
  std::set<std::string> brought_back_;                 // the applications whose topic was restored since then
  bool has_open_loss_ = false;  // Some backup has records that no later one has, so a restore needs --backup.
  bool was_late_ = false, over_ = false;
  int stray_topics_ = 0;
};

}  // namespace

Status play_backups(Scene& scene) { return BackupHistory(scene).play(); }

}  // namespace weir::model
