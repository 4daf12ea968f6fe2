-- Viewers connect as reader, and contributors and owners as writer.
CREATE ROLE reader LOGIN;
CREATE ROLE writer LOGIN CREATEDB CREATEROLE;

-- Every new database is a copy of template1. The role pg_read_all_data would also reveal password hashes.
\connect template1
ALTER DEFAULT PRIVILEGES FOR ROLE writer GRANT USAGE ON SCHEMAS TO reader;
ALTER DEFAULT PRIVILEGES FOR ROLE writer GRANT SELECT ON TABLES TO reader;
ALTER DEFAULT PRIVILEGES FOR ROLE writer GRANT SELECT ON SEQUENCES TO reader;
CREATE DATABASE app OWNER writer;
