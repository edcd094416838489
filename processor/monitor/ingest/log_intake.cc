#include "processor/monitor/ingest/log_intake.h"

#include <chrono>
#include <utility>

#include "base/util/murmur2.h"
#include "base/util/own_topics.h"
#include "processor/monitor/ingest/pushed_logs.h"

namespace weir::processor::monitor {
namespace {

constexpr Duration kLogAppendWait = std::chrono::seconds(10);  // for each batch

Error takes_no_logs(const char* why) { return Error(ErrorCode::broker_not_available, "logs", why); }

}  // namespace

struct LogIntake::Push {
  const PushFormat format;
  const std::string user;
  TopicPartition to;
  service::Request request;  // until it is decoded
  service::Respond respond;  // null once it has been called
  size_t held_bytes = 0;
  PushedLogs logs{};
};

LogIntake::LogIntake(service::Node& node, io::Runtime& decoder)
    : node_(node), decoder_(decoder), partitions_(node.partitions()) {}

void LogIntake::add_routes(service::RouteTable& routes) {
  const auto handle = [this, alive = lifetime_.watch(), &node = node_](service::Request request,
                                                                       service::Respond respond) {
    node.runtime.post([this, alive, request = std::move(request), respond = std::move(respond)]() mutable {
      if (alive) return take(std::move(request), std::move(respond));
      respond(push_reply(PushedLogs::format_of(request), takes_no_logs("this node is stopping")));
    });
  };
  const std::vector<std::string> types = {"application/json", "application/x-protobuf"};
  const auto write = [](service::Resource topic) {
    return service::writes(auth::Operation::write, topic, auth::Quota::produce);
  };
  routes.add({"POST", "/v1/logs", write(service::topic_named(kTopic)), handle, types, true});
  // Some SDKs drop the query of their endpoint, so the topic is in the path.
  routes.add({"POST", "/v1/topics/NAME/logs", write(service::kTopicInPath), handle, types, true});
}

void LogIntake::stop() {
  lifetime_.end();
  scopes_.stop();
  partitions_->close();
  while (!pushes_.empty()) fail(PushPtr(*pushes_.begin()), takes_no_logs("this node is stopping"));
}

void LogIntake::take(service::Request request, service::Respond respond) {
  const std::string topic = request.names.empty() ? kTopic : request.names[0];
  const auto push = std::make_shared<Push>(Push{PushedLogs::format_of(request),
                                                request.rights.who().principal,
                                                {topic, 0},
                                                std::move(request),
                                                std::move(respond)});
  if (node_.safe_mode) return fail(push, takes_no_logs("this node is in safe mode and takes no logs"));
  if (is_internal_topic(topic)) {
    return fail(push, Error(ErrorCode::invalid_request, "logs",
                            "this topic holds the cluster's own state; choose another topic"));
  }
  const size_t bytes = push->request.body.size();
  if (bytes_in_progress_.total() > 0 && !bytes_in_progress_.has_room(push->user, kBytesMax, bytes))
    return fail(push, takes_no_logs("too many requests at once; try again"));
  hold(*push, bytes);
  pushes_.insert(push);
  if (topic != kTopic) return decode(push);
  node_.ensure_topic(topic, lifetime_.guard([this, push](ErrorCode code) {
    // Whatever has kept the topic from being created may pass, so the sender should retry.
    if (code != ErrorCode::none) return fail(push, takes_no_logs("the topic `logs` is not available yet; try again"));
    decode(push);
  }));
}

void LogIntake::decode(const PushPtr& push) {
  const auto topic = node_.topic(push->to.topic);
  if (!topic) {
    service::Reply reply = push_reply(push->format, Error(ErrorCode::unknown_topic_or_partition, "logs",
                                                          "the topic does not exist; `weir topic create` makes it"));
    reply.status = 404;
    return finish(push, std::move(reply));
  }
  push->to.partition = static_cast<PartitionId>(partition_of_key(as_bytes(push->request.address), topic->partitions));
  const auto scope = scopes_.make("logs push", [this, push](const Error& crash) { fail(push, crash); });
  auto on_decoded = lifetime_.guard([this, push](Result<PushedLogs>& logs) {
    if (!push->respond) return;
    if (!logs) return fail(push, logs.error());
    push->logs = std::move(*logs);
    hold(*push, push->logs.stored_bytes);
    append(push, 0);
  });
  decoder_.post([on_decoded, scope, request = std::move(push->request), &loop = node_.runtime,
                 batch_bytes_max = node_.batch_bytes_max(push->to.topic), now = node_.runtime.wall_now()] {
    Result<PushedLogs> logs = PushedLogs();
    const Status done = scope->attempt([&] { logs = PushedLogs::decode(request, batch_bytes_max, now); });
    if (!done) logs = done.error();
    loop.post(std::bind_front(on_decoded, std::move(logs)));
  });
}

/// One batch follows the other, so that a retry cannot change their order.
void LogIntake::append(const PushPtr& push, size_t batch) {
  const PushedLogs& logs = push->logs;
  if (batch < logs.batches.size()) {
    return partitions_->append(push->to, logs.batches[batch], kLogAppendWait,
                               [this, push, batch](const Result<Offset>& written) {
                                 if (!written) return fail(push, written.error());
                                 append(push, batch + 1);
                               });
  }
  if (logs.refused > 0) {
    losses_.count({.kind = "logs_refused",
                   .subject = push->to.topic,
                   .source = "pushed",
                   .count = static_cast<int64_t>(logs.refused),
                   .detail = "The last reason: " + logs.why + ".",
                   .about = {.topic = push->to.topic}},
                  node_.runtime.wall_now());
  }
  finish(push, logs.reply(push->format));
}

void LogIntake::hold(Push& push, size_t bytes) {
  push.held_bytes += bytes;
  bytes_in_progress_.take(push.user, bytes);
}

void LogIntake::fail(const PushPtr& push, const Error& error) { finish(push, push_reply(push->format, error)); }

void LogIntake::finish(const PushPtr& push, service::Reply reply) {
  if (!push->respond) return;
  bytes_in_progress_.release(push->user, push->held_bytes);
  pushes_.erase(push);
  std::exchange(push->respond, nullptr)(std::move(reply));
}

}  // namespace weir::processor::monitor
