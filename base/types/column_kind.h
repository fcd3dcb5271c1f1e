// Classifies the type names that the adapters report for result columns. Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace assent::query {

enum class ColumnKind {
  kNumber,      // Also booleans, which some databases store as 0 and 1.
  kText,        // Equal only if the bytes are equal.
  kPaddedText,  // As kText, ignoring trailing spaces.
  kLooseText,   // The collation may ignore case, accents and trailing spaces.
  kBytes,
  kBits,
  kUuid,
  kLocalTime,    // A date, with or without a time of day.
  kSessionTime,  // An instant, printed in the session's time zone without an offset.
  kInstant,      // Printed with an offset.
  kDuration,     // Also a time of day.
  kJson,
  kComposite,  // Equal values may be printed differently, as in an array of decimals.
  kOther,      // The order is unknown, as for an enum.
};

inline ColumnKind KindOfType(std::string_view type) {
  using enum ColumnKind;
  constexpr std::pair<ColumnKind, std::string_view> kTypes[] = {
      {kNumber, ",bool,int2,int4,int8,float4,float8,numeric,oid,xid8,"},
      {kNumber, ",TINYINT,SMALLINT,MEDIUMINT,INT,BIGINT,FLOAT,DOUBLE,DECIMAL,BIT,YEAR,"},
      {kText, ",text,varchar,name,char,unknown,"},
      {kPaddedText, ",bpchar,"},
      {kLooseText, ",CHAR,VARCHAR,TINYTEXT,TEXT,MEDIUMTEXT,LONGTEXT,"},
      {kBytes, ",bytea,BINARY,VARBINARY,TINYBLOB,BLOB,MEDIUMBLOB,LONGBLOB,"},
      {kBits, ",bit,varbit,"},
      {kUuid, ",uuid,"},
      {kLocalTime, ",date,timestamp,DATE,DATETIME,"},
      {kSessionTime, ",TIMESTAMP,"},
      {kInstant, ",timestamptz,"},
      {kDuration, ",interval,time,TIME,"},
      {kJson, ",json,jsonb,JSON,"},
      // Records, and the arrays, ranges and multiranges of numeric, timestamptz and interval.
      {kComposite, ",oid 2249,oid 1231,oid 1185,oid 1187,oid 3906,oid 3910,oid 4532,oid 4534,"},
  };
  const std::string entry = "," + std::string(type.substr(0, type.find(" UNSIGNED"))) + ",";
  for (const auto& [kind, names] : kTypes) {
    if (names.find(entry) != std::string_view::npos) return kind;
  }
  return kOther;
}

inline bool IsText(ColumnKind kind) {
  using enum ColumnKind;
  return kind == kText || kind == kPaddedText || kind == kLooseText;
}

}  // namespace assent::query
