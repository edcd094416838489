#include "processor/monitor/alerting/routes/alertmanager_api.h"

#include <gtest/gtest.h>
#include <simdjson.h>

namespace weir::processor::alert {
namespace {

class AlertmanagerApiTest : public testing::Test {
 protected:
  AlertmanagerApiTest() {
    EXPECT_TRUE(notifier_.configure(
        "route: {receiver: ops, group_by: [alertname], routes: [{matchers: [host=b], receiver: db}]}\n"
        "receivers: [{name: ops}, {name: db}]\n"
        "inhibit_rules: [{source_matchers: [host=a], target_matchers: [host=c]}]",
        now_));
    call("POST", "alerts", "",
         R"([{"labels":{"alertname":"Down","host":"a"}}, {"labels":{"alertname":"Down","host":"b"}},
                                   {"labels":{"alertname":"Down","host":"c"}}])");
  }
  ApiReply call(const char* method, const std::string& path, const std::string& query = "",
                const std::string& body = "") {
    ApiReply reply = answer_as_alertmanager({method, "/api/v2/" + path, "", body, query}, notifier_, now_).value();
    if (!reply.request) return reply;
    const AlertRequest& r = *reply.request;
    if (!r.alerts.empty())
      notifier_.receive(r.alerts, now_);
    else
      EXPECT_TRUE(r.expire_silence.empty() ? notifier_.silence(r.silence, now_)
                                           : notifier_.expire_silence(r.expire_silence, now_));
    return reply;
  }
  /// The text at a JSON pointer in each element of the list.
  std::multiset<std::string> each(const char* path, const char* query, const char* pointer) {
    simdjson::dom::parser parser;
    std::multiset<std::string> out;
    const simdjson::dom::array list = parser.parse(call("GET", path, query).json).get_array();
    for (const simdjson::dom::element e : list) out.emplace(e.at_pointer(pointer).get_string().value());
    return out;
  }
  ApiReply silence(const std::string& id, const char* matcher, const char* end = "1970-01-01T01:00:00Z") {
    return call("POST", "silences", "",
                R"({"id":")" + id + R"(","matchers":[{)" + matcher + R"(}],"endsAt":")" + end + "\"}");
  }
  using Texts = std::multiset<std::string>;

  Notifier notifier_;
  int64_t now_ = 1000;
};

TEST_F(AlertmanagerApiTest, FiltersAlerts) {
  silence("", R"("name":"host","value":"b")");
  const auto hosts = [this](const char* query) { return each("alerts", query, "/labels/host"); };
  EXPECT_EQ(hosts(""), (Texts{"a", "b", "c"}));
  EXPECT_EQ(hosts("silenced=false&inhibited=false"), Texts{"a"});
  EXPECT_EQ(hosts("active=false&silenced=false"), Texts{"c"});
  EXPECT_EQ(hosts("filter=host%3D~%22a|b%22&filter=host!%3Da"), Texts{"b"});
  EXPECT_EQ(hosts("receiver=d."), Texts{"b"});
  EXPECT_EQ(each("alerts/groups", "", "/receiver/name"), (Texts{"db", "ops"}));
  EXPECT_EQ(each("alerts/groups", "receiver=ops&inhibited=false", "/alerts/0/status/state"), Texts{"active"});
  for (const char* wrong : {"filter=host", "receiver=(", "active=maybe"})
    EXPECT_EQ(call("GET", "alerts", wrong).status, 400);
  now_ += 600'000;
  EXPECT_EQ(hosts(""), Texts{}) << "they have ended";
}

TEST_F(AlertmanagerApiTest, ASilenceIsChangedInPlaceUntilItHasExpired) {
  const char* matcher = R"("name":"host","value":"a\",\\\\","isRegex":true)";
  const std::string id = silence("", matcher).request->silence.id;
  EXPECT_EQ(id.size(), 36u);
  EXPECT_EQ(each("silences", "", "/matchers/0/value"), Texts{"a\",\\\\"});
  EXPECT_EQ(each("silences", "filter=host%3Db", "/id"), Texts{});
  now_ += 1000;
  EXPECT_EQ(silence(id, matcher, "1970-01-01T02:00:00Z").request->silence.starts_ms, 1000);
  EXPECT_EQ(each("silences", "", "/endsAt"), Texts{"1970-01-01T02:00:00Z"});
  EXPECT_EQ(call("DELETE", "silence/" + id).status, 200);
  EXPECT_NE(silence(id, matcher).request->silence.id, id);
  EXPECT_EQ(each("silences", "", "/status/state"), (Texts{"active", "expired"}));
}

TEST_F(AlertmanagerApiTest, WrongSilencesAreRefusedWithAText) {
  EXPECT_EQ(silence("gone", R"("name":"a","value":"b")").status, 404);
  EXPECT_EQ(call("GET", "silence/gone").status, 404);
  EXPECT_EQ(silence("", R"("name":"a","value":"b","isEqual":false)").status, 400) << "it matches every alert";
  EXPECT_EQ(silence("", R"("name":"","value":"d")").json, "\"`` is not a label name\"");
  EXPECT_EQ(silence("", R"("name":"a","value":"b")", "1970-01-01T00:00:00.5Z").status, 400);
}

}  // namespace
}  // namespace weir::processor::alert
