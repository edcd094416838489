#include "processor/monitor/alerting/stored_alerts.h"

#include <gtest/gtest.h>

#include "processor/monitor/alerting/alert_desk.h"

namespace weir::processor::monitor {
namespace {

TEST(StoredAlerts, NoCommentForgesAnOwner) {
  const std::string text = "groups: []\n# weir owner principal=User%3Aadmin";
  for (const auto& owner : {std::optional(service::Owner{{"User:bob"}}), std::optional<service::Owner>()}) {
    for (const WeirVersion level : {kLevel0_2, kLevel0_3}) {
      const alert::AlertRequest request{.apply = "f", .text = text, .owner = owner};
      const auto asked = alert::AlertRequest::of_record(request.to_record(level));
      EXPECT_TRUE(asked && asked->text == text && asked->owner == owner) << level;
    }
    for (const char* key : {"rules/f", "notifications"}) {
      const service::StateRecord commented = state_record({key, text, owner}, kLevel0_2);
      wire::RecordView view{};
      view.key = as_bytes(commented.key);
      view.value = commented.value->bytes();
      EXPECT_EQ(alert_record_of(view).value, text);
      EXPECT_EQ(alert_record_of(view).owner, owner);
      const service::StateRecord plain = state_record({key, text, owner}, kLevel0_3);
      EXPECT_EQ(as_string(plain.value->bytes()), text);
      EXPECT_EQ(service::owner_of_field(plain.headers.at(0).second), owner);
    }
  }
}

}  // namespace
}  // namespace weir::processor::monitor
