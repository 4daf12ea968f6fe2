-- The rights of the cluster's roles. This runs on every new primary, so it must be safe to repeat.
GRANT pg_monitor, pg_signal_backend TO writer;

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
