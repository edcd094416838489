#pragma once
#include <string_view>

#include "base/util/result.h"
#include "base/wire/messages/alter_user_scram_credentials.h"

namespace weir::broker {

/// A user of `weir format --add-scram`.
using FirstUser = wire::AlterUserScramCredentialsRequest::ScramCredentialUpsertion;

/// Kafka's form: SCRAM-SHA-256=[name=alice,password=secret], with iterations, salt and saltedpassword as further keys.
/// Sets `weak` for a weak password. Errors: invalid_argument, which never quotes the text.
Result<FirstUser> parse_first_user(std::string_view text, bool* weak = nullptr);

}  // namespace weir::broker
