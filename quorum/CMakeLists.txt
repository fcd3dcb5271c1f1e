# quorum: the voting protocol of three-phase commit. Pure.
add_library(assent_quorum STATIC progress.cc proposer.cc voter.cc)
add_library(assent::quorum ALIAS assent_quorum)
target_link_libraries(assent_quorum PUBLIC assent::base PRIVATE assent::warnings)
