#include "web/prom/prom_api.h"

#include <gtest/gtest.h>

#include "tests/web/direct_loop.h"
#include "tests/web/fake_backend.h"

namespace weir::web {
namespace {

HttpRequest get(std::string target) {
  HttpRequest request;
  request.method = "GET";
  request.target = std::move(target);
  return request;
}
HttpRequest post(std::string target, std::string type, std::string body) {
  HttpRequest request = get(std::move(target));
  request.method = "POST";
  request.content_type = std::move(type);
  request.body = std::move(body);
  return request;
}

class PromApi : public testing::Test {
 protected:
  HttpReply send(HttpRequest request) {
    std::string_view target = request.target, path = target.substr(0, target.find('?'));
    std::string_view query = target.substr(std::min(path.size() + 1, target.size()));
    EXPECT_TRUE(is_prom_path(path));
    HttpReply reply;
    handle_prom(request, path, query, backend, std::make_shared<DirectLoop>(),
                [&](HttpReply r) { reply = std::move(r); });
    return reply;
  }
  FakeBackend backend;
};

TEST_F(PromApi, TakesParametersFromTheUrlAndFromAForm) {
  HttpReply reply = send(post("/api/v1/query?time=5", "application/x-www-form-urlencoded",
                              "query=sum+by+%28a%29%28x%29&match%5B%5D=a&match%5B%5D=b&empty="));
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.body, R"({"status":"success","data":[]})");
  ASSERT_EQ(backend.prom_requests.size(), 1u);
  EXPECT_EQ(backend.prom_requests[0].path, "query");
  using Pairs = std::vector<std::pair<std::string, std::string>>;
  EXPECT_EQ(backend.prom_requests[0].parameters,
            (Pairs{{"query", "sum by (a)(x)"}, {"match[]", "a"}, {"match[]", "b"}, {"empty", ""}, {"time", "5"}}));
}

TEST_F(PromApi, ErrorsHaveTheTypesAndCodesOfPrometheus) {
  auto reply_to = [&](ErrorCode code) {
    backend.prom_result = Error(code, "test", "say \"why\"");
    HttpReply reply = send(get("/api/v1/labels"));
    return std::to_string(reply.status) + " " + reply.body;
  };
  EXPECT_EQ(reply_to(ErrorCode::invalid_argument),
            R"(400 {"status":"error","errorType":"bad_data","error":"say \"why\""})");
  EXPECT_EQ(reply_to(ErrorCode::unsupported),
            R"(422 {"status":"error","errorType":"execution","error":"say \"why\""})");
  EXPECT_EQ(reply_to(ErrorCode::limit_reached).substr(0, 3), "422");
  EXPECT_EQ(reply_to(ErrorCode::closed).substr(0, 3), "500");
}

TEST_F(PromApi, RefusesParametersThatAreNoForm) {
  EXPECT_EQ(send(post("/api/v1/query", "application/json", "{}")).status, 400);
  EXPECT_TRUE(backend.prom_requests.empty());
}

TEST_F(PromApi, OwnQueriesHaveNoEnvelope) {
  HttpReply reply = send(get("/v1/query?query=up&range=1h"));
  EXPECT_EQ(reply.body, "[]\n");
  EXPECT_EQ(backend.prom_requests[0].path, "/v1/query");
  backend.prom_result = Error(ErrorCode::limit_reached, "test", "too many samples");
  reply = send(get("/v1/query?query=up"));
  EXPECT_EQ(reply.status, 422);
  EXPECT_EQ(reply.body, R"({"error":{"code":"limit_reached","message":"too many samples"}})"
                        "\n");
}

TEST_F(PromApi, SaysWhetherTheNodeIsReady) {
  backend.is_ready = false;
  EXPECT_EQ(send(get("/-/healthy")).status, 200);
  EXPECT_EQ(send(get("/-/ready")).status, 503);
}

TEST(PromPath, LeavesOtherPathsAlone) {
  EXPECT_TRUE(is_prom_path("/api/v1/label/job/values"));
  EXPECT_TRUE(is_prom_path("/v1/query/functions"));
  EXPECT_FALSE(is_prom_path("/api/v1/write"));
  EXPECT_FALSE(is_prom_path("/api/v1/alerts"));
  EXPECT_FALSE(is_prom_path("/v1/jobs"));
  EXPECT_FALSE(is_prom_path("/v1/queryx"));
}

}  // namespace
}  // namespace weir::web
