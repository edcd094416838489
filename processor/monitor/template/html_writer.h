#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace weir::processor::tmpl {

/// Writes HTML as Go's html/template does: it follows the template's own text to know where a value stands, and escapes
/// the value for that place. A value that cannot be made safe there becomes "ZgotmplZ".
class HtmlWriter {
 public:
  /// Leaves out comments, and escapes a `<` that begins no tag.
  void literal(std::string& out, std::string_view text);
  /// Writes the text of a value that `last_function` has made. If that is `html` or `urlquery`, its work is not done
  /// twice.
  void value(std::string& out, std::string text, std::string_view type, std::string_view last_function);

 private:
  enum class Place : uint8_t { text, comment, tag, name, after_name, before_value, attribute, raw_element };
  enum class Content : uint8_t { plain, url, style, script };
  enum class UrlPart : uint8_t { start, path, query };

  /// Each of these reads the start of `text` and returns how much it has read, which may be nothing if the place
  /// changes.
  size_t in_text(std::string& out, std::string_view text);
  size_t in_tag(std::string& out, std::string_view text);
  size_t in_content(std::string& out, std::string_view text);
  size_t in_style(std::string& out, std::string_view text);
  void begin(Place place, Content content);
  bool in_url() const { return content_ == Content::url || style_quote_ != 0 || style_url_; }
  std::string for_content(std::string text, bool trusted_url, bool url_escaped) const;
  static Content content_of(std::string_view attribute);

  Place place_ = Place::text;
  Content content_ = Content::plain;
  UrlPart url_part_ = UrlPart::start;
  std::string element_, attribute_;  // in lower case
  char quote_ = 0;                   // around the attribute's value
  char style_quote_ = 0;
  bool style_url_ = false, style_comment_ = false;
};

}  // namespace weir::processor::tmpl
