# base/health: the health model that assentctl, the console and the metrics share.
add_library(assent_health STATIC assess.cc cluster_state.cc report.cc)
add_library(assent::health ALIAS assent_health)
target_link_libraries(assent_health
  PUBLIC assent::base assent::proto PRIVATE nlohmann_json::nlohmann_json assent::warnings)
