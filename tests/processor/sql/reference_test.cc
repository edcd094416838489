#include "processor/sql/reference.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>

#include "tests/source_path.h"

namespace weir::processor {
namespace {

TEST(SqlReference, ThePagesAreUpToDate) {
  for (const std::string name : {"docs/use/sql.md", "docs/reference/functions.md", "docs/use/sinks.md"}) {
    std::ifstream file(source_path(name));
    const std::string page{std::istreambuf_iterator<char>(file), {}};
    auto updated = update_reference(page);
    ASSERT_TRUE(updated.ok()) << updated.error().message();
    EXPECT_TRUE(*updated == page) << name << " is out of date; run: weir sql --docs " << name;
  }
}

TEST(SqlReference, APageWithoutPlaceForTheTablesIsAnError) {
  EXPECT_EQ(update_reference("# SQL\n").code(), ErrorCode::malformed);
}

}  // namespace
}  // namespace weir::processor
