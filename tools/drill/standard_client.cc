#include "tools/drill/standard_client.h"

#include <algorithm>

#include "base/util/clock.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/manage/quantities.h"
#include "tools/drill/record.h"

namespace weir::drill {
namespace {

// librdkafka's CONFIGURATION.md: retry.backoff.ms and retry.backoff.max.ms.
constexpr int kBackoffMs = 100, kBackoffMsMax = 1000;
/// librdkafka looks for requests that timed out, and for leaders that it cannot reach, once a second
/// (rd_kafka_broker_timeout_scan, rd_kafka_topic_scan_all).
constexpr int kScanMs = 1000;
constexpr int kRecordEveryMs = 20;

}  // namespace

std::vector<ClientSettings> tuned_settings() {
  // The Java client asks for metadata after every timeout, so it needs no counterpart to the second setting.
  return {{"librdkafka",
           {{"socket.timeout.ms", kTunedClient.socket_timeout_ms},
            {"topic.metadata.refresh.interval.ms", kTunedClient.metadata_refresh_ms}}},
          {"Java", {{"request.timeout.ms", kTunedClient.socket_timeout_ms}}}};
}

int retry_pause_ms(const ClientProfile& profile, int failures, ErrorCode last) {
  // A lost connection makes the client ask for metadata once. If that still names the same leader, nothing but the
  // next scan or periodic refresh finds the new one.
  const bool unreachable = last == ErrorCode::connection_failed || last == ErrorCode::request_timed_out;
  if (unreachable && failures > 1) return std::min(kScanMs, profile.metadata_refresh_ms);
  return std::min(kBackoffMs << std::min(failures - 1, 10), kBackoffMsMax);
}

StandardClient::StandardClient(Target target, const ClientProfile& profile, const Stopwatch& watch)
    : target_(std::move(target)), profile_(profile), watch_(watch), acks_(target_.partitions) {
  for (PartitionId p = 0; p < target_.partitions; ++p) threads_.emplace_back([this, p] { write(p); });
}

StandardClient::~StandardClient() {
  stop_ = true;
  for (std::thread& thread : threads_) thread.join();
}

void StandardClient::write(PartitionId partition) {
  client::ClientOptions options = client_options(target_, stop_);
  options.connection.request_timeout_ms = profile_.socket_timeout_ms + kScanMs / 2;  // on average
  options.connection.abandon = &stop_;
  options.retry_ms = 0;  // this loop decides when to try again
  client::Client client(std::move(options));
  client::Producer producer(client, {.delivery_timeout_ms = 0});
  const TopicPartition to{target_.topic, partition};
  const auto rest = [](int ms) { std::this_thread::sleep_for(std::chrono::milliseconds(ms)); };
  for (int64_t next = 0; !stop_; rest(kRecordEveryMs)) {
    const int64_t sent_ms = watch_.ms();
    // A current event time would advance the job's watermark, and make the records that the workload retries late.
    const client::OutRecord record{"probe", text_of({partition, next++, 0}, "probe"), wall_clock_ms(), {}};
    BrokerId tried = kNoBroker;
    for (int failures = 1;; ++failures) {
      // librdkafka notices at once when an idle connection closes, and this client only when it next uses it. That
      // must not count as a leader that stays away.
      auto leader = client.leader(to);
      for (size_t n = 0; !leader && leader.code() == ErrorCode::connection_failed && n < target_.bootstrap.size(); ++n)
        leader = client.leader(to);
      if (leader && std::exchange(tried, *leader) != *leader) failures = 1;
      const auto sent = leader ? producer.send(to, std::span(&record, 1)) : Result<Offset>(leader.error());
      if (sent) break;
      if (!error_is_retriable(sent.code())) failure_ = sent.code();
      if (stop_ || failure_ != ErrorCode::none) return;
      rest(retry_pause_ms(profile_, failures, sent.code()));
      client.forget_leaders();
    }
    acks_.add(partition, {.sent_ms = sent_ms, .acknowledged_ms = watch_.ms()});
  }
}

}  // namespace weir::drill
