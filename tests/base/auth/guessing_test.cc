#include "base/auth/guessing.h"

#include <gtest/gtest.h>

namespace weir::auth {
namespace {

/// The number of verdicts that a guesser gets in 100 s, with an attempt every 10 ms.
template <class Host, class User>
int verdicts_in_100_s(GuessPace& pace, const Host& host, const User& user) {
  int count = 0;
  for (int i = 0; i < 10'000; ++i) count += pace.note(host(i), user(i), false, MonoTime{} + i * 10ms) ? 1 : 0;
  return count;
}
std::string always_a(int /*attempt*/) { return "a"; }
std::string one_of_20(int attempt) { return std::to_string(attempt % 20); }

TEST(GuessPace, TypingErrorsAndRightPasswordsCostNothing) {
  GuessPace pace;
  for (int i = 0; i < 1000; ++i) EXPECT_EQ(pace.note("h", "ann", i >= GuessPace::kFreeForName, {}), Duration{0});
  pace.note("h", "ann", false, {});
  EXPECT_EQ(pace.note("h", "ann", true, {}), GuessPace::kPause);
  EXPECT_EQ(pace.note("h", "ann", false, {}), GuessPace::kPause);
}

TEST(GuessPace, GuessesForOneNameKeepNoOtherAddressOrNameOut) {
  GuessPace pace;
  EXPECT_EQ(verdicts_in_100_s(pace, always_a, always_a), 130);
  EXPECT_EQ(pace.wait("elsewhere", "a", MonoTime{} + 100s), Duration{0});
  EXPECT_EQ(pace.wait("a", "another", MonoTime{} + 100s), Duration{0});
  EXPECT_EQ(pace.wait("a", "a", MonoTime{} + 120s), Duration{0});
}

TEST(GuessPace, ChangingTheNameGainsLittleAndSparesKnownUsers) {
  GuessPace pace;
  pace.note("a", "known", true, {});
  EXPECT_EQ(verdicts_in_100_s(pace, always_a, one_of_20), 150);
  EXPECT_EQ(pace.wait("a", "known", MonoTime{} + 100s), Duration{0});
}

TEST(GuessPace, ManyAddressesEachPayMore) {
  GuessPace pace;
  EXPECT_LT(verdicts_in_100_s(pace, one_of_20, always_a), 2 * 130);
  EXPECT_EQ(pace.wait("elsewhere", "a", MonoTime{} + 100s), Duration{0});
}

TEST(WeakPasswords, AreShortMonotonousOrObvious) {
  for (const char* weak : {"", "a", "x7#kQ2p", "abababababab", "12345678", "Password1!", "Annabelle", "annabelle2024"})
    EXPECT_TRUE(is_weak_password("annabelle", weak)) << weak;
  for (const char* fine : {"x7#kQ2pw", "three blue herons", "83920174659302817465"})
    EXPECT_FALSE(is_weak_password("annabelle", fine)) << fine;
}

}  // namespace
}  // namespace weir::auth
