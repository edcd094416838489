#include "tools/drill/flood.h"

#include <algorithm>

#include "base/text/json_fields.h"
#include "base/util/clock.h"
#include "base/wire/messages/describe_quorum.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/manage/errors.h"

namespace weir::drill {
namespace {

constexpr int64_t kFloodRecordBytes = 1000, kFloodBatchRecords = 500;
constexpr int64_t kFloodBatchBytes = kFloodRecordBytes * kFloodBatchRecords;
constexpr int64_t kFloodDiskBytesMax = int64_t{32} << 30;
constexpr int kFloodTimeoutMs = 30'000;  // the default of Kafka's Java client

struct NamedProblem {
  std::string kind, message;
  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("message", message);
  }
};

}  // namespace

int64_t Flood::budget_for(int64_t free_bytes) { return std::min(free_bytes / 4, kFloodDiskBytesMax) / 3; }

Flood::Flood(Target target, int64_t budget_bytes, client::Client& client, const Stopwatch& watch)
    : target_(std::move(target)),
      budget_bytes_(budget_bytes),
      client_(client),
      interrupted_(client.options().stop),
      watch_(watch),
      observer_(target_, watch, 1000) {}

Status Flood::begin() {
  if (budget_bytes_ < 4 * kProducers * kFloodBatchBytes)
    return manage::failed("the disk has too little room for the flood's records");
  if (!first_epoch_) {
    TRY_ASSIGN(first_epoch_, quorum_epoch());
  }
  began_ms_ = watch_.ms();
  ending_ = false;
  for (int number = 0; number < kProducers; ++number) threads_.emplace_back([this, number] { send(number); });
  return {};
}

Status Flood::end() {
  if (threads_.empty()) return {};
  note_limits();
  stop();
  flooded_ms_ += watch_.ms() - began_ms_;
  for (const Sender& sender : senders_) {
    if (!sender.failure)
      return manage::failed("a producer of the flood gave up: " + manage::explain(sender.failure.error()));
  }
  return {};
}

void Flood::stop() {
  ending_ = true;
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

void Flood::send(int number) {
  client::ClientOptions options = client_options(target_, ending_);
  options.connection.client_id = "weir-drill-flood";
  options.connection.connect_timeout_ms = options.connection.request_timeout_ms = kFloodTimeoutMs;
  options.connection.abandon = options.stop = interrupted_;
  client::Client client(std::move(options));
  client::Producer producer(client, {.delivery_timeout_ms = kFloodTimeoutMs});
  const client::OutRecord record{.value = std::string(kFloodRecordBytes, 'x'), .timestamp = wall_clock_ms()};
  const std::vector<client::OutRecord> batch(kFloodBatchRecords, record);
  Sender& sender = senders_[static_cast<size_t>(number)];
  for (int turn = number; !ending_ && !is_spent(); ++turn) {
    sent_bytes_ += kFloodBatchBytes;
    if (const auto sent = producer.send({target_.topic, turn % kPartitions}, batch); !sent) {
      sender.failure = sent.error();
      return;
    }
    ++sender.batches;
  }
}

void Flood::note_limits() {
  const auto health = client::call_route(client_, "", {"GET", "/v1/health"});
  std::vector<NamedProblem> problems;
  const auto read = [&](JsonFields& v) { v.field("problems", problems); };
  if (!health || !JsonFields::parse(*health, JsonFields::Check::none, read)) return;
  for (const NamedProblem& problem : problems) {
    if (problem.kind.ends_with("_at_limit")) limits_.try_emplace(problem.kind, problem.message);
  }
}

Result<LeaderEpoch> Flood::quorum_epoch() {
  wire::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = "__cluster_metadata";
  topic.partitions.emplace_back();
  return client_.retry([&]() -> Result<LeaderEpoch> {
    TRY_ASSIGN(const auto response,
               (client_.call_any<wire::DescribeQuorumRequest, wire::DescribeQuorumResponse>(request)));
    TRY(client::answered(response.error_code, "the quorum", response.error_message));
    if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) return ErrorCode::malformed;
    TRY(client::answered(response.topics[0].partitions[0].error_code, "the quorum"));
    return response.topics[0].partitions[0].leader_epoch;
  });
}

Status Flood::account(Overload& out) {
  int64_t batches = 0;
  for (const Sender& sender : senders_) batches += sender.batches;
  const int64_t fewest = std::ranges::min_element(senders_, {}, &Sender::batches)->batches;
  out.producers = kProducers;
  out.bytes = batches * kFloodBatchBytes;
  out.bytes_rate = out.bytes * 1000 / std::max<int64_t>(flooded_ms_, 1);
  out.slowest_percent = 100 * fewest * kProducers / std::max<int64_t>(batches, 1);
  for (const auto& [kind, message] : limits_) out.limits.push_back(message);
  out.count(observer_.changes(), 0);
  TRY_ASSIGN(const LeaderEpoch epoch, quorum_epoch());
  out.elections = epoch - first_epoch_.value_or(epoch);

  TRY_ASSIGN(const auto partitions, client_.partitions_of(target_.topic));
  TRY_ASSIGN(const auto ends, client_.list_offsets(partitions, -1));
  int64_t missing = batches * kFloodBatchRecords;
  for (const auto& [tp, end] : ends) missing -= end;
  if (missing > 0) return manage::failed(fmt::format("its topic lacks {} acknowledged records", missing));
  return {};
}

}  // namespace weir::drill
