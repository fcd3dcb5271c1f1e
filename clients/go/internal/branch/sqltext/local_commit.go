package sqltext

import "strings"

// After a crash, MariaDB with a binary log can recover an acknowledged one-phase XA commit as prepared. There
// these templates insert a commit marker, and commit in two phases. MySQL ignores the comments.
const (
	localEnd = "/*M! BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1044, 1046, 1104, 1142, 1143, 1146, 1290," +
		" 1665, 1792 XA END {xid}; " +
		"BEGIN IF @@log_bin AND @@sql_log_bin AND CONCAT(@@read_only) IN ('0', 'OFF') THEN " +
		"SET @assent_before = IFNULL(@assent_writes, 0), @assent_writes = (SELECT " +
		"SUM(variable_value) FROM information_schema.session_status WHERE variable_name IN " +
		"('HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE')); " +
		"IF @assent_writes <> @assent_before THEN " +
		"BEGIN DECLARE EXIT HANDLER FOR 1205 DO SLEEP(1); " +
		"BEGIN SET STATEMENT lock_wait_timeout = 0 FOR EXECUTE IMMEDIATE CONCAT('INSERT INTO " +
		"assent_names (name, gid) VALUES (''{name}'', ''local ', @@server_id, ' ', " +
		"CONNECTION_ID(), ' ', UNIX_TIMESTAMP(), ' ', UUID_SHORT() << 8 >> 32, ''')'); " +
		"SET @assent_writes = @assent_writes + 1; END; END; END IF; END IF; " +
		"*/ XA END {xid} /*M! ; END; END */"
	localCommit = "/*M! IF @@log_bin AND @@sql_log_bin THEN " +
		"BEGIN DECLARE EXIT HANDLER FOR 1399 DO 0; " +
		"BEGIN IF CONCAT(@@read_only) NOT IN ('0', 'OFF') THEN " +
		"XA COMMIT {xid}; END IF; END; END; " +
		"XA PREPARE {xid}; " +
		"BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION SIGNAL SQLSTATE '08007' SET MYSQL_ERRNO = " +
		"1180, MESSAGE_TEXT = 'assent: the commit was interrupted, and its outcome is unknown'; " +
		"BEGIN XA COMMIT {xid}; END; END; " +
		"ELSE */ XA COMMIT {xid} ONE PHASE /*M! ; END IF */"
)

// LocalCommit returns the statements that commit a local XA transaction. If the last one fails, the transaction
// may be prepared. xid must not contain a comment delimiter.
func LocalCommit(xid, name string, mariaDB bool) []string {
	bind := func(template string) string {
		return strings.ReplaceAll(strings.ReplaceAll(template, "{name}", name), "{xid}", xid)
	}
	if mariaDB { // One round trip, like COMMIT.
		return []string{bind("BEGIN NOT ATOMIC " + localEnd + "; " + localCommit + "; END")}
	}
	return []string{bind(localEnd), bind(localCommit)}
}
