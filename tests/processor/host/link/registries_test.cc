#include "processor/host/link/registries.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "processor/outside_wait.h"

namespace weir::processor::host {
namespace {

TEST(RegistrySource, ReadsTheVersionsAgainOnlyAfterAChange) {
  std::string numbers = "[1,2,3,4]";
  int requests = 0, first_id = 1;
  const Registries registries{[&](const schema::RegistryRequest& request) {
    ++requests;
    if (request.path.ends_with("/versions")) return schema::RegistryReply{200, numbers};
    const int id = first_id + request.path.back() - '1';
    return schema::RegistryReply{200, fmt::format(R"({{"id":{},"schema":"\"int\""}})", id)};
  }};
  for (const bool with_deleted : {false, true}) {
    numbers = "[1,2,3,4]";
    first_id = 1;
    const auto source = registries.source({}, "s");
    const auto versions = [&] { return source->current_versions({.with_deleted = with_deleted}); };
    EXPECT_EQ(versions().size(), 4U);
    requests = 0;
    EXPECT_EQ(versions().size(), 4U);
    EXPECT_EQ(requests, 2);
    first_id = 5;  // the subject was deleted permanently and filled again
    EXPECT_EQ(versions().front().id, 5);
    numbers = "[2,3,4]";
    EXPECT_EQ(versions().front().id, 6);
  }
}

TEST(RegistrySource, IsNotCalledWithWeakerTlsThanItsSettingsDemand) {
  for (const char* name : {"ssl.cipher.suites", "ssl.enabled.protocols"}) {
    RegistryOptions options;
    options.url = "https://127.0.0.1:1";
    options.client = {{name, "TLSv1.3"}, {"ssl.truststore.type", "PEM"}};
    const auto source = Registries().source(options, "s");
    EXPECT_THAT([&] { (void)source->by_id(1); }, testing::ThrowsMessage<OutsideUnavailable>(
                                                     testing::HasSubstr(name + std::string(" is not supported"))));
  }
}

TEST(RegistrySource, ARegistryThatHangsIsLeftAloneForLong) {
  EXPECT_EQ(pause_after_renewal(5s, false), 500s);
  EXPECT_EQ(pause_after_renewal(5s, true), 60s);
  EXPECT_EQ(pause_after_renewal(1ms, true), 1s);
}

}  // namespace
}  // namespace weir::processor::host
