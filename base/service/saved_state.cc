#include "base/service/saved_state.h"

namespace weir::service {

Status SavedRecords::replay(const TopicPartition& /*log*/, const wire::RecordView& record) {
  const std::string key(as_string(*record.key));
  records_.erase(key);
  if (!record.value) return {};
  SavedEntry& entry = records_[key] = {topic_, key, std::string(as_string(*record.value))};
  for (const wire::RecordHeaderView& header : record.headers())
    if (header.value) entry.fields.emplace(header.key, as_string(*header.value));
  return {};
}

Status SavedRecords::save(const OffsetsById& /*unstable*/, SavedEntries& entries) {
  for (const auto& [key, entry] : records_) entries.push_back(entry);
  return {};
}

Status SavedRecords::restore(const SavedEntry& entry, StateRestore& cluster) {
  if (!has(entry.key)) {
    return cluster.write(
        topic_, {{entry.key, Buffer::copy_of(as_bytes(entry.value)), {entry.fields.begin(), entry.fields.end()}}});
  }
  if (records_.at(entry.key).value != entry.value)
    cluster.leave_out(entry.kind, entry.key, StateRestore::kNameTaken, false);
  return {};
}

}  // namespace weir::service
