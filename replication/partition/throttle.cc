#include "replication/partition/throttle.h"

#include <charconv>
#include <optional>

namespace weir::replication {
namespace {

std::optional<int32_t> parse_id(std::string_view text) {
  int32_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id);
  return error == std::errc() && end == text.data() + text.size() && id >= 0 ? std::optional(id) : std::nullopt;
}

}  // namespace

void Throttle::set_rate(int64_t bytes_per_second) {
  if (bytes_per_second != rate_) *this = {}, rate_ = bytes_per_second;
}

void Throttle::spend(size_t bytes, MonoTime now) {
  constexpr Duration kSaved = std::chrono::seconds(1);
  paid_at_ = std::max(paid_at_, now - kSaved) + Duration(kSaved.count() * static_cast<int64_t>(bytes) / rate_);
}

Result<ThrottledReplicas> ThrottledReplicas::parse(const std::vector<std::string>& entries, BrokerId node) {
  ThrottledReplicas replicas;
  replicas.all_ = entries.size() == 1 && entries[0] == "*";
  if (replicas.all_) return replicas;
  for (std::string_view entry : entries) {
    const size_t colon = std::min(entry.find(':'), entry.size());
    const auto partition = parse_id(entry.substr(0, colon)),
               owner = parse_id(entry.substr(std::min(colon + 1, entry.size())));
    if (!partition || !owner)
      return Error(ErrorCode::invalid_config, "config",
                   "Throttled replicas are * or a list of PARTITION:NODE, which '" + std::string(entry) + "' is not.");
    if (*owner == node) replicas.partitions_.insert(*partition);
  }
  return replicas;
}

}  // namespace weir::replication
