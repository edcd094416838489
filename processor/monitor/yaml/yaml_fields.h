#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <yaml-cpp/yaml.h>

#include "base/util/result.h"
#include "processor/monitor/series/series.h"

namespace weir::processor::alert {

/// The first mistake in a file, as "LINE:COLUMN: what is wrong and what would be right".
class Mistake {
 public:
  void add(const YAML::Node& at, std::string text);
  bool found() const { return !text_.empty(); }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

/// The first document of a file; see parse_documents().
Result<YAML::Node> parse_yaml(const std::string& text, const char* what);
/// A file however it was saved (saved_text.h), and with spaces where a web page indents with no-break spaces. Errors:
/// invalid_argument if it is not UTF-8, or a quote is not closed.
Result<std::string> clean_yaml(std::string_view saved);

/// Reads a mapping field by field. A missing field gives the default; a malformed one is a mistake. Call done() after
/// the last field: it refuses those that were not read.
class YamlFields {
 public:
  /// `what` names the mapping in messages: "a rule".
  YamlFields(const YAML::Node& map, const char* what, Mistake& mistake);

  bool has(const char* name);
  std::string text(const char* name, std::string otherwise = "");
  /// YAML 1.1: also `True`, `yes`, `on` and their like.
  bool flag(const char* name, bool otherwise);
  int64_t duration_ms(const char* name, int64_t otherwise);
  double number(const char* name, double otherwise);
  std::vector<std::string> texts(const char* name);
  Labels labels(const char* name);
  /// The same, with those whose value is empty.
  std::map<std::string, std::string> named_texts(const char* name);
  /// The elements of a list; none if it is missing.
  std::vector<YAML::Node> list(const char* name);
  /// The value as it is in the file; undefined if it is missing.
  YAML::Node node(const char* name);
  /// done() reports it if it is missing, but first the fields that do not exist: one may be the misspelt name.
  void require(const char* name);
  void done();

  const YAML::Node& map() const { return map_; }
  void mistake(const char* field, std::string text);

 private:
  const YAML::Node map_;
  const char* what_;
  Mistake& mistake_;
  std::vector<std::string> known_, missing_;
};

}  // namespace weir::processor::alert
