#pragma once
#include <string>

#include "broker/context/services.h"

namespace weir::broker {

/// Where a group's dead letters for the records of `source` go, by the node's present metadata. The texts do not name
/// the topic or the owner, which a user who sees the group may have no right to know.
struct LetterTopic {
  LetterTopic(const Services& node, const std::string& group, const std::string& source);

  std::string name;
  bool copies = false;
  std::string unfit;   // why the settings rule it out, and the next step; empty if they do not
  std::string denied;  // likewise, the right that the owner lacks
};

}  // namespace weir::broker
