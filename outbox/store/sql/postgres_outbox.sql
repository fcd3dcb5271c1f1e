-- Assent's outbox for PostgreSQL 13 or later. Times are milliseconds since 1970.
CREATE SCHEMA IF NOT EXISTS assent_messages;

GRANT USAGE ON SCHEMA assent_messages TO PUBLIC;

CREATE TABLE IF NOT EXISTS assent_messages.destinations (
  name text COLLATE "C" PRIMARY KEY,
  message_bytes_max bigint NOT NULL,
  service boolean NOT NULL,
  kind text,
  routes text -- A regular expression.
);

CREATE TABLE IF NOT EXISTS assent_messages.pauses (
  destination text COLLATE "C" PRIMARY KEY
);

-- With a sequence cache, the numbers of one key would not follow commit order.
CREATE TABLE IF NOT EXISTS assent_messages.outbox (
  seq bigint GENERATED ALWAYS AS IDENTITY (CACHE 1),
  created_ms bigint NOT NULL,
  payload_bytes bigint NOT NULL,
  destination text COLLATE "C" NOT NULL,
  id text COLLATE "C" NOT NULL,
  token text COLLATE "C" NOT NULL,
  operation text NOT NULL,
  action text NOT NULL,
  msg_key bytea,
  headers text NOT NULL, -- One line "name:value" for each.
  payload bytea NOT NULL,
  PRIMARY KEY (destination, seq)
) WITH (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_threshold = 1000);

-- CREATE INDEX IF NOT EXISTS would wait for all publishers even if the index exists.
DO $$
BEGIN
  IF pg_catalog.to_regclass('assent_messages.outbox_tries') IS NULL THEN
    CREATE INDEX outbox_tries ON assent_messages.outbox (operation, seq)
      WHERE operation <> 'message';
  END IF;
END $$;

-- A publisher locks its key's row until it commits.
CREATE TABLE IF NOT EXISTS assent_messages.keys (
  destination text COLLATE "C",
  msg_key bytea,
  used_ms bigint NOT NULL,
  PRIMARY KEY (destination, msg_key)
) WITH (fillfactor = 70);

-- Messages with this token wait until the global transaction has ended.
CREATE TABLE IF NOT EXISTS assent_messages.seals (
  token text COLLATE "C" PRIMARY KEY,
  gtrid text NOT NULL
);

-- The relay skips a lane until this time, because of the row (seq, head_id).
CREATE TABLE IF NOT EXISTS assent_messages.blocks (
  destination text COLLATE "C",
  lane bytea,
  seq bigint NOT NULL,
  head_id text COLLATE "C" NOT NULL,
  failures bigint NOT NULL,
  until_ms bigint NOT NULL,
  reason bytea NOT NULL,
  faults bigint NOT NULL DEFAULT 0, -- The failures that count towards an attempt limit.
  PRIMARY KEY (destination, lane)
);

-- The database's owner must be able to dump it.
DO $$
BEGIN
  EXECUTE pg_catalog.format(
    'GRANT SELECT ON assent_messages.destinations, assent_messages.pauses, '
    'assent_messages.outbox, assent_messages.outbox_seq_seq, assent_messages.keys, '
    'assent_messages.seals, assent_messages.blocks TO %s',
    (SELECT datdba::regrole FROM pg_catalog.pg_database WHERE datname = current_database()));
END $$;

-- Validates a JSON object of headers, and converts it to lines.
CREATE OR REPLACE FUNCTION assent_messages.header_lines(headers text) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  parsed jsonb;
  header record;
  lines text := '';
BEGIN
  IF octet_length(convert_to(headers, 'UTF8')) > 8192 THEN
    RAISE 'assent_publish: the headers have % bytes; use at most 8192',
      octet_length(convert_to(headers, 'UTF8')) USING ERRCODE = '22001';
  END IF;
  BEGIN
    parsed := headers::jsonb;
  EXCEPTION WHEN data_exception THEN
    parsed := NULL;
  END;
  IF jsonb_typeof(parsed) IS DISTINCT FROM 'object' THEN
    RAISE 'assent_publish: invalid headers "%"; pass a JSON object of strings, or NULL',
      left(headers, 40) USING ERRCODE = '22023';
  END IF;
  FOR header IN
    SELECT key COLLATE "C" AS name, jsonb_typeof(value) AS type, value #>> '{}' AS value
    FROM jsonb_each(parsed)
  LOOP
    IF header.name !~ '^[A-Za-z0-9_.-]{1,64}$' THEN
      RAISE 'assent_publish: invalid header name "%"; use 1 to 64 letters, digits or any of - _ .',
        left(header.name, 70) USING ERRCODE = '22023';
    ELSIF header.name ~* '^(webhook-|assent-)' OR lower(header.name) IN
        ('host', 'content-length', 'transfer-encoding', 'connection', 'expect', 'authorization') THEN
      RAISE 'assent_publish: the header name "%" is reserved; use another', header.name
        USING ERRCODE = '22023';
    ELSIF header.type <> 'string' OR header.value ~ E'[\\x01-\\x1f\\x7f]' THEN
      RAISE 'assent_publish: invalid value of header "%"; use a string without control characters',
        header.name USING ERRCODE = '22023';
    END IF;
    lines := lines || header.name || ':' || header.value || chr(10);
  END LOOP;
  RETURN lines;
END $$;

-- Identifies the current transaction. Its id alone would recur after a dump and a restore.
CREATE OR REPLACE FUNCTION assent_messages.token() RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  RETURN concat(pg_current_xact_id(), '-', (date_part('epoch', now()) * 1000000)::bigint);
END $$;

-- Validates the fields that only assent_publish_message has, and adds them to the header lines.
CREATE OR REPLACE FUNCTION assent_messages.field_lines(
  registered assent_messages.destinations, lines text, content_type text, route text,
  tombstone boolean) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF registered.kind IS NULL THEN
    RAISE 'assent_publish: no upgraded agent has registered "%"; upgrade its agents', registered.name
      USING ERRCODE = '42704';
  ELSIF content_type COLLATE "C" !~ '^[ -~]{1,255}$' THEN
    RAISE 'assent_publish: invalid content type "%"; use 1 to 255 printable ASCII characters',
      left(content_type, 40) USING ERRCODE = '22023';
  ELSIF content_type IS NOT NULL AND lines COLLATE "C" ~* '(?n)^content-type:' THEN
    RAISE 'assent_publish: the content type is also in the headers; remove it there'
      USING ERRCODE = '22023';
  ELSIF octet_length(convert_to(route, 'UTF8')) NOT BETWEEN 1 AND 255
      OR route ~ E'[\\x01-\\x1f\\x7f]' THEN
    RAISE 'assent_publish: invalid route "%"; use 1 to 255 bytes without control characters',
      left(route, 40) USING ERRCODE = '22023';
  ELSIF route IS NOT NULL AND ((route || chr(9)) COLLATE "C" ~ registered.routes) IS NOT TRUE THEN
    RAISE 'assent_publish: the route "%" is not allowed; add it to the destination''s routes', route
      USING ERRCODE = '22023';
  ELSIF tombstone AND registered.kind <> 'kafka' THEN
    RAISE 'assent_publish: the destination is of the kind %; only Kafka takes tombstones',
      registered.kind USING ERRCODE = '22023';
  END IF;
  RETURN concat(lines, 'content-type:' || content_type || chr(10),
    'assent-route:' || route || chr(10), CASE WHEN tombstone THEN 'assent-tombstone:' || chr(10) END);
END $$;

-- Runs with its caller's privileges; applications call assent_publish or assent_publish_message.
CREATE OR REPLACE FUNCTION assent_messages.publish_message(
  to_destination text, key_bytes bytea, body bytea, header_json text, content_type text,
  route text, given_id text, tombstone boolean) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  message_id text := coalesce(given_id, gen_random_uuid()::text);
  own_token text := nullif(current_setting('assent.token', true), '');
  now_ms bigint := floor(extract(epoch FROM clock_timestamp()) * 1000);
  message_bytes bigint := coalesce(octet_length(body), 0)::bigint +
    coalesce(octet_length(key_bytes), 0) + coalesce(octet_length(convert_to(header_json, 'UTF8')), 0);
  lines text := '';
  registered assent_messages.destinations;
BEGIN
  IF tombstone AND (body IS NOT NULL OR key_bytes IS NULL) THEN
    RAISE 'assent_publish: a tombstone needs a key, and NULL as its payload' USING ERRCODE = '22023';
  ELSIF body IS NULL AND tombstone IS NOT TRUE THEN
    RAISE 'assent_publish: the payload is NULL; pass an empty string for a message without one'
      USING ERRCODE = '22023';
  ELSIF given_id COLLATE "C" !~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN
    RAISE 'assent_publish: invalid id "%"; pass a UUID in lower case, or NULL', left(given_id, 40)
      USING ERRCODE = '22023';
  ELSIF octet_length(key_bytes) > 255 THEN
    RAISE 'assent_publish: the key has % bytes; use at most 255', octet_length(key_bytes)
      USING ERRCODE = '22001';
  ELSIF header_json IS NOT NULL THEN
    lines := assent_messages.header_lines(header_json);
  END IF;
  SELECT * INTO registered FROM assent_messages.destinations WHERE name = to_destination;
  IF NOT FOUND THEN
    RAISE 'assent_publish: unknown destination "%"; add it to the agent''s configuration',
      left(to_destination, 70) USING ERRCODE = '42704';
  ELSIF registered.service THEN
    RAISE 'assent_publish: "%" is a service; send it a TRY statement', to_destination
      USING ERRCODE = '42704';
  ELSIF message_bytes > registered.message_bytes_max THEN
    RAISE 'assent_publish: the message has % bytes; send at most %, or raise the destination''s limit',
      message_bytes, registered.message_bytes_max USING ERRCODE = '22001';
  ELSIF content_type IS NOT NULL OR route IS NOT NULL OR tombstone THEN
    lines := assent_messages.field_lines(registered, lines, content_type, route, tombstone);
  END IF;
  -- An asynchronous commit is visible to the relay before it is durable.
  IF current_setting('synchronous_commit') = 'off' THEN
    PERFORM set_config('synchronous_commit', 'on', true);
  END IF;
  IF own_token IS NULL THEN
    own_token := set_config('assent.token', assent_messages.token(), true);
    -- A deferred trigger publishes during PREPARE, after the seal.
    IF current_setting('assent.gtrid', true) <> '' THEN
      INSERT INTO assent_messages.seals VALUES (own_token, current_setting('assent.gtrid'))
        ON CONFLICT DO NOTHING;
    END IF;
  END IF;
  -- The key is locked before the number is drawn. An update would fail the waiting publishers
  -- under REPEATABLE READ, and leave a row version for each message.
  IF key_bytes IS NOT NULL THEN
    INSERT INTO assent_messages.keys VALUES (to_destination, key_bytes, now_ms)
      ON CONFLICT (destination, msg_key) DO UPDATE SET used_ms = now_ms WHERE false;
  END IF;
  INSERT INTO assent_messages.outbox
    (created_ms, payload_bytes, destination, id, token, operation, action, msg_key, headers, payload)
  VALUES (now_ms, coalesce(octet_length(body), 0), to_destination, message_id, own_token, 'message',
    '', key_bytes, lines, coalesce(body, ''));
  RETURN message_id;
END $$;

CREATE OR REPLACE FUNCTION assent_messages.publish(
  to_destination text, key_bytes bytea, body bytea, header_json text) RETURNS text
LANGUAGE sql AS $$
  SELECT assent_messages.publish_message($1, $2, $3, $4, NULL, NULL, NULL, false)
$$;

-- Created only once, so that a later installation keeps their privileges.
DO $$
BEGIN
  IF pg_catalog.to_regprocedure('public.assent_publish(text, text, text, text)') IS NULL THEN
    CREATE FUNCTION public.assent_publish(
      destination text, key text, payload text, headers text DEFAULT NULL) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $body$
    BEGIN
      RETURN assent_messages.publish(
        destination, convert_to(key, 'UTF8'), convert_to(payload, 'UTF8'), headers);
    END $body$;
    REVOKE ALL ON FUNCTION public.assent_publish(text, text, text, text) FROM PUBLIC;
  END IF;
  IF pg_catalog.to_regprocedure('public.assent_publish(text, text, bytea, text)') IS NULL THEN
    CREATE FUNCTION public.assent_publish(
      destination text, key text, payload bytea, headers text DEFAULT NULL) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $body$
    BEGIN
      RETURN assent_messages.publish(destination, convert_to(key, 'UTF8'), payload, headers);
    END $body$;
    REVOKE ALL ON FUNCTION public.assent_publish(text, text, bytea, text) FROM PUBLIC;
  END IF;
  IF pg_catalog.to_regprocedure(
      'public.assent_publish_message(text, text, text, text, text, text, text, boolean)') IS NULL THEN
    CREATE FUNCTION public.assent_publish_message(
      destination text, key text, payload text, headers text DEFAULT NULL,
      content_type text DEFAULT NULL, route text DEFAULT NULL, id text DEFAULT NULL,
      tombstone boolean DEFAULT false) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $body$
    BEGIN
      RETURN assent_messages.publish_message(destination, convert_to(key, 'UTF8'),
        convert_to(payload, 'UTF8'), headers, content_type, route, id, tombstone);
    END $body$;
    REVOKE ALL ON FUNCTION
      public.assent_publish_message(text, text, text, text, text, text, text, boolean) FROM PUBLIC;
  END IF;
  IF pg_catalog.to_regprocedure(
      'public.assent_publish_message(text, text, bytea, text, text, text, text, boolean)') IS NULL THEN
    CREATE FUNCTION public.assent_publish_message(
      destination text, key text, payload bytea, headers text DEFAULT NULL,
      content_type text DEFAULT NULL, route text DEFAULT NULL, id text DEFAULT NULL,
      tombstone boolean DEFAULT false) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $body$
    BEGIN
      RETURN assent_messages.publish_message(destination, convert_to(key, 'UTF8'),
        payload, headers, content_type, route, id, tombstone);
    END $body$;
    REVOKE ALL ON FUNCTION
      public.assent_publish_message(text, text, bytea, text, text, text, text, boolean) FROM PUBLIC;
  END IF;
END $$;

-- Upgrades the tables of 0.4.0. Its relay, which would ignore routes and tombstones, can't read the
-- outbox without the column blocks.id.
DO $$
DECLARE
  earlier_timeout text := current_setting('lock_timeout');
BEGIN
  IF NOT EXISTS (SELECT FROM pg_catalog.pg_attribute
      WHERE attrelid = 'assent_messages.destinations'::regclass AND attname = 'kind') THEN
    PERFORM set_config('lock_timeout', '2s', true); -- New publishers wait meanwhile.
    ALTER TABLE assent_messages.destinations ADD kind text, ADD routes text;
    ALTER TABLE assent_messages.blocks RENAME id TO head_id;
    ALTER TABLE assent_messages.blocks ADD faults bigint NOT NULL DEFAULT 0;
    PERFORM set_config('lock_timeout', earlier_timeout, true);
  END IF;
END $$;

-- Assent calls this before every PREPARE. It is created last, because agents look for it, and
-- together with its grant, because default privileges may withhold EXECUTE.
DO $$
BEGIN
  CREATE OR REPLACE PROCEDURE assent_messages.seal(gtrid text)
  LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $body$
  DECLARE
    published boolean := current_setting('assent.token', true) <> ''; -- NULL: never in this session.
  BEGIN
    gtrid := set_config('assent.gtrid', gtrid, true);
    -- RESET ALL empties the setting, but not the count of insertions. That count can include earlier
    -- transactions, which only causes a seal without messages.
    IF NOT published THEN
      published := pg_current_xact_id_if_assigned() IS NOT NULL
        AND NOT current_setting('transaction_read_only')::boolean
        AND (pg_stat_get_xact_tuples_inserted('assent_messages.outbox'::regclass) > 0
          OR NOT current_setting('track_counts')::boolean);
    END IF;
    IF published THEN
      INSERT INTO assent_messages.seals VALUES (assent_messages.token(), gtrid)
        ON CONFLICT DO NOTHING;
    END IF;
  END $body$;
  GRANT EXECUTE ON PROCEDURE assent_messages.seal(text) TO PUBLIC;
END $$;
