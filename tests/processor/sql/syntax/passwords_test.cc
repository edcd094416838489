#include "processor/sql/syntax/passwords.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir::processor {
namespace {

TEST(Passwords, AreHiddenInUrls) {
  const std::pair<const char*, const char*> cases[] = {
      {"jdbc:postgresql://db:5432/shop?user=a&password=s3cret&ssl=true",
       "jdbc:postgresql://db:5432/shop?user=a&password=***&ssl=true"},
      {"postgresql://db/shop?sslpassword=a@b", "postgresql://db/shop?sslpassword=***"},
      {"postgresql://weir:s3@c:r?et@db:5432/shop", "postgresql://weir:***@db:5432/shop"},
      {"postgresql://weir:s3/cret@db/shop", "postgresql://weir:***@db/shop"},
      {"jdbc:oracle:thin:scott/s3cret@db:1521:x", "jdbc:oracle:thin:scott/***@db:1521:x"},
      {"redis://:123456@cache", "redis://:***@cache"},
      {"http://influx:8086/write?u=weir&p=s3cret", "http://influx:8086/write?u=weir&p=***"},
      {"https://hooks/in?Access_Token=s3cret", "https://hooks/in?Access_Token=***"},
      {"host=db password = 's3 \\'cret' user=a", "host=db password = *** user=a"},
      {"password=s3cret host=db", "password=*** host=db"},
      {"jdbc:postgresql://weir:1234/56@db/shop", "jdbc:postgresql://weir:***@db/shop"},
      {"jdbc:postgresql://db/shop?pass%77ord=s3cret", "jdbc:postgresql://db/shop?pass%77ord=***"},
      {"jdbc:mysql://(host=db,password=s3cret)", "jdbc:mysql://(host=db,password=***"},
      {"s3a://AKIA:s3/cret@lake/orders", "s3a://AKIA:***@lake/orders"},
      {"https://s3cret:@hooks/in?auth_key=s3cret", "https://***@hooks/in?auth_key=***"},
      {"https://hooks/in?next=http%3A%2F%2Fu%3As3cret%40h", "https://hooks/in?next=http%3A%2F%2Fu%3A***%40h"},
      {"https://s3cret@hooks/in", "https://***@hooks/in"},
      {"https://hooks/in?key=s3cret&X-Amz-Signature=s3cret", "https://hooks/in?key=***&X-Amz-Signature=***"},
      {"https://hooks/in#access_token=s3cret", "https://hooks/in#access_token=***"}};
  for (const auto& [url, shown] : cases) EXPECT_EQ(hide_url_passwords(url), shown);
  for (const char* url : {"http://billing:8080/pay?to=a@b&step=2", "http://[::1]:80/a@b", "postgresql://weir@db:5432/a",
                          "jdbc:mysql://db:3306/shop@eu", "postgresql://db:5432/a?user=a@b&sslkey=k",
                          "jdbc:mysql://db/a?allowPublicKeyRetrieval=true", "http://h/?a%5Bb%5D=1"})
    EXPECT_EQ(hide_url_passwords(url), url);
}

TEST(Passwords, AreHiddenInOptionsAndNowhereElse) {
  EXPECT_EQ(
      hide_passwords("CREATE TABLE t WITH ('url' = /* ours */\n 'http://a:it''s@h/?q=''a', 'password-file' = 'db',\n"
                     "'properties.sasl.jaas.config'='Plain required password=\"s3cret\";');\n"
                     "SELECT * FROM t /*+ OPTIONS('url'='redis://:pw@h') */ WHERE password = 'x' OR u = '?token=1'"),
      "CREATE TABLE t WITH ('url' = /* ours */\n 'http://a:***@h/?q=''a', 'password-file' = 'db',\n"
      "'properties.sasl.jaas.config'='***');\n"
      "SELECT * FROM t /*+ OPTIONS('url'='redis://:***@h') */ WHERE password = 'x' OR u = '?token=1'");
  EXPECT_EQ(hide_passwords("not a script: 'http://a:s3cret@h"), "not a script: 'http://a:***@h");
}

TEST(Passwords, AreHiddenInCommentsAndMistakes) {
  for (const std::string options :
       {"'a'='b' -- , 'password' = 's3cret'\n", "'a'='b' /* 'url' = 'x://u:s3cret@h' */", "'password' 's3cret'",
        "'password' = s3cret", R"("password" = "s3cret")", "‘password’ = ‘s3cret’", "'password' = 'it's3cret'",
        "'pasword' = 's3cret'", "password = 's3cret'", "'a'='b' 'password' =\n's3cret'",
        "'value.avro-confluent.basic-auth.user-info'='u:s3cret'", "'properties.sasl.jaas.config'='a\ns3cret'"}) {
    const std::string script = "CREATE TABLE t WITH (" + options + ");\nSELECT 1", shown = hide_passwords(script);
    EXPECT_EQ(shown.find("3cret"), std::string::npos) << shown;
    EXPECT_EQ(std::ranges::count(shown, '\n'), std::ranges::count(script, '\n')) << shown;
    EXPECT_EQ(hide_passwords(shown), shown);
  }
  const std::string query = "SELECT '-- token = 1' FROM t WHERE 'token' = k OR 'pwd' = 'x' -- the token's";
  EXPECT_EQ(hide_passwords(query), query);
  Position place{2, 25};
  EXPECT_EQ(hide_passwords("\n('password' = 's3cret', x", &place).at(static_cast<size_t>(place.column)), 'x');
}

TEST(Passwords, AnyTextKeepsItsLines) {
  const std::vector<std::string> words = {"'password'",    "=", "'a\nb'", "--",    "/*", "*/", "/*+",   "\n",
                                          "WITH (",        ")", ",",      ";SET ", "`",  "'",  "x'41'", "'url'",
                                          "'a://b:c\n@d'", " ", "token"};
  SplitMix64 random(1);
  for (int round = 0; round < 5000; ++round) {
    std::string script;
    for (size_t n = random.below(12); n > 0; --n) script += words[random.below(words.size())];
    EXPECT_EQ(std::ranges::count(hide_passwords(script), '\n'), std::ranges::count(script, '\n')) << script;
  }
}

TEST(Passwords, AreHiddenHoweverTheScriptIsSpelt) {
  for (const char* script :
       {"CREATE TABLE state_ttl WITH ('password' = 's3cret') AS SELECT 1 AS k",
        "CREATE TABLE t (k INT) WITH ('token' = 's3cret'); SELECT /*+ NOTE(WITH (x)) */ k FROM t",
        "SELECT /*+ NOTE('password' = 's3cret') */ k FROM t", "ADD JAR 'https://u:s3cret@h/a.jar'",
        "CREATE FUNCTION f AS 'F' USING JAR 'https://u:s3cret@h/a.jar'", "SET 's3.secretKey' = 's3cret'",
        "CREATE TABLE t (k INT) WITH ('path' = 's3a://KEY:s3cret@lake/a')",
        "CREATE TABLE t (k INT) WITH ('accessKeySecret' = 's3cret')",
        "CREATE TABLE t (k INT) WITH ('properties.bootstrap.servers' = 'u:s3cret@h:9092')",
        "CREATE TABLE t (k INT) WITH ('password' = U&'s3cret')"})
    EXPECT_EQ(hide_passwords(script).find("3cret"), std::string::npos) << hide_passwords(script);
  const std::string schema = "CREATE TABLE t (k INT) WITH ('protobuf.schema' = 'message M { string password = 1; }')";
  EXPECT_EQ(hide_passwords(schema), schema);
}

TEST(Passwords, AreHiddenWhereAnErrorQuotesAPartOfThem) {
  const std::vector<std::string> secrets = url_passwords("postgresql://weir:p%40ss@w0rd-marker@db/a?password=abc");
  EXPECT_EQ(hide_secrets("no host w0rd-marker@db, p@ss, abc or abcd", secrets), "no host ***@db, ***, *** or abcd");
  EXPECT_EQ(hide_secrets("Basic dTphYmM= and Basic dTp4eXo=", secrets), "Basic *** and Basic dTp4eXo=");
}

TEST(Passwords, ThatAreHiddenHaveToBePutBackIfTheyAreUsed) {
  const std::string table = "CREATE TABLE t (k INT) ";
  EXPECT_FALSE(require_passwords(table + "WITH ('password' = '***')"));
  EXPECT_FALSE(require_passwords(table + "WITH ('url' = 'http://u:***@h')"));
  EXPECT_FALSE(require_passwords("SELECT * FROM t /*+ OPTIONS('url' = 'http://u:typed@h?token=***') */"));
  EXPECT_TRUE(require_passwords(
      table + "WITH ('properties.sasl.jaas.config' = '***', 'print-identifier' = '***', 'password' = 'a***')"));
}

TEST(Passwords, ComeBackAsTheyWere) {
  constexpr std::string_view kBytes = "aZ09:@?=%;#\\\" '";
  SplitMix64 random(1);
  for (int round = 0; round < 300; ++round) {
    std::string password = "x";
    for (size_t n = random.below(8); n > 0; --n) {
      const char c = kBytes[random.below(kBytes.size())];
      password.append(c == '\'' ? 2 : 1, c);
    }
    const std::string script = "CREATE TABLE t (k INT) WITH ('password' = '" + password +
                               "', 'a' = 'b');\nSELECT * FROM t /*+ OPTIONS('url' = 'x://u:" + password + "@h/d') */";
    const std::string shown = hide_passwords(script);
    const TableLogins logins = *table_logins(script);
    ASSERT_EQ(table_logins(shown)->shown, logins.shown) << script;
    EXPECT_EQ(restore_passwords(shown, logins), script);
  }
}

TEST(Passwords, OfAnyBytesLeaveNoTraceInAScript) {
  constexpr std::string_view kBytes = "aZ09:@?=%;#\\\" \xc3\xff'";
  SplitMix64 random(1);
  for (int round = 0; round < 500; ++round) {
    std::string password;
    for (size_t n = 1 + random.below(8); n > 0; --n) {
      const char c = kBytes[random.below(kBytes.size())];
      password.append(c == '\'' ? 2 : 1, c);
    }
    EXPECT_EQ(hide_passwords("('url' = 'x://u:" + password + "@h/d', 'a' = 'b')"),
              "('url' = 'x://u:***@h/d', 'a' = 'b')");
    EXPECT_EQ(hide_passwords("('url' = 'x://h:1/d?password=" + password + "')"), "('url' = 'x://h:1/d?password=***')");
  }
}

}  // namespace
}  // namespace weir::processor
