#include "tools/services/mirror/tasks/leaving_side.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "tools/admin/manage/transaction_abort.h"
#include "tools/services/mirror/tasks/writers.h"

namespace weir::mirror {
namespace {

bool holds_only_offsets(const manage::Transaction& txn) {
  return !txn.partitions.empty() &&
         std::ranges::all_of(txn.partitions, [](const auto& part) { return part.tp.topic == kOffsetsTopic; });
}

}  // namespace

Result<bool> LeavingSide::changed() {
  TRY_ASSIGN(copy::Groups groups, run_.groups(side_, leaving_, false, &groups_));
  TRY_ASSIGN(const copy::Topics present, copy::list_topics(side_));
  for (auto& [name, topic] : leaving_)
    if (present.contains(name)) topic.partitions = present.at(name).partitions;
  TRY_ASSIGN(manage::Offsets ends, side_.list_offsets(partitions_in(leaving_), -1));
  bool any = ends != ends_;
  for (const auto& [tp, end] : ends)
    if (manage::offset_in(ends_, tp) != end) written_.insert(tp.topic);
  for (const auto& [name, group] : groups) {
    const auto& earlier = groups_[name].offsets;
    for (const auto& [tp, position] : group.offsets) {
      if (earlier.contains(tp) && earlier.at(tp).offset == position.offset) continue;
      moved_.insert(name);
      any = true;
    }
  }
  ends_ = std::move(ends);
  groups_ = std::move(groups);
  return any;
}

std::set<std::string> LeavingSide::attached_groups() const {
  std::set<std::string> out;
  for (const auto& [name, group] : groups_)
    if (group.active && !group.offsets.empty()) out.insert(name);
  return out;
}

std::set<std::string> LeavingSide::groups_with_backlog() const {
  std::set<std::string> out;
  for (const std::string& name : attached_groups()) {
    const auto& offsets = groups_.at(name).offsets;
    for (const auto& [tp, end] : ends_) {
      const auto in_topic = offsets.lower_bound({tp.topic, 0});
      if (in_topic == offsets.end() || in_topic->first.topic != tp.topic) continue;
      if ((offsets.contains(tp) ? offsets.at(tp).offset : 0) < end) out.insert(name);
    }
  }
  return out;
}

Result<bool> LeavingSide::await_departures() {
  for (const int64_t deadline = mono_clock_ms() + run_.timeout_ms(); mono_clock_ms() < deadline;) {
    const std::set<std::string> left = groups_with_backlog();
    if (left.empty()) break;
    run_.task.progress(fmt::format("waiting for the members of groups {} to leave: {}", where_, some_of(left)), 0, 0);
    TRY(run_.task.pause(500));
    TRY_ASSIGN(const bool has_changed, changed());
    if (has_changed) return false;
  }
  return true;
}

Status LeavingSide::await(int64_t quiet_ms) {
  TRY(changed());
  const int64_t deadline = mono_clock_ms() + run_.timeout_ms();
  std::optional<Writers> before;  // from shortly before the deadline, so that those who have stopped are not blamed
  written_.clear();
  moved_.clear();
  for (int64_t since = mono_clock_ms();;) {
    run_.task.progress(!written_.empty() ? fmt::format("waiting for writes {} to stop: {}", where_, some_of(written_))
                       : !moved_.empty() ? fmt::format("waiting for groups {} to stop: {}", where_, some_of(moved_))
                                         : fmt::format("checking that nothing is written {}", where_),
                       0, 0);
    if (!before && mono_clock_ms() >= deadline - 10'000) {
      before = find_writers(side_, leaving_);
      written_.clear();
      moved_.clear();
    }
    TRY(run_.task.pause(std::min<int64_t>(quiet_ms, 1'000)));
    const int64_t asked = mono_clock_ms();
    TRY_ASSIGN(const bool busy, changed());
    if (!busy && asked - since >= quiet_ms) return {};
    if (busy) since = mono_clock_ms();
    if (busy && before && since >= deadline) break;
  }
  if (!written_.empty()) run_.problem(fmt::format("These topics are still written {}: {}.", where_, some_of(written_)));
  if (!moved_.empty()) run_.problem(fmt::format("These groups still commit offsets {}: {}.", where_, some_of(moved_)));
  if (const auto attached = attached_groups(); !attached.empty())
    run_.problem(fmt::format("These groups have members {}: {}.", where_, some_of(attached)));
  const Writers active = writes_between(*before, find_writers(side_, leaving_));
  const auto titles = writer_titles(side_, active);
  if (written_.empty() && moved_.empty()) run_.problem(fmt::format("The partitions {} keep changing.", where_));
  for (const auto& [id, writer] : active)
    run_.problem(fmt::format("One writer of {} is {}.", some_of(writer.topics()), titles.at(id)));
  return run_.refuse_problems("Nothing has moved. Stop these applications, and run the command again.");
}

std::string LeavingSide::split_of(const std::set<std::string>& topics) const {
  std::set<std::string> moving, left;
  for (const std::string& topic : topics) {
    if (leaving_.contains(topic)) moving.insert(topic);
    if (staying_.contains(topic)) left.insert(topic);
  }
  if (moving.empty() || left.empty()) return {};
  return fmt::format("topics that move ({}) and topics that stay {} ({})", some_of(moving), where_, some_of(left));
}

Status LeavingSide::review_split(copy::Review& review) {
  if (staying_.empty()) return {};
  const auto object = [&](const std::string& sentence) {
    review.object(sentence + " Move these topics together.", "--split");
  };
  copy::Topics all = leaving_;
  all.insert(staying_.begin(), staying_.end());
  Writers writers = find_writers(side_, leaving_);
  if (std::ranges::any_of(writers, [](const auto& entry) { return entry.second.transactional; }))
    writers = find_writers(side_, all);
  TRY_ASSIGN(const copy::Groups groups, run_.groups(side_, all, false, &groups_));
  for (const auto& [name, topics] : streams_applications(all, groups, writers)) {
    if (const std::string split = split_of(topics); !split.empty())
      object(fmt::format("The Kafka Streams application {} uses {}.", name, split));
  }

  // A producer is remembered for a day after it has stopped, so only one that is at work is an obstacle.
  std::erase_if(writers, [&](const auto& entry) {
    return !entry.second.transactional || split_of(entry.second.topics()).empty();
  });
  if (!writers.empty()) {
    TRY(run_.task.pause(run_.quiet_ms()));
    const Writers active = writes_between(writers, find_writers(side_, all));
    const auto titles = writer_titles(side_, writers);
    for (const auto& [id, writer] : writers) {
      const std::string sentence = fmt::format("The transactions of {} span {}", titles.at(id),
                                               split_of(writer.topics()));
      if (active.contains(id) || !writer.open.empty())
        object(sentence + (writer.open.empty() ? ", and it still writes." : ", and one is open."));
      else
        review.warnings.push_back(sentence + ". Do not start it until they are all on one side.");
    }
  }
  return {};
}

Result<LeavingSide::OpenWork> LeavingSide::open_work() {
  OpenWork out;
  const auto partitions = partitions_in(leaving_);
  TRY_ASSIGN(const manage::Offsets ends, side_.list_offsets(partitions, -1));
  TRY_ASSIGN(const manage::Offsets stable, side_.list_offsets(partitions, -1, true));
  for (const auto& [tp, end] : ends)
    if (manage::offset_in(stable, tp) < end) out.places.insert(tp.to_string());
  const auto is_leaving = [&](const std::string& topic) { return leaving_.contains(topic); };
  const std::set<std::string> pending = copy::groups_with_pending_offsets(side_, groups_, is_leaving);
  for (const std::string& group : pending) out.places.insert("the offsets of group " + group);
  if (out.places.empty()) return out;

  manage::Survey survey(side_);
  auto listed = manage::list_transactions(survey);
  if (auth::is_denial(listed.code())) return out;
  if (!listed) return listed.error();
  for (manage::Transaction& txn : *listed) {
    const bool has_records = std::ranges::any_of(txn.partitions,
                                                 [&](const auto& part) { return is_leaving(part.tp.topic); });
    // No request tells whose offsets a transaction holds. One that writes to a topic that stays is left alone.
    if (has_records || (holds_only_offsets(txn) && !pending.empty())) out.transactions.push_back(std::move(txn));
  }
  return out;
}

Result<std::vector<manage::Transaction>> LeavingSide::open_transactions() {
  TRY_ASSIGN(OpenWork open, open_work());
  return std::move(open.transactions);
}

Status LeavingSide::settle(std::string_view advice) {
  // By default a transaction expires after 60 s, and Kafka looks for such every 10 s.
  const int64_t wait_ms = run_.options.timeout_ms > 0 ? run_.options.timeout_ms : 90'000;
  // A transaction with only offsets may be another application's. One that is at work ends it sooner than this.
  constexpr int64_t kStuckMs = 2'000;
  std::map<std::pair<ProducerId, std::optional<int64_t>>, int64_t> first_seen_ms;
  std::set<ProducerId> denied;
  for (const int64_t deadline = mono_clock_ms() + wait_ms;;) {
    TRY_ASSIGN(const OpenWork work, open_work());
    const std::set<std::string>& open = work.places;
    if (open.empty()) return {};
    run_.task.progress(fmt::format("ending the open transactions {}: {}", where_, some_of(open)), 0, 0);

    const bool is_late = mono_clock_ms() >= deadline;
    for (const manage::Transaction& txn : work.transactions) {
      if (is_late) run_.problem(fmt::format("Still open {}: {}.", where_, txn.title()));
      // One without an id may only seem to hang, because the id is hidden. A marker would not fence its producer.
      if (is_late || !txn.transactional_id || denied.contains(txn.producer_id) || !manage::check_abortable(txn))
        continue;
      const int64_t seen_ms = first_seen_ms.try_emplace({txn.producer_id, txn.started_ms}, mono_clock_ms())
                                  .first->second;
      if (holds_only_offsets(txn) && mono_clock_ms() - seen_ms < std::min(kStuckMs, wait_ms / 2)) continue;
      TRY(run_.task.save({}));  // a deposed run must fence nobody
      const Status aborted = manage::abort_transaction(side_, txn);
      if (aborted) run_.warn(fmt::format("Aborted {}, which was still open {}.", txn.title(), where_));
      if (auth::is_denial(aborted.code())) denied.insert(txn.producer_id);
    }
    if (is_late)
      return run_.refuse(
          fmt::format("The transactions in {} may still be committed {}. {}", some_of(open), where_, advice));
    TRY(run_.task.pause(300));
  }
}

}  // namespace weir::mirror
