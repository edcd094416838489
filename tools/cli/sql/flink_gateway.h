#pragma once
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/http/http_client.h"

namespace weir::cli {

/// The URL without a trailing slash or version; "HOST:PORT" means HTTP. Errors: invalid_argument.
Result<Url> flink_gateway_url(const std::string& text);

/// The message of the innermost exception in a Java stack trace, on one line.
std::string java_root_cause(std::string_view trace);

/// One session of Flink's SQL Gateway, over version 1 of its REST API. Calls block, and no request is sent twice.
/// Errors: connection_failed if a request got no response; those of `while_waiting`; others say what Flink reported.
class FlinkGateway {
 public:
  using Rows = std::vector<std::vector<std::string>>;

  /// `pattern` has the URL, the login and the time limit of each call. `while_waiting` is called before each request
  /// and several times a second; its error ends the call.
  FlinkGateway(HttpRequest pattern, std::function<Status()> while_waiting);

  /// Lets each request take the whole time of a call.
  void be_patient() { is_patient_ = true; }

  /// Without the login.
  std::string url() const;
  /// Flink's version. Fails if the server is not a gateway.
  Result<std::string> version();
  Status open_session(const std::map<std::string, std::string>& settings);
  /// The session's jobs keep running. A failure is ignored, because idle sessions expire.
  void close_session();
  /// Runs a statement that is not a query. Fields that are not text are left out.
  Result<Rows> execute(const std::string& statement);
  /// "RUNNING" and so on; empty if Flink does not list the job.
  Result<std::string> job_state(const std::string& id);

 private:
  struct Document;
  Result<HttpReply> send(const char* method, const std::string& path, const std::string& body);
  Result<Document> call(const char* method, const std::string& path, const std::string& body = "");

  HttpRequest pattern_;
  std::function<Status()> while_waiting_;
  std::string session_path_;
  bool is_patient_ = false;
};

}  // namespace weir::cli
