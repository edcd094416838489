#include "tools/cli/sql/flink_gateway.h"

#include <re2/re2.h>

#include <future>
#include <sstream>

#include <fmt/format.h>

#include "base/http/http_pool.h"
#include "base/http/reply_limits.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/shortened.h"
#include "base/text/url_text.h"
#include "tools/admin/manage/errors.h"

namespace weir::cli {
namespace {

/// Statements run in the background, so a gateway that works responds much sooner.
constexpr std::chrono::milliseconds kGatewaySilenceMax = std::chrono::seconds(20);
constexpr size_t kGatewayReplyBytesMax = size_t{32} << 20, kTraceBytesMax = 1 << 20, kCauseBytesMax = 10'000;

Error not_a_gateway_response(const std::string& why = "") {
  return manage::failed("the response is not that of a SQL Gateway" + (why.empty() ? "" : ": " + why));
}

}  // namespace

/// What any of the responses may hold.
struct FlinkGateway::Document {
  struct Row {
    std::vector<std::string> values;
    void fields(JsonFields& v) const { v.field("fields", values); }
  };
  struct Page {
    std::vector<Row> rows;
    void fields(JsonFields& v) const { v.field("data", rows); }
  };
  std::string version, job_manager_version, session, operation, result_type;
  std::vector<std::string> errors;
  Page page;

  void fields(JsonFields& v) const {
    v.field("version", version).field("flink-version", job_manager_version).field("sessionHandle", session);
    v.field("operationHandle", operation).field("resultType", result_type).field("results", page);
    v.field("errors", errors);
  }
};

Result<Url> flink_gateway_url(const std::string& text) {
  static const RE2 kTail(R"((/v\d)?/*$)");
  auto url = Url::parse(text.find("://") == std::string::npos ? "http://" + text : text);
  if (!url || url->target.find('?') != std::string::npos)
    return manage::usage("--flink takes the URL of Flink's SQL Gateway, such as http://localhost:8083");
  RE2::Replace(&url->target, kTail, "");
  return url;
}

std::string java_root_cause(std::string_view trace) {
  static const RE2 kException(R"((?:Caused by: )?(?:\[?(?:[\w$]+\.)+([\w$]*(?:Exception|Error))(?:: |$))+(.*))");
  // The innermost exception comes last.
  std::istringstream lines{std::string(trace.substr(trace.size() - std::min(trace.size(), kTraceBytesMax)))};
  std::string cause;
  bool in_message = true;
  for (std::string line, type, message; std::getline(lines, line);) {
    if (RE2::FullMatch(line, kException, &type, &message)) {
      cause = message.empty() ? type : fmt::format("{}: {}", type, message);
      in_message = true;
    } else if (line.starts_with("\tat ") || line.starts_with("\t... ")) {
      in_message = false;
    } else if (const size_t first = line.find_first_not_of(" \t\r"); in_message && first != std::string::npos) {
      cause.append(cause.empty() ? "" : " ").append(line, first);
    }
  }
  return shortened(std::move(cause), kCauseBytesMax);
}

FlinkGateway::FlinkGateway(HttpRequest pattern, std::function<Status()> while_waiting)
    : pattern_(std::move(pattern)), while_waiting_(std::move(while_waiting)) {
  pattern_.headers.emplace_back("Content-Type", "application/json");
  pattern_.reply_bytes_max = kGatewayReplyBytesMax;
  pattern_.config.follow_redirects = false;  // statements may hold passwords
}

std::string FlinkGateway::url() const { return pattern_.url.text(); }

Result<HttpReply> FlinkGateway::send(const char* method, const std::string& path, const std::string& body) {
  TRY(while_waiting_());
  HttpRequest request = pattern_;
  request.url.target += "/v1" + path;
  if (!is_patient_) request.timeout = std::min(request.timeout, kGatewaySilenceMax);
  request.method = method;
  if (request.method != "GET") request.body = body;
  std::promise<Result<HttpReply>> promise;
  auto outcome = promise.get_future();
  HttpPool pool;  // a new one, because libcurl repeats a request when a connection that it has reused is closed
  pool.send(std::move(request), [&](Result<HttpReply> reply) { promise.set_value(std::move(reply)); });
  while (outcome.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) TRY(while_waiting_());
  auto reply = outcome.get();
  if (reply) return reply;
  const bool may_be_trust = pattern_.url.has_tls() && reply.code() == ErrorCode::invalid_config;
  return manage::failed(fmt::format("no response from the gateway: {}{}", reply.error().detail,
                                    may_be_trust ? "; see --flink-ca and --flink-cert" : ""),
                        ErrorCode::connection_failed);
}

Result<FlinkGateway::Document> FlinkGateway::call(const char* method, const std::string& path,
                                                  const std::string& body) {
  TRY_ASSIGN(const HttpReply reply, send(method, path, body));
  if (reply.cut) return not_a_gateway_response(fmt::format("it has more than {} MiB", kGatewayReplyBytesMax >> 20));
  if (const Status limited = check_json_limits(reply.body); !limited)
    return not_a_gateway_response(limited.error().detail);
  auto document = JsonFields::parse<Document>(reply.body);
  if (reply.status / 100 == 2) return document ? document : not_a_gateway_response();
  std::string why = fmt::format("the server responded with HTTP {}", reply.status);
  if (reply.status == 401 || reply.status == 403)
    why += "; give a valid login in the URL (USER:PASSWORD@HOST) or a token in WEIR_FLINK_TOKEN";
  else if (reply.status / 100 == 3)
    why += ", a redirect; give --flink the URL that it leads to";
  else if (document && !document->errors.empty())
    why = java_root_cause(document->errors.back());
  return manage::failed(why, reply.status == 404 ? ErrorCode::not_found : ErrorCode::unknown_server_error);
}

Result<std::string> FlinkGateway::version() {
  const auto info = call("GET", "/info");
  if (info && !info->version.empty()) return info->version;
  if (!info && info.code() != ErrorCode::not_found) return info.error();
  const auto overview = call("GET", "/overview");
  return manage::failed(
      fmt::format("this is {}not a SQL Gateway. Flink's bin/sql-gateway.sh starts one, by default on port 8083",
                  overview && !overview->job_manager_version.empty() ? "Flink's JobManager, " : ""));
}

Status FlinkGateway::open_session(const std::map<std::string, std::string>& settings) {
  JsonWriter w;
  w.begin_object().field("sessionName", "weir-handover").key("properties").begin_object();
  for (const auto& [key, value] : settings) w.field(key, value);
  TRY_ASSIGN(const Document opened, call("POST", "/sessions", w.end_object().end_object().text()));
  if (opened.session.empty()) return not_a_gateway_response();
  session_path_ = "/sessions/" + url_encoded(opened.session);
  return {};
}

void FlinkGateway::close_session() {
  if (!session_path_.empty()) std::ignore = send("DELETE", std::exchange(session_path_, ""), "");
}

Result<FlinkGateway::Rows> FlinkGateway::execute(const std::string& statement) {
  client::Patience patience(static_cast<int>(pattern_.timeout.count()), 200);
  TRY_ASSIGN(const Document started,
             call("POST", session_path_ + "/statements",
                  JsonWriter().begin_object().field("statement", statement).end_object().text()));
  if (started.operation.empty()) return not_a_gateway_response();
  // The first page has all rows of a statement that is not a query.
  const std::string path = fmt::format("{}/operations/{}/result/0", session_path_, url_encoded(started.operation));
  do {
    TRY_ASSIGN(Document result, call("GET", path));
    if (result.result_type == "NOT_READY") continue;
    if (result.result_type != "PAYLOAD" && result.result_type != "EOS") return not_a_gateway_response();
    Rows rows;
    rows.reserve(result.page.rows.size());
    for (Document::Row& row : result.page.rows) rows.push_back(std::move(row.values));
    return rows;
  } while (patience.pause());
  return manage::failed(
      fmt::format("no result after {} s; --timeout allows more time", pattern_.timeout.count() / 1000),
      ErrorCode::request_timed_out);
}

Result<std::string> FlinkGateway::job_state(const std::string& id) {
  TRY_ASSIGN(const Rows jobs, execute("SHOW JOBS"));
  for (const auto& job : jobs)
    if (job.size() >= 3 && job[0] == id) return job[2];
  return std::string();
}

}  // namespace weir::cli
