#include "tools/services/mirror/tasks/task_run.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/text/printable.h"
#include "base/text/shortened.h"
#include "base/util/crc32c.h"
#include "tools/admin/copy/copies.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/services/mirror/state/reports.h"

namespace weir::mirror {
namespace {

void add_sentence(std::vector<std::string>& list, const std::string& sentence) {
  constexpr size_t kSentencesMax = 30;
  std::string text = printable(sentence, "\n");
  if (list.size() > kSentencesMax || std::ranges::count(list, text) > 0) return;
  list.push_back(list.size() < kSentencesMax ? std::move(text) : "There are more of these.");
}

}  // namespace

Result<TaskSummary> TaskRun::run(const std::function<Status()>& steps) {
  TRY_ASSIGN(mirrored, copy::TopicPattern::parse(task.state().definition.topics));
  TRY_ASSIGN(chosen, copy::TopicPattern::parse(options.topics));
  const Status done = steps();
  const bool is_rehearsed = options.dry_run && is_reviewed_;
  if (done || is_rehearsed || (!summary.problems.empty() && !task.stopped())) return summary;
  Error error = done.error();
  if (error.code == ErrorCode::invalid_partitions) error.code = ErrorCode::unknown_topic_or_partition;
  return error;
}

std::optional<Phase> TaskRun::phase(const std::string& topic) const {
  const auto found = task.state().topics.find(topic);
  return found == task.state().topics.end() ? std::nullopt : std::optional(found->second.phase);
}

bool TaskRun::has(Phase wanted) const {
  return std::ranges::any_of(task.state().topics, [&](const auto& entry) { return entry.second.phase == wanted; });
}

Offset TaskRun::cut_of(const TopicPartition& tp) const {
  if (!phase(tp.topic)) return 0;
  const auto& forks = task.state().topics.at(tp.topic).forks;
  return std::cmp_less(tp.partition, forks.size()) ? forks[static_cast<size_t>(tp.partition)].source_end : 0;
}

Status TaskRun::set_phase(const copy::Topics& topics, Phase to, Change also) {
  for (const auto& [topic, unused] : topics) {
    TopicState state = phase(topic) ? task.state().topics.at(topic) : TopicState();
    state.phase = to;
    if (to == Phase::copying) state.forks.clear();
    also.topics[topic] = std::move(state);
  }
  return task.save(also);
}

void TaskRun::warn(const std::string& sentence) { add_sentence(summary.warnings, sentence); }

void TaskRun::problem(const std::string& sentence) { add_sentence(summary.problems, sentence); }

Error TaskRun::refuse(const std::string& sentence) {
  problem(sentence);
  return ErrorCode::policy_violation;
}

Status TaskRun::refuse_problems() const {
  return summary.problems.empty() ? ErrorCode::none : ErrorCode::policy_violation;
}

Status TaskRun::refuse_problems(std::string advice) {
  if (!summary.problems.empty()) summary.lines.push_back(std::move(advice));
  return refuse_problems();
}

copy::Review TaskRun::review() const {
  copy::Review out;
  for (const std::string& kind : options.accept) out.given.insert(copy::accept_option(kind));
  if (options.force) out.given.insert("--force");
  if (options.split) out.given.insert("--split");
  if (options.allow_public) out.given.insert("--allow-public");
  if (options.yes || options.force) out.given.insert("--yes");
  return out;
}

Status TaskRun::heed(const copy::Review& review) {
  is_reviewed_ = true;
  summary.steps.clear();
  for (const std::string& step : review.steps) add_sentence(summary.steps, step);
  for (const std::string& warning : review.warnings) warn(warning);
  for (const copy::Objection& objection : review.objections) {
    problem(objection.line());
    if (summary.objections.size() < summary.problems.size())
      summary.objections.push_back({printable(objection.text, "\n"), objection.option});
  }
  if (review.allows() && !options.dry_run) return {};
  summary.lines.emplace_back(options.dry_run ? "This was a dry run, so nothing has changed." : "Nothing has moved.");
  return ErrorCode::policy_violation;
}

Status TaskRun::check_choice(const std::set<std::string>& topics, std::string_view what) {
  const auto unmatched = chosen.unmatched(topics);
  if (!topics.empty() && unmatched.empty()) return {};
  return refuse(fmt::format("Mirror {0} has no topic to {1}{2}; `weir mirror status {0}` lists its topics.", name(),
                            what, unmatched.empty() ? "" : " that matches " + shortened(unmatched.front(), 200)));
}

Status TaskRun::reach_source(std::string_view advice) {
  task.progress("connecting to the source", 0, 0);
  const auto metadata = persist([&] { return task.source().metadata(std::vector<std::string>()); });
  if (!metadata) return refuse(fmt::format("The source does not respond ({}). {}", metadata.error().detail, advice));
  const std::string& expected = task.state().definition.source_cluster_id;
  if (expected.empty() || metadata->cluster_id.value_or(expected) == expected) return {};
  return refuse(fmt::format("Another cluster has taken the source's address. {}", advice));
}

client::Client TaskRun::impatient_source() const {
  client::ClientOptions impatient = task.source().options();
  impatient.retry_ms = impatient.connection.connect_timeout_ms = impatient.connection.request_timeout_ms = 2'000;
  return client::Client(impatient);
}

Result<copy::Topics> TaskRun::topics(client::Client& side, const copy::NameFilter& wanted) {
  return persist([&]() -> Result<copy::Topics> {
    TRY_ASSIGN(copy::Topics found, copy::list_topics(side));
    std::erase_if(found, [&](const auto& entry) { return !wanted(entry.first); });
    copy::Notes notes;
    TRY(copy::read_settings(side, found, notes));
    TRY(copy::refuse_notes(notes));
    return found;
  });
}

Result<copy::Groups> TaskRun::groups(client::Client& side, const copy::Topics& of, bool settled,
                                     const copy::Groups* known) {
  const copy::GroupQuery query{.topics = [&](const std::string& topic) { return of.contains(topic); },
                               .settled = settled,
                               .known = known,
                               .allow_hidden = !mirrored.is_all()};
  return persist([&]() -> Result<copy::Groups> {
    copy::Notes notes;
    TRY_ASSIGN(copy::Groups found, copy::read_groups(side, query, notes));
    TRY(copy::refuse_notes(notes));
    return found;
  });
}

bool TaskRun::is_original(const std::string& topic, const copy::Topic& at_source) const {
  return !phase(topic) || task.state().topics.at(topic).is_copy_of(at_source.id);
}

Status TaskRun::await_copy(const manage::Offsets& ends, bool confirmed) {
  manage::Offsets copied;
  std::map<TopicPartition, CopyReport> reports;
  const auto is_unsure = [&](const TopicPartition& tp) { return confirmed && !reports[tp].source_end; };
  for (int64_t least = INT64_MAX, most = 0, deadline = 0;;) {
    TRY_ASSIGN(const copy::Topics present, copy::list_topics(task.local()));
    auto partitions = partitions_in(present);
    std::erase_if(partitions, [&](const TopicPartition& tp) { return !ends.contains(tp); });
    TRY_ASSIGN(copied, task.local().list_offsets(partitions, -1));
    reports = task.reports();
    int64_t left = 0;
    for (const auto& [tp, end] : ends)
      if (!reports[tp].halted)
        left += std::max<int64_t>(is_unsure(tp) ? 1 : 0, end - manage::offset_in(copied, tp).value_or(-1));
    if (left < least) deadline = mono_clock_ms() + timeout_ms();
    least = std::min(least, left);
    most = std::max(most, left);
    if (left == 0 || mono_clock_ms() >= deadline) break;
    task.progress("waiting for the copy", most - left, most);
    TRY(task.pause(200));
  }
  std::vector<TopicPartition> ahead;
  for (const auto& [tp, end] : ends) {
    const auto here = manage::offset_in(copied, tp);
    const CopyReport& report = reports[tp];
    const std::string why = report.trouble.empty() ? fmt::format("`weir mirror status {}` says why.", name())
                                                   : report.trouble;
    if (!here)
      problem(fmt::format("{} is missing here: {}", tp.to_string(), why));
    else if (report.halted || *here < end || is_unsure(tp))
      problem(fmt::format("The copy of {} has stopped at offset {}, and the source ends at {}: {}", tp.to_string(),
                          *here, end, why));
    else if (*here > end)
      ahead.push_back(tp);
  }
  TRY_ASSIGN(const manage::Offsets later, task.source().list_offsets(ahead, -1));
  for (const auto& [tp, end] : later) {
    if (copied[tp] > end)
      problem(fmt::format("{} differs at offset {}: the source ends there, but the copy continues to {}.",
                          tp.to_string(), end, copied[tp]));
  }
  return {};
}

void TaskRun::warn_of_losses(const copy::Topics& copies) {
  std::set<std::string> lost;
  for (const Incident& i : incidents_of(task.state(), "deleted")) {
    if (copies.contains(i.topic) && copies.at(i.topic).id.to_string() == i.topic_id)
      lost.insert(fmt::format("{} ({})", i.partition_name(), manage::count_text(i.count, "offset")));
  }
  if (!lost.empty()) warn(fmt::format("The source deleted records before they were copied: {}.", some_of(lost)));
}

Result<manage::Offsets> TaskRun::ends_under(const std::string& mark, const copy::Topics& marked) {
  const auto partitions = partitions_in(marked);
  return persist([&]() -> Result<manage::Offsets> {
    TRY_ASSIGN(const auto states, copy::copy_states(task.local(), partitions));
    manage::Offsets ends;
    for (size_t i = 0; i < states.size(); ++i) {
      if (states[i].mark != mark || states[i].high_watermark != states[i].log_end)
        return Error(ErrorCode::not_enough_replicas, "mirror", partitions[i].to_string());
      ends[partitions[i]] = states[i].log_end;
    }
    return ends;
  });
}

Status TaskRun::await_writable(const copy::Topics& released) {
  task.progress("waiting for the leaders", 0, 0);
  const auto partitions = partitions_in(released);
  const Status writable = persist([&]() -> Status {
    TRY_ASSIGN(const auto states, copy::copy_states(task.local(), partitions));
    for (size_t i = 0; i < states.size(); ++i) {
      if (!states[i].mark.empty() || states[i].last_stable < states[i].era_start)
        return Error(ErrorCode::leader_not_available, "mirror", partitions[i].to_string());
    }
    TRY_ASSIGN(const auto metadata, task.local().metadata(std::nullopt));
    for (const client::TopicMetadata& topic : metadata.topics) {
      const auto found = released.find(topic.name.value_or(""));
      if (found == released.end()) continue;
      const int64_t needed = number_setting(found->second, "min.insync.replicas");
      for (const auto& partition : topic.partitions) {
        if (std::ssize(partition.isr_nodes) < std::min<int64_t>(needed, std::ssize(partition.replica_nodes)))
          return Error(ErrorCode::not_enough_replicas, "mirror", found->first);
      }
    }
    return {};
  });
  if (writable) return {};
  return refuse(
      fmt::format("The topics belong to this cluster now, but not all take writes yet ({}). `weir health` says why.",
                  manage::explain(writable.error())));
}

std::string return_key(const TopicPartition& tp) { return fmt::format("back/{}/{}", tp.topic, tp.partition); }

template <class Note>
Result<Note> read_note(const State& state, const std::string& key) {
  const auto found = state.notes.find(key);
  return found == state.notes.end() ? Note() : JsonFields::parse<Note>(found->second, JsonFields::Check::types);
}
template Result<CutoverNote> read_note(const State&, const std::string&);
template Result<ResidentsNote> read_note(const State&, const std::string&);
template Result<ReturnProgress> read_note(const State&, const std::string&);

std::map<std::string, int64_t> position_hashes(const std::string& name, const copy::Group& group) {
  std::map<std::string, uint32_t> sums;
  for (const auto& [tp, position] : group.offsets)
    sums[tp.topic] = crc32c(as_bytes(fmt::format("{} {} {}\n", tp.partition, position.offset, position.metadata)),
                            sums[tp.topic]);
  std::map<std::string, int64_t> out;
  for (const auto& [topic, sum] : sums) out[topic] = static_cast<int64_t>(uint64_t{crc32c(as_bytes(name))} << 32 | sum);
  return out;
}

int64_t id_hash(const copy::Topic& topic) { return load_be<int64_t>(topic.id.bytes.data()); }

std::map<std::string, copy::Topics> topics_by_mark(const copy::Topics& topics) {
  std::map<std::string, copy::Topics> out;
  for (const auto& entry : topics) out[entry.second.mark].insert(entry);
  return out;
}

std::vector<TopicPartition> partitions_in(const copy::Topics& topics) {
  std::vector<TopicPartition> out;
  for (const auto& [name, topic] : topics)
    for (PartitionId partition = 0; partition < topic.partitions; ++partition) out.push_back({name, partition});
  return out;
}

std::string text_setting(const copy::Topic& topic, const std::string& key) {
  for (const auto* values : {&topic.settings, &topic.inherited})
    if (values->contains(key)) return values->at(key);
  return {};
}

int64_t number_setting(const copy::Topic& topic, const std::string& key) {
  const std::string text = text_setting(topic, key);
  int64_t number = -1;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

bool has_policy(const copy::Topic& topic, std::string_view cleanup_policy) {
  return text_setting(topic, "cleanup.policy").find(cleanup_policy) != std::string::npos;
}

std::string some_of(const std::set<std::string>& names) {
  constexpr size_t kShown = 8;
  std::string out;
  size_t count = 0;
  for (const std::string& name : names) {
    if (count == kShown) return fmt::format("{} and {} more", out, names.size() - kShown);
    out += (count++ == 0 ? "" : ", ") + shortened(name, 300);
  }
  return out;
}

}  // namespace weir::mirror
