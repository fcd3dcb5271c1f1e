#include "outbox/store/schema.h"

#include <algorithm>

#include "base/concat.h"
#include "outbox/store/schema_files.h"

namespace assent::outbox {
namespace {

struct Paragraph {
  std::string comment;    // Whole lines.
  std::string statement;  // Without its semicolon.
};

constexpr std::string_view kPostgresPublishers =
    "FUNCTION public.assent_publish(text, text, text, text), "
    "public.assent_publish(text, text, bytea, text), "
    "public.assent_publish_message(text, text, text, text, text, text, text, boolean), "
    "public.assent_publish_message(text, text, bytea, text, text, text, text, boolean)";

bool IsPostgres(std::string_view kind) { return kind == "postgresql"; }

std::string SourceOf(std::string_view kind, Part part) {
  const bool outbox = part == Part::kOutbox;
  if (IsPostgres(kind)) return std::string(outbox ? kPostgresOutboxSql : kPostgresInboxSql);
  return Concat({kMysqlCommonSql, "\n", outbox ? kMysqlOutboxSql : kMysqlInboxSql});
}

std::vector<Paragraph> ParagraphsOf(std::string_view source) {
  std::vector<Paragraph> paragraphs;
  while (!source.empty()) {
    const std::string_view text = source.substr(0, source.find("\n\n"));
    source.remove_prefix(std::min(source.size(), text.size() + 2));
    size_t start = 0;
    while (text.substr(start).starts_with("--")) start = text.find('\n', start) + 1;
    paragraphs.push_back({.comment = std::string(text.substr(0, start)),
                          .statement = std::string(text.substr(start, text.rfind(';') - start))});
  }
  return paragraphs;
}

std::string Delimited(std::string_view name, char quote) {
  std::string quoted(1, quote);
  for (char c : name) quoted.append(c == quote ? 2 : 1, c);
  return quoted + quote;
}

std::vector<std::string> PostgresGrants(Part part, const std::string& to) {
  if (part == Part::kInbox) {
    // FOR UPDATE needs the UPDATE privilege.
    return {"GRANT SELECT, UPDATE, DELETE ON assent_messages.inbox" + to,
            "GRANT EXECUTE ON FUNCTION public.assent_step(text, text, text)" + to};
  }
  return {
      "GRANT SELECT, INSERT, UPDATE, DELETE ON assent_messages.destinations, "
      "assent_messages.pauses, assent_messages.outbox, assent_messages.keys, "
      "assent_messages.seals, assent_messages.blocks" +
          to,
      Concat({"GRANT EXECUTE ON ", kPostgresPublishers, to})};
}

// `user` is a name, which stands for name@%, or name@host as CURRENT_USER() returns it.
std::string MysqlAccount(const std::string& user) {
  const size_t at = user.rfind('@');
  return Delimited(user.substr(0, at), '`') + "@" +
         Delimited(at == std::string::npos ? "%" : user.substr(at + 1), '`');
}

std::vector<std::string> MysqlGrants(Part part, const std::string& to) {
  if (part == Part::kInbox) {
    return {"GRANT SELECT, UPDATE, DELETE ON assent_inbox" + to,
            "GRANT EXECUTE ON PROCEDURE assent_step" + to};
  }
  std::vector<std::string> grants;
  for (const char* table : {"destinations", "pauses", "outbox", "keys", "seals", "blocks"}) {
    grants.push_back(Concat({"GRANT SELECT, INSERT, UPDATE, DELETE ON assent_", table, to}));
  }
  grants.push_back("GRANT EXECUTE ON PROCEDURE assent_publish" + to);
  grants.push_back("GRANT EXECUTE ON PROCEDURE assent_publish_message" + to);
  // Last, because it makes the outbox visible to the agent.
  grants.push_back("GRANT EXECUTE ON PROCEDURE assent_seal" + to);
  return grants;
}

}  // namespace

std::vector<std::string> SchemaStatements(std::string_view kind, Part part) {
  std::vector<std::string> statements;
  for (Paragraph& paragraph : ParagraphsOf(SourceOf(kind, part))) {
    statements.push_back(std::move(paragraph.statement));
  }
  return statements;
}

std::string SchemaScript(std::string_view kind, Part part) {
  if (IsPostgres(kind)) return SourceOf(kind, part);
  std::string script;
  for (const auto& [comment, statement] : ParagraphsOf(SourceOf(kind, part))) {
    if (!script.empty()) script += '\n';
    script += statement.starts_with("CREATE PROCEDURE")
                  ? Concat({"DELIMITER //\n", comment, statement, "//\nDELIMITER ;\n"})
                  : Concat({comment, statement, ";\n"});
  }
  return script;
}

std::vector<std::string> AgentGrants(std::string_view kind, Part part, const std::string& user) {
  return IsPostgres(kind) ? PostgresGrants(part, " TO " + Delimited(user, '"'))
                          : MysqlGrants(part, " TO " + MysqlAccount(user));
}

// The agent's grants come last: applications must be able to seal once the agent sees the outbox.
std::string ScriptWithRoles(std::string_view kind, Part part,
                            const adapters::InstallationRoles& roles) {
  std::string script = SchemaScript(kind, part);
  const auto allow = [&](std::string_view routines, const std::string& role) {
    script += Concat({"GRANT EXECUTE ON ", routines, " TO ", role, ";\n"});
  };
  if (part == Part::kInbox) {
    allow(IsPostgres(kind) ? "FUNCTION public.assent_step(text, text, text)"
                           : "PROCEDURE assent_step",
          roles.app);
  } else if (IsPostgres(kind)) {
    allow(kPostgresPublishers, roles.publisher);
  } else {
    allow("PROCEDURE assent_seal", roles.app);
    allow("PROCEDURE assent_publish", roles.publisher);
    allow("PROCEDURE assent_publish_message", roles.publisher);
  }
  for (const std::string& grant :
       (IsPostgres(kind) ? PostgresGrants : MysqlGrants)(part, " TO " + roles.agent))
    script += grant + ";\n";
  return script;
}

}  // namespace assent::outbox
