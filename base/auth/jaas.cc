#include "base/auth/jaas.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "base/config/environment.h"
#include "base/config/listener_settings.h"
#include "base/text/ascii.h"
#include "base/text/saved_text.h"
#include "base/text/utf8.h"

namespace weir::auth {
namespace {

Error bad_jaas(std::string why) { return {ErrorCode::invalid_config, "config", std::move(why)}; }

/// Reads what Java's StreamTokenizer reads for Kafka, and also values without quotes that are not Java identifiers.
class JaasReader {
 public:
  explicit JaasReader(std::string_view text) : text_(text), rest_(text) {}

  bool at_end() {
    skip_blanks();
    return rest_.empty();
  }

  bool take(char sign) {
    if (at_end() || rest_[0] != sign) return false;
    rest_.remove_prefix(1);
    return true;
  }

  Error expected(std::string_view what) const {
    const std::string_view before = text_.substr(0, text_.size() - rest_.size());
    return bad_jaas(fmt::format("{} is expected at line {}, column {}", what, std::ranges::count(before, '\n') + 1,
                                before.size() - (before.rfind('\n') + 1) + 1));
  }

  /// Without quotes, it ends before a blank or any of `ends`.
  Result<std::string> word(std::string_view what, std::string_view ends = ";={}\"'\\") {
    if (at_end()) return expected(what);
    if (rest_[0] == '"' || rest_[0] == '\'') return quoted();
    if (rest_.starts_with("“") || rest_.starts_with("‘")) return expected("a straight quote instead of a curly one");
    std::string out;
    while (!rest_.empty() && !is_blank(rest_[0]) && ends.find(rest_[0]) == std::string_view::npos) out += next();
    if (out.empty()) return expected(what);
    return out;
  }

  Result<LoginModule> login_module() {
    LoginModule out;
    TRY_ASSIGN(out.name, word("the class of a login module"));
    constexpr std::string_view kFlag = "`required` after the class of the login module";
    TRY_ASSIGN(const std::string written, word(kFlag));
    const std::string flag = ascii_lower(written);
    if (flag != "required" && flag != "requisite" && flag != "sufficient" && flag != "optional") return expected(kFlag);
    while (!take(';')) {
      TRY_ASSIGN(const std::string key, word("an option, or the `;` that ends the login module,"));
      if (!take('=')) return expected("`=` after the name of an option");
      TRY_ASSIGN(out.options[key], word("a value in quotes", ";\"'\\"));
    }
    return out;
  }

 private:
  static bool is_blank(char c) { return static_cast<uint8_t>(c) <= ' '; }

  char next() {
    const char c = rest_[0];
    rest_.remove_prefix(1);
    return c;
  }

  void skip_past(std::string_view end) {
    const size_t at = rest_.find(end, 2);
    rest_.remove_prefix(at == std::string_view::npos ? rest_.size() : at + end.size());
  }

  /// A container's variable keeps the backslashes that continue a line in a properties file.
  void skip_blanks() {
    while (!rest_.empty()) {
      if (is_blank(rest_[0]) || (rest_[0] == '\\' && (rest_.size() == 1 || is_blank(rest_[1]))))
        rest_.remove_prefix(1);
      else if (rest_.starts_with("//"))
        skip_past("\n");
      else if (rest_.starts_with("/*"))
        skip_past("*/");
      else
        return;
    }
  }

  Result<std::string> quoted() {
    const char quote = next();
    std::string out;
    while (!rest_.empty() && rest_[0] != '\n') {
      const char c = next();
      if (c == quote) return out;
      if (c != '\\' || rest_.empty())
        out += c;
      else
        unescape(out);
    }
    return expected("a closing quote");
  }

  void unescape(std::string& out) {
    const auto at_digit = [this] { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '7'; };
    if (at_digit()) {
      uint32_t code = 0;
      for (int digits = rest_[0] <= '3' ? 3 : 2; digits > 0 && at_digit(); --digits)
        code = code * 8 + static_cast<uint32_t>(next() - '0');
      return append_utf8(out, code);
    }
    const char c = next();
    const size_t letter = std::string_view("abfnrtv").find(c);
    out += letter == std::string_view::npos ? c : "\a\b\f\n\r\t\v"[letter];
  }

  const std::string_view text_;
  std::string_view rest_;
};

std::string jaas_quoted(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == '\n') out += '\\';
    out += c == '\n' ? 'n' : c;
  }
  return out + '"';
}

/// The beginning of the names of the mechanisms that a module is for.
Result<std::string_view> mechanisms_of_module(const LoginModule& entry) {
  const auto is = [&](const char* name) {
    return entry.name == std::string("org.apache.kafka.common.security.") + name;
  };
  if (is("plain.PlainLoginModule")) return std::string_view("PLAIN");
  if (is("scram.ScramLoginModule")) return std::string_view("SCRAM");
  if (is("oauthbearer.OAuthBearerLoginModule")) return std::string_view("OAUTHBEARER");
  return bad_jaas(fmt::format(
      "sasl.jaas.config: {}; use plain.PlainLoginModule, scram.ScramLoginModule or oauthbearer.OAuthBearerLoginModule "
      "of org.apache.kafka.common.security",
      entry.name.ends_with("Krb5LoginModule") ? "Kerberos is not supported" : "Weir cannot load this login module"));
}

}  // namespace

Result<LoginModules> parse_jaas(std::string_view text) {
  JaasReader reader(text);
  LoginModules modules;
  while (!reader.at_end()) {
    TRY_ASSIGN(modules.emplace_back(), reader.login_module());
  }
  return modules;
}

std::string jaas_text(const LoginModules& modules) {
  std::string out;
  for (const LoginModule& entry : modules) {
    out += jaas_quoted(entry.name) + " required";
    for (const auto& [key, value] : entry.options) out += ' ' + jaas_quoted(key) + '=' + jaas_quoted(value);
    out += ';';
  }
  return out;
}

Result<std::map<std::string, LoginModules>> parse_jaas_file(std::string_view text) {
  JaasReader reader(text);
  std::map<std::string, LoginModules> sections;
  while (!reader.at_end()) {
    TRY_ASSIGN(const std::string name, reader.word("the name of a section"));
    if (sections.contains(name)) return reader.expected("a name that no other section has");
    if (!reader.take('{')) return reader.expected("`{` after the name of a section");
    LoginModules& modules = sections[name];
    while (!reader.take('}')) {
      TRY_ASSIGN(modules.emplace_back(), reader.login_module());
    }
    reader.take(';');
  }
  return sections;
}

Result<config::Values> jaas_options(std::string_view text, std::string_view mechanism) {
  auto modules = parse_jaas(text);
  if (!modules) return bad_jaas("sasl.jaas.config: " + modules.error().detail);
  config::Values own, borrowed;
  for (LoginModule& entry : *modules) {
    TRY_ASSIGN(const std::string_view mechanisms, mechanisms_of_module(entry));
    if (entry.options.contains("tokenauth") && ascii_lower(entry.options["tokenauth"]) == "true")
      return bad_jaas("sasl.jaas.config: delegation tokens (tokenauth) are not supported; use a SCRAM user");
    if (mechanism.starts_with(mechanisms))
      own.merge(entry.options);
    else if (borrowed.empty() && entry.options.contains("username"))
      borrowed = {{"username", entry.options["username"]}, {"password", entry.options["password"]}};
  }
  if (!own.contains("username")) own.merge(borrowed);
  return own;
}

Status add_jaas_file(std::string_view java_options, config::BrokerConfig& config) {
  const std::string path = config::jaas_file_of(java_options);
  const auto enables_sasl = [](const auto& entry) { return entry.first.ends_with("sasl.enabled.mechanisms"); };
  if (path.empty() || std::ranges::none_of(config.set, enables_sasl)) return {};
  const auto bad = [](const std::string& why) { return bad_jaas("the JAAS file in KAFKA_OPTS: " + why); };
  const auto text = read_saved_text(path, config::kFileBytesMax);
  if (!text) return bad(text.error().detail);
  const auto sections = parse_jaas_file(*text);
  if (!sections) return bad(path + ": " + sections.error().detail);
  const config::KeyInfo* key = config::find_broker_key("sasl.jaas.config");
  for (const auto& [name, modules] : *sections) {
    if (name != "KafkaServer" && !name.ends_with(".KafkaServer")) continue;
    std::string value = jaas_text(modules);
    if (value.find("${") != std::string::npos)
      return bad(path + ": Java's properties (${…}) are not replaced; write the values, or use sasl.jaas.config");
    std::string listener = ascii_lower(name.substr(0, name.rfind('.')));
    std::ranges::replace(listener, '.', '_');
    config.set[name == "KafkaServer" ? key->name : config::ListenerKey{listener, "", key}.name()] = std::move(value);
  }
  return {};
}

}  // namespace weir::auth
