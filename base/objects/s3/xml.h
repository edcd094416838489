#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir::s3 {

/// An element of XML without its attributes.
struct XmlElement {
  std::string name{}, text{};
  std::vector<XmlElement> children{};

  /// The text of the first child with that name, or `otherwise`.
  std::string text_of(std::string_view child, std::string_view otherwise = "") const;
};

inline constexpr size_t kXmlDepthMax = 32, kXmlElementsMax = 500'000;

/// Returns the root element. It takes linear time and does not recurse. A DOCTYPE is refused, so no entity expands.
/// Errors: malformed, with a reason that begins with "it".
Result<XmlElement> parse_xml(std::string_view text);

/// The text as the content of an element.
std::string xml_escaped(std::string_view text);

}  // namespace weir::s3
