#include "processor/sinks/secret_destinations.h"

#include <gtest/gtest.h>

namespace weir::processor {
namespace {

bool may_get_secret(const SecretPolicy& policy, const std::string& option, const std::string& address) {
  OutsideTable table;
  table.options[option] = address;
  return check_secret_destinations(table, policy).ok();
}

TEST(SecretDestinations, OnlyAListOrStrangersRestrictThem) {
  EXPECT_TRUE(may_get_secret({}, "url", "http://any/"));
  EXPECT_FALSE(may_get_secret({.serves_strangers = true}, "url", "http://any/"));
  EXPECT_FALSE(may_get_secret({.hosts = "db"}, "url", "http://any/"));
  EXPECT_TRUE(may_get_secret({.hosts = "*", .serves_strangers = true}, "url", "http://any/"));
}

TEST(SecretDestinations, EachServerMustBeListed) {
  const SecretPolicy policy{.hosts = "db:5432, api,::1"};
  for (const char* address : {"jdbc:postgresql://DB:5432/shop?sslmode=require", "https://api", "http://api:1/x?y=1",
                              "redis://[::1]:6379", "api:9042,db:5432"})
    EXPECT_TRUE(may_get_secret(policy, "url", address)) << address;
  for (const char* address :
       {"jdbc:postgresql://db:5433/shop", "http://api.other/", "http://api@other/", "http://other#@api/",
        "http://api#@other/", "http://other\\@api/", "api,other", "jdbc:postgresql://db:5432/shop?host=other",
        "jdbc:postgresql://db:5432/shop?a=b&%68ostaddr=10.0.0.1", "jdbc:postgresql:///shop", "host=other dbname=db"})
    EXPECT_FALSE(may_get_secret(policy, "url", address)) << address;
  for (const char* option : {"hosts", "proxy.host", "address"}) EXPECT_FALSE(may_get_secret(policy, option, "other"));
}

}  // namespace
}  // namespace weir::processor
