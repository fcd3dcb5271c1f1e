#include "adapters/common/history.h"

#include "base/base32.h"
#include "base/concat.h"
#include "base/mutant.h"

namespace assent::adapters {

constexpr size_t kDigitsOf64Bits = 13;

std::string RunOf(std::string_view instance) {
  uint64_t hash = 14'695'981'039'346'656'037U;  // FNV-1a.
  for (const char c : instance) hash = (hash ^ static_cast<unsigned char>(c)) * 1'099'511'628'211U;
  return EncodeBase32(hash, kDigitsOf64Bits);
}

std::string MarkName(const std::string& resource, uint64_t incarnation, uint32_t group) {
  return Concat(
      {resource, ".", EncodeBase32(incarnation, kDigitsOf64Bits), ".", std::to_string(group)});
}

std::string MarkKey(const std::string& resource, const history::Query& query) {
  return Concat({"'", MarkName(resource, query.incarnation, query.group), "'"});
}

bool MayWriteMark(const history::Query& query, const history::Report& report) {
  if (!query.write || !report.row) return false;
  if (MutantOn(Mutant::kMarkOnAnyServer)) return true;
  // A deposed leader's request may arrive after its successor's.
  return report.now.run == query.run && report.identity == query.identity &&
         query.stored <= report.row->number && report.row->number < query.write->number;
}

std::string WriteMarkSql(const std::string& table, const std::string& key, const history::Mark& row,
                         const history::Mark& mark) {
  using std::to_string;
  if (row.number == 0) {
    return Concat({"INSERT INTO ", table, " VALUES (", key, ", ", to_string(mark.number), ", ",
                   to_string(mark.branches), ", ", to_string(mark.epoch), ", ", to_string(mark.seq),
                   ")"});
  }
  return Concat({"UPDATE ", table, " SET mark = ", to_string(mark.number),
                 ", branches = ", to_string(mark.branches), ", epoch = ", to_string(mark.epoch),
                 ", seq = ", to_string(mark.seq), " WHERE name = ", key,
                 " AND mark = ", to_string(row.number)});
}

}  // namespace assent::adapters
