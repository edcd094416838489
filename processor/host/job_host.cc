#include "processor/host/job_host.h"

#include "base/io/child_process.h"
#include "base/util/diag.h"
#include "base/views/sight.h"

namespace weir::processor::host {
namespace {

constexpr Duration kTick = std::chrono::seconds(1);
constexpr Duration kStopTimeout = std::chrono::milliseconds(500);
constexpr Duration kReplayTakes = std::chrono::seconds(3);

}  // namespace

JobHost::JobHost(service::Node& node, const processor::JobThreads::Make& make_thread, std::string state_dir,
                 size_t scan_bytes_min)
    : node_(node),
      partitions_(node.partitions()),
      log_(node.state_log(kJobsTopic, *this, kShrinkBytes)),
      threads_(std::make_shared<processor::JobThreads>(make_thread)),
      store_(node, *log_, table_),
      scripts_(node.runtime, make_thread, [this] { scheduler_.reconcile(); }),
      scheduler_({node, *partitions_, *log_, table_, store_, scripts_, threads_}, std::move(state_dir), scan_bytes_min),
      scans_(node, *partitions_, *threads_, [this](const std::string& id) { return script_to_scan(id); }),
      api_(node, *partitions_, *log_, table_, scripts_) {}

JobHost::~JobHost() {
  stopped_ = nullptr;
  close();
  threads_->settle();  // jobs that ended earlier may still be on them
}

void JobHost::set_file_access(processor::FileAccess access) {
  scheduler_.file_access = std::move(access);
  store_.list_exempt_jobs();
}

void JobHost::start() {
  log_->start();
  api_.start();
  if (node_.authority.enforces()) rights_changed_ = node_.on_metadata([this] { scheduler_.reconcile(); });
  node_.runtime.arm_in(tick_timer_, kTick);
}

void JobHost::stop(std::function<void()> done) {
  node_.runtime.disarm(tick_timer_);
  stopped_ = std::move(done);
  // With a checkpoint the next host need not read records again. It is not essential, so this does not wait for long.
  node_.runtime.arm_in(stop_timer_, kStopTimeout);
  scheduler_.drain([this] { node_.runtime.arm_in(stop_timer_, {}); });
}

void JobHost::close() {
  rights_changed_.reset();
  scripts_.close();
  interrupt_child_processes();
  api_.stop();
  scheduler_.end_all(true);
  log_->stop();
  store_.clear();
  scans_.close();
  partitions_->close();
  if (stopped_) std::exchange(stopped_, nullptr)();
}

void JobHost::on_reset() {
  scheduler_.end_all(false);
  table_.clear();
  scripts_.follow(table_);
}

Status JobHost::replay(const wire::RecordView& record, bool again) {
  const std::string_view key = as_string(*record.key);
  const size_t slash = key.find('/');
  if (slash == std::string_view::npos) return {};
  const std::string_view kind = key.substr(0, slash);
  const std::string name(key.substr(slash + 1));
  to_answer_ |= kind == "job" || kind == "savepoint";
  if (elected_) TRY(store_.replay(kind, name, record));
  if (again) return {};
  if (kind == "job") return table_.apply_definition(name, record);
  if (kind == "status") return table_.apply_status(name, record.value, log_->leads());
  return kind == "savepoint" ? table_.apply_savepoint(name, record.value) : Status();
}

void JobHost::on_replayed() {
  if (!node_.safe_mode) scripts_.follow(table_);
  scheduler_.reconcile();
  for (const JobDefinition& job : table_.take_ended()) {
    rates_.erase(job.name);
    if (!log_->leads()) continue;  // the leader of that time has deleted its records
    store_.forget(job.id);
    if (!table_.find(job.name)) log_->write({{"status/" + job.name, std::nullopt}}, [](const Status&) {});
  }
  if (std::exchange(to_answer_, false)) answer_records();
  api_.look();
}

/// Corrects what came too late, and takes the savepoints that were requested.
void JobHost::answer_records() {
  if (!log_->leads()) return;
  for (const service::StateRecord& record : table_.corrections(node_.weir_version()))
    log_->write({record}, [](const Status&) {});
  store_.take_savepoints([this](const std::string& job) { return scheduler_.checkpoint(job); });
}

void JobHost::on_lead() {
  WEIR_INFO("jobs: {} to run here", table_.jobs().size());
  store_.take_over();
  scripts_.forget_errors();
  to_answer_ = true;
  on_replayed();
}

void JobHost::on_resigned() {
  elected_ = false;
  scheduler_.end_all(false);
  store_.clear();
}

void JobHost::write_state(std::function<void(Status)> done) {
  std::vector<service::StateRecord> records;
  for (const auto& [name, job] : table_.jobs()) {
    records.push_back(record_of(job.definition, node_.weir_version()));
    if (table_.status(name).id == job.definition.id) records.push_back(record_of(table_.status(name)));
  }
  store_.write_state(std::move(records), done);
}

void JobHost::tick() {
  node_.runtime.arm_in(tick_timer_, kTick);
  scans_.clean_up();
  api_.look();
  if (!log_->leads()) return;
  answer_records();
  scheduler_.tick();
  store_.tick();
}

std::optional<JobScanServer::Script> JobHost::script_to_scan(const std::string& job_id) {
  for (const auto& [name, job] : table_.jobs()) {
    const JobDefinition& d = job.definition;
    if (d.id != job_id) continue;
    const Result<ScriptPtr>* script = scripts_.find(name);
    if (!script || !*script || (**script)->calls_functions || d.has_ended(table_.status(name))) break;
    const auto make_subject = [this, &d] {
      auto subject = scheduler_.subject(d, " (scan)");
      subject->on_several_nodes = true;  // that leads one of its inputs
      return subject;
    };
    return JobScanServer::Script{**script, d.attempt, make_subject};
  }
  return std::nullopt;
}

/// Running jobs write all the time, so this node only has to have reached an end that it was told of a moment ago.
bool JobHost::is_current() {
  const auto end = node_.ends ? node_.ends->end_of({kJobsTopic, 0}) : std::nullopt;
  if (!end || log_->leads()) return true;  // a partition without a leader is a problem of its own
  const MonoTime now = node_.runtime.now();
  if (log_->replayed_offset() >= std::min(end->high_watermark, end_to_reach_)) {
    end_to_reach_ = end->high_watermark;
    current_until_ = now + kReplayTakes;
  }
  return now < current_until_;
}

service::JobsView JobHost::view() {
  service::JobsView out{.time_ms = node_.runtime.wall_now(), .current = is_current()};
  const BrokerId leader = node_.leader({kJobsTopic, 0});
  const bool none_runs = node_.safe_mode && (leader == kNoBroker || leader == node_.node_id());
  for (const auto& [name, job] : table_.jobs()) {
    const JobDefinition& d = job.definition;
    const JobStatus& status = table_.status(name);
    JobStatus shown = none_runs && !d.has_ended(status) ? scheduler_.stopped_status(d) : status;
    if (node_.ends) shown.count_waiting(*node_.ends);
    service::JobView& v = out.jobs.emplace_back(job_view(d, shown, out.time_ms));
    rates_[name].look(v, out.time_ms);
    v.sql = job.shown_sql;
    service::JobScope scope = scripts_.scope(d);
    v.owner = std::move(scope.owner);
    v.input_topics = std::move(scope.input_topics), v.output_topics = std::move(scope.output_topics);
    if (const auto* script = scripts_.find(name); script && *script) v.plan = (**script)->steps;
  }
  return out;
}

JobHost::Scripts JobHost::scripts(const auth::Rights& rights) const {
  service::Sight sight(rights);
  Scripts out;
  ptrdiff_t own = 0;
  for (const auto& [name, job] : table_.jobs()) {
    service::JobScope scope = scripts_.scope(job.definition);
    if (const auto* script = scripts_.find(name); !script || !*script || !sight.sees(scope)) continue;
    const auth::Rights owner = service::rights_of(node_, job.definition.owner);
    if (node_.authority.enforces() && !rights.of_node() && scope.owner == rights.who().principal) {
      out.trusted.insert(out.trusted.begin() + own++, job.shown_sql);
    } else if (owner.unlimited()) {
      out.trusted.push_back(job.shown_sql);
    } else {
      scope.input_topics.insert(scope.input_topics.end(), scope.output_topics.begin(), scope.output_topics.end());
      out.others.push_back({owner.who().principal, job.shown_sql, std::move(scope.input_topics)});
    }
  }
  return out;
}

const Result<ScriptPtr>* JobHost::script_of(const std::string& job, const auth::Rights& rights) const {
  const JobTable::Job* found = table_.find(job);
  return found && service::Sight(rights).sees(scripts_.scope(found->definition)) ? scripts_.find(job) : nullptr;
}

}  // namespace weir::processor::host
