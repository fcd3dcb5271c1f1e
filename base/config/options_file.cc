// Options from a TOML file. The only file that includes toml++, which is costly to compile.
#include <toml++/toml.h>

#include <algorithm>

#include "base/config/options.h"
#include "base/config/path_text.h"
#include "base/config/toml_text.h"
#include "base/read_file.h"

namespace assent {
namespace {

std::string_view KindOf(const toml::node& node) {
  if (node.is_string()) return "a string";
  if (node.is_integer()) return "a whole number";
  if (node.is_floating_point()) return "a fraction";
  if (node.is_boolean()) return "true or false";
  if (node.is_array()) return "a list";
  if (node.is_table()) return "a table";
  return "a date or time";
}

// The texts for Option::Assign, or nothing if the node is of another type than the option.
std::optional<std::vector<std::string>> TextsOf(const toml::node& node, const Option& option) {
  if (option.is_list()) {
    const toml::array* list = node.as_array();
    if (!list) return std::nullopt;
    std::vector<std::string> texts;
    for (const toml::node& element : *list) {
      if (!element.is_string()) return std::nullopt;
      texts.push_back(element.as_string()->get());
    }
    return texts;
  }
  if (KindOf(node) != option.TypeInWords() &&
      !(node.is_integer() && option.TypeInWords().starts_with("a whole number"))) {
    return std::nullopt;
  }
  if (const auto* text = node.as_string()) return std::vector{text->get()};
  if (const auto* number = node.as_integer()) return std::vector{std::to_string(number->get())};
  if (const auto* flag = node.as_boolean())
    return std::vector{std::string(*flag ? "true" : "false")};
  return std::nullopt;
}

}  // namespace

// Fills options from TOML tables.
struct OptionSet::FileReader {
  const std::string& path;
  ParseResult* result;

  std::string At(size_t line) const { return path + ":" + std::to_string(line) + ": "; }
  std::string At(const toml::node& node) const { return At(node.source().begin.line); }

  void Read(const toml::table& table, OptionSet* set) {
    for (auto&& [key, node] : table) {
      std::string name(key.str());
      auto tables = std::find_if(set->tables_.begin(), set->tables_.end(),
                                 [&](const Tables& t) { return t.name == name; });
      if (tables != set->tables_.end()) {
        ReadRows(node, &*tables);
      } else if (Option* option = set->Find(name)) {
        ReadOption(node, option);
      } else {
        result->problems.push_back(At(key.source().begin.line) + name + ": no such key" +
                                   set->Suggestion(name, &Option::name));
      }
    }
  }

  void ReadOption(const toml::node& node, Option* option) {
    auto texts = TextsOf(node, *option);
    if (!texts) {
      option->set_tried(true);
      result->problems.push_back(At(node) + option->name() + ": expected " +
                                 std::string(option->TypeInWords()) + ", got " +
                                 std::string(KindOf(node)) + "; write it like " + option->name() +
                                 " = " + option->SampleText());
      return;
    }
    if (auto problem = option->Assign(*texts)) result->problems.push_back(At(node) + *problem);
  }

  void ReadRows(const toml::node& node, Tables* tables) {
    const toml::array* rows = node.as_array();
    bool all_tables = rows != nullptr;
    for (size_t i = 0; all_tables && i < rows->size(); ++i) all_tables = (*rows)[i].is_table();
    if (!all_tables) {
      tables->tried = true;
      result->problems.push_back(At(node) + tables->name + ": expected tables; write [[" +
                                 tables->name + "]] on a line of its own, its keys below");
      return;
    }
    tables->rows.clear();
    tables->resize(rows->size());
    for (size_t i = 0; i < rows->size(); ++i) {
      auto& row = tables->rows.emplace_back(std::make_unique<OptionSet>(tables->name, ""));
      tables->describe(i, *row);
      Read(*(*rows)[i].as_table(), row.get());
      for (const Option& option : row->options_) {
        if (auto missing = option.Missing()) {
          result->problems.push_back(At((*rows)[i]) + "[[" + tables->name + "]]: " + *missing);
        }
      }
    }
  }

  // The file is no TOML: what is wrong on `line`, and how its key is written.
  void Refuse(const std::string& text, size_t line, const std::string& what, OptionSet* set) {
    const TomlLine there = LineOf(text, line);
    // Both the parser's message and the example would quote parts of a password.
    if (there.key == "url" && what.find(';') == std::string::npos) {
      result->problems.push_back(At(line) + "url: not valid TOML; write it like url = '...'");
      return;
    }
    std::string remedy;
    if (!there.key.empty()) remedy = "; write it like " + Example(there, set);
    result->problems.push_back(At(line) + (there.key.empty() ? "" : there.key + ": ") + what +
                               (what.find(';') == std::string::npos ? remedy : ""));
  }

  // The key with the value that stands there, if all that it lacks is quotes; else a sample.
  static std::string Example(const TomlLine& there, OptionSet* set) {
    const std::string_view value = std::string_view(there.value).substr(0, there.value.find(" #"));
    const bool bare = !value.empty() && value.find_first_of("\"'[]{}\\,") == std::string::npos;
    auto write = [&](const Option& option) {
      const bool text = bare && option.TypeInWords() == "a string";
      return there.key + " = " + (text ? "\"" + std::string(value) + "\"" : option.SampleText());
    };
    if (const Option* option = set->Find(there.key)) return write(*option);
    for (const Tables& tables : set->tables_) {
      OptionSet fields(tables.name, "");
      tables.describe_sample(fields);
      if (const Option* option = fields.Find(there.key)) return write(*option);
    }
    return there.key + " = \"text\"";
  }
};

bool OptionSet::ReadFile(const std::string& path, ParseResult* result) {
  if (auto problem = NotAPath(path)) {
    result->problems.push_back("config file \"" + path + "\" " + *problem);
    return false;
  }
  Result<std::string> saved = assent::ReadFile("config file", path);
  if (!saved.ok()) {
    result->problems.push_back(saved.status().message());
    return false;
  }
  FileReader reader{path, result};
  TomlText plain = PlainToml(*saved);
  if (plain.line > 0) {
    reader.Refuse(plain.text, plain.line, plain.problem, this);
    return false;
  }
  try {
    toml::table table = toml::parse(plain.text, path);
    reader.Read(table, this);
  } catch (const toml::parse_error& error) {
    std::string what = "not valid TOML: " + std::string(error.description());
    if (what.find("redefine") != std::string::npos) what += "; keep one of the two";
    reader.Refuse(plain.text, error.source().begin.line, what, this);
    return false;
  }
  return true;
}

}  // namespace assent
