#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/schema/registry_documents.h"
#include "base/util/types.h"

namespace weir::schema {

struct RegistryRequest {
  std::string method, path;  // subjects in the path are URL-encoded
  std::string query{}, body{};
};
struct RegistryReply {
  int status = 0;
  std::string body;
};
/// Sends a request and blocks; several threads may call it at once. An error means that there was no response.
/// See registry_transports.h, and tools/admin/client/registry_transport.h for commands.
using Transport = std::function<Result<RegistryReply>(const RegistryRequest&)>;

/// The client of Weir's registry and of any other with Confluent's API. It does not retry.
///
/// Errors besides the verdicts: topic_authorization_failed (401, 403); unsupported for a stored schema that Weir cannot
/// parse, or whose references are gone; connection_failed for other responses; those of the transport.
class RegistryClient final : public Registry {
 public:
  /// by_id() keeps up to 1,000 schemas with 16 MiB of text. It repeats an error for `remember_errors` without asking
  /// again. That suits a list of records, but not a job: the id may be given out in the meantime.
  explicit RegistryClient(Transport transport, Duration remember_errors = {});
  ~RegistryClient() override;

  Result<SchemaPtr> by_id(SchemaId id) override;
  /// These three always ask.
  Result<Entry> latest(const std::string& subject) override;
  Result<SchemaId> add(const std::string& subject, Kind kind, const std::string& text) override;
  Result<SchemaId> find(const std::string& subject, Kind kind, const std::string& text) override;

  /// Any request. Gives the body of a 2xx response.
  Result<std::string> call(const RegistryRequest& request) const;
  /// For a request whose response is a schema or a version.
  Result<VersionDocument> document(const RegistryRequest& request) const;
  /// Whether the registry is Weir's, of any release. No error is a verdict.
  Result<bool> is_weir() const;

 private:
  class Cache;
  Result<RegistryReply> send(const RegistryRequest& request) const;
  Result<SchemaId> post(const std::string& path, Kind kind, const std::string& text) const;
  Result<SchemaPtr> load(SchemaId id, const Result<VersionDocument>& found);

  const Transport transport_;
  const std::unique_ptr<Cache> cache_;
};

/// Parses a schema after those that it refers to. Errors: invalid_argument, and those of `find`.
using FindReferenced = std::function<Result<VersionDocument>(const Reference&)>;
Result<SchemaPtr> parse_with_references(const VersionDocument& document, const FindReferenced& find);

}  // namespace weir::schema
