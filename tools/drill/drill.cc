#include "tools/drill/drill.h"

#include <filesystem>
#include <random>
#include <thread>

#include <fmt/ranges.h>

#include "base/text/duration.h"
#include "base/text/json_writer.h"
#include "base/util/clock.h"
#include "tools/admin/client/consumer.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/drill/belongings.h"
#include "tools/drill/faults.h"
#include "tools/drill/flood.h"
#include "tools/drill/job_check.h"
#include "tools/drill/load.h"
#include "tools/drill/operator_faults.h"
#include "tools/drill/own_cluster.h"
#include "tools/drill/record.h"
#include "tools/drill/store_check.h"

namespace weir::drill {
namespace {

using namespace std::chrono_literals;
using manage::failed;

constexpr int64_t kSettleMs = 1000;    // load without a fault before each fault, and after the last
constexpr int64_t kStartMs = 120'000;  // limit for the first acknowledgements
constexpr int64_t kJobMs = 60'000;     // limit for the job to write its last window
constexpr int64_t kNoLimit = INT64_MAX;
constexpr int kTransactionPartitions = 3;

std::string random_run() {
  std::random_device random;
  return fmt::format("{:08x}", random());
}

/// One drill, from its topic to its report. Without a `kind`, its operator causes the faults.
class Drill {
 public:
  Drill(const DrillOptions& options, const FaultKind* kind, Stage stage, const KeptRun* kept)
      : options_(options), kind_(kind), stage_(std::move(stage)), kept_(kept), client_(client_options()) {}

  Result<Report> run() {
    report_ = first_report(options_, kept_);
    target_.run = report_.run = random_run();
    stage_.topic = target_.topic = report_.topic = options_.topic.empty() ? name_of_run(target_.run) : options_.topic;
    belongings_ = {target_.topic, target_.run, options_.topic.empty(), kind_ && kind_->floods};
    (void)save();
    const Status done = carry_out();
    end_load();
    load_.reset();
    flood_.reset();
    clean_up();
    const bool cancelled = !done && interrupted();
    if (!done && !cancelled) add_problem(manage::explain(done.error()));
    report_.state = cancelled ? Report::State::interrupted : Report::State::finished;
    report_.phase.clear();
    if (!options_.mutation.empty() && report_.passed()) {
      note(fmt::format(
          "the deliberate bug {} was NOT found: this fault does not expose it. `weir drill run cut --mutate "
          "ack-before-isr` shows a drill that fails",
          options_.mutation));
    }
    tell_history(report_.passed() || report_.outcome() == "failed" ? report_.outcome() : "ended");
    if (Status saved = save(); !saved) note(saved.error().detail);
    if (done) return std::move(report_);
    for (const std::string& line : report_.notes) say(line);
    return done.error();
  }

 private:
  Status carry_out() {
    TRY(prepare());
    tell_history("began");
    load_.emplace(target_, watch_, kind_ ? 300 : 1000);
    TRY(start_transactions());
    if (belongings_.has_flood) TRY(prepare_flood());
    TRY(await(kStartMs, "preparing", "the first acknowledgements", [&] {
      const bool commits = !load_->transactions || load_->transactions->commits();
      return stopping() || (load_->healed_since(0) && load_->clients_back_since(0) && commits);
    }));
    if (!stopping()) TRY(start_job());
    if (Status s = kind_ ? cause_faults() : watch_for_faults(); !s) {
      if (s.code() == ErrorCode::cancelled || abandoned()) return s;
      add_problem(s.error().detail);
    }
    if (report_.rounds.empty() && report_.problems.empty()) note("no fault was seen, so this drill proves nothing");
    end_load();
    progress("checking", "the faults are over; reading back what is there");
    return judge();
  }

  Status judge() {
    Workload& workload = load_->workload;
    workload.finish();
    for (const std::string& problem : workload.problems()) add_problem(problem);
    report_.commits = workload.commits().commits();
    report_.commits_went_back = workload.commits().went_back();
    if (flood_ && !report_.rounds.empty()) judge_overload();
    Ledger ledger;
    workload.account(ledger);
    const Status read = read_back(ledger);
    report_.records = ledger.verdict();
    report_.read_back = static_cast<bool>(read);
    if (!read) add_problem(fmt::format("the records cannot be read back: {}", read.error().message()));
    if (read && load_->transactions) {
      if (const auto verdict = load_->transactions->finish(client_))
        report_.transactions = *verdict;
      else
        add_problem(fmt::format("the transactions cannot be read back: {}", verdict.error().message()));
    }
    if (Status s = read && job_started_ ? check_job() : Status(); !s)
      add_problem(fmt::format("the job cannot be checked: {}", s.error().message()));
    if (!interrupted()) return {};
    report_.problems.clear();
    return interruption();
  }

  void judge_overload() {
    Overload& overload = report_.overload.emplace();
    load_->workload.account(report_.rounds, overload);
    overload.count(report_.changes, report_.rounds[0].begin_ms);
    if (Status s = flood_->account(overload); !s)
      add_problem(fmt::format("the check of the flood failed: {}", manage::explain(s.error())));
    for (const std::string& problem : overload.problems()) add_problem(problem);
    for (std::string& missed : overload.notes()) note(std::move(missed));
    if (is_spent())
      note(fmt::format("the flood ended after {}, so as not to fill the disk", manage::size_text(overload.bytes)));
  }

  client::ClientOptions client_options() const {
    client::ClientOptions out{.bootstrap = options_.bootstrap, .stop = options_.interrupted};
    for (int node : kind_ ? stage_.cluster->nodes() : std::vector<int>()) {
      auto endpoint = io::Endpoint::parse(stage_.cluster->kafka_address(node));
      if (endpoint) out.bootstrap.push_back(*endpoint);
    }
    out.connection = {.connect_timeout_ms = 2000, .request_timeout_ms = 5000, .client_id = "weir-drill"};
    out.connection.security = options_.security;
    return out;
  }

  /// The drill goes on without the event if the nodes are older, or the user lacks Alter on weir:drills.
  void tell_history(std::string_view state) {
    if ((kind_ && options_.dir.empty()) || abandoned() || (state != "began" && !in_history_)) return;
    client::ClientOptions options = client_options();
    options.stop = nullptr;  // also after Ctrl-C
    options.retry_ms = 2000;
    client::Client client(options);
    JsonWriter body;
    body.begin_object().field("run", report_.run).field("fault", report_.drill).field("state", state).end_object();
    in_history_ = static_cast<bool>(client::call_route(client, "", {"POST", "/v1/history/drills", "", body.take()}));
  }

  void add_problem(const std::string& text) {
    if (!std::ranges::count(report_.problems, text)) report_.problems.push_back(text);
  }
  void note(std::string text) { report_.notes.push_back(std::move(text)); }
  void say(const std::string& text) const {
    if (options_.say) options_.say(text);
  }
  bool interrupted() const { return options_.interrupted && *options_.interrupted; }
  Error interruption() const { return failed("the drill was interrupted", ErrorCode::cancelled); }
  bool stopping() {
    stopping_ = stopping_ || (kept_ && kept_->asked_to_stop()) || (options_.asked_to_stop && options_.asked_to_stop());
    return stopping_;
  }
  bool is_spent() const { return flood_ && flood_->is_spent(); }
  /// True if somebody has stopped the nodes that the fault spares. The drill must not bring its victim back then.
  bool abandoned() const {
    return kind_ && !options_.dir.empty() && kind_->victims != Victims::all && report_.nodes > 1 &&
           stage_.cluster->running_nodes().empty();
  }

  Status save() {
    report_.duration_ms = watch_.ms();
    if (!kept_) return {};
    if (load_ && !load_ended_) load_->draw(report_, watch_.ms());
    saved_ms_ = watch_.ms();
    return kept_->save(report_);
  }

  void progress(const char* phase, const std::string& text) {
    const bool is_new = std::exchange(report_.phase, phase) != phase;
    // A failure to save must not disturb a fault; the last attempt reports it.
    if (is_new || watch_.ms() - saved_ms_ >= 2 * report_.throughput.step_ms) (void)save();
    if (options_.progress)
      options_.progress(fmt::format("{:.0f} s: {}", static_cast<double>(watch_.ms()) / 1000, text));
  }

  void end_load() {
    if (!load_ || std::exchange(load_ended_, true)) return;
    load_->draw(report_, watch_.ms());
    for (const StandardClient* client : {&load_->standard, &load_->tuned}) {
      if (client->failure() != ErrorCode::none)
        note(fmt::format("a writer that behaves like librdkafka gave up: {}", error_name(client->failure())));
    }
  }

  void clean_up() {
    if ((kind_ && options_.dir.empty()) || !has_belongings_ || abandoned()) return;
    client::ClientOptions options = client_options();
    options.stop = nullptr;  // also after Ctrl-C
    options.retry_ms = 10'000;
    options.bootstrap = target_.bootstrap;
    client::Client client(std::move(options));
    // What is left in a shared cluster does not count against the drill.
    for (std::string& left : belongings_.remove(client, job_started_ ? options_.jobs : nullptr)) note(std::move(left));
  }

  /// A run that did not get to its end may have left a job, a group and topics behind.
  void clean_up_after_last_run() {
    const auto last = kept_ ? kept_->store().load(kept_->id() - 1) : Result<Report>(ErrorCode::not_found);
    if (!last || last->run.empty() || last->read_back) return;
    const Belongings left{last->topic, last->run, last->topic == name_of_run(last->run), true};
    left.remove(client_, options_.jobs);
  }

  Status prepare() {
    progress("preparing", "making the topic");
    target_.bootstrap = client_.options().bootstrap;
    target_.security = options_.security;
    if (!kind_) {
      TRY(client_.metadata(std::vector<std::string>()));
      target_.bootstrap.clear();
      for (const auto& [id, endpoint] : client_.brokers()) target_.bootstrap.push_back(endpoint);
    }
    report_.nodes = static_cast<int>(target_.bootstrap.size());
    clean_up_after_last_run();
    if (auto known = client_.topic(target_.topic); !known) {
      if (known.code() != ErrorCode::unknown_topic_or_partition) return known.error();
      const int partitions = options_.partitions.value_or(std::clamp(report_.nodes, 6, 100));
      TRY(create_topic(client_, {target_.topic, partitions, report_.nodes, false, kind_ && kind_->hides_store}));
      if (!kind_) belongings_.owns_topic = true;
    }
    has_belongings_ = true;
    client::Patience patience(30'000, 500, options_.interrupted);
    auto partitions = client_.partitions_of(target_.topic);
    for (; !partitions && patience.pause(); partitions = client_.partitions_of(target_.topic)) client_.forget_leaders();
    if (!partitions) return partitions.error();
    report_.partitions = target_.partitions = static_cast<int>(partitions->size());
    TRY_ASSIGN(auto ends, client_.list_offsets(*partitions, -1));
    for (const auto& [tp, end] : ends) target_.start.push_back(end);
    return {};
  }

  Status start_transactions() {
    const std::string topic = belongings_.transactions_topic();
    // Kafka has none, for example, while it has fewer brokers than transaction.state.log.replication.factor.
    if (!kind_ && !client_.coordinator(topic, client::Client::KeyType::transaction)) {
      note("transactions were not checked, because the cluster offers no coordinator for them");
      return {};
    }
    TRY(create_topic(client_, {topic, kTransactionPartitions, report_.nodes}));
    load_->transactions.emplace(
        Target{target_.bootstrap, topic, target_.run, kTransactionPartitions, {}, target_.security});
    return {};
  }

  Status prepare_flood() {
    const std::string topic = belongings_.flood_topic();
    TRY(create_topic(client_, {topic, Flood::kPartitions, report_.nodes, true}));
    int64_t free_bytes = INT64_MAX;
    for (int node : stage_.cluster->nodes()) {
      std::error_code error;
      const auto space = std::filesystem::space(stage_.cluster->properties(node)["log.dirs"], error);
      if (error) return failed(fmt::format("the free space of node {} is unknown: {}", node, error.message()));
      free_bytes = std::min(free_bytes, static_cast<int64_t>(space.available));
    }
    const Target target{target_.bootstrap, topic, target_.run, Flood::kPartitions, {}, target_.security};
    stage_.flood = &flood_.emplace(target, Flood::budget_for(free_bytes), client_, watch_);
    return {};
  }

  Status start_job() {
    if (!options_.with_job || !options_.jobs || !options_.jobs->can_run(client_)) return {};
    progress("preparing", "starting a job that counts the records");
    job_started_ = true;
    TRY(create_topic(client_, {belongings_.job_topic(), 1, report_.nodes}));
    return options_.jobs->start(client_, name_of_run(target_.run),
                                job_sql(target_.topic, belongings_.job_topic(), target_.run));
  }

  /// Waits until `done` returns true. Errors: request_timed_out, cancelled.
  template <class Done>
  Status await(int64_t limit_ms, const char* phase, const std::string& what, Done done) {
    const int64_t since = watch_.ms();
    while (!done()) {
      if (interrupted()) return interruption();
      if (abandoned()) return failed("the cluster was shut down during the drill");
      if (auto problems = load_->workload.problems(); !problems.empty()) return failed(problems[0]);
      if (watch_.ms() - since > limit_ms)
        return failed(fmt::format("{}: not within {}", what, duration_text(limit_ms)), ErrorCode::request_timed_out);
      progress(phase, fmt::format("{}, {} records acknowledged", what, load_->workload.acknowledged()));
      std::this_thread::sleep_for(20ms);
    }
    return {};
  }

  /// Ends early on request, and with the flood's budget.
  Status pause(int64_t ms, const char* phase, const std::string& what) {
    const int64_t since = watch_.ms();
    return await(kNoLimit, phase, what, [&] { return stopping() || is_spent() || watch_.ms() - since >= ms; });
  }

  /// The nodes to hit: usually the one that leads the most partitions among those hit least often.
  std::vector<int> choose_victims(const std::vector<BrokerId>& leaders) {
    std::vector<int> nodes = stage_.cluster->nodes();
    if (options_.node) return {*options_.node};
    if (kind_->victims == Victims::all) return nodes;
    if (kind_->victims == Victims::none) return {};
    if (kind_->needs == Needs::small_disk) return {1};
    auto worth = [&](int node) { return std::pair(-hits_[node], std::ranges::count(leaders, node)); };
    std::ranges::stable_sort(nodes, std::greater(), worth);
    nodes.resize(kind_->victims == Victims::majority ? nodes.size() / 2 + 1 : 1);
    std::ranges::sort(nodes);
    for (const int victim : nodes) ++hits_[victim];
    return nodes;
  }

  Status cause_faults() {
    const int64_t start = watch_.ms();
    const size_t least = kind_->every_node && !options_.node ? stage_.cluster->nodes().size() : 1;
    while (!report_.stopped_early && (report_.rounds.size() < least || watch_.ms() - start < options_.duration_ms)) {
      TRY(pause(kSettleMs, "calm", "all is well"));
      if (!stopping()) TRY(one_fault());
      report_.stopped_early = stopping();
      if (is_spent()) break;
    }
    // A kept run gets a timeline, which should show that all is well again.
    const int64_t until = watch_.ms() + (kept_ && !report_.rounds.empty() ? kSettleMs : 0);
    return await(kNoLimit, "calm", "all is well", [&] { return watch_.ms() >= until; });
  }

  /// Unless the operator has chosen its length, the outage lasts until the diagnosis names it.
  Status hold_without_store(StoreCheck& check, const std::string& what) {
    const int64_t until = watch_.ms() + *report_.hold_ms;
    check.start_old_reader();
    TRY(await(kNoLimit, "fault", what, [&] {
      check.is_diagnosed();
      return stopping() || watch_.ms() >= until;
    }));
    if (!options_.hold_ms)
      TRY(await(options_.recovery_ms, "fault", "waiting until `weir health` names the store",
                [&] { return stopping() || check.is_diagnosed(); }));
    return await(options_.recovery_ms, "fault", "waiting for writes and reads of recent records",
                 [&] { return stopping() || check.serves_recent(); });
  }

  Status one_fault() {
    if (!kind_->hides_store)
      return one_round([&](const Round& r) { return pause(*report_.hold_ms, "fault", r.fault); });
    StoreCheck check(client_options(), target_.topic, *load_, watch_);
    TRY(await(kStartMs, "calm", "waiting until old records are only in the store",
              [&] { return stopping() || check.has_old_records(); }));
    if (stopping()) return {};
    Status done = one_round([&](const Round& round) { return hold_without_store(check, round.fault); });
    if (done)
      done = await(options_.recovery_ms, "recovering", "waiting until the reader of old records continues",
                   [&] { return check.has_read_old(); });
    if (check.problem) add_problem(*check.problem);
    if (report_.rounds.size() == 1) std::ranges::move(check.notes, std::back_inserter(report_.notes));
    return done;
  }

  Status one_round(const std::function<Status(const Round&)>& hold) {
    const std::vector<BrokerId> leaders = load_->observer.leaders();
    const std::vector<int> victims = choose_victims(leaders);
    std::vector<size_t> avoided;
    for (int node : victims) avoided.push_back(static_cast<size_t>(node - 1));
    load_->observer.avoid(avoided);
    auto fault = kind_->make(stage_, victims);
    report_.rounds.push_back({.fault = fmt::format(fmt::runtime(kind_->record), fmt::join(victims, ", ")),
                              .begin_ms = watch_.ms(),
                              .victims = victims});
    Round& round = report_.rounds.back();
    progress("fault", round.fault);  // saved before it happens, so that it is known if this process dies
    round.begin_ms = watch_.ms();
    Status begun = fault->begin();
    Status done = begun ? hold(round) : Status();
    // End the fault whatever happened, so that a shared cluster is left as it was.
    Status ended = abandoned() ? failed("the cluster was shut down during the drill") : fault->end();
    const int64_t end_ms = *(round.end_ms = watch_.ms());
    if (!begun) {
      report_.rounds.pop_back();
      return failed(fmt::format("the fault could not be made: {}", begun.error().detail), begun.code());
    }
    if (done) done = ended;
    if (done) {
      done = await(options_.recovery_ms, "recovering",
                   "waiting until every replica is in sync and every partition acknowledges", [&] {
                     if (!round.healed_ms && load_->healed_since(end_ms)) round.healed_ms = watch_.ms();
                     return round.healed_ms && load_->clients_back_since(end_ms);
                   });
    }
    round.outages = load_->outages(round, leaders, round.begin_ms, watch_.ms());
    load_->observer.avoid({});
    return done;
  }

  Status watch_for_faults() {
    say(fmt::format("The load is running on topic {}. Cause the fault now, and end it when you like.", target_.topic));
    say(fmt::format("Press Enter or Ctrl-C when you are done; otherwise the drill ends after {}.",
                    duration_text(options_.duration_ms)));
    OperatorFaults faults(*load_, watch_, report_.rounds, [this](const std::string& line) { say(line); });
    const int64_t start = watch_.ms();
    Status done = await(kNoLimit, "watching", "watching for faults", [&] {
      faults.follow();
      return stopping() || watch_.ms() - start >= options_.duration_ms;
    });
    const int64_t end_ms = watch_.ms();
    bool skipped = false;
    if (done && faults.in_fault())
      say(fmt::format("Waiting up to {} for the cluster to recover: end the fault now. Enter or Ctrl-C skips the wait.",
                      duration_text(options_.recovery_ms)));
    stopping_ = false;
    if (done) {
      done = await(options_.recovery_ms, "recovering", "waiting for the cluster to recover", [&] {
        faults.follow();
        return (skipped = stopping()) || (!faults.in_fault() && load_->healed_since(end_ms));
      });
    }
    if (!faults.in_fault()) return done;
    faults.measure();
    if (!done && done.code() != ErrorCode::request_timed_out) return done;
    // An operator may leave a node down. One that is back and does not catch up is the cluster's failure.
    const Trouble trouble = load_->observer.trouble();
    if (faults.is_silent() || trouble.unreachable)
      return failed("the cluster did not recover: some partitions acknowledge nothing");
    if (trouble.missing != trouble.down && !skipped) return done;
    note("the fault had not ended when the drill did, so the recovery was not checked");
    if (!load_->clients_back_since(watch_.ms() - FaultWatch::kSilentMs))
      note("a writer that behaves like librdkafka was still waiting, so its outage is longer than shown");
    return {};
  }

  /// Reads all records since the drill began into the ledger and the job's check.
  Status read_back(Ledger& ledger) {
    client_.forget_leaders();
    std::vector<TopicPartition> partitions;
    for (PartitionId p = 0; p < target_.partitions; ++p) partitions.push_back({target_.topic, p});
    TRY_ASSIGN(const auto ends, client_.list_offsets(partitions, -1));
    client::Consumer consumer(client_, {.read_committed = false});
    for (const TopicPartition& tp : partitions) {
      const Offset start = target_.start[static_cast<size_t>(tp.partition)];
      if (start < ends.at(tp)) consumer.assign(tp, start);
    }
    auto behind = [&] {
      return std::ranges::any_of(consumer.positions(), [&](const auto& p) { return p.second.next < ends.at(p.first); });
    };
    while (behind()) {
      if (interrupted()) return interruption();
      auto count = consumer.poll([&](const TopicPartition& tp, const wire::RecordView& record) {
        if (!record.key || as_string(*record.key) != target_.run) return true;
        auto parsed = record.value ? parse_record(as_string(*record.value), target_.run) : std::nullopt;
        if (parsed && parsed->partition != tp.partition) parsed.reset();
        if (parsed) job_.record(*parsed);
        ledger.found(tp.partition, record.offset, parsed ? std::optional(parsed->sequence) : std::nullopt);
        return true;
      });
      if (!count) return count.error();
    }
    return {};
  }

  /// Closes the last windows with a record of a later second in every partition.
  Status close_windows() {
    const WallMillis later = wall_clock_ms() + 1001;
    client::Producer producer(client_, {.delivery_timeout_ms = 30'000});
    for (PartitionId p = 0; p < target_.partitions; ++p) {
      client::OutRecord record{"end", text_of({p, 0, later}, "end"), later, {}};
      TRY(producer.send({target_.topic, p}, std::span(&record, 1)));
    }
    return {};
  }

  Status check_job() {
    TRY(close_windows());
    const TopicPartition rows{belongings_.job_topic(), 0};
    client::Consumer consumer(client_, {.max_wait_ms = 200});
    consumer.assign(rows, 0);
    const int64_t since = watch_.ms();
    // Keep reading for a second after the last row: duplicates would arrive now. This also lets the time of the records
    // that closed the windows pass, so that they do not make the records of another drill on this topic late.
    for (int64_t complete_ms = -1; complete_ms < 0 || watch_.ms() - complete_ms < 1000;) {
      if (interrupted()) return interruption();
      if (watch_.ms() - since > kJobMs) break;
      auto count = consumer.poll([&](const TopicPartition&, const wire::RecordView& record) {
        if (record.value) job_.row(as_string(*record.value));
        return true;
      });
      if (!count) return count.error();
      progress("checking", "waiting for the job's last windows");
      if (complete_ms < 0 && job_.complete()) complete_ms = watch_.ms();
    }
    report_.job = job_.verdict();
    return {};
  }

  const DrillOptions& options_;
  const FaultKind* const kind_;
  Stage stage_;
  const KeptRun* const kept_;
  const Stopwatch watch_;
  client::Client client_;
  Target target_;
  Belongings belongings_;
  std::optional<Load> load_;
  std::optional<Flood> flood_;
  std::map<int, int> hits_;
  bool has_belongings_ = false, job_started_ = false, stopping_ = false, load_ended_ = false, in_history_ = false;
  int64_t saved_ms_ = 0;
  JobCheck job_;
  Report report_;
};

}  // namespace

Result<Report> run_drill(const DrillOptions& options, const KeptRun* kept) {
  TRY(check_options(options));
  if (!options.bootstrap.empty()) return Drill(options, nullptr, {}, kept).run();
  const FaultKind* kind = find_fault_kind(options.name);
  if (!options.dir.empty() && kind->needs == Needs::nothing) {
    cluster::LocalCluster cluster(options.dir);
    return Drill(options, kind, {.cluster = &cluster}, kept).run();
  }
  if (options.progress) options.progress(fmt::format("starting {} nodes", kind->nodes));
  TRY_ASSIGN(auto own, OwnCluster::start(*kind, options.mutation, options.store_admin));
  DrillOptions as_admin = options;
  as_admin.dir.clear();
  as_admin.security.reset();
  if (options.store_admin) {
    TRY_ASSIGN(const auto config, client::CommandConfig::read(own->dir() / cluster::kClientFile));
    as_admin.security = config.security;
  }
  const Stage stage{&own->nodes(), own->relay(), own->disk()};
  auto report = Drill(as_admin, kind, stage, kept).run();
  if (report && !report->passed()) {
    own->keep(Belongings{report->topic, report->run}.flood_topic());
    report->kept_dir = own->dir().string();
  }
  return report;
}

}  // namespace weir::drill
