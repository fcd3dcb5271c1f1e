# adapters: the XA verbs on real databases. Independent of coordinators and logs.
add_library(assent_adapters_common STATIC
  common/app_held.cc common/commit_order.cc common/current_server.cc common/database_url.cc common/decimal.cc common/diagnosis.cc common/finishable.cc common/gtid_text.cc common/history.cc common/inspect.cc common/installation.cc common/kinds.cc common/branch_statements.cc
  common/own_vote_evidence.cc common/own_vote_sql.cc common/promoted_names.cc common/promotion.cc common/remedy.cc common/replica.cc common/seal.cc common/anchor.cc common/streamed.cc common/trial.cc common/url_parameters.cc common/xid.cc)
add_library(assent::adapters_common ALIAS assent_adapters_common)
target_link_libraries(assent_adapters_common PUBLIC assent::base PRIVATE assent::warnings)

add_subdirectory(postgres)
add_subdirectory(mysql)

# All adapters by name. Only the agent links this.
add_library(assent_adapters STATIC make_resource_manager.cc)
add_library(assent::adapters ALIAS assent_adapters)
target_link_libraries(assent_adapters PUBLIC assent::adapters_common
                      PRIVATE assent::postgres assent::mysql assent::warnings)
