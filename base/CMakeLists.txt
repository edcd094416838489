include(wire/tables/generate.cmake)
weir_library(weir_base
  HOT util text cluster io io/posix io/uring io/backends wire ${WEIR_LAYOUTS}_hot metrics service tls schema
  WARM wire/records ${WEIR_LAYOUTS}_warm config views http auth objects objects/s3 former
  COLD ${WEIR_LAYOUTS}_cold
  DEPS ${WEIR_CCTZ} ${WEIR_CRYPTO} ${WEIR_EXPAT} ${WEIR_ISAL} ${WEIR_LIBURING} ${WEIR_LZ4} ${WEIR_PROTOBUF} ${WEIR_RE2} ${WEIR_SIMDJSON}
       ${WEIR_SNAPPY} ${WEIR_SSL} ${WEIR_XXHASH} ${WEIR_ZLIB} ${WEIR_ZSTD} dl)
configure_file(util/version.cc.in version.cc @ONLY)
target_sources(weir_base PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/version.cc)
