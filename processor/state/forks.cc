#include "processor/state/forks.h"

#include <algorithm>
#include <utility>

#include "base/util/check.h"

namespace weir::processor {
namespace {

/// The forks are kept in the name of a file without parts.
constexpr std::string_view kForksFile = "forks/";
constexpr uint8_t kVersionWithoutParts = 3;

bool holds_forks(const PartList::File& file) { return file.name.starts_with(kForksFile); }

}  // namespace

void save_offsets(const OffsetsById& offsets, StateWriter& out) {
  out.count(offsets.size());
  for (const auto& [partition, offset] : offsets) {
    for (const uint8_t byte : partition.first.bytes) out.u8(byte);
    out.i64(partition.second);
    out.i64(offset);
  }
}

OffsetsById load_offsets(StateReader& in) {
  OffsetsById offsets;
  for (uint64_t left = in.count(32); left > 0; --left) {
    Uuid topic;
    for (uint8_t& byte : topic.bytes) byte = in.u8();
    const auto partition = static_cast<PartitionId>(in.i64());
    offsets[{topic, partition}] = in.i64();
  }
  return offsets;
}

Result<Forks> Forks::of(const PartList& parts) {
  Forks forks;
  const auto file = std::ranges::find_if(parts.files, holds_forks);
  if (file == parts.files.end()) return forks;
  StateReader in(as_bytes(file->name).subspan(kForksFile.size()));
  forks.passed = in.string();
  forks.ahead.resize(in.count(2));
  for (Fork& fork : forks.ahead) {
    fork.name = in.string();
    fork.ends = load_offsets(in);
  }
  if (!in.ok() || !in.at_end()) return Error(ErrorCode::malformed, "checkpoint", "its list of restores is damaged");
  return forks;
}

void Forks::add_to(PartList& parts) const {
  std::erase_if(parts.files, holds_forks);
  if (passed.empty() && ahead.empty()) return;
  StateWriter out;
  out.string(passed);
  out.count(ahead.size());
  for (const Fork& fork : ahead) {
    out.string(fork.name);
    save_offsets(fork.ends, out);
  }
  parts.files.push_back({std::string(kForksFile).append(as_string(out.bytes())), {}});
}

void Forks::pass() {
  CHECK(!ahead.empty(), "there is a fork to pass");
  passed = std::move(ahead.front().name);
  ahead.erase(ahead.begin());
}

std::string Forks::present_name(const std::string& job_id) const {
  return passed.empty() ? job_id : job_id + "." + passed;
}

std::string Forks::final_name(const std::string& job_id) const {
  return ahead.empty() ? present_name(job_id) : job_id + "." + ahead.back().name;
}

Result<std::string> with_fork(std::string_view checkpoint, Fork fork) {
  StateReader in(as_bytes(checkpoint));
  const uint8_t version = in.u8();
  // The jobs that wrote older ones had no outputs outside the cluster.
  if (version < kVersionWithoutParts) return std::string(checkpoint);
  PartList parts;
  StateWriter before;
  before.u8(version);
  if (version != kVersionWithoutParts) {
    if (version != kCheckpointVersion || !parts.load(in))
      return Error(ErrorCode::malformed, "checkpoint", "it is damaged, or comes from a newer release");
    parts.save(before);
  }
  TRY_ASSIGN(Forks forks, Forks::of(parts));
  forks.ahead.push_back(std::move(fork));
  forks.add_to(parts);
  StateWriter after;
  after.u8(kCheckpointVersion);
  parts.save(after);
  return std::string(as_string(after.bytes())).append(checkpoint.substr(before.bytes().size()));
}

}  // namespace weir::processor
