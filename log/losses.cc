#include "log/losses.h"

#include "log/le_fields.h"

namespace weir::log {

std::vector<uint8_t> Losses::encode(const Uuid& directory) const {
  std::vector<uint8_t> out;
  if (lost.empty() && doubtful.empty() && !all_doubtful) return out;
  put(out, static_cast<uint8_t>(all_doubtful));
  for (const auto* logs : {&lost, &doubtful}) {
    put(out, static_cast<uint32_t>(logs->size()));
    for (const TopicPartition& tp : *logs) {
      put_bytes(out, as_bytes(tp.topic));
      put(out, tp.partition);
    }
  }
  for (const Uuid& id : former_ids) out.insert(out.end(), id.bytes.begin(), id.bytes.end());
  out.insert(out.end(), directory.bytes.begin(), directory.bytes.end());
  return out;
}

Losses Losses::decode(ConstBytes cell, const Uuid& directory) {
  Losses out;
  FieldReader fields{cell};
  out.all_doubtful = fields.take<uint8_t>() != 0;
  for (auto* logs : {&out.lost, &out.doubtful})
    for (auto n = fields.take<uint32_t>(); n > 0 && !fields.bad; --n)
      logs->insert(TopicPartition{std::string(as_string(fields.take_bytes())), fields.take<PartitionId>()});
  while (!fields.left.empty())
    for (uint8_t& byte : out.former_ids.emplace_back().bytes) byte = fields.take<uint8_t>();
  const bool current = !out.former_ids.empty() && out.former_ids.back() == directory;
  out.former_ids.resize(current ? out.former_ids.size() - 1 : 0);
  return out;
}

}  // namespace weir::log
