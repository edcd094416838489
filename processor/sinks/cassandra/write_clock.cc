#include "processor/sinks/cassandra/write_clock.h"

#include <fmt/format.h>
#include <xxhash.h>

namespace weir::processor::cassandra {
namespace {

constexpr int64_t kClaimAgainUs = 60'000'000;

/// A bigint that is far from any overflow, times `unit`.
Result<int64_t> number_of_cell(const std::string& cell, int64_t unit = 1) {
  const int64_t number = cell.size() == sizeof(int64_t) ? load_be<int64_t>(as_bytes(cell).data()) : -1;
  if (number < 0 || number > INT64_MAX / 2 / unit) return unexpected_response();
  return number * unit;
}

}  // namespace

Status WriteClock::take_over(Connection& node, const std::string& keyspace, const TargetWriter& writer) {
  output_.clear();
  put_bytes(output_, writer.output);
  epoch_ = writer.epoch;
  TRY_ASSIGN(clock_,
             node.prepare(
                 "SELECT toUnixTimestamp(now()), host_id, gossip_generation FROM system.local WHERE key = 'local'", 0));
  TRY(read(node));
  table_ = keyspace + ".weir_outputs";
  return claim_or_warn(node);
}

Status WriteClock::claim_or_warn(Connection& node) {
  tried_us_ = last_us_;
  Status claimed = claim(node);
  if (claimed) warning_.clear();
  if (claimed.code() != ErrorCode::invalid_config) return claimed;
  warning_ = fmt::format(
      "after a failover, rows of the job's former node may replace newer ones, because it cannot use {}. Create that "
      "table and grant its use, as docs/use/cassandra.md shows. Cassandra says: {}",
      table_, claimed.error().detail);
  return {};
}

Status WriteClock::claim(Connection& node) {
  const std::string newest = "SELECT epoch, write_time FROM " + table_ + " WHERE output = ? LIMIT 2";
  Result<Prepared> prepared = node.prepare(newest, 1);
  if (prepared.code() == ErrorCode::invalid_config) {
    // Without a fixed id, two nodes that create the table at the same time disagree about it.
    TRY(node.ask(Request::query(
        fmt::format(
            "CREATE TABLE IF NOT EXISTS {} (output text, epoch bigint, write_time bigint, PRIMARY KEY (output, epoch)) "
            "WITH CLUSTERING ORDER BY (epoch DESC) AND ID = '77656972-0000-4000-8000-{:012x}'",
            table_, XXH3_64bits(table_.data(), table_.size()) >> 16),
        {})));
    prepared = node.prepare(newest, 1);
  }
  TRY_ASSIGN(newest_, prepared);
  TRY_ASSIGN(note_, node.prepare("INSERT INTO " + table_ + " (output, epoch, write_time) VALUES (?, ?, ?)", 3));
  TRY(check(node));
  TRY(node.ask(note()));
  return check(node);  // the previous host may have taken more timestamps meanwhile
}

Status WriteClock::read(Connection& node) {
  TRY_ASSIGN(const Response local, node.ask(clock_.execute(kConsistencyOne)));
  if (local.rows.size() != 1 || local.rows[0].size() != 3) return unexpected_response();
  TRY_ASSIGN(const int64_t now_us, number_of_cell(local.rows[0][0], 1000));
  last_us_ = std::max(last_us_, now_us);
  process_ = local.rows[0][1] + local.rows[0][2];
  return {};
}

Result<int64_t> WriteClock::reserve(Connection& node, size_t count) {
  if (!warning_.empty() && last_us_ - tried_us_ >= kClaimAgainUs) TRY(claim_or_warn(node));
  const int64_t first_us = last_us_ + 1;
  last_us_ += static_cast<int64_t>(count);
  if (warning_.empty()) TRY(check(node, {note()}));
  return first_us;
}

Request WriteClock::note() const {
  std::string values = output_;
  for (const int64_t number : {epoch_, last_us_}) {
    put_number<int32_t>(values, sizeof number);
    put_number(values, number);
  }
  return note_.execute(consistency_, values, last_us_);
}

Status WriteClock::check(Connection& node, std::vector<Request> requests) {
  requests.push_back(newest_.execute(consistency_, output_));
  TRY_ASSIGN(const std::vector<Response> responses, node.ask_all(requests));
  for (const std::vector<std::string>& host : responses.back().rows) {
    if (host.size() != 2) return unexpected_response();
    TRY_ASSIGN(const int64_t epoch, number_of_cell(host[0]));
    TRY_ASSIGN(const int64_t taken_us, number_of_cell(host[1]));
    if (epoch > epoch_) return Error(ErrorCode::invalid_producer_epoch, kSystem, "another node writes these rows");
    last_us_ = std::max(last_us_, taken_us);
  }
  return {};
}

}  // namespace weir::processor::cassandra
