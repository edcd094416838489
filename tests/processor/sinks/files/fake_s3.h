#pragma once
#include <functional>
#include <map>
#include <string>

#include "base/objects/store.h"
#include "base/text/url_text.h"

namespace weir::processor {

/// A bucket in memory. No request leaves the process.
struct FakeS3 {
  struct Upload {
    std::string name;
    std::map<int, std::string> parts{};
  };
  std::map<std::string, std::string> objects;
  std::map<std::string, Upload> uploads;
  int begun = 0;

  /// `fails` is asked before and after each request.
  std::unique_ptr<objects::DraftStore> store(const std::function<bool()>& fails) {
    s3::Place place;
    place.url.target = "/";
    const auto send = [this, fails](const HttpRequest& request) -> Result<HttpReply> {
      if (fails()) return ErrorCode::connection_failed;
      HttpReply reply;
      reply.body = serve(request);
      reply.status = reply.body.starts_with("<Error>") ? 404 : 200;
      reply.etag = "etag";
      if (fails()) return ErrorCode::connection_failed;
      return reply;
    };
    return objects::make_s3_store({s3::Bucket(place, send)}, {.retries = false});
  }

 private:
  static std::string tag(const std::string& name, const std::string& text) {
    return "<" + name + ">" + text + "</" + name + ">";
  }

  std::string list(const std::string& query) const {
    std::string entries;
    if (query.ends_with("uploads=")) {
      for (const auto& [id, upload] : uploads) entries += tag("Upload", tag("Key", upload.name) + tag("UploadId", id));
      return tag("ListMultipartUploadsResult", entries);
    }
    for (const auto& [name, bytes] : objects)
      if (name.starts_with(query_value(query, "prefix")))
        entries += tag("Contents", tag("Key", name) + tag("LastModified", "2024-01-01T00:00:00.000Z"));
    return tag("ListBucketResult", entries);
  }

  std::string serve(const HttpRequest& request) {
    const std::string& target = request.url.target;
    const size_t mark = target.find('?');
    const std::string name = path_decode(target.substr(1, mark - 1)),
                      query = mark == target.npos ? "" : target.substr(mark + 1);
    if (name.empty()) return list(query);
    if (query == "uploads=") {
      uploads[std::to_string(++begun)] = {name};
      return tag("InitiateMultipartUploadResult", tag("UploadId", std::to_string(begun)));
    }
    if (const std::string id = query_value(query, "uploadId"); !id.empty()) {
      if (!uploads.contains(id)) return tag("Error", tag("Code", "NoSuchUpload"));
      if (request.method == "PUT") {
        uploads[id].parts[std::stoi(query_value(query, "partNumber"))] = *request.body;
        return "";
      }
      const auto upload = uploads.extract(id);
      if (request.method == "DELETE") return "";
      objects[name].clear();
      for (const auto& [number, bytes] : upload.mapped().parts) objects[name] += bytes;
      return tag("CompleteMultipartUploadResult", "");
    }
    if (request.method == "PUT") {
      objects[name] = *request.body;
      return "";
    }
    if (request.method == "DELETE") {
      objects.erase(name);
      return "";
    }
    if (!objects.contains(name)) return tag("Error", tag("Code", "NoSuchKey"));
    for (const auto& [header, value] : request.headers)
      if (header == "range") return objects[name].substr(0, 1);
    return objects[name];
  }
};

}  // namespace weir::processor
