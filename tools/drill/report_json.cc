// Writes a report as JSON and reads it back; report.h declares both.
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "tools/drill/report.h"
#include "tools/drill/standard_client.h"

namespace weir::drill {
namespace {

struct GroupCounts {
  int64_t commits = 0, went_back = 0;
  template <class V>
  void fields(V& v) const {
    v.field("commits", commits).field("went_back", went_back);
  }
};

/// The fields that are written and read as they are.
template <class V>
void plain_fields(const Report& r, V& v) {
  v.field("drill", r.drill).field("id", r.id).field("run", r.run).field("phase", r.phase);
  v.field("started_ms", r.started_ms).field("hold_ms", r.hold_ms).field("mutation", r.mutation);
  v.field("topic", r.topic).field("nodes", r.nodes).field("partitions", r.partitions);
  v.field("duration_ms", r.duration_ms).field("transactions", r.transactions).field("job", r.job);
  v.field("problems", r.problems).field("notes", r.notes).field("kept_dir", r.kept_dir);
  v.field("stopped_early", r.stopped_early).field("overload", r.overload);
}

template <class V>
void timeline_fields(const Report& r, V& v) {
  v.field("rounds", r.rounds).field("timeline", r.changes).field("throughput", r.throughput).field("stalls", r.stalls);
}

}  // namespace

std::string Report::json(bool timeline) const {
  JsonWriter w;
  plain_fields(*this, w.begin_object());
  w.field("passed", passed()).field("outcome", outcome());
  const auto known = [&](int64_t count) { return read_back ? std::optional(count) : std::nullopt; };
  w.field("acknowledged", records.acknowledged).field("lost", known(records.lost));
  w.field("doubled", known(records.doubled)).field("reordered", known(records.reordered));
  w.field("torn", known(records.torn)).field("read", records.read).field("vanished", known(records.vanished));
  w.field("examples", read_back ? records.examples : std::vector<std::string>());
  w.field("group", GroupCounts{commits, commits_went_back});
  Outages longest = worst();
  if (!longest.weir) longest.weir.emplace();  // scripts rely on this object
  longest.fields(w);
  w.key("tuned_client_settings").begin_object();
  for (const auto& [client, settings] : tuned_settings()) {
    w.key(client).begin_object();
    for (const auto& [name, value] : settings) w.field(name, value);
    w.end_object();
  }
  w.end_object();
  if (timeline) timeline_fields(*this, w);
  return w.end_object().take();
}

Result<Report> Report::parse(std::string_view json) {
  Report r;
  std::string outcome;
  std::optional<int64_t> lost;
  GroupCounts group;
  TRY(JsonFields::parse(json, JsonFields::Check::types, [&](JsonFields& v) {
    plain_fields(r, v);
    timeline_fields(r, v);
    v.field("outcome", outcome).field("group", group).field("acknowledged", r.records.acknowledged).field("lost", lost);
    v.field("doubled", r.records.doubled).field("reordered", r.records.reordered).field("torn", r.records.torn);
    v.field("read", r.records.read).field("vanished", r.records.vanished).field("examples", r.records.examples);
  }));
  if (r.drill.empty()) return Error(ErrorCode::invalid_request, "JSON", "the field 'drill' is missing");
  for (const State state : {State::running, State::interrupted, State::died, State::finished}) {
    r.state = state;
    if (r.outcome() == outcome) break;
  }
  r.read_back = lost.has_value();
  r.records.lost = lost.value_or(0);
  r.commits = group.commits;
  r.commits_went_back = group.went_back;
  return r;
}

}  // namespace weir::drill
