#include "tools/drill/store_check.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/topic_tiers.h"

namespace weir::drill {
namespace {

constexpr int64_t kAskEveryMs = 300;

struct DiagnosedProblems {
  struct Problem {
    std::string kind, message;
    void fields(JsonFields& v) const { v.field("kind", kind).field("message", message); }
  };
  std::vector<Problem> problems;
  void fields(JsonFields& v) const { v.field("problems", problems); }
};

client::ClientOptions without_patience(client::ClientOptions options) {
  options.retry_ms = 200;
  return options;
}

}  // namespace

StoreCheck::StoreCheck(client::ClientOptions options, std::string topic, const Load& load, const Stopwatch& watch)
    : client_(without_patience(std::move(options))), tp_{std::move(topic), 0}, load_(load), watch_(watch) {}

bool StoreCheck::is_due() {
  if (watch_.ms() < due_ms_) return false;
  due_ms_ = watch_.ms() + kAskEveryMs;
  return true;
}

bool StoreCheck::has_old_records() {
  if (!is_due()) return false;
  const auto tiers = manage::describe_tiers(client_, tp_.topic);
  const auto* found = tiers ? tiers->find(tp_.partition) : nullptr;
  if (found == nullptr) return false;
  if (!first_tier_end_) first_tier_end_ = found->tier.end;
  if (found->tier.local_start <= first_tier_end_) return false;
  wanted_ = first_tier_end_;
  old_reader_.assign(tp_, *wanted_);
  return true;
}

void StoreCheck::read_old() {
  if (!began_ms_) began_ms_ = watch_.ms();
  if (!wanted_ || read_ms_ || problem) return;
  const auto count = old_reader_.poll([this](const TopicPartition&, const wire::RecordView& record) {
    if (record.offset != wanted_)
      problem = fmt::format("a reader of old records asked for offset {}, and got {}", *wanted_, record.offset);
    read_ms_ = watch_.ms();
    return false;
  });
  if (count.code() == ErrorCode::offset_out_of_range)
    problem = "a reader of old records was told to skip them: " + manage::explain(count.error());
}

bool StoreCheck::is_diagnosed() {
  read_old();
  if (is_diagnosed_ || !is_due()) return is_diagnosed_;
  const auto body = client::call_route(client_, "", {"GET", "/v1/health"});
  const auto diagnosis = body ? JsonFields::parse<DiagnosedProblems>(*body) : DiagnosedProblems();
  if (!diagnosis) return false;
  const auto found = std::ranges::find(diagnosis->problems, "store_failing", &DiagnosedProblems::Problem::kind);
  is_diagnosed_ = found != diagnosis->problems.end();
  if (is_diagnosed_)
    notes.push_back(fmt::format("after {} s, `weir health` said: {}", (watch_.ms() - began_ms_.value_or(0)) / 1000,
                                found->message));
  return is_diagnosed_;
}

bool StoreCheck::serves_recent() {
  read_old();
  const std::vector<Offset> read = load_.workload.read_up_to();
  if (!recent_since_ms_) {
    recent_since_ms_ = watch_.ms();
    recent_from_ = read;
  }
  if (!load_.healed_since(*recent_since_ms_) || !std::ranges::equal(recent_from_, read, std::less())) return false;
  notes.emplace_back("writers and readers of recent records went on in every partition");
  return true;
}

bool StoreCheck::has_read_old() {
  const bool had_read = read_ms_.has_value();
  read_old();
  if (read_ms_ && !problem)
    notes.push_back(had_read ? "a reader of old records got them from a node's cache, so its wait was not checked"
                             : fmt::format("a reader of old records waited for {} s, and then continued at its offset",
                                           (*read_ms_ - began_ms_.value_or(0)) / 1000));
  return read_ms_ || problem;
}

}  // namespace weir::drill
