#include "processor/host/homes/job_checkpoints.h"

#include <charconv>
#include <set>

#include "processor/state/checkpoint_parts.h"

namespace weir::processor::host {

std::string JobCheckpoints::key_of(const PartName& name) {
  return "part/" + name.job_id + "/" + std::to_string(name.part);
}

void JobCheckpoints::apply(const std::string& job_id, std::optional<ConstBytes> value) {
  if (value && !value->empty()) {
    // A copy (JobStore::write_state) may come between the parts of the next checkpoint.
    if (auto it = checkpoints_.find(job_id); it != checkpoints_.end() && as_string(*value) == as_string(it->second))
      return;
    checkpoints_[job_id] = Buffer::copy_of(*value);
  } else {
    checkpoints_.erase(job_id);
  }
  journals_.erase(job_id);
  if (const auto start = value ? journal_start(*value) : std::nullopt) journals_[job_id] = *start;
  // Every part that nothing names is older than this checkpoint: the next one begins when this one is durable.
  forget_parts(job_id);
}

void JobCheckpoints::apply_savepoint(const std::string& name, std::optional<JobSavepoint> savepoint) {
  // Its parts are forgotten with the job's next checkpoint, or if there is no job any more, now.
  if (savepoint) {
    savepoints_[name] = std::move(*savepoint);
  } else if (auto dropped = savepoints_.extract(name); dropped && !checkpoints_.contains(dropped.mapped().job_id)) {
    forget_parts(dropped.mapped().job_id);
  }
}

void JobCheckpoints::forget_parts(const std::string& job_id) {
  std::set<uint64_t> needed;
  auto need = [&](ConstBytes checkpoint) {
    for (uint64_t part : processor::named_parts(checkpoint)) needed.insert(part);
  };
  if (auto it = checkpoints_.find(job_id); it != checkpoints_.end()) need(it->second);
  for (const auto& [name, savepoint] : savepoints_)
    if (savepoint.job_id == job_id) need(as_bytes(savepoint.checkpoint));
  const bool dropped = !checkpoints_.contains(job_id);
  for (auto it = parts_.lower_bound({job_id, 0}); it != parts_.end() && it->first.job_id == job_id;) {
    if (needed.contains(it->first.part) || is_in_journal(it->first)) {
      ++it;
      continue;
    }
    if (dropped) dropped_bytes_ += it->second.bytes;
    it = parts_.erase(it);
  }
}

bool JobCheckpoints::apply_part(std::string_view name, Offset at, size_t bytes) {
  size_t slash = name.rfind('/');
  if (slash == std::string_view::npos) return false;
  PartName part{std::string(name.substr(0, slash)), 0};
  const char* end = name.data() + name.size();
  auto number = std::from_chars(name.data() + slash + 1, end, part.part);
  if (number.ec == std::errc() && number.ptr == end) parts_[part] = {at, bytes};
  return is_in_journal(part);
}

bool JobCheckpoints::is_in_journal(const PartName& name) const {
  const auto start = journals_.find(name.job_id);
  return start != journals_.end() && processor::is_in_journal(start->second, name.part);
}

std::vector<uint64_t> JobCheckpoints::journal(const std::string& job_id) const {
  std::vector<uint64_t> ids;
  for (auto it = parts_.lower_bound({job_id, 0}); it != parts_.end() && it->first.job_id == job_id; ++it)
    if (is_in_journal(it->first)) ids.push_back(it->first.part);
  return ids;
}

std::optional<Buffer> JobCheckpoints::last(const std::string& job_id) const {
  auto it = checkpoints_.find(job_id);
  return it == checkpoints_.end() ? std::nullopt : std::optional(it->second);
}

std::optional<Offset> JobCheckpoints::offset_of(const PartName& name) const {
  auto it = parts_.find(name);
  return it == parts_.end() ? std::nullopt : std::optional(it->second.at);
}

std::set<std::string> JobCheckpoints::jobs_with_parts() const {
  std::set<std::string> ids;
  for (auto it = parts_.begin(); it != parts_.end(); it = parts_.upper_bound({it->first.job_id, UINT64_MAX}))
    ids.insert(it->first.job_id);
  return ids;
}

size_t JobCheckpoints::part_bytes() const {
  size_t bytes = 0;
  for (const auto& [name, part] : parts_) bytes += part.bytes;
  return bytes;
}

std::vector<JobCheckpoints::PartName> JobCheckpoints::parts() const {
  std::vector<PartName> out;
  for (const auto& [name, part] : parts_) out.push_back(name);
  return out;
}

}  // namespace weir::processor::host
