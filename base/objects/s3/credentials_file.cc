#include "base/objects/s3/credentials_file.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>

#include "base/text/ascii.h"
#include "base/text/printable.h"
#include "base/text/saved_text.h"

namespace weir::s3 {
namespace {

constexpr size_t kCredentialsFileBytesMax = 1 << 20;
constexpr const char* kExportAdvice = "eval \"$(aws configure export-credentials --format env)\"";

constexpr const char* kKeyNames[] = {"aws_access_key_id", "aws_secret_access_key", "aws_session_token",
                                     "aws_security_token"};

using ProfileSettings = std::map<std::string, std::string>;

Error bad_profile(const std::string& why) { return Error::complete(ErrorCode::invalid_argument, "S3", printable(why)); }

bool names_a_key(const std::string& name) { return std::ranges::count(kKeyNames, name) > 0; }

/// A section or a setting may come twice, and the later value counts.
///
/// As in Python's configparser, which botocore uses, a line that is indented more than the last setting continues it.
/// Weir needs no such value, and only marks it with a line break. A line that is indented by mistake, because it sets
/// a key or is a setting below one, counts unless the profile has that setting already.
Result<ProfileSettings> settings_of_profile(const Profile& profile, std::string_view bytes) {
  static const RE2 kComment(R"((?:^|\s)[#;].*)", RE2::Latin1);
  static const RE2 kSection(R"(\s*\[\s*(.*?)\s*\]\s*(?:[#;].*)?)", RE2::Latin1);
  static const RE2 kSetting(R"re(\s*([^\s=:\[]+)\s*[=:]\s*(?:"(.*)"|'(.*)'|(.*?))\s*)re", RE2::Latin1);
  std::optional<ProfileSettings> found;
  std::istringstream lines(clean_text(bytes));
  std::string line, section, last_name;
  size_t last_indent = SIZE_MAX;  // before a section's first setting, no line continues one
  for (size_t number = 1; std::getline(lines, line); ++number) {
    if (RE2::FullMatch(line, kSection, &section)) {
      if (section == profile.name && !found) found.emplace();
      last_indent = SIZE_MAX;
      continue;
    }
    RE2::Replace(&line, kComment, "");
    const size_t indent = line.find_first_not_of(" \t");
    if (!found || section != profile.name || indent == std::string::npos) continue;
    std::string name, in_double_quotes, in_single_quotes, plain;
    const bool is_setting = RE2::FullMatch(line, kSetting, &name, &in_double_quotes, &in_single_quotes, &plain);
    name = ascii_lower(name);
    const std::string value = in_double_quotes + in_single_quotes + plain;
    if (indent <= last_indent) {
      if (!is_setting)
        return bad_profile(fmt::format("write line {} of {} as NAME = VALUE or as [PROFILE]", number, profile.file));
      (*found)[name] = value;
      last_name = name;
      last_indent = indent;
    } else if (is_setting && (names_a_key(name) || (names_a_key(last_name) && !value.empty() && value != "="))) {
      found->try_emplace(name, value);
    } else {
      (*found)[last_name] += '\n';
    }
  }
  if (found) return *found;
  return bad_profile(
      fmt::format("{} has no section [{}]. Set AWS_PROFILE to one that it has. For a profile of ~/.aws/config, run: {}",
                  profile.file, profile.name, kExportAdvice));
}

}  // namespace

Result<Keys> parse_profile(const Profile& profile, std::string_view bytes) {
  TRY_ASSIGN(ProfileSettings settings, settings_of_profile(profile, bytes));
  const std::string which = fmt::format("the profile [{}] in {}", profile.name, profile.file);
  // Keys beside a role only serve to assume it. Signing with them would act as somebody else.
  if (settings.contains("role_arn"))
    return bad_profile(fmt::format("{} names a role, which Weir does not assume. Run: {}", which, kExportAdvice));
  for (const char* name : kKeyNames)
    if (settings[name].ends_with('\n'))
      return bad_profile(fmt::format("{} of {} continues on an indented line. Write it on one line", name, which));
  Keys keys{settings["aws_access_key_id"], settings["aws_secret_access_key"], settings["aws_session_token"]};
  if (keys.token.empty()) keys.token = settings["aws_security_token"];  // its older name
  if (keys.id.empty() || keys.secret.empty())
    return bad_profile(fmt::format("{} needs aws_access_key_id and aws_secret_access_key. Add them, or run: {}", which,
                                   kExportAdvice));
  return keys;
}

std::string read_region(const Profile& profile) {
  const auto bytes = read_saved_bytes(profile.file, kCredentialsFileBytesMax);
  if (!bytes) return "";
  auto settings = settings_of_profile(profile, *bytes);
  return settings ? (*settings)["region"] : "";
}

Result<Keys> read_profile(const Profile& profile) {
  const auto bytes = read_saved_bytes(profile.file, kCredentialsFileBytesMax);
  if (bytes) return parse_profile(profile, *bytes);
  return bad_profile(fmt::format("there are no keys for S3: {} ({})", kWaysToGiveKeys, bytes.error().detail));
}

}  // namespace weir::s3
