#include "tools/cli/state_topic.h"

namespace weir::cli {

StateTopic::StateTopic(client::Client& client, std::string topic)
    : client_(client),
      tp_{std::move(topic), 0},
      consumer_(client, {.max_wait_ms = 500, .partition_bytes_max = 8 << 20, .read_committed = false}),
      producer_(client, {}) {}

Status StateTopic::open(bool create) {
  auto topic = client_.topic(tp_.topic, create);
  if (!topic && topic.code() == ErrorCode::unknown_topic_or_partition && !create) return {};
  TRY(topic);
  return read_all();
}

Status StateTopic::poll() {
  const Status read = read_more();
  return read.code() == ErrorCode::offset_out_of_range ? read_all() : read;
}

/// Starts over if the topic is shrunk during the read: the deleted records may have included tombstones.
Status StateTopic::read_all() {
  constexpr int kAttemptsMax = 5;
  for (int attempt = 1;; ++attempt) {
    clear();
    TRY_ASSIGN(auto start, client_.list_offsets({tp_}, -2));
    TRY_ASSIGN(auto end, client_.list_offsets({tp_}, -1));
    consumer_.assign(tp_, start[tp_]);
    Status read;
    while (read && consumer_.positions().at(tp_).next < end[tp_]) read = read_more();
    if (read.code() != ErrorCode::offset_out_of_range || attempt == kAttemptsMax) return read;
  }
}

Status StateTopic::read_more() {
  auto count = consumer_.poll([this](const TopicPartition&, const wire::RecordView& record) {
    take(record);
    return true;
  });
  return count ? Status() : Status(count.error());
}

Status StateTopic::write(const client::OutRecord& record) {
  auto offset = producer_.send(tp_, std::span(&record, 1));
  return offset ? Status() : Status(offset.error());
}

}  // namespace weir::cli
