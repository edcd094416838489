#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/text/shortened.h"
#include "tools/admin/copy/catalog.h"
#include "tools/admin/manage/errors.h"

namespace weir::copy {

const char* Note::level_name() const {
  return level == Level::differs ? "differs" : level == Level::missing ? "missing" : "blocks";
}

std::string Note::line() const {
  return printable(name.empty() ? text : fmt::format("{} {}: {}", kind, shortened(name, 300), text));
}

Note Note::because(const Error& error) const {
  // manage::explain() would suggest commands that may be for the other cluster.
  const std::string phrase(error_phrase(error.code));
  const std::string why = error.form != Error::Form::fragment ? error.detail
                          : error.detail.empty()              ? phrase
                                                              : phrase + ": " + error.detail;
  return {level, kind, name, fmt::format("{} ({})", text, shortened(why, 500)), error_is_retriable(error.code)};
}

Status refuse_notes(const Notes& notes, Note::Level from) {
  constexpr int kQuoted = 5;
  std::string text;
  int count = 0;
  bool may_pass = true;
  for (const Note& note : notes) {
    if (note.level < from) continue;
    if (++count <= kQuoted) text += (text.empty() ? "" : "\n") + note.line();
    may_pass = may_pass && note.may_pass;
  }
  if (count == 0) return {};
  if (count > kQuoted) text += fmt::format("\nand {} more", count - kQuoted);
  return manage::failed(text, may_pass ? ErrorCode::request_timed_out : ErrorCode::policy_violation);
}

}  // namespace weir::copy
