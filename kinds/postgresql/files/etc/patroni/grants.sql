-- The rights of the cluster's roles. This runs on every new primary, so it must be safe to repeat.
GRANT pg_monitor, pg_signal_backend, pg_create_subscription TO writer;
GRANT EXECUTE ON FUNCTION pg_log_standby_snapshot TO replicator; -- see handover.sh

-- While the disk is full, sessions are read-only. Those of pleiad_rescue can still delete, and pg_rewind
-- refuses a server that looks read-only.
SELECT 'CREATE ROLE pleiad_rescue LOGIN IN ROLE writer' WHERE to_regrole('pleiad_rescue') IS NULL \gexec
ALTER ROLE pleiad_rescue SET role = writer;
SELECT format('ALTER ROLE %I SET default_transaction_read_only = off', rolname)
  FROM pg_roles WHERE rolname IN ('pleiad_rescue', 'rewinder', 'postgres') \gexec

-- PostgreSQL cannot deny a right to one role, so grants-database.sql moves two rights from everyone to
-- this group. The roles that users already have keep them.
SELECT to_regrole('pleiad_storage') IS NULL AS missing \gset
\if :missing
  CREATE ROLE pleiad_storage ADMIN writer;
  SELECT format('GRANT pleiad_storage TO %I', rolname) FROM pg_roles
    WHERE rolname !~ '^pg_' AND rolname NOT IN ('pleiad_storage', 'writer', 'postgres', 'replicator', 'rewinder')
      AND NOT pg_has_role('reader', oid, 'MEMBER') \gexec
\endif

-- PgBouncer verifies users' passwords itself, and the exporter reads statistics. Only those programs can use these roles.
SELECT to_regrole('pleiad_logins') IS NULL AS missing \gset
\if :missing
  CREATE ROLE pleiad_logins;
  CREATE ROLE pleiad_metrics LOGIN IN ROLE pg_monitor;
  CREATE ROLE pleiad_pooler LOGIN;
  CREATE SCHEMA pleiad;
  GRANT USAGE ON SCHEMA pleiad TO pleiad_pooler;
  CREATE FUNCTION pleiad.password_of(name) RETURNS TABLE (name name, password text) LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
    AS $$ SELECT usename, passwd FROM pg_shadow WHERE usename = $1 AND usename NOT IN ('postgres', 'replicator', 'rewinder')
      AND coalesce(valuntil, 'infinity') > now() $$;
  REVOKE EXECUTE ON FUNCTION pleiad.password_of FROM PUBLIC;
  GRANT EXECUTE ON FUNCTION pleiad.password_of TO pleiad_pooler;
  CREATE VIEW pleiad.logins AS SELECT r.oid, rolname, rolcanlogin FROM pg_roles r JOIN pg_auth_members ON member = r.oid
    WHERE pg_get_userbyid(roleid) = 'pleiad_logins';
\endif

-- A restore test looks for its mark here; see before-test.sh.
SELECT to_regclass('pleiad.mark') IS NULL AS missing \gset
\if :missing
  CREATE TABLE pleiad.mark AS SELECT ''::text AS mark;
  GRANT USAGE ON SCHEMA pleiad TO replicator;
  GRANT UPDATE ON pleiad.mark TO replicator;
  GRANT EXECUTE ON FUNCTION pg_create_restore_point TO replicator;
\endif

-- review.sh reads the state of sessions and standbys. When clients have taken all other connections, users can still end theirs.
GRANT pg_read_all_stats TO replicator;
GRANT pg_use_reserved_connections TO pleiad_rescue, pleiad_pooler;

GRANT SET ON PARAMETER deadlock_timeout, log_duration, log_lock_waits, log_min_duration_statement, log_statement, log_temp_files,
  log_min_error_statement, session_replication_role, temp_file_limit, track_functions, track_io_timing,
  auto_explain.log_analyze, auto_explain.log_buffers, auto_explain.log_min_duration TO writer WITH GRANT OPTION;

-- The parameters that users choose must not end the sessions of the cluster's own programs, or fill the log with their statements.
SELECT format('ALTER ROLE %I SET %s = %s', rolname, name, value) FROM pg_roles, (VALUES
    ('statement_timeout', '0'), ('lock_timeout', '0'), ('transaction_timeout', '0'), ('idle_session_timeout', '0'),
    ('idle_in_transaction_session_timeout', '0'), ('log_statement', 'none'), ('log_min_duration_statement', '-1'), ('log_duration', 'off')
  ) AS own (name, value)
  WHERE rolname IN ('postgres', 'replicator', 'rewinder', 'pleiad_pooler', 'pleiad_metrics')
    AND NOT coalesce(name || '=' || value = ANY (rolconfig), false) \gexec
