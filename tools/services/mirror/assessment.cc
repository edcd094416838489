#include "tools/services/mirror/assessment.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/service/owner.h"
#include "base/text/duration.h"
#include "base/text/printable.h"
#include "base/views/sight.h"
#include "tools/admin/manage/quantities.h"
#include "tools/services/mirror/state/group_claims.h"
#include "tools/services/mirror/state/records.h"
#include "tools/services/mirror/tasks/late_writes.h"

namespace weir::mirror {
namespace {

/// A long list keeps room for the first remark of each kind.
void remark(std::vector<Remark>& to, Remark what) {
  if (to.size() >= Assessment::kRemarksMax && std::ranges::count(to, what.kind, &Remark::kind) > 0) return;
  if (std::ranges::count(to, what.message, &Remark::message) == 0) to.push_back(std::move(what));
}

struct LagSum {
  int64_t lag = 0, records = 0, behind_ms = 0;
  bool any = false, complete = true;

  void add(const PartitionReport* p) {
    any = true;
    complete = complete && p && p->source_end && p->trouble.empty();
    if (!complete) return;
    lag += std::max<int64_t>(0, *p->source_end - std::max(p->copied, p->source_start));
    records += std::max<int64_t>(0, *p->source_end - p->source_start);
    behind_ms = std::max(behind_ms, p->behind_ms);
  }
  void put(CopyStatus& out) const {
    if (!any || !complete) return;
    out.lag = lag;
    out.behind_ms = behind_ms;
    out.progress = lag == 0 ? 1 : 1 - static_cast<double>(lag) / static_cast<double>(records);
  }
};

Remark standstill(const std::string& mirror, Phase phase) {
  if (phase == Phase::copying)
    return {"mirror_failing",
            "No node copies some of its partitions. They lack a leader, or their leader is in safe mode or cannot "
            "reach the source."};
  return {"copy_abandoned", fmt::format("`weir mirror {} {}` was interrupted; run it again.",
                                        phase == Phase::cutting ? "cutover" : "back", mirror)};
}

bool is_current(const MirrorFacts& f, const Incident& i) {
  return f.here.contains(i.topic) && f.here.at(i.topic).id.to_string() == i.topic_id;
}

void add_incidents(const MirrorFacts& f, MirrorStatus& out) {
  for (const Incident& i : incidents_of(*f.state, "deleted")) {
    const bool open = f.open_losses.contains(i.topic);
    if (!open && !is_current(f, i)) continue;
    remark(open ? out.problems : out.notes,
           {"records_uncopied",
            fmt::format(
                "The source deleted {} of {} before they were copied.{}", manage::count_text(i.count, "offset"),
                i.partition_name(),
                open ? fmt::format(" `weir health acknowledge records_uncopied {}` accepts the loss.", i.topic) : ""),
            i.topic});
  }
  for (const Incident& i : known_late_writes(*f.state)) {
    const char* lasts = i.group.empty() ? " This is reported until the mirror is stopped." : "";
    remark(out.problems, {"mirror_source_written", printable(late_write_text(i) + lasts), i.topic, i.group});
  }
}

/// Notes what harms nobody now, but needs a step before or during a cutover. Returns whether there is any.
bool add_obstacles(const MirrorFacts& f, MirrorStatus& out) {
  const auto is_copied = [&](const std::string& topic) {
    return f.state->topics.contains(topic) && f.state->topics.at(topic).phase == Phase::copying;
  };
  bool any = false;
  const auto add = [&](const std::string& text, const std::string& topic, const std::string& group = "") {
    remark(out.notes, {"mirror_incomplete", printable(text), topic, group});
    any = true;
  };
  for (const Incident& i : incidents_of(*f.state, "doubt"))
    if (is_current(f, i))
      add(fmt::format("The source compacted {} while the copy was behind, so the copy may keep deleted keys. "
                      "`weir mirror verify {}` tells.",
                      i.topic, out.name),
          i.topic);
  for (const auto& [name, topic] : f.state->topics)
    if (topic.gone && is_copied(name))
      add(fmt::format("The source has deleted {0}. The copy is kept until `weir topic delete {0}`.", name), name);
  for (const auto& [of, claim] : stored_claims(*f.state)) {
    const auto& [group, topic] = of;
    if (!is_copied(topic)) continue;
    if (claim.contested)
      add(fmt::format("group {}: {}", group, contest_text(of)), topic, group);
    else
      remark(out.notes, {"mirror_incomplete",
                         printable(fmt::format("group {}: it has read the copy, so it keeps its offsets here", group)),
                         "", group});
  }
  return any;
}

void add_rounds(const MirrorFacts& f, MirrorStatus& out) {
  if (!follows_source(*f.state)) return;
  const Activity& a = f.activity;
  const bool yields = std::ranges::any_of(a.tasks, [](const std::string& task) { return task != "verify"; });
  const std::string why = f.safe_mode ? "the node that runs mirrors is in safe mode" : a.sync_error;
  const bool explained = std::ranges::any_of(
      out.problems, [](const Remark& r) { return r.kind == "mirror_failing" && r.topic.empty(); });
  if (!explained && !yields && a.sync_age_ms >= (why.empty() ? Assessment::kRoundMsMax : Assessment::kPatienceMs))
    remark(out.problems,
           {"mirror_incomplete", fmt::format("Topics, groups, ACLs and schemas have not followed for {}: {}.",
                                             duration_text(a.sync_age_ms / 1000 * 1000),
                                             why.empty() ? "the source or this cluster responds too slowly" : why)});
  if (!a.synced) return;
  out.sync_age_ms = a.sync_age_ms;
  out.groups = a.synced->groups;
  out.acls = a.synced->acls;
  out.quotas = a.synced->quotas;
  out.schemas = a.synced->schemas;
  std::set<std::string> stopped;  // their copiers have said why
  for (const Remark& r : out.problems)
    if (r.kind == "mirror_halted" || r.kind == "mirror_failing") stopped.insert(r.topic);
  for (const Skipped& s : a.synced->skipped)
    if (s.topic.empty() || !stopped.contains(s.topic))
      remark(s.harmless ? out.notes : out.problems, {"mirror_incomplete", s.why, s.topic, s.group});
}

}  // namespace

bool follows_source(const State& state) {
  return state.topics.empty() ||
         std::ranges::any_of(state.topics, [](const auto& t) { return t.second.phase == Phase::copying; });
}

MirrorStatus Assessment::look(const MirrorFacts& facts) {
  const Definition& d = facts.state->definition;
  MirrorStatus out;
  out.name = d.name;
  out.from = d.from;
  out.pattern = d.topics;
  out.registry = d.registry;
  out.rate = d.rate;
  if (const auto owner = service::owner_of_field(d.owner)) out.owner = owner->who.principal;
  out.tasks = facts.activity.tasks;
  if (!facts.authorized && follows_source(*facts.state))
    remark(out.problems,
           {"mirror_failing",
            fmt::format("Its owner {} lacks Alter on the cluster. Grant it, or start the mirror again as another user.",
                        out.owner)});
  add_topics(facts, out);
  add_trend(facts, out);
  add_incidents(facts, out);
  const bool has_obstacles = add_obstacles(facts, out);
  add_rounds(facts, out);
  out.ready = is_caught_up(out) && !has_obstacles && out.problems.empty() && facts.activity.synced;
  return out;
}

bool Assessment::is_caught_up(const MirrorStatus& status) const {
  if (!status.lag || status.behind_ms > kReadyMs) return false;
  return static_cast<double>(*status.lag) <= copied_per_ms_ * kReadyMs;
}

void Assessment::add_topics(const MirrorFacts& facts, MirrorStatus& out) {
  auto odd_before = std::exchange(odd_since_ms_, {});
  LagSum all;
  Phase earliest = facts.state->topics.empty() ? Phase::copying : Phase::returned;
  for (const auto& [name, topic] : facts.state->topics) {
    const auto partitions = static_cast<PartitionId>(facts.here.contains(name) ? facts.here.at(name).partitions : 0);
    bool odd = (topic.phase == Phase::cutting || topic.phase == Phase::returning) && out.tasks.empty();
    LagSum sum;
    const PartitionReport* worst = nullptr;
    for (PartitionId p = 0; topic.phase == Phase::copying && !topic.gone && p < std::max(partitions, 1); ++p) {
      const auto found = facts.reports.find({name, p});
      const PartitionReport* report = found == facts.reports.end() ? nullptr : &found->second;
      sum.add(report);
      all.add(report);
      if (report && !report->trouble.empty() && (!worst || (report->halted && !worst->halted))) worst = report;
    }
    if (worst)
      remark(out.problems,
             {worst->halted ? "mirror_halted" : "mirror_failing", worst->trouble, worst->general ? "" : name});
    odd |= !sum.complete && !worst && facts.authorized && !topic.held;
    if (odd &&
        facts.now_ms - (odd_since_ms_[name] = odd_before.try_emplace(name, facts.now_ms).first->second) >= kPatienceMs)
      remark(out.problems, standstill(out.name, topic.phase));
    sum.put(out.topics.emplace_back(CopyStatus{name, phase_name(topic.phase), partitions}));
    earliest = std::min(earliest, topic.phase);
    out.partitions += partitions;
    ++out.topic_count;
  }
  all.put(out);
  out.phase = phase_name(earliest);
}

void Assessment::add_trend(const MirrorFacts& facts, MirrorStatus& out) {
  Sample now{facts.now_ms, static_cast<int64_t>(facts.reports.size()), out.lag.value_or(0)};
  for (const auto& [tp, report] : facts.reports) {
    now.copied += report.copied;
    now.bytes += report.bytes;
  }
  if (!pace_ || now.partitions == 0 || now.partitions != pace_->partitions || now.bytes < pace_->bytes) {
    pace_ = now;
    bytes_rate_.reset();
    copied_per_ms_ = gained_per_ms_ = 0;
  } else if (const int64_t ms = now.at_ms - pace_->at_ms; ms >= (bytes_rate_ > 0 ? 10'000 : 1500)) {
    copied_per_ms_ = static_cast<double>(std::max<int64_t>(0, now.copied - pace_->copied)) / static_cast<double>(ms);
    gained_per_ms_ = out.lag ? static_cast<double>(pace_->lag - now.lag) / static_cast<double>(ms) : 0;
    bytes_rate_ = static_cast<double>(now.bytes - pace_->bytes) * 1000 / static_cast<double>(ms);
    pace_ = now;
  }
  out.bytes_rate = bytes_rate_;
  if (!out.lag) return;
  if (now.lag == 0)
    out.left_ms = 0;
  else if (gained_per_ms_ > 0)
    out.left_ms = static_cast<int64_t>(std::min(static_cast<double>(now.lag) / gained_per_ms_, 1e15));
  if (!trend_ || now.lag == 0 || trend_->lag == 0 || now.partitions != trend_->partitions) {
    trend_ = now;
    behind_ = false;
  } else if (now.at_ms - trend_->at_ms >= kTrendMs) {
    behind_ = now.lag >= trend_->lag && now.copied - trend_->copied < trend_->lag;
    trend_ = now;
  }
  if (behind_)
    remark(out.problems, {"mirror_behind",
                          fmt::format("It lacks {}, and does not catch up. {}", manage::count_text(now.lag, "record"),
                                      out.rate > 0 ? "Start it again with a higher --rate."
                                                   : "Check the network, and the source's quotas.")});
}

MirrorStatus seen_by(MirrorStatus status, const auth::Rights& rights) {
  if (rights.unlimited()) return status;
  service::Sight sight(rights);
  const auto is_hidden = [&](const Remark& r) {
    return (!r.topic.empty() && !sight.sees_topic(r.topic)) || (!r.group.empty() && !sight.sees_group(r.group));
  };
  std::erase_if(status.topics, [&](const CopyStatus& topic) { return !sight.sees_topic(topic.name); });
  std::erase_if(status.notes, is_hidden);
  if (std::erase_if(status.problems, is_hidden) > 0)
    status.problems.push_back({"mirror_incomplete", "A topic or group that you may not describe has a problem."});
  if (!status.pattern.empty() && rights.who().principal != status.owner) status.pattern = service::kHiddenName;
  return status;
}

void add_findings_of(const MirrorStatus& status, std::vector<service::Finding>& out) {
  for (const Remark& r : status.problems) {
    if (r.kind == "records_uncopied") continue;  // the ledger reports it
    const std::string& part = r.group.empty() ? r.topic : r.group;
    out.push_back({.kind = r.kind,
                   .subject = part.empty() ? status.name : fmt::format("{} ({})", status.name, part),
                   .detail = r.message,
                   .about = {r.topic, r.group},
                   .next = "weir mirror status " + status.name});
  }
}

service::Loss loss_of(const std::string& mirror, const Incident& deleted) {
  return {
      .kind = "records_uncopied",
      .subject = deleted.topic,
      .source = fmt::format("{}/{}", deleted.topic_id, deleted.partition),
      .mark = deleted.count,
      .count = deleted.count,
      .detail = fmt::format(
          "Mirror {} has missed the offsets {} to {} of {}. Raise the retention at the source, or the mirror's --rate.",
          mirror, deleted.from, deleted.end - 1, deleted.partition_name()),
      .about = {deleted.topic}};
}

}  // namespace weir::mirror
