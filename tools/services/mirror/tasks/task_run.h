#pragma once
#include "base/util/clock.h"
#include "tools/admin/copy/catalog.h"
#include "tools/services/mirror/logs/back_partition.h"
#include "tools/services/mirror/state/task.h"

/// What verify, cutover, back and stop share.
namespace weir::mirror {

inline constexpr const char *kAtSource = "at the source", *kHere = "here";

/// Each cluster keeps its own metrics.
inline bool takes_in(const copy::TopicPattern& pattern, const std::string& topic) {
  return topic == "metrics" ? pattern.names(topic) : pattern.matches(topic);
}

/// One run of a task. Its steps end it with refuse(), or with an error after which it may be run again.
class TaskRun {
 public:
  TaskRun(Task& of, const TaskOptions& with) : task(of), options(with) {}
  /// Parses the patterns, takes the steps, and puts a refusal into the outcome.
  Result<TaskSummary> run(const std::function<Status()>& steps);

  const std::string& name() const { return task.state().definition.name; }
  int64_t timeout_ms() const { return options.timeout_ms > 0 ? options.timeout_ms : 60'000; }
  /// Longer than the 5 s between the automatic commits of a consumer.
  int64_t quiet_ms() const { return options.quiet_ms > 0 ? options.quiet_ms : 6'000; }
  /// nullopt if the mirror does not have the topic.
  std::optional<Phase> phase(const std::string& topic) const;
  bool has(Phase wanted) const;
  /// Whether the mirror has the topic, or its pattern takes it in.
  bool covers(const std::string& topic) const { return phase(topic) || takes_in(mirrored, topic); }
  /// 0 for a partition that was created after it.
  Offset cut_of(const TopicPartition& tp) const;
  Status set_phase(const copy::Topics& topics, Phase to, Change also = {});

  /// These keep a bounded number of different sentences.
  void warn(const std::string& sentence);
  void problem(const std::string& sentence);
  Error refuse(const std::string& sentence);
  Status refuse_problems() const;
  /// The same, and says what to do about them.
  Status refuse_problems(std::string advice);
  /// An empty one that knows which accepting options were given.
  copy::Review review() const;
  /// Puts the review into the outcome. Ends the steps if it has an objection, or if this is a dry run.
  Status heed(const copy::Review& review);
  /// Refuses if a part of --topics matches none of these, or if there are none.
  Status check_choice(const std::set<std::string>& topics, std::string_view what);

  /// Also true if a node does not know of a new partition yet.
  static bool may_pass(ErrorCode code) { return error_is_retriable(code) || code == ErrorCode::invalid_partitions; }
  /// Repeats `attempt` while its error may pass, until the timeout.
  template <class F>
  auto persist(const F& attempt) -> decltype(attempt()) {
    for (const int64_t deadline = mono_clock_ms() + timeout_ms();;) {
      auto result = attempt();
      if (result || !may_pass(result.code()) || mono_clock_ms() >= deadline) return result;
      TRY(task.pause(300));
      task.source().forget_leaders();
      task.local().forget_leaders();
    }
  }
  /// Refuses, with this advice, if the source does not respond until the timeout.
  Status reach_source(std::string_view advice);
  /// Returns a client that gives up quickly, for a source that may be gone.
  client::Client impatient_source() const;
  /// Reads the wanted topics of one side, with their settings.
  Result<copy::Topics> topics(client::Client& side, const copy::NameFilter& wanted);
  Result<copy::Groups> groups(client::Client& side, const copy::Topics& of, bool settled,
                              const copy::Groups* known = nullptr);
  /// Whether the source's topic is still the one that was copied.
  bool is_original(const std::string& topic, const copy::Topic& at_source) const;
  /// Waits, as long as the copy advances, until it has reached these ends of the source. A partition that is missing,
  /// behind or ahead is a problem(). With `confirmed`, so is one whose copier does not follow the source's leader:
  /// equal ends do not show that the source has replaced no records.
  Status await_copy(const manage::Offsets& ends, bool confirmed);
  /// Warns of records that the source deleted before these copies had them.
  void warn_of_losses(const copy::Topics& copies);
  /// The ends of the logs here, once their leaders know the mark and have committed what they took before.
  Result<manage::Offsets> ends_under(const std::string& mark, const copy::Topics& marked);
  /// Waits until the leaders of these released topics take writes.
  Status await_writable(const copy::Topics& released);

  Task& task;
  const TaskOptions& options;
  copy::TopicPattern mirrored, chosen;  // by the mirror; by --topics
  TaskSummary summary;

 private:
  bool is_reviewed_ = false;
};

/// The note `cutover/TOPIC`.
struct CutoverNote {
  std::string topic_id{};            // here
  std::vector<int64_t> positions{};  // from position_hashes() of each group at the cut, sorted
  void fields(auto& v) const { v.field("topic_id", topic_id).field("positions", positions); }
};
/// The note `cutover`: id_hash() of the topics that were here at the first cutover, sorted. They do not go back.
struct ResidentsNote {
  std::vector<int64_t> topics{};
  void fields(auto& v) const { v.field("topics", topics); }
};
inline constexpr const char* kResidentsKey = "cutover";
inline std::string cut_key(const std::string& topic) { return "cutover/" + topic; }
/// Returns the key of the note that holds a partition's ReturnProgress.
std::string return_key(const TopicPartition& tp);
/// Reads a CutNote, a ResidentsNote or a ReturnProgress. A missing note has the defaults.
template <class Note>
Result<Note> read_note(const State& state, const std::string& key);

/// For each topic in which the group has offsets, a hash of them and its name.
std::map<std::string, int64_t> position_hashes(const std::string& name, const copy::Group& group);
int64_t id_hash(const copy::Topic& topic);

std::map<std::string, copy::Topics> topics_by_mark(const copy::Topics& topics);
std::vector<TopicPartition> partitions_in(const copy::Topics& topics);
/// Its own value or the inherited one; empty, or -1, without either.
std::string text_setting(const copy::Topic& topic, const std::string& key);
int64_t number_setting(const copy::Topic& topic, const std::string& key);
bool has_policy(const copy::Topic& topic, std::string_view cleanup_policy);
/// Kafka Streams deletes the records of such a topic as soon as it has read them.
inline bool is_repartition_topic(std::string_view name) { return name.ends_with("-repartition"); }
/// "a, b, c and 7 more"
std::string some_of(const std::set<std::string>& names);

}  // namespace weir::mirror
