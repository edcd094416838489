#include "tools/services/mirror/tasks/writers.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/wire/messages/describe_producers.h"
#include "base/wire/messages/list_transactions.h"

namespace weir::mirror {

std::set<std::string> Writer::topics() const {
  std::set<std::string> out;
  for (const auto& [tp, sequence] : partitions) out.insert(tp.topic);
  return out;
}

Writers find_writers(client::Client& side, const copy::Topics& topics) {
  Writers out;
  manage::Survey survey(side);
  const auto all = partitions_in(topics);
  survey.ask_leaders({all.begin(), all.end()}, [&](BrokerId leader, const auto& led, manage::Survey::Partitions& left) {
    wire::DescribeProducersRequest request;
    for (const TopicPartition& tp : led)
      manage::entry_for(request.topics, tp.topic).partition_indexes.push_back(tp.partition);
    const auto response = survey.ask<wire::DescribeProducersRequest, wire::DescribeProducersResponse>(leader, request);
    if (response.code() == ErrorCode::unsupported_version) left.clear();
    if (!response) return;
    for (const auto& topic : response->topics) {
      for (const auto& partition : topic.partitions) {
        const TopicPartition tp{topic.name, partition.partition_index};
        if (partition.error_code == 0 || auth::is_denial(static_cast<ErrorCode>(partition.error_code))) left.erase(tp);
        for (const auto& producer : partition.active_producers) {
          Writer& writer = out[producer.producer_id];
          writer.partitions[tp] = {producer.producer_epoch, producer.last_sequence};
          if (producer.current_txn_start_offset >= 0) writer.open.insert(tp);
          writer.transactional = writer.transactional || producer.coordinator_epoch >= 0 || !writer.open.empty();
        }
      }
    }
  });
  return out;
}

Writers writes_between(const Writers& before, Writers after) {
  for (const auto& [id, earlier] : before) {
    auto& now = after[id].partitions;
    for (const auto& [tp, sequence] : earlier.partitions)
      if (now.contains(tp) && now.at(tp) == sequence) now.erase(tp);
    if (now.empty()) after.erase(id);
  }
  return after;
}

std::map<ProducerId, std::string> writer_titles(client::Client& side, const Writers& writers) {
  std::map<ProducerId, std::string> out;
  wire::ListTransactionsRequest request;
  for (const auto& [id, writer] : writers) {
    out[id] = fmt::format("producer {}", id);
    if (writer.transactional) request.producer_id_filters.push_back(id);
  }
  manage::Survey survey(side);
  const auto nodes = survey.nodes();
  if (request.producer_id_filters.empty() || !nodes) return out;
  for (const BrokerId node : *nodes) {
    const auto listed = survey.ask<wire::ListTransactionsRequest, wire::ListTransactionsResponse>(node, request);
    if (!listed) continue;
    for (const auto& txn : listed->transaction_states)
      out[txn.producer_id] = fmt::format("producer {} (transactional id {})", txn.producer_id,
                                         some_of({txn.transactional_id}));
  }
  return out;
}

std::map<std::string, std::set<std::string>> streams_applications(const copy::Topics& topics,
                                                                  const copy::Groups& groups, const Writers& writers) {
  std::map<std::string, std::set<std::string>> out;
  std::map<std::string, std::string> owners;  // by internal topic
  for (const auto& [name, topic] : topics) {
    if (!is_repartition_topic(name) && !name.ends_with("-changelog")) continue;
    // The name is GROUP-STORE-SUFFIX, and both parts may have dashes.
    for (size_t dash = name.rfind('-'); dash > 0 && (dash = name.rfind('-', dash - 1)) != std::string::npos;) {
      if (!groups.contains(name.substr(0, dash))) continue;
      out[owners[name] = name.substr(0, dash)].insert(name);
      break;
    }
  }
  for (auto& [group, used] : out)
    for (const auto& [tp, position] : groups.at(group).offsets) used.insert(tp.topic);
  for (const auto& [id, writer] : writers) {
    for (const std::string& topic : writer.topics())
      if (writer.transactional && owners.contains(topic)) out[owners.at(topic)].merge(writer.topics());
  }
  return out;
}

}  // namespace weir::mirror
