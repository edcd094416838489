#include "processor/host/job_scan_server.h"

#include <algorithm>
#include <tuple>

#include "base/io/bulk_work.h"

namespace weir::processor::host {
namespace {

constexpr Duration kReadTimeout = std::chrono::seconds(1);
constexpr Duration kDecodeTimeout = std::chrono::seconds(3);  // less than the host waits for a response
constexpr Duration kKeepFor = std::chrono::seconds(30);
constexpr size_t kReadBytesMax = 8 << 20;   // of one partition at a time
constexpr size_t kPollBytesMax = 64 << 20;  // of all partitions of a request, but at least one batch of each
constexpr size_t kBulkBytes = 256 << 10;

}  // namespace

/// A job as this node knows it.
struct JobScanServer::Job {
  Rows decode(const std::vector<Part*>& parts);

  ScriptPtr script;
  int64_t attempt = 0;
  processor::JobThread* thread = nullptr;
  std::shared_ptr<service::Subject> subject;
  std::unique_ptr<io::WorkerPool> pool;
  MonoTime used;
  /// Work on it that has outlasted its request. Meanwhile the host is told that there are no records: it would read
  /// them itself after a refusal, and an endless loop would then cost two nodes.
  int overdue = 0;
  bool refused = false;  // it has failed or was too slow
  /// By input and partition. Created, used and destroyed on the thread.
  using Stages = std::map<std::pair<size_t, PartitionId>, std::unique_ptr<processor::ScanStage>>;
  std::shared_ptr<Stages> stages = std::make_shared<Stages>();
};

/// One partition of a request.
struct JobScanServer::Part {
  void refuse(ErrorCode code) { out.error_code = static_cast<int16_t>(code); }
  bool refused() const { return out.error_code != 0; }
  service::ReadTarget target() const {
    return service::ReadTarget::committed_only({asked.topic, asked.partition}, asked.topic_id);
  }

  wire::WeirScanRequest::Scan asked;
  JobPtr job;
  wire::WeirScanResponse::Scanned out;
  Subscription watch;
  bool has_records = false;
  processor::ScanStage::Records records;
};

struct JobScanServer::Poll {
  const void* connection = nullptr;
  std::vector<std::unique_ptr<Part>> parts;
  std::function<void(wire::WeirScanResponse)> reply;
  std::unique_ptr<io::Timer> timer;
  enum class State { waiting, reading, decoding } state = State::waiting;
  size_t reads = 0;          // that are under way
  std::vector<JobPtr> jobs;  // whose records are being decoded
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
  job.thread->runtime().post([stages = job.stages] { stages->clear(); });
  threads_.release(*job.thread);
}

void JobScanServer::clean_up() {
  std::erase_if(jobs_, [&](const auto& entry) {
    const Job& job = *entry.second;
    const std::optional<Script> script = find_(entry.first);
    const bool same = script && script->compiled == job.script && script->attempt == job.attempt;
    if (same && (job.overdue > 0 || node_.runtime.now() < job.used + kKeepFor)) return false;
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
    known->thread = &threads_.assign();
    known->subject = script->make_subject();
    if (known->thread->pool()) known->pool = known->subject->on(*known->thread->pool());
  }
  if (known->refused || known->script->fingerprint != fingerprint) return nullptr;
  known->used = node_.runtime.now();
  return known;
}

void JobScanServer::scan(const void* connection, wire::WeirScanRequest request, Reply reply) {
  if (request.scans.empty()) {
    const std::set<PollPtr> polls = polls_;
    for (const PollPtr& p : polls)
      if (p->connection == connection && p->state == Poll::State::waiting) finish(p);
    return reply({});
  }
  auto poll = std::make_shared<Poll>();
  poll->connection = connection;
  poll->reply = std::move(reply);
  std::set<std::tuple<std::string, int32_t, int32_t>> seen;  // a stage takes one piece of work at a time
  for (auto& asked : request.scans) {
    auto& part = poll->parts.emplace_back(std::make_unique<Part>());
    part->job = job(asked.job_id, static_cast<uint64_t>(asked.plan));
    const auto input = static_cast<size_t>(asked.input);
    const bool repeated = !seen.emplace(asked.job_id, asked.input, asked.partition).second;
    if (repeated || !part->job || asked.from < 0 || asked.max_bytes <= 0 || input >= part->job->script->scans.size() ||
        !part->job->script->scans[input] || part->job->script->job->inputs[input].table.topic != asked.topic)
      part->refuse(ErrorCode::invalid_request);
    part->asked = std::move(asked);
  }
  polls_.insert(poll);
  poll->timer = std::make_unique<io::Timer>([this, weak = std::weak_ptr<Poll>(poll)] {
    if (const PollPtr p = weak.lock(); p && polls_.contains(p)) on_timeout(p);
  });
  node_.runtime.arm_in(*poll->timer, std::chrono::milliseconds(std::clamp(request.max_wait_ms, 0, 1000)));
  look(poll);
}

void JobScanServer::on_timeout(const PollPtr& poll) {
  for (const JobPtr& job : poll->jobs) ++job->overdue;
  if (poll->state != Poll::State::reading) return finish(poll);
  for (auto& part : poll->parts)
    if (!part->refused() && part->has_records && part->records.batches.empty())
      part->refuse(ErrorCode::request_timed_out);
  decode(poll);
}

/// Reads as soon as there are records in any of the partitions.
void JobScanServer::look(const PollPtr& poll) {
  if (poll->state != Poll::State::waiting || !polls_.contains(poll)) return;
  bool ready = false;
  for (auto& part : poll->parts) {
    if (!part->refused()) {
      const Result<service::Bounds> led = partitions_.led(part->target());
      if (!led || part->asked.from < led->log_start_offset) {
        part->refuse(led ? ErrorCode::offset_out_of_range : led.code());
      } else {
        part->out.high_watermark = led->high_watermark;
        part->out.log_start_offset = led->log_start_offset;
        part->has_records = part->asked.from < led->high_watermark && part->job->overdue == 0;
      }
    }
    ready = ready || part->refused() || part->has_records;
    if (ready || part->watch) continue;
    part->watch = partitions_.watch(part->target().tp, [this, weak = std::weak_ptr(poll)] {
      if (const PollPtr waiting = weak.lock()) look(waiting);
    });
  }
  if (ready) read(poll);
}

void JobScanServer::read(const PollPtr& poll) {
  poll->state = Poll::State::reading;
  poll->reads = 1;
  node_.runtime.arm_in(*poll->timer, kReadTimeout);
  auto done = [this, alive = lifetime_.watch(), poll] {
    if (--poll->reads == 0 && alive && poll->state == Poll::State::reading) decode(poll);
  };
  const auto ready = std::count_if(poll->parts.begin(), poll->parts.end(),
                                   [](const auto& part) { return !part->refused() && part->has_records; });
  const size_t bytes_max = std::min(kReadBytesMax, kPollBytesMax / std::max<size_t>(static_cast<size_t>(ready), 1));
  for (auto& owned : poll->parts) {
    Part* part = owned.get();
    part->watch.reset();
    if (part->refused() || !part->has_records) continue;
    ++poll->reads;
    part->records.partition = part->asked.partition;
    part->records.from = part->asked.from;
    part->records.end = part->asked.end_offset;
    partitions_.read(part->target(), part->asked.from, std::min(static_cast<size_t>(part->asked.max_bytes), bytes_max),
                     [poll, part, done](Result<service::ReadBatches> read) {
                       if (poll->state == Poll::State::reading) {
                         if (read) {
                           part->records.batches = std::move(read->buffers);
                           part->records.shared = std::move(read->shared);
                           part->out.high_watermark = read->high_watermark;
                           part->out.log_start_offset = read->log_start_offset;
                         } else {
                           part->refuse(read.code());
                         }
                       }
                       done();
                     });
  }
  done();
}

/// Called on the job's thread.
JobScanServer::Rows JobScanServer::Job::decode(const std::vector<Part*>& parts) {
  size_t bytes = 0;
  std::vector<processor::ScanStage*> used_stages;
  for (const Part* part : parts) {
    const auto input = static_cast<size_t>(part->asked.input);
    auto& stage = (*stages)[{input, part->asked.partition}];
    if (!stage) stage = std::make_unique<processor::ScanStage>(script->job, input, *script->scans[input]);
    used_stages.push_back(stage.get());
    bytes += chain_size(part->records.batches);
  }
  std::optional<io::BulkWork> bulk;
  if (bytes >= kBulkBytes) bulk.emplace();
  Rows rows(parts.size());
  auto one = [&](size_t i) { rows[i] = used_stages[i]->scan(parts[i]->records); };
  if (pool && parts.size() > 1 && bytes >= kBulkBytes)
    pool->run(parts.size(), one);
  else
    for (size_t i = 0; i < parts.size(); ++i) one(i);
  return rows;
}

/// Has each job's thread decode its records.
void JobScanServer::decode(const PollPtr& poll) {
  poll->state = Poll::State::decoding;
  node_.runtime.arm_in(*poll->timer, kDecodeTimeout);
  std::map<std::string, std::vector<Part*>> by_job;
  for (auto& part : poll->parts)
    if (!part->refused() && part->has_records) by_job[part->asked.job_id].push_back(part.get());
  if (by_job.empty()) return finish(poll);
  for (auto& [id, parts] : by_job) {
    const JobPtr job = poll->jobs.emplace_back(parts[0]->job);
    job->thread->runtime().post(
        [this, alive = lifetime_.watch(), poll, job, parts = std::move(parts), shard = &node_.runtime] {
          Rows rows;
          job->subject->run([&] { rows = job->decode(parts); });
          shard->post([this, alive, poll, job, parts, rows = std::move(rows)]() mutable {
            if (alive) on_decoded(poll, *job, parts, std::move(rows));
          });
        });
  }
}

/// There are no rows if the job has failed.
void JobScanServer::on_decoded(const PollPtr& poll, Job& job, const std::vector<Part*>& parts, Rows rows) {
  const bool late = !polls_.contains(poll);
  job.refused |= late || rows.empty();
  if (late) return void(--job.overdue);
  for (size_t i = 0; i < parts.size(); ++i) {
    if (i < rows.size() && rows[i])
      parts[i]->out.rows = BufferChain{std::move(*rows[i])};
    else
      parts[i]->refuse(ErrorCode::invalid_record);
  }
  std::erase_if(poll->jobs, [&](const JobPtr& open) { return open.get() == &job; });
  if (poll->jobs.empty()) finish(poll);
}

void JobScanServer::finish(const PollPtr& poll) {
  polls_.erase(poll);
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
