#include "processor/table/topic_set.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/auth/rights.h"
#include "base/cluster/own_topics.h"
#include "processor/expr/text.h"
#include "processor/table/values.h"

namespace weir::processor {

std::vector<std::string> named_topics(const Table& table) {
  if (table.source.topics == TopicChoice::list) return split_list(table.topic, ';');
  if (table.source.topics == TopicChoice::pattern || table.outside || table.generated || table.topic == kValuesTopic)
    return {};
  return {table.topic};
}

std::vector<std::string> topics_among(const Table& table, std::vector<std::string> names) {
  if (table.source.topics == TopicChoice::pattern) {
    const RE2 pattern(table.topic, RE2::Quiet);
    std::erase_if(names, [&](const std::string& name) {
      // The plan has other names for what is not a topic.
      return name.empty() || name.find(':') != std::string::npos || is_unlisted_topic(name) ||
             !RE2::FullMatch(name, pattern);
    });
  } else {
    const auto own = table.source.topics == TopicChoice::list ? split_list(table.topic, ';') : std::vector{table.topic};
    std::erase_if(names, [&](const std::string& name) { return !std::ranges::binary_search(own, name); });
  }
  return names;
}

std::string topic_prefix(const Table& table) {
  constexpr int kNameBytes = 256;
  std::string first, last;
  if (const std::vector<std::string> names = named_topics(table); !names.empty()) {
    first = names.front();
    last = names.back();
  } else if (!RE2(table.topic, RE2::Quiet).PossibleMatchRange(&first, &last, kNameBytes)) {
    return {};
  }
  return {first.begin(), std::ranges::mismatch(first, last).in1};
}

std::vector<std::string> guarded_topics(const Table& table) {
  if (table.source.topics != TopicChoice::pattern) return named_topics(table);
  return {topic_prefix(table).append(auth::kEachWithPrefix)};
}

}  // namespace weir::processor
