#include "base/schema/registry_client.h"

#include <algorithm>
#include <mutex>

#include <fmt/format.h>

#include "base/http/reply_limits.h"
#include "base/schema/protobuf.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "base/util/clock.h"
#include "base/util/long_step.h"

namespace weir::schema {
namespace {

Error registry_error(ErrorCode code, std::string why) {
  return Error::complete(code, "schema registry", std::move(why));
}

bool is_verdict(ErrorCode code) { return code == ErrorCode::not_found || code == ErrorCode::invalid_argument; }

Error error_in_reply(const RegistryReply& reply) {
  const auto parsed = JsonFields::parse<ErrorDocument>(reply.body);
  const int32_t code = parsed ? parsed->error_code : 0;
  const std::string message = code != 0 ? parsed->message.substr(0, 4000) : "";
  // A plain 404, even in a registry's words, means a wrong path.
  if (reply.status == 404 && code / 100 == 404) return registry_error(ErrorCode::not_found, message);
  if ((reply.status == 409 || reply.status == 422) && code != 0)
    return registry_error(ErrorCode::invalid_argument, message);
  const bool denied = reply.status == 401 || reply.status == 403;
  return registry_error(
      denied ? ErrorCode::topic_authorization_failed : ErrorCode::connection_failed,
      fmt::format("the schema registry responded with {}{}{}{}", reply.status, message.empty() ? "" : ": ", message,
                  reply.status == 401   ? "; check the credentials"
                  : reply.status == 404 ? "; check its URL"
                                        : ""));
}

class ReferenceWalk {
 public:
  explicit ReferenceWalk(const FindReferenced& find) : find_(find) {}

  Result<SchemaPtr> parsed(const VersionDocument& document, int depth) {
    const auto kind = kind_of_schema_type(document.type);
    if (!kind) return registry_error(ErrorCode::invalid_argument, "schemaType must be AVRO, PROTOBUF or JSON");
    TRY(admit_names(document));
    Imports imports;
    for (const Reference& reference : document.references) {
      stop_if_overdue();
      const auto [entry, is_new] = known_.try_emplace({reference.subject, reference.version});
      SchemaPtr& known = entry->second;
      if (!is_new && !known) return registry_error(ErrorCode::invalid_argument, "its references form a cycle");
      if (is_new) {
        TRY_ASSIGN(const VersionDocument referenced, find_(reference));
        bytes_ += referenced.schema.size();
        if (depth >= kDepthMax || known_.size() > kReferencedMax || bytes_ > kReferencedBytesMax) return too_many();
        TRY_ASSIGN(known, parsed(referenced, depth + 1));
      }
      imports[reference.name] = known;
    }
    return parse(*kind, document.schema, imports);
  }

 private:
  static Error too_many() {
    return registry_error(ErrorCode::invalid_argument,
                          fmt::format("references may lead to at most {} schemas with {} MiB, in {} levels",
                                      kReferencedMax, kReferencedBytesMax >> 20, kDepthMax));
  }

  /// Each level keeps its document while the walk is below it.
  Status admit_names(const VersionDocument& document) {
    name_bytes_ += document.subject.size();
    for (const Reference& reference : document.references)
      name_bytes_ += reference.name.size() + reference.subject.size();
    if (document.references.size() > kReferencedMax || name_bytes_ > kReferencedBytesMax) return too_many();
    return {};
  }

  const FindReferenced& find_;
  std::map<std::pair<std::string, int32_t>, SchemaPtr> known_;  // null while it is being walked
  size_t bytes_ = 0, name_bytes_ = 0;
};

}  // namespace

Result<SchemaPtr> parse_with_references(const VersionDocument& document, const FindReferenced& find) {
  return ReferenceWalk(find).parsed(document, 0);
}

/// Drops what has not been used for the longest time.
class RegistryClient::Cache {
 public:
  explicit Cache(Duration remember_errors) : remember_errors_(remember_errors) {}

  std::optional<Result<SchemaPtr>> find(SchemaId id) {
    const std::lock_guard lock(mutex_);
    const auto found = kept_.find(id);
    if (found == kept_.end() || (!found->second.schema && mono_clock() >= found->second.until)) return std::nullopt;
    found->second.used = ++uses_;
    return found->second.schema;
  }

  void keep(SchemaId id, const Result<SchemaPtr>& schema, size_t bytes) {
    if (!schema && remember_errors_ == Duration{}) return;
    const std::lock_guard lock(mutex_);
    drop(id);
    while (!kept_.empty() && (kept_.size() >= kEntriesMax || bytes_ + bytes > kBytesMax))
      drop(std::ranges::min_element(kept_, {}, [](const auto& entry) { return entry.second.used; })->first);
    kept_.emplace(id, Kept{schema, bytes, ++uses_, mono_clock() + remember_errors_});
    bytes_ += bytes;
  }

 private:
  static constexpr size_t kEntriesMax = 1000, kBytesMax = 16 << 20;
  struct Kept {
    Result<SchemaPtr> schema;
    size_t bytes;
    uint64_t used;
    MonoTime until;  // A cached error expires at this time.
  };
  void drop(SchemaId id) {
    if (const auto dropped = kept_.extract(id)) bytes_ -= dropped.mapped().bytes;
  }

  const Duration remember_errors_;
  std::mutex mutex_;
  std::map<SchemaId, Kept> kept_;
  size_t bytes_ = 0;
  uint64_t uses_ = 0;
};

RegistryClient::RegistryClient(Transport transport, Duration remember_errors)
    : transport_(std::move(transport)), cache_(std::make_unique<Cache>(remember_errors)) {}

RegistryClient::~RegistryClient() = default;

Result<RegistryReply> RegistryClient::send(const RegistryRequest& request) const {
  Result<RegistryReply> reply = transport_(request);
  if (is_verdict(reply.code())) return registry_error(ErrorCode::invalid_config, reply.error().detail);
  return reply;
}

// Every release of Weir refuses a context in these words, before it looks at the id or at the caller's rights.
Result<bool> RegistryClient::is_weir() const {
  TRY_ASSIGN(const RegistryReply reply, send({"GET", "/schemas/ids/1", "subject=:.weir:"}));
  if (reply.status >= 500 || reply.status == 401 || reply.status == 408 || reply.status == 429)
    return error_in_reply({reply.status, ""});
  return reply.status == 422 && reply.body.find("Weir's schema registry") != std::string::npos;
}

Result<std::string> RegistryClient::call(const RegistryRequest& request) const {
  Result<RegistryReply> reply = send(request);
  if (!reply) return reply.error();
  if (const Status limited = check_json_limits(reply->body); !limited) {
    return registry_error(ErrorCode::connection_failed, "the response is not that of a schema registry: " +
                                                            limited.error().detail + "; check its URL");
  }
  if (reply->status / 100 != 2) return error_in_reply(*reply);
  return std::move(reply->body);
}

Result<VersionDocument> RegistryClient::document(const RegistryRequest& request) const {
  TRY_ASSIGN(const std::string body, call(request));
  auto found = JsonFields::parse<VersionDocument>(body);
  if (found && (request.method == "GET" ? !found->schema.empty() : found->id >= 0)) return found;
  return registry_error(ErrorCode::connection_failed, "the response is not that of a schema registry; check its URL");
}

Result<SchemaPtr> RegistryClient::load(SchemaId id, const Result<VersionDocument>& found) {
  size_t bytes = found ? found->schema.size() : 0;
  const auto fetch = [&](const Reference& to) {
    auto referenced = document(
        {"GET", fmt::format("/subjects/{}/versions/{}", url_encoded(to.subject), to.version), "deleted=true"});
    if (referenced) bytes += referenced->schema.size();
    return referenced;
  };
  Result<SchemaPtr> schema = found ? parse_with_references(*found, fetch) : found.error();
  if (schema && protobuf::is_unclear(**schema)) {
    const Result<bool> of_weir = is_weir();
    if (!of_weir) {
      schema = of_weir.error();
    } else if (!*of_weir) {
      VersionDocument noted = *found;
      noted.schema = protobuf::with_counting_note(noted.schema);
      schema = parse_with_references(noted, fetch);
    }
  }
  if (found && is_verdict(schema.code()))
    schema = registry_error(ErrorCode::unsupported,
                            fmt::format("schema {} is unusable: {}", id, schema.error().detail));
  cache_->keep(id, schema, schema ? bytes : 0);
  return schema;
}

Result<SchemaPtr> RegistryClient::by_id(SchemaId id) {
  if (auto known = cache_->find(id)) return std::move(*known);
  if (id < 0) return registry_error(ErrorCode::not_found, fmt::format("Schema {} not found", id));
  return load(id, document({"GET", fmt::format("/schemas/ids/{}", id)}));
}

Result<Registry::Entry> RegistryClient::latest(const std::string& subject) {
  TRY_ASSIGN(const VersionDocument found, document({"GET", "/subjects/" + url_encoded(subject) + "/versions/latest"}));
  const auto known = cache_->find(found.id);
  TRY_ASSIGN(SchemaPtr schema, known && *known ? *known : load(found.id, found));
  return Entry{found.id, std::move(schema)};
}

Result<SchemaId> RegistryClient::add(const std::string& subject, Kind kind, const std::string& text) {
  return post("/subjects/" + url_encoded(subject) + "/versions", kind, text);
}

Result<SchemaId> RegistryClient::find(const std::string& subject, Kind kind, const std::string& text) {
  return post("/subjects/" + url_encoded(subject), kind, text);
}

Result<SchemaId> RegistryClient::post(const std::string& path, Kind kind, const std::string& text) const {
  JsonWriter body;
  body.begin_object().field("schema", text);
  if (kind != Kind::avro) body.field("schemaType", schema_type_of(kind));  // old registries refuse the field
  TRY_ASSIGN(const VersionDocument added, document({"POST", path, "", body.end_object().take()}));
  return added.id;
}

}  // namespace weir::schema
