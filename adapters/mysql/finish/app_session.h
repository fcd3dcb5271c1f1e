// Closes an application's session, so that another session can finish its prepared branch.
//
// On a server that keeps a prepared branch attached to its session, the branch of a session that
// was *reset* (COM_RESET_CONNECTION or COM_CHANGE_USER, as connection pools do) accepts a commit
// from another session: the reply is OK, the branch leaves XA RECOVER, and nothing is committed
// (MariaDB 10.11). The connection id survives the reset, and the commit takes effect if that
// connection is closed first. An agent therefore finishes an app-held branch only after its session
// has ended.
#pragma once

#include <optional>

#include "adapters/mysql/finish/finish.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// For a listed branch whose session belongs to the server's current run. `is_there`: the process
// list shows that session. Returns nullopt if no session named by the evidence exists; otherwise
// the answer to give for now. No privilege is needed if the session has ended.
std::optional<FinishAnswer> CloseAppSession(const FinishTools& tools, const Gid& gid,
                                            const VoteEvidence& evidence, bool is_there);

// The same for an agent-held branch whose session still exists and has not finished it: that
// agent's host may have vanished. Returns the answer to give for now.
FinishAnswer CloseAgentSession(const FinishTools& tools, const VoteEvidence& evidence);

}  // namespace assent::adapters::mysql
