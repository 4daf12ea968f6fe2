-- Makes the members of pleiad_logins match logins.json. The passwords must reach no log and no view.
\set VERBOSITY terse
SET log_min_error_statement = panic;
SET track_activities = off;
SET pg_stat_statements.track = none;
\set logins `cat /etc/patroni/logins.json`

-- Whatever a writer's login creates belongs to writer, so it outlasts the login.
SELECT format('CREATE ROLE %I LOGIN PASSWORD %L IN ROLE pleiad_logins, %I', "User", "Password", CASE "Role" WHEN 'writer' THEN 'writer' ELSE 'reader' END),
    CASE "Role" WHEN 'writer' THEN format('ALTER ROLE %I SET role = writer', "User") WHEN 'replication' THEN format('ALTER ROLE %I REPLICATION', "User") END
  FROM json_to_recordset(:'logins') AS l("User" text, "Role" text, "Password" text)
  WHERE "User" NOT IN (SELECT rolname FROM pg_roles) \gexec

-- A session of a deleted login could hold a lock on its role. A role that owns something cannot be
-- dropped, so it only loses its access.
SELECT format('SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usesysid = %s', oid),
    format('ALTER ROLE %I NOLOGIN NOREPLICATION PASSWORD NULL', rolname),
    format('DO $$ BEGIN DROP ROLE %I; EXCEPTION WHEN dependent_objects_still_exist THEN END $$', rolname)
  FROM pleiad.logins WHERE rolname NOT IN (SELECT "User" FROM json_to_recordset(:'logins') AS l("User" text)) \gexec

-- A rotation changes these passwords, and a restore brings back earlier ones. Nodes of older images have no such file.
\set passwords `cat /etc/patroni/passwords.json 2>/dev/null || echo {}`
SELECT format('ALTER ROLE %I PASSWORD %L', key, value) FROM json_each_text(:'passwords') WHERE key IN (SELECT rolname FROM pg_roles) \gexec
