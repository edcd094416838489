#pragma once
#include <string>

#include "processor/table/outside_table.h"

namespace weir::processor {

/// Options for what a job cannot use, named as in Kafka Connect. The topic is also an option of tables that a job
/// reads.
inline constexpr const char* kErrorTopic = "errors.deadletterqueue.topic.name";
inline constexpr const char* kErrorTolerance = "errors.tolerance";

/// What becomes of rows that a system outside the cluster refuses for good.
struct RefusedRows {
  bool end_job = true;
  std::string topic;  // that they go to; empty: they are left out
};

inline RefusedRows refused_rows(const OutsideTable& table) {
  const std::string& topic = table.option(kErrorTopic);
  return {topic.empty() && table.option(kErrorTolerance) != "all", topic};
}

}  // namespace weir::processor
