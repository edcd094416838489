find_package(Boost 1.74 CONFIG REQUIRED)
find_library(WEIR_SIMDJSON simdjson REQUIRED)
weir_library(weir_web COLD http live DEPS weir_service ${WEIR_SIMDJSON})
# A copy of Boost newer than Debian's may lie in /usr/local; headers only, used in .cc files alone.
target_include_directories(weir_web SYSTEM PRIVATE ${Boost_INCLUDE_DIRS})
target_compile_definitions(weir_web PRIVATE BOOST_ERROR_CODE_HEADER_ONLY BOOST_ASIO_NO_DEPRECATED)
include(ui.cmake)
