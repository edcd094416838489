#include "processor/monitor/template/html_writer.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/hex.h"
#include "processor/monitor/template/value.h"

namespace weir::processor::tmpl {
namespace {

constexpr size_t kAttributeBytesMax = 100;  // Only this much of an attribute's name matters.
constexpr const char* kUnsafe = "ZgotmplZ";
constexpr std::string_view kHtmlSpace = " \t\n\f\r";

bool one_of(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }
bool is_ascii_alnum(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }
bool begins_with(std::string_view text, std::string_view word) {
  return equals_ignore_case(text.substr(0, word.size()), word);
}

/// `markup` keeps the entities that the text has.
std::string with_entities(std::string_view text, bool markup, bool unquoted) {
  std::string out;
  for (const char c : text) {
    if (c == '<' || c == '>' || (c == '&' && !markup))
      out += c == '<' ? "&lt;" : c == '>' ? "&gt;" : "&amp;";
    else if (one_of(c, "\"'+") || (unquoted && one_of(c, " \t\n\v\f\r=`")))
      out += fmt::format("&#{};", static_cast<int>(c));
    else if (c == '\0')
      out += "\uFFFD";
    else
      out += c;
  }
  return out;
}

std::string without_tags(std::string_view html) {
  std::string out;
  for (size_t i = 0; i < html.size(); ++i) {
    const char next = i + 1 < html.size() ? html[i + 1] : ' ';
    if (html[i] == '<' && (std::isalpha(static_cast<unsigned char>(next)) || next == '/' || next == '!'))
      i = std::min(html.find('>', i), html.size());
    else
      out += html[i];
  }
  return out;
}

bool has_safe_scheme(std::string_view url) {
  const size_t end = url.find_first_of(":/");
  return end == std::string_view::npos || url[end] == '/' || begins_with(url, "http:") || begins_with(url, "https:") ||
         begins_with(url, "mailto:");
}

/// `whole` keeps the signs that give a URL its structure, and its escapes.
std::string percent_encoded(std::string_view text, bool whole) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const bool escape = c == '%' && hex_byte(text.substr(i + 1));
    if (is_ascii_alnum(c) || one_of(c, "-._~") || (whole && (escape || one_of(c, "!#$&*+,/:;=?@[]"))))
      out += c;
    else
      out += fmt::format("%{:02x}", static_cast<unsigned char>(c));
  }
  return out;
}

std::string style_string(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c != '\0' && !one_of(c, "\t\n\f\r\"&'()+/:;<>\\{}")) {
      out += c;
    } else if (c == '\\') {
      out += "\\\\";
    } else {
      const bool ambiguous = i + 1 == text.size() || hex_digit(text[i + 1]) >= 0 || one_of(text[i + 1], kHtmlSpace);
      out += fmt::format("\\{:x}{}", static_cast<int>(c), ambiguous ? " " : "");
    }
  }
  return out;
}

bool is_safe_style_value(std::string_view text) {
  std::string letters = ascii_lower(text);
  std::erase_if(letters, [](char c) { return !is_ascii_alnum(c); });
  return std::none_of(text.begin(), text.end(), [](char c) { return c == '\0' || one_of(c, "\"'()/;@[\\]`{}<>"); }) &&
         text.find("--") == std::string_view::npos && letters.find("expression") == std::string::npos &&
         letters.find("mozbinding") == std::string::npos;
}

}  // namespace

HtmlWriter::Content HtmlWriter::content_of(std::string_view attribute) {
  if (attribute.starts_with("xmlns")) return Content::url;
  attribute.remove_prefix(attribute.starts_with("data-") ? 5 : attribute.find(':') + 1);
  if (attribute == "style") return Content::style;
  if (attribute.starts_with("on") || attribute == "srcdoc") return Content::script;
  for (const std::string_view part : {"src", "uri", "url"})
    if (attribute.find(part) != std::string_view::npos) return Content::url;
  for (const std::string_view name :
       {"action", "archive", "background", "cite", "classid", "codebase", "data", "formaction", "href", "icon",
        "longdesc", "manifest", "poster", "profile", "usemap"})
    if (attribute == name) return Content::url;
  return Content::plain;
}

void HtmlWriter::begin(Place place, Content content) {
  place_ = place;
  content_ = content;
  url_part_ = UrlPart::start;
  style_quote_ = 0;
  style_url_ = style_comment_ = false;
}

void HtmlWriter::literal(std::string& out, std::string_view text) {
  while (!text.empty()) {
    if (place_ == Place::comment) {
      const size_t end = text.find("-->");
      if (end == std::string_view::npos) return;
      text.remove_prefix(end + 3);
      place_ = Place::text;
    } else if (place_ == Place::attribute || place_ == Place::raw_element) {
      text.remove_prefix(in_content(out, text));
    } else {
      text.remove_prefix(place_ == Place::text ? in_text(out, text) : in_tag(out, text));
    }
  }
}

size_t HtmlWriter::in_text(std::string& out, std::string_view text) {
  if (text[0] != '<') {
    const std::string_view plain = text.substr(0, text.find('<'));
    out += plain;
    return plain.size();
  }
  if (text.starts_with("<!--")) {
    place_ = Place::comment;
    return 4;
  }
  const size_t first = text.starts_with("</") ? 2 : 1;
  if (first >= text.size() || !std::isalpha(static_cast<unsigned char>(text[first]))) {
    out += begins_with(text, "<!DOCTYPE") ? "<" : "&lt;";
    return 1;
  }
  size_t end = first;
  while (end < text.size() && (is_ascii_alnum(text[end]) || one_of(text[end], ":-"))) ++end;
  element_ = first == 1 ? ascii_lower(text.substr(1, end - 1)) : "";
  place_ = Place::tag;
  out += text.substr(0, end);
  return end;
}

size_t HtmlWriter::in_tag(std::string& out, std::string_view text) {
  const char c = text[0];
  if (one_of(c, kHtmlSpace)) {
    if (place_ == Place::name) place_ = Place::after_name;
  } else if (place_ == Place::before_value) {
    begin(Place::attribute, content_of(attribute_));
    quote_ = c == '"' || c == '\'' ? c : '\0';
    if (quote_ == 0) return 0;
  } else if (c == '>') {
    const Content content = element_ == "style"    ? Content::style
                            : element_ == "script" ? Content::script
                                                   : Content::plain;
    const bool raw = content != Content::plain || element_ == "title" || element_ == "textarea";
    begin(raw ? Place::raw_element : Place::text, content);
  } else if (c == '=' && place_ != Place::tag) {
    place_ = Place::before_value;
  } else {
    if (place_ != Place::name) attribute_.clear();
    if (attribute_.size() < kAttributeBytesMax)
      attribute_ += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    place_ = Place::name;
  }
  out += c;
  return 1;
}

size_t HtmlWriter::in_content(std::string& out, std::string_view text) {
  const char c = text[0];
  const bool raw = place_ == Place::raw_element;
  const size_t after = 2 + element_.size();
  if (raw && text.starts_with("</") && begins_with(text.substr(2), element_) && after < text.size() &&
      one_of(text[after], "> \t\n\f\r/")) {
    begin(Place::text, Content::plain);
    return 0;
  }
  if (!raw && (quote_ != 0 ? c == quote_ : c == '>' || one_of(c, kHtmlSpace))) {
    begin(Place::tag, Content::plain);
    if (quote_ == 0) return 0;
  } else if (in_url() && (c == '?' || c == '#')) {
    url_part_ = UrlPart::query;
  } else if (in_url() && url_part_ == UrlPart::start && !one_of(c, kHtmlSpace)) {
    url_part_ = UrlPart::path;
  }
  if (content_ == Content::style) return in_style(out, text);
  out += raw && content_ == Content::plain && c == '<' ? "&lt;" : text.substr(0, 1);
  return 1;
}

size_t HtmlWriter::in_style(std::string& out, std::string_view text) {
  const char c = text[0];
  size_t length = 1;
  const bool in_comment = style_comment_;
  if (style_comment_ || (!in_url() && text.starts_with("/*"))) {
    if (text.starts_with(in_comment ? "*/" : "/*")) {
      style_comment_ = !in_comment;
      length = 2;
    }
    if (place_ == Place::raw_element) {
      if (!in_comment) out += ' ';
      return length;
    }
  } else if (style_quote_ != 0) {
    if (c == style_quote_) style_quote_ = 0;
    if (c == '\\' && text.size() > 1 && text[1] != quote_) length = 2;
  } else if (c == '"' || c == '\'') {
    style_quote_ = c;
    url_part_ = UrlPart::start;
  } else if (begins_with(text, "url(")) {
    style_url_ = true;
    url_part_ = UrlPart::start;
    length = 4;
  } else if (c == ')') {
    style_url_ = false;
  }
  out += text.substr(0, length);
  return length;
}

std::string HtmlWriter::for_content(std::string text, bool trusted_url, bool url_escaped) const {
  if (style_comment_) return "";
  if (content_ == Content::script) return kUnsafe;
  if (!in_url()) return content_ != Content::style || is_safe_style_value(text) ? std::move(text) : kUnsafe;
  if (url_part_ == UrlPart::start && !trusted_url && !has_safe_scheme(text)) text = fmt::format("#{}", kUnsafe);
  if (url_part_ != UrlPart::query && style_quote_ != 0 && !style_url_) return style_string(text);
  return url_escaped ? std::move(text) : percent_encoded(text, trusted_url || url_part_ != UrlPart::query);
}

void HtmlWriter::value(std::string& out, std::string text, std::string_view type, std::string_view last_function) {
  const bool markup = type == kSafeHtml, escaped = last_function == "html";
  if (place_ == Place::comment) return;
  if (place_ == Place::text) {
    out += markup || escaped ? text : with_entities(text, false, false);
    return;
  }
  if (place_ == Place::tag || place_ == Place::name || place_ == Place::after_name) {
    text = ascii_lower(text);
    const bool safe = !text.empty() && std::all_of(text.begin(), text.end(), is_ascii_alnum) &&
                      content_of((place_ == Place::name ? attribute_ : "") + text) == Content::plain;
    return literal(out, safe ? text : kUnsafe);
  }
  if (place_ == Place::before_value) {
    begin(Place::attribute, content_of(attribute_));
    quote_ = 0;
  }
  const bool attribute = place_ == Place::attribute, unquoted = attribute && quote_ == 0;
  const bool plain = content_ == Content::plain;
  text = for_content(attribute && plain && markup ? without_tags(text) : text, type == kSafeUrl,
                     last_function == "urlquery");
  if (unquoted && text.empty()) text = kUnsafe;
  const bool as_it_is = (!attribute && !plain) || (escaped && !unquoted);
  out += as_it_is ? text : with_entities(text, markup && plain, unquoted);
}

}  // namespace weir::processor::tmpl
