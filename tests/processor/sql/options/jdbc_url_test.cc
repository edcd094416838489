#include "processor/sql/options/jdbc_url.h"

#include <gtest/gtest.h>

#include "base/text/url_text.h"
#include "base/util/rng.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::processor {
namespace {

TEST(JdbcUrl, ParametersOfTheJdbcDriverBecomeThoseOfLibpq) {
  EXPECT_EQ(*libpq_url("jdbc:postgresql://h:1/d"), "postgresql://h:1/d");
  EXPECT_EQ(*libpq_url("host=h dbname=d"), "host=h dbname=d");
  EXPECT_EQ(*libpq_url("jdbc:postgresql://h/d?reWriteBatchedInserts=true&ApplicationName=a&sslmode=require"),
            "postgresql://h/d?application_name=a&sslmode=require");
  EXPECT_EQ(*libpq_url("jdbc:postgresql://h/d?currentSchema=a%20-c&options=-cx"),
            "postgresql://h/d?options=-cx%20-c%20search_path%3Da%5C%20-c");
  for (const std::string options : {"-c%20a%3Db%2B1", "-c%20a=b+1", "-c+a=b%2B1"})
    EXPECT_EQ(*libpq_url("jdbc:postgresql://h/d?options=" + options), "postgresql://h/d?options=-c%20a%3Db%2B1");
  const std::string url = "jdbc:postgresql://h/d?stringtype=UNSPECIFIED&amp;binaryTransfer=false&readOnly=true";
  EXPECT_EQ(*libpq_url(url), "postgresql://h/d");
  const PostgresParameters given = postgres_parameters(url);
  EXPECT_TRUE(given.parses_strings && given.floats_as_doubles && given.read_only);
  EXPECT_FALSE(postgres_parameters(url + "&stringtype=varchar").parses_strings);
}

TEST(JdbcUrl, SslMeansVerifyFullUnlessSslmodeSaysOtherwise) {
  const std::pair<std::string, std::string> cases[] = {
      {"ssl", "?sslmode=verify-full"},
      {"ssl=TRUE", "?sslmode=verify-full"},
      {"ssl=false", ""},
      {"sslmode=Require&ssl=true", "?sslmode=require"},
      {"sslmode=verify-full&requiressl=0", "?requiressl=0&sslmode=verify-full"}};
  for (const auto& [given, meant] : cases)
    EXPECT_EQ(*libpq_url("jdbc:postgresql://h/d?" + given), "postgresql://h/d" + meant);
}

TEST(JdbcUrl, ANoteNamesNoPartOfAPassword) {
  EXPECT_EQ(idle_parameters("jdbc:mysql://h/d?colour=red").at(0).name, "colour");
  EXPECT_EQ(idle_parameters("jdbc:mysql://h/d?password=first&second").at(0).name, "a parameter");
}

TEST(JdbcUrl, OfMysqlAsPeopleWriteIt) {
  const auto a = mysql_address(
      "jdbc:mysql://[::1]:3307/"
      "商店?useUnicode=true&amp;useSSL=false&serverTimezone=GMT%2B8&zeroDateTimeBehavior=CONVERT_TO_NULL");
  ASSERT_TRUE(a);
  EXPECT_EQ(a->host + " " + std::to_string(a->port) + " " + a->database, "::1 3307 商店");
  EXPECT_EQ(a->zone->to_local(0), 8 * 3'600'000);
  EXPECT_TRUE(a->zero_dates_are_null);
  using Tls = MysqlAddress::Tls;
  EXPECT_EQ(a->tls, Tls::disabled);
  EXPECT_EQ(mysql_address("jdbc:mysql://h/d?useSSL=true")->tls, Tls::preferred);
  EXPECT_EQ(mysql_address("jdbc:mariadb://h/d?useSsl=true")->tls, Tls::verify_identity);
  EXPECT_EQ(mysql_address("jdbc:mysql://h/d?useSSL=false&sslMode=REQUIRED")->tls, Tls::required);
  for (const std::string bad : {"h", "a,b/d", "h:70000/d", "h/d%00", "h/d?sslMode=x", "h/d?serverTimezone=x",
                                "h/d?sessionVariables=a=1", "h/d?trustCertificateKeyStoreUrl=f"})
    EXPECT_FALSE(mysql_address("jdbc:mysql://" + bad)) << bad;
}

TEST(JdbcUrl, AnyPasswordArrivesAndIsHidden) {
  SplitMix64 random(1);
  for (int round = 0; round < 300; ++round) {
    std::string password;
    for (size_t n = 1 + random.below(8); n > 0; --n) password += static_cast<char>(1 + random.below(255));
    for (const std::string& url : {"jdbc:mysql://u:" + url_encoded(password) + "@h/d",
                                   "jdbc:mysql://h:1/d?password=" + url_encoded(password) + "&user=u"}) {
      EXPECT_EQ(mysql_address(url)->password, password);
      EXPECT_EQ(mysql_address(hide_url_passwords(url))->password, "***");
      (void)mysql_address(url.substr(0, random.below(url.size())) + password);
    }
  }
}

}  // namespace
}  // namespace weir::processor
