#include "web/http/known_logins.h"

#include <gtest/gtest.h>

namespace weir::web {
namespace {

auth::Login login_of(const char* user) { return {{user}}; }

TEST(KnownLogins, EndWhenUnusedAndWhenOld) {
  KnownLogins known({.count = 9, .count_per_user = 9, .idle_ms = 10, .age_ms = 25});
  for (const char* key : {"used", "unused"}) known.add(key, login_of("a"), 0);
  EXPECT_TRUE(known.find("used", 9));
  EXPECT_FALSE(known.find("unused", 10));
  EXPECT_TRUE(known.find("used", 18));
  EXPECT_FALSE(known.find("used", 25));
}

TEST(KnownLogins, AUserWithManyDisplacesOnlyTheirOwn) {
  KnownLogins known({.count = 4, .count_per_user = 2, .idle_ms = 1000, .age_ms = 1000});
  known.add("b", login_of("b"), 0);
  for (int i = 1; i <= 9; ++i) known.add("a" + std::to_string(i), login_of("a"), i);
  EXPECT_FALSE(known.find("a7", 10));
  EXPECT_TRUE(known.find("b", 10));
  known.add("c", login_of("c"), 11);
  known.add("token", std::nullopt, 12);
  EXPECT_FALSE(known.find("a8", 13));
  for (const char* key : {"a9", "b", "c", "token"}) EXPECT_TRUE(known.find(key, 13)) << key;
}

}  // namespace
}  // namespace weir::web
