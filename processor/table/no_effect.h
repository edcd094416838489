#pragma once
#include <cstdint>
#include <span>
#include <string_view>

/// Options, settings and parameters of Flink and its drivers that Weir accepts and does not act on.
namespace weir::processor {

/// Where such a name stands.
enum class OptionPlace : uint8_t {
  any_table,
  kafka_table,   // also upsert-kafka
  kafka_client,  // the options of such a table for Flink's consumer and producer
  jdbc_table,
  file_table,
  print_table,
  format,   // with or without `key.` or `value.`
  setting,  // SET; a name stands for all that begin with it
  postgres_url,
  mysql_url  // in any letter case
};

struct NoEffect {
  OptionPlace place;
  std::string_view names;   // spaces separate them, and `*` stands for any text
  std::string_view reason;  // why the rows are right without them; it completes "… has no effect here: "
  bool noted = true;        // false for what every script for Flink needs
};

/// A name that can change rows does not belong here: implement it, or refuse it.
std::span<const NoEffect> options_without_effect();
/// The first entry that has the name; null if there is none. A `*` may also cover names that take effect, so look for
/// those first.
const NoEffect* find_no_effect(OptionPlace place, std::string_view name);

}  // namespace weir::processor
