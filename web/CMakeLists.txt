add_compile_definitions(BOOST_ERROR_CODE_HEADER_ONLY)
include_directories(SYSTEM ${Boost_INCLUDE_DIRS})  # a newer copy than Debian's may lie in /usr/local
weir_library(weir_web WARM http live api DEPS weir_base ${WEIR_YAML})
set(api_fragments api http ../broker ../processor ../tools)  # tests/docs/http_page.py has the same folders
list(TRANSFORM api_fragments APPEND /*.openapi.yaml)
file(GLOB_RECURSE api_fragments CONFIGURE_DEPENDS ${api_fragments})
add_custom_command(OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/api_fragments.cc DEPENDS ${api_fragments} api/embed.cmake
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=api_fragments.cc "-DFRAGMENTS=${api_fragments}" -P ${CMAKE_CURRENT_SOURCE_DIR}/api/embed.cmake VERBATIM)
target_sources(weir_web PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/api_fragments.cc)
include(ui.cmake)
