# The checks of the manual that need no node. The others are registered in tests/e2e.
find_program(WEIR_PYTHON NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(WEIR_PYTHON)
  add_test(NAME docs.links COMMAND ${WEIR_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/links_test.py)
  add_test(NAME docs.settings COMMAND ${WEIR_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/settings_page.py)
  add_test(NAME docs.own_topics COMMAND ${WEIR_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/own_topics_test.py)
  add_test(NAME docs.http COMMAND ${WEIR_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/http_page.py)
  set_tests_properties(docs.links docs.settings docs.own_topics docs.http PROPERTIES LABELS tidy)
endif()
