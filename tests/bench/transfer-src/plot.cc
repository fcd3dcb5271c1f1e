#include "tests/bench/transfer-src/plot.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <map>
#include <utility>

namespace assent::bench {
namespace {

// In pixels. The image is kWidth by kHeight.
constexpr double kWidth = 800;
constexpr double kHeight = 420;
constexpr double kLeft = 64;
constexpr double kRight = 560;  // The mode labels are to the right of it.
constexpr double kTop = 76;
constexpr double kBottom = 364;
constexpr double kLabelX = kRight + 28;
constexpr double kLabelDistance = 19;
constexpr double kTickDistance = 24;  // Wider than a number of two digits.

// One line's colour on a light and on a dark background.
struct Colour {
  const char* light;
  const char* dark;
};
// Indexed by a mode's position in Modes(), so that it has the same colour in every plot.
constexpr std::array<Colour, 10> kColours = {{{"#1f2328", "#f0f6fc"},
                                              {"#6e7781", "#9198a1"},
                                              {"#9a6700", "#d29922"},
                                              {"#1b7c83", "#39c5cf"},
                                              {"#a40e26", "#ff7b72"},
                                              {"#0969da", "#58a6ff"},
                                              {"#bc4c00", "#f0883e"},
                                              {"#8250df", "#bc8cff"},
                                              {"#1a7f37", "#3fb950"},
                                              {"#bf3989", "#f778ba"}}};

constexpr char kStyle[] =
    "  text { font: 14px system-ui, sans-serif; fill: #1f2328; }\n"
    "  .title { font-size: 17px; font-weight: 600; }\n"
    "  .soft { fill: #59636e; }\n"
    "  .number { text-anchor: end; }\n"
    "  .middle { text-anchor: middle; }\n"
    "  .ground { fill: #ffffff; }\n"
    "  .grid { stroke: #d1d9e0; }\n"
    "  .line { fill: none; stroke-width: 2.5; stroke-linejoin: round; }\n"
    "  .lead { stroke-width: 1; }\n";
constexpr char kDarkStyle[] =
    "    text { fill: #f0f6fc; }\n"
    "    .soft { fill: #9198a1; }\n"
    "    .ground { fill: #0d1117; }\n"
    "    .grid { stroke: #3d444d; }\n";

struct Point {
  int concurrency = 0;
  double per_second = 0;
  double x = 0;
  double y = 0;
};
struct Series {
  std::string mode;
  size_t colour = 0;
  std::vector<Point> points;  // By concurrency.
};

std::string Whole(double value) {
  char text[32];
  std::snprintf(text, sizeof text, "%.0f", value);
  return text;
}

std::string Pixels(double value) {
  char text[32];
  std::snprintf(text, sizeof text, "%.1f", value);
  return text;
}

// The grid step, 1, 2 or 5 times a power of ten, of an axis that ends above `highest` after four to
// ten steps.
double StepFor(double highest) {
  double step = 1;
  for (double power = 1;; power *= 10) {
    for (double times : {1.0, 2.0, 5.0}) {
      step = times * power;
      if (highest / step <= 8) return step;
    }
  }
}

size_t ColourOf(const std::string& mode) {
  const std::vector<Mode>& modes = Modes();
  auto it =
      std::find_if(modes.begin(), modes.end(), [&](const Mode& one) { return one.name == mode; });
  return static_cast<size_t>(it - modes.begin()) % kColours.size();
}

// In the order of the table.
std::vector<Series> SeriesOf(const std::vector<Line>& lines) {
  std::vector<Series> all;
  for (const Line& line : lines) {
    auto it = std::find_if(all.begin(), all.end(),
                           [&](const Series& series) { return series.mode == line.mode; });
    if (it == all.end()) it = all.insert(all.end(), {line.mode, ColourOf(line.mode), {}});
    it->points.push_back({line.concurrency, std::round(line.per_second)});
  }
  return all;
}

class Picture {
 public:
  Picture(std::vector<Series> all, const std::string& conditions)
      : all_(std::move(all)), conditions_(conditions) {
    Place();
  }
  std::string Text() const {
    return Head() + Style() + Words() + Scales() + Lines() + Labels() + "</svg>\n";
  }

 private:
  void Place() {
    double highest = 0;
    for (const Series& series : all_) {
      for (const Point& point : series.points) {
        highest = std::max(highest, point.per_second);
        columns_[point.concurrency] = 0;
      }
    }
    step_ = StepFor(highest);
    top_value_ = step_ * std::max(1.0, std::ceil(highest / step_));
    // Each doubling takes the same space.
    const double first = columns_.empty() ? 0 : std::log2(columns_.begin()->first);
    const double last = columns_.empty() ? 0 : std::log2(columns_.rbegin()->first);
    for (auto& [concurrency, x] : columns_) {
      const double part = last > first ? (std::log2(concurrency) - first) / (last - first) : 0.5;
      x = kLeft + 20 + part * (kRight - kLeft - 20);
    }
    for (Series& series : all_) {
      for (Point& point : series.points) {
        point.x = columns_[point.concurrency];
        point.y = Y(point.per_second);
      }
    }
  }
  double Y(double per_second) const { return kBottom - per_second / top_value_ * (kBottom - kTop); }

  static std::string Head() {
    const std::string width = Whole(kWidth);
    const std::string height = Whole(kHeight);
    return "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"" + width + "\" height=\"" + height +
           "\" viewBox=\"0 0 " + width + " " + height +
           "\" role=\"img\" aria-labelledby=\"title desc\">\n";
  }
  std::string Title() const { return "Committed transfers per second"; }
  // The title and the description, also for screen readers.
  std::string Words() const {
    std::string text = "<title id=\"title\">" + Title() + "</title>\n<desc id=\"desc\">";
    if (!conditions_.empty()) text += "With " + conditions_ + ". ";
    text += "Transfers per second of each mode, by the number of concurrent workers.";
    for (const Series& series : all_) {
      text += "\n" + series.mode + ":";
      const char* before = " ";
      for (const Point& point : series.points) {
        text += before + Whole(point.per_second) + " at " + std::to_string(point.concurrency);
        before = ", ";
      }
      text += ".";
    }
    return text + "</desc>\n";
  }
  std::string Style() const {
    std::string light = kStyle;
    std::string dark = kDarkStyle;
    for (const Series& series : all_) {
      const std::string name = "c" + std::to_string(series.colour);
      auto rules = [&name](const char* colour) {
        return "." + name + " { stroke: " + colour + "; } circle." + name + " { fill: " + colour +
               "; }\n";
      };
      light += "  " + rules(kColours[series.colour].light);
      dark += "    " + rules(kColours[series.colour].dark);
    }
    return "<style>\n" + light + "  @media (prefers-color-scheme: dark) {\n" + dark +
           "  }\n</style>\n";
  }
  std::string Scales() const {
    std::string text = "<rect class=\"ground\" width=\"100%\" height=\"100%\" rx=\"6\"/>\n";
    text += At("title", 20, 30, Title());
    text += At("soft", 20, 52, conditions_);
    for (double value = 0; value <= top_value_ * 1.001; value += step_) {
      const std::string y = Pixels(Y(value));
      text +=
          "<path class=\"grid\" d=\"M" + Whole(kLeft) + " " + y + "H" + Whole(kRight) + "\"/>\n";
      text += At("soft number", kLeft - 8, Y(value) + 5, Whole(value));
    }
    double free_from = 0;
    for (const auto& [concurrency, x] : columns_) {
      if (x < free_from) continue;
      free_from = x + kTickDistance;
      text += At("soft middle", x, kBottom + 20, std::to_string(concurrency));
    }
    return text + At("soft middle", (kLeft + 20 + kRight) / 2, kBottom + 42, "concurrent workers");
  }
  std::string Lines() const {
    std::string text;
    for (const Series& series : all_) {
      const std::string name = "c" + std::to_string(series.colour);
      std::string path;
      std::string dots;
      for (const Point& point : series.points) {
        path += (path.empty() ? "M" : "L") + Pixels(point.x) + " " + Pixels(point.y);
        dots += "<circle class=\"" + name + "\" cx=\"" + Pixels(point.x) + "\" cy=\"" +
                Pixels(point.y) + "\" r=\"4\"/>\n";
      }
      text += "<path class=\"line " + name + "\" d=\"" + path + "\"/>\n" + dots;
    }
    return text;
  }
  // Each mode's label is at the end of its line, or joined to it by a leader line.
  std::string Labels() const {
    std::vector<std::pair<double, const Series*>> by_height;
    for (const Series& series : all_) by_height.emplace_back(series.points.back().y, &series);
    std::sort(by_height.begin(), by_height.end());
    std::vector<double> wanted;
    wanted.reserve(by_height.size());
    for (const auto& [y, series] : by_height) wanted.push_back(y);
    const std::vector<double> places = Spread(std::move(wanted), kLabelDistance, kTop, kBottom);
    std::string text;
    for (size_t i = 0; i < places.size(); ++i) {
      const Series& series = *by_height[i].second;
      const Point& end = series.points.back();
      text += "<path class=\"lead c" + std::to_string(series.colour) + "\" d=\"M" +
              Pixels(end.x + 7) + " " + Pixels(end.y) + "L" + Pixels(kLabelX - 5) + " " +
              Pixels(places[i]) + "\"/>\n";
      text += At("label", kLabelX, places[i] + 5, series.mode + " " + Whole(end.per_second));
    }
    return text;
  }

  static std::string At(const std::string& kind, double x, double y, const std::string& words) {
    if (words.empty()) return "";
    return "<text class=\"" + kind + "\" x=\"" + Pixels(x) + "\" y=\"" + Pixels(y) + "\">" + words +
           "</text>\n";
  }

  std::vector<Series> all_;
  const std::string conditions_;
  std::map<int, double> columns_;  // The x coordinate of each concurrency.
  double step_ = 1;                // Between two lines of the grid.
  double top_value_ = 1;
};

}  // namespace

std::vector<double> Spread(std::vector<double> wanted, double distance, double top, double bottom) {
  // Labels that are too close merge into a block centred on their preferred positions.
  struct Block {
    double middle;
    double count;
  };
  std::vector<Block> blocks;
  auto half = [distance](const Block& block) { return (block.count - 1) * distance / 2; };
  auto inside = [&](double middle, double count) {
    const double reach = (count - 1) * distance / 2;
    return std::max(top + reach, std::min(bottom - reach, middle));
  };
  for (double place : wanted) {
    blocks.push_back({inside(place, 1), 1});
    while (blocks.size() > 1) {
      const Block& last = blocks.back();
      const Block& before = blocks[blocks.size() - 2];
      if (last.middle - half(last) - before.middle - half(before) >= distance) break;
      const double count = last.count + before.count;
      const double middle = (last.middle * last.count + before.middle * before.count) / count;
      blocks.pop_back();
      blocks.back() = {inside(middle, count), count};
    }
  }
  size_t next = 0;
  for (const Block& block : blocks) {
    for (double i = 0; i < block.count; ++i) {
      wanted[next++] = block.middle - half(block) + i * distance;
    }
  }
  return wanted;
}

std::string Plot(const std::vector<Line>& lines, const std::string& conditions) {
  return Picture(SeriesOf(lines), conditions).Text();
}

}  // namespace assent::bench
