#include "tools/drill/workload.h"

#include "base/util/clock.h"
#include "base/wire/messages/offset_commit.h"
#include "base/wire/messages/offset_fetch.h"
#include "tools/admin/client/consumer.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/manage/quantities.h"
#include "tools/drill/record.h"

namespace weir::drill {
namespace {

using namespace std::chrono_literals;

constexpr auto kBatchEvery = 10ms, kCommitEvery = 20ms;
/// The writers never give up: the drill decides how long the cluster may take to recover.
constexpr int kDeliveryTimeoutMs = INT32_MAX;
constexpr int kFinishMs = 10'000;

}  // namespace

client::ClientOptions client_options(const Target& target, const std::atomic<bool>& stop) {
  client::ClientOptions out;
  out.bootstrap = target.bootstrap;
  out.connection = {.connect_timeout_ms = 1000, .request_timeout_ms = 1000, .client_id = "weir-drill"};
  out.connection.security = target.security;
  out.retry_pause_ms_max = 50;
  out.stop = &stop;
  return out;
}

Workload::~Workload() {
  writers_end_ = stop_ = true;
  for (auto* threads : {&writer_threads_, &other_threads_}) {
    for (std::thread& t : *threads) {
      if (t.joinable()) t.join();
    }
  }
}

void Workload::start() {
  writing_ = target_.partitions;
  for (PartitionId p = 0; p < target_.partitions; ++p)
    writer_threads_.emplace_back([this, p] {
      write(p);
      --writing_;
    });
  other_threads_.emplace_back([this] { read(); });
  other_threads_.emplace_back([this] { commit(); });
}

void Workload::finish() {
  writers_end_ = true;
  for (client::Patience patience(kFinishMs, 20); writing_ > 0 && patience.pause();) {
  }
  stop_ = true;
  for (std::thread& t : writer_threads_) t.join();
  writer_threads_.clear();
  for (std::thread& t : other_threads_) t.join();
  other_threads_.clear();
}

void Workload::problem(const std::string& who, const Error& error) {
  if (stop_) return;  // the thread was told to stop
  std::lock_guard lock(mutex_);
  const bool whole = error.form == Error::Form::reason;
  problems_.push_back(fmt::format("{}: {}", who, whole ? error.detail : error.message()));
}

void Workload::write(PartitionId partition) {
  client::Client client(client_options(target_, stop_));
  client::Producer producer(client, {.delivery_timeout_ms = kDeliveryTimeoutMs});
  std::vector<client::OutRecord> batch(kBatchRecords);
  int64_t next = 0;
  while (!writers_end_) {
    const auto due = std::chrono::steady_clock::now() + kBatchEvery;
    const int64_t sent_ms = watch_.ms();
    for (client::OutRecord& record : batch) {
      record.timestamp = wall_clock_ms();
      record.key = target_.run;
      record.value = text_of({partition, next++, record.timestamp}, target_.run);
    }
    auto sent = producer.send({target_.topic, partition}, batch);
    if (!sent) return problem(fmt::format("the writer of partition {}", partition), sent.error());
    acks_.add(partition, {.sent_ms = sent_ms, .acknowledged_ms = watch_.ms()});
    std::this_thread::sleep_until(due);
  }
}

void Workload::read() {
  client::Client client(client_options(target_, stop_));
  client::Consumer consumer(client, {.max_wait_ms = 100, .read_committed = false});
  for (PartitionId p = 0; p < target_.partitions; ++p)
    consumer.assign({target_.topic, p}, target_.start[static_cast<size_t>(p)]);
  std::vector<Read> got;
  while (!stop_) {
    got.clear();
    auto count = consumer.poll([&](const TopicPartition& tp, const wire::RecordView& record) {
      if (!record.key || as_string(*record.key) != target_.run) return true;
      auto parsed = record.value ? parse_record(as_string(*record.value), target_.run) : std::nullopt;
      const bool right = parsed && parsed->partition == tp.partition;
      got.push_back({tp.partition, record.offset, right ? std::optional(parsed->sequence) : std::nullopt});
      return true;
    });
    {
      std::lock_guard lock(mutex_);
      reads_.insert(reads_.end(), got.begin(), got.end());
      for (const auto& [tp, at] : consumer.positions()) read_up_to_[static_cast<size_t>(tp.partition)] = at.next;
    }
    if (!count && !error_is_retriable(count.code())) return problem("the reader", count.error());
  }
}

Status Workload::commit_once(client::Client& client, const std::string& group, const std::vector<Offset>& offsets) {
  wire::OffsetCommitRequest request;
  request.group_id = group;
  auto& topic = request.topics.emplace_back();
  topic.name = target_.topic;
  for (size_t p = 0; p < offsets.size(); ++p)
    topic.partitions.push_back({.partition_index = static_cast<PartitionId>(p), .committed_offset = offsets[p]});
  // Version 9 is the last one with topic names.
  TRY_ASSIGN(auto response,
             (client.call_coordinator<wire::OffsetCommitRequest, wire::OffsetCommitResponse>(group, request, 9)));
  if (response.topics.size() != 1 || response.topics[0].partitions.empty()) return ErrorCode::malformed;
  for (const auto& partition : response.topics[0].partitions) TRY(client::answered(partition.error_code, "a commit"));
  return {};
}

Result<Offset> Workload::committed(client::Client& client, const std::string& group) {
  wire::OffsetFetchRequest request;
  request.group_id = group;
  request.topics->push_back({target_.topic, {0}});
  // Version 7: one group, topics by name.
  TRY_ASSIGN(auto response,
             (client.call_coordinator<wire::OffsetFetchRequest, wire::OffsetFetchResponse>(group, request, 7)));
  TRY(client::answered(response.error_code, "committed offsets"));
  if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) return ErrorCode::malformed;
  TRY(client::answered(response.topics[0].partitions[0].error_code, "committed offsets"));
  return response.topics[0].partitions[0].committed_offset;
}

void Workload::commit() {
  client::ClientOptions options = client_options(target_, stop_);
  options.retry_ms = 2000;
  client::Client client(std::move(options));
  const std::string group = name_of_run(target_.run);
  std::optional<int64_t> first_attempt_ms;
  const auto end_wait = [&] {
    commit_acks_.add(0, {.sent_ms = *std::exchange(first_attempt_ms, {}), .acknowledged_ms = watch_.ms()});
  };
  while (!stop_) {
    if (!first_attempt_ms) first_attempt_ms = watch_.ms();
    // The group commits what the reader has read, so that it does not look like one that falls behind.
    std::unique_lock lock(mutex_);
    const std::vector<Offset> offsets = read_up_to_;
    lock.unlock();
    const Offset next = offsets[0];
    Status done = commit_once(client, group, offsets);
    if (done) {
      commits_.acknowledged(next);
      end_wait();
    } else {
      commits_.unanswered(next, watch_.ms());
    }
    auto seen = done ? committed(client, group) : Result<Offset>(done.error());
    if (seen)
      commits_.seen(*seen, watch_.ms());
    else
      client.forget_leaders();
    std::this_thread::sleep_for(kCommitEvery);
  }
  if (first_attempt_ms) end_wait();  // a commit that never succeeded has waited, too
}

std::vector<Offset> Workload::read_up_to() const {
  const std::lock_guard lock(mutex_);
  return read_up_to_;
}

std::vector<std::string> Workload::problems() const {
  std::lock_guard lock(mutex_);
  return problems_;
}

void Workload::account(Ledger& ledger) const {
  std::lock_guard lock(mutex_);
  const AckTimes times = acks_.times();
  for (size_t p = 0; p < times.size(); ++p)
    ledger.acknowledged(static_cast<PartitionId>(p), std::ssize(times[p]) * kBatchRecords);
  for (const Read& r : reads_) ledger.read(r.partition, r.offset, r.sequence);
}

void Workload::account(std::span<const Round> rounds, Overload& out) const {
  const auto during_faults = [&](const AckLog& log) {
    std::vector<int64_t> all;
    for (const Round& round : rounds)
      std::ranges::copy(log.took_ms(round.begin_ms, round.end_ms.value_or(INT64_MAX)), std::back_inserter(all));
    return all;
  };
  out.writes = waits_of(during_faults(acks_), kBatchEvery / 1ms);
  out.commits = waits_of(during_faults(commit_acks_), kCommitEvery / 1ms);
}

}  // namespace weir::drill
