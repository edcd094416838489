#include "tools/admin/manage/topics.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/typed_values.h"
#include "base/wire/messages/create_partitions.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_topics.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"

namespace weir::manage {
namespace {

/// Waits until the metadata of each of these topics satisfies `is_done`. A missing topic has an error code there.
Status await_topics(const client::Client& client, const std::vector<std::string>& names,
                    const std::function<bool(const client::TopicMetadata&)>& is_done) {
  const auto shows = [&](client::Client& observer) {
    const auto metadata = observer.metadata(names);
    return metadata && std::ranges::all_of(metadata->topics, is_done);
  };
  if (names.empty() || becomes_visible(client, client.options().retry_ms, shows)) return {};
  return failed("the cluster has made the change, but this node does not show it yet; `weir health` says why",
                ErrorCode::request_timed_out);
}

/// Sends a request for the controller. One that is moving refuses all of it; otherwise each topic has its own result.
template <class Request, class Response, class Entry>
Result<std::vector<Entry>> ask_controller(client::Client& client, Request request,
                                          std::vector<Entry> Response::*entries,
                                          int16_t version_max = Request::kMaxVersion) {
  request.timeout_ms = client.options().connection.request_timeout_ms;
  return admin(client, [&]() -> Result<std::vector<Entry>> {
    TRY_ASSIGN(Response response, (client.call_any<Request, Response>(request, version_max)));
    for (const Entry& entry : response.*entries)
      if (static_cast<ErrorCode>(entry.error_code) == ErrorCode::not_controller) return ErrorCode::not_controller;
    return std::move(response.*entries);
  });
}

}  // namespace

Status refuse_clusters_own(const std::string& topic, std::string_view done) {
  if (!is_internal_topic(topic) && topic != "__cluster_metadata") return {};
  return failed(
      fmt::format("{} is an internal topic with the cluster's own state, so it cannot be {} here. Groups, jobs "
                  "and rules are removed with `weir group delete`, `weir job drop` and `weir alert`",
                  topic, done),
      ErrorCode::policy_violation);
}

Result<std::vector<TopicPartition>> select_partitions(client::Client& client, const std::string& topic,
                                                      const std::vector<int32_t>& numbers) {
  TRY_ASSIGN(auto partitions, client.partitions_of(topic));
  for (const int32_t number : numbers) {
    if (number < 0 || std::cmp_greater_equal(number, partitions.size()))
      return usage(
          fmt::format("topic {} has the partitions 0 to {}, but not {}", topic, partitions.size() - 1, number));
  }
  if (!numbers.empty())
    std::erase_if(partitions, [&](const auto& tp) { return std::ranges::count(numbers, tp.partition) == 0; });
  return partitions;
}

Result<Offsets> offsets_at(client::Client& client, const Offsets& ends, const std::string& time) {
  TRY_ASSIGN(const int64_t time_ms, parse_time_ms(time));
  std::vector<TopicPartition> partitions;
  for (const auto& [tp, end] : ends) partitions.push_back(tp);
  if (time_ms > 0 && time_ms < typed::kUsualTimeMsMin && typed::whole_number(time)) {
    // Only records that are as old show that such a number is meant as a timestamp.
    TRY_ASSIGN(const Offsets oldest, client.list_offsets(partitions, 0));
    TRY_ASSIGN(const Offsets usual, client.list_offsets(partitions, typed::kUsualTimeMsMin));
    if (oldest == usual)
      return usage(
          fmt::format("`{}` would count milliseconds since 1970, but no record is that old; give a unit for a "
                      "time ago, as in 5m or 1h, or a time such as 2026-01-31T12:00:00Z",
                      time));
  }
  TRY_ASSIGN(Offsets found, client.list_offsets(partitions, time_ms));
  for (auto& [tp, offset] : found)
    if (offset < 0) offset = ends.at(tp);
  return found;
}

Result<std::vector<CreatedTopic>> create_topics(client::Client& client, const std::vector<NewTopic>& topics) {
  wire::CreateTopicsRequest request;
  for (const NewTopic& topic : topics) {
    if (!std::in_range<int16_t>(topic.replication_factor)) return usage("a partition has at most 32,767 replicas");
    auto& t = request.topics.emplace_back();
    t.name = topic.name;
    t.num_partitions = topic.partitions;
    t.replication_factor = static_cast<int16_t>(topic.replication_factor);
    TRY_ASSIGN(const SettingValues settings, plain_settings(topic.settings));
    for (const auto& [name, value] : settings) t.configs.push_back({name, value});
  }
  TRY_ASSIGN(const auto results, ask_controller(client, std::move(request), &wire::CreateTopicsResponse::topics));
  std::vector<CreatedTopic> out;
  std::vector<std::string> created;
  for (const auto& t : results) {
    out.push_back(
        {t.name, client::answered(t.error_code, t.name, t.error_message), t.num_partitions, t.replication_factor});
    if (t.error_code == 0) created.push_back(t.name);
  }
  // A user who may create a topic need not be allowed to see it.
  TRY(await_topics(client, created, [](const auto& topic) {
    return topic.error_code == 0 || auth::is_denial(static_cast<ErrorCode>(topic.error_code));
  }));
  return out;
}

Result<std::vector<std::pair<std::string, Status>>> delete_topics(client::Client& client,
                                                                  const std::vector<std::string>& names) {
  // A producer may create a topic again at once, but with another id.
  std::set<Uuid> ids;
  TRY_ASSIGN(const auto before, client.metadata(names));
  for (const auto& topic : before.topics) ids.insert(topic.topic_id);
  wire::DeleteTopicsRequest request;
  request.topic_names = names;
  // Version 5: by name.
  TRY_ASSIGN(const auto results, ask_controller(client, std::move(request), &wire::DeleteTopicsResponse::responses, 5));
  std::vector<std::pair<std::string, Status>> out;
  std::vector<std::string> deleted;
  for (const auto& t : results) {
    const std::string name = t.name.value_or("");
    out.emplace_back(name, client::answered(t.error_code, name, t.error_message));
    if (t.error_code == 0) deleted.push_back(name);
  }
  TRY(await_topics(client, deleted, [&](const auto& t) { return t.error_code != 0 || !ids.contains(t.topic_id); }));
  return out;
}

Status add_partitions(client::Client& client, const std::map<std::string, int32_t>& totals, bool check_only) {
  wire::CreatePartitionsRequest request;
  request.validate_only = check_only;
  std::vector<std::string> names;
  for (const auto& [name, total] : totals) {
    request.topics.push_back({name, total, std::nullopt});
    names.push_back(name);
  }
  TRY_ASSIGN(const auto results, ask_controller(client, std::move(request), &wire::CreatePartitionsResponse::results));
  for (const auto& t : results) TRY(client::answered(t.error_code, t.name, t.error_message));
  if (check_only) return {};
  return await_topics(client, names, [&](const auto& topic) {
    const auto total = totals.find(topic.name.value_or(""));
    return total == totals.end() || std::cmp_greater_equal(topic.partitions.size(), total->second);
  });
}

}  // namespace weir::manage
