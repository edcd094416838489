#include "web/api/openapi.h"

#include <simdjson.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <stdexcept>
#include <vector>

#include "base/text/json_writer.h"

namespace weir::web {
namespace {

/// Writes the values that the fragments have at one place. Several must all be maps.
void write_merged(JsonWriter& out, const std::string& place, const std::vector<YAML::Node>& values) {
  const YAML::Node& first = values.front();
  if (std::ranges::all_of(values, &YAML::Node::IsMap)) {
    std::vector<std::pair<std::string, std::vector<YAML::Node>>> members;
    for (const YAML::Node& map : values) {
      for (const auto& member : map) {
        const std::string& name = member.first.Scalar();
        const auto known = std::ranges::find_if(members, [&](const auto& m) { return m.first == name; });
        (known == members.end() ? members.emplace_back(name, std::vector<YAML::Node>()) : *known)
            .second.push_back(member.second);
      }
    }
    out.begin_object();
    for (const auto& [name, all] : members) write_merged(out.key(name), place + " " + name, all);
    out.end_object();
  } else if (values.size() > 1) {
    throw std::runtime_error("several files *.openapi.yaml have" + place);
  } else if (first.IsSequence()) {
    out.begin_array();
    for (const auto& item : first) write_merged(out, place, {item});
    out.end_array();
  } else if (first.IsNull()) {
    out.null();
  } else {
    // Without quotes, JSON's numbers and booleans mean the same in YAML.
    simdjson::dom::parser parser;
    const bool literal = first.Tag() == "?" && parser.parse(first.Scalar()).error() == simdjson::SUCCESS;
    literal ? out.raw(first.Scalar()) : out.value(first.Scalar());
  }
}

}  // namespace

std::string merge_fragments(const std::string& yaml) {
  JsonWriter out;
  write_merged(out, "", YAML::LoadAll(yaml));
  return out.take();
}

service::Route openapi_route() {
  return {"GET", "/v1/openapi.json", service::reads(auth::Operation::describe, service::kNoResource, auth::Quota::time),
          [](const service::Request&, const service::Respond& respond) {
            static const std::string kDocument = merge_fragments(kApiFragments);
            respond(service::json_reply(kDocument));
          }};
}

}  // namespace weir::web
