#include "broker/context/internal_topics.h"

#include <cstdlib>

namespace weir::broker {

PartitionId partition_of_key(const std::string& key, size_t partitions) {
  // UTF-8 to UTF-16 code units, then h = 31 h + unit.
  uint32_t h = 0;
  for (size_t i = 0; i < key.size();) {
    uint8_t b = static_cast<uint8_t>(key[i]);
    size_t n = b < 0x80 ? 1 : b < 0xe0 ? 2 : b < 0xf0 ? 3 : 4;
    uint32_t c = n == 1 ? b : b & (0xff >> (n + 1));
    for (size_t k = 1; k < n && i + k < key.size(); ++k) c = c << 6 | (static_cast<uint8_t>(key[i + k]) & 0x3f);
    i += n;
    if (c >= 0x10000) {
      h = 31 * h + (0xd800 + ((c - 0x10000) >> 10));
      h = 31 * h + (0xdc00 + ((c - 0x10000) & 0x3ff));
    } else {
      h = 31 * h + c;
    }
  }
  int32_t s = static_cast<int32_t>(h);
  return static_cast<PartitionId>(static_cast<uint32_t>(s == INT32_MIN ? 0 : std::abs(s)) % partitions);
}

PartitionId coordinator_partition(const replication::MetadataImage& image, const char* topic, const std::string& key) {
  const replication::TopicImage* found = image.topic(topic);
  return found && !found->partitions.empty() ? partition_of_key(key, found->partitions.size()) : -1;
}

BrokerId coordinator_of(const replication::MetadataImage& image, const char* topic, const std::string& key) {
  const PartitionId partition = coordinator_partition(image, topic, key);
  return partition < 0 ? kNoBroker : image.partition({topic, partition})->leader;
}

}  // namespace weir::broker
