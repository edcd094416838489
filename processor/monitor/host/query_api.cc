#include "processor/monitor/host/query_api.h"

#include "processor/monitor/promql/api.h"

namespace weir::main {

namespace promql = processor::promql;

namespace {

/// Alert rules are evaluated on the same thread, so no query may take it for more than a second or two.
constexpr promql::QueryLimits kLimits{.samples_max = 10'000'000, .visits_max = 500'000'000};

}  // namespace

void QueryApi::handle(web::PromRequest request, std::function<void(Result<std::string>)> done) {
  if (request.path == "/v1/query/tables") return selects_.names(std::move(done));
  if (waiting_->fetch_add(1) >= kWaitingMax) {
    --*waiting_;
    return done(Error(ErrorCode::throttling_quota_exceeded, "promql", "too many queries at once; try again"));
  }
  promql::ApiRequest api{std::move(request.path), std::move(request.parameters)};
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

}  // namespace weir::main
