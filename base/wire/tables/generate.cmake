# The messages are generated while CMake configures, so that their headers exist before anything is compiled or precompiled.
# A change of a table makes CMake configure again. WEIR_LAYOUTS is the common beginning of the paths of the folders with the generated sources.
file(GLOB wire_tables CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*.txt ${CMAKE_CURRENT_LIST_DIR}/*.py ${CMAKE_CURRENT_LIST_DIR}/../apis.def)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${wire_tables})
execute_process(COMMAND ${Python_EXECUTABLE} -B ${CMAKE_CURRENT_LIST_DIR}/generate.py ${CMAKE_BINARY_DIR}/generated COMMAND_ERROR_IS_FATAL ANY)
target_include_directories(weir_flags INTERFACE ${CMAKE_BINARY_DIR}/generated)
set(WEIR_LAYOUTS ${CMAKE_BINARY_DIR}/generated/base/wire/layouts)
