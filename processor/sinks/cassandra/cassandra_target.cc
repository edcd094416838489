#include <thread>

#include "processor/sinks/cassandra/recent_writes.h"
#include "processor/sinks/cassandra/statements.h"
#include "processor/sinks/cassandra/write_clock.h"
#include "processor/sinks/connectors/cassandra.h"

namespace weir::processor {
namespace cassandra {
namespace {

/// Two writes of a list with one timestamp leave the elements of both (CASSANDRA-11368), so such a row reserves a
/// timestamp for each attempt. More would let a fast job's timestamps outrun the clock.
constexpr int kListAttemptsMax = 10;

/// Writes rows to a Cassandra table, through one node at a time. A row keeps its place among the timestamps however
/// often it is sent, so neither repeated nor late requests change the result.
class CassandraTarget final : public Target {
 public:
  CassandraTarget(const TargetSetup& setup, const CassandraOptions& options, ConnectionOptions connection)
      : options_(std::move(connection)), statements_(setup, options.consistency), clock_(options.consistency) {
    for (const auto& [host, port] : options.hosts) hosts_.push_back({host, port});
  }

  /// Tries each host once.
  Result<LastRows> take_over(const TargetWriter& writer) override {
    options_.stop = writer.stop;
    std::string passing, lasting;  // reasons
    for (size_t left = hosts_.size(); left > 0 && !writer.stop.stop_requested(); --left) {
      const Status connected = judged(connect(writer));
      if (connected) return LastRows();
      if (connected.code() == ErrorCode::invalid_producer_epoch) return connected.error();
      if (error_is_retriable(connected.code()))
        passing += (passing.empty() ? "" : "; ") + connected.error().detail;
      else
        lasting = connected.error().detail;
    }
    // Cassandra also refuses a correct login while the replicas of its user are down.
    if (!lasting.empty() && (passing.empty() || process_.empty()))
      return Error(ErrorCode::invalid_config, kSystem, lasting);
    return Error(ErrorCode::connection_failed, kSystem, lasting.empty() ? passing : lasting + "; " + passing);
  }

  /// Rows that come again, after an error or in search of a refused one, are known already.
  Status write(std::span<const OutputRow> rows) override {
    if (unreported_.empty()) TRY(judged(add(rows)));
    CHECK(rows.size() <= unreported_.size() && bytes_of(rows[0]) == unreported_[0]->row, "the same rows come again");
    TRY(judged(send()));
    const auto end = unreported_.begin() + std::ssize(rows);
    const auto refused = std::find_if(unreported_.begin(), end, [](const Write* w) { return !w->outcome; });
    Status outcome = refused == end ? Status() : (*refused)->outcome;
    if (outcome || rows.size() == 1) unreported_.erase(unreported_.begin(), end);
    return outcome;
  }

  Result<PreparedOutput> prepare(const SinkBarrier& /*barrier*/) override {
    barrier_us_ = last_us_;
    return PreparedOutput();
  }
  bool is_prepared() const override { return recent_.is_safe(barrier_us_); }
  bool needs_watching() const override { return !recent_.empty(); }
  Status watch() override { return judged(confirm()); }
  std::string warning() const override { return clock_.warning(); }
  void make_readable(OutputRow& row) override { statements_.make_readable(row); }

 private:
  using Write = RecentWrites::Write;
  static RecentWrites::Time now() { return std::chrono::steady_clock::now(); }
  static const std::string& bytes_of(const OutputRow& row) { return row.deletes ? *row.key : row.value; }

  Status connect(const TargetWriter& writer) {
    has_written_ = false;
    TRY_ASSIGN(node_, Connection::open(hosts_[host_], options_));
    TRY(statements_.prepare(*node_));
    TRY(clock_.take_over(*node_, statements_.keyspace(), writer));
    if (std::exchange(process_, clock_.process()) != clock_.process()) recent_.reopen();
    return {};
  }

  /// After an error, chooses the host of the next connection. One that has taken rows gets another chance unless it
  /// hangs, because a change of hosts means sending the recent rows again.
  Status judged(const Status& status) {
    if (status) return {};
    Error error(status.code(), kSystem, hosts_[host_].to_string() + ": " + status.error().detail);
    if (error.code == ErrorCode::not_enough_replicas) recent_.reopen();
    if (!has_written_ || error.code == ErrorCode::request_timed_out) host_ = (host_ + 1) % hosts_.size();
    node_.reset();
    return error;
  }

  Status add(std::span<const OutputRow> rows) {
    TRY(confirm());
    while (recent_.is_full()) {
      std::this_thread::sleep_for(RecentWrites::kSafeAfter / 10);
      TRY(confirm());
    }
    const int step_us = statements_.writes_lists() ? kListAttemptsMax : 1;
    TRY_ASSIGN(int64_t next_us, clock_.reserve(*node_, rows.size() * static_cast<size_t>(step_us)));
    for (const OutputRow& row : rows) {
      last_us_ = std::exchange(next_us, next_us + step_us);
      Write& write = recent_.add(bytes_of(row), row.deletes, last_us_);
      if (step_us > 1) write.attempts = 0;
      unreported_.push_back(&write);
    }
    return {};
  }

  Status confirm() {
    CHECK(unreported_.empty(), "only reported writes are forgotten", unreported_.size());
    TRY(send());
    const RecentWrites::Time asked = now();
    TRY(clock_.read(*node_));
    recent_.confirm(asked);
    return {};
  }

  /// Completes all writes.
  Status send() {
    for (std::vector<Write*> open; !(open = recent_.open(kTargetRowsMax)).empty();) {
      std::vector<Request> requests;
      std::vector<Write*> sent;
      for (Write* write : open) {
        const int attempt = write->attempts ? (*write->attempts)++ : 0;
        if (attempt >= kListAttemptsMax)
          return Error(ErrorCode::invalid_producer_epoch, kSystem,
                       "a row with a list was sent so often that it needs new timestamps");
        if (Result<Request> request = statements_.request(write->row, write->deletes, write->timestamp_us + attempt)) {
          requests.push_back(std::move(*request));
          sent.push_back(write);
        } else {
          write->outcome = request.error();
          write->completed = now();
        }
      }
      TRY(node_->run(requests, [&](const Response& response) { return complete(*sent[response.stream], response); }));
    }
    return {};
  }

  Status complete(Write& write, const Response& response) {
    if (response.status && response.opcode != Opcode::result) return unexpected_response();
    if (!response.status && response.status.code() != ErrorCode::invalid_record) return response.status;
    write.outcome = response.status;
    write.completed = now();
    has_written_ = true;
    return {};
  }

  ConnectionOptions options_;
  std::vector<io::Endpoint> hosts_;
  size_t host_ = 0;
  std::unique_ptr<Connection> node_;
  bool has_written_ = false;  // on this connection
  std::string process_;       // that has completed the recent writes; empty before the first connection
  Statements statements_;
  WriteClock clock_;
  RecentWrites recent_;
  std::deque<const Write*> unreported_;   // write() has yet to return their outcomes
  int64_t last_us_ = 0, barrier_us_ = 0;  // the timestamps of the last row, and of the last one before a barrier
};

}  // namespace
}  // namespace cassandra

MadeTarget make_cassandra_target(const TargetSetup& setup) {
  TRY_ASSIGN(const CassandraOptions options, cassandra_options(*setup.table.outside));
  TRY_ASSIGN(auto connection, cassandra::ConnectionOptions::of(setup, options.tls));
  return std::unique_ptr<Target>(std::make_unique<cassandra::CassandraTarget>(setup, options, std::move(connection)));
}

}  // namespace weir::processor
