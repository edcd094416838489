#include "processor/host/link/job_scan_server.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/cluster/own_topics.h"
#include "base/io/bulk_work.h"
#include "base/util/long_step.h"

namespace weir::processor::host {
namespace {

constexpr Duration kReadTimeout = std::chrono::seconds(1);  // since the last read that has ended
constexpr Duration kKeepFor = std::chrono::seconds(30);
constexpr size_t kReadBytesMax = 8 << 20;   // of one partition at a time
constexpr size_t kPollBytesMax = 64 << 20;  // of all partitions of a request, but at least one batch of each
constexpr size_t kOrderBytes = 1 << 20;     // what one batch may take
constexpr size_t kBulkBytes = 256 << 10;

service::ReadPartition scan_target(const wire::WeirScanRequest::Scan& asked) {
  return {{asked.topic, asked.partition}, asked.topic_id};
}

}  // namespace

/// Records of one partition, from their read until a request collects their rows. Until it is done, the host is told
/// that there are no records: it would read them itself after a refusal, and an endless loop would then cost two nodes.
struct JobScanServer::Order {
  wire::WeirScanRequest::Scan asked;
  std::optional<processor::ScanStage::Records> records{};
  wire::WeirScanResponse::Scanned out{.error_code = static_cast<int16_t>(ErrorCode::request_timed_out)};
  std::optional<MonoTime> done{};
};

/// A job as this node knows it.
struct JobScanServer::Job {
  using Key = std::pair<int32_t, PartitionId>;  // input and partition
  Rows decode(const Orders& read);
  size_t bytes_max() const { return subject->memory()->read_ahead_bytes(); }

  ScriptPtr script;
  Registries registries;
  std::shared_ptr<const CompiledJob> plan;  // connected to them; made on the thread
  int64_t attempt = 0;
  processor::JobThread* thread = nullptr;
  std::shared_ptr<service::FaultScope> subject;
  std::unique_ptr<io::WorkerPool> pool;
  MonoTime used;
  bool failed = false;
  std::map<Key, std::shared_ptr<Order>> orders;
  /// Created, used and destroyed on the thread.
  using Stages = std::map<Key, std::unique_ptr<processor::ScanStage>>;
  std::shared_ptr<Stages> stages = std::make_shared<Stages>();
};

/// Orders of a job that will be decoded together.
struct JobScanServer::Reading {
  JobPtr job;  // null once they have gone to its thread
  Orders orders;
  size_t reads = 0;  // that are under way
  std::optional<io::Timer> timer;
};

/// One partition of a request.
struct JobScanServer::Part {
  void refuse(ErrorCode code) { out.error_code = static_cast<int16_t>(code); }
  bool answered() const { return out.error_code != 0 || out.rows; }
  Job::Key key() const { return {asked.input, asked.partition}; }

  wire::WeirScanRequest::Scan asked;
  JobPtr job;
  wire::WeirScanResponse::Scanned out;
  Subscription watch;
};

struct JobScanServer::Poll {
  const void* connection = nullptr;
  size_t bytes_max = 0;
  std::vector<std::unique_ptr<Part>> parts;
  std::function<void(wire::WeirScanResponse)> reply;  // null once it is finished
  std::unique_ptr<io::Timer> timer;
};

JobScanServer::JobScanServer(service::Node& node, service::Partitions& partitions, processor::JobThreads& threads,
                             FindScript find)
    : node_(node), partitions_(partitions), threads_(threads), find_(std::move(find)) {
  node_.serve_scans(this);
}

JobScanServer::~JobScanServer() { close(); }

void JobScanServer::close() {
  if (std::exchange(closed_, true)) return;
  lifetime_.end();
  node_.serve_scans(nullptr);
  for (const PollPtr& poll : std::exchange(polls_, {})) {
    for (auto& part : poll->parts) part->refuse(ErrorCode::broker_not_available);
    finish(poll);
  }
  for (const auto& [id, job] : std::exchange(jobs_, {})) forget(*job);
}

void JobScanServer::forget(const Job& job) {
  job.subject->cancel();
  auto release = lifetime_.guard([this, thread = job.thread] { threads_.release(*thread); });
  job.thread->runtime().post([stages = job.stages, &loop = node_.runtime, release] {
    stages->clear();
    loop.post(release);
  });
}

void JobScanServer::clean_up() {
  std::erase_if(jobs_, [&](const auto& entry) {
    Job& job = *entry.second;
    std::erase_if(job.orders, [&](const auto& order) {
      return order.second->done && *order.second->done + kKeepFor < node_.runtime.now();
    });
    const std::optional<Script> script = find_(entry.first);
    const bool same = script && script->compiled == job.script && script->attempt == job.attempt;
    if (same && (!job.orders.empty() || node_.runtime.now() < job.used + kKeepFor)) return false;
    forget(job);
    return true;
  });
}

/// The job with this id; null unless the host has the same plan.
JobScanServer::JobPtr JobScanServer::job(const std::string& id, uint64_t fingerprint) {
  JobPtr& known = jobs_[id];
  if (!known) {
    const std::optional<Script> script = find_(id);
    if (!script) return jobs_.erase(id), nullptr;  // its definition may be on its way
    known = std::make_shared<Job>();
    known->script = script->compiled;
    known->attempt = script->attempt;
    known->registries = script->registries;
    known->thread = &threads_.assign();
    known->subject = script->make_subject();
    known->subject->draw_on(node_.memory, service::MemoryUser::scan);
    if (known->thread->pool()) known->pool = known->subject->on(*known->thread->pool());
  }
  if (known->failed || known->script->fingerprint != fingerprint) return nullptr;
  known->used = node_.runtime.now();
  return known;
}

void JobScanServer::scan(const void* connection, wire::WeirScanRequest request, Reply reply) {
  if (request.scans.empty()) {
    for (const PollPtr& p : std::vector(polls_))
      if (p->connection == connection) finish(p);
    return reply({});
  }
  auto poll = std::make_shared<Poll>();
  poll->connection = connection;
  poll->bytes_max = std::min(kPollBytesMax, static_cast<size_t>(std::max(request.max_bytes, 1)));
  poll->reply = std::move(reply);
  std::set<std::tuple<std::string, int32_t, int32_t>> seen;  // a stage takes one piece of work at a time
  for (auto& asked : request.scans) {
    auto& part = poll->parts.emplace_back(std::make_unique<Part>());
    part->job = job(asked.job_id, static_cast<uint64_t>(asked.plan));
    const auto input = static_cast<size_t>(asked.input);
    const bool repeated = !seen.emplace(asked.job_id, asked.input, asked.partition).second;
    if (repeated || !part->job || asked.from < 0 || asked.max_bytes <= 0 || input >= part->job->script->scans.size() ||
        !part->job->script->scans[input] || part->job->script->job->inputs[input].table.topic != asked.topic ||
        is_secret_topic(asked.topic))
      part->refuse(ErrorCode::invalid_request);
    part->asked = std::move(asked);
  }
  polls_.push_back(poll);
  poll->timer = std::make_unique<io::Timer>([this, weak = std::weak_ptr<Poll>(poll)] {
    if (const PollPtr p = weak.lock()) finish(p);
  });
  node_.runtime.arm_in(*poll->timer, std::chrono::milliseconds(std::clamp(request.max_wait_ms, 0, 1000)));
  look(poll);
}

/// Orders the records that are there, and responds if any partition has its answer.
void JobScanServer::look(const PollPtr& poll) {
  if (!poll->reply) return;
  std::map<std::string, std::pair<JobPtr, Orders>> by_job;
  size_t with_records = 0;
  for (auto& part : poll->parts) {
    if (!part->answered()) look(poll, *part);
    if (part->answered() || part->asked.from >= part->out.high_watermark) continue;
    const size_t orders_max = std::max<size_t>(part->job->bytes_max() / kOrderBytes, 1);
    if (!part->job->orders.contains(part->key()) && part->job->orders.size() >= orders_max) {
      part->refuse(ErrorCode::throttling_quota_exceeded);
      continue;
    }
    ++with_records;
    auto& order = part->job->orders[part->key()];
    if (order) continue;
    auto& [job, orders] = by_job[part->asked.job_id];
    job = part->job;
    orders.push_back(order = std::make_shared<Order>(Order{part->asked}));
  }
  for (auto& [id, work] : by_job) {
    const size_t bytes = std::min(poll->bytes_max / with_records, work.first->bytes_max() / work.second.size());
    read(work.first, std::move(work.second), std::clamp<size_t>(bytes, 1, kReadBytesMax));
  }
  if (std::ranges::any_of(poll->parts, &Part::answered)) finish(poll);
}

void JobScanServer::look(const PollPtr& poll, Part& part) {
  const service::ReadPartition target = scan_target(part.asked);
  const Result<service::Bounds> led = partitions_.led(target);
  if (!led || part.asked.from < led->log_start_offset)
    return part.refuse(led ? ErrorCode::offset_out_of_range : led.code());
  part.out.high_watermark = led->high_watermark;
  part.out.log_start_offset = led->log_start_offset;
  if (const auto order = part.job->orders.find(part.key()); order != part.job->orders.end() && order->second->done) {
    if (order->second->asked == part.asked) part.out = std::move(order->second->out);
    part.job->orders.erase(order);
  }
  if (part.asked.from < led->high_watermark) return part.watch.reset();
  if (part.watch) return;
  part.watch = partitions_.watch(target.tp, [this, weak = std::weak_ptr(poll)] {
    if (const PollPtr waiting = weak.lock()) look(waiting);
  });
}

void JobScanServer::read(const JobPtr& job, Orders orders, size_t bytes_max) {
  const auto reading = std::make_shared<Reading>();
  reading->job = job;
  reading->orders = std::move(orders);
  reading->reads = reading->orders.size();
  reading->timer.emplace(lifetime_.guard([this, &late = *reading] { decode(late); }));
  node_.runtime.arm_in(*reading->timer, kReadTimeout);
  for (const auto& order : Orders(reading->orders)) {
    auto done = [this, reading, order](Result<service::ReadBatches> read) {
      if (!reading->job) return;
      if (read) {
        order->records = {order->asked.partition, order->asked.from, order->asked.end_offset, std::move(read->buffers),
                          std::move(read->shared)};
        order->out = {0, read->high_watermark, read->log_start_offset};
      } else {
        order->out.error_code = static_cast<int16_t>(read.code());
      }
      if (--reading->reads == 0) return decode(*reading);
      node_.runtime.arm_in(*reading->timer, kReadTimeout);
    };
    partitions_.read(scan_target(order->asked), order->asked.from,
                     std::min(static_cast<size_t>(order->asked.max_bytes), bytes_max), lifetime_.guard(done));
  }
}

/// Called on the job's thread.
JobScanServer::Rows JobScanServer::Job::decode(const Orders& read) {
  if (!plan) plan = registries.connected(*script->job);
  size_t bytes = 0;
  std::vector<processor::ScanStage*> used_stages;
  for (const auto& order : read) {
    const auto input = static_cast<size_t>(order->asked.input);
    auto& stage = (*stages)[{order->asked.input, order->asked.partition}];
    if (!stage) stage = std::make_unique<processor::ScanStage>(plan, input, *script->scans[input]);
    used_stages.push_back(stage.get());
    if (order->records) bytes += chain_size(order->records->batches);
  }
  std::optional<io::BulkWork> bulk;
  if (bytes >= kBulkBytes) bulk.emplace();
  Rows rows(read.size());
  auto one = [&](size_t i) {
    if (read[i]->records) rows[i] = used_stages[i]->scan(*read[i]->records);
  };
  if (pool && read.size() > 1 && bytes >= kBulkBytes)
    pool->run(read.size(), one);
  else
    for (size_t i = 0; i < read.size(); ++i) one(i);
  stop_if_overdue();  // see OutputWriter::emit()
  // Stages only keep their buffers for the next records.
  if (std::cmp_greater(subject->memory()->bytes(), bytes_max())) {
    stages->clear();
    report_memory(0);
  }
  return rows;
}

/// Has the job's thread decode what has been read.
void JobScanServer::decode(Reading& reading) {
  const JobPtr job = std::exchange(reading.job, nullptr);
  if (!job) return;
  job->thread->runtime().post(
      [this, alive = lifetime_.watch(), job, orders = std::move(reading.orders), shard = &node_.runtime] {
        Rows rows;
        job->subject->run([&] { rows = job->decode(orders); });
        shard->post([this, alive, job, orders, rows = std::move(rows)]() mutable {
          if (alive) on_decoded(*job, orders, std::move(rows));
        });
      });
}

/// There are no rows if the job has failed.
void JobScanServer::on_decoded(Job& job, const Orders& orders, Rows rows) {
  job.failed |= rows.empty();
  for (size_t i = 0; i < orders.size(); ++i) {
    Order& order = *orders[i];
    if (i < rows.size() && rows[i])
      order.out.rows = BufferChain{std::move(*rows[i])};
    else if (order.records)
      order.out.error_code = static_cast<int16_t>(ErrorCode::invalid_record);
    order.records.reset();
    order.done = node_.runtime.now();
  }
  for (const PollPtr& poll : std::vector(polls_)) look(poll);
}

void JobScanServer::finish(const PollPtr& poll) {
  std::erase(polls_, poll);
  if (!poll->reply) return;
  wire::WeirScanResponse response;
  for (auto& part : poll->parts) {
    part->watch.reset();
    response.scans.push_back(std::move(part->out));
  }
  if (poll->timer->armed()) node_.runtime.disarm(*poll->timer);
  std::exchange(poll->reply, nullptr)(std::move(response));
}

}  // namespace weir::processor::host
