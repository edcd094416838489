# What `cmake --install` puts below its prefix. tools/package starts from the same files.
include(GNUInstallDirs)

install(TARGETS weir)
if(TARGET weir-lab)
  install(TARGETS weir-lab OPTIONAL)  # `weir sim` looks for it in its own directory
endif()
install(FILES packaging/weir.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES packaging/server.properties DESTINATION ${CMAKE_INSTALL_DATADIR}/weir)
install(FILES README.md LICENSE TYPE DOC)
install(FILES CHANGELOG.md TYPE DOC OPTIONAL)
install(DIRECTORY docs examples TYPE DOC USE_SOURCE_PERMISSIONS PATTERN __pycache__ EXCLUDE)
