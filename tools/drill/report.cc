#include "tools/drill/report.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "tools/drill/standard_client.h"

namespace weir::drill {
namespace {

double seconds(int64_t ms) { return static_cast<double>(ms) / 1000; }

std::vector<TimelineLine> timeline(const Report& r) {
  std::vector<TimelineLine> out = lines_of(r.changes);
  for (const Round& round : r.rounds) {
    out.push_back({round.begin_ms, round.fault});
    if (round.end_ms && round.end_ms != round.healed_ms) out.push_back({*round.end_ms, "the fault ends"});
    if (round.healed_ms) out.push_back({*round.healed_ms, "every replica is in sync again"});
  }
  std::ranges::stable_sort(out, {}, &TimelineLine::at_ms);
  return out;
}

std::optional<Outage> worse(const std::optional<Outage>& a, const std::optional<Outage>& b) {
  if (!a || !b) return a ? a : b;
  return Outage{std::max(a->led_ms, b->led_ms), std::max(a->others_ms, b->others_ms), std::max(a->all_ms, b->all_ms)};
}

std::string outage_table(const std::vector<Round>& rounds) {
  std::string out = "\n  Longest time without an acknowledgement, in ms, by partitions\n";
  out += fmt::format("  {:<44} {:>12} {:>8} {:>8}   client\n", "", "led by it", "others", "all");
  const auto cell = [](const std::optional<int64_t>& ms) { return ms ? std::to_string(*ms) : "-"; };
  const auto add = [&](std::string_view fault, const std::optional<Outage>& o, std::string_view client) {
    if (!o) return;
    out += fmt::format("  {:<44} {:>12} {:>8} {:>8}   {}\n", fault, cell(o->led_ms), cell(o->others_ms), o->all_ms,
                       client);
  };
  for (const Round& r : rounds) {
    add(r.fault, r.outages.weir, kWeirClientName);
    add("", r.outages.standard, kStandardClient.name);
    add("", r.outages.tuned, kTunedClient.name);
  }
  out += "\n  Tuned producer settings, which shorten the wait for a node that does not respond\n";
  for (const auto& [client, settings] : tuned_settings()) {
    out += fmt::format("  {:<12}", client);
    for (const auto& [name, value] : settings) out += fmt::format("  {}={}", name, value);
    out += '\n';
  }
  return out;
}

}  // namespace

std::vector<TimelineLine> lines_of(std::span<const LeaderChange> changes) {
  std::vector<TimelineLine> out;
  std::vector<bool> told(changes.size());
  for (size_t i = 0; i < changes.size(); ++i) {
    if (told[i]) continue;
    const LeaderChange& change = changes[i];
    std::vector<PartitionId> partitions;
    for (size_t j = i; j < changes.size() && changes[j].at_ms <= change.at_ms + 100; ++j) {
      if (told[j] || !changes[j].same_state(change)) continue;
      told[j] = true;
      partitions.push_back(changes[j].partition);
    }
    std::ranges::sort(partitions);
    out.push_back(
        {change.at_ms,
         fmt::format("  partition{} {}: {}, in sync {}", partitions.size() == 1 ? "" : "s", fmt::join(partitions, ","),
                     change.leader < 0 ? "no leader" : fmt::format("leader {}", change.leader),
                     change.isr.empty() ? "none" : fmt::format("{}", fmt::join(change.isr, ",")))});
  }
  return out;
}

std::string_view Report::outcome() const {
  if (state != State::finished)
    return state == State::running ? "running" : state == State::died ? "died" : "interrupted";
  const bool unharmed = read_back && records.ok() && commits_went_back == 0 && (!transactions || transactions->ok()) &&
                        (!job || job->ok()) && problems.empty();
  return !unharmed ? "failed" : rounds.empty() ? "inconclusive" : "passed";
}

Outages Report::worst() const {
  Outages out;
  for (const Round& r : rounds)
    out = {worse(out.weir, r.outages.weir), worse(out.standard, r.outages.standard), worse(out.tuned, r.outages.tuned)};
  return out;
}

std::string Report::text() const {
  std::string out = fmt::format("Drill {}: {}. {} nodes, {} partitions, {:.1f} s.\n", drill,
                                outcome() == "failed" ? "FAILED" : outcome(), nodes, partitions, seconds(duration_ms));
  for (const std::string& problem : problems) out += fmt::format("  {}\n", problem);
  if (stopped_early) out += "  it was stopped early, on request\n";
  for (const std::string& note : notes) out += fmt::format("  {}\n", note);
  if (read_back) {
    out += fmt::format("\n  Acknowledged  {} records: {} lost, {} doubled, {} reordered, {} torn\n",
                       records.acknowledged, records.lost, records.doubled, records.reordered, records.torn);
    out += fmt::format("  Read          {} records meanwhile: {} are gone now\n", records.read, records.vanished);
  } else {
    out += fmt::format("\n  Acknowledged  {} records; whether they are still there is unknown\n", records.acknowledged);
  }
  if (read_back || commits > 0)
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
  if (overload)
    out += overload->text();
  else if (worst().weir)
    out += outage_table(rounds);
  out += "\n  Timeline, in s\n";
  for (const TimelineLine& line : timeline(*this))
    out += fmt::format("  {:>7.2f}  {}\n", seconds(line.at_ms), line.text);
  return out;
}

}  // namespace weir::drill
