#pragma once
#include <iterator>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/api/guard.h"

/// What guards are made of.
namespace weir::broker::screen {

/// Has `change` edit the response before it is sent.
template <class Response, class Change>
void amend(Reply<Response>& reply, Change change) {
  reply = [change = std::move(change), reply = std::move(reply)](Response response) {
    change(response);
    reply(std::move(response));
  };
}

/// Ends a guard with this response.
template <class Response>
bool respond(Reply<Response>& reply, std::type_identity_t<Response> response) {
  reply(std::move(response));
  return false;
}

template <class Result>
Result with_error(Result result, const Error& error) {
  result.error_code = wire_code(error.code);
  if constexpr (requires { result.error_message; }) result.error_message = error.detail;
  return result;
}

/// For what concerns the whole request: true if it is `allowed`; otherwise the error is the response.
template <class Response>
bool pass(const Status& allowed, Reply<Response>& reply, std::type_identity_t<Response> refused = {}) {
  return allowed || respond(reply, with_error(std::move(refused), allowed.error()));
}

/// Ends a guard without the handler if nothing is left for it.
template <class Item, class Response>
bool pass_rest(const std::vector<Item>& left, Reply<Response>& reply) {
  return !left.empty() || respond(reply, {});
}

// Kafka's messages have several names for the same fields.
template <class Topic>
auto& name_in(Topic& topic) {
  if constexpr (requires { topic.name; })
    return topic.name;
  else if constexpr (requires { topic.topic; })
    return topic.topic;
  else
    return topic.topic_name;
}
template <class Topic>
auto& partitions_in(Topic& topic) {
  if constexpr (requires { topic.partitions; })
    return topic.partitions;
  else if constexpr (requires { topic.partition_indexes; })
    return topic.partition_indexes;
  else if constexpr (requires { topic.partition_data; })
    return topic.partition_data;
  else if constexpr (requires { topic.partition_responses; })
    return topic.partition_responses;
  else
    return topic.partition_result;
}
template <class Partition>
auto& index_in(Partition& partition) {
  if constexpr (requires { partition.partition_index; })
    return partition.partition_index;
  else if constexpr (requires { partition.partition; })
    return partition.partition;
  else if constexpr (requires { partition.partition_id; })
    return partition.partition_id;
  else if constexpr (requires { partition.index; })
    return partition.index;
  else
    return partition;
}

/// The result for a topic of a request, with `code` in each of its partitions. It holds only what the client has sent.
template <class Result, class Topic>
Result failed_topic(const Topic& asked, ErrorCode code) {
  Result result;
  if constexpr (requires { asked.topic_id; }) result.topic_id = asked.topic_id;
  if constexpr (
      requires { asked.name; } || requires { asked.topic; } || requires { asked.topic_name; })
    name_in(result) = name_in(asked);
  for (const auto& partition : partitions_in(asked)) {
    auto& out = partitions_in(result).emplace_back();
    index_in(out) = index_in(partition);
    out.error_code = wire_code(code);
    if constexpr (requires { out.base_offset; }) out.base_offset = kNoOffset;
    if constexpr (requires { out.low_watermark; }) out.low_watermark = kNoOffset;
    if constexpr (requires { out.committed_offset; }) out.committed_offset = kNoOffset;
    if constexpr (requires { out.lag; }) out.start_offset = kNoOffset;
    if constexpr (requires { out.high_watermark; }) {
      out.high_watermark = kNoOffset;
      out.records.emplace();
    }
  }
  return result;
}

/// Adds such a result for each of the topics.
template <class Result, class Topic>
void fail_topics(std::vector<Result>& results, const std::vector<Topic>& asked, ErrorCode code) {
  for (const Topic& topic : asked) results.push_back(failed_topic<Result>(topic, code));
}

/// Whether the operation is allowed on a topic of a request. An id that this node does not know fails here: by the time
/// the handler runs, it may be that of a topic that nobody has checked.
template <class Topic>
ErrorCode judge_topic(const Access& access, auth::Operation operation, const Topic& topic, bool by_id) {
  if constexpr (requires { topic.topic_id; }) {
    const replication::TopicImage* known = by_id ? access.request.image().topic(topic.topic_id) : nullptr;
    if (by_id && known == nullptr) return ErrorCode::unknown_topic_id;
    if (by_id) return access.rights.require(operation, auth::ResourceType::topic, known->name).code();
  }
  return access.rights.require(operation, auth::ResourceType::topic, name_in(topic)).code();
}

/// Where Kafka puts the errors in a response, relative to the other results.
enum class Place : uint8_t { first, last, as_asked };

/// The results for the items that were taken out of a list of a request.
template <class Result>
class Taken {
 public:
  Taken() = default;
  /// Takes the items for which `refusal` returns a result out of `asked`.
  template <class Item, class Refusal>
  Taken(std::vector<Item>& asked, const Refusal& refusal) {
    size_t kept = 0;
    for (size_t i = 0; i < asked.size(); ++i) {
      if (std::optional<Result> result = refusal(std::as_const(asked[i])))
        results_.emplace_back(kept, std::move(*result));
      else if (kept++ != i)
        asked[kept - 1] = std::move(asked[i]);
    }
    asked.resize(kept);
  }

  bool empty() const { return results_.empty(); }
  void put_back(std::vector<Result>& results, Place place) const {
    std::vector<Result> others = std::exchange(results, {});
    size_t moved = 0;
    const auto move_up_to = [&](size_t end) {
      for (; moved < std::min(end, others.size()); ++moved) results.push_back(std::move(others[moved]));
    };
    for (const auto& [kept_before, result] : results_) {
      move_up_to(place == Place::first ? 0 : place == Place::last ? others.size() : kept_before);
      results.push_back(result);
    }
    move_up_to(others.size());
  }

 private:
  std::vector<std::pair<size_t, Result>> results_;
};

/// Takes the items for which `refusal` returns a result out of the request, and adds these to the response's `results`,
/// unless it fails as a whole.
template <class Item, class Response, class Result, class Refusal>
void take_out(std::vector<Item>& asked, Reply<Response>& reply, std::vector<Result> Response::*results, Place place,
              const Refusal& refusal) {
  Taken<Result> taken(asked, refusal);
  if (taken.empty()) return;
  amend(reply, [taken = std::move(taken), results, place](Response& response) {
    if constexpr (requires { response.error_code; }) {
      if (response.error_code != 0) return;
    }
    taken.put_back(response.*results, place);
  });
}

/// A `refusal` for topics with partitions.
template <class Result>
auto topic_refusal(const Access& access, auth::Operation operation, bool by_id = false) {
  return [&access, operation, by_id](const auto& topic) {
    const ErrorCode code = judge_topic(access, operation, topic, by_id);
    return code == ErrorCode::none ? std::nullopt : std::optional(failed_topic<Result>(topic, code));
  };
}

/// take_out() for topics with partitions.
template <class Topic, class Response, class Result>
void take_out_topics(const Access& access, auth::Operation operation, std::vector<Topic>& asked, Reply<Response>& reply,
                     std::vector<Result> Response::*results, Place place, bool by_id = false) {
  take_out(asked, reply, results, place, topic_refusal<Result>(access, operation, by_id));
}

/// What a `refusal` returns for an item: nothing if it is `allowed`, otherwise `result` with the error.
template <class Result>
std::optional<Result> unless(const Status& allowed, Result result) {
  return allowed ? std::nullopt : std::optional(with_error(std::move(result), allowed.error()));
}

inline bool may_describe(const auth::Rights& rights, std::string_view topic) {
  return rights.may(auth::Operation::describe, auth::ResourceType::topic, topic);
}
inline bool may_on_cluster(const auth::Rights& rights, auth::Operation operation) {
  return rights.may(operation, auth::ResourceType::cluster, auth::kCluster);
}
inline Status require_on_cluster(const auth::Rights& rights, auth::Operation operation) {
  return rights.require(operation, auth::ResourceType::cluster, auth::kCluster);
}

/// Leaves the topics that the client may not describe out of a list.
template <class Topic>
void hide_topics(const auth::Rights& rights, std::vector<Topic>& topics) {
  std::erase_if(topics, [&](const Topic& topic) { return !may_describe(rights, name_in(topic)); });
}

/// The controller refuses a name that differs from an existing one only in '.' and '_', and names that topic last.
inline void hide_collision(const auth::Rights& rights, std::string& message) {
  constexpr std::string_view kBefore = "existing topic: ";
  const size_t at = message.rfind(kBefore);
  if (at != std::string::npos && !may_describe(rights, message.substr(at + kBefore.size())))
    message.replace(at, std::string::npos, "a name that is reserved");
}

}  // namespace weir::broker::screen
