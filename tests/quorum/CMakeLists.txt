assent_test(NAME quorum_test LABEL unit unsanitized ONE_THREAD LIBS assent::quorum
  SOURCES progress_test.cc story.cc story_test.cc transcripts_test.cc)
