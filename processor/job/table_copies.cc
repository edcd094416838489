#include "processor/job/table_copies.h"

#include <algorithm>

#include "processor/job/core/job_core.h"

namespace weir::processor {
namespace {

constexpr Duration kLookAtCopy = std::chrono::milliseconds(10), kCopyPauseMax = std::chrono::seconds(10);
constexpr Duration kLookAtFeed = std::chrono::milliseconds(1);
constexpr size_t kListingPartBytes = 1 << 20;

}  // namespace

TableCopies::TableCopies(io::Runtime& runtime, const CompiledJob& job) : runtime_(runtime), job_(job) {
  for (size_t i = 0; i < job.inputs.size(); ++i)
    if (job.inputs[i].table.outside) tables_[job.inputs[i].table.topic].inputs.push_back(static_cast<int>(i));
}

void TableCopies::describe(const std::string& topic, Source::Described done) {
  wanted_.emplace_back(&tables_.at(topic), std::move(done));
  if (!timer_.armed()) runtime_.arm_in(timer_, pause_);
}

void TableCopies::work() {
  Copied& table = *wanted_.front().first;
  Status copied;
  if (!table.copy) {
    if (!pending_) pending_ = copier.copy(input_of(table), held_bytes());
    std::optional<Result<TableCopy>> result = pending_();
    if (!result) return runtime_.arm_in(timer_, kLookAtCopy);
    pending_ = nullptr;
    if (*result)
      table.copy = std::move(**result);
    else
      copied = result->error();
    failed_copy_.reset();
    if (error_is_retriable(copied.code()) && !copied.error().detail.empty())
      failed_copy_ = {service::WaitKind::input_table, input_of(table).table.name, copied.error().detail};
    pause_ = copied ? Duration{} : std::min(2 * pause_ + 10 * kLookAtCopy, kCopyPauseMax);
  }
  const Source::Described done = std::move(wanted_.front().second);
  wanted_.pop_front();
  if (!wanted_.empty()) runtime_.arm_in(timer_, pause_);
  copied ? done(TopicBounds{{}, {{.high_watermark = table.copy->end}}}) : done(copied.error());
}

size_t TableCopies::held_bytes() const {
  size_t bytes = 0;
  for (const auto& [topic, table] : tables_)
    if (table.copy)
      for (const auto& [end, batch] : table.copy->batches) bytes += batch.size();
  return bytes;
}

void TableCopies::fetch(const std::string& topic, Offset from, Source::FetchDone done) {
  fetches_.push_back({&tables_.at(topic), from, std::move(done)});
  runtime_.arm_in(fetch_timer_, {});
}

std::optional<Result<Buffer>> TableCopies::batch_of(Copied& table, Offset from) const {
  const TableCopy& copy = *table.copy;
  if (const auto batch = copy.batches.upper_bound(from); batch != copy.batches.end()) return batch->second;
  if (copy.listing.empty())
    return Error(ErrorCode::malformed, "checkpoint", "it lacks rows of " + input_of(table).table.topic);
  if (!table.feed) table.feed = copier.read_files(input_of(table).table, copy);
  std::optional<Result<Buffer>> batch = table.feed(from);
  if (batch) table.feed_problem = *batch ? "" : batch->error().detail;
  return batch;
}

void TableCopies::serve_fetches() {
  for (size_t left = fetches_.size(); left > 0 && !fetches_.empty(); --left) {  // `done` may add one, or close
    Fetch next = std::move(fetches_.front());
    fetches_.pop_front();
    if (const auto batch = batch_of(*next.table, next.from); !batch)
      fetches_.push_back(std::move(next));
    else
      *batch ? next.done(Source::Batches{{**batch}, next.table->copy->end, 0}) : next.done(batch->error());
  }
  if (!fetches_.empty() && !fetch_timer_.armed()) runtime_.arm_in(fetch_timer_, kLookAtFeed);
}

std::optional<service::JobWait> TableCopies::wait() const {
  using service::WaitKind;
  for (const auto& [topic, table] : tables_)
    if (!table.feed_problem.empty())
      return service::JobWait{WaitKind::input_table, input_of(table).table.name, table.feed_problem};
  if (failed_copy_ || !pending_) return failed_copy_;
  const Table& table = input_of(*wanted_.front().first).table;
  return service::JobWait::of(table.has_files() ? WaitKind::file_check : WaitKind::table_copy, table.name);
}

void TableCopies::close() {
  runtime_.disarm(timer_);
  fetches_.clear();
  for (auto& [topic, table] : tables_) table.feed = nullptr;
  wanted_.clear();
  pending_ = nullptr;
}

void TableCopies::save(const JobCore& core, PartSink& parts) {
  for (auto& [topic, table] : tables_) {
    CHECK(table.copy.has_value(), "inputs are described before the first checkpoint");
    auto& batches = table.copy->batches;
    Offset read = INT64_MAX;
    for (const int input : table.inputs) read = std::min(read, core.partitions(input)[0].next_offset);
    batches.erase(batches.begin(), batches.upper_bound(read));
    StateWriter list;
    list.i64(table.copy->end);
    list.count(batches.size());
    for (const auto& [end, batch] : batches) list.i64(end);
    if (read >= table.copy->end) {
      table.copy->listing = std::string();
      table.feed = nullptr;
    }
    const std::string_view listing = table.copy->listing;
    if (!listing.empty()) list.u64(listing.size());
    parts.take(list.bytes());
    for (size_t at = 0; at < listing.size(); at += kListingPartBytes)
      parts.take(as_bytes(listing.substr(at, kListingPartBytes)));
    for (const auto& [end, batch] : batches) parts.take(batch);
  }
}

bool TableCopies::restore(PartSource& parts) {
  for (auto& [topic, table] : tables_) {
    const Buffer first = parts.next().value_or(Buffer());
    StateReader list(first);
    table.copy = TableCopy{{}, list.i64()};
    for (uint64_t left = list.count(8); left > 0; --left) {
      const std::optional<Buffer> batch = parts.next();
      if (!batch) return false;
      table.copy->batches[list.i64()] = *batch;
    }
    for (const uint64_t bytes = list.at_end() ? 0 : list.u64(); table.copy->listing.size() < bytes;) {
      const std::optional<Buffer> part = parts.next();
      if (!part) return false;
      table.copy->listing += as_string(part->bytes());
    }
    if (!list.ok() || !list.at_end()) return false;
  }
  return true;
}

}  // namespace weir::processor
