#include "base/objects/s3/xml.h"

#include <gmock/gmock.h>

#include "tests/base/text/damaged.h"

namespace weir::s3 {
namespace {

using ::testing::HasSubstr;

std::string printed_xml(const XmlElement& element) {
  std::string out = "<" + element.name + ">" + xml_escaped(element.text);
  for (const XmlElement& child : element.children) out += printed_xml(child);
  return out + "</" + element.name + ">";
}

/// The document in its plainest form, or the error.
std::string reprinted_xml(const std::string& text) {
  const auto root = parse_xml(text);
  return root ? printed_xml(*root) : root.error().detail;
}

const std::string kRichXml =
    "\xEF\xBB\xBF<?xml version=\"1.0\"?>\n<!-- <x> --><a xmlns=\"/>\" b='\"'><b> &#34;&#xE9;&amp;lt; </b >"
    "<c/><d><![CDATA[<&amp;]]></d></a>\n";

TEST(Xml, ReadsWhatServersSend) {
  const XmlElement root = parse_xml(kRichXml).value();
  EXPECT_EQ(root.text_of("b"), " \"é&lt; ");
  EXPECT_EQ(root.text_of("c", "none"), "");
  EXPECT_EQ(root.text_of("d"), "<&amp;");
  EXPECT_EQ(root.text_of("e", "none"), "none");
  EXPECT_EQ(reprinted_xml(" \n <?xml version=\"1.0\"?><a/>"), "<a></a>");
}

TEST(Xml, RefusesWhatIsBrokenDeepOrWide) {
  for (const char* text :
       {"", "a", "<a>", "<a></b>", "</a>", "<>", "<a b='>", "<a>&x;</a>", "<!DOCTYPE a [<!ENTITY b 'c'>]><a/>"})
    EXPECT_EQ(reprinted_xml(text), "it is not XML") << text;
  const auto nested = [](size_t depth) { return copies_of("<a>", depth) + copies_of("</a>", depth); };
  EXPECT_EQ(reprinted_xml(nested(kXmlDepthMax)), nested(kXmlDepthMax));
  EXPECT_THAT(reprinted_xml(nested(kXmlDepthMax + 1)), HasSubstr("levels deep"));
  EXPECT_THAT(reprinted_xml(copies_of("<p a='/>'><!--</p>-->", 1000)), HasSubstr("levels deep"));
  EXPECT_THAT(reprinted_xml("<a>" + copies_of("<b/>", kXmlElementsMax) + "</a>"), HasSubstr("elements"));
}

TEST(Xml, DamagedTextIsRefusedOrStable) {
  SplitMix64 random(1);
  int read = 0;
  for (int round = 0; round < 1000; ++round) {
    const auto root = parse_xml(damaged_or_swollen(kRichXml, random));
    if (!root) continue;
    ++read;
    const std::string plain = printed_xml(*root);
    ASSERT_EQ(reprinted_xml(plain), plain) << round;
  }
  EXPECT_GT(read, 30);
}

}  // namespace
}  // namespace weir::s3
