// Text as people's programs save it: editors, PowerShell, spreadsheets.
#pragma once

#include <string>
#include <string_view>

namespace assent {

// The text of a file as UTF-8 without a byte-order mark. UTF-16 is converted, also without its mark
// where zero bytes give it away. All else is answered as it stands: what is in another encoding, or
// no text at all.
std::string Utf8Of(std::string bytes);

// How many bytes at the front of `text` are a space that looks like a plain one and is none (the
// no-break space of web pages and word processors), or a character that nobody sees; else 0.
size_t UnseenLength(std::string_view text);

// Whether such a character begins or ends `text`; and what to say about it.
bool HasUnseenEnd(std::string_view text);
inline constexpr std::string_view kUnseenEnd =
    "begins or ends with an invisible character, such as a no-break space; retype it";

// Without spaces and tabs around it, nor such characters.
std::string_view Trimmed(std::string_view text);

}  // namespace assent
