#include "processor/monitor/results/window_api.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <fmt/format.h>

#include "base/text/url_text.h"
#include "processor/host/link/registries.h"
#include "processor/job/search/window_search.h"
#include "processor/monitor/results/result_search.h"

namespace weir::processor::monitor {
namespace {

constexpr Duration kSearchTime = std::chrono::seconds(5);
constexpr int64_t kSearchedMsMax = 1'000'000'000'000'000;
constexpr std::string_view kKeyParameter = "key.";

struct SearchedJob {
  std::shared_ptr<const CompiledJob> plan;
  ResultJob identity;
  std::set<std::string> shared_topics{};  // other jobs write to them, too
};
using MakeSearch = Result<std::unique_ptr<TopicSearch>> (*)(const SearchedJob&, const std::string& query);

Error bad_search(std::string why) { return {ErrorCode::invalid_argument, "window", std::move(why)}; }

Result<int64_t> search_number(const std::string& query, const char* name, int64_t min, int64_t max,
                              std::optional<int64_t> otherwise = {}) {
  const std::string text = query_value(query, name);
  if (text.empty() && otherwise) return *otherwise;
  int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error == std::errc() && end == text.data() + text.size() && value >= min && value <= max) return value;
  return bad_search(fmt::format("'{}' must be an integer from {} to {}", name, min, max));
}

/// The table that the query names; without a name, the job's first.
Result<ResultTable> searched_table(const SearchedJob& job, const std::string& query,
                                   std::initializer_list<std::string_view> parameters) {
  for (const auto& [name, value] : query_parameters(query)) {
    const std::string_view known = name.starts_with(kKeyParameter) ? kKeyParameter : name;
    if (name != "table" && std::ranges::count(parameters, known) == 0)
      return bad_search(fmt::format("there is no parameter '{}'", name));
  }
  const std::string name = query_value(query, "table");
  for (ResultTable& table : ResultTable::of(job.plan, job.identity))
    if (name.empty() || table.name == name) return std::move(table);
  return Error(ErrorCode::not_found, "window",
               name.empty() ? "the job writes no windows to a topic"
                            : fmt::format("the job writes no windows to a table `{}`", name));
}

Result<std::unique_ptr<TopicSearch>> results_search(const SearchedJob& job, const std::string& query) {
  constexpr int64_t kUsualSteps = 200;
  TRY_ASSIGN(ResultTable table, searched_table(job, query, {"from_ms", "to_ms", "step_ms"}));
  TRY_ASSIGN(const int64_t from, search_number(query, "from_ms", -kSearchedMsMax, kSearchedMsMax));
  TRY_ASSIGN(const int64_t to, search_number(query, "to_ms", from + 1, kSearchedMsMax));
  const auto step_for = [range = to - from](int64_t steps) { return (range + steps - 1) / steps; };
  TRY_ASSIGN(const int64_t step,
             search_number(query, "step_ms", step_for(ResultSearch::kStepsMax), kSearchedMsMax, step_for(kUsualSteps)));
  const bool shared = job.shared_topics.contains(table.topic);
  return std::unique_ptr<TopicSearch>(
      std::make_unique<ResultSearch>(std::move(table), ResultSearch::Range{from, to, step}, shared));
}

Result<std::unique_ptr<TopicSearch>> records_search(const SearchedJob& job, const std::string& query) {
  TRY_ASSIGN(const ResultTable table,
             searched_table(job, query, {"start_ms", "end_ms", "column", "limit", kKeyParameter}));
  SoughtWindow window{
      .table = table.name, .column = query_value(query, "column"), .job_created_ms = job.identity.created_ms};
  TRY_ASSIGN(window.start_ms, search_number(query, "start_ms", -kSearchedMsMax, kSearchedMsMax));
  TRY_ASSIGN(window.end_ms, search_number(query, "end_ms", window.start_ms + 1, kSearchedMsMax));
  TRY_ASSIGN(const int64_t limit, search_number(query, "limit", 0, 1000, 100));
  window.limit = static_cast<size_t>(limit);
  for (const auto& [name, value] : query_parameters(query))
    if (name.starts_with(kKeyParameter)) window.key[name.substr(kKeyParameter.size())] = value;
  return search_window(job.plan, window);
}

/// On the event loop.
void search_job(host::JobHost& jobs, host::SelectHost& selects, MakeSearch make, const service::Request& request,
                const service::Respond& respond) {
  const Result<host::ScriptPtr>* script = jobs.script_of(request.names[0], request.rights);
  if (!script) {
    return respond(service::error_reply(
        404, "not_found", fmt::format("there is no job `{}`; `weir job ls` lists them", request.names[0])));
  }
  if (!*script) return respond(service::error_reply(script->error()));
  const auth::Rights rights = request.rights.shared_with(jobs.rights_of_job(request.names[0]));
  const host::JobDefinition& definition = jobs.table().find(request.names[0])->definition;
  SearchedJob job{(**script)->job, {definition.name, definition.id, definition.created_ms}};
  for (const OutputPlan& output : job.plan->outputs)
    if (jobs.shares_output(definition.name, output.table.topic)) job.shared_topics.insert(output.table.topic);
  selects.read(
      make == results_search ? request.rights : rights,  // the owner need not be allowed to read the job's output
      [make, job = std::move(job), query = request.query, rights, files = jobs.file_access()](
          const host::BridgeEnds& ends, const auto& done) {
        std::shared_ptr<void> run;
        SearchedJob connected = job;
        connected.plan = host::Registries::of(ends.node, rights, files).for_reading(*job.plan);
        if (auto search = make(connected, query)) {
          run = std::make_shared<TopicSearchRun>(ends.worker, std::make_unique<host::BridgeSource>(ends),
                                                 std::move(*search), kSearchTime, done);
        } else {
          done(search.error());
        }
        return run;
      },
      [respond](Result<std::string> json) {
        respond(json ? service::json_reply(std::move(*json)) : service::error_reply(json.error()));
      });
}

}  // namespace

void add_window_routes(service::RouteTable& routes, io::Runtime& loop, host::JobHost& jobs, host::SelectHost& selects) {
  const auto handler = [&](MakeSearch make) {
    return [&loop, &jobs, &selects, make](service::Request request, service::Respond respond) {
      loop.post([&jobs, &selects, make, request = std::move(request), respond = std::move(respond)] {
        search_job(jobs, selects, make, request, respond);
      });
    };
  };
  routes.add({"GET", "/v1/jobs/NAME/results",
              service::reads(auth::Operation::describe, service::cluster(auth::kJobs), auth::Quota::fetch),
              handler(results_search)});
  routes.add({"GET", "/v1/jobs/NAME/window",
              service::reads(auth::Operation::describe, service::cluster(auth::kJobs), auth::Quota::fetch),
              handler(records_search)});
}

}  // namespace weir::processor::monitor
