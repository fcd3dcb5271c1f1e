-- The state 'new' is equivalent to a missing row.
CREATE TABLE IF NOT EXISTS assent_inbox (
  consumer VARBINARY(64),
  id VARBINARY(255),
  state VARBINARY(8) NOT NULL,
  updated_ms BIGINT NOT NULL,
  PRIMARY KEY (consumer, id),
  KEY by_time (updated_ms)
) ENGINE=InnoDB;

-- Returns one row with the column assent_step.
CREATE PROCEDURE /*M! IF NOT EXISTS */ /*!80029 IF NOT EXISTS */ assent_step(
  IN of_consumer LONGBLOB, IN of_id LONGBLOB, IN operation LONGBLOB)
MODIFIES SQL DATA SQL SECURITY DEFINER
BEGIN
  DECLARE now_ms BIGINT DEFAULT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(3)) DIV 1000;
  DECLARE earlier VARBINARY(8);
  DECLARE transition VARBINARY(20);
  DECLARE problem TEXT CHARACTER SET utf8mb4;
  CALL assent_require_transaction();
  IF COALESCE(LENGTH(of_consumer), 0) NOT BETWEEN 1 AND 64 THEN
    SET problem = CONCAT('assent_step: the consumer has ', COALESCE(LENGTH(of_consumer), 0),
      ' bytes; use 1 to 64');
  ELSEIF COALESCE(LENGTH(of_id), 0) NOT BETWEEN 1 AND 255 THEN
    SET problem = CONCAT('assent_step: the id has ', COALESCE(LENGTH(of_id), 0),
      ' bytes; use 1 to 255');
  ELSEIF operation IS NULL OR operation NOT IN ('message', 'try', 'confirm', 'cancel') THEN
    CALL assent_excerpt(operation, problem);
    SET problem = CONCAT('assent_step: unknown operation ', problem,
      '; use message, try, confirm or cancel');
  END IF;
  IF problem IS NOT NULL THEN
    SIGNAL SQLSTATE '22023' SET MESSAGE_TEXT = problem;
  END IF;
  -- Locking a missing row before inserting it would deadlock.
  INSERT INTO assent_inbox VALUES (of_consumer, of_id, 'new', now_ms)
    ON DUPLICATE KEY UPDATE updated_ms = now_ms;
  SELECT state INTO earlier FROM assent_inbox
    WHERE consumer = of_consumer AND id = of_id FOR UPDATE;
  SET transition = CONCAT(earlier, ' ', operation);
  IF earlier = operation OR transition = 'confirm try' THEN
    SELECT 'skip' AS assent_step;
  ELSEIF transition IN ('new message', 'new try', 'new cancel', 'try confirm', 'try cancel') THEN
    UPDATE assent_inbox SET state = operation WHERE consumer = of_consumer AND id = of_id;
    SELECT IF(transition = 'new cancel', 'skip', 'run') AS assent_step;
  ELSE
    CALL assent_excerpt(of_id, problem);
    SET problem = CONCAT('assent_step: ', CONVERT(operation USING utf8mb4), ' of ', problem,
      IF(earlier = 'new', ' without a try', CONCAT(' after its ', CONVERT(earlier USING utf8mb4))),
      '; refuse the request');
    CASE transition
      WHEN 'cancel try' THEN SIGNAL SQLSTATE 'TC001' SET MESSAGE_TEXT = problem;
      WHEN 'new confirm' THEN SIGNAL SQLSTATE 'TC002' SET MESSAGE_TEXT = problem;
      ELSE SIGNAL SQLSTATE 'TC003' SET MESSAGE_TEXT = problem;
    END CASE;
  END IF;
END;

SET sql_mode = @assent_sql_mode, lock_wait_timeout = @assent_lock_wait_timeout;
