// Code generated from proto/database_errors.toml. DO NOT EDIT.

// Package dberrors classifies database errors. A code is "SQLSTATE", "number/SQLSTATE", "number" or empty.
package dberrors

import (
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
)

// Phase is the operation that failed.
type Phase string

// The phases.
const (
	// Opening a connection.
	Connect Phase = "CONNECT"
	// Beginning a branch, working in it, or abandoning it.
	Statement Phase = "STATEMENT"
	// Preparing a branch.
	Prepare Phase = "PREPARE"
	// Committing a branch in one phase.
	Commit Phase = "COMMIT"
	// Committing or rolling back a prepared branch.
	Finish Phase = "FINISH"
)

// Condition is a fact that an error establishes.
type Condition string

// The conditions.
const (
	// The session is no longer in its XA branch.
	BranchLeft Condition = "BRANCH_LEFT"
	// No such prepared branch, or a busy one. Its outcome is unknown.
	BranchMissing Condition = "BRANCH_MISSING"
	// The XA branch has failed, not only the statement.
	BranchRolledBack Condition = "BRANCH_ROLLED_BACK"
	// The server has interrupted the statement.
	Cancelled Condition = "CANCELLED"
	// It may be prepared. A crash can undo its rollback.
	CommitInterrupted Condition = "COMMIT_INTERRUPTED"
	// COMMIT has rolled back. Any other error may follow a commit.
	CommitRejected Condition = "COMMIT_REJECTED"
	// An administrator must act before the branch can be finished.
	FinishRefused Condition = "FINISH_REFUSED"
	// The session is in another transaction.
	InTransaction Condition = "IN_TRANSACTION"
	// With innodb_rollback_on_timeout, this ends the XA branch.
	LockWaitExpired Condition = "LOCK_WAIT_EXPIRED"
	// The server has rolled back the prepared XA branch.
	PreparedRolledBack Condition = "PREPARED_ROLLED_BACK"
	// The whole server is read-only, not only the transaction.
	ReadOnlyServer Condition = "READ_ONLY_SERVER"
	// The connection is unusable.
	SessionEnded Condition = "SESSION_ENDED"
)

// Conditions lists all conditions.
var Conditions = []Condition{
	BranchLeft,
	BranchMissing,
	BranchRolledBack,
	Cancelled,
	CommitInterrupted,
	CommitRejected,
	FinishRefused,
	InTransaction,
	LockWaitExpired,
	PreparedRolledBack,
	ReadOnlyServer,
	SessionEnded,
}

type rule[Result any] struct {
	result Result
	key    string
	phases int
	texts  []string
}

var causeRules = []rule[pb.BranchCause]{
	{pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY, "22P02", 31, []string{"assent: the server is not the primary"}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "23502", 31, []string{"assent_guard_missing"}},
	{pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY, "", 31, []string{"assent: the server is not the primary"}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "", 31, []string{"assent_guard_missing"}},
	{pb.BranchCause_BRANCH_CAUSE_DEADLOCK, "40P01", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_DEADLOCK, "", 31, []string{"deadlock detected"}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "40001", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "", 31, []string{"could not serialize access"}},
	{pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "55P03", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "", 31, []string{"due to lock timeout"}},
	{pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "", 31, []string{"could not obtain lock on"}},
	{pb.BranchCause_BRANCH_CAUSE_TRANSACTION_FAILED, "25P02", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_TRANSACTION_FAILED, "", 31, []string{"current transaction is aborted"}},
	{pb.BranchCause_BRANCH_CAUSE_READ_ONLY_VIOLATION, "25006", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "42501", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "", 31, []string{"permission denied for"}},
	{pb.BranchCause_BRANCH_CAUSE_PREPARED_LIMIT, "53200", 4, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PREPARED_LIMIT, "", 4, []string{"prepared transactions reached"}},
	{pb.BranchCause_BRANCH_CAUSE_NOT_PREPARABLE, "0A000", 4, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_NOT_PREPARABLE, "", 4, []string{"cannot PREPARE a transaction"}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "55000", 4, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "", 4, []string{"prepared transactions are disabled"}},
	{pb.BranchCause_BRANCH_CAUSE_DUPLICATE_GID, "42710", 4, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"unexpected eof"}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "", 1, []string{"certificate"}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "", 1, []string{"does not support SSL"}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "", 1, []string{"SSL error"}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "", 1, []string{"SSL is required"}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "28", 1, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "", 1, []string{"authentication failed"}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "", 1, []string{"no pg_hba.conf entry"}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "", 1, []string{"no password supplied"}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "", 1, []string{"is not permitted to log in"}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "", 1, []string{"role \"", "does not exist"}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "3D000", 1, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "", 1, []string{"database \"", "does not exist"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "57P03", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"the database system is "}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "53300", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"too many clients already"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"too many connections for"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"connection slots are reserved"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"Connection refused"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"closed the connection"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"terminating connection"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"timeout expired"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"SSL SYSCALL"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"failed to resolve host"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"session is read-only"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"in hot standby mode"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 1, []string{"target attribute"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"Is the server running"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"could not translate host name"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"connection to server", "failed:", "closed the connection"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"connection to server", "failed:", "terminating connection"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"connection to server", "failed:", "timeout expired"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"connection to server", "failed:", "SSL SYSCALL"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"connection to server", "failed:", "session is read-only"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"connection to server", "failed:", "in hot standby mode"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "08P01", 31, []string{"server conn crashed"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "08P01", 31, []string{"idle transaction timeout"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "", 31, []string{"server conn crashed"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "", 31, []string{"idle transaction timeout"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "08P01", 31, []string{"query_wait_timeout"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "08P01", 31, []string{"client_login_timeout"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "08P01", 31, []string{"no more connections allowed"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "08P01", 31, []string{"server login has been failing"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "08P01", 31, []string{"pgbouncer cannot connect to server"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"query_wait_timeout"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"client_login_timeout"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"no more connections allowed"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"server login has been failing"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"pgbouncer cannot connect to server"}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "08P01", 1, []string{"authentication failed"}},
	{pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED, "08P01", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "08", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "", 31, []string{"server closed the connection unexpectedly"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "", 31, []string{"client encoding: not connected"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "57P01", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "", 31, []string{"terminating connection due to"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "57P02", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "57P04", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "57P05", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "25P03", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "25P04", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY, "1231/", 31, []string{"assent: the server is not the primary"}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "1048/", 31, []string{"assent_guard_missing"}},
	{pb.BranchCause_BRANCH_CAUSE_DEADLOCK, "1213/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_DEADLOCK, "", 31, []string{"Deadlock found when trying to get lock"}},
	{pb.BranchCause_BRANCH_CAUSE_DEADLOCK, "1614/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_DEADLOCK, "", 31, []string{"XA_RBDEADLOCK"}},
	{pb.BranchCause_BRANCH_CAUSE_DEADLOCK, "1399/", 31, []string{"ROLLBACK ONLY"}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "1020/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "", 31, []string{"Record has changed since last read"}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "1412/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "", 31, []string{"Table definition has changed"}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "2057/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "3101/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "1205/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "", 31, []string{"Lock wait timeout exceeded"}},
	{pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "1613/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "", 31, []string{"XA_RBTIMEOUT"}},
	{pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "3572/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_TRANSACTION_FAILED, "1402/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_DUPLICATE_GID, "1440/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED, "/42S02", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_NOT_PREPARABLE, "4091/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_MISUSE, "1397/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_MISUSE, "1398/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_MISUSE, "1399/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_MISUSE, "1400/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_MISUSE, "1568/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_READ_ONLY_VIOLATION, "1792/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY, "1290/", 31, []string{"read-only"}},
	{pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY, "", 31, []string{"running with the --", "read-only"}},
	{pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY, "1836/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY, "", 31, []string{"Running in read-only mode"}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1044/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1142/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1143/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1227/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1370/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1401/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1045/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1698/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1862/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1129/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1130/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "1524/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "3118/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_PERMISSION, "4151/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "1049/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "1251/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "2059/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "2026/", 31, []string{"unexpected eof"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "2026/", 31, []string{"reset by peer"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "2026/", 31, []string{"Broken pipe"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "2026/", 31, []string{"non-properly terminated"}},
	{pb.BranchCause_BRANCH_CAUSE_CONFIGURATION, "2026/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "1040/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"Too many connections"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "1203/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "1226/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "3032/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"currently in offline mode"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "2002/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"Can't connect to", "server through socket"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "2003/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"Can't connect to", "server on '"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "2005/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"server host '"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"server at 'handshake"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"reading initial communication packet"}},
	{pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", 31, []string{"reading authorization packet"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "1053/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "", 31, []string{"Server shutdown in progress"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "1158/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "1159/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "1160/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "1161/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "1184/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "1927/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "3169/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "", 31, []string{"Connection was killed"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "2006/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "", 31, []string{"erver has gone away"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "2013/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "2055/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "", 31, []string{"server during query"}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "2012/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "2027/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "4031/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED, "1153/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_SERIALIZATION, "/40001", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED, "1644/", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "/08000", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "/08S01", 31, []string{}},
	{pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST, "25S03", 31, []string{}},
}

var conditionRules = []rule[Condition]{
	{BranchMissing, "42704", 16, []string{}},
	{BranchMissing, "", 16, []string{"transaction with identifier", "does not exist"}},
	{BranchMissing, "55000", 16, []string{}},
	{BranchMissing, "", 16, []string{"transaction with identifier", "is busy"}},
	{Cancelled, "57014", 31, []string{}},
	{CommitRejected, "23", 8, []string{}},
	{CommitRejected, "P0", 8, []string{}},
	{CommitRejected, "40001", 8, []string{}},
	{CommitRejected, "40P01", 8, []string{}},
	{FinishRefused, "42501", 16, []string{}},
	{FinishRefused, "0A000", 16, []string{}},
	{InTransaction, "25001", 31, []string{}},
	{InTransaction, "25P02", 16, []string{}},
	{ReadOnlyServer, "25006", 16, []string{}},
	{SessionEnded, "08000", 31, []string{}},
	{SessionEnded, "08001", 31, []string{}},
	{SessionEnded, "08003", 31, []string{}},
	{SessionEnded, "08004", 31, []string{}},
	{SessionEnded, "08006", 31, []string{}},
	{SessionEnded, "08007", 31, []string{}},
	{SessionEnded, "25P03", 31, []string{}},
	{SessionEnded, "25P04", 31, []string{}},
	{SessionEnded, "57P01", 31, []string{}},
	{SessionEnded, "57P02", 31, []string{}},
	{SessionEnded, "57P03", 31, []string{}},
	{SessionEnded, "57P04", 31, []string{}},
	{SessionEnded, "57P05", 31, []string{}},
	{BranchLeft, "1399/", 31, []string{"NON-EXISTING"}},
	{BranchLeft, "", 31, []string{"NON-EXISTING"}},
	{BranchMissing, "1397/", 16, []string{}},
	{BranchMissing, "", 16, []string{"XAER_NOTA"}},
	{BranchRolledBack, "1020/", 31, []string{}},
	{BranchRolledBack, "1206/", 31, []string{}},
	{BranchRolledBack, "1213/", 31, []string{}},
	{BranchRolledBack, "1402/", 31, []string{}},
	{BranchRolledBack, "1412/", 31, []string{}},
	{BranchRolledBack, "1613/", 31, []string{}},
	{BranchRolledBack, "1614/", 31, []string{}},
	{BranchRolledBack, "2057/", 31, []string{}},
	{BranchRolledBack, "1399/", 31, []string{"ROLLBACK ONLY"}},
	{Cancelled, "1317/", 31, []string{}},
	{Cancelled, "/70100", 31, []string{}},
	{CommitInterrupted, "1180/", 8, []string{}},
	{CommitInterrupted, "1317/", 8, []string{}},
	{CommitInterrupted, "1969/", 8, []string{}},
	{FinishRefused, "1044/", 16, []string{}},
	{FinishRefused, "1045/", 16, []string{}},
	{FinishRefused, "1142/", 16, []string{}},
	{FinishRefused, "1143/", 16, []string{}},
	{FinishRefused, "1227/", 16, []string{}},
	{InTransaction, "1400/", 31, []string{}},
	{InTransaction, "1568/", 31, []string{}},
	{InTransaction, "1399/", 16, []string{}},
	{LockWaitExpired, "1205/", 31, []string{}},
	{PreparedRolledBack, "1402/", 16, []string{}},
	{PreparedRolledBack, "1613/", 16, []string{}},
	{PreparedRolledBack, "1614/", 16, []string{}},
	{PreparedRolledBack, "", 16, []string{"XA_RB"}},
	{ReadOnlyServer, "1836/", 31, []string{}},
	{ReadOnlyServer, "1290/", 31, []string{"read-only"}},
	{ReadOnlyServer, "1290/", 16, []string{}},
	{SessionEnded, "1053/", 31, []string{}},
	{SessionEnded, "1158/", 31, []string{}},
	{SessionEnded, "1159/", 31, []string{}},
	{SessionEnded, "1160/", 31, []string{}},
	{SessionEnded, "1161/", 31, []string{}},
	{SessionEnded, "1184/", 31, []string{}},
	{SessionEnded, "1927/", 31, []string{}},
	{SessionEnded, "2002/", 31, []string{}},
	{SessionEnded, "2003/", 31, []string{}},
	{SessionEnded, "2005/", 31, []string{}},
	{SessionEnded, "2006/", 31, []string{}},
	{SessionEnded, "2012/", 31, []string{}},
	{SessionEnded, "2013/", 31, []string{}},
	{SessionEnded, "2014/", 31, []string{}},
	{SessionEnded, "2026/", 31, []string{}},
	{SessionEnded, "2027/", 31, []string{}},
	{SessionEnded, "2055/", 31, []string{}},
	{SessionEnded, "3169/", 31, []string{}},
	{SessionEnded, "4031/", 31, []string{}},
	{Cancelled, "70100", 31, []string{}},
	{CommitInterrupted, "70100", 8, []string{}},
	{SessionEnded, "08S01", 31, []string{}},
	{SessionEnded, "25S03", 31, []string{}},
}

func (p Phase) bit() int {
	switch p {
	case Connect:
		return 1
	case Statement:
		return 2
	case Prepare:
		return 4
	case Commit:
		return 8
	case Finish:
		return 16
	}
	return 0
}

func keysOf(code string) [2]string {
	if number, state, found := strings.Cut(code, "/"); found || len(code) == 4 {
		return [2]string{number + "/", "/" + state}
	}
	if len(code) < 2 {
		return [2]string{code, code}
	}
	return [2]string{code, code[:2]}
}

func (r rule[Result]) matches(phase Phase, keys [2]string, message string) bool {
	matches := (r.key == keys[0] || r.key == keys[1]) && r.phases&phase.bit() != 0
	for _, text := range r.texts {
		matches = matches && strings.Contains(message, text)
	}
	return matches
}

// CauseOf returns the cause of an error.
func CauseOf(phase Phase, code, message string) pb.BranchCause {
	keys := keysOf(code)
	for _, r := range causeRules {
		if r.matches(phase, keys, message) {
			return r.result
		}
	}
	return pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED
}

// Has reports whether an error establishes the condition.
func Has(condition Condition, phase Phase, code, message string) bool {
	keys := keysOf(code)
	for _, r := range conditionRules {
		if r.result == condition && r.matches(phase, keys, message) {
			return true
		}
	}
	return false
}

// IsRetryable reports whether a new transaction may succeed after this cause.
func IsRetryable(cause pb.BranchCause) bool {
	switch cause {
	case pb.BranchCause_BRANCH_CAUSE_DEADLOCK:
		return true
	case pb.BranchCause_BRANCH_CAUSE_SERIALIZATION:
		return true
	case pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT:
		return true
	case pb.BranchCause_BRANCH_CAUSE_PREPARED_LIMIT:
		return true
	case pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST:
		return true
	case pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE:
		return true
	case pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY:
		return true
	case pb.BranchCause_BRANCH_CAUSE_UNKNOWN_BRANCH:
		return true
	}
	return false
}
