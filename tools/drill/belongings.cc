#include "tools/drill/belongings.h"

#include <fmt/format.h>

#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_groups.h"
#include "base/wire/messages/delete_topics.h"
#include "tools/admin/manage/errors.h"
#include "tools/drill/drill.h"
#include "tools/drill/workload.h"

namespace weir::drill {
namespace {

Status remove_topic(client::Client& client, const std::string& name) {
  wire::DeleteTopicsRequest request;
  request.topic_names = {name};
  request.timeout_ms = 5000;
  return client.retry([&]() -> Status {
    // Version 5: by name.
    TRY_ASSIGN(auto response, (client.call_any<wire::DeleteTopicsRequest, wire::DeleteTopicsResponse>(request, 5)));
    if (response.responses.size() != 1) return ErrorCode::malformed;
    const int16_t code = response.responses[0].error_code;
    return code == static_cast<int16_t>(ErrorCode::unknown_topic_or_partition) ? Status()
                                                                               : client::answered(code, name);
  });
}

Status remove_group(client::Client& client, const std::string& name) {
  const wire::DeleteGroupsRequest request{{name}};
  return client.retry([&]() -> Status {
    TRY_ASSIGN(auto response,
               (client.call_coordinator<wire::DeleteGroupsRequest, wire::DeleteGroupsResponse>(name, request)));
    if (response.results.size() != 1) return ErrorCode::malformed;
    const int16_t code = response.results[0].error_code;
    return code == static_cast<int16_t>(ErrorCode::group_id_not_found) ? Status() : client::answered(code, name);
  });
}

/// Brokers learn of a deletion a moment after it is acknowledged.
void await_removal(client::Client& client, const std::string& topic) {
  if (!client.metadata(std::vector<std::string>())) return;
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->emplace_back().name = topic;
  client::Patience patience(3000, 50);
  const auto brokers = client.brokers();  // a call may change the client's own
  for (const auto& broker : brokers) {
    const auto lists_it = [&] {
      const auto response = client.call_node<wire::MetadataRequest, wire::MetadataResponse>(broker.first, request, 12);
      return response && response->topics.size() == 1 && response->topics[0].error_code == 0;
    };
    while (lists_it() && patience.pause()) {
    }
  }
}

}  // namespace

std::vector<std::string> Belongings::remove(client::Client& client, JobRunner* jobs) const {
  std::vector<std::string> left;
  const auto removed = [&](std::string_view kind, const std::string& name, const Status& status) {
    if (!status && status.code() != ErrorCode::not_found)
      left.push_back(
          fmt::format("the drill's {} {} could not be removed: {}", kind, name, manage::explain(status.error())));
  };
  const std::string name = name_of_run(run);
  if (has_flood) removed("topic", flood_topic(), remove_topic(client, flood_topic()));
  removed("group", name, remove_group(client, name));
  if (jobs != nullptr) {
    removed("job", name, jobs->drop(client, name));
    removed("topic", job_topic(), remove_topic(client, job_topic()));
  }
  removed("topic", transactions_topic(), remove_topic(client, transactions_topic()));
  if (owns_topic) removed("topic", topic, remove_topic(client, topic));
  if (left.empty()) await_removal(client, owns_topic ? topic : transactions_topic());
  return left;
}

Status create_topic(client::Client& client, const NewTopic& topic) {
  wire::CreateTopicsRequest request;
  request.timeout_ms = 5000;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic.name;
  wanted.num_partitions = topic.partitions;
  wanted.replication_factor = static_cast<int16_t>(std::min(topic.brokers, 3));
  if (topic.brokers >= 3) wanted.configs.push_back({"min.insync.replicas", "2"});
  if (topic.expires) wanted.configs.push_back({"retention.ms", "300000"});
  if (topic.is_tiered) {
    wanted.configs.push_back({"remote.storage.enable", "true"});
    wanted.configs.push_back({"local.retention.ms", "2000"});
  }
  return client.retry([&]() -> Status {
    TRY_ASSIGN(auto response, (client.call_any<wire::CreateTopicsRequest, wire::CreateTopicsResponse>(request)));
    if (response.topics.size() != 1) return ErrorCode::malformed;
    // An earlier attempt whose response was lost may have created it.
    if (response.topics[0].error_code == static_cast<int16_t>(ErrorCode::topic_already_exists)) return {};
    return client::answered(response.topics[0].error_code, topic.name, response.topics[0].error_message);
  });
}

}  // namespace weir::drill
