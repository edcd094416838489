#include "tools/services/mirror/copier_feed.h"

#include <fmt/format.h>

#include "base/metrics/exposition.h"
#include "base/text/diag.h"
#include "base/text/json_writer.h"
#include "tools/services/mirror/state/reports.h"
#include "tools/services/mirror/state/source.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {
namespace {

void word_trouble(const broker::CopyProgress& p, PartitionReport& out) {
  using enum broker::CopyTrouble;
  const auto say = [&](const char* what, const char* next) {
    out.trouble = fmt::format("{}{}{}. {}", fmt::format(fmt::runtime(what), p.tp.to_string()),
                              p.detail.empty() ? "" : ": ", p.detail, next);
  };
  out.general = p.trouble == unreachable || p.trouble == login || p.trouble == other_cluster;
  out.refused = p.trouble == login || p.trouble == denied;
  out.halted = p.trouble == diverged || p.trouble == recreated;
  switch (p.trouble) {
    case none:
      return;
    case unreachable:
      return say(
          "The source is unreachable",
          "Every node must reach the addresses that its brokers advertise. If it is lost, cut over with --force.");
    case login:
      return say("TLS or the login at the source fails", "Start the mirror again with a corrected --from-config.");
    case denied:
      return say("The source refuses reads of {}", "Give the mirror's user Read on the topic there.");
    case other_cluster:
      return say("Another cluster responds at the source's address", "Start the mirror again with the right --from.");
    case missing:
      return say("Partition {} seems to be deleted at the source",
                 "Delete the topic here, or keep it by a cutover with --force.");
    case recreated:
      return say("Partition {}", kCopyAfresh);
    case truncated:
    case diverged:
      return say("The source has truncated {}", kCopyAfresh);
    case unreadable:
      return say("The source's records of {} cannot be read",
                 "The copy continues once the source has repaired or deleted them.");
    case unsettled:
      return say("Partition {}", kCopyAfresh);
    case local:
      return say("This cluster does not take the records of {}", "See its other problems.");
  }
}

PartitionReport partition_report(const broker::CopyProgress& p, const Uuid& topic_id) {
  PartitionReport out;
  out.mirror = p.mirror;
  out.topic = p.tp.topic;
  out.topic_id = topic_id.to_string();
  out.partition = p.tp.partition;
  out.copied = p.copied;
  out.source_start = std::max<Offset>(p.source_start, 0);
  if (p.following && p.source_end != kNoOffset) out.source_end = p.source_end;
  out.behind_ms = std::chrono::duration_cast<std::chrono::milliseconds>(p.behind).count();
  out.bytes = static_cast<int64_t>(p.bytes);
  word_trouble(p, out);
  return out;
}

}  // namespace

CopierFeed::CopierFeed(service::Node& node, const Host& host, StateStore& store)
    : node_(node), host_(host), store_(store) {
  metadata_ = node.on_metadata([this] {
    if (rights_version_ != node_.authority.version()) feed();
  });
}

void CopierFeed::feed() {
  if (node_.safe_mode) return;
  rights_version_ = node_.authority.version();
  const auto is_gone = [&](const auto& entry) { return !store_.find(entry.first); };
  std::erase_if(credentials_, is_gone);
  std::erase_if(copied_bytes_, is_gone);
  std::map<std::string, broker::CopySource> sources;
  for (const auto& [name, state] : store_.snapshot()) {
    const Definition& d = state->definition;
    const auto security = security_for(d);
    const auto bootstrap = bootstrap_of(d);
    if (!security || !bootstrap || !is_authorized(node_, d)) continue;
    broker::CopySource source{*bootstrap, security->tls, security->sasl, d.source_cluster_id, d.rate};
    for (const auto& [topic, t] : state->topics)
      if (t.phase == Phase::copying && !t.held && !t.gone) source.topics[topic] = {t.source_id, t.starts};
    for (const Incident& incident : incidents_of(*state, "diverged"))
      if (const auto id = Uuid::parse(incident.topic_id)) source.diverged[{*id, incident.partition}] = incident.from;
    if (!source.topics.empty()) sources[name] = std::move(source);
  }
  if (!copier_ && !sources.empty()) copier_ = host_.make_copier(std::bind_front(&CopierFeed::record, this));
  if (copier_) copier_->set_sources(std::move(sources));
}

std::shared_ptr<const client::Security> CopierFeed::security_for(const Definition& definition) {
  const auto [entry, is_new] = credentials_.try_emplace(definition.name);
  if (!is_new && entry->second.secrets == definition.secrets) return entry->second.loaded;
  entry->second = {definition.secrets};
  const auto made = std::make_shared<Credentials>(entry->second);
  work_.run(
      [made, name = definition.name] {
        const auto security = source_security(made->secrets);
        if (security)
          made->loaded = *security;
        else
          WEIR_ERROR("mirror {}: {}", name, security.error().detail);
      },
      [this, made, name = definition.name] {
        if (credentials_.contains(name) && credentials_[name].secrets == made->secrets) credentials_[name] = *made;
        feed();
      });
  return nullptr;
}

void CopierFeed::record(const broker::CopyIncident& found, const StateStore::Done& done) {
  using enum broker::CopyIncident::Kind;
  // Kafka Streams deletes these records as soon as it has processed them.
  if (found.kind == deleted && is_repartition_topic(found.tp.topic)) return done({});
  const Incident incident{found.kind == deleted    ? "deleted"
                          : found.kind == diverged ? "diverged"
                                                   : "doubt",
                          found.tp.topic,
                          found.topic_id.to_string(),
                          found.tp.partition,
                          found.from,
                          found.end};
  node_.call(node_.node_id(),
             {"POST", fmt::format("{}/{}", kReportsPath, found.mirror), "", JsonWriter().value(incident).take(),
              "application/json"},
             std::chrono::seconds(10), lifetime_.guard([done](const Result<service::Reply>& reply) {
               done(reply && reply->status == 200 ? Status() : mirrors_unavailable());
             }));
}

void CopierFeed::report(const service::Respond& respond) {
  if (work_.pending() > 4 * kMirrorsMax) return respond(service::error_reply(ErrorCode::limit_reached));
  auto all = copier_ ? copier_->progress() : std::vector<broker::CopyProgress>();
  std::map<std::string, Uuid> ids;
  for (const broker::CopyProgress& p : all)
    if (!ids.contains(p.tp.topic)) ids[p.tp.topic] = node_.topic(p.tp.topic).value_or(service::Topic()).id;
  const auto json = std::make_shared<std::string>();
  const auto added = std::make_shared<std::map<std::string, int64_t>>();
  work_.run(
      [all = std::move(all), ids = std::move(ids), counted = counted_, json, added] {
        NodeReport out;
        auto before = std::exchange(*counted, {});
        for (const broker::CopyProgress& p : all) {
          out.partitions.push_back(partition_report(p, ids.at(p.tp.topic)));
          (*added)[p.mirror] += static_cast<int64_t>(p.bytes - (before[p.tp] <= p.bytes ? before[p.tp] : 0));
          (*counted)[p.tp] = p.bytes;
        }
        *json = JsonWriter().value(out).take();
      },
      [this, json, added, respond] {
        for (const auto& [name, bytes] : *added) copied_bytes_[name] += bytes;
        respond(service::json_reply(std::move(*json)));
      });
}

void CopierFeed::add_metrics(metrics::Exposition& out) const {
  for (const auto& [name, bytes] : copied_bytes_) out.add(metrics::Metric::mirror_copied, bytes, {name});
}

}  // namespace weir::mirror
