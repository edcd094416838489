#include "base/objects/s3/xml.h"

#include <expat.h>
#include <fmt/format.h>

#include <algorithm>
#include <climits>
#include <memory>
#include <utility>

#include "base/text/split.h"

namespace weir::s3 {
namespace {

constexpr std::pair<std::string_view, char> kXmlEntities[] = {
    {"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&quot;", '"'}, {"&apos;", '\''}};

/// Builds the tree from expat's calls.
class XmlReader {
 public:
  Result<XmlElement> read(std::string_view text) {
    CHECK(parser_ != nullptr && text.size() <= INT_MAX, "expat has memory, and a reply has a limit", text.size());
    XML_SetUserData(parser_.get(), this);
    XML_SetElementHandler(
        parser_.get(), [](void* self, const char* name, const char**) { of(self).open_element(name); },
        [](void* self, const char*) { of(self).close_element(); });
    XML_SetCharacterDataHandler(parser_.get(), [](void* self, const char* part, int size) {
      of(self).open_.back().text.append(part, static_cast<size_t>(size));
    });
    XML_SetStartDoctypeDeclHandler(parser_.get(), [](void* self, const char*, const char*, const char*, int) {
      XML_StopParser(of(self).parser_.get(), XML_FALSE);
    });
    // S3 keeps a slow response alive with blanks, also before the declaration.
    text = trim_blanks(text);
    if (XML_Parse(parser_.get(), text.data(), static_cast<int>(text.size()), XML_TRUE) != XML_STATUS_OK)
      return Error::reason(ErrorCode::malformed, "XML", why_not_);
    return std::move(open_.front().children.front());
  }

 private:
  static XmlReader& of(void* self) { return *static_cast<XmlReader*>(self); }

  void open_element(const char* name) {
    if (open_.size() > kXmlDepthMax) refuse(fmt::format("it is nested more than {} levels deep", kXmlDepthMax));
    if (++elements_ > kXmlElementsMax) refuse(fmt::format("it has more than {} elements", kXmlElementsMax));
    open_.push_back({name});
  }

  void close_element() {
    XmlElement closed = std::move(open_.back());
    open_.pop_back();
    open_.back().children.push_back(std::move(closed));
  }

  void refuse(std::string why) {
    why_not_ = std::move(why);
    XML_StopParser(parser_.get(), XML_FALSE);
  }

  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser_{XML_ParserCreate(nullptr), XML_ParserFree};
  std::vector<XmlElement> open_{XmlElement{}};  // The first one stands for the document.
  size_t elements_ = 0;
  std::string why_not_ = "it is not XML";
};

}  // namespace

std::string XmlElement::text_of(std::string_view child, std::string_view otherwise) const {
  const auto found = std::ranges::find(children, child, &XmlElement::name);
  return found == children.end() ? std::string(otherwise) : found->text;
}

Result<XmlElement> parse_xml(std::string_view text) { return XmlReader().read(text); }

std::string xml_escaped(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    const auto* entity = std::ranges::find(kXmlEntities, c, &std::pair<std::string_view, char>::second);
    out += entity == std::end(kXmlEntities) ? std::string_view(&c, 1) : entity->first;
  }
  return out;
}

}  // namespace weir::s3
