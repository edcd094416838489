#pragma once
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <thread>

#include "base/io/os_socket.h"
#include "processor/sinks/cassandra/protocol.h"

namespace weir::processor::cassandra {

template <class T>
std::string wire(T number) {
  std::string out;
  put_number(out, number);
  return out;
}
inline std::string short_text(const std::string& text) { return wire<uint16_t>(text.size()) + text; }
inline std::string response_frame(Opcode opcode, const std::string& body, uint8_t flags = 0) {
  return "\x84" + wire(flags) + wire<uint16_t>(0) + wire(opcode) + wire<uint32_t>(body.size()) + body;
}
inline std::string error_frame(uint32_t code, const std::string& text = "no") {
  return response_frame(Opcode::error, wire(code) + short_text(text));
}
inline std::string column_specs(size_t count, const std::string& type) {
  std::string out = short_text("ks") + short_text("t");
  while (count-- > 0) out += short_text("c") + type;
  return out;
}
inline std::string rows_frame(int columns, const Rows& rows) {
  std::string body = wire(2) + wire(1) + wire(columns) + column_specs(columns, wire(CqlKind::blob)) +
                     wire<int>(rows.size());
  for (const auto& row : rows)
    for (const std::string& cell : row) put_bytes(body, cell);
  return response_frame(Opcode::result, body);
}
inline std::string prepared_frame(const std::string& id, int variables, const std::string& type) {
  return response_frame(Opcode::result,
                        wire(4) + short_text(id) + wire(1) + wire(variables) + wire(0) + column_specs(variables, type));
}

/// The table ks.t (k text PRIMARY KEY, v text), and the faults of its cluster.
struct MockData {
  struct Cell {
    int64_t timestamp_us = 0;
    bool deleted = false;
    std::string value;
    auto operator<=>(const Cell&) const = default;  // the greater one wins
  };
  std::mutex mutex;
  std::map<std::string, Cell> cells;
  std::map<std::string, std::string, std::greater<>> outputs;  // write times by epoch
  Rows columns = {{"k", "partition_key", "text"}, {"v", "regular", "text"}};
  std::string password;
  std::deque<uint32_t> errors;  // for the next rows
  std::string error_text = "no";
  bool allows_outputs = true;
  int64_t now_ms = 1'000'000;
  int generation = 1, rows_received = 0;

  /// "KEY=VALUE KEY=VALUE "
  std::string table() const {
    std::string out;
    for (const auto& [key, cell] : cells) out += cell.deleted ? "" : key + "=" + cell.value + " ";
    return out;
  }
};

class MockNode {
 public:
  explicit MockNode(MockData& data) : data_(data) {}
  ~MockNode() {
    ::shutdown(listener_.fd, SHUT_RDWR);
    acceptor_.join();
    hang_up();
  }
  std::string address() const { return io::local_endpoint_of(listener_.fd).to_string(); }
  void hang_up() {
    const std::lock_guard lock(data_.mutex);
    for (const io::OwnedFd& client : clients_) ::shutdown(client.fd, SHUT_RDWR);
  }
  std::atomic<bool> silent = false;

 private:
  void accept() {
    for (int fd = 0; (fd = ::accept(listener_.fd, nullptr, nullptr)) >= 0;) {
      const std::lock_guard lock(data_.mutex);
      io::set_connection_options(clients_.emplace_back(fd).fd);
      servers_.emplace_back([this, fd] { serve(fd); });
    }
  }

  void serve(int fd) {
    for (uint8_t header[kHeaderBytes]; ::recv(fd, header, sizeof header, MSG_WAITALL) == sizeof header;) {
      std::string body(load_be<uint32_t>(header + 5), '\0');
      if (::recv(fd, body.data(), body.size(), MSG_WAITALL) != std::ssize(body) || silent) continue;
      const std::string out = respond(static_cast<Opcode>(header[4]), body).replace(2, 2, as_string({header + 2, 2}));
      ::send(fd, out.data(), out.size(), MSG_NOSIGNAL);
    }
  }

  std::string respond(Opcode opcode, const std::string& body) {
    const std::lock_guard lock(data_.mutex);
    if (opcode == Opcode::startup)
      return response_frame(data_.password.empty() ? Opcode::ready : Opcode::authenticate, "");
    if (opcode == Opcode::auth_response)
      return body.ends_with('\0' + data_.password) ? response_frame(Opcode::auth_success, "") : error_frame(0x100);
    if (!data_.allows_outputs && body.find("weir_outputs") != std::string::npos) return error_frame(0x2100);
    if (opcode == Opcode::query) return rows_frame(3, body.ends_with("ks" + wire(1) + "t") ? data_.columns : Rows());
    if (opcode == Opcode::prepare)
      return prepared_frame(body.substr(4), std::ranges::count(body.substr(4), '?'), wire(CqlKind::text));
    const uint8_t* bytes = as_bytes(body).data();
    const std::string statement = body.substr(2, load_be<uint16_t>(bytes));
    std::vector<std::string> values(std::ranges::count(statement, '?'));
    size_t at = statement.size() + 7;
    for (std::string& value : values) at += 4 + (value = body.substr(at + 4, load_be<uint32_t>(bytes + at))).size();
    return execute(statement, values, at < body.size() ? load_be<int64_t>(bytes + at) : 0);
  }

  std::string execute(const std::string& statement, const std::vector<std::string>& values, int64_t timestamp_us) {
    if (statement.find("system.local") != std::string::npos)
      return rows_frame(3, {{wire(data_.now_ms), address(), wire(data_.generation)}});
    if (statement.starts_with("SELECT")) {
      Rows rows;
      for (const auto& [epoch, time] : data_.outputs)
        if (rows.size() < 2) rows.push_back({epoch, time});
      return rows_frame(2, rows);
    }
    if (values.size() == 3) data_.outputs[values[1]] = values[2];
    if (values.size() == 1 || values.size() == 2) {
      ++data_.rows_received;
      if (values[0].empty()) return error_frame(0x2200);
      if (!data_.errors.empty()) {
        const uint32_t code = data_.errors.front();
        data_.errors.pop_front();
        return error_frame(code, data_.error_text);
      }
      MockData::Cell& cell = data_.cells[values[0]];
      if (data_.columns[1][2].starts_with("list<") && cell.timestamp_us == timestamp_us) cell.value += values.back();
      cell = std::max(cell, {timestamp_us, values.size() == 1, values.back()});
    }
    return response_frame(Opcode::result, wire(1));
  }

  MockData& data_;
  const io::OwnedFd listener_{io::open_listener({"127.0.0.1", 0}, io::Blocking::yes).value()};
  std::deque<io::OwnedFd> clients_;
  std::vector<std::jthread> servers_;
  std::thread acceptor_{[this] { accept(); }};
};

}  // namespace weir::processor::cassandra
