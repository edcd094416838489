# Writes the fragments of this folder to OUTPUT, as one stream of YAML documents in a C++ string.
file(GLOB fragments ${CMAKE_CURRENT_LIST_DIR}/*.yaml)
foreach(fragment ${fragments})
  file(READ ${fragment} text)
  string(APPEND all "---\n${text}\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"web/api/openapi.h\"\nconst char* const weir::web::kApiFragments = R\"fragments(${all})fragments\";\n")
