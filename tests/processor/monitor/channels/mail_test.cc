#include "processor/monitor/channels/mail.h"

#include <gtest/gtest.h>

namespace weir::processor::alert {
namespace {

using Addresses = std::vector<std::string>;

TEST(Mail, AddressesHaveNamesOrNot) {
  EXPECT_EQ(mail_addresses("a@b"), Addresses{"a@b"});
  EXPECT_EQ(mail_addresses("Ops team <ops@example.org>,a@b"), (Addresses{"ops@example.org", "a@b"}));
  EXPECT_EQ(mail_addresses("\"Last, First\" <a@b>,\n 运维 <c+d@e>, f@g (Ops), <h@i>,\n"),
            (Addresses{"a@b", "c+d@e", "f@g", "h@i"}));
  for (const char* wrong : {"", ",", "ops", "a@b c@d", "Ops <a@b", "a@b\r\nBcc: c@d", "a@b\r\nBcc: <c@d>", "ü@b"})
    EXPECT_EQ(mail_addresses(wrong), std::nullopt) << wrong;
}

TEST(Mail, HasTheFormOfRfc5322) {
  const Mail mail{"Weir <weir@example.org>", "a@b", "CRITICAL: Slow", "p95 > 1 s", "0123", 1'700'000'000'120};
  EXPECT_EQ(mail.message(),
            "From: Weir <weir@example.org>\r\nTo: a@b\r\nSubject: CRITICAL: Slow\r\n"
            "Date: Tue, 14 Nov 2023 22:13:20 +0000\r\nMessage-ID: <0123@example.org>\r\n"
            "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n"
            "Content-Transfer-Encoding: base64\r\n\r\ncDk1ID4gMSBz\r\n");
}

TEST(Mail, ASubjectCannotAddHeaders) {
  const Mail mail{"w@x", "a@b", "Slow\r\nBcc: c@d", "", "0123", 0};
  EXPECT_NE(mail.message().find("\r\nSubject: Slow  Bcc: c@d\r\nDate: "), std::string::npos);
}

TEST(Mail, NamesAreQuotedOrEncoded) {
  const std::string text = Mail{"运维 <w@x>", "\"Doe, \\\"Jo\\\"\" <a@b>,\nc@d (J. Doe)", "", "", "0123", 0}.message();
  EXPECT_TRUE(
      text.starts_with("From: =?utf-8?B?6L+Q57u0?= <w@x>\r\nTo: \"Doe, \\\"Jo\\\"\" <a@b>,\r\n \"J. Doe\" <c@d>\r\n"))
      << text;
}

TEST(Mail, GivenHeadersReplaceOursAndStayOneLine) {
  const Mail mail{"w@x", "a@b", "ours", "", "0123", 0, "", {{"subject", "theirs\n"}, {"X-Team", "a\r\nBcc: \xfc"}}};
  const std::string text = mail.message();
  EXPECT_EQ(text.find("ours"), std::string::npos);
  EXPECT_NE(text.find("\r\nsubject: theirs\r\nX-Team: a  Bcc: \\xfc\r\n"), std::string::npos) << text;
}

TEST(Mail, LongSubjectsAreCutBetweenCharacters) {
  std::string subject;
  for (int i = 0; i < 16; ++i) subject += "€";  // three bytes each, 14 of them beside the "a" in the first word
  const std::string text = Mail{"w@x", "a@b", "a" + subject, "", "0123", 0}.message();
  EXPECT_NE(text.find("?=\r\n =?utf-8?B?4oKs4oKs?=\r\n"), std::string::npos) << text;
}

}  // namespace
}  // namespace weir::processor::alert
