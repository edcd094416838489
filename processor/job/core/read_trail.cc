#include "processor/job/core/read_trail.h"

#include <algorithm>

#include "processor/plan/time_sources.h"

namespace weir::processor {
namespace {

constexpr size_t kFreshMarksMax = 32;
// A gap between marks is at most their distance from the last one, divided by this.
constexpr Offset kMarkDensity = 4, kStoredMarkDensity = 1;

void thin_marks(std::vector<PartitionTrail::Mark>& marks, Offset density) {
  if (marks.size() < 3) return;
  size_t kept = marks.size() - 1;
  for (size_t m = kept - 1; m > 0; --m)
    if ((marks[kept].offset - marks[m - 1].offset) * density > marks.back().offset - marks[kept].offset)
      marks[--kept] = marks[m];
  marks.erase(marks.begin() + 1, marks.begin() + static_cast<ptrdiff_t>(kept));
}

}  // namespace

ReadTrail::ReadTrail(const CompiledJob& job) {
  const bool windows = std::ranges::any_of(job.nodes, [](const PlanNode& node) {
    const auto* groups = node.as<WindowAggregateNode>();
    return node.as<WindowAssignNode>() || (groups && groups->time);
  });
  for (const InputPlan& in : job.inputs) {
    const bool marked = windows && in.table.source.topics == TopicChoice::one;
    inputs_.push_back({marked ? constant_watermark_delay(in.table) : std::nullopt});
  }
}

void ReadTrail::place(int input, size_t partition, const std::vector<PartitionProgress>& have,
                      const PartitionProgress& to) {
  if (partition == have.size())
    inputs_[static_cast<size_t>(input)].partitions.push_back({{.start = to.next_offset}});
  else if (have[partition].next_offset != to.next_offset)
    break_off(input, partition, to);
}

void ReadTrail::break_off(int input, size_t partition, const PartitionProgress& at) {
  Partition& p = inputs_[static_cast<size_t>(input)].partitions[partition];
  const int64_t latest_ms = p.trail.marks.empty() ? kNoWatermark : p.trail.marks.back().time_ms;
  p = {{.start = PartitionTrail::kBroken}};
  note(input, partition, at.next_offset, at.event_time_watermark);
  for (PartitionTrail::Mark& mark : p.trail.marks) mark.time_ms = std::max(mark.time_ms, latest_ms);
}

void ReadTrail::note(int input, size_t partition, Offset offset, int64_t watermark) {
  Input& in = inputs_[static_cast<size_t>(input)];
  if (!in.delay_ms) return;
  Partition& p = in.partitions[partition];
  std::vector<PartitionTrail::Mark>& marks = p.trail.marks;
  int64_t time_ms = watermark;
  if (watermark != kNoWatermark && __builtin_add_overflow(watermark, *in.delay_ms, &time_ms)) time_ms = kEndOfInput;
  if (!marks.empty() && offset <= marks.back().offset) return;
  if (!marks.empty() && time_ms <= marks.back().time_ms)
    marks.back().offset = offset;
  else
    marks.push_back({offset, time_ms});
  if (marks.size() <= p.thinned + kFreshMarksMax) return;
  thin_marks(marks, kMarkDensity);
  p.thinned = marks.size();
}

std::vector<std::vector<JobPosition::Partition>> ReadTrail::positions(const Partitions& partitions) const {
  ReadTrail now = *this;
  std::vector<std::vector<JobPosition::Partition>> out(partitions.size());
  for (size_t i = 0; i < out.size(); ++i) {
    for (size_t p = 0; p < partitions[i].size(); ++p) {
      const PartitionProgress& at = partitions[i][p];
      now.note(static_cast<int>(i), p, at.next_offset, at.event_time_watermark);
      out[i].push_back({at.next_offset, std::move(now.inputs_[i].partitions[p].trail)});
    }
  }
  return out;
}

void ReadTrail::save(StateWriter& out, const Partitions& partitions) const {
  for (auto& input : positions(partitions)) {
    for (auto& [next_offset, trail] : input) {
      thin_marks(trail.marks, kStoredMarkDensity);
      out.i64(trail.start);
      out.count(trail.marks.size());
      uint64_t offset = 0, time_ms = 0;
      for (const PartitionTrail::Mark& mark : trail.marks) {
        out.count(static_cast<uint64_t>(mark.offset) - std::exchange(offset, static_cast<uint64_t>(mark.offset)));
        out.count(static_cast<uint64_t>(mark.time_ms) - std::exchange(time_ms, static_cast<uint64_t>(mark.time_ms)));
      }
    }
  }
}

void ReadTrail::load(StateReader& in, const Partitions& partitions, bool other_rules) {
  const bool stored = !in.at_end();
  for (size_t i = 0; i < partitions.size(); ++i) {
    inputs_[i].partitions.assign(partitions[i].size(), {});
    for (size_t p = 0; p < partitions[i].size(); ++p) {
      PartitionTrail& trail = inputs_[i].partitions[p].trail;
      if (stored) trail.start = in.i64();
      for (uint64_t left = stored ? in.count(2) : 0, offset = 0, time_ms = 0; left > 0; --left) {
        offset += in.count(0);
        time_ms += in.count(0);
        trail.marks.push_back({static_cast<Offset>(offset), static_cast<int64_t>(time_ms)});
      }
      const PartitionProgress& at = partitions[i][p];
      note(static_cast<int>(i), p, at.next_offset, at.event_time_watermark);
      if (other_rules) break_off(static_cast<int>(i), p, at);
    }
  }
}

}  // namespace weir::processor
