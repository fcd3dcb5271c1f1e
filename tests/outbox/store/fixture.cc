#include "tests/outbox/store/fixture.h"

#include <algorithm>
#include <atomic>

#include "adapters/make_resource_manager.h"

namespace assent::outbox {
namespace {

uint64_t NextNumber() {
  static std::atomic<uint64_t> last = 0;
  return ++last;
}

// Tests are grouped by server, so only one runs at a time.
struct RunningServer {
  std::string name;
  std::unique_ptr<TestServer> server;
};
RunningServer& Running() {
  static RunningServer running;
  return running;
}

template <typename T>
T Succeeded(std::variant<T, adapters::WorkError> answer) {
  if (const auto* error = std::get_if<adapters::WorkError>(&answer)) {
    throw std::runtime_error(error->detail);
  }
  return std::get<T>(std::move(answer));
}

adapters::Statement Native(bool postgres, const std::string& sql, const Values& parameters) {
  return SqlRunner(postgres ? PostgresDialect() : MysqlDialect(), nullptr)
      .Translate(sql, parameters);
}

std::string CallOf(bool postgres, const std::string& routine) {
  return (postgres ? "SELECT " : "CALL ") + routine;
}

}  // namespace

App::App(bool postgres, std::unique_ptr<SqlSession> session)
    : postgres_(postgres), session_(std::move(session)) {
  const Strings defaults =
      postgres ? Strings{"RESET ALL"}
               : Strings{"SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ",
                         "SET innodb_lock_wait_timeout = 20, lock_wait_timeout = 20"};
  for (const std::string& sql : defaults) Run(sql);
}

Reply App::Try(const std::string& sql, const Values& parameters) {
  return Execute(Native(postgres_, sql, parameters));
}

Reply App::Execute(const adapters::Statement& native) {
  auto answer = session_->Run(native.sql, native.parameters);
  if (const auto* error = std::get_if<adapters::WorkError>(&answer)) {
    return {.state = error->code.substr(error->code.find('/') + 1), .error = error->detail};
  }
  auto& rows = std::get<adapters::ResultSet>(answer).rows;
  if (rows.empty()) return {};
  Value& first = rows[0][0];
  return {.value = std::holds_alternative<int64_t>(first) ? std::to_string(IntegerOf(first))
                                                          : TakeString(first)};
}

std::string App::Run(const std::string& sql, const Values& parameters) {
  Reply reply = Try(sql, parameters);
  if (!reply.error.empty()) throw std::runtime_error(sql + ": " + reply.error);
  return reply.value;
}

Reply App::Publish(const Value& destination, const Value& key, const Value& payload,
                   const Value& headers) {
  const bool cast = postgres_ && std::holds_alternative<Bytes>(payload);
  return Try(CallOf(postgres_, cast ? "assent_publish($1, $2, $3::bytea, $4)"
                                    : "assent_publish($1, $2, $3, $4)"),
             {destination, key, payload, headers});
}

Reply App::PublishMessage(const Value& key, const Value& payload, const Values& fields) {
  Values arguments = {key, payload, kNull, kNull, kNull, kNull, false};
  std::ranges::copy(fields, arguments.begin() + 2);
  return Alone([&] {
    return Try(CallOf(postgres_, "assent_publish_message('events', $1, $2, $3, $4, $5, $6, $7)"),
               arguments);
  });
}

Reply App::Step(const Value& consumer, const Value& id, const Value& operation) {
  return Try(CallOf(postgres_, "assent_step($1, $2, $3)"), {consumer, id, operation});
}

void App::Send(const Value& key, const Value& payload, const Value& headers) {
  const Reply reply = Alone([&] { return Publish("events", key, payload, headers); });
  if (!reply.error.empty()) throw std::runtime_error(reply.error);
}

Branch::Branch(adapters::ResourceManager& resource, const adapters::StartOptions& options)
    : resource_(resource),
      gid_{.gtrid =
               {.cluster = "test", .incarnation = 7, .group = 1, .epoch = 1, .seq = NextNumber()},
           .bqual = {.resource = "orders", .branch = 1, .attempt = 1}},
      session_(Succeeded(resource.OpenWorkSession())) {
  if (const auto error = session_->Start(gid_, options)) throw std::runtime_error(error->detail);
}

Branch::~Branch() {
  if (prepared_) End(adapters::Decision::kAbort);
}

uint64_t Branch::Execute(const adapters::Statement& statement) {
  return Succeeded(session_->Execute(statement.sql, statement.parameters, false)).rows_affected;
}

adapters::Vote Branch::Prepare() {
  const adapters::PrepareAnswer answer = session_->Prepare();
  if (answer.vote == adapters::Vote::kNo) throw std::runtime_error(answer.error.detail);
  if (answer.vote == adapters::Vote::kYes) prepared_ = answer.evidence;
  return answer.vote;
}

void Branch::End(adapters::Decision decision) {
  const adapters::Evidence evidence = std::exchange(prepared_, std::nullopt).value();
  const adapters::FinishAnswer answer =
      session_->AttachedWhenPrepared()
          ? session_->FinishPrepared(decision, evidence, adapters::JournalState::kNothing)
          : Succeeded(resource_.OpenFinishSession())
                ->End({.decision = decision, .gid = gid_, .evidence = evidence});
  EXPECT_EQ(answer.finish, adapters::Finish::kDone) << answer.detail;
}

void Outbox::SetUp() {
  if (Running().name != GetParam()) {
    Running() = {};
    auto started = StartTestServer(GetParam());
    if (started.status().code() == Code::kNotFound) GTEST_SKIP() << started.status().message();
    Running() = {.name = GetParam(), .server = Must(std::move(started))};
  }
  server_ = Running().server.get();
  options_ = NewDatabase();
  Install(options_, Part::kOutbox);
  Install(options_, Part::kInbox);
  resource_ = Resource(options_);
  app_ = Connect(options_);
  store_ = OpenStore(options_);
  Must(store_->Register({.name = "events", .message_bytes_max = kMessageBytesMax}));
}

void Outbox::TearDownTestSuite() { Running() = {}; }

adapters::ConnectOptions Outbox::NewDatabase() const {
  adapters::ConnectOptions options = server_->Superuser();
  options.examine_timeout = std::chrono::minutes(1);  // The default needs an idle machine.
  options.database = "shop" + std::to_string(NextNumber());
  Must(server_->Execute("CREATE DATABASE " + options.database +
                        (postgres() ? " TEMPLATE template0 ENCODING 'UTF8'" : "")));
  return options;
}

adapters::ConnectOptions Outbox::NewUser(const std::string& prefix) {
  adapters::ConnectOptions options = options_;
  options.user = prefix + std::to_string(NextNumber());
  app_->Run("CREATE USER " + options.user);
  if (!postgres()) app_->Run("GRANT SHOW VIEW ON " + options.database + ".* TO " + options.user);
  return options;
}

std::unique_ptr<adapters::ResourceManager> Outbox::Resource(
    const adapters::ConnectOptions& options) const {
  return Must(adapters::MakeResourceManager(server_->kind(), options));
}

std::unique_ptr<App> Outbox::Connect(const adapters::ConnectOptions& options) const {
  return std::make_unique<App>(postgres(), Must(Resource(options)->OpenSqlSession()));
}

std::unique_ptr<Store> Outbox::OpenStore(const adapters::ConnectOptions& options) const {
  return MakeStore(server_->kind(), Must(Resource(options)->OpenSqlSession()));
}

void Outbox::Install(const adapters::ConnectOptions& options, Part part) const {
  const auto session = Must(Resource(options)->OpenSqlSession());
  for (const std::string& sql : SchemaStatements(server_->kind(), part)) {
    Succeeded(session->Run(sql, {}));
  }
}

adapters::Statement Outbox::PublishStatement(const Value& key, const std::string& payload) const {
  return Native(postgres(), CallOf(postgres(), "assent_publish('events', $1, $2, NULL)"),
                {key, payload});
}

adapters::Statement Outbox::SealStatement(const std::string& gtrid) const {
  const std::string routine =
      postgres() ? "assent_messages.seal" : "`" + options_.database + "`.assent_seal";
  return {.sql = "CALL " + routine + "('" + gtrid + "')", .parameters = {}};
}

std::vector<Message> Outbox::Read(const std::string& destination, size_t limit) {
  return Must(store_->Read(destination, {.rows_max = limit, .due_lanes_max = 16})).rows;
}

void Outbox::Delete(const std::string& destination, const std::vector<RowId>& rows) {
  Settlement settlement;
  for (const RowId& row : rows) settlement.delivered.push_back({row});
  Must(store_->Settle(destination, settlement));
}

void Outbox::Deliver(const std::vector<Message>& messages) {
  Settlement settlement;
  for (const Message& one : messages) settlement.delivered.push_back({one.row, one.lane()});
  Must(store_->Settle("events", settlement));
}

void Outbox::AddBlocks(const std::string& destination, std::vector<Block> blocks) {
  Must(store_->Settle(destination, {.blocks = std::move(blocks)}));
}

Block Outbox::BlockOf(const Message& message, Milliseconds pause) {
  return {.row = message.row,
          .lane = message.lane(),
          .failures = 3,
          .faults = 2,
          .pause = pause,
          .reason = "HTTP 400"};
}

void Outbox::Downgrade() {
  app_->Run("ALTER TABLE #blocks RENAME COLUMN head_id TO id");
  app_->Run("ALTER TABLE #blocks DROP faults");
  app_->Run("ALTER TABLE #destinations DROP kind, DROP routes");
  store_ = OpenStore(options_);
}

Strings Outbox::Payloads(const std::string& destination) {
  Strings payloads;
  for (Message& message : Read(destination)) payloads.push_back(std::move(message.payload));
  return payloads;
}

std::string Outbox::Numbers(int count) const {
  return "(WITH RECURSIVE d (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM d WHERE i < 999)"
         " SELECT a.i * 1000 + b.i + 1 AS n FROM d a, d b WHERE a.i <= " +
         std::to_string(count / 1000) + " AND a.i * 1000 + b.i < " + std::to_string(count) +
         ") numbers";
}

INSTANTIATE_TEST_SUITE_P(On, Outbox, ::testing::ValuesIn(TestServerNames()),
                         [](const auto& server) { return server.param; });

}  // namespace assent::outbox
