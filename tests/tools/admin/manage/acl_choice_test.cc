#include "tools/admin/manage/acl_choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/format.h>

namespace weir::manage {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

std::vector<std::string> acl_lines(const Result<std::set<auth::Acl>>& acls) {
  if (!acls) return {acls.error().detail};
  std::vector<std::string> out;
  for (const auth::Acl& acl : *acls) {
    out.push_back(fmt::format("{} {} {}{}", acl.principal, auth::name_of(acl.operation), acl.name,
                              acl.pattern == auth::Pattern::prefixed ? "…" : ""));
  }
  return out;
}

std::vector<std::string> granted(const AclChoice& choice) { return acl_lines(choice.expand(auth::Effect::allow)); }

TEST(AclChoice, RolesAreThoseOfKafkasTool) {
  EXPECT_THAT(granted({.users = {"a"}, .topics = {"t"}, .transactional_ids = {"x"}, .producer = true}),
              UnorderedElementsAre("User:a Write t", "User:a Create t", "User:a Describe t", "User:a Write x",
                                   "User:a Describe x"));
  EXPECT_THAT(granted({.users = {"User:a"}, .topics = {"t"}, .groups = {"g"}, .prefixed = true, .consumer = true}),
              UnorderedElementsAre("User:a Read t…", "User:a Describe t…", "User:a Read g…"));
  EXPECT_THAT(acl_lines(AclChoice{.users = {"*"}, .topics = {"t"}, .consumer = true}.expand(auth::Effect::deny)),
              ElementsAre("User:* Read t"));
}

TEST(AclChoice, OperationsAndPermissionsHaveSimpleNames) {
  EXPECT_THAT(granted({.users = {"CN=a,O=b"},
                       .operations = {"DESCRIBE_CONFIGS", "cluster-action"},
                       .permissions = {"jobs", "audit"},
                       .views = {"weir:rules"},
                       .cluster = true}),
              UnorderedElementsAre("User:CN=a,O=b DescribeConfigs kafka-cluster",
                                   "User:CN=a,O=b ClusterAction kafka-cluster", "User:CN=a,O=b Alter weir:jobs",
                                   "User:CN=a,O=b Describe weir:audit", "User:CN=a,O=b Describe weir:rules"));
}

TEST(AclChoice, WhatWouldHaveNoEffectIsRefused) {
  const std::vector<std::pair<AclChoice, const char*>> cases{
      {{.users = {"a"}, .groups = {"g"}, .operations = {"write"}}, "Write has no effect on a Group"},
      {{.users = {"a"}, .topics = {"orders*"}, .consumer = true}, "--prefix"},
      {{.users = {"a"}, .topics = {"*"}, .prefixed = true, .consumer = true}, "leave --prefix out"},
      {{.users = {"a"}, .topics = {"a b"}, .consumer = true}, "no topic can be named"},
      {{.users = {"a"}, .hosts = {"localhost"}, .topics = {"t"}, .consumer = true}, "one IP address"},
      {{.users = {"a"}, .hosts = {"10.0.0.0/33"}, .topics = {"t"}, .consumer = true}, "one IP address"},
      {{.users = {"a"}, .hosts = {"0.0.0.0"}, .topics = {"t"}, .consumer = true}, "one IP address"},
      {{.users = {"Group:a"}, .topics = {"t"}, .consumer = true}, "no client is"},
      {{.users = {"user:a"}, .topics = {"t"}, .consumer = true}, "no client is"},
      {{.users = {"app-*"}, .topics = {"t"}, .consumer = true}, "not a pattern"},
      {{.users = {""}, .topics = {"t"}, .consumer = true}, "is empty"},
      {{.users = {"a"}, .topics = {"t"}, .groups = {"g"}, .producer = true}, "nothing is named to do with Group g"},
      {{.users = {"a"}, .operations = {"read"}, .permissions = {"jobs"}}, "--operation needs"},
      {{.users = {"a"}, .permissions = {"jobs"}, .prefixed = true}, "--prefix needs"},
      {{.users = {"a"}, .views = {"files"}}, "nothing to view"},
      {{.users = {"a"}, .permissions = {"job"}}, "expected jobs, "},
      {{.users = {"a"}}, "name what it is about"},
      {{.topics = {"t"}, .consumer = true}, "name a user"}};
  for (const auto& [choice, why] : cases) EXPECT_THAT(granted(choice), ElementsAre(HasSubstr(why)));
}

TEST(AclChoice, ARemovalIsExactAndAListShowsAllThatApply) {
  std::set<auth::Acl> all;
  for (const AclChoice& choice : {AclChoice{.users = {"a", "b"}, .topics = {"top"}, .operations = {"read"}},
                                  {.users = {"a"}, .topics = {"top"}, .operations = {"write"}, .prefixed = true},
                                  {.users = {"*"}, .topics = {"*"}, .operations = {"all"}},
                                  {.users = {"a"}, .groups = {"top"}, .operations = {"delete"}}})
    all.merge(*choice.expand(auth::Effect::allow));
  const AclChoice choice{.users = {"a"}, .topics = {"top"}};
  EXPECT_THAT(acl_lines(choice.select(all, AclChoice::Match::exact)), ElementsAre("User:a Read top"));
  EXPECT_THAT(acl_lines(choice.select(all, AclChoice::Match::applying)),
              UnorderedElementsAre("User:a Read top", "User:a Write top…", "User:* All *"));
  EXPECT_EQ(AclChoice{.users = {"a"}}.select(all, AclChoice::Match::exact)->size(), 3U);
}

TEST(AclChoice, ARangeIsListedForItsAddressesButNotRemovedWithThem) {
  const auto all = *AclChoice{.users = {"a"}, .hosts = {"10.0.0.0/8"}, .topics = {"t"}, .operations = {"read"}}.expand(
      auth::Effect::deny);
  const auto found = [&](const char* host, AclChoice::Match match) {
    return AclChoice{.hosts = {host}}.select(all, match)->size();
  };
  EXPECT_EQ(found("10.1.2.3", AclChoice::Match::applying), 1U);
  EXPECT_EQ(found("10.0.0.0/8", AclChoice::Match::exact), 1U);
  for (const char* host : {"10.1.2.3", "0.0.0.0/0", "*"}) EXPECT_EQ(found(host, AclChoice::Match::exact), 0U) << host;
}

}  // namespace
}  // namespace weir::manage
