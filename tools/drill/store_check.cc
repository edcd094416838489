#include "tools/drill/store_check.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "tools/admin/client/consumer.h"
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
    : options_(std::move(options)),
      client_(without_patience(options_)),
      tp_{std::move(topic), 0},
      load_(load),
      watch_(watch) {}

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
  return found->tier.local_start > first_tier_end_;
}

void StoreCheck::start_old_reader() {
  began_ms_ = watch_.ms();
  old_read_ = std::async(std::launch::async, [this, offset = first_tier_end_.value_or(0)] { return read_old(offset); });
}

Result<int64_t> StoreCheck::read_old(Offset offset) {
  client::ClientOptions options = options_;
  options.stop = &ends_;
  options.retry_pause_ms_max = 200;
  client::Client client(std::move(options));
  client::Consumer consumer(client, {.read_committed = false});
  consumer.assign(tp_, offset);
  std::optional<Offset> got;
  while (!got && !ends_) {
    const auto count = consumer.poll([&](const TopicPartition&, const wire::RecordView& record) {
      got = record.offset;
      return false;
    });
    if (!count && !error_is_retriable(count.code())) return count.error();
  }
  if (got == offset) return watch_.ms();
  return manage::failed(fmt::format("it asked for offset {}, and got {}", offset, got.value_or(kNoOffset)));
}

bool StoreCheck::is_diagnosed() {
  last_look_ms_ = watch_.ms();
  if (is_diagnosed_ || !is_due()) return is_diagnosed_;
  const auto body = client::call_route(client_, "", {"GET", "/v1/health"});
  const auto diagnosis = body ? JsonFields::parse<DiagnosedProblems>(*body) : DiagnosedProblems();
  if (!diagnosis) return false;
  const auto found = std::ranges::find(diagnosis->problems, "store_failing", &DiagnosedProblems::Problem::kind);
  is_diagnosed_ = found != diagnosis->problems.end();
  if (is_diagnosed_)
    notes.push_back(
        fmt::format("after {} s, `weir health` said: {}", (watch_.ms() - began_ms_) / 1000, found->message));
  return is_diagnosed_;
}

bool StoreCheck::serves_recent() {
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
  if (old_read_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return false;
  if (const Result<int64_t> read_ms = old_read_.get(); !read_ms)
    problem = "a reader of old records did not wait for them: " + manage::explain(read_ms.error());
  else if (*read_ms < last_look_ms_)
    notes.emplace_back("a reader of old records got them from a node's cache, so its wait was not checked");
  else
    notes.push_back(fmt::format("a reader of old records waited for {} s, and then continued at its offset",
                                (*read_ms - began_ms_) / 1000));
  return true;
}

}  // namespace weir::drill
