-- Viewers must not store data as large objects or in temporary tables. This changes a database only once.
SELECT has_function_privilege('public', 'lo_create(oid)', 'EXECUTE') AS pending,
  has_database_privilege('public', current_database(), 'TEMPORARY') AS temporary \gset
\if :pending
  REVOKE EXECUTE ON FUNCTION lo_creat, lo_create, lo_from_bytea FROM PUBLIC;
  GRANT EXECUTE ON FUNCTION lo_creat, lo_create, lo_from_bytea TO pleiad_storage, pg_database_owner;
  \if :temporary
    REVOKE TEMPORARY ON DATABASE :"DBNAME" FROM PUBLIC;
    GRANT TEMPORARY ON DATABASE :"DBNAME" TO pleiad_storage;
  \endif
\endif
