#pragma once
#include <span>

#include "base/service/routes.h"
#include "broker/services/registry/schema_rights.h"

namespace weir::broker::registry {

/// The reply holds once the records are committed.
struct PendingReply {
  service::Reply reply;
  SchemaTable::Records records{};
};

class Decision;
struct Operation {
  /// `lasting`: a read whose success only a deletion ends, so that a node without a leader may give it.
  enum class Kind : uint8_t { reads, lasting, writes };
  const char *method, *path;
  Kind kind;
  Result<std::string> (Decision::*decide)();
};

/// Decides on one request of Confluent's REST API. Pure, and it may take long.
class Decision {
 public:
  static constexpr size_t kSubjectBytesMax = 1000, kVersionsMax = 10'000, kListBytesMax = 16 << 20;
  static std::span<const Operation> operations();

  Decision(const SchemaTable& table, const service::Request& request, size_t table_bytes_max)
      : table_(table), request_(request), rights_(table, request.rights), table_bytes_max_(table_bytes_max) {}
  PendingReply make(const Operation& operation);
  /// Whether the request is for a known id, and takes so little work that the event loop may do it.
  bool is_quick(const Operation& operation) const;

 private:
  using Body = Result<std::string>;
  /// The schema in a request's body, as it would be stored.
  struct Offer {
    VersionDocument document;
    schema::SchemaPtr parsed;
    std::vector<std::string> similar{};  // texts that stand for the schema, if the subject has one of them
    bool normalized = false;
  };

  // decision.cc
  Body decide(const Operation& operation);
  /// Notes Confluent's code for the reply.
  Error refuse(int code, std::string message);
  Error missing_feature(int code, std::string_view what);
  Error missing_subject();
  Status take_subject(std::string& subject);
  Status refuse_fields(std::initializer_list<const char*> names);
  bool flag(const char* name) const;
  Status require_writable();
  Status require_room(size_t bytes);
  /// `text` is a number, or stands for the latest version.
  Result<VersionName> find_version(const std::string& text, bool with_deleted);
  std::vector<int32_t> live_versions(const std::string& subject) const;
  Result<schema::SchemaPtr> parsed(const VersionDocument& document) const;

  // reads.cc
  Body get_types(), get_contexts(), list_schemas(), list_subjects(), list_versions(), list_referrers();
  Body get_schema(), get_schema_text(), list_subjects_of_id(), list_versions_of_id(), get_version(), get_version_text();
  Result<const SchemaTable::Stored*> named_schema();
  Result<VersionName> named_version();
  Result<std::vector<VersionName>> uses_of_id();
  std::vector<int32_t> listed_versions(const std::string& subject) const;
  Result<std::vector<std::string>> listed_subjects();
  Body text_of(const VersionDocument& document) const;
  const SchemaTable::Version& use_to_describe(const SchemaTable::Stored& stored) const;
  Body json_of(const VersionDocument& document, bool tells_deleted = false) const;
  template <class T>
  Result<std::vector<T>> page_of(std::vector<T> all);
  template <class T>
  Body json_page_of(std::vector<T> all);

  // registration.cc
  Body add(), look_up(), check();
  Result<Offer> offered();
  Status check_defaults(const Offer& offer);
  Status resolve(schema::Reference& reference);
  Result<std::optional<VersionName>> find_offer(const Offer& offer, bool with_deleted) const;
  Result<std::optional<VersionName>> find_similar(const Offer& offer, bool with_deleted) const;
  Body add_version(Offer& offer);
  Result<std::vector<std::string>> obstacles_to(const Offer& offer, std::vector<int32_t> versions) const;
  Status number_new(Offer&offer), number_imported(const VersionDocument&document);

  // upkeep.cc
  Body delete_subject(), delete_version(), get_config(), set_config(), delete_config();
  Body get_mode(), set_mode(), delete_mode();
  Status delete_versions(const std::vector<int32_t>& versions);
  Status clear_all_modes();
  Status store(SchemaTable::Settings settings);

  const SchemaTable& table_;
  const service::Request& request_;
  const SchemaRights rights_;
  const size_t table_bytes_max_;
  const bool deleted_too_ = flag("deleted"), deleted_only_ = flag("deletedOnly"), details_ = flag("details");
  std::string subject_;  // The request's path names it; it is empty otherwise.
  int code_ = 0;
  SchemaTable::Records records_;
};

}  // namespace weir::broker::registry
