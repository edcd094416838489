#include "tools/services/console/output.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

namespace weir::console {
namespace {

class OutputTest : public testing::Test {
 protected:
  using State = service::BodyStream::State;
  using Piece = std::pair<std::string, State>;

  Piece next() {
    const auto piece = std::make_shared<std::promise<Piece>>();
    replies.at(0).stream->next([piece](std::string bytes, State state) {
      piece->set_value({std::move(bytes), state});
    });
    return piece->get_future().get();
  }

  std::vector<service::Reply> replies;
  const std::shared_ptr<Output> output = std::make_shared<Output>(
      [this](service::Reply reply) { replies.push_back(std::move(reply)); });
};

TEST_F(OutputTest, AnErrorIsTheResponseUntilOneHasBegun) {
  output->end(Error::complete(ErrorCode::invalid_argument, "cli", "wrong"));
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].status, 400);
  EXPECT_THAT(replies[0].body, testing::HasSubstr("wrong"));
}

TEST_F(OutputTest, WorkThatEndsWithoutAResponseStillGivesOne) {
  output->end({});
  EXPECT_EQ(replies.at(0).status, 503);
}

TEST_F(OutputTest, ALaterErrorBreaksTheBodyOff) {
  output->begin({});
  output->write("a");
  EXPECT_EQ(next(), Piece("a", State::more));
  output->write("b");
  output->end(ErrorCode::io_error);
  EXPECT_EQ(next(), Piece("b", State::failed));
  EXPECT_EQ(replies.size(), 1U);
}

TEST_F(OutputTest, ACancelledBodyIsNotComplete) {
  output->begin({});
  output->cancel();
  output->end({});
  EXPECT_EQ(next().second, State::failed);
}

TEST_F(OutputTest, TheWriterWaitsForTheReader) {
  output->begin({});
  const std::string line(Output::kBufferBytes / 4, 'x');
  const auto writer = std::async(std::launch::async, [&] {
    for (int i = 0; i < 100; ++i) output->write(line);
    output->end({});
  });
  size_t total = 0;
  Piece piece{"", State::more};
  while (piece.second == State::more) {
    piece = next();
    EXPECT_LE(piece.first.size(), Output::kBufferBytes + line.size());
    total += piece.first.size();
  }
  EXPECT_EQ(piece.second, State::ended);
  EXPECT_EQ(total, 100 * line.size());
}

TEST_F(OutputTest, AReaderThatLeavesReleasesTheWriter) {
  output->begin({});
  ASSERT_TRUE(output->write(std::string(Output::kBufferBytes + 1, 'x')));
  auto written = std::async(std::launch::async, [&] { return output->write("more"); });
  replies.clear();
  EXPECT_FALSE(written.get());
  EXPECT_TRUE(output->cancelled());
}

}  // namespace
}  // namespace weir::console
