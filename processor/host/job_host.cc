#include "processor/host/job_host.h"

#include "base/io/child_process.h"
#include "base/text/diag.h"
#include "base/views/sight.h"

namespace weir::processor::host {
namespace {

constexpr Duration kTick = std::chrono::seconds(1);
constexpr Duration kActDelay = std::chrono::milliseconds(5);  // many events share one pass over the jobs
constexpr Duration kStopTimeout = std::chrono::milliseconds(500);
constexpr Duration kReplayTakes = std::chrono::seconds(3);

}  // namespace

JobHost::JobHost(service::Node& node, const processor::JobThreads::Make& make_thread, std::string state_dir,
                 size_t scan_bytes_min)
    : node_(node),
      partitions_(node.partitions()),
      log_(node.state_log(kJobsTopic, *this, kShrinkBytes)),
      threads_(std::make_shared<processor::JobThreads>(make_thread)),
      homes_(shared_, *partitions_,
             {[this](HomeId home) { on_home_served(home); }, [this] { act_soon(); },
              [this](HomeId home) { on_home_lost(home); }}),
      scripts_(node.runtime, make_thread, [this] { act_soon(); }),
      scheduler_({node, *partitions_, *log_, table_, homes_, scripts_, threads_, [this] { act_soon(); }},
                 std::move(state_dir), scan_bytes_min),
      scans_(node, *partitions_, *threads_, [this](const std::string& id) { return script_to_scan(id); }),
      api_(node, *log_, table_, scripts_, placer_) {}

JobHost::~JobHost() {
  stopped_ = nullptr;
  close();
  threads_->settle();  // jobs that ended earlier may still be on them
}

void JobHost::set_watcher(JobWatcher& watcher) {
  scripts_.watcher = &watcher;
  watcher.file_access = file_access();
}

void JobHost::set_file_access(processor::FileAccess access) {
  if (scripts_.watcher != nullptr) scripts_.watcher->file_access = access;
  scheduler_.file_access = std::move(access);
  store_.list_exempt_jobs();
}

void JobHost::start() {
  log_->start();
  api_.start();
  node_.fence_flink([this](std::string_view client_id) { return fence_.may_write(client_id); });
  metadata_changed_ = node_.on_metadata([this] {
    if (node_.authority.enforces()) scheduler_.reconcile();
    if (node_.topic(kJobsTopic)) act_soon();
  });
  homes_.open();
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
  metadata_changed_.reset();
  node_.runtime.disarm(act_timer_);
  scripts_.close();
  interrupt_child_processes();
  node_.fence_flink(nullptr);
  handover_api_.stop();
  api_.stop();
  scheduler_.close();
  log_->stop();
  homes_.close();
  scans_.close();
  partitions_->close();
  if (stopped_) std::exchange(stopped_, nullptr)();
}

void JobHost::on_reset() {
  homes_.on_table_reset();
  table_.clear();
  scripts_.follow(table_);
}

void JobHost::on_home_served(HomeId home) {
  for (const auto& [name, job] : table_.jobs())
    if (table_.holder(job.definition) == home) scripts_.forget_error(name);
  to_sweep_ = true;
  act_soon();
}

void JobHost::on_home_lost(HomeId home) {
  scheduler_.end_home(home);
  mover_.end_home(home);
}

Status JobHost::replay(const wire::RecordView& record, bool again) {
  const auto [kind, name] = split_job_key(record);
  const ConstBytes value = record.value.value_or(ConstBytes());
  if (elected_) TRY(store_.replay(kind, name, record));
  if (again) return {};
  to_correct_ |= kind == "job";
  to_sweep_ |= kind == "job" || kind == "home";
  changed_ |= kind == "job" || kind == "home" || kind == "move" || kind == "savepoint" || kind == "handover";
  if (kind == "status") {
    TRY(scheduler_.on_status(name, record.value));
    changed_ |= table_.status(name).culprit;
  }
  if (kind == "job") return table_.apply_definition(name, record);
  if (kind == "home") return table_.apply_placement(name, record.value);
  if (kind == "move") return table_.apply_move(name, value);
  if (kind == "savepoint") return table_.apply_savepoint(name, record);
  if (kind == "handover") return table_.apply_handover(name, record.value);
  if (kind == "logins") return table_.apply_logins(name, record.value);
  if (kind == "hold") return handovers_.on_request(name, value);
  if (kind == "taken" && log_->leads()) return store_.savepoints().accept(name, value);
  if (kind == "safe") placer_.on_safe_mode(name, record.timestamp);
  if (as_string(*record.key) == ExemptJobs::kKey) table_.apply_exempt(value);
  return {};
}

void JobHost::on_replayed() {
  if (std::exchange(changed_, false)) act();
  api_.look();
}

void JobHost::act_soon() {
  if (metadata_changed_ && !act_timer_.armed()) node_.runtime.arm_in(act_timer_, kActDelay);
}

/// Does what the table asks of this node.
void JobHost::act() {
  homes_.open();
  if (!node_.safe_mode) scripts_.follow(table_);
  scheduler_.reconcile();
  mover_.look();
  for (const JobDefinition& job : table_.take_ended()) {
    rates_.erase(job.name);
    if (!job.secret_sql.empty()) secrets_end_ = log_->replayed_offset();
    if (!table_.find(job.name)) log_->write({{"status/" + job.name, std::nullopt}}, [](const Status&) {});
  }
  if (log_->leads() && std::exchange(to_correct_, false))
    for (const service::StateRecord& record : table_.corrections()) log_->write({record}, [](const Status&) {});
  placer_.look();
  if (std::exchange(to_sweep_, false)) sweep();
  homes_.each([this](JobStore& store) {
    store.savepoints().answer([this](const std::string& job) { return scheduler_.checkpoint(job); });
  });
}

/// Has each home delete the state that no placement refers to.
void JobHost::sweep() {
  std::map<HomeId, std::set<std::string_view>> ids;
  for (const auto& [id, placement] : table_.placements()) {
    ids[placement.home].insert(id);
    ids[placement.holder()].insert(id);
  }
  for (const auto& [name, job] : table_.jobs())
    if (!table_.placements().contains(job.definition.id)) ids[kMainHome].insert(job.definition.id);
  homes_.each([&](JobStore& store) { store.keep_only(ids[store.home()]); });
}

void JobHost::on_lead() {
  WEIR_INFO("jobs: this node keeps the list, which has {}", table_.jobs().size());
  store_.tick();
  on_home_served(kMainHome);
  changed_ = to_correct_ = true;
  on_replayed();
}

void JobHost::on_resigned() {
  elected_ = false;
  on_home_lost(kMainHome);
  placer_.on_resigned();
  handovers_.on_resigned();
  store_.clear();
}

void JobHost::add_findings(service::Findings& out) {
  homes_.add_findings(out);
  fence_.add_findings(out);
}

std::optional<Buffer> JobHost::last_checkpoint(const std::string& job) {
  const JobTable::Job* found = table_.find(job);
  const auto home = found ? table_.holder(found->definition) : std::nullopt;
  JobStore* store = home ? homes_.find(*home) : nullptr;
  return store ? store->last_checkpoint(found->definition.id) : std::nullopt;
}

void JobHost::write_state(std::function<void(Status)> done) {
  next_forgetting_ = node_.runtime.now() + std::chrono::minutes(1);  // all state of this home is copied
  std::vector<service::StateRecord> records;
  for (const auto& [id, placement] : table_.placements()) records.push_back(record_of(id, placement));
  for (const SealedLogins& logins : table_.logins().all()) records.push_back(logins.record());
  for (const auto& [id, handover] : table_.handovers()) records.push_back(record_of(id, handovers_.latest(id)));
  for (const auto& [name, job] : table_.jobs()) {
    records.push_back(record_of(job.definition));
    if (table_.status(name).id == job.definition.id) records.push_back(record_of(table_.status(name)));
  }
  store_.write_state(std::move(records), done);
}

/// Compaction would leave the passwords of dropped jobs in the log for as long as their segment is written to.
void JobHost::forget_secrets() {
  if (log_->leads() && log_->log_start_offset() < secrets_end_ && node_.runtime.now() >= next_forgetting_)
    log_->shrink(kReplayTakes);
}

void JobHost::tick() {
  node_.runtime.arm_in(tick_timer_, kTick);
  forget_secrets();
  scans_.clean_up();
  api_.look();
  foreign_.clean_up();
  homes_.tick();
  scheduler_.tick();
  placer_.tick();
  handovers_.tick();
  homes_.each([](JobStore& store) { store.tick(); });
  to_correct_ = true;
  act();
  if (node_.safe_mode && node_.topic(kJobStateTopic))
    log_->request({"safe/" + std::to_string(node_.node_id()), Buffer()}, [](const Status&) {});
}

std::optional<JobScanServer::Script> JobHost::script_to_scan(const std::string& job_id) {
  for (const auto& [name, job] : table_.jobs()) {
    const JobDefinition& d = job.definition;
    if (d.id != job_id) continue;
    const Result<ScriptPtr>* script = scripts_.find(name);
    if (!script || !*script || (**script)->calls_functions || d.has_ended(table_.status(name))) break;
    const auto make_subject = [this, &d] {
      auto subject = scheduler_.make_scope(d, " (scan)");
      subject->on_several_nodes = true;  // that leads one of its inputs
      return subject;
    };
    return JobScanServer::Script{**script, d.attempt, make_subject,
                                 Registries::of(node_, service::rights_of(node_, d.owner), file_access())};
  }
  return std::nullopt;
}

/// The first round may reach its end by skipping deleted records. Their copies come before the end of the second.
void JobHost::catch_up(const std::function<void(bool)>& done) {
  const service::Respond failed = [done](const service::Reply&) { done(false); };
  api_.catch_up(failed, [this, failed, done] { api_.catch_up(failed, [done] { done(true); }); });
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
  const auto none_runs = [this](const JobDefinition& job) {
    if (!node_.safe_mode) return false;
    const BrokerId leader = node_.leader(partition_of_home(table_.holder(job).value_or(kMainHome)));
    return leader == kNoBroker || leader == node_.node_id();
  };
  for (const auto& [name, job] : table_.jobs()) {
    const JobDefinition& d = job.definition;
    JobStatus shown = table_.shown_status(d);
    if (none_runs(d) && !d.has_ended(shown)) shown = scheduler_.stopped_status(d);
    if (node_.ends) shown.count_waiting(*node_.ends);
    service::JobView& v = out.jobs.emplace_back(job_view(d, shown, out.time_ms));
    rates_[name].look(v, out.time_ms);
    v.sql = job.shown_sql;
    const JobHandover& handover = table_.handover(d.id);
    v.handover = handover.view();
    v.held = !handover.attempt.empty() && !d.paused && v.state == JobState::paused;
    if (v.handover) v.guarantee.reset();
    service::JobScope scope = scripts_.scope(d);
    v.owner = std::move(scope.owner);
    v.input_topics = std::move(scope.input_topics), v.output_topics = std::move(scope.output_topics);
    const auto* script = scripts_.find(name);
    if (!script || !*script) continue;
    v.plan = (**script)->steps;
    v.results = scripts_.results(name);
    for (const processor::OutputPlan& output : (**script)->job->outputs)
      if (!output.is_insert()) v.left_out_topics.push_back(output.table.topic);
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
      out.others.push_back({owner.who().principal, job.shown_sql, std::move(scope.input_topics), owner});
    }
  }
  return out;
}

bool JobHost::shares_output(const std::string& job, const std::string& topic) const {
  return std::ranges::any_of(table_.jobs(), [&](const auto& other) {
    return other.first != job && std::ranges::count(scripts_.scope(other.second.definition).output_topics, topic) > 0;
  });
}

const Result<ScriptPtr>* JobHost::script_of(const std::string& job, const auth::Rights& rights) const {
  const JobTable::Job* found = table_.find(job);
  return found && service::Sight(rights).sees(scripts_.scope(found->definition)) ? scripts_.find(job) : nullptr;
}

}  // namespace weir::processor::host
