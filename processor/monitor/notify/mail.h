#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weir::processor::alert {

/// The addresses in "Ops <ops@example.org>, boss@example.org"; nullopt if one of them is malformed.
std::optional<std::vector<std::string>> mail_addresses(std::string_view list);

/// A mail in plain text.
struct Mail {
  std::string from, to;  // as mail_addresses() reads them
  std::string subject, text;
  std::string id;  // of two mails with one id, many servers deliver only one
  int64_t time_ms = 0;

  /// As SMTP transfers it (RFC 5322, MIME).
  std::string message() const;
};

}  // namespace weir::processor::alert
