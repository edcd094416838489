#include "replication/controller/metadata_loss.h"

#include <gtest/gtest.h>

#include "replication/quorum/election.h"

namespace weir::replication {
namespace {

TEST(MetadataLoss, IsPendingFromALeapOfTheEpochUntilTheNumbersAreSkipped) {
  MetadataLoss loss;
  EXPECT_FALSE(loss.pending(3 * kAdmissionLeap)) << "a cluster may be founded in any epoch";
  loss.on_committed({}, 7);
  EXPECT_FALSE(loss.pending(50));
  EXPECT_TRUE(loss.pending(7 + kAdmissionLeap));
  loss.on_committed({}, 7 + kAdmissionLeap);
  EXPECT_TRUE(loss.pending(8 + kAdmissionLeap)) << "that controller died too early";
  loss.on_committed(skip_lost_numbers(MetadataImage{}), 8 + kAdmissionLeap);
  EXPECT_FALSE(loss.pending(9 + kAdmissionLeap));
}

}  // namespace
}  // namespace weir::replication
