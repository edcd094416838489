#include "base/http/url.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/base/text/damaged.h"

namespace weir {
namespace {

TEST(Url, HasTheHostThatATransferReaches) {
  const Url url = Url::parse("HTTPS://a:b@c@[::1]:8443/x/../y@z?q=1").value();
  EXPECT_EQ(url.host, "::1");
  EXPECT_EQ(url.user_info, "a:b@c");
  EXPECT_EQ(url.text(), "https://[::1]:8443/x/../y@z?q=1");
  EXPECT_EQ(Url::parse("http://h:80?q").value().text(), "http://h/?q");
  EXPECT_EQ(Url::parse("https://h").value().port, "443");
  EXPECT_EQ(Url::parse("http://0x7f.1/").value().host, "127.0.0.1");
  EXPECT_EQ(Url::parse("redis://h/2", {"redis"}).value().text(), "redis://h/2");
}

TEST(Url, RefusesOtherFormsWithoutShowingAPassword) {
  for (const char* text : {"", "h", "ftp://h", "http://", "http:/h", "http:///h", "http://:80", "http://h:99999",
                           "http://h/a b", "http://h/#a", "http://h#@g", "http://[h]", "http://u:secret@"}) {
    const Result<Url> url = Url::parse(text);
    ASSERT_EQ(url.code(), ErrorCode::invalid_argument) << text;
    EXPECT_THAT(url.error().detail, testing::Not(testing::HasSubstr("secret")));
  }
  EXPECT_EQ(Url::parse("http://u:secret@h:99999").error().detail, "the URL has a port that is not from 1 to 65535");
}

TEST(Url, DamagedTextIsRefusedOrStable) {
  SplitMix64 random(1);
  int read = 0;
  for (int round = 0; round < 1000; ++round) {
    const Result<Url> url = Url::parse(damaged_or_swollen("https://u:p@host.test:8443/a/b?c=d", random));
    if (!url) continue;
    ++read;
    const Result<Url> again = Url::parse(url->text());
    ASSERT_TRUE(again.ok()) << url->text();
    EXPECT_EQ(again->host, url->host);
  }
  EXPECT_GT(read, 30);
}

}  // namespace
}  // namespace weir
