#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "processor/doc_row.h"

namespace weir::processor {

struct OutsideConnector;
struct Table;

/// The options of a table that lies outside the cluster.
struct OutsideTable {
  std::string connector;
  std::map<std::string, std::string> options;  // with defaults

  /// "" if it is not set.
  const std::string& option(const std::string& name) const;
  const OutsideConnector& traits() const;
};

/// What lookups remember of a `jdbc` table. A limit of 0 is none.
struct LookupCacheOptions {
  int64_t rows_max = 0, after_write_ms = 0, after_access_ms = 0;
  bool keeps_missing = true;  // keys without rows
};
/// From Flink's options of either age; empty: nothing is remembered.
std::optional<LookupCacheOptions> lookup_cache_options(const OutsideTable& table);

struct OutsideOption {
  const char* name;
  const char* text;            // what docs/use/sinks.md says
  const char* otherwise = "";  // the default
  bool required = false;
  std::vector<const char*> values = {};  // empty: any
  enum class Form : uint8_t { text, number, count, duration, boolean } form = Form::text;
  bool any_case = false;  // its `values` are in upper case, and match in any case
};

/// All that the compiler and the jobs know about a connector. processor/sinks/README.md says how to add one.
struct OutsideConnector {
  const char* name;
  const char* text;  // what docs/use/sinks.md says
  std::vector<OutsideOption> options;
  /// Why a table cannot work as its options and columns say; otherwise "".
  std::string (*refusal)(const Table& table) = nullptr;
  /// Replaces `takes_key` where that depends on the options. See outside_key_refusal().
  std::string (*key_refusal)(const OutsideTable& table, bool has_key) = nullptr;
  /// Whether the target gets typed rows (formats/typed_row.h) instead of JSON.
  bool (*typed_rows)(const OutsideTable& table) = nullptr;
  bool takes_key = false;        // with a PRIMARY KEY, rows replace and delete each other
  bool takes_requests = false;   // it gets the options and checks of HTTP, for a PostingTarget
  bool may_refuse_rows = false;  // it gets the options of refused_rows.h
  bool has_address = true;       // false: it reaches no other system, so that it needs no right
  bool prepares = false;         // checkpoints wait for Target::prepare()
  bool keeps_name = false;       // TargetWriter::output stays the same when the job is restored from a backup
  bool in_flink = false;         // a script with it can be exported
};

/// All connectors besides Kafka's, in the order of processor/sinks/connectors/connectors.def. That folder defines the
/// first three of these functions.
const std::vector<OutsideConnector>& outside_connectors();
/// Why the table cannot work as its options and columns say, for a sentence of its own; otherwise "".
std::string outside_table_refusal(const Table& table);
/// For docs/use/sinks.md.
std::vector<DocRow> outside_option_docs();

const OutsideConnector* find_outside_connector(const std::string& name);
/// Why such a table cannot have a PRIMARY KEY, or needs one; otherwise "".
std::string outside_key_refusal(const OutsideTable& table, bool has_key);

}  // namespace weir::processor
