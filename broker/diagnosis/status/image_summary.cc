#include "broker/diagnosis/status/image_summary.h"

#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "broker/context/topic_settings.h"

namespace weir::broker {
namespace {

service::TopicView view_of_settings(const config::TopicConfig& c) {
  return {.retention_ms = c.retention_ms,
          .retention_bytes = c.retention_bytes,
          .cleanup_policy = fmt::format("{}", fmt::join(c.cleanup_policy, ",")),
          .flush_policy = flush_policy(c) == log::FlushPolicy::os ? "os" : "ack",
          .min_insync_replicas = c.min_insync_replicas};
}

}  // namespace

ImageSummary summary_of_image(const replication::MetadataImage& image, const config::BrokerConfig& config) {
  ImageSummary out;
  out.topics.reserve(image.topics.size());
  std::map<replication::ConfigMap, service::TopicView> by_settings;  // most topics have the same
  for (const auto& [name, topic] : image.topics) {
    const auto [settings, is_new] = by_settings.try_emplace(image.config(replication::ConfigType::topic, name));
    if (is_new) settings->second = view_of_settings(config::make_topic_config(layers_of_topic(image, config, name)));
    service::TopicView& t = out.topics.emplace_back(settings->second);
    const auto& all = topic->partitions;
    t.name = name;
    if (std::string mark = image.copy_mark(name); !mark.empty()) t.copy = std::move(mark);
    t.topic_id = topic->id.to_string();
    t.internal = is_unlisted_topic(name);
    t.partitions = static_cast<int32_t>(all.size());
    if (!all.empty())
      t.replication_factor = static_cast<int32_t>(all[0].replicas.size() - all[0].adding_replicas.size());
    out.partitions += all.size();
    for (const auto& p : all) {
      const auto replicas = static_cast<int32_t>(p.replicas.size() - p.removing_replicas.size());
      if (t.fewest_replicas == 0 || replicas < t.fewest_replicas) t.fewest_replicas = replicas;
      for (const BrokerId id : p.replicas) ++out.loads[id].replicas;
      ImageSummary::Load& leader = out.loads[p.leader];
      ++leader.leaders;
      leader.under_replicated += p.isr.size() + p.adding_replicas.size() < p.replicas.size();
      leader.moving += p.reassigning();
      if (p.leader == kNoBroker || p.isr.size() < p.replicas.size() || p.reassigning())
        out.unsettled.insert(out.unsettled.end(), name);
    }
  }
  return out;
}

}  // namespace weir::broker
