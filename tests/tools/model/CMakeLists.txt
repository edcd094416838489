# The commands that move and restore data, in seeded histories on simulated clusters. README.md explains it.
weir_test(weir_model_tests DIRS . DEPS weir_cli weir_local weir_sim OPTIMIZE LONG Model.SeedsKeepTheRule
  NO_ASAN "ASan cannot follow the switches between the stacks of fibers"
  SOURCES application.cc backup_commands.cc backup_history.cc blocking_socket.cc fibers.cc machines.cc move_history.cc requests.cc
          running_consumer.cc scene.cc site.cc system_calls.cc)
if(NOT TARGET weir_model_tests)
  return()
endif()
file(STRINGS system_calls.cc wrapped REGEX "^WEIR_WRAP")
list(TRANSFORM wrapped REPLACE "^WEIR_WRAP\\(\"([^\"]+)\".*" "LINKER:--wrap=\\1")
target_link_options(weir_model_tests PRIVATE ${wrapped})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS system_calls.cc)

add_test(NAME model.all_seeds COMMAND weir_model_tests --gtest_filter=Model.SeedsKeepTheRule)
set_tests_properties(model.all_seeds PROPERTIES LABELS "sim;full" ENVIRONMENT WEIR_MODEL_SEEDS=1-300 TIMEOUT 7200)
