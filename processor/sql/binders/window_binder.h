#pragma once
#include "base/util/result.h"
#include "processor/plan/plan.h"
#include "processor/sql/binders/relation.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor {

/// The size, slide, step, gap and offset of TUMBLE, HOP, CUMULATE or SESSION.
Result<WindowSpec> bind_window(const ast::WindowCall& w);
/// TUMBLE(time, size), HOP(time, slide, size) or SESSION(time, gap) in GROUP BY.
Result<WindowSpec> bind_group_window(const ast::Expr& call);

/// Whether a window can follow a column.
Status check_time(const ast::Name& name, const Relation::Column* time, const Relation& in, Catalog& catalog);
/// The column that DESCRIPTOR names.
Result<const Relation::Column*> time_column(const ast::Name& name, const Relation& in, Catalog& catalog);
/// The event time of a window's rows. For processing time, a new column with the job's clock.
ExprPtr window_time(const Relation::Column& time, Relation& in, Catalog& catalog);
/// Whether the windows of a row follow from its time alone.
bool assigns_windows(const ast::WindowCall& w);
/// The rows of `in`, the table of TUMBLE(…) or the like, with their windows.
Result<Relation> assign_windows(const ast::WindowCall& w, Relation in, Catalog& catalog);
/// Lets changing rows reach a window in step with the watermark (ops/held_changes.h).
void hold_changes(Relation& in, Catalog& catalog);

}  // namespace weir::processor
