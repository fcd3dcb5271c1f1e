#include "coordinator/core/queries/collation.h"

#include <algorithm>
#include <bit>
#include <unordered_map>

namespace assent::coordinator {
namespace {

// "base=variants ": Latin, Greek, Cyrillic and kana letters by their Unicode case folding and NFKD
// form without marks, plus stroked letters, ligatures and small kana.
constexpr std::u32string_view kLetterVariants =
    U"a=ÀÁÂÃÄÅàáâãäåĀāĂăĄąǍǎǞǟǠǡǺǻȀȁȂȃȦȧḀḁẚẠạẢảẤấẦầẨẩẪẫẬậẮắẰằẲẳẴẵẶặ ae=ÆæǢǣǼǽ b=ḂḃḄḅḆḇ "
    U"c=ÇçĆćĈĉĊċČčḈḉ d=ÐðĎďĐđḊḋḌḍḎḏḐḑḒḓ dz=ǄǅǆǱǲǳ "
    U"e=ÈÉÊËèéêëĒēĔĕĖėĘęĚěȄȅȆȇȨȩḔḕḖḗḘḙḚḛḜḝẸẹẺẻẼẽẾếỀềỂểỄễỆệ f=Ḟḟ ff=ﬀ ffi=ﬃ ffl=ﬄ fi=ﬁ fl=ﬂ "
    U"g=ĜĝĞğĠġĢģǦǧǴǵḠḡ h=ĤĥĦħȞȟḢḣḤḥḦḧḨḩḪḫẖ i=ÌÍÎÏìíîïĨĩĪīĬĭĮįİıǏǐȈȉȊȋḬḭḮḯỈỉỊị ij=Ĳĳ j=Ĵĵǰ "
    U"k=ĶķǨǩḰḱḲḳḴḵ l=ĹĺĻļĽľĿŀŁłḶḷḸḹḺḻḼḽ lj=Ǉǈǉ m=ḾḿṀṁṂṃ n=ÑñŃńŅņŇňŉǸǹṄṅṆṇṈṉṊṋ nj=Ǌǋǌ "
    U"o=ÒÓÔÕÖØòóôõöøŌōŎŏŐőƠơǑǒǪǫǬǭǾǿȌȍȎȏȪȫȬȭȮȯȰȱṌṍṎṏṐṑṒṓỌọỎỏỐốỒồỔổỖỗỘộỚớỜờỞởỠỡỢợ oe=Œœ p=ṔṕṖṗ "
    U"r=ŔŕŖŗŘřȐȑȒȓṘṙṚṛṜṝṞṟ s=ŚśŜŝŞşŠšſȘșṠṡṢṣṤṥṦṧṨṩẛ ss=ßẞ st=ﬅﬆ t=ŢţŤťŦŧȚțṪṫṬṭṮṯṰṱẗ "
    U"u=ÙÚÛÜùúûüŨũŪūŬŭŮůŰűŲųƯưǓǔǕǖǗǘǙǚǛǜȔȕȖȗṲṳṴṵṶṷṸṹṺṻỤụỦủỨứỪừỬửỮữỰự v=ṼṽṾṿ w=ŴŵẀẁẂẃẄẅẆẇẈẉẘ "
    U"x=ẊẋẌẍ y=ÝýÿŶŷŸȲȳẎẏẙỲỳỴỵỶỷỸỹ z=ŹźŻżŽžẐẑẒẓẔẕ þ=Þ ŋ=Ŋ ƀ=Ƀ ƃ=Ƃ ƅ=Ƅ ƈ=Ƈ ƌ=Ƌ ƒ=Ƒ ƕ=Ƕ ƙ=Ƙ ƚ=Ƚ "
    U"ƞ=Ƞ ƣ=Ƣ ƥ=Ƥ ƨ=Ƨ ƭ=Ƭ ƴ=Ƴ ƶ=Ƶ ƹ=Ƹ ƽ=Ƽ ƿ=Ƿ ǝ=Ǝ ǥ=Ǥ ȝ=Ȝ ȣ=Ȣ ȥ=Ȥ ȼ=Ȼ ɂ=Ɂ ɇ=Ɇ ɉ=Ɉ ɋ=Ɋ ɍ=Ɍ ɏ=Ɏ "
    U"ɓ=Ɓ ɔ=Ɔ ɖ=Ɖ ɗ=Ɗ ə=Ə ɛ=Ɛ ɠ=Ɠ ɣ=Ɣ ɨ=Ɨ ɩ=Ɩ ɯ=Ɯ ɲ=Ɲ ɵ=Ɵ ʀ=Ʀ ʃ=Ʃ ʈ=Ʈ ʉ=Ʉ ʊ=Ʊ ʋ=Ʋ ʌ=Ʌ ʒ=ƷǮǯ "
    U"α=ΆΑά β=Β γ=Γ δ=Δ ε=ΈΕέ ζ=Ζ η=ΉΗή θ=Θ ι=ΊΐΙΪίϊ κ=Κ λ=Λ μ=Μ ν=Ν ξ=Ξ ο=ΌΟό π=Π ρ=Ρ σ=Σς τ=Τ "
    U"υ=ΎΥΫΰϋύ φ=Φ χ=Χ ψ=Ψ ω=ΏΩώ а=АӐӑӒӓ б=Б в=В г=ЃГѓҐґ д=Д е=ЀЁЕѐёӖӗ ж=ЖӁӂӜӝ з=ЗӞӟ "
    U"и=ЍИЙйѝӢӣӤӥ к=ЌКќ л=Л м=М н=Н о=ОӦӧ п=П р=Р с=С т=Т у=ЎУўӮӯӰӱӲӳ ф=Ф х=Х ц=Ц ч=ЧӴӵ ш=Ш щ=Щ "
    U"ъ=Ъ ы=ЫӸӹ ь=Ь э=ЭӬӭ ю=Ю я=Я ђ=Ђ є=Є ѕ=Ѕ і=ІЇї ј=Ј љ=Љ њ=Њ ћ=Ћ џ=Џ ѡ=Ѡ ѣ=Ѣ ѥ=Ѥ ѧ=Ѧ ѩ=Ѩ ѫ=Ѫ "
    U"ѭ=Ѭ ѯ=Ѯ ѱ=Ѱ ѳ=Ѳ ѵ=ѴѶѷ ѹ=Ѹ ѻ=Ѻ ѽ=Ѽ ѿ=Ѿ ҁ=Ҁ ҋ=Ҋ ҍ=Ҍ ҏ=Ҏ ғ=Ғ ҕ=Ҕ җ=Җ ҙ=Ҙ қ=Қ ҝ=Ҝ ҟ=Ҟ ҡ=Ҡ ң=Ң "
    U"ҥ=Ҥ ҧ=Ҧ ҩ=Ҩ ҫ=Ҫ ҭ=Ҭ ү=Ү ұ=Ұ ҳ=Ҳ ҵ=Ҵ ҷ=Ҷ ҹ=Ҹ һ=Һ ҽ=Ҽ ҿ=Ҿ ӄ=Ӄ ӆ=Ӆ ӈ=Ӈ ӊ=Ӊ ӌ=Ӌ ӎ=Ӎ ӏ=Ӏ ӕ=Ӕ "
    U"ә=ӘӚӛ ӡ=Ӡ ө=ӨӪӫ ӷ=Ӷ ӻ=Ӻ ӽ=Ӽ ӿ=Ӿ ⱥ=Ⱥ ⱦ=Ⱦ あ=ぁ い=ぃ う=ぅゔ え=ぇ お=ぉ か=が き=ぎ く=ぐ "
    U"け=げ こ=ご さ=ざ し=じ す=ず せ=ぜ そ=ぞ た=だ ち=ぢ つ=っづ て=で と=ど は=ばぱ ひ=びぴ "
    U"ふ=ぶぷ へ=べぺ ほ=ぼぽ や=ゃ ゆ=ゅ よ=ょ わ=ゎ ";

std::unordered_map<char32_t, std::u32string_view> IndexBaseLetters() {
  std::unordered_map<char32_t, std::u32string_view> bases;
  for (std::u32string_view rest = kLetterVariants; !rest.empty();) {
    const size_t equals = rest.find(U'=');
    const size_t end = rest.find(U' ');
    for (size_t i = equals + 1; i < end; ++i) bases[rest[i]] = rest.substr(0, equals);
    rest.remove_prefix(end + 1);
  }
  return bases;
}

char32_t TakeCodePoint(std::string_view* text) {
  const auto first = static_cast<unsigned char>(text->front());
  const int ones = std::countl_one(first);
  const size_t bytes = std::clamp<size_t>(ones, 1, text->size());
  char32_t point = first & (0x7FU >> ones);
  for (size_t i = 1; i < bytes; ++i) point = point << 6 | ((*text)[i] & 0x3F);
  text->remove_prefix(bytes);
  return point;
}

// Variants that lie at a fixed distance from their base.
char32_t ShiftToBase(char32_t c) {
  if (c >= 0xFF01 && c <= 0xFF5E) c -= 0xFEE0;  // Full-width ASCII.
  if (c >= 'A' && c <= 'Z') return c + 0x20;
  if (c >= 0x531 && c <= 0x556) return c + 0x30;    // Armenian capitals.
  if (c >= 0x30A1 && c <= 0x30F6) return c - 0x60;  // Katakana.
  const bool space = c == 0xA0 || c == 0x202F || c == 0x3000 || (c >= 0x2000 && c <= 0x200A);
  return space ? U' ' : c;
}

// Controls, combining marks and invisible characters.
bool HasNoWeight(char32_t c) {
  constexpr char32_t kRanges[][2] = {
      {0, 8},           {0xE, 0x1F},      {0x7F, 0x9F},     {0xAD, 0xAD},     {0x300, 0x36F},
      {0x591, 0x5C7},   {0x64B, 0x65F},   {0x200B, 0x200F}, {0x202A, 0x202E}, {0x2060, 0x206F},
      {0x3099, 0x309A}, {0xFE00, 0xFE0F}, {0xFEFF, 0xFEFF}};
  return std::ranges::any_of(kRanges,
                             [c](const auto& range) { return c >= range[0] && c <= range[1]; });
}

bool IsAsciiAlphanumeric(char c) {
  return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
}

}  // namespace

bool OrderIgnoresCollation(std::string_view a, std::string_view b) {
  if (a == b) return true;
  if (b < a) std::swap(a, b);
  const auto [in_a, in_b] = std::ranges::mismatch(a, b);
  if (in_a == a.end()) {
    // The shorter text may be padded with spaces, and punctuation may be ignored.
    const auto letter = std::find_if(in_b, b.end(), IsAsciiAlphanumeric);
    return letter != b.end() && std::all_of(in_b, letter, [](unsigned char c) { return c >= ' '; });
  }
  return IsAsciiAlphanumeric(*in_a) && IsAsciiAlphanumeric(*in_b) &&
         ShiftToBase(*in_a) < ShiftToBase(*in_b);
}

std::array<std::u32string, 2> LooseKeys(std::string_view text) {
  static const auto bases = IndexBaseLetters();
  std::array<std::u32string, 2> keys;
  while (!text.empty()) {
    const char32_t c = ShiftToBase(TakeCodePoint(&text));
    if (HasNoWeight(c)) continue;
    const auto found = bases.find(c);
    const std::u32string_view base =
        found == bases.end() ? std::u32string_view(&c, 1) : found->second;
    // A "general" collation has one weight per character, and the same for all beyond U+FFFF.
    keys[0] += c > 0xFFFF ? U'\uFFFD' : base.front();
    keys[1] += base;
  }
  for (std::u32string& key : keys) key.erase(key.find_last_not_of(U' ') + 1);
  return keys;
}

}  // namespace assent::coordinator
