#pragma once
#include <memory>
#include <vector>

#include "base/util/result.h"
#include "processor/doc_row.h"
#include "processor/sql/binders/relation.h"
#include "processor/sql/syntax/ast.h"
#include "processor/table/table.h"

/// Tables with 'connector' = 'datagen'.
namespace weir::processor {

/// Applies the options to a table whose columns are bound; `columns` are their declarations. Its topic gets a name that
/// stands for the columns and options, so that a savepoint fits no table with other records.
Status bind_datagen(const ast::Name& name, const std::vector<const ast::Column*>& columns,
                    const std::vector<ast::Option>& options, Table& table);
/// For docs/use/sql.md.
std::vector<DocRow> datagen_option_docs();

/// The names in a computed column of such a table. Functions that read the clock or draw random numbers are allowed
/// there: each call becomes a field of the generated record, in a ROW that queries do not see.
class DatagenScope final : public Scope {
 public:
  /// The column that has to follow the declared ones.
  static TableColumn hidden_column();
  /// `columns` are the table's physical ones. Fields take their numbers from `next_number` on.
  DatagenScope(const Relation& columns, Table& table, int& next_number)
      : columns_(columns), table_(table), next_number_(next_number) {}
  Result<ExprPtr> resolve(const ast::Expr& e) override;
  Dialect dialect() const override { return columns_.dialect(); }

 private:
  ExprPtr add_field(const std::string& function, Type type);

  RelationScope columns_;
  Table& table_;
  int& next_number_;
};

}  // namespace weir::processor
