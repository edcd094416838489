#pragma once
#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "tests/processor/job/job_world.h"

/// Runs a job over two topics that fill unevenly, on virtual time, and judges its rows and when they come.
namespace weir::processor::live_model {

/// What a topic has to do with the time of a query's rows. `joined`: they need its records, but not its watermark.
enum class Role : uint8_t { none, waited_for, versions, joined };

struct Form {
  const char* name;
  const char* query;  // over the views `a` and `b`; gives a time and a number
  std::array<Role, 2> roles;
  int64_t due_ms = 0;      // A row is due when the watermark lies so far behind its time.
  bool keeps_all = false;  // Its state grows with a backlog, or for ever.
};

enum class Option : uint8_t { none, idle_timeout, max_wait };
/// A partition is in one of these states for some seconds at a time.
enum class Traffic : uint8_t { steady, silent, filtered, in_transaction };

inline constexpr int64_t kDelayMs = 1000, kWaitMs = 2000;
inline constexpr std::array kTopics = {"a", "b"};

inline std::string script_of(const Form& form, Option option) {
  const char* with = option == Option::idle_timeout ? ",'scan.watermark.idle-timeout'='2 s'"
                     : option == Option::max_wait   ? ",'scan.watermark.max-wait'='2 s'"
                                                    : "";
  std::string script;
  for (const char* topic : kTopics) {
    script += fmt::format(
        "CREATE TABLE all_{0} (ts BIGINT, k STRING, v BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - "
        "INTERVAL '1' SECOND) WITH ('connector'='kafka','topic'='{0}','format'='json'{1});"
        "CREATE VIEW {0} AS SELECT * FROM all_{0} WHERE v > 0;",
        topic, with);
  }
  return script + "CREATE TABLE `out` (t BIGINT, n BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');" +
         "INSERT INTO `out` " + form.query + ";";
}

class Run {
 public:
  Run(const Form& form, Option option, uint64_t seed, WeirVersion level = kNewestLevel)
      : form_(form), option_(option), random_(seed) {
    options_.core.level = level;
    world_.random = SplitMix64(seed);
    world_.compiled = compile_job(script_of(form, option));
    for (const char* topic : kTopics) world_.inputs[topic].resize(2);
  }

  /// What has gone wrong; empty if nothing has.
  std::string check() {
    for (Partition& p : partitions_) p.until = random_.chance(1, 4) ? kSeconds : 0;  // it stays empty
    if (random_.chance(1, 2))
      start_with_backlogs();
    else
      world_.start(options_);
    for (second_ = 0; second_ < kSeconds + kLastSeconds && fault_.empty(); ++second_) live_a_second();
    if (fault_.empty()) check_state(kKeys);  // time has passed all rows
    return fault_.empty() ? check_rows() : fault_;
  }

 private:
  static constexpr int kSeconds = 120, kLastSeconds = 30;  // in the last ones, all partitions move their time
  static constexpr int kSlackSeconds = 7, kTicks = 4;
  static constexpr int64_t kKeys = 3, kRowsOfAFewFetches = 100;

  struct Partition {
    Traffic traffic = Traffic::silent;
    int until = 0;                    // the second at which it draws another state
    int64_t readable_ms = INT64_MIN;  // the time of its last record that can be read
    int64_t readable_since_ms = INT64_MIN;
    int64_t written_ms = INT64_MIN;
  };
  static std::pair<std::string, PartitionId> place_of(size_t p) {
    return {kTopics[p / 2], static_cast<PartitionId>(p % 2)};
  }
  int64_t now() const { return world_.runtime.wall_now(); }

  /// The partitions begin days apart, with a record every five minutes.
  void start_with_backlogs() {
    constexpr int64_t kDayMs = 86'400'000, kStepMs = 300'000;
    for (size_t p = 0; p < partitions_.size(); ++p) {
      Partition& part = partitions_[p];
      for (int64_t ago = static_cast<int64_t>(1 + random_.below(3)) * kDayMs; ago > 0; ago -= kStepMs) {
        part.readable_ms = part.written_ms = now() - ago + static_cast<int64_t>(p);
        const auto key = static_cast<int64_t>(random_.below(kKeys));
        world_.inputs[place_of(p).first][p % 2].push_back(record(part.written_ms, key, 1 + key));
      }
      part.readable_since_ms = now();
    }
    world_.host = std::make_unique<Process>(world_, options_);
    for (int turn = 0; world_.runtime.turn(); ++turn)
      if (turn % 16 == 0) check_state(kRowsOfAFewFetches);
  }

  void check_state(int64_t most) {
    const int64_t kept = world_.info().stats.groups;
    if (kept > most && !form_.keeps_all) fault_ = fmt::format("the state has {} entries in second {}", kept, second_);
  }

  void write(size_t p) {
    Partition& part = partitions_[p];
    const auto place = place_of(p);
    std::vector<std::string>& log = world_.inputs[place.first][p % 2];
    if (second_ >= kSeconds) {
      part.traffic = Traffic::filtered;
    } else if (second_ >= part.until) {
      part.traffic = static_cast<Traffic>(random_.below(4));
      part.until = second_ + 1 + static_cast<int>(random_.below(30));
    }
    if (part.traffic == Traffic::in_transaction)
      world_.transactions.try_emplace(place, log.size());
    else
      world_.transactions.erase(place);
    if (part.traffic != Traffic::silent) {
      part.written_ms = now() + static_cast<int64_t>(p);  // no two records have the same time
      const int64_t value = part.traffic == Traffic::filtered ? 0 : 1 + static_cast<int64_t>(random_.below(9));
      log.push_back(record(part.written_ms, static_cast<int64_t>(random_.below(kKeys)), value));
    }
    if (part.traffic == Traffic::in_transaction || part.readable_ms == part.written_ms) return;
    part.readable_ms = part.written_ms;
    part.readable_since_ms = now();
  }

  void live_a_second() {
    const bool is_down = second_ < down_until_;
    if (!is_down && !world_.host) world_.host = std::make_unique<Process>(world_, options_);
    int64_t due = is_down ? INT64_MIN : INT64_MAX;
    for (int tick = 0; tick < kTicks; ++tick) {
      for (size_t p = 0; p < partitions_.size(); ++p) write(p);
      due = std::min(due, due_time());
      if (world_.host) world_.host->source.wake();
      if (world_.host && second_ < kSeconds && random_.chance(1, 150)) {
        kill();
        due = INT64_MIN;
      }
      world_.runtime.advance(1000ms / kTicks);
    }
    due_.push_back(due);
    note_new_rows();
    if (world_.host) check_hold();
  }

  /// Some rows may be lost on their way. Records pile up until the next host starts.
  void kill() {
    if (random_.chance(1, 2)) world_.host->sink.lose_from_now_on(random_.below(3));
    for (uint64_t turns = random_.below(12); turns > 0; --turns) world_.runtime.turn();
    world_.crash();
    down_until_ = second_ + 1 + static_cast<int>(random_.below(15));
  }

  bool has_say(size_t p) const {
    const Partition& part = partitions_[p];
    const Role role = form_.roles[p / 2];
    if (role == Role::none || role == Role::joined) return false;
    if (part.traffic == Traffic::in_transaction) return true;
    const bool may_rest = option_ != Option::none || role == Role::versions;
    return !may_rest || part.readable_since_ms > now() - kWaitMs;
  }
  int64_t watermark_of(size_t p) const {
    const int64_t ms = partitions_[p].readable_ms;
    return ms == INT64_MIN ? ms : ms - kDelayMs;
  }

  /// The time that the last step has to reach if the inputs stay as they are.
  int64_t due_time() const {
    const bool is_open = !world_.transactions.empty();
    if (std::ranges::count(form_.roles, Role::none) == 2) return is_open ? INT64_MIN : now() - kDelayMs;
    if (option_ == Option::max_wait) return is_open ? INT64_MIN : now() - kDelayMs - kWaitMs;
    int64_t least = INT64_MAX, highest = INT64_MIN;
    for (size_t p = 0; p < partitions_.size(); ++p) {
      if (has_say(p)) least = std::min(least, watermark_of(p));
      const Role role = form_.roles[p / 2];
      if (role == Role::joined && partitions_[p].traffic == Traffic::in_transaction) return INT64_MIN;
      if (role == Role::waited_for || role == Role::versions) highest = std::max(highest, watermark_of(p));
    }
    return std::min(least, highest);
  }

  /// A step whose rows have long been overdue has to name a partition with a say that is behind.
  void check_hold() {
    const JobInfo info = world_.info();
    if (info.state == JobState::failed) fault_ = "the job has failed: " + info.failure;
    if (info.stats.rows_late > 0) fault_ = fmt::format("a record is late in second {}", second_);
    if (!info.hold || option_ == Option::max_wait || second_ < down_until_ + kSlackSeconds) return;
    const size_t p = (info.holder.topic == kTopics[0] ? 0 : 2) + static_cast<size_t>(info.holder.partition);
    const bool is_blameless = !has_say(p) || watermark_of(p) >= info.hold->due;
    blamed_in_vain_ = info.hold->is_overdue() && is_blameless ? blamed_in_vain_ + 1 : 0;
    if (blamed_in_vain_ > kSlackSeconds) fault_ = fmt::format("partition {} is blamed in second {}", p, second_);
  }

  void note_new_rows() {
    const auto out = world_.outputs.find("out");
    for (size_t p = 0; out != world_.outputs.end() && p < out->second.size(); ++p)
      for (size_t& next = noted_[p]; next < out->second[p].size(); ++next)
        written_in_.try_emplace(out->second[p][next].value, second_);
  }

  std::vector<std::string> rows() const {
    return world_.outputs.contains("out") ? world_.rows() : std::vector<std::string>();
  }

  std::vector<std::string> rows_of_bounded_run() const {
    JobCore core(compile_job(script_of(form_, Option::none)));
    const std::vector<InputPlan>& inputs = core.job().inputs;
    for (int i = 0; i < std::ssize(inputs); ++i) core.set_partitions(i, {{}, {}});
    for (int i = 0; i < std::ssize(inputs); ++i) {
      for (const PartitionId p : {0, 1}) {
        std::vector<JobCore::Record> records;
        for (const std::string& value :
             world_.inputs.at(inputs[static_cast<size_t>(i)].table.topic)[static_cast<size_t>(p)])
          records.push_back({std::ssize(records), value});
        CHECK(core.add_records(i, p, records).ok() && core.end_partition(i, p).ok(), "the bounded run has failed");
      }
    }
    std::vector<std::string> out;
    for (OutputRow& row : core.take_output()) out.push_back(std::move(row.value));
    std::ranges::sort(out);
    return out;
  }

  std::string check_rows() const {
    const std::vector<std::string> all = rows_of_bounded_run();
    if (rows() != all)
      return fmt::format("there are {} rows, and the bounded run has {} or others", rows().size(), all.size());
    std::vector<int64_t> owed(due_.size() + 1, INT64_MIN);  // by second: the time whose rows had to be there before
    for (size_t s = kSlackSeconds; s < due_.size(); ++s)
      owed[s + 1] = std::max(owed[s], std::ranges::min(std::span(due_).subspan(s - kSlackSeconds, kSlackSeconds + 1)));
    for (const auto& [row, second] : written_in_)
      if (std::stoll(row.substr(row.find(':') + 1)) + form_.due_ms <= owed[static_cast<size_t>(second)])
        return fmt::format("{} comes only in second {}", row, second);
    return "";
  }

  const Form& form_;
  const Option option_;
  SplitMix64 random_;
  JobRunnerOptions options_;
  World world_;
  std::array<Partition, 4> partitions_;
  int second_ = 0, down_until_ = 0, blamed_in_vain_ = 0;
  std::vector<int64_t> due_;               // by second
  std::map<std::string, int> written_in_;  // the second of each row
  std::map<size_t, size_t> noted_;         // by partition of the output
  std::string fault_;
};

}  // namespace weir::processor::live_model
