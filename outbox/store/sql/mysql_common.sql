-- Assent's procedures for MariaDB 10.6, MySQL 8.0 or later. Times are milliseconds since 1970.
-- A procedure keeps the sql_mode of its creation. Parameters are LONGBLOB, and their lengths are
-- checked, so that no caller's sql_mode can truncate them.
SET @assent_sql_mode = @@sql_mode, sql_mode = 'NO_ENGINE_SUBSTITUTION';

-- On MySQL, creating an existing procedure waits for every transaction that has called it, and new
-- callers wait meanwhile. After a timeout, the script can be run again.
SET @assent_lock_wait_timeout = @@lock_wait_timeout, lock_wait_timeout = 2;

-- The start of a value, for an error message. MySQL allows only 128 characters there.
CREATE PROCEDURE /*M! IF NOT EXISTS */ /*!80029 IF NOT EXISTS */ assent_excerpt(
  IN bytes LONGBLOB, OUT excerpt VARCHAR(40) CHARACTER SET utf8mb4)
BEGIN
  SET excerpt = CONCAT('"', COALESCE(
    LEFT(CONVERT(bytes USING utf8mb4), 36), LEFT(HEX(bytes), 36), '<NULL>'), '"');
END;

-- Outside a transaction, each statement of a procedure would commit separately.
CREATE PROCEDURE /*M! IF NOT EXISTS */ /*!80029 IF NOT EXISTS */ assent_require_transaction()
BEGIN
  DECLARE EXIT HANDLER FOR 1305 SIGNAL SQLSTATE '25000' SET MESSAGE_TEXT =
    'assent_publish and assent_step need a transaction; run START TRANSACTION first';
  -- A savepoint outlives its statement only in a transaction or a trigger.
  IF @@autocommit /*M! AND NOT @@in_transaction */ THEN
    SAVEPOINT assent_probe;
    RELEASE SAVEPOINT assent_probe;
  END IF;
END;
