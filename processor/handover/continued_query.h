#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/handover/script_text.h"

namespace weir::processor {

/// Rewrites queries so that they leave out the rows that a job has written, although their tables begin earlier.
///
/// On each way from a query to a table, the window that is nearest to the query gets a filter. Windows before that one
/// stay whole, because an open hour needs its closed minutes. A way without a window reads from the held offsets. Views
/// on these ways are written out in place, as other queries may need all their rows.
class ContinuedQuery {
 public:
  using HeldOptions = std::map<std::string, std::vector<ast::Option>>;  // by table

  /// `script` must outlive it, and so must the views.
  ContinuedQuery(const ScriptText& script, HeldOptions held) : script_(script), held_(std::move(held)) {}
  void add(const ast::CreateView& view) { views_.push_back({&view.name, &view.columns, view.select.get()}); }

  /// The query with the rest of its statement. Errors: unsupported if that gets too long.
  Result<std::string> text(const ast::Select& query, int64_t written_until_ms);

 private:
  struct View {
    const ast::Name* name;
    const std::vector<ast::Name>* columns;
    const ast::Select* query;
  };

  std::string rewritten(const ast::Select& query);
  void edit(const ast::Select& query, ScriptText::Edits& edits);
  void edit(const ast::From& from, ScriptText::Edits& edits);
  void edit_name(const ast::From& from, ScriptText::Edits& edits);
  void filter_groups(const ast::Select& query, const std::string& window_end, ScriptText::Edits& edits) const;
  /// The end of the windows that the query itself groups by; empty if there are none.
  std::string grouped_window_end(const ast::Select& query) const;

  const ScriptText& script_;
  const HeldOptions held_;
  std::vector<View> views_;
  std::string is_new_;  // follows the end of a window
  size_t bytes_ = 0;
  int depth_ = 0;
};

}  // namespace weir::processor
