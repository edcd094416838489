#include "base/text/url_text.h"
#include "tools/admin/manage/topic_usage.h"
#include "tools/admin/manage/topics.h"
#include "tools/admin/manage/transaction_abort.h"
#include "tools/admin/manage/truncation.h"
#include "tools/services/console/action_route.h"
#include "tools/services/console/client_routes.h"

namespace weir::console {
namespace {

using Answer = Result<service::Reply>;

Answer serve_topic_creation(client::Client& client, const service::Request& request) {
  TRY_ASSIGN(const auto topic, action_body<manage::NewTopic>(request));
  TRY(manage::refuse_clusters_own(topic.name, "created"));
  TRY_ASSIGN(const auto results, manage::create_topics(client, {topic}));
  const manage::CreatedTopic& created = results.at(0);
  TRY(created.status);
  const auto write = [&](JsonWriter& w) {
    w.field("name", created.name).field("partitions", created.partitions);
    w.field("replication_factor", created.replication_factor);
  };
  return object_reply(write, 201);
}

Answer serve_topic_deletion(client::Client& client, const service::Request& request) {
  TRY(action_body<NoFields>(request));
  const std::string& name = request.names[0];
  TRY(manage::refuse_clusters_own(name, "deleted"));
  TRY(client.topic(name));
  TRY_ASSIGN(const auto results, manage::delete_topics(client, {name}));
  TRY(results.at(0).second);
  return object_reply([&](JsonWriter& w) { w.field("deleted", name); });
}

Answer serve_topic_usage(client::Client& client, const service::Request& request) {
  manage::Survey survey(client);
  TRY_ASSIGN(const auto usage, manage::topic_usage(survey, request.names[0]));
  return object_reply([&](JsonWriter& w) { usage.fields(w.field("incomplete", survey.gaps())); });
}

Answer serve_truncation(client::Client& client, const service::Request& request, bool applies) {
  TRY_ASSIGN(const auto wanted, action_body<manage::TruncateRequest>(request));
  TRY_ASSIGN(const auto plan, manage::plan_truncation(client, request.names[0], wanted));
  if (applies) TRY(manage::truncate(client, plan));
  return object_reply([&](JsonWriter& w) { plan.fields(w); });
}

struct PartitionTotal {
  std::optional<int32_t> partitions;
  void fields(JsonFields& v) const { v.field("partitions", partitions); }
};

Answer serve_more_partitions(client::Client& client, const service::Request& request) {
  TRY_ASSIGN(const auto total, action_body<PartitionTotal>(request));
  const std::string& name = request.names[0];
  if (!total.partitions) return manage::usage("give `partitions`, the new total");
  TRY(manage::refuse_clusters_own(name, "changed"));
  TRY(manage::add_partitions(client, {{name, *total.partitions}}));
  return object_reply([&](JsonWriter& w) { w.field("name", name).field("partitions", total.partitions); });
}

Answer serve_topic_settings(client::Client& client, const service::Request& request) {
  TRY_ASSIGN(const auto settings, manage::describe_with_defaults(client, manage::Resource::topic, request.names[0]));
  return object_reply([&](JsonWriter& w) {
    w.key("settings").begin_array();
    for (const manage::Setting& s : settings) {
      w.begin_object()
          .field("name", s.name)
          .field("value", s.value)
          .field("text", manage::shown_value(s.name, s.value));
      w.field("default", s.is_default).field("default_text", manage::shown_value(s.name, s.inherited));
      w.field("documentation", s.documentation).end_object();
    }
    w.end_array();
  });
}

Answer serve_settings_edit(client::Client& client, const service::Request& request, bool applies) {
  TRY_ASSIGN(const auto edit, action_body<manage::SettingsEdit>(request));
  const std::string& name = request.names[0];
  TRY(manage::refuse_clusters_own(name, "changed"));
  TRY_ASSIGN(const auto changes, manage::preview_settings(client, manage::Resource::topic, name, edit));
  if (applies) TRY(manage::alter_settings(client, manage::Resource::topic, name, edit, changes));
  return object_reply([&](JsonWriter& w) { w.field("changes", changes); });
}

Answer serve_transactions(client::Client& client, const service::Request& request) {
  for (const auto& [name, value] : query_parameters(request.query))
    if (name != "topic") return manage::usage("the only parameter is `topic`");
  manage::Survey survey(client);
  TRY_ASSIGN(const auto open, manage::list_transactions(survey, query_value(request.query, "topic")));
  return object_reply([&](JsonWriter& w) { w.field("transactions", open).field("incomplete", survey.gaps()); });
}

Answer serve_abort(client::Client& client, const service::Request& request) {
  TRY_ASSIGN(const auto choice, action_body<manage::TransactionChoice>(request));
  manage::Survey survey(client);
  TRY_ASSIGN(const auto txn, manage::find_transaction(survey, choice));
  TRY(manage::abort_transaction(client, txn));
  return object_reply([&](JsonWriter& w) { w.field("aborted", true).field("transaction", txn); });
}

}  // namespace

void add_topic_routes(service::RouteTable& routes, ClientWork& work) {
  using auth::Operation, auth::Quota, service::reads, service::writes;
  routes.add(work.route("POST", "/v1/topics", writes(Operation::create, service::kEachTopic, Quota::none),
                        serve_topic_creation));
  routes.add(work.route("DELETE", "/v1/topics/TOPIC", writes(Operation::remove, service::kTopicInPath, Quota::none),
                        serve_topic_deletion));
  routes.add(work.route("GET", "/v1/topics/TOPIC/usage", reads(Operation::describe, service::kTopicInPath, Quota::none),
                        serve_topic_usage));
  routes.add(work.route("POST", "/v1/topics/TOPIC/truncate",
                        writes(Operation::remove, service::kTopicInPath, Quota::none),
                        applying(serve_truncation, true)));
  routes.add(work.route("POST", "/v1/topics/TOPIC/truncate/preview",
                        reads(Operation::describe, service::kTopicInPath, Quota::none),
                        applying(serve_truncation, false)));
  routes.add(work.route("POST", "/v1/topics/TOPIC/partitions",
                        writes(Operation::alter, service::kTopicInPath, Quota::none), serve_more_partitions));
  routes.add(work.route("GET", "/v1/topics/TOPIC/settings",
                        reads(Operation::describe_configs, service::kTopicInPath, Quota::none), serve_topic_settings));
  routes.add(work.route("POST", "/v1/topics/TOPIC/settings",
                        writes(Operation::alter_configs, service::kTopicInPath, Quota::none),
                        applying(serve_settings_edit, true)));
  routes.add(work.route("POST", "/v1/topics/TOPIC/settings/preview",
                        reads(Operation::describe_configs, service::kTopicInPath, Quota::none),
                        applying(serve_settings_edit, false)));
  routes.add(work.route("GET", "/v1/transactions", reads(Operation::describe, service::kEachTransaction, Quota::none),
                        serve_transactions));
  routes.add(work.route("POST", "/v1/transactions/abort",
                        writes(Operation::write, service::kEachTransaction, Quota::none), serve_abort));
}

}  // namespace weir::console
