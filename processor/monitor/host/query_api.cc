#include "processor/monitor/host/query_api.h"

#include "processor/monitor/host/query_replies.h"

namespace weir::processor::monitor {

namespace {

/// Alert rules are evaluated on the same thread, so no query may take it for more than a second or two.
constexpr promql::QueryLimits kLimits{.samples_max = 10'000'000, .visits_max = 500'000'000};

}  // namespace

void QueryApi::add_routes(service::RouteTable& routes) {
  const auto query = [this](const service::Request& request, const service::Respond& respond) {
    auto api = query_request(request);
    if (!api) return respond(query_reply(request.path, api.error()));
    handle(std::move(*api),
           [path = request.path, respond](const Result<std::string>& data) { respond(query_reply(path, data)); });
  };
  const auto health = [this](const service::Request& request, const service::Respond& respond) {
    const bool up = ready_ || request.path == "/-/healthy";
    respond(up ? service::text_reply(200, "Weir is up.\n") : service::text_reply(503, "Weir is starting.\n"));
  };
  for (const char* method : {"GET", "POST"}) {  // long queries do not fit in a URL
    for (const char* path :
         {"/v1/query/*", "/api/v1/query", "/api/v1/query_range", "/api/v1/series", "/api/v1/labels", "/api/v1/label/*",
          "/api/v1/metadata", "/api/v1/query_exemplars", "/api/v1/format_query", "/api/v1/status/buildinfo"})
      routes.add({method, path, service::Permission::read, query});
    for (const char* path : {"/-/healthy", "/-/ready"}) routes.add({method, path, service::Permission::read, health});
  }
}

void QueryApi::handle(promql::ApiRequest api, std::function<void(Result<std::string>)> done) {
  if (api.path == "/v1/query/tables") return selects_.names(std::move(done));
  if (waiting_->fetch_add(1) >= kWaitingMax) {
    --*waiting_;
    return done(Error(ErrorCode::throttling_quota_exceeded, "promql", "too many queries at once; try again"));
  }
  monitor_.run([&monitor = monitor_, &selects = selects_, waiting = waiting_, api = std::move(api),
                done = std::move(done)](const processor::SeriesSource& source) {
    --*waiting;
    const WallMillis now_ms = monitor.runtime().wall_now();
    const std::string_view sql = api.get("sql");
    if (api.path != promql::kShortQuery || sql.empty()) return done(promql::respond(api, source, now_ms, kLimits));
    auto start_ms = promql::start_of(api, now_ms);
    if (!start_ms) return done(start_ms.error());
    selects.run(std::string(sql), start_ms->value_or(0), done);
  });
}

}  // namespace weir::processor::monitor
