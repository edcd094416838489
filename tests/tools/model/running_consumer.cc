#include "tests/tools/model/running_consumer.h"

#include <fmt/format.h>

#include "tools/admin/manage/errors.h"

namespace weir::model {

Status RunningConsumer::resume() {
  for (const std::string& value : application_.values()) not_due_.insert(value);
  return poll();
}

Status RunningConsumer::poll() {
  client::Client& client = application_.home().client();
  client.forget_leaders();
  TRY_ASSIGN(const auto partitions, client.retry([&] { return client.partitions_of(application_.events()); }));
  for (const TopicPartition& tp : partitions) {
    TRY_ASSIGN(const auto records, read_partition(client, tp));
    TRY_ASSIGN(const auto ends, client.list_offsets({tp}, -1));
    Offset& position = positions_[tp.partition];
    if (position > ends.at(tp)) position = 0;
    for (const StoredRecord& record : records) {
      if (record.offset >= position && !got_.insert(*record.value).second)
        return manage::failed(fmt::format("the running consumer of {} gets {} again", tp.to_string(), *record.value));
    }
    position = ends.at(tp);
  }
  for (const std::string& value : application_.values()) {
    if (!got_.contains(value) && !not_due_.contains(value))
      return manage::failed(fmt::format("the running consumer of {} skips {}", application_.events(), value));
  }
  return {};
}

}  // namespace weir::model
