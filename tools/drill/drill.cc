#include "tools/drill/drill.h"

#include <random>
#include <thread>

#include <fmt/ranges.h>

#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_topics.h"
#include "tools/client/consumer.h"
#include "tools/client/producer.h"
#include "tools/drill/faults.h"
#include "tools/drill/job_check.h"
#include "tools/drill/observer.h"
#include "tools/drill/own_cluster.h"
#include "tools/drill/record.h"
#include "tools/drill/transaction_load.h"
#include "tools/drill/workload.h"

namespace weir::drill {
namespace {

using namespace std::chrono_literals;

constexpr int64_t kSettleMs = 1000;       // load without a fault before each fault
constexpr int64_t kRecoveryMs = 120'000;  // limit for all partitions to recover after a fault
constexpr int64_t kJobMs = 60'000;        // limit for the job to write its last window
constexpr int kTransactionPartitions = 3;

Error failed(std::string text, ErrorCode code = ErrorCode::unknown_server_error) {
  return Error(code, "drill", std::move(text));
}

std::string random_run() {
  std::random_device random;
  return fmt::format("{:08x}", random());
}

/// One drill, from its topic to its report.
class Drill {
 public:
  Drill(const DrillOptions& options, const FaultKind& kind, Stage stage)
      : options_(options), kind_(kind), stage_(std::move(stage)), client_(client_options()) {}

  ~Drill() {
    if (options_.dir.empty()) return;  // the whole cluster is the drill's own
    // What is left in a shared cluster does not count against the drill.
    if (!target_.run.empty()) delete_topic(transactions_topic());
    if (!job_started_) return;
    [[maybe_unused]] Status dropped = options_.jobs->drop(client_, job_name());
    delete_topic(job_topic());
  }

  Result<Report> run() {
    TRY(prepare());
    Observer observer(target_, watch_);
    Workload workload(target_, watch_);
    workload.start();
    TRY(create_topic(transactions_topic(), kTransactionPartitions));
    TransactionLoad transactions({target_.bootstrap, transactions_topic(), target_.run, kTransactionPartitions, {}});
    TRY(await(kRecoveryMs, "the first acknowledgements", workload,
              [&] { return observer.whole_since(0) && workload.all_acknowledge_since(0) && transactions.commits(); }));
    if (options_.jobs) TRY(start_job());
    if (Status s = faults(observer, workload); !s) {
      if (s.code() == ErrorCode::cancelled) return s.error();
      add_problem(s.error().detail);
    }
    progress("the faults are over; reading back what is there");
    workload.finish();
    for (const std::string& problem : workload.problems()) add_problem(problem);
    Ledger ledger;
    workload.account(ledger);
    Status read = read_back(ledger);
    report_.records = ledger.verdict();
    if (!read) {
      add_problem(fmt::format("the records cannot be read back: {}", read.error().message()));
      report_.read_back = false;
    }
    if (const auto verdict = transactions.finish(client_))
      report_.transactions = *verdict;
    else
      add_problem(fmt::format("the transactions cannot be read back: {}", verdict.error().message()));
    report_.commits = workload.commits().commits();
    report_.commits_went_back = workload.commits().went_back();
    if (options_.jobs) {
      if (Status s = check_job(); !s) {
        if (s.code() == ErrorCode::cancelled) return s.error();
        add_problem(fmt::format("the job cannot be checked: {}", s.error().message()));
      }
    }
    report_.changes = observer.changes();
    report_.duration_ms = watch_.ms();
    return std::move(report_);
  }

 private:
  client::ClientOptions client_options() const {
    client::ClientOptions out;
    for (int node : stage_.cluster->nodes()) {
      auto endpoint = io::Endpoint::parse(stage_.cluster->kafka_address(node));
      if (endpoint) out.bootstrap.push_back(*endpoint);
    }
    out.connection = {.connect_timeout_ms = 2000, .request_timeout_ms = 5000, .client_id = "weir-drill"};
    return out;
  }

  void add_problem(const std::string& text) {
    if (!std::ranges::count(report_.problems, text)) report_.problems.push_back(text);
  }
  bool interrupted() const { return options_.interrupted && *options_.interrupted; }
  Error interruption() const { return failed("the drill was interrupted", ErrorCode::cancelled); }
  void progress(const std::string& text) const {
    if (options_.progress)
      options_.progress(fmt::format("{:.0f} s: {}", static_cast<double>(watch_.ms()) / 1000, text));
  }

  Status create_topic(const std::string& name, int partitions) {
    wire::CreateTopicsRequest request;
    request.timeout_ms = 5000;
    auto& topic = request.topics.emplace_back();
    const size_t nodes = client_.options().bootstrap.size();
    topic.name = name;
    topic.num_partitions = partitions;
    topic.replication_factor = static_cast<int16_t>(std::min<size_t>(nodes, 3));
    if (nodes >= 3) topic.configs.push_back({"min.insync.replicas", "2"});
    return client_.retry([&]() -> Status {
      TRY_ASSIGN(auto response, (client_.call_any<wire::CreateTopicsRequest, wire::CreateTopicsResponse>(request)));
      if (response.topics.size() != 1) return ErrorCode::malformed;
      // An earlier attempt whose response was lost may have created it.
      if (response.topics[0].error_code == static_cast<int16_t>(ErrorCode::topic_already_exists)) return {};
      return client::answered(response.topics[0].error_code, name, response.topics[0].error_message);
    });
  }

  Status prepare() {
    progress("making the topic");
    target_.bootstrap = client_.options().bootstrap;
    target_.topic = options_.topic;
    target_.run = random_run();
    if (auto known = client_.topic(options_.topic); !known) {
      if (known.code() != ErrorCode::unknown_topic_or_partition) return known.error();
      TRY(create_topic(options_.topic, options_.partitions));
    }
    client::Patience patience(30'000);
    auto partitions = client_.partitions_of(options_.topic);
    for (; !partitions && patience.pause(); partitions = client_.partitions_of(options_.topic))
      client_.forget_leaders();
    if (!partitions) return partitions.error();
    target_.partitions = static_cast<int>(partitions->size());
    TRY_ASSIGN(auto ends, client_.list_offsets(*partitions, -1));
    for (const auto& [tp, end] : ends) target_.start.push_back(end);
    report_.drill = kind_.name;
    report_.topic = target_.topic;
    report_.nodes = static_cast<int>(target_.bootstrap.size());
    report_.partitions = target_.partitions;
    return {};
  }

  /// Waits until `done` returns true. Errors: request_timed_out, cancelled.
  template <class Done>
  Status await(int64_t limit_ms, const std::string& what, const Workload& workload, Done done) {
    const int64_t since = watch_.ms();
    while (!done()) {
      if (interrupted()) return interruption();
      if (auto problems = workload.problems(); !problems.empty()) return failed(problems[0]);
      if (watch_.ms() - since > limit_ms)
        return failed(fmt::format("{}: not within {} s", what, limit_ms / 1000), ErrorCode::request_timed_out);
      progress(fmt::format("{}, {} records acknowledged", what, workload.acknowledged()));
      std::this_thread::sleep_for(20ms);
    }
    return {};
  }

  Status pause(int64_t ms, const std::string& what, const Workload& workload) {
    const int64_t until = watch_.ms() + ms;
    return await(ms + 60'000, what, workload, [&] { return watch_.ms() >= until; });
  }

  /// The nodes to hit: usually the one that leads the most partitions among those hit least often.
  std::vector<int> choose_victims(const std::vector<BrokerId>& leaders) {
    const std::vector<int> nodes = stage_.cluster->nodes();
    if (kind_.victims == Victims::all) return nodes;
    if (kind_.victims == Victims::none) return {};
    if (kind_.needs == Needs::small_disk) return {1};
    auto worth = [&](int node) { return std::pair(-hits_[node], std::ranges::count(leaders, node)); };
    const int victim = *std::ranges::max_element(nodes, {}, worth);
    ++hits_[victim];
    return {victim};
  }

  Status faults(Observer& observer, const Workload& workload) {
    const int64_t start = watch_.ms();
    const size_t least = kind_.every_node ? stage_.cluster->nodes().size() : 1;
    while (report_.rounds.size() < least || watch_.ms() - start < options_.duration_ms) {
      TRY(pause(kSettleMs, "all is well", workload));
      const std::vector<BrokerId> leaders = observer.leaders();
      const std::vector<int> victims = choose_victims(leaders);
      std::vector<size_t> avoided;
      for (int node : victims) avoided.push_back(static_cast<size_t>(node - 1));
      observer.avoid(avoided);
      Round round{.fault = fmt::format(fmt::runtime(kind_.record), fmt::join(victims, ", "))};
      Status done = one_fault(round, victims, observer, workload);
      if (round.begin_ms < 0) return done;
      const int64_t until = round.healed_ms > 0 ? round.healed_ms : watch_.ms();
      std::vector<bool> led;
      for (BrokerId leader : leaders) led.push_back(std::ranges::count(victims, leader) > 0);
      round.outage = outage_of(workload.acks(), led, round.begin_ms, until);
      report_.rounds.push_back(std::move(round));
      TRY(done);
    }
    return {};
  }

  /// Carries out one fault. begin_ms is negative if the fault could not be made.
  Status one_fault(Round& round, const std::vector<int>& victims, Observer& observer, const Workload& workload) {
    auto fault = kind_.make(stage_, victims);
    round.begin_ms = watch_.ms();
    Status begun = fault->begin();
    Status held = begun ? pause(kind_.hold.count(), round.fault, workload) : Status();
    // End the fault whatever happened, so that a shared cluster is left as it was.
    Status ended = fault->end();
    round.end_ms = watch_.ms();
    if (!begun) {
      round.begin_ms = -1;
      return failed(fmt::format("the fault could not be made: {}", begun.error().detail), begun.code());
    }
    TRY(held);
    TRY(ended);
    TRY(await(kRecoveryMs, "waiting until every replica is in sync and every partition acknowledges", workload,
              [&] { return observer.whole_since(round.end_ms) && workload.all_acknowledge_since(round.end_ms); }));
    round.healed_ms = watch_.ms();
    observer.avoid({});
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

  std::string transactions_topic() const { return fmt::format("{}-transactions-{}", target_.topic, target_.run); }
  std::string job_name() const { return "drill-" + target_.run; }
  std::string job_topic() const { return fmt::format("{}-counts-{}", target_.topic, target_.run); }

  Status start_job() {
    progress("starting a job that counts the records");
    TRY(create_topic(job_topic(), 1));
    job_started_ = true;
    return options_.jobs->start(client_, job_name(), job_sql(target_.topic, job_topic(), target_.run));
  }

  /// Closes the last windows with a record of a later second in every partition.
  Status close_windows() {
    const WallMillis later = std::chrono::duration_cast<std::chrono::milliseconds>(
                                 std::chrono::system_clock::now().time_since_epoch())
                                 .count() +
                             1001;
    client::Producer producer(client_, {.delivery_timeout_ms = 30'000});
    for (PartitionId p = 0; p < target_.partitions; ++p) {
      client::OutRecord record{"end", text_of({p, 0, later}, "end"), later, {}};
      TRY(producer.send({target_.topic, p}, std::span(&record, 1)));
    }
    return {};
  }

  Status check_job() {
    TRY(close_windows());
    const TopicPartition rows{job_topic(), 0};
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
      progress("waiting for the job's last windows");
      if (complete_ms < 0 && job_.complete()) complete_ms = watch_.ms();
    }
    report_.job = job_.verdict();
    return {};
  }

  void delete_topic(const std::string& name) {
    wire::DeleteTopicsRequest request;
    request.topic_names = {name};
    request.timeout_ms = 5000;
    // Version 5: by name.
    [[maybe_unused]] auto deleted = client_.call_any<wire::DeleteTopicsRequest, wire::DeleteTopicsResponse>(request, 5);
  }

  const DrillOptions& options_;
  const FaultKind& kind_;
  const Stage stage_;
  const Stopwatch watch_;
  client::Client client_;
  Target target_;
  std::map<int, int> hits_;
  bool job_started_ = false;
  JobCheck job_;
  Report report_;
};

}  // namespace

Result<Report> run_drill(const DrillOptions& options) {
  const FaultKind* kind = find_fault_kind(options.name);
  if (!kind)
    return failed(fmt::format("there is no drill {}; `weir drill ls` lists them", options.name),
                  ErrorCode::invalid_argument);
  if (!options.dir.empty()) {
    if (kind->needs != Needs::nothing || !options.mutation.empty()) {
      return failed(fmt::format("{} runs only on a cluster that it starts for itself; leave --dir out",
                                options.mutation.empty() ? options.name : "--mutate"),
                    ErrorCode::invalid_argument);
    }
    cluster::LocalCluster cluster(options.dir);
    if (cluster.nodes().empty())
      return failed(fmt::format("{} holds no cluster", options.dir), ErrorCode::invalid_argument);
    for (int node : cluster.nodes()) {
      if (cluster.state(node) != cluster::NodeState::running) {
        return failed(fmt::format("node {} is {}; a drill begins with a cluster whose nodes all run", node,
                                  cluster::name_of(cluster.state(node))));
      }
    }
    return Drill(options, *kind, {.cluster = &cluster, .topic = options.topic}).run();
  }
  if (options.progress) options.progress(fmt::format("starting {} nodes", kind->nodes));
  TRY_ASSIGN(auto own, OwnCluster::start(*kind, options.mutation));
  const Stage stage{&own->nodes(), own->relay(), own->disk(), options.topic};
  auto report = Drill(options, *kind, stage).run();
  if (report && !report->passed()) {
    own->keep();
    report->kept_dir = own->dir().string();
  }
  return report;
}

}  // namespace weir::drill
