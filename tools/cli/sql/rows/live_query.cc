#include "tools/cli/sql/rows/live_query.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "processor/host/link/table_copier.h"
#include "processor/job/generated_records.h"
#include "processor/job/values_source.h"
#include "processor/table/values.h"
#include "tools/cli/sql/rows/table_partitions.h"

namespace weir::cli {

using processor::PartitionStatus;

namespace {

constexpr int kWaitMs = 500, kFileBatchesAtOnce = 16;
constexpr size_t kGeneratedBytes = 1 << 20;
constexpr auto kGeneratedPause = std::chrono::milliseconds(20);

/// The records of an open transaction count as unread.
bool is_at_end(const client::Consumer::Position& position) {
  return position.end >= 0 && position.next >= std::max(position.end, position.high_watermark);
}

}  // namespace

Status LiveQuery::start() {
  std::vector<processor::TopicBounds> topics;
  for (const processor::InputPlan& input : job_.inputs) {
    TRY_ASSIGN(auto bounds, input.table.outside ? copy(input) : describe(input.table));
    topics.push_back(std::move(bounds));
  }
  start_ms_ = wall_clock_ms();
  core_.follow_ttl(start_ms_);
  TRY(select_.begin(topics, start_ms_));
  client::ConsumerOptions options;
  options.max_wait_ms = kWaitMs / static_cast<int>(topics.size());
  for (size_t i = 0; i < topics.size(); ++i) {
    inputs_.push_back({client::Consumer(client_, options), {}});
    const processor::Table& table = job_.inputs[i].table;
    if (table.topic == processor::kValuesTopic)
      TRY(core_.add_batches(static_cast<int>(i), 0, processor::values_record()));
    if (table.topic == processor::kValuesTopic || table.generated || table.outside) continue;
    const auto& partitions = core_.partitions(static_cast<int>(i));
    if (table.source.max_wait_ms > 0)
      inputs_[i].wait.emplace(std::chrono::milliseconds(table.source.max_wait_ms), true);
    inputs_[i].last_records.assign(partitions.size(), mono_clock());
    for (size_t p = 0; p < partitions.size(); ++p) {
      const auto from = processor::origin_or(partitions[p].origin, table.topic, static_cast<PartitionId>(p));
      inputs_[i].numbers[{from.topic, from.partition}] = static_cast<PartitionId>(p);
      if (partitions[p].status != PartitionStatus::ended)
        inputs_[i].consumer.assign({from.topic, from.partition}, partitions[p].next_offset);
    }
  }
  return core_.advance();
}

Result<processor::TopicBounds> LiveQuery::describe(const processor::Table& table) {
  if (table.topic == processor::kValuesTopic || table.generated) return processor::TopicBounds{Uuid(), {{0, 1, -1}}};
  return table_partitions(client_, table, held_back_);
}

Result<processor::TopicBounds> LiveQuery::copy(const processor::InputPlan& input) {
  const processor::Table& table = input.table;
  if (!copies_.contains(table.topic)) {
    const processor::TableCopier copier = table_copier(job_, processor::FileAccess::of_command());
    const processor::PendingCopy pending = copier.copy(input, 0);
    auto copied = pending();
    for (; !copied; copied = pending()) std::this_thread::sleep_for(kGeneratedPause);
    if (!*copied) return Error::complete(ErrorCode::invalid_config, "sql", copied->error().detail);
    if (table.has_files()) feeds_[table.topic] = copier.read_files(table, **copied);
    copies_[table.topic] = std::move(**copied);
  }
  return processor::TopicBounds{Uuid(), {{0, copies_[table.topic].end, -1}}};
}

/// Adds a batch, or more of them if each would wait for a poll of the topics.
Status LiveQuery::read_files(int input, const processor::FileFeed& feed) {
  const processor::PartitionProgress& at = core_.partitions(input)[0];
  for (int left = inputs_.size() == 1 ? 1 : kFileBatchesAtOnce;
       left > 0 && at.status != PartitionStatus::ended && !core_.busy(); --left) {
    auto batch = feed(at.next_offset);
    for (; !batch; batch = feed(at.next_offset)) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    if (!*batch) return Error::complete(ErrorCode::invalid_config, "sql", batch->error().detail);
    TRY(core_.add_batches(input, 0, **batch));
  }
  return {};
}

/// Adds the records of copied tables, and those of generated ones that exist by now, and waits a moment if no more do.
Status LiveQuery::generate() {
  bool any = false, behind = false;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    if (const auto feed = feeds_.find(job_.inputs[i].table.topic); feed != feeds_.end())
      TRY(read_files(static_cast<int>(i), feed->second));
    if (const auto copied = copies_.find(job_.inputs[i].table.topic); copied != copies_.end()) {
      // One batch at a time, unless each would wait for a poll of the topics.
      const auto& batches = copied->second.batches;
      auto next = batches.upper_bound(core_.partitions(static_cast<int>(i))[0].next_offset);
      for (; next != batches.end() && !core_.busy(); ++next) {
        TRY(core_.add_batches(static_cast<int>(i), 0, next->second));
        if (inputs_.size() == 1) break;
      }
    }
    if (!job_.inputs[i].table.generated) continue;
    const processor::GeneratedRecords records(job_.inputs[i].table, start_ms_);
    const auto input = static_cast<int>(i);
    const Offset from = core_.partitions(input)[0].next_offset, end = records.end_at(wall_clock_ms());
    if (from < end) TRY(core_.add_batches(input, 0, records.read(from, end, kGeneratedBytes)));
    any = true;
    behind = behind || core_.partitions(input)[0].next_offset < end;
  }
  if (any && !behind) std::this_thread::sleep_for(kGeneratedPause);
  return {};
}

Result<std::vector<processor::OutputRow>> LiveQuery::poll() {
  for (size_t i = 0; i < inputs_.size(); ++i) {
    Input& input = inputs_[i];
    auto take = [&](const TopicPartition& tp, const Buffer& batches) {
      input.last_records[static_cast<size_t>(input.numbers.at(tp))] = mono_clock();
      core_.follow_ttl(wall_clock_ms());
      return core_.add_batches(static_cast<int>(i), input.numbers.at(tp), batches);
    };
    TRY(input.consumer.poll_batches(take));
    const auto& partitions = core_.partitions(static_cast<int>(i));
    for (const auto& [tp, number] : input.numbers)
      if (partitions[static_cast<size_t>(number)].status == PartitionStatus::ended) input.consumer.unassign(tp);
    TRY(set_idle(i));
    TRY(end_wait(i));
  }
  TRY(generate());
  return select_.step(wall_clock_ms());
}

/// Closes the windows that have waited as long as the table allows.
Status LiveQuery::end_wait(size_t input) {
  Input& in = inputs_[input];
  if (!in.wait) return {};
  const auto number = static_cast<int>(input);
  processor::WindowWait::Look look = core_.look_at_windows(number);
  look.now = mono_clock();
  look.wall_ms = core_.event_time_at(wall_clock_ms());
  look.has_read_all = in.consumer.at_end();
  const std::optional<int64_t> watermark = in.wait->look(look);
  if (!watermark) return {};
  for (const auto& [tp, position] : in.consumer.positions())
    if (is_at_end(position)) core_.raise_watermark(number, in.numbers.at(tp), *watermark);
  return core_.advance();
}

/// A partition rests once it has been at its end for its wait.
Status LiveQuery::set_idle(size_t input) {
  const auto number = static_cast<int>(input);
  const std::optional<processor::JobCore::Rest> rest = core_.rest_of(number);
  if (!rest) return {};
  const Input& in = inputs_[input];
  for (const auto& [tp, position] : in.consumer.positions()) {
    const PartitionId p = in.numbers.at(tp);
    const Duration silence = mono_clock() - in.last_records[static_cast<size_t>(p)];
    const bool rests = is_at_end(position) && silence > std::chrono::milliseconds(rest->after_ms);
    if (rests != core_.partitions(number)[static_cast<size_t>(p)].rests()) TRY(core_.set_idle(number, p, rests));
  }
  return core_.advance();
}

}  // namespace weir::cli
