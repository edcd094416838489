#include "base/objects/s3/xml.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "base/text/utf8.h"

namespace weir::s3 {
namespace {

constexpr std::pair<std::string_view, char> kXmlEntities[] = {
    {"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&quot;", '"'}, {"&apos;", '\''}};
constexpr size_t kXmlEntityBytesMax = 16;

Error bad_xml(std::string why = "it is not XML") { return Error::reason(ErrorCode::malformed, "XML", std::move(why)); }

/// `entity` is whole, such as "&amp;" or "&#x26;". Returns false if it is unknown.
bool append_entity(std::string& out, std::string_view entity) {
  for (const auto& [name, character] : kXmlEntities) {
    if (entity != name) continue;
    out += character;
    return true;
  }
  if (!entity.starts_with("&#")) return false;
  const bool hex = entity.starts_with("&#x");
  uint32_t code = 0;
  const auto [end, error] = std::from_chars(entity.data() + (hex ? 3 : 2), &entity.back(), code, hex ? 16 : 10);
  if (error != std::errc() || end != &entity.back() || code > 0x10FFFF) return false;
  append_utf8(out, code);
  return true;
}

/// An `&` that begins no entity stands for itself.
void append_unescaped(std::string& out, std::string_view text) {
  for (size_t at = 0; (at = text.find('&')) != std::string_view::npos;) {
    out += text.substr(0, at);
    text.remove_prefix(at);
    const std::string_view entity = text.substr(0, text.substr(0, kXmlEntityBytesMax).find(';') + 1);
    const bool known = append_entity(out, entity);
    if (!known) out += '&';
    text.remove_prefix(known ? entity.size() : 1);
  }
  out += text;
}

class XmlReader {
 public:
  explicit XmlReader(std::string_view text) : rest_(text) {}

  Result<XmlElement> read() {
    while (!root_) {
      TRY_ASSIGN(const std::string_view text, take_through("<"));
      if (!open_.empty()) append_unescaped(open_.back().text, text);
      TRY(read_markup());
    }
    return std::move(*root_);
  }

 private:
  bool take(std::string_view start) {
    if (!rest_.starts_with(start)) return false;
    rest_.remove_prefix(start.size());
    return true;
  }

  /// Returns what lies before `end`.
  Result<std::string_view> take_through(std::string_view end) {
    const size_t at = rest_.find(end);
    if (at == std::string_view::npos) return bad_xml();
    return std::exchange(rest_, rest_.substr(at + end.size())).substr(0, at);
  }

  /// Reads what follows a `<`.
  Status read_markup() {
    if (take("?")) {
      TRY(take_through("?>"));
    } else if (take("!--")) {
      TRY(take_through("-->"));
    } else if (!open_.empty() && take("![CDATA[")) {
      TRY_ASSIGN(const std::string_view text, take_through("]]>"));
      open_.back().text += text;
    } else if (take("/")) {
      TRY_ASSIGN(const std::string_view tag, take_through(">"));
      if (open_.empty() || name_in(tag) != open_.back().name) return bad_xml();
      close_element();
    } else {
      return read_start_tag();
    }
    return {};
  }

  Status read_start_tag() {
    size_t end = 0;
    for (char quote = 0; end < rest_.size() && (quote != 0 || rest_[end] != '>'); ++end) {
      if (rest_[end] == quote)
        quote = 0;
      else if (quote == 0 && (rest_[end] == '"' || rest_[end] == '\''))
        quote = rest_[end];
    }
    const std::string_view tag = rest_.substr(0, end), name = name_in(tag);
    if (end == rest_.size() || name.empty() || name.starts_with('!')) return bad_xml();
    if (open_.size() == kXmlDepthMax)
      return bad_xml(fmt::format("it is nested more than {} levels deep", kXmlDepthMax));
    if (++elements_ > kXmlElementsMax) return bad_xml(fmt::format("it has more than {} elements", kXmlElementsMax));
    rest_.remove_prefix(end + 1);
    open_.push_back({std::string(name)});
    if (tag.ends_with('/')) close_element();
    return {};
  }

  static std::string_view name_in(std::string_view tag) { return tag.substr(0, tag.find_first_of(" \t\r\n/")); }

  void close_element() {
    XmlElement closed = std::move(open_.back());
    open_.pop_back();
    if (open_.empty())
      root_ = std::move(closed);
    else
      open_.back().children.push_back(std::move(closed));
  }

  std::string_view rest_;
  std::vector<XmlElement> open_;
  std::optional<XmlElement> root_;
  size_t elements_ = 0;
};

}  // namespace

std::string XmlElement::text_of(std::string_view child, std::string_view otherwise) const {
  const auto found = std::ranges::find(children, child, &XmlElement::name);
  return found == children.end() ? std::string(otherwise) : found->text;
}

Result<XmlElement> parse_xml(std::string_view text) { return XmlReader(text).read(); }

std::string xml_escaped(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    const auto* entity = std::ranges::find(kXmlEntities, c, &std::pair<std::string_view, char>::second);
    out += entity == std::end(kXmlEntities) ? std::string_view(&c, 1) : entity->first;
  }
  return out;
}

}  // namespace weir::s3
