#include "processor/host/job_scan_server.h"

#include <algorithm>
#include <tuple>

#include "base/io/bulk_work.h"
#include "processor/sql/parser.h"
#include "processor/sql/stored_script.h"

namespace weir::processor::host {
namespace {

constexpr Duration kReadTimeout = std::chrono::seconds(1);
constexpr Duration kKeepFor = std::chrono::seconds(30);
constexpr size_t kReadBytesMax = 8 << 20;   // of one partition at a time
constexpr size_t kPollBytesMax = 64 << 20;  // of all partitions of a request, but at least one batch of each
constexpr size_t kBulkBytes = 256 << 10;

using Scan = wire::WeirScanRequest::Scan;
using Scanned = wire::WeirScanResponse::Scanned;

}  // namespace

/// A job as this node knows it.
struct JobScanServer::Job {
  std::shared_ptr<const processor::CompiledJob> compiled;  // null: it cannot be scanned here
  std::vector<std::optional<processor::ScanPlan>> plans;   // by input
  std::string script;
  uint64_t fingerprint = 0;
  processor::JobThread* thread = nullptr;
  MonoTime used;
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

  Scan asked;
  JobPtr job;
  Scanned out;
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
  size_t reads = 0, jobs = 0;  // that are under way
};

JobScanServer::JobScanServer(service::Node& node, service::Partitions& partitions, processor::JobThreads& threads,
                             FindScript find)
    : node_(node), partitions_(partitions), threads_(threads), find_(std::move(find)) {
  node_.serve_scans(this);
}

JobScanServer::~JobScanServer() { close(); }

void JobScanServer::close() {
  if (std::exchange(closed_, true)) return;
  *alive_ = false;
  node_.serve_scans(nullptr);
  for (const PollPtr& poll : std::exchange(polls_, {})) {
    for (auto& part : poll->parts) part->refuse(ErrorCode::broker_not_available);
    finish(poll);
  }
  for (const auto& [id, job] : std::exchange(jobs_, {})) forget(*job);
}

void JobScanServer::forget(const Job& job) {
  if (!job.thread) return;
  job.thread->runtime().post([stages = job.stages] { stages->clear(); });
  threads_.release(*job.thread);
}

void JobScanServer::clean_up() {
  std::erase_if(jobs_, [&](const auto& entry) {
    const Job& job = *entry.second;
    const std::string* script = find_(entry.first);
    if (script && *script == job.script && node_.runtime.now() < job.used + kKeepFor) return false;
    forget(job);
    return true;
  });
}

/// The job with this id; null unless the host has the same plan.
JobScanServer::JobPtr JobScanServer::job(const std::string& id, uint64_t fingerprint) {
  JobPtr& known = jobs_[id];
  const std::string* script = known ? &known->script : find_(id);
  if (!script) return jobs_.erase(id), nullptr;  // its definition may be on its way
  if (!known) {
    known = std::make_shared<Job>();
    known->script = *script;
    auto compiled = processor::compile_stored(*script);
    if (compiled && !processor::declares_functions(*script)) {
      known->fingerprint = processor::scan_fingerprint(*compiled);
      for (size_t i = 0; i < compiled->inputs.size(); ++i) known->plans.push_back(processor::scan_plan(*compiled, i));
      known->compiled = std::make_shared<const processor::CompiledJob>(std::move(*compiled));
      known->thread = &threads_.assign();
    }
  }
  known->used = node_.runtime.now();
  return known->compiled && known->fingerprint == fingerprint ? known : nullptr;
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
  for (Scan& asked : request.scans) {
    auto& part = poll->parts.emplace_back(std::make_unique<Part>());
    part->job = job(asked.job_id, static_cast<uint64_t>(asked.plan));
    const auto input = static_cast<size_t>(asked.input);
    const bool repeated = !seen.emplace(asked.job_id, asked.input, asked.partition).second;
    if (repeated || !part->job || asked.from < 0 || asked.max_bytes <= 0 || input >= part->job->plans.size() ||
        !part->job->plans[input] || part->job->compiled->inputs[input].table.topic != asked.topic)
      part->refuse(ErrorCode::invalid_request);
    part->asked = std::move(asked);
  }
  polls_.insert(poll);
  poll->timer = std::make_unique<io::Timer>([this, weak = std::weak_ptr<Poll>(poll)] {
    const PollPtr p = weak.lock();
    if (!p || !polls_.contains(p)) return;
    if (p->state == Poll::State::waiting) return finish(p);
    for (auto& part : p->parts)
      if (!part->refused() && part->has_records && part->records.batches.empty())
        part->refuse(ErrorCode::request_timed_out);
    decode(p);
  });
  node_.runtime.arm_in(*poll->timer, std::chrono::milliseconds(std::clamp(request.max_wait_ms, 0, 1000)));
  look(poll);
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
        part->has_records = part->asked.from < led->high_watermark;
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
  auto done = [this, alive = alive_, poll] {
    if (--poll->reads == 0 && *alive && poll->state == Poll::State::reading) decode(poll);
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

/// Has each job's thread decode its records.
void JobScanServer::decode(const PollPtr& poll) {
  poll->state = Poll::State::decoding;
  node_.runtime.disarm(*poll->timer);
  std::map<JobPtr, std::vector<Part*>> by_job;
  for (auto& part : poll->parts)
    if (!part->refused() && part->has_records) by_job[part->job].push_back(part.get());
  poll->jobs = by_job.size();
  if (by_job.empty()) return finish(poll);
  for (auto& [job, parts] : by_job) {
    job->thread->runtime().post(
        [this, alive = alive_, poll, job = job, parts = std::move(parts), shard = &node_.runtime] {
          size_t bytes = 0;
          std::vector<processor::ScanStage*> stages;
          for (const Part* part : parts) {
            const auto input = static_cast<size_t>(part->asked.input);
            auto& stage = (*job->stages)[{input, part->asked.partition}];
            if (!stage) stage = std::make_unique<processor::ScanStage>(job->compiled, input, *job->plans[input]);
            stages.push_back(stage.get());
            bytes += chain_size(part->records.batches);
          }
          std::optional<io::BulkWork> bulk;
          if (bytes >= kBulkBytes) bulk.emplace();
          auto rows = std::make_shared<std::vector<std::optional<Buffer>>>(parts.size());
          auto one = [&](size_t i) { (*rows)[i] = stages[i]->scan(parts[i]->records); };
          if (job->thread->pool() && parts.size() > 1 && bytes >= kBulkBytes)
            job->thread->pool()->run(parts.size(), one);
          else
            for (size_t i = 0; i < parts.size(); ++i) one(i);
          shard->post([this, alive, poll, parts, rows] {
            for (size_t i = 0; i < parts.size(); ++i) {
              if ((*rows)[i])
                parts[i]->out.rows = BufferChain{std::move(*(*rows)[i])};
              else
                parts[i]->refuse(ErrorCode::invalid_record);
            }
            if (--poll->jobs == 0 && *alive) finish(poll);
          });
        });
  }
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
