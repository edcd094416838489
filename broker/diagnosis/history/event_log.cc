#include "broker/diagnosis/history/event_log.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/cluster/own_topics.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/util/shares.h"
#include "base/views/event_text.h"

namespace weir::broker {
namespace {

using service::EventKind;
using service::EventView;

constexpr size_t kOpenLinesMax = 64;  // how far back an event looks for its line

std::pair<bool, std::string_view> users_first(const std::string& topic) { return {is_unlisted_topic(topic), topic}; }

bool are_opposite_changes(const EventView& a, const EventView& b) {
  if (a.kind == EventKind::leader_change) return b.kind == a.kind && a.node == b.former_node && a.former_node == b.node;
  const auto of_isr = [](EventKind kind) { return kind == EventKind::isr_shrink || kind == EventKind::isr_expand; };
  return of_isr(a.kind) && of_isr(b.kind) && a.kind != b.kind && a.node == b.node;
}

}  // namespace

EventLog::Line* EventLog::line_for(const Event& event) {
  const bool partitions = is_about_partitions(event.kind);
  if (event.topics.empty() || (!partitions && !is_about_topics(event.kind))) return nullptr;
  const auto change = [](const Event& e) { return std::tie(e.kind, e.state, e.node, e.former_node); };
  for (size_t back = 1; back <= std::min(lines_.size(), kOpenLinesMax); ++back) {
    Line& line = lines_[lines_.size() - back];
    const Event& e = line.event;
    // What follows a node's loss or return has that as its cause.
    if (partitions && (e.kind == EventKind::node_up || e.kind == EventKind::node_down)) return nullptr;
    // A partition may be changing for the second time, and must not count twice in one line.
    if (e.time_ms != event.time_ms && are_opposite_changes(e, event)) return nullptr;
    if (!partitions && is_about_topics(e.kind) && std::ranges::count(e.topics, event.topics[0]) > 0) return nullptr;
    if (change(e) != change(event) || e.topics.empty()) continue;
    if (!partitions && users_first(e.topics[0]).first != users_first(event.topics[0]).first) continue;
    const WallMillis after_ms = event.time_ms - (partitions ? e.time_ms : line.grown_ms);
    return std::abs(after_ms) < kJoinMs ? &line : nullptr;
  }
  return nullptr;
}

void EventLog::add(Event event) {
  last_seq_ = event.seq = event.seq > 0 ? event.seq : last_seq_ + 1;
  if (event.topic && event.topics.empty()) event.topics = {*event.topic};
  const WallMillis time_ms = event.time_ms;
  Shares::trim(lines_, kLinesKept, [](const Line& l) { return service::event_kind_name(l.event.kind); });
  Line* line = line_for(event);
  if (!line) return lines_.push_back({std::move(event), time_ms});
  Event& e = line->event;
  line->grown_ms = time_ms;
  e.count = static_cast<int32_t>(std::min<int64_t>(int64_t{e.count} + event.count, INT32_MAX));
  for (std::string& topic : event.topics) {
    const auto at = std::ranges::lower_bound(e.topics, users_first(topic), {}, users_first);
    if (at == e.topics.end() || *at != topic) e.topics.insert(at, std::move(topic));
  }
  if (e.topics.size() > kTopicsKept) e.topics.resize(kTopicsKept);
  if (e.topics.size() > 1) e.topic.reset();
  e.partition = e.partitions = std::nullopt;
  e.text.clear();
}

void EventLog::trim(uint64_t first_seq) {
  while (!lines_.empty() && lines_.front().event.seq < first_seq) lines_.pop_front();
}

template <class Wanted>
std::vector<EventLog::Event> EventLog::select(const std::vector<Event>& pending, const Wanted& wanted) const {
  const auto open = lines_.end() - static_cast<ptrdiff_t>(std::min(lines_.size(), kOpenLinesMax));
  EventLog newest;
  newest.lines_.assign(open, lines_.end());
  newest.last_seq_ = last_seq_;
  for (const Event& event : pending) newest.add(event);
  std::vector<const Event*> all;
  for (auto line = lines_.begin(); line != open; ++line) all.push_back(&line->event);
  for (const Line& line : newest.lines_) all.push_back(&line.event);
  // What a node has kept while it could not write comes late in the log.
  std::ranges::stable_sort(all, {}, &Event::time_ms);
  std::vector<Event> out;
  for (auto event = all.rbegin(); event != all.rend(); ++event) {
    if (!wanted(**event)) continue;
    Event& copy = out.emplace_back(**event);
    if (copy.text.empty()) copy.text = sentence_of(copy);
  }
  std::ranges::reverse(out);
  return out;
}

std::vector<EventLog::Event> EventLog::between(WallMillis from_ms, WallMillis to_ms, size_t limit,
                                               const std::vector<Event>& pending,
                                               const std::function<bool(const Event&)>& shown) const {
  size_t found = 0;
  return select(pending, [&](const Event& e) {
    return e.time_ms >= from_ms && e.time_ms <= to_ms && found < limit && (!shown || shown(e)) && found++ < limit;
  });
}

std::vector<EventLog::Event> EventLog::recent(size_t each_max, const std::vector<Event>& pending) const {
  size_t partitions = 0, others = 0;
  return select(pending,
                [&](const Event& e) { return (is_about_partitions(e.kind) ? partitions : others)++ < each_max; });
}

std::string event_json(const EventView& event) {
  EventView stored = event;
  stored.seq = 0;  // the record's offset takes its place
  if (stored.text.empty()) stored.text = sentence_of(stored);
  JsonWriter out;
  stored.fields(out.begin_object());
  if (stored.job) out.field("scope", stored.scope);
  return out.end_object().take();
}

std::optional<EventView> parse_event(std::string_view json) {
  EventView e;
  std::string kind;
  const Status parsed = JsonFields::parse(json, JsonFields::Check::types, [&](JsonFields& v) {
    v.field("time_ms", e.time_ms).field("kind", kind).field("text", e.text).field("topic", e.topic);
    v.field("partition", e.partition).field("node", e.node).field("former_node", e.former_node);
    v.field("state", e.state).field("count", e.count).field("topics", e.topics).field("partitions", e.partitions);
    v.field("job", e.job).field("reason", e.reason).field("scope", e.scope);
    v.field("subject", e.subject).field("severity", e.severity);
  });
  if (!parsed || e.text.empty() || e.count < 1 || !is_plausible_time(e.time_ms)) return std::nullopt;
  for (uint8_t k = 0; k < static_cast<uint8_t>(EventKind::other); ++k)
    if (service::event_kind_name(static_cast<EventKind>(k)) == kind) e.kind = static_cast<EventKind>(k);
  std::ranges::sort(e.topics, {}, users_first);
  return e;
}

}  // namespace weir::broker
