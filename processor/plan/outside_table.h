#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/doc_row.h"

namespace weir::processor {

/// The options of a table that lies outside the cluster.
struct OutsideTable {
  std::string connector;
  std::map<std::string, std::string> options;  // with defaults

  /// "" if it is not set.
  const std::string& option(const std::string& name) const;
};

struct OutsideOption {
  const char* name;
  const char* text;            // what docs/sinks.md says
  const char* otherwise = "";  // the default
  bool required = false;
  std::vector<const char*> values = {};  // empty: any
};

struct OutsideConnector {
  const char* name;
  const char* text;
  std::vector<OutsideOption> options;
};

/// All connectors besides Kafka's.
const std::vector<OutsideConnector>& outside_connectors();
const OutsideConnector* find_outside_connector(const std::string& name);
/// Why such a table cannot have a PRIMARY KEY, or needs one; otherwise "".
std::string outside_key_refusal(const OutsideTable& table, bool has_key);
/// For docs/sinks.md.
std::vector<DocRow> outside_option_docs();

}  // namespace weir::processor
