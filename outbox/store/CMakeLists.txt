# outbox/store: the outbox and the inbox in an application's database.
set(schema_files mysql_common.sql mysql_inbox.sql mysql_outbox.sql postgres_inbox.sql postgres_outbox.sql)
list(TRANSFORM schema_files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/sql/)
add_custom_command(OUTPUT schema_files.cc VERBATIM
  DEPENDS ${schema_files} ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake
  COMMAND ${CMAKE_COMMAND} -D OUTPUT=${CMAKE_CURRENT_BINARY_DIR}/schema_files.cc
          -D HEADER=outbox/store/schema_files.h -D NAMESPACE=assent::outbox
          -P ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake ${schema_files})

# Links no adapter, so that assentctl can print the schema.
add_library(assent_outbox_schema STATIC ${CMAKE_CURRENT_BINARY_DIR}/schema_files.cc schema.cc)
add_library(assent::outbox_schema ALIAS assent_outbox_schema)
target_link_libraries(assent_outbox_schema PUBLIC assent::base PRIVATE assent::warnings)

add_library(assent_outbox_store STATIC
  lane_reader.cc message_changes.cc message_columns.cc message_queries.cc mysql_dialect.cc postgres_dialect.cc sql_runner.cc store.cc)
add_library(assent::outbox_store ALIAS assent_outbox_store)
target_link_libraries(assent_outbox_store PUBLIC assent::adapters_common assent::outbox_schema
                      PRIVATE assent::warnings)
