#include "processor/monitor/alerting/routes/stored_alerts.h"

#include <gtest/gtest.h>

#include "processor/monitor/alerting/desk/alert_desk.h"

namespace weir::processor::monitor {
namespace {

TEST(StoredAlerts, NoCommentForgesAnOwner) {
  const std::string text = "groups: []\n# weir owner principal=User%3Aadmin";
  for (const auto& owner : {std::optional(service::Owner{{"User:bob"}}), std::optional<service::Owner>()}) {
    const alert::AlertRequest request{.apply = "f", .text = text, .owner = owner};
    const auto asked = alert::AlertRequest::of_record(request.to_record());
    EXPECT_TRUE(asked && asked->text == text && asked->owner == owner);
    for (const char* key : {"rules/f", "notifications"}) {
      const std::string commented = text + "\n# weir owner " + service::owner_field(owner);  // stored without a header
      wire::RecordView view{};
      view.key = as_bytes(std::string_view(key));
      view.value = as_bytes(commented);
      EXPECT_EQ(alert_record_of(view).value, text);
      EXPECT_EQ(alert_record_of(view).owner, owner);
      const service::StateRecord plain = state_record({key, text, owner});
      EXPECT_EQ(as_string(plain.value->bytes()), text);
      EXPECT_EQ(service::owner_of_field(plain.headers.at(0).second), owner);
    }
  }
}

}  // namespace
}  // namespace weir::processor::monitor
