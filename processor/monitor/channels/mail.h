#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weir::processor::alert {

/// The addresses in `Ops <ops@example.org>, "Doe, Jo" <jo@example.org>, boss@example.org (Boss)`; nullopt if one of
/// them is malformed, or there is none.
std::optional<std::vector<std::string>> mail_addresses(std::string_view list);

/// A mail in plain text, and perhaps also in HTML. No field can add a header.
struct Mail {
  std::string from, to;  // as mail_addresses() reads them
  std::string subject, text;
  std::string id;  // of two mails with one id, many servers deliver only one
  int64_t time_ms = 0;
  std::string html{};
  std::vector<std::pair<std::string, std::string>> headers{};  // they replace those of the same name

  /// As SMTP transfers it (RFC 5322, MIME).
  std::string message() const;
};

}  // namespace weir::processor::alert
