// The texts and files with which security is configured. The first byte chooses among them.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/auth/jaas.h"
#include "base/config/environment.h"
#include "base/config/listener_settings.h"
#include "base/tls/key_store.h"
#include "base/tls/principal_rules.h"
#include "base/util/check.h"
#include "broker/security/auth/first_user.h"

using namespace weir;

namespace {

/// A password, as opposed to a saltedpassword, costs milliseconds.
bool names_a_password(const std::string& text) {
  for (size_t at = 0; (at = text.find("password", at)) != std::string::npos; ++at)
    if (at == 0 || text[at - 1] != 'd') return true;
  return false;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string input(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 6) {
    case 0:
      if (const auto modules = auth::parse_jaas(input))
        CHECK(auth::parse_jaas(auth::jaas_text(*modules)).value() == *modules, "JAAS does not round-trip");
      (void)auth::jaas_options(input, "PLAIN");
      break;
    case 1:
      (void)auth::parse_jaas_file(input);
      break;
    case 2:  // the rules, a newline, and a certificate's subject
      if (const auto rules = tls::PrincipalRules::parse(input.substr(0, input.find('\n'))))
        (void)rules->apply(input.substr(input.find('\n') + 1));
      break;
    case 3: {
      (void)config::listener_key("listener.name." + input);
      (void)config::jaas_file_of(input);
      const std::string variable = "KAFKA_LISTENER_NAME_" + input;
      const char* const variables[] = {variable.c_str(), nullptr};
      (void)config::settings_from_environment(variables);
      break;
    }
    case 4:
      (void)tls::read_store({.name = "file", .bytes = input}, {"secret"});
      break;
    default:
      if (!names_a_password(input)) (void)broker::parse_first_user(input);
  }
  return 0;
}
