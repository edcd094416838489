#include "tools/services/mirror/tasks/reviews.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/services/mirror/state/access_notes.h"

namespace weir::mirror {
namespace {

using testing::Contains, testing::ElementsAre, testing::HasSubstr, testing::IsEmpty;

template <class Facts>
copy::Review reviewed(void (*review_of)(const Facts&, copy::Review&), const Facts& facts,
                      std::set<std::string> given = {}) {
  copy::Review review{std::move(given)};
  review_of(facts, review);
  return review;
}

std::vector<std::string> options_in(const copy::Review& review) {
  std::vector<std::string> out;
  out.reserve(review.objections.size());
  for (const copy::Objection& objection : review.objections) out.push_back(objection.option);
  return out;
}

TEST(CutoverReview, AGroupThatHasReadTheCopyIsAnObjectionUnlessItWorksOnlyHere) {
  CutoverFacts facts{.moving = {"m", {"orders"}}};
  facts.moving.claims = {{{"early", "orders"}, {{0}}}, {{"tried", "stays"}, {{0}, {}, true}}};
  EXPECT_THAT(options_in(reviewed(review_cutover, facts)), ElementsAre("--accept early-groups"));
  facts.moving.at_work_here = {"early", "tried"};
  EXPECT_THAT(options_in(reviewed(review_cutover, facts)), IsEmpty());
  EXPECT_THAT(reviewed(review_cutover, facts).warnings, ElementsAre(HasSubstr("early")));
  facts.moving.claims[{"tried", "orders"}] = {{0}, {}, true};
  EXPECT_THAT(options_in(reviewed(review_cutover, facts)), ElementsAre("--accept contested-groups"));
  const copy::Review accepted = reviewed(review_cutover, facts, {"--accept contested-groups"});
  EXPECT_TRUE(accepted.allows());
  EXPECT_THAT(accepted.warnings, Contains(HasSubstr("tried")));
}

TEST(CutoverReview, MembersAtTheSourceAreAnObjectionOnlyWithABacklog) {
  CutoverFacts facts{.attached_groups = {"billing", "done"}};
  EXPECT_THAT(options_in(reviewed(review_cutover, facts)), IsEmpty());
  facts.groups_with_backlog = {"billing"};
  EXPECT_THAT(options_in(reviewed(review_cutover, facts)), ElementsAre("--accept attached-groups"));
}

TEST(CutoverReview, AsksBeforeItAbortsATransactionOfFlink) {
  CutoverFacts facts;
  for (const char* id : {"billing-1", "app-0c1b6a52-0d6e-4c43-9f3b-123456789012-1"}) facts.open.push_back({id});
  EXPECT_THAT(options_in(reviewed(review_cutover, facts)), IsEmpty());
  EXPECT_THAT(reviewed(review_cutover, facts).steps, Contains(HasSubstr("billing-1")));
  facts.open.push_back({"sink-0-17"});
  EXPECT_THAT(options_in(reviewed(review_cutover, facts)), ElementsAre("--accept open-transactions"));
}

TEST(CutoverReview, NoOptionAcceptsACopyThatIsWrong) {
  const CutoverFacts facts{.orphans = {"a"},
                           .uncopied = {"b"},
                           .stopped = {{"c-0", "Why."}},
                           .differences = {"d-0 differs."},
                           .skipped = {{"Taken.", "b"}, {"Of a topic that stays.", "e"}}};
  EXPECT_THAT(options_in(reviewed(review_cutover, facts, {"--split"})), ElementsAre("", "", "", ""));
}

TEST(CutoverReview, AForcedOneNamesAllThatItLeavesBehind) {
  const ForcedCutoverFacts facts{.ends = {{{"a", 0}, 5}},
                                 .reports = {{{"a", 0}, {5, 9}}, {{"stays", 0}, {1, 2}}},
                                 .absent = {"b"},
                                 .doubted = {"c"}};
  EXPECT_THAT(
      reviewed(review_forced_cutover, facts, {"--force"}).warnings,
      ElementsAre(HasSubstr(": a-0 (offsets 5 to 8)."), HasSubstr(": b."), HasSubstr(": c."), HasSubstr("forced")));
}

TEST(StopReview, ObjectsToWhateverItWouldStrand) {
  const auto options = [](const StopFacts& facts) { return options_in(reviewed(review_stop, facts)); };
  EXPECT_THAT(options({}), IsEmpty());
  EXPECT_THAT(options({.topics = {{Phase::cut, {"a"}}, {Phase::returned, {"b"}}}, .has_seen_source = false}),
              IsEmpty());
  EXPECT_THAT(options({.topics = {{Phase::cut, {"a"}}, {Phase::copying, {"b"}}}}), ElementsAre("--yes"));
  EXPECT_THAT(options({.topics = {{Phase::cutting, {"a"}}}, .incomplete = {"a"}}), ElementsAre("--force"));
  EXPECT_THAT(options({.topics = {{Phase::returning, {"a"}}}}), ElementsAre("--force"));
  EXPECT_THAT(options({.topics = {{Phase::cut, {"a"}}}, .late = {{"written", "a"}}}), ElementsAre("--force"));
}

TEST(Revocations, AreRememberedForAnHourUnlessTheyAreUndone) {
  const auth::Acl allow{auth::ResourceType::topic, auth::Pattern::prefixed, "shop.", "User:a", "*",
                        auth::Operation::write,    auth::Effect::allow};
  State state{.topics = {{"shop.orders", {}}}};
  const copy::Topics here{{"shop.orders", {}}};
  revocations_change(state, {.remove = {allow}}, here, 1000).apply_to(state);
  EXPECT_THAT(recent_revocations(state, {"shop.orders"}, 2000), ElementsAre(allow.text()));
  EXPECT_THAT(recent_revocations(state, {"other"}, 2000), IsEmpty());
  EXPECT_THAT(recent_revocations(state, {"shop.orders"}, 4'000'000), IsEmpty());
  revocations_change(state, {.add = {allow}}, here, 3000).apply_to(state);
  EXPECT_THAT(recent_revocations(state, {"shop.orders"}, 4000), IsEmpty());
}

}  // namespace
}  // namespace weir::mirror
