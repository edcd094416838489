#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/http/reply_limits.h"
#include "base/schema/json_tree.h"
#include "base/schema/protobuf.h"
#include "base/service/registry_form.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "tools/admin/copy/catalog.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/schemas.h"

namespace weir::copy {
namespace {

using schema::RegistryClient, schema::VersionDocument;

constexpr size_t kRegistryBytesMax = 256 << 20, kEntryBytes = 200;
constexpr int64_t kIdsLeftToSource = 100'000;

const Subject::Version* version_in(const Schemas& schemas, const std::string& subject, int32_t number) {
  const auto found = schemas.find(subject);
  return found != schemas.end() && found->second.versions.contains(number) ? &found->second.versions.at(number)
                                                                           : nullptr;
}

size_t memory_of(const VersionDocument& document) {
  size_t bytes = kEntryBytes + document.subject.size() + document.type.size() + document.schema.size();
  for (const schema::Reference& to : document.references) bytes += sizeof to + to.name.size() + to.subject.size();
  return bytes;
}

/// Empty if the subject has no mode of its own. The empty name stands for the registry.
Result<std::string> read_mode(const RegistryClient& registry, const std::string& subject) {
  const auto body = registry.call({"GET", subject.empty() ? "/mode" : "/mode/" + url_encoded(subject)});
  std::string mode;
  if (body.code() == ErrorCode::not_found) return mode;
  if (!body) return body.error();
  TRY(JsonFields::parse(*body, JsonFields::Check::none, [&](JsonFields& in) { in.field("mode", mode); }));
  return mode;
}

std::string mode_json(const std::string& mode) {
  return JsonWriter().begin_object().field("mode", mode).end_object().take();
}

/// The query that reserves the ids which another registry may give out after this one.
std::string room_above(schema::SchemaId highest) {
  return highest + 2 * kIdsLeftToSource < INT32_MAX ? fmt::format("maxId={}", highest + kIdsLeftToSource) : "";
}

/// With the parts of a data contract that only Confluent's registry has.
struct ListedVersion {
  struct Present {
    void fields(JsonFields& /*in*/) const {}
  };
  VersionDocument document;
  std::optional<Present> metadata, rules;
  void fields(JsonFields& in) const { document.fields(in.field("metadata", metadata).field("ruleSet", rules)); }
};

class SchemaReader {
 public:
  SchemaReader(const RegistryClient& registry, Notes& notes) : registry_(registry), notes_(notes) {}

  Result<Schemas> read() {
    const auto subjects = manage::list_subjects(registry_, "deleted=true&configured=true");
    if (subjects.code() == ErrorCode::unsupported_version) return Schemas();
    if (!subjects) return subjects.error();
    // Not every registry has the list of all schemas.
    if (!subjects->empty() && !(read_pages(true) && read_pages(false))) {
      all_.clear();
      bytes_ = 0;
    }
    for (const std::string& name : *subjects)
      if (!all_.contains(name)) TRY(read_subject(name));
    all_.try_emplace("");
    for (const std::string& name : *subjects) all_.try_emplace(name);
    for (auto& [name, subject] : all_) {
      TRY(read_config(name, subject));
      TRY(take_mode(name, subject));
    }
    std::erase_if(all_, [](const auto& entry) {
      return !entry.first.empty() && entry.second.versions.empty() && !entry.second.has_settings();
    });
    TRY(note_how_records_count());
    for (const std::string& name : contracts_)
      notes_.push_back({Note::Level::differs, "schema", name,
                        "its metadata and rules are left out, because Weir has no data contracts"});
    return std::move(all_);
  }

 private:
  /// Another registry's text may look like one of release 0.3.0, whose records need not count as it declares.
  Status note_how_records_count() {
    std::vector<std::string*> with_maps;
    for (auto& [name, subject] : all_)
      for (auto& [number, version] : subject.versions)
        if (VersionDocument& document = version.document;
            document.type == "PROTOBUF" && document.schema.find("map<") != std::string::npos)
          with_maps.push_back(&document.schema);
    if (with_maps.empty()) return {};
    TRY_ASSIGN(const bool of_weir, registry_.is_weir());
    if (!of_weir)
      for (std::string* text : with_maps) *text = schema::protobuf::with_counting_note(*text);
    return {};
  }

  Status take(const ListedVersion& listed, bool deleted) {
    const VersionDocument& document = listed.document;
    if (document.subject.empty() || document.id < 0 || document.version < 1)
      return manage::failed("the response is not that of a schema registry; check its URL", ErrorCode::malformed);
    if (listed.metadata || listed.rules) contracts_.insert(document.subject);
    if (all_[document.subject].versions.insert_or_assign(document.version, Subject::Version{document, deleted}).second)
      bytes_ += memory_of(document);
    if (bytes_ <= kRegistryBytesMax) return {};
    return manage::failed(fmt::format("the registry has more than {} MiB of schemas", kRegistryBytesMax >> 20));
  }

  /// A version counts as deleted until the list without the deleted ones has it. A registry may lower the limit, or
  /// ignore it together with the offset.
  Status read_pages(bool deleted) {
    std::set<std::pair<std::string, int32_t>> seen;
    for (size_t offset = 0, before = 1, pages = 1; before != seen.size(); ++pages) {
      if (listing_is_endless(pages, seen.size())) return manage::failed("the registry's list of schemas does not end");
      before = seen.size();
      TRY_ASSIGN(const std::string body,
                 registry_.call({"GET", "/schemas", fmt::format("deleted={}&offset={}&limit=200", deleted, offset)}));
      std::vector<ListedVersion> page;
      TRY(JsonFields::parse(R"({"list":)" + body + "}", JsonFields::Check::types,
                            [&](JsonFields& in) { in.field("list", page); }));
      offset += page.size();
      for (const ListedVersion& listed : page) {
        TRY(take(listed, deleted));
        seen.emplace(listed.document.subject, listed.document.version);
      }
    }
    return {};
  }

  Status read_subject(const std::string& name) {
    const auto numbers = [&](const char* query) {
      auto listed = manage::list_versions(registry_, name, query);
      if (listed.code() == ErrorCode::not_found) listed = std::vector<int32_t>();
      return listed;
    };
    TRY_ASSIGN(const auto all, numbers("deleted=true"));
    TRY_ASSIGN(const auto live, numbers(""));
    for (const int32_t number : all) {
      TRY_ASSIGN(
          const std::string body,
          registry_.call({"GET", fmt::format("{}/versions/{}", manage::subject_path(name), number), "deleted=true"}));
      TRY_ASSIGN(const auto listed, JsonFields::parse<ListedVersion>(body));
      TRY(take(listed, !std::ranges::binary_search(live, number)));
    }
    return {};
  }

  Status read_config(const std::string& name, Subject& subject) {
    const auto body = registry_.call({"GET", manage::compatibility_path(name), name.empty() ? "fetchMaxId=true" : ""});
    if (body.code() == ErrorCode::not_found) return {};
    if (auth::is_denial(body.code())) {
      notes_.push_back(
          Note{Note::Level::missing, "schema", name, "the compatibility level cannot be read"}.because(body.error()));
      return {};
    }
    if (!body) return body.error();
    TRY_ASSIGN(const auto config, schema::parse_json(*body, schema::kDepthMax, ErrorCode::malformed));
    for (const schema::JsonTree& item : config.items) {
      is_weir_ |= item.name == "maxId";
      if (item.name == "maxId")
        std::from_chars(item.text.data(), item.text.data() + item.text.size(), subject.last_id);
      else if (item.name == "compatibilityLevel" || item.name == "compatibility")
        subject.compatibility = item.is_string() ? item.text : "";
      else if (item.name == "normalize")
        subject.normalize = item.text == "true";
      else if (!item.is_null() && item.text != "false")
        notes_.push_back({Note::Level::differs, "schema", name,
                          fmt::format("the registry's setting {:.100} is left out, because Weir lacks it", item.name)});
    }
    return {};
  }

  /// Registries without modes refuse the request in many ways.
  Status take_mode(const std::string& name, Subject& subject) {
    if (!has_modes_) return {};
    const auto mode = read_mode(registry_, name);
    if (!mode && is_weir_ && !auth::is_denial(mode.code())) return mode.error();
    if (name.empty()) has_modes_ = mode && !mode->empty();
    if (mode && !(name.empty() && *mode == "READWRITE")) subject.mode = *mode;
    return {};
  }

  const RegistryClient& registry_;
  Notes& notes_;
  Schemas all_;
  bool is_weir_ = false, has_modes_ = true;
  std::set<std::string> contracts_;
  size_t bytes_ = 0;
};

/// Each after those that it refers to, and otherwise by subject and number.
std::vector<const Subject::Version*> import_order(const Schemas& schemas, const NameFilter& subjects = {}) {
  std::vector<const Subject::Version*> out;
  std::set<const Subject::Version*> seen;
  const std::function<void(const Subject::Version*, int)> visit = [&](const Subject::Version* version, int depth) {
    if (!version || depth > schema::kDepthMax || !seen.insert(version).second) return;
    for (const schema::Reference& to : version->document.references)
      visit(version_in(schemas, to.subject, to.version), depth + 1);
    out.push_back(version);
  };
  for (const auto& [name, subject] : schemas)
    for (const auto& [number, version] : subject.versions)
      if (!subjects || subjects(name)) visit(&version, 0);
  return out;
}

/// Registries print the same schema differently.
Result<std::vector<std::string>> normal_texts(const VersionDocument& document, const Schemas& among) {
  const auto find = [&](const schema::Reference& to) -> Result<VersionDocument> {
    if (const auto* found = version_in(among, to.subject, to.version)) return found->document;
    return manage::failed("a schema that it refers to is not copied");
  };
  TRY_ASSIGN(const schema::SchemaPtr parsed, schema::parse_with_references(document, find));
  return schema::protobuf::texts_to_store(*parsed, {.normalized = true, .imported = true});
}

bool are_one_schema(const std::vector<std::string>& texts, const std::vector<std::string>& others) {
  return std::ranges::count(texts, others.front()) > 0 || std::ranges::count(others, texts.front()) > 0;
}

class SchemaWriter {
 public:
  SchemaWriter(const RegistryClient& registry, const Schemas& wanted, const Schemas& present, SchemaRules rules,
               Notes& notes)
      : registry_(registry), wanted_(wanted), present_(present), rules_(rules), notes_(notes) {}

  Status write() {
    const auto order = import_order(wanted_);
    for (const Subject::Version* version : order) highest_id_ = std::max(highest_id_, version->document.id);
    std::vector<const VersionDocument*> deletions;
    for (const Subject::Version* version : order) {
      const VersionDocument& document = version->document;
      const auto* here = version_in(present_, document.subject, document.version);
      if (here && (!rules_.follow || here->deleted == version->deleted)) continue;
      if (!here || here->deleted)
        TRY(noted(import_version(document), Note::Level::blocks, document.subject,
                  fmt::format("version {} cannot be imported", document.version)));
      if (version->deleted) deletions.push_back(&document);
    }
    TRY(end_import());
    std::ranges::reverse(deletions);
    for (const VersionDocument* document : deletions) {
      TRY(noted(
          send({"DELETE", fmt::format("{}/versions/{}", manage::subject_path(document->subject), document->version)}),
          Note::Level::differs, document->subject, fmt::format("version {} cannot be deleted", document->version)));
    }
    TRY(write_settings());
    return write_modes();
  }

  /// Gives the subject that is being imported its former mode.
  Status end_import() {
    if (importing_.empty()) return {};
    TRY(set_mode(importing_, former_mode_ == "IMPORT" ? "" : former_mode_));
    importing_.clear();
    return {};
  }

 private:
  Status send(const schema::RegistryRequest& request) const {
    const auto reply = registry_.call(request);
    return reply || (request.method == "DELETE" && reply.code() == ErrorCode::not_found) ? Status() : reply.error();
  }

  /// A refusal becomes a note; an outage stays an error.
  Status noted(const Status& done, Note::Level level, const std::string& subject, std::string text) {
    if (done || error_is_retriable(done.code())) return done;
    notes_.push_back(Note{level, "schema", subject, std::move(text)}.because(done.error()));
    return {};
  }

  /// Empty if the subject has no mode of its own, or the registry has no modes.
  std::string mode_of(const std::string& subject) const {
    const auto mode = read_mode(registry_, subject);
    return mode ? *mode : "";
  }

  Status set_mode(const std::string& subject, const std::string& mode) const {
    const std::string path = subject.empty() ? "/mode" : "/mode/" + url_encoded(subject);
    if (mode.empty()) return send({"DELETE", path});
    return send({"PUT", path, "force=true", mode_json(mode)});
  }

  Status import_version(const VersionDocument& document) {
    if (importing_ != document.subject) {
      TRY(end_import());
      former_mode_ = mode_of(document.subject);
      TRY(set_mode(document.subject, "IMPORT"));
      importing_ = document.subject;
    }
    JsonWriter w;
    w.begin_object().field("id", document.id).field("version", document.version).field("schema", document.schema);
    if (document.type != "AVRO") w.field("schemaType", document.type);
    if (!document.references.empty()) w.field("references", document.references);
    const schema::RegistryRequest request{"POST", manage::subject_path(document.subject) + "/versions",
                                          rules_.leave_room ? room_above(highest_id_) : "", w.end_object().take()};
    TRY_ASSIGN(const VersionDocument stored, registry_.document(request));
    if (stored.id == document.id) return {};
    return manage::failed(fmt::format("the registry gave it the id {} instead of {}", stored.id, document.id));
  }

  /// Whether the destination has other subjects, which the registry's settings would affect.
  bool is_shared() const {
    return std::ranges::any_of(present_, [&](const auto& entry) {
      return !wanted_.contains(entry.first) && (entry.first.empty() || !entry.second.versions.empty());
    });
  }

  /// Comes last, and the registry's own mode last of all, because a mode may forbid the other changes.
  Status write_modes() {
    for (auto at = wanted_.rbegin(); at != wanted_.rend(); ++at) {
      const auto& [name, subject] = *at;
      if (subject.mode.empty() || (rules_.follow && subject.mode == "READWRITE")) continue;
      const std::string here = mode_of(name);
      if (here == subject.mode) continue;
      const std::string what = fmt::format("{} mode {:.100}", name.empty() ? "the registry's" : "its", subject.mode);
      if (rules_.follow || (name.empty() ? is_shared() || here != "READWRITE" : !here.empty()))
        notes_.push_back({Note::Level::differs, "schema", name, what + " is left out; PUT /mode sets it"});
      else
        TRY(noted(set_mode(name, subject.mode), Note::Level::missing, name, what + " cannot be set"));
    }
    return {};
  }

  Status write_settings() {
    const Subject none;
    const auto in = [&](const Schemas& all, const std::string& name) {
      return all.contains(name) ? &all.at(name) : &none;
    };
    const Subject &general = *in(wanted_, ""), &general_here = *in(present_, "");
    // Other subjects keep the registry's settings, so the copied ones get the source's as their own.
    const bool shared = is_shared();
    const bool inherit = !shared || (general.compatibility == general_here.compatibility &&
                                     general.normalize == general_here.normalize);
    for (const auto& [name, subject] : wanted_) {
      if (name.empty() ? shared || general.compatibility.empty() : subject.versions.empty() && !subject.has_settings())
        continue;
      const Subject& here = *in(present_, name);
      if (!here.versions.empty() && mode_of(name) == "IMPORT")  // an earlier call was interrupted
        TRY(noted(set_mode(name, ""), Note::Level::missing, name, "it stays in IMPORT mode"));
      const Subject& from = subject.compatibility.empty() && !inherit ? general : subject;
      const bool set_here = !here.compatibility.empty() && (!name.empty() || here.compatibility != "BACKWARD");
      if (from.compatibility == here.compatibility && from.normalize == here.normalize) continue;
      if (set_here && !rules_.follow) {
        notes_.push_back({Note::Level::differs, "schema", name, "the compatibility level stays " + here.compatibility});
        continue;
      }
      JsonWriter w;
      w.begin_object();
      if (!from.compatibility.empty()) w.field("compatibility", from.compatibility);
      if (from.normalize || here.normalize || general.normalize) w.field("normalize", from.normalize);
      const std::string path = manage::compatibility_path(name);
      TRY(noted(from.compatibility.empty() && !from.normalize ? send({"DELETE", path})
                                                              : send({"PUT", path, "", w.end_object().take()}),
                Note::Level::missing, name, "the compatibility level cannot be set"));
    }
    return {};
  }

  const RegistryClient& registry_;
  const Schemas &wanted_, &present_;
  const SchemaRules rules_;
  Notes& notes_;
  schema::SchemaId highest_id_ = 0;
  std::string importing_, former_mode_;
};

}  // namespace

Result<Schemas> read_schemas(const RegistryClient& registry, Notes& notes) {
  return SchemaReader(registry, notes).read();
}

void keep_schemas_of(Schemas& schemas, const NameFilter& topics) {
  const auto passes = [&](const std::string& subject) {
    const std::string topic(service::topic_of_subject(subject));
    return topic.empty() || topics(topic);
  };
  const auto order = import_order(schemas, passes);
  const std::set needed(order.begin(), order.end());
  for (auto& [name, subject] : schemas)
    std::erase_if(subject.versions, [&](const auto& entry) { return !needed.contains(&entry.second); });
  std::erase_if(schemas, [&](const auto& entry) {
    const auto& [name, subject] = entry;
    return !name.empty() && subject.versions.empty() && !(subject.has_settings() && passes(name));
  });
}

void drop_unfit_schemas(Schemas& wanted, const Schemas& present, Notes& notes) {
  std::map<schema::SchemaId, const VersionDocument*> taken;
  for (const Subject::Version* version : import_order(present)) taken[version->document.id] = &version->document;
  const auto check = [&](const VersionDocument& document) -> Status {
    if (document.subject.starts_with(":.")) return manage::failed("Weir has no contexts");
    const auto* here = version_in(present, document.subject, document.version);
    if (here && here->document.id != document.id)
      return manage::failed(
          fmt::format("the destination has it with the id {}; delete that version permanently", here->document.id));
    const VersionDocument* other = taken[document.id];
    const bool alike = other && other->type == document.type &&
                       std::ranges::is_permutation(other->references, document.references);
    if (alike && other->schema == document.schema) return {};
    TRY_ASSIGN(const auto texts, normal_texts(document, wanted));
    if (!other) return {};
    if (const auto others = normal_texts(*other, present); alike && others && are_one_schema(texts, *others)) return {};
    return manage::failed(
        "the destination has another schema with this id, so records would be misread; delete that one permanently");
  };
  for (const Subject::Version* version : import_order(wanted)) {
    const Status fits = check(version->document);
    if (fits) continue;
    const VersionDocument document = version->document;
    notes.push_back(Note{Note::Level::blocks, "schema", document.subject,
                         fmt::format("version {} with the id {} cannot be copied", document.version, document.id)}
                        .because(fits.error()));
    Subject& subject = wanted[document.subject];
    subject.versions.erase(document.version);
    if (subject.versions.empty()) subject = {};  // its settings are not meant for the destination's schemas
  }
}

Status apply_schemas(const RegistryClient& registry, Schemas wanted, const SchemaRules& rules, Notes& notes) {
  const auto is_unused = [](const auto& entry) {
    return entry.first.empty() && entry.second.compatibility == "BACKWARD" && !entry.second.normalize &&
           entry.second.mode.empty();
  };
  if (std::ranges::all_of(wanted, is_unused)) return {};
  Notes of_destination;
  TRY_ASSIGN(const Schemas present, read_schemas(registry, of_destination));
  drop_unfit_schemas(wanted, present, notes);
  SchemaWriter writer(registry, wanted, present, rules, notes);
  const Status written = writer.write();
  if (!written) (void)writer.end_import();
  return written;
}

schema::SchemaId highest_schema_id(const Schemas& schemas) {
  schema::SchemaId highest = 0;
  for (const auto& [name, subject] : schemas) {
    highest = std::max(highest, subject.last_id);
    for (const auto& [number, version] : subject.versions) highest = std::max(highest, version.document.id);
  }
  return highest;
}

Status leave_room_for_schemas(const RegistryClient& registry, schema::SchemaId highest, Notes& notes) {
  const auto mode = read_mode(registry, "");
  const auto reply = mode ? registry.call({"PUT", "/mode", room_above(highest), mode_json(*mode)}) : mode.error();
  if (reply || reply.code() == ErrorCode::unsupported_version) return {};
  if (error_is_retriable(reply.code())) return reply.error();
  notes.push_back(
      Note{Note::Level::differs, "schema", "", "the registry may give out ids that the old cluster has used"}.because(
          reply.error()));
  return {};
}

}  // namespace weir::copy
