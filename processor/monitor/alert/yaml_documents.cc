#include "processor/monitor/alert/yaml_documents.h"

#include <set>
#include <sstream>

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>

namespace weir::processor::alert {
namespace {

constexpr size_t kYamlBytesMax = 1 << 20;
/// With every alias counted as what it stands for.
constexpr size_t kExpandedNodesMax = 1'000'000, kExpandedBytesMax = 16 << 20;
constexpr int kYamlDepthMax = 200;

/// yaml-cpp's LoadAll reads empty documents without end at a token that can begin none, such as a comma.
class ProgressWatch final : public YAML::EventHandler {
 public:
  void OnDocumentStart(const YAML::Mark& mark) override {
    if (mark.pos == last_position_) throw YAML::ParserException(mark, "a document cannot begin like this");
    last_position_ = mark.pos;
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t, const std::string&) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnMapEnd() override {}

 private:
  int last_position_ = -1;
};

std::vector<YAML::Node> load_documents(const std::string& text, Documents which) {
  if (which == Documents::first || text.find("\n---") == std::string::npos) return {YAML::Load(text)};
  std::istringstream input(text);
  YAML::Parser parser(input);
  for (ProgressWatch watch; parser.HandleNextDocument(watch);) {
  }
  return YAML::LoadAll(text);
}

/// Resolves merge keys (yaml.org/type/merge.html) in place. Throws as yaml-cpp does.
class KeyMerger {
 public:
  void resolve(const YAML::Node& node, int depth) {
    bytes_ += node.IsScalar() ? node.Scalar().size() : 0;
    if (depth > kYamlDepthMax)
      throw YAML::ParserException(node.Mark(),
                                  fmt::format("this contains itself, or is nested more than {} deep", kYamlDepthMax));
    if (++nodes_ > kExpandedNodesMax || bytes_ > kExpandedBytesMax)
      throw YAML::ParserException(
          node.Mark(), fmt::format("aliases repeat more than {} values or {} bytes; split the file", kExpandedNodesMax,
                                   kExpandedBytesMax));
    std::vector<YAML::Node> merge_keys, sources;
    for (const auto& entry : node) {
      if (node.IsSequence()) {
        resolve(entry, depth + 1);
        continue;
      }
      resolve(entry.first, depth + 1);
      resolve(entry.second, depth + 1);
      if (entry.first.Scalar() != "<<" || entry.first.Tag() == "!") continue;  // in quotes it is a name
      merge_keys.push_back(entry.first);
      if (!entry.second.IsSequence()) sources.push_back(entry.second);
      for (size_t i = 0; entry.second.IsSequence() && i < entry.second.size(); ++i) sources.push_back(entry.second[i]);
    }
    if (merge_keys.size() > 1)
      throw YAML::ParserException(merge_keys[1].Mark(), "`<<` occurs twice; write `<<: [*a, *b]`");
    if (!merge_keys.empty()) merge(node, merge_keys[0], sources);
  }

 private:
  /// The mapping's own fields come first, then those of the sources in their order.
  static void merge(YAML::Node map, const YAML::Node& key, const std::vector<YAML::Node>& sources) {
    map.remove(key);
    std::set<std::string> names;
    for (const auto& entry : map) names.insert(entry.first.Scalar());
    for (const YAML::Node& source : sources) {
      if (!source.IsMap()) throw YAML::ParserException(key.Mark(), "`<<` needs a mapping, or a list of mappings");
      for (const auto& entry : source)
        if (names.insert(entry.first.Scalar()).second) map.force_insert(entry.first, entry.second);
    }
  }

  size_t nodes_ = 0, bytes_ = 0;
};

}  // namespace

Result<std::vector<YAML::Node>> parse_documents(const std::string& text, const char* what, Documents which) {
  constexpr const char* kNoMapping = "the file has to be a mapping: NAME: VALUE";
  if (text.size() > kYamlBytesMax)
    return Error(ErrorCode::invalid_argument, what,
                 fmt::format("the text is longer than {} bytes; split the file", kYamlBytesMax));
  try {
    std::vector<YAML::Node> out;
    KeyMerger merger;
    for (const YAML::Node& root : load_documents(text, which)) {
      if (root.IsNull()) continue;
      if (!root.IsMap()) throw YAML::ParserException(out.empty() ? YAML::Mark() : root.Mark(), kNoMapping);
      merger.resolve(root, 0);
      out.push_back(root);
    }
    if (out.empty()) throw YAML::ParserException(YAML::Mark(), kNoMapping);
    return out;
  } catch (const YAML::Exception& e) {
    const bool tabs = text.find("\n\t") != std::string::npos || text.find(" \t") != std::string::npos;
    return Error(ErrorCode::invalid_argument, what,
                 fmt::format("{}:{}: {}{}", e.mark.line + 1, e.mark.column + 1, e.msg,
                             tabs ? "; the file has tabs, and YAML is indented with spaces" : ""));
  }
}

}  // namespace weir::processor::alert
