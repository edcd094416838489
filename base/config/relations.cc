#include "base/config/relations.h"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

namespace weir::config {
namespace {

Error conflict(std::string why) { return {ErrorCode::invalid_config, "config", std::move(why)}; }

/// One of Weir's own settings, which has to be `times` as large as what passes through it.
struct SizeLimit {
  const char* name;
  Long bytes, times;
};

void name_limit(const BrokerConfig& config, const SizeLimit& limit, std::string_view name, Long bytes,
                Warnings& warnings) {
  if (!config.set.contains(limit.name) || bytes * limit.times <= limit.bytes) return;
  warnings.push_back(fmt::format("{0}={1}, but {2}={3} allows only {4} bytes at once; raise {2} to {5}, or remove it",
                                 name, bytes, limit.name, limit.bytes, limit.bytes / limit.times, bytes * limit.times));
}

class Reconciler {
 public:
  Reconciler(BrokerConfig& config, Warnings& warnings) : c_(config), warnings_(warnings) {}

  Status directories() {
    if (c_.log_dirs.size() > 1) {
      return conflict(
          fmt::format("log.dirs: {} directories are given, but a node keeps everything in one; name one of them "
                      "(to use several disks, run a node on each)",
                      c_.log_dirs.size()));
    }
    if (c_.log_dirs.empty() && !c_.log_dir.empty() && is_set("log.dirs"))
      warnings_.push_back(fmt::format("log.dirs is empty, so the data is in {}", c_.log_dir));
    return {};
  }

  Status special_values() {
    if (c_.node_id < 0) c_.node_id = c_.broker_id;
    if (c_.broker_id >= 0 && c_.broker_id != c_.node_id)
      warnings_.push_back(
          fmt::format("broker.id={} is ignored, because node.id={}; remove it", c_.broker_id, c_.node_id));
    if (c_.process_roles.empty()) return conflict("process.roles is empty; set it to broker, controller or both");
    if (!c_.weir_drained_nodes.empty())
      return conflict("weir.drained.nodes has no effect in a file; remove it, and use `weir node drain ID`");
    if (c_.connections_max_idle_ms == 0)
      return conflict("connections.max.idle.ms is 0, which would close every connection; use -1 for no limit");
    if (c_.connections_max_idle_ms < 0) c_.connections_max_idle_ms = kLongestMs;
    double& rate = c_.log_cleaner_io_max_bytes_per_second;
    if (rate < 0) rate = std::numeric_limits<double>::max();
    if (!(rate >= 1))
      return conflict(
          "log.cleaner.io.max.bytes.per.second is below 1, which would stop compaction; use -1 for no limit");
    c_.group_initial_rebalance_delay_ms = std::max(c_.group_initial_rebalance_delay_ms, 0);
    constexpr const char* kSmallest = "that is the smallest segment.bytes of a topic";
    constexpr Int kSegmentMin = 1 << 20;
    confine("offsets.topic.segment.bytes", c_.offsets_topic_segment_bytes, kSegmentMin, INT32_MAX, kSmallest);
    confine("transaction.state.log.segment.bytes", c_.transaction_state_log_segment_bytes, kSegmentMin, INT32_MAX,
            kSmallest);
    confine("share.coordinator.state.topic.segment.bytes", c_.share_coordinator_state_topic_segment_bytes, kSegmentMin,
            INT32_MAX, kSmallest);
    return {};
  }

  void intervals() {
    // The session that counts is the active controller's, which this node cannot see: it may be the default.
    const Int standard = std::stoi(find_broker_key("broker.session.timeout.ms")->default_text);
    const Int session = std::min(c_.broker_session_timeout_ms, standard);
    confine("broker.heartbeat.interval.ms", c_.broker_heartbeat_interval_ms, 1, std::max(session / 3, 1),
            fmt::format("three heartbeats have to fit into broker.session.timeout.ms, here and on controllers that "
                        "have its default of {}",
                        standard));
    const auto lag = static_cast<Int>(std::min<Long>(c_.replica_lag_time_max_ms, INT32_MAX));
    confine("replica.fetch.wait.max.ms", c_.replica_fetch_wait_max_ms, 1, lag,
            "a follower waits for at least 1 ms and at most replica.lag.time.max.ms");
    if (c_.group_min_session_timeout_ms > c_.group_max_session_timeout_ms) {
      warnings_.emplace_back(
          "group.min.session.timeout.ms is above group.max.session.timeout.ms, so no member can join a classic group");
    }
  }

  Status sizes() {
    if (is_set("weir.tail.cache.unread.bytes") && c_.weir_tail_cache_unread_bytes > c_.weir_tail_cache_bytes) {
      return conflict(
          fmt::format("weir.tail.cache.unread.bytes: {} is more than the whole cache; lower it, or raise "
                      "weir.tail.cache.bytes from {}",
                      c_.weir_tail_cache_unread_bytes, c_.weir_tail_cache_bytes));
    }
    // Weir's own limits yield to Kafka's settings, unless they are set, too.
    if (!is_set("weir.request.memory.bytes"))
      c_.weir_request_memory_bytes = std::max<Long>(c_.weir_request_memory_bytes, c_.socket_request_max_bytes);
    if (is_set("socket.request.max.bytes")) {
      name_limit(c_, {"weir.request.memory.bytes", c_.weir_request_memory_bytes, 1}, "socket.request.max.bytes",
                 c_.socket_request_max_bytes, warnings_);
    }
    if (is_set("message.max.bytes")) name_batch_limits(c_, "message.max.bytes", c_.message_max_bytes, warnings_);
    return {};
  }

 private:
  bool is_set(const char* name) const { return c_.set.contains(name); }

  /// A default yields without a warning.
  void confine(const char* name, Int& value, Int low, Int high, std::string_view why) {
    const Int used = std::clamp(value, low, high);
    if (used != value && is_set(name)) warnings_.push_back(fmt::format("{}={} acts as {}: {}", name, value, used, why));
    value = used;
  }

  BrokerConfig& c_;
  Warnings& warnings_;
};

}  // namespace

Status reconcile(BrokerConfig& config, Warnings& warnings) {
  const Layers layers{.file = &config.set};
  TRY(check_default_retention(layers));
  TRY(check_topic_relations(layers));
  TRY(check_group_relations(layers));
  Reconciler reconciler(config, warnings);
  TRY(reconciler.directories());
  TRY(reconciler.special_values());
  reconciler.intervals();
  return reconciler.sizes();
}

void name_batch_limits(const BrokerConfig& config, std::string_view name, Long bytes, Warnings& warnings) {
  name_limit(config, {"weir.request.memory.bytes", config.weir_request_memory_bytes, 1}, name, bytes, warnings);
  name_limit(config, {"weir.journal.bytes", config.weir_journal_bytes, 4}, name, bytes, warnings);
}

Status check_topic_relations(const Layers& layers) {
  const TopicConfig topic = make_topic_config(layers);
  if (topic.min_compaction_lag_ms <= topic.max_compaction_lag_ms) return {};
  return conflict(fmt::format("{0}min.compaction.lag.ms must not exceed {0}max.compaction.lag.ms",
                              layers.topic ? "" : "log.cleaner."));
}

Status check_group_relations(const Layers& layers) {
  const GroupConfig g = make_group_config(layers);
  const auto check = [&](const char* kind, Int heartbeat, Int session) -> Status {
    if (heartbeat < session) return {};
    return conflict(
        fmt::format("{0}{1}.heartbeat.interval.ms ({2}) must be less than {0}{1}.session.timeout.ms ({3}), or healthy "
                    "members are removed from their groups",
                    layers.topic ? "" : "group.", kind, heartbeat, session));
  };
  TRY(check("consumer", g.consumer_heartbeat_interval_ms, g.consumer_session_timeout_ms));
  TRY(check("share", g.share_heartbeat_interval_ms, g.share_session_timeout_ms));
  return check("streams", g.streams_heartbeat_interval_ms, g.streams_session_timeout_ms);
}

Status check_default_retention(const Layers& layers) {
  Layers of_broker = layers;
  of_broker.topic = nullptr;
  if (make_topic_config(of_broker).retention_ms != 0) return {};
  return conflict(
      "log.retention.ms, log.retention.minutes or log.retention.hours is 0, which would delete all records at once; "
      "use -1 to keep them forever, or a time above 0");
}

}  // namespace weir::config
