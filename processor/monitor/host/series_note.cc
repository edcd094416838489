#include "processor/monitor/host/series_note.h"

#include <algorithm>
#include <sstream>

#include <fmt/format.h>

namespace weir::processor::monitor {
namespace {

std::string noted_target(const service::ReadPartition& target) {
  return fmt::format("{} {} {}", target.tp.topic, target.tp.partition, target.topic_id.to_string());
}

Uuid read_noted_id(std::istream& in) {
  std::string id;
  in >> id;
  const auto parsed = Uuid::parse(id);
  if (!parsed) in.setstate(std::ios::failbit);
  return parsed ? *parsed : Uuid();
}

service::ReadPartition read_noted_target(std::istream& in) {
  TopicPartition tp;
  in >> tp.topic >> tp.partition;
  return {tp, read_noted_id(in)};
}

bool lies_within(const SeriesNote::Gap& gap, const std::vector<SeriesNote::Gap>& others) {
  return std::ranges::any_of(others, [&](const SeriesNote::Gap& other) {
    return other.target == gap.target && other.from <= std::max<Offset>(gap.from, 0) && other.end >= gap.end;
  });
}

}  // namespace

Result<SeriesNote> SeriesNote::parse(const std::string& text) {
  SeriesNote out;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream in(line);
    std::string kind;
    if (line.starts_with('+')) in >> kind;
    if (kind.empty()) {
      Progress p{read_noted_target(in)};
      in >> p.meaning >> p.next;
      out.progress.insert_or_assign(p.target, p);
    } else if (kind == "+gap") {
      Gap gap{read_noted_target(in)};
      in >> gap.from >> gap.end >> gap.until_ms;
      out.gaps.push_back(gap);
    } else if (kind == "+job") {
      JobSuccession::Job& job = out.jobs[read_noted_id(in)].jobs.emplace_back();
      in >> job.id >> job.began_ms >> job.after_ms;
    } else if (kind == "+topic") {
      out.topics.push_back(line.substr(std::min(line.size(), kind.size() + 1)));
    } else if (kind == "+keeps") {
      in >> out.retention_ms >> out.disk_bytes_max >> out.disk_bytes >> out.oldest_ms >> out.cut_before_ms;
    }
    if (!in) return Error(ErrorCode::corrupt_message, "series on disk", "their note has another format");
  }
  return out;
}

std::string SeriesNote::Gap::line() const {
  return fmt::format("+gap {} {} {} {}\n", noted_target(target), from, end, until_ms);
}

std::string SeriesNote::text() const {
  std::string out;
  for (const auto& [target, p] : progress) out += fmt::format("{} {} {}\n", noted_target(target), p.meaning, p.next);
  for (const Gap& gap : gaps) out += gap.line();
  for (const auto& [topic_id, succession] : jobs)
    for (const JobSuccession::Job& job : succession.jobs)
      out += fmt::format("+job {} {} {} {}\n", topic_id.to_string(), job.id, job.began_ms, job.after_ms);
  for (const std::string& topic : topics) out += "+topic " + topic + "\n";
  return out +
         fmt::format("+keeps {} {} {} {} {}\n", retention_ms, disk_bytes_max, disk_bytes, oldest_ms, cut_before_ms);
}

void SeriesNote::note_deleted(const service::ReadPartition& target, Offset end, WallMillis now) {
  const auto read = progress.find(target);
  const Offset from = read == progress.end() ? kNoOffset : read->second.next;
  if (std::max<Offset>(from, 0) >= end) return;
  Gap* last = nullptr;
  size_t count = 0;
  for (Gap& gap : gaps) {
    if (gap.target == target) {
      last = &gap;
      ++count;
    }
  }
  if (last && (last->end >= from || count >= kGapsMax)) {
    if (end > last->end) *last = {target, last->from, end, now};
  } else {
    gaps.push_back({target, from, end, now});
  }
}

bool SeriesNote::gains_from(const SeriesNote& other, WallMillis now) const {
  const auto age = [&](WallMillis time_ms) { return now - std::clamp(time_ms, now - retention_ms, now); };
  const auto whole_ms = [&](const SeriesNote& note) { return age(std::max(note.oldest_ms, note.cut_before_ms)); };
  // Nodes drop their slices at different times, so a sixteenth makes no difference.
  const auto exceeds = [](int64_t a, int64_t b) { return a - a / 16 > b; };
  const bool longer = exceeds(age(other.oldest_ms), age(oldest_ms));
  const bool fills_disk = other.disk_bytes > disk_bytes_max / 8 * 7;  // this node could not keep more either
  if (other.topics != topics || (exceeds(whole_ms(*this), whole_ms(other)) && !longer && !fills_disk)) return false;
  const auto is_lost = [&](const Gap& gap) {
    return gap.until_ms >= now - retention_ms && (gap.is_damage() ? !longer : progress.contains(gap.target)) &&
           !lies_within(gap, gaps);
  };
  const auto is_filled = [&](const Gap& gap) {
    const auto read = other.progress.find(gap.target);
    return (gap.is_damage() || (read != other.progress.end() && read->second.next >= gap.end)) &&
           !lies_within(gap, other.gaps);
  };
  return std::ranges::none_of(other.gaps, is_lost) && std::ranges::any_of(gaps, is_filled);
}

}  // namespace weir::processor::monitor
