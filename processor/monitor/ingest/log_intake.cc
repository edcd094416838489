#include "processor/monitor/ingest/log_intake.h"

#include <chrono>
#include <utility>

#include "base/cluster/own_topics.h"
#include "base/service/memory_credit.h"
#include "base/util/murmur2.h"
#include "processor/monitor/ingest/pushed_logs.h"

namespace weir::processor::monitor {
namespace {

constexpr Duration kLogAppendWait = std::chrono::seconds(10);  // for each batch

Error takes_no_logs(const char* why) { return Error(ErrorCode::broker_not_available, "logs", why); }

}  // namespace

struct LogIntake::Push {
  const PushFormat format;
  const std::shared_ptr<service::MemoryCredit> credit;  // also for the batches
  TopicPartition to;
  service::Request request;  // until it is decoded
  service::Respond respond;  // null once it has been called
  PushedLogs logs{};
};

LogIntake::LogIntake(service::Node& node, io::Runtime& decoder)
    : node_(node), decoder_(decoder), partitions_(node.partitions()) {}

void LogIntake::add_routes(service::RouteTable& routes) {
  const auto handle = [this, alive = lifetime_.watch(), &node = node_](service::Request request,
                                                                       service::Respond respond) {
    node.runtime.post([this, alive, request = std::move(request), respond = std::move(respond)]() mutable {
      if (alive) return take(std::move(request), std::move(respond));
      respond(push_error(takes_no_logs("this node is stopping")));
    });
  };
  const auto add = [&](const char* path, service::Resource topic) {
    routes.add({.method = "POST",
                .path = path,
                .permission = service::writes(auth::Operation::write, topic, auth::Quota::produce),
                .handle = handle,
                .body_types = {"application/json", "application/x-protobuf"},
                .large_body = true,
                .word_error = word_otlp_error});
  };
  add("/v1/logs", service::topic_named(kTopic));
  // Some SDKs drop the query of their endpoint, so the topic is in the path.
  add("/v1/topics/NAME/logs", service::kTopicInPath);
}

void LogIntake::stop() {
  lifetime_.end();
  scopes_.stop();
  partitions_->close();
  while (!pushes_.empty()) fail(PushPtr(*pushes_.begin()), takes_no_logs("this node is stopping"));
}

void LogIntake::take(service::Request request, service::Respond respond) {
  const std::string topic = request.names.empty() ? kTopic : request.names[0];
  const auto push = std::make_shared<Push>(
      Push{PushedLogs::format_of(request), request.credit, {topic, 0}, std::move(request), std::move(respond)});
  if (node_.safe_mode) return fail(push, takes_no_logs("this node is in safe mode and takes no logs"));
  if (is_internal_topic(topic)) {
    return fail(push, Error(ErrorCode::invalid_request, "logs",
                            "this topic holds the cluster's own state; choose another topic"));
  }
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
    return finish(push, service::error_reply(Error(ErrorCode::unknown_topic_or_partition, "logs",
                                                   "the topic does not exist; `weir topic create` makes it")));
  }
  push->to.partition = static_cast<PartitionId>(partition_of_key(as_bytes(push->request.address), topic->partitions));
  const auto scope = scopes_.make("logs push", [this, push](const Error& crash) { fail(push, crash); });
  auto on_decoded = lifetime_.guard([this, push](Result<PushedLogs>& logs) {
    if (!push->respond) return;
    if (!logs) return fail(push, logs.error());
    push->logs = std::move(*logs);
    append(push, 0);
  });
  decoder_.post([on_decoded, scope, request = std::move(push->request), &loop = node_.runtime,
                 batch_bytes_max = node_.batch_bytes_max(push->to.topic), now = node_.runtime.wall_now()] {
    Result<PushedLogs> logs = PushedLogs();
    const Status done = scope->attempt([&] {
      logs = service::within_credit(request.credit.get(),
                                    [&] { return PushedLogs::decode(request, batch_bytes_max, now); });
    });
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

void LogIntake::fail(const PushPtr& push, const Error& error) { finish(push, push_error(error)); }

void LogIntake::finish(const PushPtr& push, service::Reply reply) {
  if (!push->respond) return;
  pushes_.erase(push);
  std::exchange(push->respond, nullptr)(std::move(reply));
}

}  // namespace weir::processor::monitor
