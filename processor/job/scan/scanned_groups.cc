#include "processor/job/scan/scanned_groups.h"

#include <algorithm>
#include <utility>

#include "base/util/bytes.h"
#include "processor/aggregates/kernel.h"
#include "processor/faults.h"
#include "processor/job/scan/piece_reader.h"
#include "processor/ops/calc.h"
#include "processor/ops/windows/session_clock.h"

namespace weir::processor {

namespace {

constexpr int64_t kNoBudget = int64_t{1} << 60;  // the size of a message limits the groups

/// The operator that collects the groups. It also counts the rows of each: the host needs that if it has no memory for
/// a group, or when the group is late.
std::unique_ptr<WindowAggregate> make_windows(const CompiledJob& job, const ScanPlan& plan) {
  const auto n = static_cast<size_t>(plan.to_windows.back());
  const PlanNode node = window_clocks(job)[n] ? with_local_time(job.nodes[n]) : job.nodes[n];
  WindowAggregateNode windows = *node.as<WindowAggregateNode>();
  AggregateCall rows;
  rows.kernel = &kCountKernel, rows.type = kBigint;
  windows.aggregates.push_back(rows);
  return std::make_unique<WindowAggregate>(windows, kNoBudget);
}

}  // namespace

ScannedGroupsWriter::ScannedGroupsWriter(const CompiledJob& job, const ScanPlan& plan)
    : groups_(job, plan), watermark_before_(kBatchRows) {
  context_.zone = job.zone.get();
  auto add = [&](std::unique_ptr<Operator> step) {
    if (!steps_.empty()) steps_.back()->connect(*step, 0);
    steps_.push_back(std::move(step));
  };
  add(std::make_unique<Calc>(CalcNode{}));  // the scan
  for (int n : plan.to_windows)
    if (const auto* calc = job.nodes[static_cast<size_t>(n)].as<CalcNode>()) add(std::make_unique<Calc>(*calc));
  if (const TimeZone* clock = window_clocks(job)[static_cast<size_t>(plan.to_windows.back())])
    add(std::make_unique<ToClock>(*clock));
  steps_.back()->connect(groups_.windows(), 0);
}

bool ScannedGroupsWriter::add(const DecodedRows& from) {
  groups_.read_ += static_cast<int64_t>(from.readable.count);
  groups_.skipped_ += from.skipped;
  groups_.dropped_ += from.dropped;
  if (from.readable.count == 0) return true;
  int64_t w = groups_.watermark_;
  from.readable.each([&](size_t i) {
    watermark_before_[i] = w;
    if (from.watermark && !from.watermark->null[i]) w = std::max(w, from.watermark->ints[i]);
  });
  groups_.watermark_ = w;
  RowBatch rows;
  rows.columns.at = from.reader.columns();
  rows.size = from.count;
  rows.rows = from.readable;
  if (!faults().late_rows_counted) rows.watermark_before = watermark_before_.data();
  steps_.front()->prepare(0, rows, context_);
  const bool failed = std::exchange(context_.failed, false);
  if (!failed) steps_.front()->batch(0, rows);
  context_.arena.clear();
  return !failed;
}

Buffer ScannedGroupsWriter::finish(const ScannedRange& range) {
  StateWriter section;
  section.i64(groups_.watermark_);
  section.count(static_cast<uint64_t>(groups_.read_));
  section.count(static_cast<uint64_t>(groups_.skipped_));
  section.count(static_cast<uint64_t>(groups_.dropped_));
  groups_.windows().checkpoint(section);
  groups_.clear();
  std::vector<uint8_t> message(kScannedHeaderBytes + kSectionSizeBytes);
  message.insert(message.end(), section.bytes().begin(), section.bytes().end());
  store_le(message.data() + kScannedHeaderBytes, static_cast<uint32_t>(message.size() - kScannedHeaderBytes));
  return seal_scanned(message, ScannedForm::groups, 1, range);
}

ScannedGroups::ScannedGroups(const CompiledJob& job, const ScanPlan& plan) : windows_(make_windows(job, plan)) {}

void ScannedGroups::clear() {
  windows_->clear();
  watermark_ = kNoWatermark, read_ = skipped_ = dropped_ = 0;
}

void ScannedGroups::read(ConstBytes section) {
  clear();
  StateReader in(section.subspan(kSectionSizeBytes));
  watermark_ = in.i64();
  read_ = static_cast<int64_t>(in.count(0));
  skipped_ = static_cast<int64_t>(in.count(0));
  dropped_ = static_cast<int64_t>(in.count(0));
  sound_ = in.ok() && windows_->restore(in) && in.at_end();
}

}  // namespace weir::processor
