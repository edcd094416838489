// `weir schema`: the subjects of a schema registry.
#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/schema/json_tree.h"
#include "base/text/ascii.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/saved_text.h"
#include "base/text/url_text.h"
#include "tools/admin/manage/schemas.h"
#include "tools/cli/commands.h"
#include "tools/cli/next_command.h"
#include "tools/cli/registry_options.h"
#include "tools/cli/table.h"

namespace weir::cli {
namespace {

struct SchemaArgs {
  ClusterOptions cluster;
  RegistryArgs registry;
  std::string subject, version, file, type, level;
  std::vector<std::string> references;
  std::optional<int> id;
  bool deleted = false, normalize = false, permanent = false, yes = false;

  std::string deleted_query() const { return deleted ? "deleted=true" : ""; }
  std::string normalize_query() const { return normalize ? "normalize=true" : ""; }
  /// A command for the same registry, whose URL may hold a password.
  std::string command(std::string_view words) const {
    return fmt::format("`weir schema {}{}`", words, registry.url.empty() ? "" : " --registry URL");
  }
  /// Prints the object, which is still open, or the sentence.
  void report(JsonWriter& object, const std::string& sentence) const {
    fmt::print("{}\n", cluster.json ? object.end_object().take() : printable(sentence, "\n"));
  }
};
using SchemaAction = Status (*)(const SchemaArgs&, const schema::RegistryClient&);

JsonWriter& begin_version(JsonWriter& w, const schema::VersionDocument& v) {
  w.begin_object();
  if (!v.subject.empty()) w.field("subject", v.subject).field("version", v.version);
  return w.field("id", v.id).field("type", v.type).field("references", v.references);
}

std::string references_text(const schema::VersionDocument& version) {
  std::string out;
  for (const schema::Reference& r : version.references)
    out += fmt::format("{}{}={}@{}", out.empty() ? "" : ", ", r.name, r.subject, r.version);
  return out;
}

/// The latest version of each subject, or each version of one.
Result<std::vector<std::pair<std::string, std::string>>> versions_to_list(const std::string& subject,
                                                                          const schema::RegistryClient& registry,
                                                                          const std::string& query) {
  std::vector<std::pair<std::string, std::string>> out;
  if (subject.empty()) {
    TRY_ASSIGN(const auto subjects, list_subjects(registry, query));
    for (const std::string& name : subjects) {
      // A deleted subject has no latest version.
      const auto all = query.empty() ? std::vector<int32_t>() : list_versions(registry, name, query);
      out.emplace_back(name, all && !all->empty() ? std::to_string(all->back()) : "latest");
    }
  } else {
    TRY_ASSIGN(const auto versions, list_versions(registry, subject, query));
    for (const int32_t version : versions) out.emplace_back(subject, std::to_string(version));
  }
  return out;
}

Status list_schemas(const SchemaArgs& args, const schema::RegistryClient& registry) {
  TRY_ASSIGN(const auto names, versions_to_list(args.subject, registry, args.deleted_query()));
  Table table({"SUBJECT", ">VERSION", ">ID", "TYPE", "REFERENCES"});
  JsonWriter w;
  w.begin_object().key("schemas").begin_array();
  for (const auto& [subject, number] : names) {
    auto version = subject_version(registry, subject, number);
    const bool deleted = version.code() == ErrorCode::not_found;
    if (deleted && args.deleted) version = subject_version(registry, subject, number, args.deleted_query());
    if (version.code() == ErrorCode::not_found) continue;
    if (!version) return version.error();
    begin_version(w, *version).field("deleted", deleted).end_object();
    table.add({subject, fmt::format("{}{}", deleted ? "(deleted) " : "", version->version), std::to_string(version->id),
               version->type, references_text(*version)});
  }
  args.report(w.end_array(), table.empty() ? runnable(fmt::format("There are no schemas; {} adds one.",
                                                                  args.command("add TOPIC-value FILE")))
                                           : table.text().substr(0, table.text().size() - 1));
  return {};
}

Status show_schema(const SchemaArgs& args, const schema::RegistryClient& registry) {
  if (args.subject.empty() != args.id.has_value()) return usage("give either a SUBJECT or --id");
  TRY_ASSIGN(auto version, args.id
                               ? registry.document({"GET", fmt::format("/schemas/ids/{}", *args.id)})
                               : subject_version(registry, args.subject, args.version.empty() ? "latest" : args.version,
                                                 args.deleted_query()));
  version.id = args.id.value_or(version.id);
  if (JsonWriter w; args.cluster.json) {
    args.report(begin_version(w, version).field("schema", version.schema), "");
    return Status();
  }
  std::string text = schema_listing(version);
  if (::isatty(STDOUT_FILENO)) {
    text = printable(
        fmt::format("{}id {}, {}{}{}\n\n{}",
                    args.id ? "" : fmt::format("{}, version {}, ", version.subject, version.version), version.id,
                    version.type, version.references.empty() ? "" : ", refers to ", references_text(version), text),
        "\n\t");
  }
  fmt::print("{}", text);
  return {};
}

Result<std::string> type_of_schema_file(const std::string& path, const std::string& text) {
  const std::string name = ascii_lower(path);
  if (name.ends_with(".proto")) return std::string("PROTOBUF");
  if (name.ends_with(".avsc") || name.ends_with(".avro")) return std::string("AVRO");
  if (!name.ends_with(".json")) return usage("the file's name does not end in .avsc, .proto or .json; give --type");
  const auto tree = schema::parse_json(text, 4 * schema::kDepthMax, ErrorCode::invalid_argument);
  if (!tree) return usage(fmt::format("{}: {}", path, tree.error().detail));
  // As a JSON Schema, this would accept every record.
  if (!tree->string_at("schema").empty())
    return usage(
        fmt::format("{} has its schema in the field `schema`; save that alone, as `jq -r .schema` prints it", path));
  const std::string_view type = tree->string_at("type");
  const bool avro = tree->is_string() || tree->is_array() || type == "record" || type == "enum" || type == "fixed";
  return std::string(avro ? "AVRO" : "JSON");
}

/// The body of a request about the file.
Result<std::string> schema_request(const SchemaArgs& args, const schema::RegistryClient& registry) {
  const auto text = read_saved_text(args.file, 4 * schema::kSchemaBytesMax);  // the registry has the exact limit
  if (!text) return usage(text.error().detail);
  TRY_ASSIGN(const std::string type, args.type.empty() ? type_of_schema_file(args.file, *text) : args.type);
  std::vector<schema::Reference> references;
  for (const std::string& given : args.references) {
    const size_t equals = given.find('=');
    if (equals == 0 || equals == std::string::npos || equals + 1 == given.size())
      return usage(fmt::format("--reference {}: expected NAME=SUBJECT or NAME=SUBJECT@VERSION", given));
    TRY_ASSIGN(const auto version, named_version(registry, given.substr(equals + 1)));
    references.push_back({given.substr(0, equals), version.subject, version.version});
  }
  return JsonWriter()
      .begin_object()
      .field("schemaType", type)
      .field("references", references)
      .field("schema", *text)
      .end_object()
      .take();
}

/// A refusal by the registry is a failure, and not a wrong command line.
Result<std::string> call_for_verdict(const schema::RegistryClient& registry, const schema::RegistryRequest& request) {
  auto body = registry.call(request);
  return body.code() == ErrorCode::invalid_argument ? failed(body.error().detail) : body;
}

Result<bool> subject_exists(const schema::RegistryClient& registry, const std::string& subject) {
  TRY_ASSIGN(const auto subjects, list_subjects(registry, "subjectPrefix=" + url_encoded(subject)));
  return std::ranges::count(subjects, subject) > 0;
}

Status register_schema(const SchemaArgs& args, const schema::RegistryClient& registry) {
  TRY_ASSIGN(const std::string body, schema_request(args, registry));
  const std::string path = subject_path(args.subject);
  const auto before = list_versions(registry, args.subject);
  if (!before && before.code() != ErrorCode::not_found) return before.error();
  TRY(call_for_verdict(registry, {"POST", path + "/versions", args.normalize_query(), body}));
  TRY_ASSIGN(const auto version, registry.document({"POST", path, args.normalize_query(), body}));
  const bool added = !before || std::ranges::count(*before, version.version) == 0;
  JsonWriter w;
  args.report(begin_version(w, version).field("added", added),
              fmt::format("{} version {} of {}, with the id {}.", added ? "Added" : "This schema is already",
                          version.version, args.subject, version.id));
  // The names of files and records have dots.
  if (!before && !args.subject.ends_with("-value") && !args.subject.ends_with("-key") &&
      args.subject.find('.') == std::string::npos)
    fmt::print(stderr, "weir: if {0} is a topic, clients look for its schema under {0}-value\n",
               printable(args.subject));
  return {};
}

Status check_schema(const SchemaArgs& args, const schema::RegistryClient& registry) {
  TRY_ASSIGN(const std::string body, schema_request(args, registry));
  TRY_ASSIGN(const bool exists, subject_exists(registry, args.subject));
  const std::string path = fmt::format("/compatibility{}/versions{}{}", subject_path(args.subject),
                                       args.version.empty() ? "" : "/", args.version);
  TRY_ASSIGN(const std::string verdict,
             call_for_verdict(registry,
                              {"POST", path, args.normalize ? "verbose=true&normalize=true" : "verbose=true", body}));
  bool compatible = false;
  std::vector<std::string> reasons;
  TRY(JsonFields::parse(verdict, JsonFields::Check::types,
                        [&](JsonFields& in) { in.field("is_compatible", compatible).field("messages", reasons); }));
  const auto level = compatibility_of(registry, args.subject);
  const std::string with = args.subject + (level ? " (" + *level + ")" : "");
  args.report(
      JsonWriter().begin_object().field("compatible", compatible).field("first", !exists).field("reasons", reasons),
      !compatible ? fmt::format("{}", fmt::join(reasons, "\n"))
      : exists    ? fmt::format("The schema is compatible with {}.", with)
                  : fmt::format("The schema is valid. {} has no version to compare it with.", args.subject));
  return compatible ? Status() : failed(fmt::format("the schema cannot be added to {}", with));
}

Status delete_schema(const SchemaArgs& args, const schema::RegistryClient& registry) {
  const std::string query = args.permanent ? "deleted=true" : "";
  TRY_ASSIGN(auto versions, list_versions(registry, args.subject, query));
  std::string path = subject_path(args.subject);
  if (!args.version.empty()) {
    // By its number, so that a repeated request cannot delete another `latest`.
    TRY_ASSIGN(const auto version, subject_version(registry, args.subject, args.version, query));
    versions = {version.version};
    path += fmt::format("/versions/{}", version.version);
  }
  const std::string what = fmt::format("version{} {} of {}", versions.size() == 1 ? "" : "s", fmt::join(versions, ", "),
                                       args.subject);
  TRY(confirm(
      fmt::format("delete {}{}", what, args.permanent ? " for good, so that records may become unreadable" : ""),
      args.yes));
  for (int step = 0; step < (args.permanent ? 2 : 1); ++step) {
    const auto done = call_for_verdict(registry, {"DELETE", path, step == 0 ? "" : "permanent=true"});
    if (!done && !(done.code() == ErrorCode::not_found && step == 0)) return done.error();
  }
  args.report(JsonWriter()
                  .begin_object()
                  .field("subject", args.subject)
                  .field("versions", versions)
                  .field("permanent", args.permanent),
              fmt::format("Deleted {}{}.", what, args.permanent ? " for good" : "; records remain readable"));
  return {};
}

Status schema_compatibility(const SchemaArgs& args, const schema::RegistryClient& registry) {
  const std::string path = compatibility_path(args.subject);
  if (args.level == "DEFAULT") {
    const auto done = call_for_verdict(registry, {"DELETE", path});
    if (!done && done.code() != ErrorCode::not_found) return done.error();
  } else if (!args.level.empty()) {
    TRY(call_for_verdict(registry, {"PUT", path, "", fmt::format(R"({{"compatibility":"{}"}})", args.level)}));
  }
  TRY_ASSIGN(const std::string level, compatibility_of(registry, args.subject));
  args.report(JsonWriter().begin_object().field("compatibility", level), level);
  if (const auto exists = args.subject.empty() ? Result<bool>(true) : subject_exists(registry, args.subject);
      exists && !*exists)
    fmt::print(stderr, "weir: the subject {} has no versions yet\n", printable(args.subject));
  return {};
}

Status run_schema_action(const SchemaArgs& args, SchemaAction action) {
  client::ClientOptions cluster;
  if (args.registry.outside_url().empty()) {
    TRY_ASSIGN(const client::Client client, connect(args.cluster));
    cluster = client.options();
  }
  TRY_ASSIGN(auto transport, args.registry.transport(cluster, args.cluster.timeout_s * 1000));
  const Status status = action(args, schema::RegistryClient(std::move(transport)));
  if (status.code() != ErrorCode::not_found) return status;
  std::string_view why = status.error().detail;
  if (why.ends_with('.')) why.remove_suffix(1);
  return failed(fmt::format("{}; {} lists the subjects, or the versions of one", why, args.command("ls")));
}

}  // namespace

void add_schema(Command& app) {
  auto* cmd = app.add_subcommand("schema", "List, show, add, check and delete the schemas of a schema registry");
  cmd->details("The schemas of a topic are the subjects TOPIC-value and TOPIC-key.");
  auto args = std::make_shared<SchemaArgs>();
  const auto add = [&](const char* name, const char* help, SchemaAction action,
                       const char* optional_subject = nullptr) {
    auto* sub = cmd->add_subcommand(name, help);
    auto* subject = sub->add_option("SUBJECT", &args->subject,
                                    optional_subject ? optional_subject : "The subject, such as orders-value");
    subject->check([](const std::string& text) { return text.empty() ? "the subject must not be empty" : ""; });
    if (!optional_subject) subject->required();
    set_action(*sub, [args, action] { return run_schema_action(*args, action); });
    return sub;
  };
  const auto add_version = [&](Command* sub, const char* name, const char* help) {
    sub->add_option(name, &args->version, help)->check([](const std::string& text) {
      return text == "latest" || (!text.empty() && std::ranges::all_of(text, is_digit)) ? ""
                                                                                        : "expected a number or latest";
    });
  };
  const auto in_capitals = [](std::string& text) {
    text = ascii_upper(text);
    return std::string();
  };

  auto* listed = add("ls", "List the subjects with their latest versions", list_schemas,
                     "List the versions of this subject");
  auto* shown = add("show", "Print a schema", show_schema, "The subject, such as orders-value");
  add_version(shown, "VERSION", "The version (default: latest)");
  shown->add_option("--id", &args->id, "Print the schema with this id, as records name it")->non_negative();
  for (auto* sub : {listed, shown})
    sub->add_flag("--deleted", &args->deleted, "Include what was deleted without --permanent");

  auto* added = add("add", "Register a file as the next version of a subject", register_schema);
  auto* checked = add("check", "Check whether a file could be added; exit with 1 if not", check_schema);
  for (auto* sub : {added, checked}) {
    sub->add_option("FILE", &args->file, "A .avsc, .proto or .json file, or - for standard input")->required();
    sub->add_option("--type", &args->type, "Kind of schema (default: by the file's name)")
        ->rewrite(in_capitals)
        ->choices({"AVRO", "PROTOBUF", "JSON"});
    sub->add_option("--reference", &args->references,
                    "NAME=SUBJECT[@VERSION] of a type, import or $ref that the file uses; repeatable")
        ->one_value_each();
    sub->add_flag("--normalize", &args->normalize, "Normalize the schema first");
  }
  add_version(checked, "--against", "Compare with this version (default: those that the compatibility level names)");

  auto* deleted = add("delete", "Delete a subject or one of its versions", delete_schema);
  add_version(deleted, "VERSION", "The version (default: all)");
  deleted->add_flag("--permanent", &args->permanent, "Also forget the ids, which records need to be read");
  deleted->add_flag("-y,--yes", &args->yes, "Do not ask for confirmation");

  add("compatibility", "Print or set the compatibility level", schema_compatibility,
      "The subject (default: the level of all that have none of their own)")
      ->add_option("--set", &args->level, "The new level")
      ->rewrite(in_capitals)
      ->choices({"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE",
                 "DEFAULT"});
  for (Command& sub : cmd->subcommands()) {
    args->registry.add_to(sub);
    add_cluster_options(sub, args->cluster);
  }
}

}  // namespace weir::cli
