// The files of coordinator/console, as they are built into the program.
#pragma once

#include <string_view>

namespace assent::coordinator {

extern const std::string_view kIndexHtml;
extern const std::string_view kConsoleCss;
extern const std::string_view kConsoleJs;
extern const std::string_view kDrawingsJs;
extern const std::string_view kFiguresJs;
extern const std::string_view kTablesJs;
extern const std::string_view kIconSvg;

}  // namespace assent::coordinator
