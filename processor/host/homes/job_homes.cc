#include "processor/host/homes/job_homes.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/diag.h"

namespace weir::processor::host {
namespace {

constexpr uint64_t kHomeShrinkBytes = 64 << 20;
constexpr Duration kCatchUpPoll = std::chrono::milliseconds(25), kCatchUpAskAgain = std::chrono::milliseconds(500);
constexpr int64_t kHomeLateMs = 10'000;
constexpr Duration kTableStaleAfter = std::chrono::seconds(10);
/// The first round may reach its end by skipping deleted records. Their copies come before the end of the second.
constexpr int kCatchUpRounds = 2;

}  // namespace

class JobHomes::Home final : private service::StateLog::Follower {
 public:
  Home(JobHomes& all, HomeId id)
      : log(all.shared_.node.leaders_log(partition_of_home(id), *this, kHomeShrinkBytes)),
        store(all.shared_, *log, id),
        all_(all),
        loop_(all.shared_.node.runtime) {}

  bool serves() const { return log->leads() && rounds_left_ == 0; }
  void catch_up() {
    all_.events_.lost(store.home());
    waits_since_ms = loop_.wall_now();
    begin_round(kCatchUpRounds);
  }

  const std::unique_ptr<service::StateLog> log;
  JobStore store;
  std::optional<WallMillis> waits_since_ms;  // from the election until it serves

 private:
  void on_reset() override {}  // on_resigned() has left nothing
  Status replay(const wire::RecordView& record, bool) override {
    const auto [kind, name] = split_job_key(record);
    if (kind == "savepoint" && serves()) all_.events_.pinned();
    return store.replay(kind, name, record);
  }
  void on_replayed() override {}
  void on_elected() override { waits_since_ms = loop_.wall_now(); }
  void on_lead() override { catch_up(); }
  void on_resigned() override {
    round_.renew();
    waits_since_ms.reset();
    all_.events_.lost(store.home());
    store.clear();
  }
  void write_state(service::StateLog::Done done) override { store.write_state({}, done); }
  void on_shrunk() override { store.on_shrunk(); }

  void begin_round(int left) {
    round_.renew();
    rounds_left_ = left;
    end_ = INT64_MAX;
    ask_at_ = loop_.now();
    if (left > 0) return loop_.arm_in(timer_, {});
    waits_since_ms.reset();
    all_.events_.served(store.home());
  }
  void look() {
    if (!log->leads() || serves()) return;
    if (all_.shared_.main_log.replayed_offset() >= end_) return begin_round(rounds_left_ - 1);
    loop_.arm_in(timer_, kCatchUpPoll);
    if (loop_.now() < ask_at_) return;
    ask_at_ = loop_.now() + kCatchUpAskAgain;
    all_.partitions_.bounds({kJobsTopic, 0}, -1, round_.guard([this](const Result<service::Bounds>& bounds) {
      if (bounds) {
        end_ = std::min(end_, bounds->high_watermark);
        loop_.arm_in(timer_, {});
      } else {
        ask_at_ = loop_.now();
      }
    }));
  }

  JobHomes& all_;
  io::Runtime& loop_;
  int rounds_left_ = kCatchUpRounds;
  Offset end_ = INT64_MAX;  // This round catches up to this end of `__weir_jobs`.
  MonoTime ask_at_;
  io::Timer timer_{[this] { look(); }};
  Lifetime round_;
};

JobHomes::JobHomes(const JobStore::Shared& shared, service::Partitions& partitions, Events events)
    : shared_(shared), partitions_(partitions), events_(std::move(events)), main_(shared, shared.main_log, kMainHome) {}

JobHomes::~JobHomes() = default;

void JobHomes::open() {
  const auto topic = shared_.node.topic(kJobStateTopic);
  if (!topic || !shared_.node.topic(kJobsTopic)) return;
  while (homes_.size() < topic->partitions)
    homes_.emplace_back(std::make_unique<Home>(*this, static_cast<HomeId>(homes_.size())))->log->start();
}

void JobHomes::close() {
  for (const auto& home : homes_) {
    home->log->stop();
    home->store.clear();
  }
  main_.clear();
}

void JobHomes::on_table_reset() {
  events_.lost(kMainHome);
  catch_up();
}

void JobHomes::tick() {
  io::Runtime& loop = shared_.node.runtime;
  const BrokerId leader = shared_.node.leader({kJobsTopic, 0});
  const bool matters = leader != kNoBroker && leader != shared_.node.node_id() &&
                       std::ranges::any_of(homes_, &Home::serves);
  if (std::exchange(main_leader_, leader) != leader || !matters || shared_.main_log.replayed_offset() >= main_end_) {
    main_end_ = INT64_MAX;
    current_at_ = loop.now();
  } else if (loop.now() >= loop.leeway().deadline(current_at_, kTableStaleAfter)) {
    WEIR_WARN("this node's jobs stop until it has caught up with {}", kJobsTopic);
    catch_up();
  } else {
    partitions_.bounds({kJobsTopic, 0}, -1, [this](const Result<service::Bounds>& bounds) {
      if (bounds) main_end_ = std::min(main_end_, bounds->high_watermark);
    });
  }
}

void JobHomes::catch_up() {
  for (const auto& home : homes_)
    if (home->log->leads()) home->catch_up();
}

JobStore* JobHomes::find(HomeId id) {
  if (id == kMainHome) return shared_.main_log.leads() ? &main_ : nullptr;
  const auto index = static_cast<size_t>(id);
  return index < homes_.size() && homes_[index]->serves() ? &homes_[index]->store : nullptr;
}

void JobHomes::each(const std::function<void(JobStore&)>& visit) {
  for (HomeId id = kMainHome; id < std::ssize(homes_); ++id)
    if (JobStore* store = find(id)) visit(*store);
}

void JobHomes::add_findings(service::Findings& out) const {
  for (const auto& home : homes_) {
    if (!home->waits_since_ms || shared_.node.runtime.wall_now() - *home->waits_since_ms < kHomeLateMs) continue;
    const std::string awaited = partition_of_home(home->log->leads() ? kMainHome : home->store.home()).to_string();
    for (const auto& [name, job] : shared_.table.jobs()) {
      if (shared_.table.holder(job.definition) != home->store.home() ||
          job.definition.has_ended(shared_.table.status(name)))
        continue;
      out.found.push_back(
          {.kind = "not_advancing",
           .subject = "Job " + name,
           .detail = fmt::format(
               "Job {} does not run, because node {} has not read {} yet. Check that partition's replicas.", name,
               shared_.node.node_id(), awaited),
           .since_ms = *home->waits_since_ms,
           .about = {.job = name},
           .of_outage = true,
           .effect = "job_stands"});
    }
  }
}

}  // namespace weir::processor::host
