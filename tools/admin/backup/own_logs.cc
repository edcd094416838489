#include "tools/admin/backup/own_logs.h"

#include <vector>

#include "tools/admin/client/consumer.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {

service::SavedState* OwnLogs::follower_of(const TopicPartition& tp) const {
  for (const auto& state : states_)
    if (state->follows(tp)) return state.get();
  return nullptr;
}

Status OwnLogs::catch_up(client::Client& client) {
  return client.retry([&]() -> Status {
    TRY_ASSIGN(const auto cluster, client.metadata(std::nullopt));
    std::vector<TopicPartition> partitions;
    for (const auto& topic : cluster.topics) {
      for (const auto& partition : topic.partitions)
        if (const TopicPartition tp{topic.name.value_or(""), partition.partition_index}; follower_of(tp))
          partitions.push_back(tp);
    }
    TRY_ASSIGN(auto starts, client.list_offsets(partitions, -2));
    TRY_ASSIGN(auto ends, client.list_offsets(partitions, -1));
    for (const TopicPartition& tp : partitions) {
      if (next_[tp] >= starts[tp] && next_[tp] <= ends[tp]) continue;
      next_[tp] = starts[tp];  // what is left of a log that has shrunk holds the whole state
      follower_of(tp)->forget(tp);
    }
    return read_to(client, ends, false);
  });
}

Status OwnLogs::read_to(client::Client& client, const std::map<TopicPartition, Offset>& ends, bool every_record) {
  const Error overtaken = manage::failed("a state log has shrunk while it was read", ErrorCode::offset_not_available);
  client::Consumer consumer(client, {.read_committed = false});
  for (const auto& [tp, end] : ends) {
    service::SavedState* const state = follower_of(tp);
    if (!state) continue;
    Offset& next = next_[tp];
    Status taken;
    const auto take = [&, last = end - 1](const TopicPartition& from, const wire::RecordView& record) {
      if (record.offset > last) return false;
      if (every_record && record.offset != next)
        taken = overtaken;
      else
        taken = record.key ? state->replay(from, record) : Status();
      if (taken) next = record.offset + 1;
      return taken.ok();
    };
    consumer.assign(tp, next);
    for (const auto& at = consumer.positions().at(tp); at.next < end;) {
      const auto polled = consumer.poll(take);
      if (!polled) return polled.code() == ErrorCode::offset_out_of_range ? overtaken : polled.error();
      if (!taken) return taken;
      if (at.end >= 0 && at.end < end) return overtaken;
    }
    consumer.unassign(tp);
    if (every_record && next != end) return overtaken;
    next = end;
  }
  return {};
}

Status OwnLogs::save(service::SavedEntries first, const std::function<Status(std::string_view)>& put,
                     const service::OffsetsById& unstable) {
  constexpr size_t kPieceBytes = 128 << 10;  // a larger part is a piece of its own, which later backups can share
  for (const auto& state : states_) TRY(state->save(unstable, first));
  TRY(put(own_piece(first)));
  service::SavedEntries small;
  size_t small_bytes = 0;
  const auto put_part = [&](service::SavedEntry part) {
    if (part.value.size() >= kPieceBytes) return put(own_piece({std::move(part)}));
    small_bytes += part.value.size();
    small.push_back(std::move(part));
    if (small_bytes < kPieceBytes) return Status();
    small_bytes = 0;
    return put(own_piece(std::exchange(small, {})));
  };
  for (const auto& state : states_) TRY(state->save_parts(put_part));
  return small.empty() ? Status() : put(own_piece(small));
}

}  // namespace weir::backup
