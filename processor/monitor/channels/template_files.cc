#include "processor/monitor/channels/template_files.h"

#include <glob.h>

#include <filesystem>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/saved_text.h"
#include "processor/monitor/yaml/yaml_fields.h"

namespace weir::processor::alert {
namespace {

constexpr std::string_view kFilesDocument = "\n--- # template files\n";
constexpr size_t kTemplateFilesBytesMax = 256 << 10;

Error bad_templates(std::string why) { return {ErrorCode::invalid_argument, "templates", std::move(why)}; }

/// In alphabetical order. As in Alertmanager, it is no error if there is none.
std::vector<std::string> template_files_matching(const std::string& pattern, const std::filesystem::path& folder) {
  std::string literal_folder;
  for (const char c : folder.string())
    literal_folder += c == '*' || c == '?' || c == '[' || c == '\\' ? std::string{'\\', c} : std::string{c};
  glob_t found{};
  std::vector<std::string> out;
  if (::glob((std::filesystem::path(literal_folder) / pattern).c_str(), GLOB_MARK, nullptr, &found) == 0)
    out.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  std::erase_if(out, [](const std::string& path) { return path.ends_with('/'); });
  return out;
}

}  // namespace

Result<std::string> with_template_files(std::string text, const std::string& path) {
  const Result<std::string> cleaned = clean_yaml(text);
  if (!cleaned || text.find(kFilesDocument) != std::string::npos) return text;
  const auto root = parse_yaml(*cleaned, "notifications");
  if (!root) return text;  // the node says what is wrong
  Mistake ignored;
  JsonWriter w;
  w.begin_object().key("files").begin_array();
  size_t count = 0, bytes = 0;
  for (const std::string& pattern : YamlFields(*root, "the file", ignored).texts("templates")) {
    for (const std::string& file : template_files_matching(pattern, std::filesystem::path(path).parent_path())) {
      const Result<std::string> read = read_saved_text(file, kTemplateFilesBytesMax);
      if (!read) return bad_templates(read.error().detail);
      if ((bytes += read->size()) > kTemplateFilesBytesMax)
        return bad_templates("the files in `templates` have more than 256 KiB in all; name fewer of them");
      w.begin_object().field("name", std::filesystem::path(file).filename().string()).field("text", *read).end_object();
      ++count;
    }
  }
  return count == 0 ? text : fmt::format("{}{}{}\n", text, kFilesDocument, w.end_array().end_object().text());
}

std::string without_template_files(const std::string& text) { return text.substr(0, text.find(kFilesDocument)); }

Result<std::vector<TemplateFile>> template_files_in(const std::string& text) {
  std::vector<TemplateFile> out;
  const size_t at = text.find(kFilesDocument);
  if (at == std::string::npos) return out;
  const auto root = parse_yaml(text.substr(at + kFilesDocument.size()), "templates");
  if (!root) return bad_templates("in the template files at its end: " + root.error().detail);
  Mistake mistake;
  YamlFields document(*root, "the document", mistake);
  for (const YAML::Node& node : document.list("files")) {
    YamlFields file(node, "a file", mistake);
    out.push_back({file.text("name"), file.text("text")});
    file.done();
  }
  document.done();
  if (mistake.found()) return bad_templates("in the template files at its end: " + mistake.text());
  return out;
}

}  // namespace weir::processor::alert
