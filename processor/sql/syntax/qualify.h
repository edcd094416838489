#pragma once
#include <memory>

#include "processor/sql/syntax/ast.h"

namespace weir::processor {

/// SELECT … QUALIFY condition, as SELECT * FROM (SELECT …) WHERE condition.
std::unique_ptr<ast::Select> qualified(std::unique_ptr<ast::Select> select, ast::ExprPtr condition);

}  // namespace weir::processor
