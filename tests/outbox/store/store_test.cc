// The calls of Store.
#include "tests/outbox/store/fixture.h"

namespace assent::outbox {
namespace {

using adapters::Decision;

TEST_P(Outbox, DeleteMatchesTheDestinationTheNumberAndTheId) {
  for (const char* payload : {"a", "b", "c"}) app_->Send("k", payload);
  const std::vector<Message> messages = Read();
  EXPECT_EQ(Read("events", 2).size(), 2u);
  Delete("events", {});
  Delete("other", {messages[0].row});
  Delete("events", {{messages[0].row.seq, messages[1].row.id},
                    messages[2].row,
                    messages[2].row,
                    {.seq = 999, .id = "\"'"}});
  EXPECT_THAT(Payloads(), ElementsAre("a", "b"));
}

TEST_P(Outbox, ALargeDeletionFollowsTheSameRules) {
  const auto fill = [this] {
    app_->Run(
        "INSERT INTO #outbox (created_ms, payload_bytes, destination, id, token, operation,"
        " action, headers, payload) SELECT 0, 1, 'events', CONCAT('''', n), 't', 'message', '',"
        " '', 'p' FROM " +
        Numbers(500));
    std::vector<RowId> rows;
    for (const Message& message : Read("events", 1000)) rows.push_back(message.row);
    return rows;
  };
  const auto lock_waits = [this]() -> int64_t {
    if (postgres()) return 0;  // Uncommitted rows never cause a wait there.
    const auto answer = Must(resource_->OpenSqlSession())
                            ->Run("SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_waits'", {});
    return IntegerOf(std::get<adapters::ResultSet>(answer).rows.at(0).at(1));
  };
  std::vector<RowId> rows = fill();
  Branch neighbor(*resource_, {});
  neighbor.Execute(PublishStatement("k", "prepared"));
  neighbor.Prepare();
  const int64_t waits = lock_waits();
  Delete("other", rows);
  EXPECT_EQ(Read().size(), 500u);
  std::swap(rows[0].id, rows[1].id);
  Delete("events", rows);
  EXPECT_EQ(Read().size(), 2u);
  EXPECT_EQ(lock_waits(), waits);

  Delete("events", {Read().at(0).row, Read().at(1).row});
  rows = fill();
  app_->Run("BEGIN");
  app_->Run("SELECT 1 FROM #outbox WHERE seq = $1 FOR UPDATE", {rows[7].seq});
  Delete("events", rows);
  app_->Run("ROLLBACK");
  ASSERT_EQ(Read().size(), 1u);
  EXPECT_EQ(Read().at(0).row, rows[7]);
}

TEST_P(Outbox, ReadReturnsAPrefixWithinItsByteBudget) {
  Strings sent = {"small"};
  for (char c = 'a'; c < 'f'; ++c) sent.emplace_back(1'500'000, c);
  sent.emplace_back("last");
  for (const std::string& payload : sent) app_->Send("k", payload);
  Strings received;
  std::vector<size_t> sizes;
  for (auto messages = Read(); !messages.empty(); messages = Read()) {
    sizes.push_back(messages.size());
    for (const Message& message : messages) {
      received.push_back(message.payload);
      Delete("events", {message.row});
    }
  }
  EXPECT_THAT(sizes, ElementsAre(3, 2, 2));
  EXPECT_TRUE(received == sent);

  Must(store_->Register({.name = "events", .message_bytes_max = 6 << 20}));
  app_->Send("k", std::string(5 << 20, 'x'));
  EXPECT_EQ(Read().at(0).payload.size(), 5u << 20);
}

TEST_P(Outbox, ShortAndLongPayloadsAreReadInEveryWay) {
  Strings sent;
  for (const size_t bytes : {0u, 4096u, 4097u, 9000u}) {
    app_->Send("k", Bytes{sent.emplace_back(bytes, '\xff')});
  }
  // The larger limit leaves each row so few bytes that the payloads are fetched separately.
  for (const size_t limit : {10u, 10'000u}) {
    const std::vector<Message> messages = Read("events", limit);
    ASSERT_EQ(messages.size(), sent.size());
    for (size_t i = 0; i < sent.size(); ++i) {
      EXPECT_EQ(messages[i].payload, sent[i]);
      EXPECT_EQ(Must(store_->Find("events", messages[i].row.seq)).value().message.payload, sent[i]);
    }
  }
}

TEST_P(Outbox, ATryBecomesAConfirmOnlyIfItsBranchCommits) {
  const std::string body("\0\xff body", 7);
  const RowId confirmed = Must(store_->InsertTry("payments", "reserve", body));
  const RowId reopened = Must(store_->InsertTry("payments", "reserve", "reopened"));
  const RowId aborted = Must(store_->InsertTry("payments", "reserve", "aborted"));
  Must(store_->InsertTry("shipping", "book", "of another service"));
  Branch committing(*resource_, {.isolation = adapters::Isolation::kReadCommitted});
  const TryStatements first = store_->StatementsOfTry(confirmed, committing.gtrid());
  const TryStatements second = store_->StatementsOfTry(reopened, committing.gtrid());
  EXPECT_EQ(committing.Execute(first.confirm), 1u);
  EXPECT_EQ(committing.Execute(second.confirm), 1u);
  EXPECT_EQ(committing.Execute(second.reopen), 1u);
  committing.Execute(first.seal);
  committing.Prepare();
  committing.End(Decision::kCommit);
  Branch aborting(*resource_, {.isolation = adapters::Isolation::kReadCommitted});
  EXPECT_EQ(aborting.Execute(store_->StatementsOfTry(aborted, aborting.gtrid()).confirm), 1u);
  aborting.Prepare();
  aborting.End(Decision::kAbort);

  EXPECT_THAT(Must(store_->CancelNow("payments", {confirmed})), IsEmpty());
  Must(store_->CancelTries("payments", kHour));
  EXPECT_THAT(Payloads("payments"), ElementsAre(body));
  EXPECT_THAT(Must(store_->CancelNow("payments", {aborted})), ElementsAre(aborted));
  EXPECT_THAT(Payloads("payments"), ElementsAre(body, "aborted"));
  Must(store_->CancelTries("payments", {}));
  const std::vector<Message> rows = Read("payments");
  ASSERT_EQ(rows.size(), 3u);
  EXPECT_EQ(rows[0].row, confirmed);
  EXPECT_EQ(rows[0].operation, Operation::kConfirm);
  EXPECT_EQ(rows[0].action, "reserve");
  EXPECT_EQ(rows[0].sealed_by, committing.gtrid());
  EXPECT_EQ(rows[1].operation, Operation::kCancel);
  EXPECT_EQ(rows[2].operation, Operation::kCancel);
  EXPECT_THAT(Read("shipping"), IsEmpty());

  Branch late(*resource_, {.isolation = adapters::Isolation::kReadCommitted});
  EXPECT_EQ(late.Execute(store_->StatementsOfTry(aborted, late.gtrid()).confirm), 0u);
  EXPECT_EQ(store_->InsertTry("payments", std::string(65, 'a'), "").status().code(),
            Code::kInvalidArgument);
}

// A wait would end in the session's lock timeout, and fail the call.
TEST_P(Outbox, APreparedBranchBlocksNoCallOfTheStore) {
  app_->Send("k", "committed");
  app_->Send("idle", "delivered");
  for (const char* id : {"locked", "old"})
    app_->Alone([&] { return app_->Step("c", id, "message"); });
  app_->Run("UPDATE #keys SET used_ms = 0");
  app_->Run("UPDATE #inbox SET updated_ms = 0");
  app_->Run("INSERT INTO #seals VALUES ('t1', 'old'), ('t2', 'old'), ('t3', 'older')");
  const RowId held = Must(store_->InsertTry("payments", "reserve", "held"));
  Must(store_->InsertTry("payments", "reserve", "abandoned"));
  Branch branch(*resource_, {});
  const TryStatements statements = store_->StatementsOfTry(held, branch.gtrid());
  const std::string call = postgres() ? "SELECT " : "CALL ";
  for (const adapters::Statement& statement :
       {PublishStatement("k", "prepared"),
        PublishStatement("new", "prepared"),
        statements.confirm,
        statements.seal,
        {.sql = call + "assent_step('c', 'locked', 'message')", .parameters = {}},
        SealStatement(branch.gtrid())}) {
    branch.Execute(statement);
  }
  branch.Prepare();

  const std::vector<Message> messages = Read();
  ASSERT_EQ(messages.size(), 2u);
  AddBlocks("events", {BlockOf(messages[0], kHour)});
  EXPECT_EQ(Must(store_->Unblock("events")), 1);
  EXPECT_EQ(Read().size(), 2u);
  Deliver(messages);
  EXPECT_THAT(Read(), IsEmpty());
  Delete("payments", {held});
  EXPECT_THAT(Must(store_->CancelNow("payments", {held})), ElementsAre(held));
  Must(store_->CancelTries("payments", {}));
  EXPECT_THAT(Payloads("payments"), ElementsAre("abandoned"));
  EXPECT_FALSE(Must(store_->PruneOutbox()));
  EXPECT_FALSE(Must(store_->PruneInbox(kHour)));
  EXPECT_EQ(app_->Run("SELECT COUNT(*) FROM #keys"), "1");
  EXPECT_EQ(app_->Run("SELECT COUNT(*) FROM #inbox"), "1");
  EXPECT_EQ(Must(store_->ListSeals("t1", 1)).at(0).token, "t2");
  EXPECT_EQ(Must(store_->Release("old")), 2);
  EXPECT_EQ(Must(store_->Release(branch.gtrid())), 0);
  EXPECT_EQ(Must(store_->Survey()).at(1).messages, 2);
  EXPECT_EQ(Must(store_->List("payments", Listing::kUndelivered, 9)).at(0).message.operation,
            Operation::kOpen);
  Must(store_->InsertTry("payments", "reserve", "new"));
  EXPECT_TRUE(Must(store_->SetPaused("events", true)));
  EXPECT_TRUE(Must(store_->Unregister("events")));

  branch.End(Decision::kCommit);
  EXPECT_THAT(Payloads(), ElementsAre("prepared", "prepared"));
  EXPECT_EQ(Read("payments").at(0).operation, Operation::kConfirm);
}

TEST_P(Outbox, AnOperatorCanInspectPauseAndRemoveADestination) {
  Must(store_->Register({.name = "audit", .message_bytes_max = 9}));
  app_->Send("k", "first", R"({"a": "b"})");
  app_->Send("k", "second");
  app_->Run("UPDATE #outbox SET created_ms = created_ms - $1", {int64_t{kHour.count()}});
  EXPECT_FALSE(Must(store_->SetPaused("unknown", true)));
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(Must(store_->SetPaused("events", true)));
  Must(store_->Register({.name = "events", .message_bytes_max = 99}));
  EXPECT_THAT(Read(), IsEmpty());

  const std::vector<Backlog> survey = Must(store_->Survey());
  ASSERT_EQ(survey.size(), 2u);
  EXPECT_EQ(survey[0].destination, "audit");
  EXPECT_EQ(survey[0].oldest_age, Milliseconds(0));
  EXPECT_FALSE(survey[0].paused);
  EXPECT_TRUE(survey[1].paused);
  EXPECT_EQ(survey[1].messages, 2);
  EXPECT_EQ(survey[1].oldest_age / kHour, 1);
  const Listed listed = Must(store_->List("events", Listing::kUndelivered, 1)).at(0);
  EXPECT_EQ(listed.payload_bytes, 5);
  EXPECT_EQ(listed.age / kHour, 1);
  EXPECT_EQ(listed.message.payload, "");
  const Listed found = Must(store_->Find("events", listed.message.row.seq)).value();
  EXPECT_EQ(found.message.payload, "first");
  EXPECT_EQ(found.message.headers.size(), 1u);
  EXPECT_FALSE(Must(store_->Find("audit", listed.message.row.seq)).has_value());

  EXPECT_TRUE(Must(store_->SetPaused("events", false)));
  EXPECT_EQ(Read().size(), 2u);
  EXPECT_TRUE(Must(store_->Unregister("events")));
  EXPECT_FALSE(Must(store_->Unregister("events")));
  EXPECT_EQ(app_->Alone([&] { return app_->Publish("events", "k", "p"); }).state, "42704");
  EXPECT_EQ(Must(store_->Survey()).at(1).messages, 2);
}

TEST_P(Outbox, AClaimBelongsToOneSessionNameAndDatabase) {
  const std::string name(100, 'n');
  const auto second = OpenStore(options_);
  EXPECT_TRUE(Must(store_->Claim(name)));
  EXPECT_TRUE(Must(store_->Claim(name)));
  EXPECT_FALSE(Must(second->Claim(name)));
  EXPECT_TRUE(Must(second->Claim(name + "2")));
  EXPECT_TRUE(Must(OpenStore(NewDatabase())->Claim(name)));
  store_.reset();
  EXPECT_TRUE(test_support::WaitUntil([&] { return Must(second->Claim(name)); }));
}

// Counts the pages (PostgreSQL) or rows that a session reads in its transaction.
int64_t ReadsSoFar(SqlSession& session, bool postgres) {
  const auto answer =
      session.Run(postgres ? "SELECT relname, pg_stat_get_xact_blocks_fetched(oid) FROM pg_class"
                             " WHERE relnamespace = 'assent_messages'::regnamespace"
                           : "SHOW SESSION STATUS WHERE Variable_name LIKE 'Handler_read%'"
                             " OR Variable_name = 'Handler_icp_attempts'",
                  {});
  int64_t reads = 0;
  for (const Values& row : std::get<adapters::ResultSet>(answer).rows) reads += IntegerOf(row[1]);
  return reads;
}

TEST_P(Outbox, TheBacklogOfABlockedKeyIsScannedOnlyUntilItIsParked) {
  app_->Run(
      "INSERT INTO #outbox (created_ms, payload_bytes, destination, id, token, operation, action,"
      " msg_key, headers, payload) SELECT 0, 1, 'events', CONCAT(n), 't', 'message', '', 'stuck',"
      " '', 'p' FROM " +
      Numbers(20'000));
  AddBlocks("events", {BlockOf(Read().at(0), kHour)});
  app_->Send("other", "wanted");
  for (int i = 0; i < 10; ++i) EXPECT_THAT(Payloads(), ElementsAre("wanted"));
  EXPECT_EQ(app_->Run("SELECT COUNT(*) FROM #outbox WHERE destination = 'events'"), "1");
  if (postgres()) app_->Run("VACUUM #outbox");

  auto owned = Must(resource_->OpenSqlSession());
  SqlSession& session = *owned;
  store_ = MakeStore(server_->kind(), std::move(owned));
  session.Run("BEGIN", {});
  const auto expect_cheap = [&, before = ReadsSoFar(session, postgres())] {
    EXPECT_LT(ReadsSoFar(session, postgres()) - before, 100);
  };
  EXPECT_THAT(Payloads(), ElementsAre("wanted"));
  Must(store_->Unblock("events"));
  EXPECT_THAT(Payloads(), ElementsAre("p", "wanted"));
  expect_cheap();
  session.Run("COMMIT", {});
  EXPECT_EQ(Must(store_->Survey()).at(0).messages, 20'001);
}

TEST_P(Outbox, TheRelaysWorkDoesNotGrowWithTheBacklog) {
  const std::string analyze = postgres() ? "ANALYZE #outbox" : "ANALYZE TABLE #outbox";
  if (!postgres()) app_->Run("ALTER TABLE #outbox STATS_AUTO_RECALC = 0");
  app_->Send("k", "the only row in the statistics");
  app_->Run(analyze);
  // One statement for all rows can exceed the session's timeout on a busy machine.
  for (int first = 0; first < 200'000; first += 20'000) {
    const std::string id = "CONCAT(n + " + std::to_string(first) + ")";
    std::string insert =
        "INSERT INTO #outbox (created_ms, payload_bytes, destination, id, token, operation,"
        " action, headers, payload) SELECT 0, 1, 'bulk', ";
    insert.append(id).append(", ").append(id).append(", 'confirm', '', '', 'p' FROM ");
    app_->Run(insert + Numbers(20'000));
  }
  Must(store_->Register({.name = "bulk", .message_bytes_max = 9}));
  auto owned = Must(resource_->OpenSqlSession());
  SqlSession& session = *owned;
  store_ = MakeStore(server_->kind(), std::move(owned));

  for (const std::string statistics : {"stale", "fresh"}) {
    app_->Send("k", std::string(1 << 20, 'p'));
    session.Run("BEGIN", {});
    int64_t before = ReadsSoFar(session, postgres());
    const auto expect_cheap = [&](const char* what) {
      const int64_t now = ReadsSoFar(session, postgres());
      // The backlog's smallest index has about 1,000 pages.
      EXPECT_LT(now - before, 600) << what << " with " << statistics << " statistics";
      before = now;
    };
    EXPECT_EQ(Read("events", 10).back().payload.size(), 1u << 20);
    expect_cheap("reading another destination");
    const std::vector<Message> batch = Read("bulk", 10);
    ASSERT_EQ(batch.size(), 10u);
    expect_cheap("reading");
    AddBlocks("bulk", {BlockOf(batch[0], kHour)});
    EXPECT_EQ(Read("bulk", 10).at(0).row, batch[1].row);
    expect_cheap("reading past a block");
    Must(store_->Settle("bulk", {.delivered = {{batch[0].row, batch[0].lane()}, {batch[1].row}}}));
    expect_cheap("deleting");
    const RowId row = Must(store_->InsertTry("bulk", "reserve", ""));
    const adapters::Statement confirm = store_->StatementsOfTry(row, "g").confirm;
    session.Run(confirm.sql, confirm.parameters);
    Must(store_->CancelTries("bulk", {}));
    expect_cheap("a try");
    EXPECT_TRUE(Must(store_->SetPaused("bulk", true)));
    EXPECT_THAT(Read("bulk", 10), IsEmpty());
    expect_cheap("reading while paused");
    EXPECT_TRUE(Must(store_->SetPaused("bulk", false)));
    session.Run("COMMIT", {});
    EXPECT_EQ(Must(store_->Survey()).at(0).messages, kCountMax);
    app_->Run(analyze);
  }
}

}  // namespace
}  // namespace assent::outbox
