# Writes the files in the list FRAGMENTS to OUTPUT, as one stream of YAML documents in a C++ string.
foreach(fragment ${FRAGMENTS})
  file(READ ${fragment} text)
  string(APPEND all "---\n${text}\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"web/api/openapi.h\"\nconst char* const weir::web::kApiFragments = R\"fragments(${all})fragments\";\n")
