#include "replication/controller/security.h"

#include <gtest/gtest.h>

#include <ctime>

#include "replication/metadata/security_records.h"
#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

using DeletionFilter = wire::DeleteAclsRequest::DeleteAclsFilter;

DeletionFilter deletion_of(const auth::AclFilter& filter) {
  DeletionFilter out;
  out.resource_type_filter = static_cast<int8_t>(filter.type);
  out.resource_name_filter = filter.name;
  out.pattern_type_filter = static_cast<int8_t>(filter.pattern);
  out.principal_filter = filter.principal;
  out.host_filter = filter.host;
  out.operation = static_cast<int8_t>(filter.operation);
  out.permission_type = static_cast<int8_t>(filter.effect);
  return out;
}

void store_acl(ControllerWorld& world, const auth::Acl& acl) {
  world.builder.replay(acl_record(acl, Uuid::from_random(world.random.next(), world.random.next())));
}

TEST(DeleteAcls, EachFilterGetsTheAclsThatItMatches) {
  using auth::Effect, auth::Operation, auth::Pattern, auth::ResourceType;
  ControllerWorld world;
  const auto one_of = [&]<class T>(std::initializer_list<T> all) {
    return all.begin()[world.random.next() % all.size()];
  };
  const auto text = [&] { return std::string(one_of({"*", "a", "ab", "abc", "b"})); };
  const auto text_or_any = [&] {
    return one_of({std::optional(text()), std::optional<std::string>(), std::optional<std::string>("")});
  };
  for (int i = 0; i < 200; ++i) {
    store_acl(world, {one_of({ResourceType::topic, ResourceType::group}), one_of({Pattern::literal, Pattern::prefixed}),
                      text(), text(), text(), one_of({Operation::all, Operation::read}),
                      one_of({Effect::allow, Effect::deny})});
  }
  wire::DeleteAclsRequest request;
  while (request.filters.size() < 3000) {
    request.filters.push_back(
        deletion_of({one_of({ResourceType::unknown, ResourceType::any, ResourceType::topic, ResourceType::group}),
                     one_of({Pattern::any, Pattern::match, Pattern::literal, Pattern::prefixed}), text_or_any(),
                     text_or_any(), text_or_any(), one_of({Operation::any, Operation::all, Operation::read}),
                     one_of({Effect::any, Effect::allow, Effect::deny})}));
  }
  const auto decision = decide(world.context(), request);
  std::set<auth::Acl> removed;
  for (size_t i = 0; i < request.filters.size(); ++i) {
    std::vector<auth::Acl> expected, got;
    for (const auto& [acl, id] : *world.builder.state().acls)
      if (filter_of(request.filters[i]).matches(acl)) expected.push_back(acl);
    for (const auto& gone : decision.response.filter_results.at(i).matching_acls)
      got.push_back(acl_of(gone, gone.pattern_type));
    ASSERT_EQ(got, expected) << "filter " << i;
    removed.insert(got.begin(), got.end());
  }
  EXPECT_EQ(decision.records.size(), removed.size());
}

TEST(DeleteAcls, CostsAboutAsMuchAsCreatingThem) {
  constexpr size_t kAcls = 9000;
  ControllerWorld world;
  wire::DeleteAclsRequest request;
  const std::clock_t start = std::clock();
  for (size_t i = 0; i < kAcls; ++i) {
    const std::string name = std::to_string(i) + ".", user = "User:" + name;
    store_acl(world, {auth::ResourceType::topic, auth::Pattern::prefixed, name, user, "*", auth::Operation::read,
                      auth::Effect::allow});
    const std::array<auth::AclFilter, 3> kinds{
        {{.name = name}, {.principal = user}, {.pattern = auth::Pattern::match, .name = name + "x"}}};
    request.filters.push_back(deletion_of(kinds[i % kinds.size()]));
  }
  const std::clock_t created = std::clock();
  EXPECT_EQ(decide(world.context(), request).records.size(), kAcls);
  EXPECT_LT(std::clock() - created, 30 * (created - start));  // CPU time, so the machine's load does not matter
}

}  // namespace
}  // namespace weir::replication
