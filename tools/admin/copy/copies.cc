#include "tools/admin/copy/copies.h"

#include <span>

#include "base/auth/rights.h"
#include "base/util/flatten.h"
#include "base/wire/record_batch.h"

namespace weir::copy {
namespace {

using CopyTopics = wire::WeirCopyTopicsRequest;

constexpr size_t kEntriesPerRequest = 1000;
constexpr int64_t kPartitionsPerBegin = 10'000;

Status require_copies(const client::Connection& node) {
  if (node.has_api(CopyTopics::kApiKey)) return {};
  return Error::complete(ErrorCode::unsupported_version, "copy",
                         node.peer().to_string() + " cannot hold copies: it is not a node of Weir");
}

/// Lets each node catch up with the change. One that cannot will not lead for long.
void await_nodes(client::Client& client, CopyTopics request) {
  request.only_wait = true;
  client.forget_leaders();
  const auto metadata = client.metadata(std::vector<std::string>());
  if (!metadata) return;
  for (const auto& broker : metadata->brokers)
    (void)client.call_node<CopyTopics, wire::WeirCopyTopicsResponse>(broker.node_id, request).ok();
}

Result<wire::WeirCopyTopicsResponse> request_copy_change(client::Client& client, const CopyTopics& request) {
  using Response = wire::WeirCopyTopicsResponse;
  TRY_ASSIGN(Response response, client.retry([&]() -> Result<Response> {
    TRY_ASSIGN(client::Connection* const node, client.any());
    TRY(require_copies(*node));
    TRY_ASSIGN(Response decided, (node->call<CopyTopics, Response>(request)));
    if (static_cast<ErrorCode>(decided.error_code) != ErrorCode::unknown_topic_or_partition)  // the controller knows
      TRY(client::answered(decided.error_code, "", decided.error_message));
    return decided;
  }));
  TRY(client::answered(response.error_code, "", response.error_message));
  return response;
}

Result<std::vector<CopyState>> states_of_topics(client::Client& client, const std::vector<std::string>& topics) {
  std::vector<TopicPartition> all;
  TRY(client.metadata(topics));
  for (const std::string& topic : topics) {
    TRY_ASSIGN(const auto partitions, client.partitions_of(topic));
    all.insert(all.end(), partitions.begin(), partitions.end());
  }
  return copy_states(client, all);
}

/// Makes the change, and waits until the leaders have it.
Status change_marks(client::Client& client, CopyTopics request, const std::vector<std::string>& topics) {
  for (const std::string& topic : topics) request.topics.push_back({topic});
  TRY(request_copy_change(client, request));
  await_nodes(client, request);
  return client.retry([&]() -> Status {
    TRY_ASSIGN(const auto states, states_of_topics(client, topics));
    for (const CopyState& state : states) {
      if ((state.mark == request.mark) != (request.action == CopyTopics::kMark))
        return Error::reason(ErrorCode::leader_not_available, "copy",
                             "a leader has not learned of the change of weir.copy");
    }
    return {};
  });
}

/// What is left of a step if earlier attempts have brought the log to `log_end`. All of it if they cannot explain that.
CopyStep rest_of(CopyStep step, Offset log_end) {
  if (log_end <= step.expected_end) return step;
  const Buffer batches = step.batches ? flatten(*step.batches) : Buffer();
  size_t written = 0;
  Offset reached = step.expected_end;
  wire::BatchIterator all(batches);
  for (auto batch = all.next(); batch && batch->end_offset() <= log_end; batch = all.next()) {
    written += batch->size_in_bytes();
    reached = batch->end_offset();
  }
  const bool went_on = written == batches.size() && (log_end == step.skip_to || step.end_transactions);
  // The leader puts an empty batch before a long gap.
  if (reached != log_end && log_end != step.expected_end + 1 && !went_on) return step;
  step.batches = written == batches.size() ? BufferChain() : BufferChain{batches.slice(written)};
  step.expected_end = log_end;
  return step;
}

/// Steps on their way to their leaders.
class CopyWrites {
 public:
  CopyWrites(client::Client& client, const std::string& mark, std::span<CopyStep> steps, std::span<CopyState> states)
      : client_(client), mark_(mark), steps_(steps), states_(states), attempts_(steps.size()) {}

  /// Sends those that have not succeeded yet.
  Status attempt() {
    std::map<BrokerId, Call> calls;
    for (size_t i = 0; i < steps_.size(); ++i) {
      if (attempts_[i] == kSucceeded) continue;
      TRY_ASSIGN(const BrokerId leader, client_.leader({steps_[i].topic, steps_[i].partition}));
      calls[leader].steps.push_back(i);
    }
    // Finding a node may use, and replace, another node's connection. So no response may be pending then.
    for (const auto& [leader, call] : calls) TRY(client_.node(leader));
    for (auto& [leader, call] : calls) TRY(send(leader, call));
    Status worst;
    for (const auto& [leader, call] : calls) {
      const auto response = call.node->receive<wire::WeirCopyRecordsResponse>(call.sent);
      for (size_t at = 0; at < call.steps.size(); ++at) {
        Status taken = response ? take(call.steps[at], *response, at) : response.error();
        if (!taken && (worst || error_is_retriable(worst.code()))) worst = std::move(taken);
      }
    }
    return worst;
  }

 private:
  static constexpr int kSucceeded = -1;
  struct Call {
    std::vector<size_t> steps;
    client::Connection* node = nullptr;
    client::Connection::Sent sent{};
  };

  Status send(BrokerId leader, Call& call) {
    TRY_ASSIGN(call.node, client_.node(leader));
    TRY(require_copies(*call.node));
    wire::WeirCopyRecordsRequest request{mark_};
    for (const size_t i : call.steps) {
      request.partitions.push_back(rest_of(steps_[i], states_[i].log_end));
      ++attempts_[i];
    }
    TRY_ASSIGN(call.sent, call.node->send(request));
    return {};
  }

  Status take(size_t i, const wire::WeirCopyRecordsResponse& response, size_t at) {
    const std::string name = TopicPartition{steps_[i].topic, steps_[i].partition}.to_string();
    TRY(client::answered(response.error_code, name, response.error_message));
    if (at >= response.partitions.size()) return Error(ErrorCode::malformed, "copy", name);
    const CopyState& state = response.partitions[at];
    const Offset assumed_end = std::exchange(states_[i], state).log_end;
    if (static_cast<ErrorCode>(state.error_code) == ErrorCode::offset_out_of_range && attempts_[i] > 1 &&
        state.log_end != assumed_end)
      return Error(ErrorCode::request_timed_out, "copy", name);  // the next attempt sends the rest
    if (state.error_code == 0) attempts_[i] = kSucceeded;
    return client::answered(state.error_code, name, state.error_message);
  }

  client::Client& client_;
  const std::string& mark_;
  std::span<CopyStep> steps_;
  std::span<CopyState> states_;
  std::vector<int> attempts_;
};

}  // namespace

Result<std::vector<Result<Uuid>>> begin_copies(client::Client& client, const std::string& mark,
                                               const std::vector<NewCopy>& topics) {
  std::vector<Result<Uuid>> ids;
  for (auto next = topics.begin(); next != topics.end();) {
    CopyTopics request{CopyTopics::kBegin, mark}, begun = request;
    for (int64_t partitions = 0;
         next != topics.end() && request.topics.size() < kEntriesPerRequest && partitions < kPartitionsPerBegin;
         ++next) {
      request.topics.push_back({next->name, next->id, next->partitions, next->replication_factor});
      for (const auto& [name, value] : next->settings) request.topics.back().settings.push_back({name, value});
      partitions += next->partitions;
    }
    TRY_ASSIGN(const auto response, request_copy_change(client, request));
    if (response.topics.size() != request.topics.size()) return Error(ErrorCode::malformed, "copy");
    for (size_t i = 0; i < request.topics.size(); ++i) {
      const auto& result = response.topics[i];
      const Status made = client::answered(result.error_code, request.topics[i].name, result.error_message);
      ids.push_back(made ? Result<Uuid>(result.id) : made.error());
      if (made) begun.topics.push_back(request.topics[i]);
    }
    if (!begun.topics.empty()) await_nodes(client, std::move(begun));
  }
  return ids;
}

Status mark_copies(client::Client& client, const std::string& mark, const std::vector<std::string>& topics,
                   const std::string& replaces) {
  return change_marks(client, {.action = CopyTopics::kMark, .mark = mark, .replaces = replaces}, topics);
}

Status release_copies(client::Client& client, const std::string& mark, const std::vector<std::string>& topics,
                      SourceNumbers source) {
  TRY_ASSIGN(const auto states, states_of_topics(client, topics));
  for (const CopyState& state : states)
    if (state.mark == mark) source.producer_id = std::max(source.producer_id, state.highest_producer_id);
  return change_marks(client, {CopyTopics::kRelease, mark, {}, source.producer_id, source.leader_epoch}, topics);
}

Result<std::optional<std::vector<wire::TopicHistory>>> read_histories(client::Client& client) {
  auto response = request_copy_change(client, {.only_wait = true, .wants_histories = true});
  if (!response && !auth::is_denial(response.code())) return response.error();
  return response ? std::optional(std::move(response->histories)) : std::nullopt;
}

Result<std::vector<CopyState>> copy_states(client::Client& client, const std::vector<TopicPartition>& partitions) {
  std::vector<CopyStep> steps;
  steps.reserve(partitions.size());
  for (const TopicPartition& tp : partitions) steps.push_back({tp.topic, tp.partition});
  return write_copies(client, "", std::move(steps));
}

Result<std::vector<CopyState>> write_copies(client::Client& client, const std::string& mark,
                                            std::vector<CopyStep> steps) {
  std::vector<CopyState> states(steps.size());
  for (size_t at = 0; at < steps.size(); at += kEntriesPerRequest) {
    const size_t count = std::min(kEntriesPerRequest, steps.size() - at);
    CopyWrites writes(client, mark, std::span(steps).subspan(at, count), std::span(states).subspan(at, count));
    TRY(client.retry([&] { return writes.attempt(); }));
  }
  return states;
}

}  // namespace weir::copy
