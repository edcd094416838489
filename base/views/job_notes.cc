#include "base/views/job_notes.h"

#include <algorithm>
#include <array>
#include <utility>

namespace weir::service {
namespace {

/// A summary is `before` alone, or the name between `before` and `after`.
struct WaitForm {
  WaitKind kind;
  std::string_view name, before;
  std::optional<std::string_view> after{};
};

constexpr std::array kWaitForms = {
    WaitForm{WaitKind::unknown, "unknown", "something that is not shown"},
    WaitForm{WaitKind::topic, "topic", "topic `", "`, which does not exist"},
    WaitForm{WaitKind::topics, "topics", "one of the topics `", "`, which does not exist"},
    WaitForm{WaitKind::topic_pattern, "topic_pattern", "a topic that matches `", "`"},
    WaitForm{WaitKind::first_record, "first_record", "the first record of ", ""},
    WaitForm{WaitKind::file_check, "file_check", "the check of the files of `", "`"},
    WaitForm{WaitKind::table_copy, "table_copy", "a copy of table `", "`"},
    WaitForm{WaitKind::input_table, "input_table", "table `", "`"},
    WaitForm{WaitKind::lookup, "lookup", "table `", "`"},
    WaitForm{WaitKind::lookup_retry, "lookup_retry", "rows that table `", "` lacks, as the hint LOOKUP demands"},
    WaitForm{WaitKind::registry, "registry", "the schema registry"},
    WaitForm{WaitKind::sink, "sink", "table `", "`"},
    WaitForm{WaitKind::outputs, "outputs", "its outputs, which cannot be written to"},
    WaitForm{WaitKind::stalled_output, "stalled_output", "`", "`, which takes no rows"},
    WaitForm{WaitKind::long_step, "long_step", "its thread, which is busy with one long step"},
    WaitForm{WaitKind::move, "move", "its state to be copied to ", ""},
    WaitForm{WaitKind::handover, "handover", "its handover to Flink"},
    WaitForm{WaitKind::owner_right, "owner_right", "its owner ", ""},
    WaitForm{WaitKind::safe_mode, "safe_mode", "node ", " to leave safe mode"}};
static_assert(kWaitForms.size() == static_cast<size_t>(WaitKind::safe_mode) + 1);
static_assert(std::ranges::is_sorted(kWaitForms, {}, &WaitForm::kind));

constexpr std::array<std::string_view, 3> kWarningKindNames = {"unknown", "job", "sink"};
constexpr std::array<std::string_view, 6> kRemedyNames = {"none", "retry", "skip", "skip_lost", "more_memory", "drop"};

const WaitForm& form_of(WaitKind kind) { return kWaitForms.at(static_cast<size_t>(kind)); }

bool has_form(std::string_view label, const WaitForm& form) {
  if (!form.after) return label == form.before;
  if (!label.starts_with(form.before)) return false;
  label.remove_prefix(form.before.size());
  if (!label.ends_with(*form.after)) return false;
  label.remove_suffix(form.after->size());
  // Either would end the name, so that more text could follow.
  return label.find('`') == std::string_view::npos && label.find(": ") == std::string_view::npos;
}

}  // namespace

std::string_view name_of(WaitKind kind) { return form_of(kind).name; }

WaitKind wait_kind_named(std::string_view name) {
  const auto* const form = std::ranges::find(kWaitForms, name, &WaitForm::name);
  return form == kWaitForms.end() ? WaitKind::unknown : form->kind;
}

JobWait JobWait::of(WaitKind kind, std::string name) {
  const WaitForm& form = form_of(kind);
  std::string text(form.before);
  if (form.after) text.append(name).append(*form.after);
  return {kind, std::move(name), std::move(text)};
}

std::string JobWait::summary() const {
  // That text also names the missing right, and quotes nothing.
  return kind == WaitKind::owner_right ? text : of(kind, name).text;
}

bool is_wait_summary(std::string_view label) {
  return std::ranges::any_of(kWaitForms, [&](const WaitForm& form) { return has_form(label, form); });
}

std::string text_of(const std::optional<JobWait>& wait) { return wait ? wait->text : ""; }

std::string_view name_of(WarningKind kind) { return kWarningKindNames.at(static_cast<size_t>(kind)); }

WarningKind warning_kind_named(std::string_view name) {
  const auto* const found = std::ranges::find(kWarningKindNames, name);
  if (found == kWarningKindNames.end()) return WarningKind::unknown;
  return static_cast<WarningKind>(found - kWarningKindNames.begin());
}

std::vector<std::string> texts_of(const std::vector<JobWarning>& warnings) {
  std::vector<std::string> out;
  out.reserve(warnings.size());
  for (const JobWarning& warning : warnings) out.push_back(warning.text);
  return out;
}

std::string_view name_of(JobRemedy remedy) { return kRemedyNames.at(static_cast<size_t>(remedy)); }

}  // namespace weir::service
