// Part of the precompiled headers of tests (cmake/AssentPrecompile.cmake), and never run. The
// templates that it uses are instantiated there once, and not again in each test.
#pragma once

inline void UseJson(nlohmann::json json, const std::string& text) {
  json = nlohmann::json::parse(json.dump(), nullptr, false);
  json = nlohmann::json::parse(text);
  json = {{"text", text}, {"number", 1}};
  json["text"].push_back(json[0].at("text").get<std::string>());
  for (const auto& item : json.items()) EXPECT_TRUE(item.value().contains("text")) << json;
  EXPECT_EQ(json, json);
  EXPECT_EQ(json, text);
  EXPECT_EQ(json, 1);
  EXPECT_EQ(json, true);
}

inline void UseRegex(const std::string& text) {
  std::smatch match;
  const std::regex pattern(text);
  EXPECT_TRUE(std::regex_search(text, match, pattern) || std::regex_match(text, match, pattern));
  EXPECT_EQ(std::regex_replace(text, pattern, ""), match[1].str());
}

inline void UseContainers(std::vector<std::string> texts, std::map<std::string, std::string> map,
                          std::set<std::string> set, std::optional<std::string> maybe) {
  texts = {"", *maybe};
  texts.push_back(texts[0] + "" + std::to_string(texts.size()));
  texts.push_back(texts[0]);
  texts.insert(texts.end(), set.begin(), set.end());
  map = {{"", map[texts[0]]}};
  map.erase(map[""]);
  set.insert(texts[0]);
  EXPECT_EQ(texts, texts);
  EXPECT_EQ(map, map);
  EXPECT_EQ(set, set);
  EXPECT_EQ(maybe, maybe);
}

inline void UseMatchers(const std::vector<std::string>& texts) {
  using namespace testing;
  EXPECT_EQ(texts.size(), 1u);
  EXPECT_EQ(texts[0], "");
  EXPECT_THAT(texts[0], HasSubstr(""));
  EXPECT_THAT(texts[0], Not(HasSubstr("")));
  EXPECT_THAT(texts[0], AllOf(HasSubstr(""), HasSubstr("")));
  EXPECT_THAT(texts[0], StartsWith(""));
  EXPECT_THAT(texts[0], ContainsRegex(""));
  EXPECT_THAT(texts, IsEmpty());
  EXPECT_THAT(texts, ElementsAre("", texts[0]));
  EXPECT_THAT(texts, UnorderedElementsAre("", texts[0]));
  EXPECT_THAT(texts, Contains(HasSubstr("")));
}

inline void UseThreads(const std::function<void()>& work, const std::filesystem::path& path) {
  std::vector<std::thread> threads;
  threads.emplace_back(work);
  std::promise<void> done;
  done.get_future().wait_for(std::chrono::seconds(1));
  std::async(std::launch::async, work).get();
  for (const auto& entry : std::filesystem::directory_iterator(path / "")) {
    EXPECT_EQ(entry.path().string(), "");
  }
}
