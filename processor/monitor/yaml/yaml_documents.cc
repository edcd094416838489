#include "processor/monitor/yaml/yaml_documents.h"

#include <algorithm>
#include <optional>
#include <set>
#include <sstream>

#include <fmt/format.h>
#include <yaml-cpp/depthguard.h>
#include <yaml-cpp/eventhandler.h>

#include "base/text/utf8.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kYamlBytesMax = 1 << 20;
/// With every alias counted as what it stands for.
constexpr size_t kExpandedNodesMax = 1'000'000, kExpandedBytesMax = 16 << 20;
constexpr int kYamlDepthMax = 200;

/// yaml-cpp's LoadAll reads empty documents without end at a token that can begin none, such as a comma.
class ProgressWatch final : public YAML::EventHandler {
 public:
  /// Reads all documents, and returns where the last scalar begins.
  static YAML::Mark read(const std::string& text) {
    std::istringstream input(text);
    YAML::Parser parser(input);
    ProgressWatch watch;
    while (parser.HandleNextDocument(watch)) {
    }
    return watch.last_scalar_;
  }

  void OnDocumentStart(const YAML::Mark& mark) override {
    if (mark.pos == last_position_) throw YAML::ParserException(mark, "a document cannot begin like this");
    last_position_ = mark.pos;
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark& mark, const std::string&, YAML::anchor_t, const std::string&) override {
    last_scalar_ = mark;
  }
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnMapEnd() override {}

 private:
  int last_position_ = -1;
  YAML::Mark last_scalar_;
};

std::vector<YAML::Node> load_documents(const std::string& text, Documents which) {
  if (which == Documents::first || text.find("\n---") == std::string::npos) return {YAML::Load(text)};
  ProgressWatch::read(text);
  return YAML::LoadAll(text);
}

/// yaml-cpp turns the escapes `\_` and `\N` into single bytes of Latin-1.
void mend_escapes(YAML::Node scalar) {
  std::string mended;
  std::string_view rest = scalar.Scalar();
  for (size_t at = 0; (at = find_invalid_utf8(rest)) != std::string_view::npos; rest.remove_prefix(at + 1)) {
    mended += rest.substr(0, at);
    if (rest[at] == '\xA0' || rest[at] == '\x85') mended += '\xC2';
    mended += rest[at];
  }
  if (!mended.empty()) scalar = mended.append(rest);
}

/// The likely cause of a syntax error in that line, to append to its message.
const char* syntax_hint(std::string_view text, int line) {
  std::string_view previous, rest = text;
  for (; line > 0; --line) {
    previous = rest.substr(0, rest.find('\n') + 1);
    rest.remove_prefix(previous.size());
  }
  const std::string_view own = rest.substr(0, rest.find('\n'));
  const auto has = [](std::string_view in, std::string_view part) { return in.find(part) != std::string_view::npos; };
  // A key that lacks its colon is noticed only in the next line.
  const auto near = [&](std::string_view part) { return has(own, part) || has(previous, part); };
  if (near("```") || near("~~~")) return "; remove the lines of the Markdown fence";
  if (near("<<<<<<<") || near(">>>>>>>")) return "; resolve the merge conflict and remove its markers";
  if (near(":\u00A0")) return "; a no-break space follows a colon: replace it with an ordinary space";
  if (has(text, "\n\t") || has(text, " \t")) return "; the file has tabs, and YAML is indented with spaces";
  if (has(own, "“") || has(own, "‘")) return "; YAML takes only the straight quotes \" and '";
  if (has(own, "{{")) return "; put a text with `{{` in single quotes, and double those within it";
  return near("：") ? "; a name needs an ordinary colon and a space, not `：`" : "";
}

/// What to try if nothing in the text points to a cause.
const char* general_hint(const std::string& message) {
  namespace said = YAML::ErrorMsg;
  if (message == said::MAP_VALUE) return "; check the indentation, and put a text that has `: ` in quotes";
  if (message == said::UNKNOWN_TOKEN) return "; put a text that begins with this character in quotes";
  if (message.starts_with(said::INVALID_ESCAPE)) return "; use single quotes, or double the backslash";
  return message == said::END_OF_MAP || message == said::END_OF_SEQ ? "; check the indentation and the quotes" : "";
}

/// Resolves merge keys (yaml.org/type/merge.html) in place. Throws as yaml-cpp does.
class KeyMerger {
 public:
  void resolve(const YAML::Node& node, int depth) {
    if (node.IsScalar()) mend_escapes(node);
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

std::string syntax_error(std::string_view text, const YAML::Exception& e) {
  const std::string place = fmt::format("{}:{}: ", e.mark.line + 1, e.mark.column + 1);
  if (dynamic_cast<const YAML::DeepRecursion*>(&e) != nullptr)
    return place + fmt::format("this is nested more than {} deep", kYamlDepthMax);
  const std::string hint = syntax_hint(text, e.mark.line);
  return place + e.msg + (hint.empty() ? general_hint(e.msg) : hint);
}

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
    const bool commented_out = which == Documents::all && text.find('#') != std::string::npos;
    if (out.empty() && !commented_out) throw YAML::ParserException(YAML::Mark(), kNoMapping);
    return out;
  } catch (const YAML::Exception& e) {
    return Error(ErrorCode::invalid_argument, what, syntax_error(text, e));
  }
}

Status check_quotes_closed(const std::string& text) {
  if (text.size() > kYamlBytesMax) return {};
  std::optional<YAML::Mark> last;
  try {
    last = ProgressWatch::read(text);
    // yaml-cpp notices the end of the file in a quoted text only if the last line is not blank.
    const std::string rest = text.substr(std::min(static_cast<size_t>(last->pos), text.size()));
    if (rest.starts_with('"') || rest.starts_with('\'')) YAML::Load(rest + "\n#");
  } catch (const YAML::Exception& e) {
    if (last && e.msg == YAML::ErrorMsg::EOF_IN_SCALAR)
      return Error(ErrorCode::invalid_argument, "YAML",
                   fmt::format("{}:{}: this text lacks its closing quote", last->line + 1, last->column + 1));
  }
  return {};  // parse_documents() reports all other mistakes
}

}  // namespace weir::processor::alert
