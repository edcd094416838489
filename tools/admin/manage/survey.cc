#include "tools/admin/manage/survey.h"

#include <fmt/format.h>

#include "base/wire/messages/list_offsets.h"

namespace weir::manage {

std::optional<Offset> offset_in(const Offsets& offsets, const TopicPartition& tp) {
  const auto found = offsets.find(tp);
  return found == offsets.end() ? std::nullopt : std::optional(found->second);
}

Result<std::vector<BrokerId>> Survey::nodes() {
  TRY_ASSIGN(const auto metadata, client_.metadata(std::vector<std::string>()));
  std::set<BrokerId> ids;
  for (const auto& broker : metadata.brokers) ids.insert(broker.node_id);
  return std::vector(ids.begin(), ids.end());
}

Result<client::Connection*> Survey::node(BrokerId id) {
  if (const auto known = silent_.find(id); known != silent_.end()) return known->second;
  auto connection = client_.node(id);
  if (!connection) silent_.emplace(id, connection.error());
  return connection;
}

bool Survey::pause() {
  if (!patience_) patience_.emplace(2'000, 200, client_.options().stop);
  return patience_->pause();
}

Survey::Partitions Survey::ask_leaders(Partitions open,
                                       const std::function<void(BrokerId, const Partitions&, Partitions&)>& ask) {
  for (;;) {
    std::map<BrokerId, Partitions> by_leader;
    std::erase_if(open, [&](const TopicPartition& tp) {
      const auto leader = client_.leader(tp);
      if (leader) by_leader[*leader].insert(tp);
      return leader.code() == ErrorCode::unknown_topic_or_partition || leader.code() == ErrorCode::invalid_partitions ||
             auth::is_denial(leader.code());
    });
    for (const auto& [leader, partitions] : by_leader) ask(leader, partitions, open);
    if (open.empty()) return open;
    std::vector<std::string> topics;
    for (const TopicPartition& tp : open)
      if (topics.empty() || topics.back() != tp.topic) topics.push_back(tp.topic);
    if (!pause() || !client_.metadata(topics)) break;
  }
  note_gap(fmt::format("no leader responds for {}{}", open.begin()->to_string(),
                       open.size() > 1 ? fmt::format(" and {} more", open.size() - 1) : ""));
  return open;
}

Offsets Survey::offsets(Partitions partitions, Position position) {
  Offsets out;
  ask_leaders(std::move(partitions), [&](BrokerId leader, const Partitions& led, Partitions& open) {
    wire::ListOffsetsRequest request;
    request.replica_id = -1;
    request.isolation_level = position == Position::last_stable ? 1 : 0;
    for (const TopicPartition& tp : led)
      entry_for(request.topics, tp.topic)
          .partitions.push_back({tp.partition, kNoLeaderEpoch, position == Position::start ? -2 : -1});
    const auto response = ask<wire::ListOffsetsRequest, wire::ListOffsetsResponse>(leader, request, 7);
    if (!response) return;
    for (const auto& topic : response->topics) {
      for (const auto& p : topic.partitions)
        if (p.error_code == 0 && open.erase({topic.name, p.partition_index}) > 0)
          out[{topic.name, p.partition_index}] = p.offset;
    }
  });
  return out;
}

bool becomes_visible(const client::Client& client, int limit_ms, const std::function<bool(client::Client&)>& shows) {
  client::Client observer(client.options());
  client::Patience patience(limit_ms, 100, client.options().stop);
  while (!shows(observer))
    if (!patience.pause()) return false;
  return true;
}

void await_all_nodes(client::Client& client, const std::function<bool(client::Connection&)>& lags) {
  constexpr int kLimitMs = 2'000;
  if (!client.metadata(std::vector<std::string>())) return;
  client::ConnectionOptions impatient = client.options().connection;
  impatient.connect_timeout_ms = impatient.request_timeout_ms = kLimitMs;
  for (const auto& [id, address] : client.brokers()) {
    const auto node = client::Connection::open(address, impatient);
    for (client::Patience patience(kLimitMs, 50); node && lags(**node) && patience.pause();) {
    }
  }
}

}  // namespace weir::manage
