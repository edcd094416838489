#include "tools/drill/report.h"

#include <fmt/ranges.h>

#include "base/text/json_writer.h"

namespace weir::drill {
namespace {

double seconds(int64_t ms) { return static_cast<double>(ms) / 1000; }

struct Line {
  int64_t at_ms;
  std::string text;
};

/// Partitions that change to the same state at nearly the same time share a line.
std::vector<Line> timeline(const Report& r) {
  std::vector<Line> out;
  std::vector<bool> told(r.changes.size());
  for (size_t i = 0; i < r.changes.size(); ++i) {
    if (told[i]) continue;
    const LeaderChange& change = r.changes[i];
    std::vector<PartitionId> partitions;
    for (size_t j = i; j < r.changes.size() && r.changes[j].at_ms <= change.at_ms + 100; ++j) {
      if (told[j] || !r.changes[j].same_state(change)) continue;
      told[j] = true;
      partitions.push_back(r.changes[j].partition);
    }
    std::ranges::sort(partitions);
    out.push_back(
        {change.at_ms,
         fmt::format("  partition{} {}: {}, in sync {}", partitions.size() == 1 ? "" : "s", fmt::join(partitions, ","),
                     change.leader < 0 ? "no leader" : fmt::format("leader {}", change.leader),
                     change.isr.empty() ? "none" : fmt::format("{}", fmt::join(change.isr, ",")))});
  }
  for (const Round& round : r.rounds) {
    out.push_back({round.begin_ms, round.fault});
    out.push_back({round.end_ms, "the fault ends"});
    if (round.healed_ms > 0) out.push_back({round.healed_ms, "every replica is in sync again"});
  }
  std::stable_sort(out.begin(), out.end(), [](const Line& a, const Line& b) { return a.at_ms < b.at_ms; });
  return out;
}

Outage worst(const std::vector<Round>& rounds) {
  Outage out;
  for (const Round& r : rounds) {
    out.led_ms = std::max(out.led_ms, r.outage.led_ms);
    out.others_ms = std::max(out.others_ms, r.outage.others_ms);
    out.all_ms = std::max(out.all_ms, r.outage.all_ms);
    out.led_partitions = std::max(out.led_partitions, r.outage.led_partitions);
    out.other_partitions = std::max(out.other_partitions, r.outage.other_partitions);
  }
  return out;
}

void write_outage(JsonWriter& w, const Outage& o) {
  w.key("unavailable_ms").begin_object();
  w.field("led_by_victim", o.led_partitions > 0 ? std::optional(o.led_ms) : std::nullopt);
  w.field("others", o.other_partitions > 0 ? std::optional(o.others_ms) : std::nullopt);
  w.field("all", o.all_ms).end_object();
}

}  // namespace

std::string Report::text() const {
  std::string out = fmt::format("Drill {}: {}. {} nodes, {} partitions, {:.1f} s.\n", drill,
                                passed() ? "passed" : "FAILED", nodes, partitions, seconds(duration_ms));
  for (const std::string& problem : problems) out += fmt::format("  {}\n", problem);
  if (read_back) {
    out += fmt::format("\n  Acknowledged  {} records: {} lost, {} doubled, {} reordered, {} torn\n",
                       records.acknowledged, records.lost, records.doubled, records.reordered, records.torn);
    out += fmt::format("  Read          {} records meanwhile: {} are gone now\n", records.read, records.vanished);
  } else {
    out += fmt::format("\n  Acknowledged  {} records; whether they are still there is unknown\n", records.acknowledged);
  }
  out += fmt::format("  Group         {} commits: {} times an older offset was seen\n", commits, commits_went_back);
  if (const auto& t = transactions)
    out += fmt::format(
        "  Transactions  {} committed, {} aborted: {} lost, {} partial, {} aborted ones seen, {} out of order\n",
        t->committed, t->aborted, t->lost, t->partial, t->aborted_seen, t->out_of_order);
  if (job)
    out += fmt::format("  Job           {} windows: {} missing, {} wrong, {} doubled\n", job->windows, job->missing,
                       job->wrong, job->doubled);
  if (read_back) {
    for (const std::string& example : records.examples) out += fmt::format("    {}\n", example);
  }
  if (job) {
    for (const std::string& example : job->examples) out += fmt::format("    {}\n", example);
  }
  if (!kept_dir.empty()) out += fmt::format("  The nodes' data and logs are in {}\n", kept_dir);
  if (rounds.empty()) return out;
  out += "\n  Longest time without an acknowledgement, in ms, by partitions\n";
  out += fmt::format("  {:<44} {:>12} {:>8} {:>8}\n", "", "led by it", "others", "all");
  for (const Round& r : rounds) {
    out += fmt::format("  {:<44} {:>12} {:>8} {:>8}\n", r.fault,
                       r.outage.led_partitions > 0 ? std::to_string(r.outage.led_ms) : "-",
                       r.outage.other_partitions > 0 ? std::to_string(r.outage.others_ms) : "-", r.outage.all_ms);
  }
  out += "\n  Timeline, in s\n";
  for (const Line& line : timeline(*this)) out += fmt::format("  {:>7.2f}  {}\n", seconds(line.at_ms), line.text);
  return out;
}

std::string Report::json() const {
  JsonWriter w;
  w.begin_object()
      .field("drill", drill)
      .field("passed", passed())
      .field("topic", topic)
      .field("nodes", nodes)
      .field("partitions", partitions)
      .field("duration_ms", duration_ms);
  auto known = [&](int64_t count) { return read_back ? std::optional(count) : std::nullopt; };
  w.field("acknowledged", records.acknowledged)
      .field("lost", known(records.lost))
      .field("doubled", known(records.doubled))
      .field("reordered", known(records.reordered))
      .field("torn", known(records.torn));
  w.field("read", records.read).field("vanished", known(records.vanished));
  w.field("examples", read_back ? records.examples : std::vector<std::string>());
  w.key("group").begin_object().field("commits", commits).field("went_back", commits_went_back).end_object();
  w.key("transactions");
  if (const auto& t = transactions)
    w.begin_object()
        .field("committed", t->committed)
        .field("aborted", t->aborted)
        .field("lost", t->lost)
        .field("partial", t->partial)
        .field("aborted_seen", t->aborted_seen)
        .field("out_of_order", t->out_of_order)
        .end_object();
  else
    w.null();
  w.key("job");
  if (job)
    w.begin_object()
        .field("windows", job->windows)
        .field("missing", job->missing)
        .field("wrong", job->wrong)
        .field("doubled", job->doubled)
        .field("examples", job->examples)
        .end_object();
  else
    w.null();
  write_outage(w, worst(rounds));
  w.key("rounds").begin_array();
  for (const Round& r : rounds) {
    w.begin_object().field("fault", r.fault).field("begin_ms", r.begin_ms).field("end_ms", r.end_ms);
    w.field("healed_ms", r.healed_ms > 0 ? std::optional(r.healed_ms) : std::nullopt);
    write_outage(w, r.outage);
    w.end_object();
  }
  w.end_array().key("timeline").begin_array();
  for (const LeaderChange& c : changes) {
    w.begin_object().field("at_ms", c.at_ms).field("partition", c.partition).field("leader", c.leader);
    w.field("isr", c.isr).end_object();
  }
  w.end_array().field("problems", problems).field("kept_dir", kept_dir).end_object();
  return w.take();
}

}  // namespace weir::drill
