#include "processor/host/link/registries.h"

#include <algorithm>
#include <mutex>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/schema/json_tree.h"
#include "base/schema/registry_transports.h"
#include "base/service/owner.h"
#include "base/text/url_text.h"
#include "base/util/clock.h"
#include "processor/outside_wait.h"

namespace weir::processor::host {
namespace {

constexpr Duration kUnknownIdFor = 1s;  // so that not each bad record costs a request
constexpr size_t kUnknownIdsMax = 1000, kVersionsAtEachEnd = 50;
constexpr Duration kSilentFor = 30s;  // after a failed attempt, for threads that cannot wait
constexpr Duration kRenewEvery = 1s, kRenewPauseMax = 60s;
constexpr int kRenewPauseFactor = 100;

/// Confluent's client takes all `ssl.` settings of Kafka. One that Weir would ignore must not make TLS weaker.
Status check_registry_tls(const RegistryOptions& options) {
  static const RE2 kMet(
      R"((?s)ssl\.((key|trust)store\.(location|type|password)|truststore\.certificates|key\.password|protocol|)"
      R"(endpoint\.identification\.algorithm|(key|trust)manager\.algorithm)=.*|ssl\.enabled\.protocols=.*TLSv1\.2.*)",
      RE2::Latin1);
  for (const auto& [name, value] : options.client) {
    if (!name.starts_with("ssl.") || value.empty() || RE2::FullMatch(fmt::format("{}={}", name, value), kMet)) continue;
    return Error(
        ErrorCode::invalid_config, "job",
        fmt::format("the registry's setting {} is not supported, and TLS would be weaker without it; remove it "
                    "from the table",
                    name));
  }
  return {};
}

Result<schema::Transport> outside_transport(const RegistryOptions& options, const Registries& reach) {
  const auto setting = [&](const char* name) { return options.client.contains(name) ? options.client.at(name) : ""; };
  const auto file = [&](const char* name) -> Result<std::string> {
    if (setting(name).empty()) return std::string();
    TRY(service::Access{.uses = {auth::kSecrets}}.require(reach.rights));
    return reach.files.secret_path(name, setting(name));
  };
  TRY(service::Access{.uses = {auth::kNetwork}}.require(reach.rights));
  TRY(check_registry_tls(options));
  schema::OutsideRegistry registry{options.url, setting("basic.auth.user.info"), setting("bearer.auth.token")};
  TRY_ASSIGN(registry.http.ca_file, file("ssl.truststore.location"));
  registry.http.ca_pem = setting("ssl.truststore.certificates");
  TRY_ASSIGN(registry.http.cert_file, file("ssl.keystore.location"));
  registry.http.key_file = registry.http.cert_file;
  if (!setting("proxy.host").empty())
    registry.http.proxy_url = "http://" + setting("proxy.host") + ":" + setting("proxy.port");
  return schema::http_transport(std::move(registry));
}

/// Rights and files are looked at for each request, because they may come while the job waits.
schema::Transport cancellable_transport(const RegistryOptions& options, const Registries& reach) {
  return [options, reach](const schema::RegistryRequest& request) -> Result<schema::RegistryReply> {
    TRY_ASSIGN(const schema::Transport send, outside_transport(options, reach));
    const auto reply = std::make_shared<schema::RegistryReply>();
    TRY(run_aside([send, request, reply]() -> Status {
      TRY_ASSIGN(*reply, send(request));
      return {};
    }));
    return std::move(*reply);
  };
}

class RegistrySource final : public SchemaSource {
 public:
  RegistrySource(schema::Transport transport, std::string subject, bool registers)
      : client_(std::move(transport)), subject_(std::move(subject)), registers_(registers) {}

  Result<schema::SchemaPtr> by_id(schema::SchemaId id) override {
    if (!is_unknown(id)) {
      auto found = ask<schema::SchemaPtr>(fmt::format("schema {}", id), [&] { return client_.by_id(id); });
      if (found) return found;
      const std::lock_guard lock(mutex_);
      if (unknown_until_.size() == kUnknownIdsMax) unknown_until_.clear();
      unknown_until_[id] = mono_clock() + kUnknownIdFor;
    }
    return Error(
        ErrorCode::not_found, "job",
        fmt::format(
            "the schema registry has no schema {}; check that the table has the registry of the topic's producers",
            id));
  }

  Versions versions(bool needed) override {
    if (is_time_to_renew()) renew();
    if (const std::lock_guard lock(mutex_); live_ && !(needed && live_->versions.empty())) return live_->versions;
    const auto suffice = [needed](const Versions& all) -> Status {
      if (!all.empty() || !needed) return {};
      return Error(
          ErrorCode::invalid_config, "job",
          "it has no schema; register one with `weir schema add`, or set 'protobuf.subject' or 'protobuf.schema'");
    };
    return current_versions({.check = suffice});
  }

  Versions current_versions(const Question& question) override {
    const auto found = ask<Versions>("subject `" + subject_ + "`", [&]() -> Result<Versions> {
      TRY_ASSIGN(const std::string numbers, read_numbers(question.with_deleted));
      TRY_ASSIGN(Versions all, read_versions(numbers, question.with_deleted));
      if (const Status accepted = question.check ? question.check(all) : Status(); !accepted)
        return no_answer(accepted.error());
      return all;
    });
    return *found;
  }

  Result<schema::SchemaId> id_of(schema::Kind kind, const std::string& text) override {
    auto id = ask<schema::SchemaId>("an id for subject `" + subject_ + "`", [&] {
      return registers_ ? client_.add(subject_, kind, text) : client_.find(subject_, kind, text);
    });
    if (id) return id;
    return Error(
        id.code(), "job",
        fmt::format(
            "subject `{}` {} its schema: {}. Change the columns or the subject, or give the format its 'schema'",
            subject_, registers_ ? "refuses" : "does not have", id.error().detail));
  }

 private:
  struct Listing {
    std::string numbers;  // as the registry listed them
    Versions versions;
  };

  static Error no_answer(const Error& why) { return {ErrorCode::connection_failed, "job", why.detail}; }
  std::string versions_path() const { return "/subjects/" + url_encoded(subject_) + "/versions"; }

  /// The numbers of the versions as JSON. No error is a verdict.
  Result<std::string> read_numbers(bool with_deleted) const {
    if (subject_.empty()) return std::string("[]");
    auto body = client_.call({"GET", versions_path(), with_deleted ? "deleted=true" : ""});
    if (body.code() == ErrorCode::not_found) return std::string("[]");
    return body ? std::move(body) : no_answer(body.error());
  }

  /// No error is a verdict.
  Result<schema::Registry::Entry> read_version(const std::string& number, bool with_deleted) {
    const auto version = client_.document(
        {"GET", versions_path() + "/" + url_encoded(number), with_deleted ? "deleted=true" : ""});
    const auto parsed = version ? client_.by_id(version->id) : version.error();
    if (!parsed) return no_answer(parsed.error());
    return schema::Registry::Entry{version->id, *parsed};
  }

  /// Reuses the versions while the registry lists the same numbers. The last one is always read, because a permanent
  /// deletion frees its number. No error is a verdict.
  Result<Versions> read_versions(const std::string& listed, bool with_deleted) {
    const auto numbers = schema::parse_json(listed, 2, ErrorCode::malformed);
    if (!numbers) return no_answer(numbers.error());
    std::optional<Listing>& kept = with_deleted ? history_ : live_;
    Versions all;
    if (!numbers->items.empty()) {
      TRY_ASSIGN(const schema::Registry::Entry last,
                 read_version(std::string(numbers->items.back().text), with_deleted));
      if (const std::lock_guard lock(mutex_); kept && kept->numbers == listed && kept->versions.back().id == last.id)
        return kept->versions;
      for (size_t i = 0; i + 1 < numbers->items.size(); ++i) {
        if (i >= kVersionsAtEachEnd && i + kVersionsAtEachEnd < numbers->items.size()) continue;
        TRY_ASSIGN(all.emplace_back(), read_version(std::string(numbers->items[i].text), with_deleted));
      }
      all.push_back(last);
    }
    const std::lock_guard lock(mutex_);
    kept = Listing{listed, all};
    if (!with_deleted) renew_at_ = std::max(renew_at_, mono_clock() + kRenewEvery);
    return all;
  }

  /// It is true for only one of several threads.
  bool is_time_to_renew() {
    const std::lock_guard lock(mutex_);
    if (!live_ || mono_clock() < renew_at_) return false;
    renew_at_ = mono_clock() + kRenewPauseMax;
    return true;
  }

  bool has_numbers(const std::string& listed) {
    const std::lock_guard lock(mutex_);
    return live_ && live_->numbers == listed;
  }

  void renew() {
    const MonoTime start = mono_clock();
    const Result<std::string> numbers = read_numbers(false);
    const bool answered = numbers && (has_numbers(*numbers) || read_versions(*numbers, false));
    const std::lock_guard lock(mutex_);
    renew_at_ = mono_clock() + pause_after_renewal(mono_clock() - start, answered);
  }

  bool is_unknown(schema::SchemaId id) {
    const std::lock_guard lock(mutex_);
    return unknown_until_.contains(id) && mono_clock() < unknown_until_[id];
  }

  /// Returns a value or a verdict.
  template <class T>
  Result<T> ask(const std::string& what, const std::function<Result<T>()>& call) {
    std::optional<Result<T>> answer;
    ask_outside({service::WaitKind::registry, subject_, what + " from the schema registry"}, [&]() -> Status {
      if (const std::lock_guard lock(mutex_); !last_ && !OutsideWait::may_wait() && mono_clock() < silent_until_)
        return last_;
      const ErrorCode code = answer.emplace(call()).code();
      const bool answered = *answer || code == ErrorCode::not_found || code == ErrorCode::invalid_argument;
      const std::lock_guard lock(mutex_);
      silent_until_ = mono_clock() + kSilentFor;
      return last_ = answered ? Status() : Status(answer->error());
    });
    return std::move(*answer);
  }

  schema::RegistryClient client_;
  const std::string subject_;
  const bool registers_;
  std::mutex mutex_;
  std::map<schema::SchemaId, MonoTime> unknown_until_;
  std::optional<Listing> live_, history_;  // the history includes the deleted versions
  MonoTime renew_at_{};
  Status last_;  // attempt
  MonoTime silent_until_{};
};

}  // namespace

Duration pause_after_renewal(Duration took, bool answered) {
  const Duration pause = std::max<Duration>(kRenewPauseFactor * took, kRenewEvery);
  return answered ? std::min(pause, kRenewPauseMax) : pause;
}

Registries Registries::of(service::Node& node, const auth::Rights& rights, FileAccess files) {
  return {schema::node_transport(node, rights), std::move(files), rights};
}

std::shared_ptr<SchemaSource> Registries::source(const RegistryOptions& options,
                                                 const std::string& default_subject) const {
  return std::make_shared<RegistrySource>(options.url.empty() ? own : cancellable_transport(options, *this),
                                          options.subject.empty() ? default_subject : options.subject,
                                          options.registers);
}

std::shared_ptr<const CompiledJob> Registries::connected(CompiledJob job) const {
  const auto connect_table = [this](Table& table) {
    const auto subject = [&](const char* part) {
      return table.source.topics == TopicChoice::one ? table.topic + part : "";
    };
    if (RegistryOptions* of_value = registry_of(table.format)) of_value->source = source(*of_value, subject("-value"));
    if (RegistryOptions* of_key = table.key_format ? registry_of(*table.key_format) : nullptr)
      of_key->source = source(*of_key, subject("-key"));
  };
  for (InputPlan& input : job.inputs) connect_table(input.table);
  for (OutputPlan& output : job.outputs) connect_table(output.table);
  return std::make_shared<const CompiledJob>(std::move(job));
}

std::shared_ptr<const CompiledJob> Registries::for_reading(CompiledJob job) const {
  for (OutputPlan& output : job.outputs) {
    Table& table = output.table;
    if (RegistryOptions* of_value = registry_of(table.format)) of_value->registers = false;
    if (RegistryOptions* of_key = table.key_format ? registry_of(*table.key_format) : nullptr)
      of_key->registers = false;
  }
  return connected(std::move(job));
}

}  // namespace weir::processor::host
