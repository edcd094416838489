#include "broker/diagnosis/losses/loss_account.h"

#include <algorithm>
#include <functional>
#include <tuple>

#include "base/util/check.h"

namespace weir::broker {
namespace {

constexpr size_t kSharedSources = 61;
constexpr int64_t kLossFigureMax = int64_t{1} << 53;  // the sum over an account's sources cannot overflow

bool keeps_limits(const LossAccount::Source& s) {
  return s.acknowledged_total >= 0 && s.acknowledged_total <= s.total && s.total <= kLossFigureMax && s.severity >= 0 &&
         s.severity <= static_cast<int32_t>(service::Severity::critical);
}

}  // namespace

void LossAccount::Source::merge(const Source& other) {
  acknowledged_mark = std::max(acknowledged_mark, other.acknowledged_mark);
  acknowledged_total = std::max(acknowledged_total, other.acknowledged_total);
  if (mark == other.mark || std::min(mark, other.mark) > acknowledged_mark) {
    since_ms = std::min(since_ms, other.since_ms);
    severity = std::max(severity, other.severity);
  } else if (other.mark > mark) {
    since_ms = other.since_ms;
    severity = other.severity;
  }
  if (other.mark >= mark) grew_ms = other.mark > mark ? other.grew_ms : std::min(grew_ms, other.grew_ms);
  mark = std::max(mark, other.mark);
  total = std::max(total, other.total);
}

bool LossAccount::add(const service::Loss& loss, WallMillis now) {
  if (loss.mark < 0) return false;
  std::string name = loss.source;
  const auto place = [&] { return std::ranges::lower_bound(sources, name, {}, &Source::name); };
  const auto is_new = [&] { return place() == sources.end() || place()->name != name; };
  const auto oldest = [&] { return std::ranges::min_element(sources, {}, &Source::grew_ms); };
  while (!is_new() && place()->mark == kWithdrawn) name += '+';
  // A recent source may still be reported, and would count as new each time that it was forgotten. So further sources
  // share a few marks, which makes their count too low.
  if (is_new() && sources.size() >= kSourcesMax - kSharedSources && now - kFadeMs < oldest()->grew_ms) {
    size_t shared = 0;
    for (const char c : name) shared = (shared * 31 + static_cast<uint8_t>(c)) % kSharedSources;
    name = "*" + std::to_string(shared);
  }
  if (is_new()) {
    if (sources.size() == kSourcesMax) sources.erase(oldest());
    sources.insert(place(), {name});
  }
  Source& source = *place();
  if (loss.mark <= source.mark) return false;
  if (const auto shown = finding(now); !shown || loss.severity >= shown->severity) {
    std::tie(detail, topic, group, job) = std::tie(loss.detail, loss.about.topic, loss.about.group, loss.about.job);
    detail_ms = std::clamp(now, std::min(detail_ms + 1, kLossFigureMax), kLossFigureMax);
  }
  if (!source.is_open(now)) {
    source.acknowledge();  // what has faded does not count again
    source.since_ms = now;
    source.severity = 0;
  }
  const int64_t more = source.mark < 0 ? loss.count : std::min(loss.count, loss.mark - source.mark);
  source.total += std::clamp<int64_t>(more, 0, kLossFigureMax - source.total);
  source.mark = loss.mark;
  source.grew_ms = now;
  source.severity = std::max(source.severity, static_cast<int32_t>(loss.severity));
  return true;
}

void LossAccount::merge(const LossAccount& other) {
  CHECK(kind == other.kind && subject == other.subject, "only copies of one account merge", kind, other.kind);
  const auto text = [](auto& a) { return std::tie(a.detail_ms, a.detail, a.topic, a.group, a.job); };
  if (text(*this) < text(other)) text(*this) = text(other);
  acknowledged_ms = std::max(acknowledged_ms, other.acknowledged_ms);
  job_created_ms = std::max(job_created_ms, other.job_created_ms);
  for (const Source& source : other.sources) {
    const auto at = std::ranges::lower_bound(sources, source.name, {}, &Source::name);
    if (at != sources.end() && at->name == source.name)
      at->merge(source);
    else
      sources.insert(at, source);
  }
  while (sources.size() > kSourcesMax) sources.erase(std::ranges::min_element(sources, {}, &Source::grew_ms));
}

void LossAccount::acknowledge(WallMillis now) {
  for (Source& source : sources) source.acknowledge();
  acknowledged_ms = std::max(acknowledged_ms, now);
}

std::vector<const LossAccount::Source*> LossAccount::shown_sources(WallMillis now) const {
  const bool matters = std::ranges::any_of(sources, [&](const Source& s) { return s.is_open(now) && s.severity > 0; });
  std::vector<const Source*> out;
  for (const Source& source : sources)
    if (source.is_open(now) && (source.severity > 0 || !matters)) out.push_back(&source);
  return out;
}

std::optional<service::Finding> LossAccount::finding(WallMillis now) const {
  const std::vector<const Source*> shown = shown_sources(now);
  if (shown.empty()) return std::nullopt;
  service::Finding out{kind, subject, detail, service::Severity::info, now, 0, {topic, group, job}};
  for (const Source* source : shown) {
    out.severity = std::max(out.severity, static_cast<service::Severity>(source->severity));
    out.count += source->total - source->acknowledged_total;
    out.since_ms = std::min(out.since_ms, source->since_ms);
  }
  return out;
}

bool LossAccount::is_valid() const {
  return !kind.empty() && detail_ms <= kLossFigureMax && sources.size() <= kSourcesMax &&
         std::ranges::all_of(sources, keeps_limits);
}

void LossAccount::check_invariants() const {
  CHECK(sources.size() <= kSourcesMax, "other nodes can read the account", kind, sources.size());
  CHECK(std::ranges::adjacent_find(sources, std::greater_equal(), &Source::name) == sources.end(),
        "the sources are sorted, and none counts twice", kind, subject);
  for (const Source& source : sources)
    CHECK(keeps_limits(source), "no more is acknowledged than was lost", kind, source.acknowledged_total, source.total);
}

}  // namespace weir::broker
