#include <gtest/gtest.h>

#include "tests/processor/functions/constant.h"

namespace weir::processor {
namespace {

TEST(Encoding, Base64AndDigits) {
  for (const ConstantCase& c : std::initializer_list<ConstantCase>{
           {"TO_BASE64('')", ""},
           {"TO_BASE64('你好')", "5L2g5aW9"},
           {"TO_BASE64('This is a test String.')", "VGhpcyBpcyBhIHRlc3QgU3RyaW5nLg=="},
           {"FROM_BASE64('5L2g5aW9')", "你好"},
           {"FROM_BASE64('aGVsbG8')", "hello"},
           {"FROM_BASE64('/w==')", "\xEF\xBF\xBD"},
           {"FROM_BASE64('a')", "error: 'a' is not Base64"},
           {"FROM_BASE64('aGVsbG8==')", "error: 'aGVsbG8==' is not Base64"},
           {"FROM_BASE64('a b=')", "error: 'a b=' is not Base64"},
           {"HEX(CAST(-1 AS BIGINT))", "FFFFFFFFFFFFFFFF"},
           {"HEX(0)", "0"},
           {"HEX(100)", "64"},
           {"HEX('hello,world')", "68656C6C6F2C776F726C64"},
           {"BIN(-1)", "1111111111111111111111111111111111111111111111111111111111111111"},
           {"BIN(12)", "1100"},
           {"URL_ENCODE('https://flink.apache.org/?a=ü*')", "https%3A%2F%2Fflink.apache.org%2F%3Fa%3D%C3%BC*"},
           {"URL_DECODE('%C3%BC+%')", "NULL"},
           {"URL_DECODE('%zz')", "NULL"},
           {"SHA2('x', 100)", "error: 1:37: SHA2 takes 224, 256, 384 or 512 bits"},
           {"MD5('')", "d41d8cd98f00b204e9800998ecf8427e"}})
    EXPECT_EQ(constant(c.expression), c.value) << c.expression;
}

TEST(Encoding, PartsOfUrlsAreThoseOfJava) {
  struct Case {
    const char* url;
    std::array<const char*, 8> parts;
  };
  constexpr std::array<const char*, 8> kParts = {"HOST",     "PATH", "QUERY",     "REF",
                                                 "PROTOCOL", "FILE", "AUTHORITY", "USERINFO"};
  for (const Case& c : std::initializer_list<Case>{
           {"http://userinfo@flink.apache.org/path?query=1#Ref",
            {"flink.apache.org", "/path", "query=1", "Ref", "http", "/path?query=1", "userinfo@flink.apache.org",
             "userinfo"}},
           {"http://user:pass@host", {"host", "", "NULL", "NULL", "http", "", "user:pass@host", "user:pass"}},
           {"http://user:pass@host/?#", {"host", "/", "", "", "http", "/?", "user:pass@host", "user:pass"}},
           {"https://host:8080/file;param?query;p2",
            {"host", "/file;param", "query;p2", "NULL", "https", "/file;param?query;p2", "host:8080", "NULL"}},
           {"invalid://user:pass@host/file", {"NULL", "NULL", "NULL", "NULL", "NULL", "NULL", "NULL", "NULL"}},
           {"no url", {"NULL", "NULL", "NULL", "NULL", "NULL", "NULL", "NULL", "NULL"}}}) {
    for (size_t i = 0; i < kParts.size(); ++i) {
      std::string call = std::string("PARSE_URL('") + c.url + "', '" + kParts[i] + "')";
      EXPECT_EQ(constant(call), c.parts[i]) << call;
    }
  }
  EXPECT_EQ(constant("PARSE_URL('http://h/?query=x%20y&q2=2', 'QUERY', 'query')"), "x%20y");
  EXPECT_EQ(constant("PARSE_URL('http://h/?xq2=1', 'QUERY', 'q2')"), "NULL");
  EXPECT_EQ(constant("PARSE_URL('http://h/?q=1', 'PATH', 'q')"), "NULL");
  EXPECT_EQ(constant("PARSE_URL('http://h/a/./b/../c', 'PATH')"), "/a/./b/../c");
}

}  // namespace
}  // namespace weir::processor
