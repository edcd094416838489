#pragma once
#include <cstdint>
#include <string>
#include <string_view>

/// Text for services that read markup in it, and that refuse what is too long.
namespace weir::processor::alert {

enum class Dialect : uint8_t {
  plain,
  html,
  slack,
  dingtalk,
  wecom,
  feishu,
  discord,
  mattermost,
  teams,
  telegram_markdown,
  telegram_markdown_v2
};

/// `text` with \xHH for what moves the text around it: line breaks, controls and marks of direction. The ASCII controls
/// in `kept` stay.
std::string without_controls(std::string_view text, std::string_view kept = {});
bool has_line_break(std::string_view text);
/// `text` with a space in place of each run of line breaks, and without those at its ends.
std::string on_one_line(std::string text);
/// `text` with a space without width behind each @ that would notify somebody.
std::string without_mentions(std::string_view text);

/// `text` in a form that the service shows and does not obey.
std::string as_text(std::string_view text, Dialect dialect);

/// Replaces the characters that as_text() would escape with stand-ins. They keep their place while a template works on
/// the text, and tell the values' markup from the template's afterwards.
std::string with_stand_ins(std::string_view text, Dialect dialect);
/// Puts the characters back, escaped. With Dialect::plain, this undoes with_stand_ins().
std::string without_stand_ins(std::string_view text, Dialect dialect);

/// What a reader of the HTML sees.
std::string visible_text(std::string html);

struct TextLimit {
  /// `characters` are UTF-16 units, which is the stricter reading; `json_bytes` are those of the escaped string.
  enum class Unit : uint8_t { characters, bytes, json_bytes };
  size_t max = SIZE_MAX;
  Unit unit = Unit::characters;

  bool allows(std::string_view text) const;
  /// The text, or as many whole characters as fit and "…".
  std::string cut(std::string_view text) const;
};

}  // namespace weir::processor::alert
