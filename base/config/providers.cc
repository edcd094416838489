#include "base/config/providers.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text/saved_text.h"
#include "base/text/split.h"

namespace weir::config {
namespace {

constexpr std::string_view kProviderPackage = "org.apache.kafka.common.config.provider.";

Error unresolved(std::string why) { return {ErrorCode::invalid_config, "config", std::move(why)}; }

/// One name in config.providers.
class Provider {
 public:
  Provider(std::string name, const Values& settings) : name_(std::move(name)), settings_(settings) {}

  Result<std::string> get(const std::string& path, const std::string& variable) const {
    const std::string type = setting(key("class"));
    if (type.empty() || std::ranges::count(split_list(setting("config.providers")), name_) == 0) {
      const char* likely = path.empty() ? "EnvVar" : name_.starts_with("dir") ? "Directory" : "File";
      return unresolved(fmt::format("no provider {0} is declared; add {0} to config.providers and set {1}={2}{3}{4}",
                                    name_, key("class"), kProviderPackage, likely, "ConfigProvider"));
    }
    const std::string known = type.starts_with(kProviderPackage) ? type.substr(kProviderPackage.size()) : "";
    if (known == "EnvVarConfigProvider") return from_environment(path, variable);
    if (known == "FileConfigProvider") return from_file(path, variable);
    if (known == "DirectoryConfigProvider") return from_directory(path, variable);
    return unresolved(
        fmt::format("{} is {}, but the only providers are EnvVarConfigProvider, FileConfigProvider and "
                    "DirectoryConfigProvider in {}*",
                    key("class"), type, kProviderPackage));
  }

 private:
  std::string key(std::string_view suffix) const { return fmt::format("config.providers.{}.{}", name_, suffix); }

  std::string setting(const std::string& name) const {
    const auto found = settings_.find(name);
    return found == settings_.end() ? "" : std::string(trim_blanks(found->second));
  }

  Result<std::string> from_environment(const std::string& path, const std::string& variable) const {
    if (!path.empty()) return unresolved(fmt::format("a variable has no path or default; write ${{{}:NAME}}", name_));
    if (const std::string allowlist = key("param.allowlist.pattern"); settings_.contains(allowlist)) {
      const RE2 pattern(setting(allowlist), RE2::Quiet);
      if (!pattern.ok()) return unresolved(fmt::format("{} is not valid: {}", allowlist, pattern.error()));
      if (!RE2::FullMatch(variable, pattern)) return unresolved(fmt::format("{} does not allow it", allowlist));
    }
    const char* value = std::getenv(variable.c_str());
    if (!value) return unresolved(fmt::format("the environment variable {} is not set", variable));
    return std::string(value);
  }

  Result<std::string> from_file(const std::string& path, const std::string& variable) const {
    TRY_ASSIGN(const std::string bytes, read(path, path));
    const auto values = parse_properties(bytes);
    if (!values) return unresolved(fmt::format("{}: {}", path, values.error().detail));
    if (!values->contains(variable)) return unresolved(fmt::format("{} has no key {}", path, variable));
    return values->at(variable);
  }

  Result<std::string> from_directory(const std::string& path, const std::string& variable) const {
    if (variable.find('/') != std::string::npos)
      return unresolved(fmt::format("{} is not the name of a file in the directory", variable));
    TRY_ASSIGN(const std::string bytes, read(path, path + "/" + variable));
    std::string text = clean_text(bytes);
    TRY(check_utf8(text));
    return text;
  }

  /// The bytes of `file`, which the placeholder's `path` leads to.
  Result<std::string> read(const std::string& path, const std::string& file) const {
    if (path.empty()) return unresolved(fmt::format("the path is missing; write ${{{}:PATH:NAME}}", name_));
    const std::string allowed = key("param.allowed.paths");
    const auto roots = split_list(setting(allowed));
    const auto has_path = [&](const std::string& root) {
      std::error_code error;
      const auto below = std::filesystem::relative(path, root, error);
      return root.starts_with('/') && !below.empty() && *below.begin() != "..";
    };
    if (!roots.empty() && std::ranges::none_of(roots, has_path))
      return unresolved(fmt::format("{} is not below any of the absolute paths in {}", path, allowed));
    return read_saved_bytes(file == "-" ? "./-" : file, kFileBytesMax);
  }

  std::string name_;
  const Values& settings_;
};

}  // namespace

Result<std::string> resolve_placeholders(std::string_view value, const Values& settings) {
  constexpr size_t kNone = std::string_view::npos;
  std::string out;
  while (true) {
    const size_t begin = value.find("${"), end = value.find('}', begin);
    if (end == kNone) return out.append(value);
    const std::string_view inner = value.substr(begin + 2, end - begin - 2);
    const size_t first = inner.find(':');
    if (first == kNone) {
      out += value.substr(0, end + 1);
    } else {
      const std::string rest(inner.substr(first + 1));
      const size_t second = rest.find(':');
      const Provider provider(std::string(inner.substr(0, first)), settings);
      const auto found = second == kNone ? provider.get("", rest)
                                         : provider.get(rest.substr(0, second), rest.substr(second + 1));
      if (!found) return unresolved(fmt::format("${{{}}} cannot be resolved: {}", inner, found.error().detail));
      out.append(value.substr(0, begin)).append(*found);
    }
    value.remove_prefix(end + 1);
  }
}

std::string file_of_placeholder(std::string_view value, const Values& settings) {
  std::string provider, directory, name;
  if (!trim_blanks(value).starts_with("${") ||
      !RE2::FullMatch(std::string(trim_blanks(value)), R"(\$\{([^:}]+):([^:}]+):([^}]+)\})", &provider, &directory,
                      &name))
    return {};
  const auto type = settings.find("config.providers." + provider + ".class");
  return type != settings.end() && trim_blanks(type->second).ends_with(".DirectoryConfigProvider")
             ? directory + "/" + name
             : "";
}

}  // namespace weir::config
