#include "tools/weir/startup_error.h"

#include <gtest/gtest.h>

namespace weir::main {
namespace {

TEST(StartupText, ASentenceStandsAlone) {
  EXPECT_EQ(startup_text(Error(ErrorCode::not_found, "log directory", "/data is not formatted")),
            "/data is not formatted");
  EXPECT_EQ(startup_text(Error(ErrorCode::invalid_config, "config", "unknown key foo.bar")), "unknown key foo.bar");
  EXPECT_EQ(startup_text(Error::complete(ErrorCode::busy_address, "lock", "/data/.lock: held by another process")),
            "/data/.lock: held by another process");
}

TEST(StartupText, AnythingElseKeepsItsPlaceAndPhrase) {
  for (const Error& error :
       {Error(ErrorCode::not_found, "log directory"), Error(ErrorCode::busy_address, "lock", "held by another process"),
        Error(ErrorCode::io_error, "journal write", "Input/output error")})
    EXPECT_EQ(startup_text(error), error.message());
}

}  // namespace
}  // namespace weir::main
