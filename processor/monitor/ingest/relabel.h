#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "processor/monitor/yaml/yaml_fields.h"

namespace re2 {
class RE2;
}

namespace weir::processor {

/// One of Prometheus' `relabel_configs` or `metric_relabel_configs`.
struct RelabelRule {
  enum class Action : uint8_t {
    replace,
    lowercase,
    uppercase,
    hashmod,
    keepequal,
    dropequal,
    keep,
    drop,
    labelmap,
    labeldrop,
    labelkeep,
  };
  Action action = Action::replace;
  std::vector<std::string> sources;
  std::string separator, target, replacement;
  std::shared_ptr<const re2::RE2> regex;
  uint64_t modulus = 0;
};

/// The rules in this field. They must not be used if there is a mistake.
std::vector<RelabelRule> read_relabel_rules(alert::YamlFields& fields, const char* name, alert::Mistake& mistake);

/// Applies the rules in order. False if one of them drops the target or series.
bool relabel(const std::vector<RelabelRule>& rules, Labels& labels);

}  // namespace weir::processor
