#include <algorithm>
#include <map>
#include <set>

#include "broker/api/metering.h"
#include "replication/controller/refusals.h"

/// controller_mutation_rate (KIP-599): the partitions that a request creates or deletes are drawn from the client's
/// token bucket before it goes to the controller, and those that the controller refuses are returned.
namespace weir::broker {
namespace {

constexpr auth::Quota kMutations = auth::Quota::mutation;

/// What one entry of a request costs if it succeeds. One that is bound to fail costs nothing, and gets its own error.
struct Mutation {
  std::string topic;
  double partitions = 0;
};

class MutationTab {
 public:
  /// `strict`: the request's version knows THROTTLING_QUOTA_EXCEEDED. Older ones pass, and are delayed.
  MutationTab(BillPtr bill, bool strict) : bill_(std::move(bill)), strict_(strict) {}

  /// Removes the entries for which the bucket is empty, and returns them.
  template <class Entry, class Cost>
  std::vector<Entry> take_refused(std::vector<Entry>& entries, Cost cost) {
    std::vector<Entry> passed, refused;
    for (Entry& entry : entries) (admits(cost(entry)) ? passed : refused).push_back(std::move(entry));
    entries = std::move(passed);
    return refused;
  }

  /// Adds the errors of `refused` to the response. False: nothing else was asked for, so it has responded.
  template <class Request, class Response, class Results>
  bool finish(const Request& refused, bool rest, Results Response::*results, Reply<Response>& reply) {
    auto errors = replication::refuse<Response>(refused, ErrorCode::throttling_quota_exceeded);
    for (auto& error : errors.*results) error.error_message.reset();  // as in Kafka
    if (!rest && !(errors.*results).empty()) {
      reply(std::move(errors));
      return false;
    }
    reply = [tab = std::move(*this), errors = std::move(errors), results,
             send = std::move(reply)](Response response) mutable {
      for (const auto& result : response.*results) {
        const bool may_have_happened = result.error_code == wire_code(ErrorCode::request_timed_out);
        if (result.error_code == 0 || may_have_happened)
          tab.drawn_.erase(std::optional<std::string>(result.name).value_or(""));
      }
      tab.settle();
      std::ranges::move(errors.*results, std::back_inserter(response.*results));
      send(std::move(response));
    };
    return true;
  }

 private:
  bool admits(const Mutation& mutation) {
    if (mutation.partitions <= 0 || drawn_.contains(mutation.topic)) return true;  // the controller refuses duplicates
    const Duration delay = strict_ ? bill_->charge(kMutations, 0).delay : Duration{0};
    bill_->delay(kMutations, delay);
    if (delay > Duration{0}) return false;
    bill_->charge(kMutations, mutation.partitions);
    drawn_[mutation.topic] = mutation.partitions;
    total_ += mutation.partitions;
    return true;
  }

  void settle() {
    double unused = 0;
    for (const auto& [topic, partitions] : drawn_) unused += partitions;
    const Duration delay = bill_->charge(kMutations, -unused).delay;
    if (!strict_ && unused < total_) bill_->delay(kMutations, delay);
  }

  BillPtr bill_;
  bool strict_;
  std::map<std::string, double> drawn_;  // by topic, until it is known to have happened
  double total_ = 0;
};

bool limits_mutations(const Bill& bill) { return bill.request.node.throttles->has(kMutations); }

Mutation deletion_of(const replication::TopicImage* topic) {
  return topic ? Mutation{topic->name, static_cast<double>(topic->partitions.size())} : Mutation{};
}

}  // namespace

bool limit(const BillPtr& bill, wire::CreateTopicsRequest& body, Reply<wire::CreateTopicsResponse>& reply) {
  if (!limits_mutations(*bill) || body.validate_only) return true;
  const ApiRequest& request = bill->request;
  MutationTab tab(bill, request.version() >= 6);
  wire::CreateTopicsRequest refused;
  refused.topics = tab.take_refused(body.topics, [&](const auto& topic) -> Mutation {
    if (request.image().topic(topic.name)) return {};
    if (!topic.assignments.empty()) return {topic.name, static_cast<double>(topic.assignments.size())};
    const int32_t count = topic.num_partitions == -1 ? request.node.config.num_partitions : topic.num_partitions;
    return {topic.name, static_cast<double>(count)};
  });
  return tab.finish(refused, !body.topics.empty(), &wire::CreateTopicsResponse::topics, reply);
}

bool limit(const BillPtr& bill, wire::DeleteTopicsRequest& body, Reply<wire::DeleteTopicsResponse>& reply) {
  if (!limits_mutations(*bill)) return true;
  const replication::MetadataImage& image = bill->request.image();
  MutationTab tab(bill, bill->request.version() >= 5);
  wire::DeleteTopicsRequest refused;
  refused.topic_names = tab.take_refused(body.topic_names,
                                         [&](const std::string& name) { return deletion_of(image.topic(name)); });
  refused.topics = tab.take_refused(body.topics, [&](const auto& topic) {
    return deletion_of(topic.name ? image.topic(*topic.name) : image.topic(topic.topic_id));
  });
  const bool rest = !body.topics.empty() || !body.topic_names.empty();
  return tab.finish(refused, rest, &wire::DeleteTopicsResponse::responses, reply);
}

bool limit(const BillPtr& bill, wire::CreatePartitionsRequest& body, Reply<wire::CreatePartitionsResponse>& reply) {
  if (!limits_mutations(*bill) || body.validate_only) return true;
  MutationTab tab(bill, bill->request.version() >= 3);
  wire::CreatePartitionsRequest refused;
  refused.topics = tab.take_refused(body.topics, [&](const auto& asked) -> Mutation {
    const replication::TopicImage* topic = bill->request.image().topic(asked.name);
    return {asked.name, topic ? asked.count - static_cast<double>(topic->partitions.size()) : 0};
  });
  return tab.finish(refused, !body.topics.empty(), &wire::CreatePartitionsResponse::results, reply);
}

/// Topics that a Metadata request creates are charged afterwards, and delay the client.
bool limit(const BillPtr& bill, wire::MetadataRequest& body, Reply<wire::MetadataResponse>& reply) {
  if (!limits_mutations(*bill) || !body.topics || !body.allow_auto_topic_creation) return true;
  std::set<std::string> missing;
  for (const auto& topic : *body.topics) {
    if (topic.name && !bill->request.image().topic(*topic.name)) missing.insert(*topic.name);
  }
  if (missing.empty()) return true;
  reply = [bill, missing = std::move(missing), send = std::move(reply)](wire::MetadataResponse response) {
    size_t made = 0;
    for (const std::string& name : missing) {  // the response does not always show them
      if (const auto* topic = bill->request.image().topic(name)) made += topic->partitions.size();
    }
    if (made > 0) bill->delay(kMutations, bill->charge(kMutations, static_cast<double>(made)).delay);
    send(std::move(response));
  };
  return true;
}

}  // namespace weir::broker
