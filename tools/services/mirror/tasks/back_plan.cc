#include "tools/services/mirror/tasks/back_plan.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "base/text/shortened.h"
#include "base/util/check.h"
#include "tools/admin/manage/quantities.h"
#include "tools/services/mirror/tasks/reviews.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {
namespace {

constexpr const char *kBatchLimitKey = "max.message.bytes", *kInSyncKey = "min.insync.replicas";

/// A number that is missing or negative sets no limit.
int64_t limit_setting(const copy::Topic& topic, const std::string& key) {
  const int64_t limit = number_setting(topic, key);
  return limit < 0 ? INT64_MAX : limit;
}

int64_t retention_of(const copy::Topic& topic, const std::string& key) {
  return has_policy(topic, "delete") ? limit_setting(topic, key) : INT64_MAX;
}

/// Before Kafka 4.0, one setting limits timestamps in both directions, unless a newer one does (KIP-937).
std::string time_limit_key(const copy::Topic& topic, const char* newer) {
  return limit_setting(topic, newer) < INT64_MAX ? newer : "message.timestamp.difference.max.ms";
}

/// A timestamp may be any number.
int64_t time_between(WallMillis from, WallMillis to) {
  int64_t difference = 0;
  if (__builtin_sub_overflow(to, from, &difference)) return to > from ? INT64_MAX : 0;
  return std::max<int64_t>(0, difference);
}

/// The records of all partitions that have yet to go back.
RecordSurvey pending_in(const BackFacts::Topic& topic) {
  RecordSurvey sum;
  for (const BackFacts::Partition& partition : topic.partitions) {
    sum.records += partition.pending.records;
    sum.bytes += partition.pending.bytes;
    sum.oldest = std::min(sum.oldest, partition.pending.oldest);
    sum.newest = std::max(sum.newest, partition.pending.newest);
    sum.oversized_bytes = std::max(sum.oversized_bytes, partition.pending.oversized_bytes);
    sum.keyless |= partition.pending.keyless;
  }
  return sum;
}

/// Confluent's registry writes to its log by itself, as when it restarts. That disturbs nothing unless records follow.
bool is_untouched_registry_log(const std::string& topic, const BackFacts::Partition& partition) {
  return topic == "_schemas" && partition.pending.end <= partition.at.here;
}

class BackPlanner {
 public:
  BackPlanner(const BackFacts& facts, copy::Review& review) : facts_(facts), review_(review) {
    for (const auto& [name, topic] : facts.topics) {
      const RecordSurvey pending = pending_in(topic);
      records_ += pending.records;
      bytes_ += pending.bytes;
    }
  }

  BackPlan plan() {
    for (const auto& [name, topic] : facts_.topics) {
      const RecordSurvey pending = pending_in(topic);
      review_history(name, topic);
      review_layout(name, topic);
      review_losses(name, topic);
      if (pending.records == 0 || (topic.refusal && !topic.exists)) continue;
      review_format(name, topic, pending);
      review_times(name, topic, pending);
      review_size(name, topic, pending);
      review_replicas(name, topic);
      review_cleanup(name, topic, pending);
    }
    review_rights();
    review_exposure();
    review_groups();
    review_schemas();
    warn_of_differences();
    list_steps();
    return std::move(plan_);
  }

 private:
  using Topic = BackFacts::Topic;

  std::set<std::string> topics_where(const std::function<bool(const std::string&, const Topic&)>& holds) const {
    std::set<std::string> out;
    for (const auto& [name, topic] : facts_.topics)
      if (holds(name, topic)) out.insert(name);
    return out;
  }

  static std::string how_to_change(const Topic& topic) {
    return topic.exists ? "Change that setting there." : "Create the topic there with another value.";
  }

  void review_history(const std::string& name, const Topic& topic) {
    if (topic.deleted_there) {
      review_.object(fmt::format("The source has deleted {} since the cutover, so it lacks the records before that. "
                                 "Only the later ones can go back.",
                                 name),
                     "--force");
    }
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const BackFacts::Partition& partition = topic.partitions[i];
      if (partition.reused_from < 0) continue;
      review_.object(fmt::format("{}-{} has lost records here, and gives out the offsets from {} on again. Its records "
                                 "below offset {} cannot go back; `weir consume` reads them.",
                                 name, i, partition.reused_from, partition.at.here),
                     copy::accept_option("deleted-records"));
    }
    if (topic.refilled_here) {
      review_.object(fmt::format("Topic {} was deleted here, and filled by a restore of another topic. All its records "
                                 "would follow those that the source has, which may be the same.",
                                 name),
                     copy::accept_option("repeated-records"));
    } else if (topic.recreated_here) {
      review_.warnings.push_back(fmt::format(
          "Topic {} was deleted and created again here. Its records follow those that the source has.", name));
    }
    if (!topic.there.mark.empty())
      review_.object(
          fmt::format("Topic {} is a copy at the source, and takes no writes. Cut it over there first.", name));
    for (const BackFacts::Partition& partition : topic.partitions) {
      if (partition.foreign_change.empty() || is_untouched_registry_log(name, partition)) continue;
      review_.object(partition.foreign_change +
                         ". This cluster's records would follow, and groups that have read on here would skip what "
                         "others wrote there.",
                     "--force");
    }
  }

  void review_layout(const std::string& name, const Topic& topic) {
    if (topic.refusal && auth::is_denial(topic.refusal->code)) {
      review_.object(fmt::format("The mirror's user may not create {} at the source. Allow it {} on that topic there.",
                                 topic.exists ? "the new partitions of " + name : "the topic " + name,
                                 topic.exists ? "Alter" : "Create"));
    } else if (topic.refusal) {
      review_.object(fmt::format("The source does not create {} ({}: {}). Create {} there yourself.",
                                 topic.exists ? "the new partitions of " + name : "the topic " + name,
                                 error_phrase(topic.refusal->code), shortened(topic.refusal->detail, 500),
                                 topic.exists ? "them" : "it"));
    } else if (!topic.exists) {
      plan_.topics.push_back(topic_for_source(name, topic.here, topic.there.replication_factor));
      const int32_t replicas = topic.there.replication_factor;
      if (replicas > 0 && number_setting(topic.there, kInSyncKey) > replicas)
        plan_.topics.back().settings[kInSyncKey] = std::to_string(replicas);
    } else if (topic.there.partitions < topic.here.partitions) {
      plan_.partitions[name] = topic.here.partitions;
    }
  }

  /// Whether the source's own retention would have removed whatever the retention here has removed since the cut.
  bool expires_on_both_sides(const Topic& topic) const {
    const int64_t ms = retention_of(topic.here, "retention.ms"), bytes = retention_of(topic.here, "retention.bytes");
    return (facts_.now - topic.cut_ms > ms && retention_of(topic.there, "retention.ms") <= ms) ||
           (bytes < INT64_MAX && retention_of(topic.there, "retention.bytes") <= bytes);
  }

  void review_losses(const std::string& name, const Topic& topic) {
    int64_t deleted = 0;
    bool misses_tombstones = false;
    for (const BackFacts::Partition& partition : topic.partitions) {
      deleted += std::max<int64_t>(0, partition.start - partition.at.here);
      // Only a partition that is still at its cut gets tombstones for the keys that are gone here.
      misses_tombstones |= partition.at.here > partition.cut && partition.pending.cleaned;
    }
    if (deleted > 0 && !is_repartition_topic(name)) {
      const std::string sentence = fmt::format("Up to {} of {} cannot go back, because they were deleted here.",
                                               manage::count_text(deleted, "record"), name);
      if (expires_on_both_sides(topic))
        review_.warnings.push_back(sentence + " The source's retention keeps no more of them.");
      else
        review_.object(sentence, copy::accept_option("deleted-records"));
    }
    if (misses_tombstones && !topic.resumed && tombstones_may_have_expired(topic.here, topic.cut_ms, facts_.now)) {
      review_.object(fmt::format("The way back of {} was cancelled after its first records, and the rest has been "
                                 "compacted. Keys that were deleted here may stay at the source.",
                                 name),
                     copy::accept_option("deleted-keys"));
    }
  }

  void review_format(const std::string& name, const Topic& topic, const RecordSurvey& pending) {
    const std::string format = text_setting(topic.there, "message.format.version");
    if (facts_.source.has_old_formats && format.starts_with("0.") && !format.starts_with("0.11")) {
      review_.object(
          fmt::format("Topic {} has message.format.version={} at the source, and writing exactly once needs "
                      "0.11.0 or later. {}",
                      name, shortened(format, 50), how_to_change(topic)));
    }
    if (pending.keyless && has_policy(topic.there, "compact")) {
      review_.object(
          fmt::format("Topic {} has records without a key, which the source refuses because of "
                      "cleanup.policy={}. {}",
                      name, text_setting(topic.there, "cleanup.policy"), how_to_change(topic)));
    }
  }

  void review_times(const std::string& name, const Topic& topic, const RecordSurvey& pending) {
    if (text_setting(topic.there, "message.timestamp.type") == "LogAppendTime") {
      review_.warnings.push_back(fmt::format(
          "The source gives the records of {} new timestamps, because the topic uses LogAppendTime.", name));
      return;
    }
    if (pending.oldest > pending.newest) return;
    const auto check = [&](const char* newer, int64_t distance_ms, int64_t margin_ms, const char* direction) {
      const std::string key = time_limit_key(topic.there, newer);
      const int64_t limit = limit_setting(topic.there, key);
      if (limit == INT64_MAX || distance_ms <= limit - margin_ms) return;
      review_.object(
          fmt::format("Topic {} has a record whose timestamp lies {} in the {}, and the source would refuse "
                      "it because of {}={}. {}",
                      name, duration_text(distance_ms / 1000 * 1000), direction, key, limit, how_to_change(topic)));
    };
    // The records grow older while they go back.
    constexpr int64_t kStartMs = 1'000, kBytesPerMs = 5'000;
    check("message.timestamp.before.max.ms", time_between(pending.oldest, facts_.now), kStartMs + bytes_ / kBytesPerMs,
          "past");
    check("message.timestamp.after.max.ms", time_between(facts_.now, pending.newest), 0, "future");
  }

  void review_size(const std::string& name, const Topic& topic, const RecordSurvey& pending) {
    const int64_t bytes = pending.oversized_bytes;
    if (bytes == 0) return;
    if (const int64_t segment = limit_setting(topic.there, "segment.bytes"); bytes > segment) {
      review_.object(
          fmt::format("Topic {} has a record of {} bytes, which the source refuses because of "
                      "segment.bytes={}. {}",
                      name, bytes, segment, how_to_change(topic)));
    }
    if (bytes <= limit_setting(topic.there, kBatchLimitKey)) return;
    const int64_t wanted = std::max(bytes + bytes / 16 + 1'024, number_setting(topic.here, kBatchLimitKey));
    if (!topic.exists) {
      CHECK(!plan_.topics.empty() && plan_.topics.back().name == name, "a missing topic is not in the plan", name);
      plan_.topics.back().settings[kBatchLimitKey] = std::to_string(wanted);
    } else if (facts_.source.alters_settings && !topic.denied.contains(auth::Operation::alter_configs)) {
      plan_.batch_limits[name] = wanted;
      review_.warnings.push_back(fmt::format("A record of {} is too large for the source, so {} becomes {} there.",
                                             name, kBatchLimitKey, wanted));
    } else {
      review_.object(fmt::format(
          "A record of {} is too large for the source. Raise {} there to {}{}.", name, kBatchLimitKey, wanted,
          facts_.source.alters_settings ? ", or allow the mirror's user AlterConfigs on that topic there" : ""));
    }
  }

  void review_replicas(const std::string& name, const Topic& topic) {
    std::set<std::string> short_of_replicas;
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const BackFacts::Partition& partition = topic.partitions[i];
      if (partition.pending.records > 0 && partition.replicas > 0 &&
          partition.in_sync < replicas_needed(facts_.source, topic.there, partition.replicas))
        short_of_replicas.insert(fmt::format("{}-{}", name, i));
    }
    if (short_of_replicas.empty()) return;
    review_.object(
        fmt::format("The source takes no writes in {}, because fewer replicas are in sync than {}={}. Start "
                    "the nodes that are down, or lower that setting there.",
                    some_of(short_of_replicas), kInSyncKey, text_setting(topic.there, kInSyncKey)));
  }

  /// The source must not remove at once what this cluster still keeps.
  void review_cleanup(const std::string& name, const Topic& topic, const RecordSurvey& pending) {
    const auto object = [&](const char* key) {
      review_.object(
          fmt::format("The source would remove records of {} that this cluster keeps, because it has {}={}. {}", name,
                      key, text_setting(topic.there, key), how_to_change(topic)),
          copy::accept_option("source-cleanup"));
    };
    const auto exceeds = [&](const char* key, int64_t amount) {
      const int64_t limit = retention_of(topic.there, key);
      return limit < retention_of(topic.here, key) && amount > limit;
    };
    const bool keeps_times = text_setting(topic.there, "message.timestamp.type") != "LogAppendTime";
    int64_t largest_bytes = 0;
    for (const BackFacts::Partition& partition : topic.partitions)
      largest_bytes = std::max(largest_bytes, partition.pending.bytes);
    if (has_policy(topic.there, "compact") && !has_policy(topic.here, "compact") && !pending.keyless)
      object("cleanup.policy");
    if (keeps_times && exceeds("retention.ms", time_between(pending.oldest, facts_.now))) object("retention.ms");
    if (exceeds("retention.bytes", largest_bytes)) object("retention.bytes");
  }

  void review_rights() {
    std::set<std::string> read_by_groups;
    for (const auto& [name, group] : facts_.groups) read_by_groups.insert(group.topics.begin(), group.topics.end());
    const auto require = [&](auth::Operation operation, const char* right, const char* verb, const auto& is_needed) {
      const auto denied = topics_where([&](const std::string& name, const Topic& topic) {
        return topic.denied.contains(operation) && is_needed(name, topic);
      });
      if (!denied.empty()) {
        review_.object(fmt::format("The mirror's user may not {} {} at the source. Allow it {} on these topics there.",
                                   verb, some_of(denied), right));
      }
      return denied.empty();
    };
    const bool may_write = require(auth::Operation::write, "Write", "write to", [](const auto&, const Topic& topic) {
      return topic.exists || pending_in(topic).records > 0;
    });
    require(auth::Operation::read, "Read", "read", [&](const std::string& name, const Topic& topic) {
      return read_by_groups.contains(name) || pending_in(topic).records > 0;
    });
    require(auth::Operation::describe_configs, "DescribeConfigs", "see the settings of",
            [](const auto&, const auto&) { return true; });
    if (may_write && facts_.denies_producer_id && records_ > 0)
      review_.object(
          "The source gives the mirror's user no producer id. Allow it IdempotentWrite on the cluster there.");
  }

  /// No ACL goes back. A topic that the source has keeps the readers that it has there.
  void review_exposure() {
    for (const auto& [name, topic] : facts_.topics) {
      if (topic.exposure && !topic.exists) {
        review_.object(fmt::format("Topic {} would be more open at the source than here: {}.", name, *topic.exposure),
                       "--allow-public");
      }
    }
    const auto more_open = topics_where([](const auto&, const Topic& topic) { return topic.exposure && topic.exists; });
    if (!more_open.empty()) {
      review_.warnings.push_back(fmt::format(
          "No ACLs go back, and those of the source may let more users read or write {}.", some_of(more_open)));
    }
  }

  void review_groups() {
    using Group = BackFacts::Group;
    const auto object = [&](const auto& holds, const char* what, const char* advice, const std::string& option) {
      std::set<std::string> names;
      for (const auto& [name, group] : facts_.groups)
        if (holds(group)) names.insert(name);
      if (!names.empty()) review_.object(fmt::format("{}: {}.{}", what, some_of(names), advice), option);
    };
    const auto is_share = [](const std::string& type) { return type == "share"; };
    object([](const Group& group) { return group.occupied; },
           "These groups have members at the source, so their offsets cannot be set there", " Stop the members.",
           "--force");
    object([](const Group& group) { return group.denied; },
           "The mirror's user may not set the offsets of these groups at the source",
           " Allow it Read on these groups there.", "--force");
    object([&](const Group& g) { return !g.type_there.empty() && is_share(g.type) != is_share(g.type_there); },
           "The source has groups of another type with these names, so their offsets cannot be set there",
           " Delete those groups there.", "--force");
    object([&](const Group& group) { return is_share(group.type) && !facts_.source.sets_share_offsets; },
           "The source cannot take the offsets of these share groups", " Delete them here if you no longer need them.",
           "--force");
    object([](const Group& group) { return group.inexact; },
           "These groups have moved among records that went back earlier, and may read some of them again", "",
           copy::accept_option("repeated-records"));
  }

  void review_schemas() {
    const BackFacts::Registry& registry = facts_.registry;
    if (registry.is_missing)
      review_.warnings.emplace_back(
          "The schemas stay in this cluster's registry, because the mirror was started without --registry.");
    if (registry.is_locked && registry.new_versions > 0) {
      review_.object(
          "The source's registry has the mode READONLY_OVERRIDE, so it refuses the schemas that were added "
          "here. Give it the mode READWRITE.",
          "--force");
    }
    for (const copy::Note& note : registry.notes) {
      if (note.level == copy::Note::Level::blocks)
        review_.object("The source's registry does not take " + note.line() + ".", "--force");
      else if (note.level == copy::Note::Level::missing)
        review_.warnings.push_back(note.line());
    }
  }

  void warn_of_differences() {
    for (const auto& [name, topic] : facts_.topics) {
      for (const char* key : {"cleanup.policy", "retention.ms", "retention.bytes"}) {
        if (!topic.exists || text_setting(topic.here, key) == text_setting(topic.there, key)) continue;
        review_.warnings.push_back(fmt::format("Topic {} keeps {}={} at the source; here it has {}.", name, key,
                                               text_setting(topic.there, key), text_setting(topic.here, key)));
      }
    }
    const auto renumbered = topics_where([&](const std::string& name, const Topic& topic) {
      const bool may_add_tombstones = tombstones_may_have_expired(topic.here, topic.cut_ms, facts_.now);
      return std::ranges::any_of(topic.partitions, [&](const BackFacts::Partition& p) {
        return !is_untouched_registry_log(name, p) &&
               (p.at.source + p.pending.records != p.pending.end || p.pending.undecided ||
                (may_add_tombstones && p.pending.cleaned));
      });
    });
    if (renumbered.empty()) return;
    review_.warnings.push_back(
        fmt::format("Records after the cut have other offsets at the source in {}. Discard offsets that are stored "
                    "outside of groups, such as Flink's checkpoints and the state.dir of Kafka Streams.",
                    some_of(renumbered)));
  }

  void list_steps() {
    const auto step = [&](std::string sentence) { review_.steps.push_back(std::move(sentence)); };
    if (facts_.registry.new_versions > 0)
      step(fmt::format("Add {} to the source's registry.", manage::count_text(facts_.registry.new_versions, "schema")));
    for (const manage::NewTopic& topic : plan_.topics)
      step(fmt::format("Create the topic {} at the source.", topic.name));
    for (const auto& [name, total] : plan_.partitions)
      step(fmt::format("Give {} {} at the source.", name, manage::count_text(total, "partition")));
    for (const auto& [name, bytes] : plan_.batch_limits)
      step(fmt::format("Raise {} of {} to {} at the source.", kBatchLimitKey, name, bytes));
    step(fmt::format("Make these topics read-only here: {}.",
                     some_of(topics_where([](const auto&, const auto&) { return true; }))));
    const auto open = topics_where([](const auto&, const Topic& topic) {
      return std::ranges::any_of(topic.partitions, [](const auto& partition) { return partition.pending.undecided; });
    });
    if (!open.empty()) step(fmt::format("Abort the transactions that are still open in {}.", some_of(open)));
    step(fmt::format("Append {}{} to the source.", open.empty() ? "" : "up to ",
                     manage::count_text(records_, "record")));
    step(fmt::format("Set {} at the source.", manage::count_text(std::ssize(facts_.groups), "group")));
  }

  const BackFacts& facts_;
  copy::Review& review_;
  BackPlan plan_;
  int64_t records_ = 0, bytes_ = 0;
};

}  // namespace

BackPlan plan_back(const BackFacts& facts, copy::Review& review) { return BackPlanner(facts, review).plan(); }

void review_aborts(const std::vector<manage::Transaction>& open, copy::Review& review) {
  for (const manage::Transaction& txn : open) {
    if (!may_be_committed_later(txn)) continue;
    review.object(fmt::format("The open {} has a name as Flink gives them. If a checkpoint includes it, aborting it "
                              "loses its records. Start the job here again, and stop it with a savepoint.",
                              txn.title()),
                  copy::accept_option("open-transactions"));
  }
}

manage::NewTopic topic_for_source(const std::string& name, const copy::Topic& here, int32_t replicas) {
  manage::SettingValues settings = here.settings;
  std::erase_if(settings, [](const auto& s) { return s.first.starts_with("weir.") || s.first.ends_with(".replicas"); });
  settings.erase("remote.storage.enable");  // a Kafka without tiered storage would refuse the topic
  for (const char* key : {"cleanup.policy", "retention.ms", "retention.bytes", "message.timestamp.type"})
    settings[key] = text_setting(here, key);
  return {name, here.partitions, replicas, std::move(settings)};
}

SizeLimit size_limit_of(const copy::Topic& there) {
  SizeLimit limit{std::min(limit_setting(there, kBatchLimitKey), limit_setting(there, "segment.bytes"))};
  const std::string codec = text_setting(there, "compression.type");
  if (const auto parsed = wire::parse_compression(codec == "uncompressed" ? "none" : codec)) limit.codec = *parsed;
  return limit;
}

int64_t replicas_needed(const BackFacts::Source& source, const copy::Topic& there, int32_t replicas) {
  const int64_t needed = std::max<int64_t>(1, number_setting(there, kInSyncKey));
  return source.caps_min_isr ? std::min<int64_t>(needed, replicas) : needed;
}

bool tombstones_may_have_expired(const copy::Topic& here, WallMillis cut_ms, WallMillis now) {
  return has_policy(here, "compact") && now - cut_ms > number_setting(here, "delete.retention.ms");
}

}  // namespace weir::mirror
