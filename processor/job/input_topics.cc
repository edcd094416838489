#include "processor/job/input_topics.h"

#include <algorithm>

#include "base/util/gather.h"
#include "processor/table/topic_set.h"

namespace weir::processor {
namespace {

using Shapes = std::map<std::string, TopicShape>;

void describe_topic(Source& source, const std::string& topic, const SourceOptions& from, bool to_begin,
                    const Source::Described& done) {
  const bool by_time = to_begin && from.startup == StartupMode::timestamp;
  if (!to_begin || from.group.empty()) return source.describe(topic, by_time ? from.startup_timestamp_ms : -1, done);
  // In this order, the offset of a group that is at work does not lie behind the end.
  source.committed(from.group, topic, [&source, topic, done](const Result<std::vector<Offset>>& committed) {
    if (!committed) return done(committed.error());
    source.describe(topic, -1, [offsets = *committed, done](Result<TopicBounds> bounds) {
      for (size_t p = 0; bounds && p < std::min(offsets.size(), bounds->partitions.size()); ++p)
        bounds->partitions[p].committed_offset = offsets[p];
      done(std::move(bounds));
    });
  });
}

TopicBounds with_origins(const std::vector<std::string>& names, const std::vector<TopicBounds>& topics) {
  TopicBounds out;
  for (size_t t = 0; t < topics.size(); ++t) {
    PartitionOrigin origin{names[t], topics[t].id};
    for (const PartitionBounds& partition : topics[t].partitions) {
      out.partitions.emplace_back(partition).origin = std::make_shared<const PartitionOrigin>(origin);
      ++origin.partition;
    }
  }
  return out;
}

}  // namespace

void look_for_topics(Source& source, const Table& table, const Source::Listed& done) {
  source.list(topic_prefix(table), [&table, done](const Result<Shapes>& all) {
    if (!all) return done(all.error());
    const auto missing = [&](const std::string& what) {
      done(Error(ErrorCode::unknown_topic_or_partition, "job", "there is no topic " + what));
    };
    for (const std::string& name : named_topics(table))
      if (!all->contains(name)) return missing(name);
    std::vector<std::string> names;
    for (const auto& [name, shape] : *all) names.push_back(name);
    Shapes found;
    for (const std::string& name : topics_among(table, std::move(names))) found.emplace(name, all->at(name));
    found.empty() ? missing("that matches `" + table.topic + "`") : done(std::move(found));
  });
}

void describe_table(Source& source, const Table& table, bool to_begin, const Source::Described& done) {
  if (table.source.topics == TopicChoice::one) return describe_topic(source, table.topic, table.source, to_begin, done);
  look_for_topics(source, table, [&source, &table, to_begin, done](const Result<Shapes>& found) {
    if (!found) return done(found.error());
    std::vector<std::string> names;
    size_t partitions = 0;
    for (const auto& [name, shape] : *found) {
      names.push_back(name);
      partitions += shape.partitions;
    }
    if (partitions > kTablePartitionsMax) return done(too_many_partitions(table));
    const auto ask = [&](size_t t, const auto& answered) {
      describe_topic(source, names[t], table.source, to_begin, answered);
    };
    gather<TopicBounds>(names.size(), ask, [names, done](const Result<std::vector<TopicBounds>>& topics) {
      topics ? done(with_origins(names, *topics)) : done(topics.error());
    });
  });
}

Error too_many_partitions(const Table& table) {
  return {ErrorCode::limit_reached, "job",
          "the topics of table `" + table.name + "` have more than " + std::to_string(kTablePartitionsMax) +
              " partitions, with those that were deleted while it was read; start again with fewer topics"};
}

}  // namespace weir::processor
