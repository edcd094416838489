#include "processor/handover/script_text.h"

#include <algorithm>

#include "processor/sql/flink_script.h"
#include "processor/sql/syntax/table_names.h"

namespace weir::processor {

bool is_passed_to_flink(const std::string& key) {
  for (const char* tuning : {"group.id", "compression.type", "batch.size", "linger.ms", "max.request.size"})
    if (key == std::string("properties.") + tuning) return true;
  for (const char* prefix : {"properties.", "scan.startup.", "scan.watermark.emit.", "scan.parallelism",
                             "sink.delivery-guarantee", "sink.semantic", "sink.transactional-id-prefix"})
    if (key.starts_with(prefix)) return false;
  return is_flink_option(key) && !key.ends_with("csv.header");  // a job is only handed over if that is false
}

std::string option_list(const std::vector<ast::Option>& options) {
  std::string out;
  for (const ast::Option& o : options)
    out += (out.empty() ? "" : ", ") + sql_literal(o.key) + " = " + sql_literal(o.value);
  return "(" + out + ")";
}

size_t ScriptText::index(Position at) const {
  return static_cast<size_t>(std::ranges::lower_bound(tokens_, at, {}, &Token::at) - tokens_.begin());
}

size_t ScriptText::begin_of(const ast::Select& query) const {
  return query.with.empty() ? index(query.at) : index(query.with[0].name.at) - 1;
}

size_t ScriptText::end_of(const ast::Name& name) const {
  size_t end = index(name.at) + 1;
  while ((*this)[end].is(".")) end += 2;
  return end;
}

size_t ScriptText::end_from(size_t from, std::initializer_list<std::string_view> words) const {
  for (int depth = 0;; ++from) {
    const Token& t = (*this)[from];
    depth += t.is("(") - t.is(")");
    if (depth < 0 || t.is(";") || t.kind == TokenKind::end) return from;
    if (depth == 0 && std::ranges::any_of(words, [&](std::string_view word) { return t.is(word); })) return from;
  }
}

std::string ScriptText::hint(size_t& at, std::vector<ast::Option> more) const {
  if ((*this)[at].is("/*+")) {
    for (const size_t end = end_from(at, {"*/"}); at <= end; ++at) {
      const std::string& key = (*this)[at].text;
      if ((*this)[at + 1].is("=") && is_passed_to_flink(key) && key != "properties.group.id")
        more.push_back({key, (*this)[at + 2].text, {}, {}});
    }
  }
  return more.empty() ? "" : "/*+ OPTIONS" + option_list(more) + " */";
}

std::string ScriptText::word(size_t& at) const {
  if ((*this)[at].is("/*+") && (*this)[at + 1].is("OPTIONS")) return hint(at);
  const Token& t = (*this)[at++];
  if (t.is("APPROX_PERCENTILE") && (*this)[at].is("(")) return "PERCENTILE";
  if (t.is("APPROX_COUNT_DISTINCT") && (*this)[at].is("(")) {
    ++at;
    return "COUNT(DISTINCT";
  }
  if (t.kind == TokenKind::string) return sql_literal(t.text);
  if (t.kind == TokenKind::binary) return "x" + sql_literal(t.text);
  return t.kind == TokenKind::quoted_identifier ? quoted_name(t.text) : t.text;
}

std::string ScriptText::text(size_t from, size_t end, const Edits& edits) const {
  std::string out;
  const auto add = [&](const std::string& part) {
    const bool joined = out.empty() || out.ends_with('(') || part == "," || part == ")";
    out.append(joined ? "" : " ").append(part);
  };
  for (const auto& [first, edit] : edits) {
    while (from < first) add(word(from));
    add(edit.text);
    from = edit.end;
  }
  while (from < end) add(word(from));
  return out;
}

}  // namespace weir::processor
