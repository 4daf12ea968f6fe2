-- These functions run as the superuser, so they resolve no name through a schema of users.

-- tune_login sets a parameter or the connection_limit of a login. NULL resets it.
CREATE FUNCTION pleiad.tune_login(login text, parameter text, value text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  quoted text := quote_literal(value);
BEGIN
  IF NOT EXISTS (SELECT FROM pg_auth_members WHERE roleid = 'pleiad_logins'::regrole AND pg_get_userbyid(member) = login) THEN
    RAISE 'no login has the user %', login USING HINT = '"pleiad cluster login list" shows the users.';
  END IF;

  IF parameter = 'connection_limit' THEN
    EXECUTE format('ALTER ROLE %I CONNECTION LIMIT %s', login, coalesce(value::int, -1));
    RETURN;
  END IF;

  IF NOT EXISTS (SELECT FROM pg_settings
      WHERE lower(name) = lower(parameter) AND (context = 'user' OR has_parameter_privilege('writer', name, 'SET'))) THEN
    RAISE 'you cannot set the parameter %', parameter USING ERRCODE = 'insufficient_privilege';
  END IF;

  IF lower(parameter) = 'search_path' THEN
    quoted := (SELECT string_agg(quote_literal(btrim(item, ' "')), ', ') FROM unnest(string_to_array(value, ',')) AS item);
  END IF;
  EXECUTE format('ALTER ROLE %I SET %I = %s', login, lower(parameter), coalesce(quoted, 'DEFAULT'));
END $$;

-- create_publication publishes all present and future tables of some schemas, or else of the database.
CREATE FUNCTION pleiad.create_publication(name text, VARIADIC schemas text[] DEFAULT '{}') RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  EXECUTE format('CREATE PUBLICATION %I FOR %s', name,
    coalesce('TABLES IN SCHEMA ' || (SELECT string_agg(quote_ident(item), ', ') FROM unnest(schemas) AS item), 'ALL TABLES'));
END $$;

CREATE FUNCTION pleiad.drop_publication(name text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  EXECUTE format('DROP PUBLICATION %I', name);
END $$;

-- drop_slot drops the slot of a subscriber. The physical ones belong to the standbys and the backups.
CREATE FUNCTION pleiad.drop_slot(name text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = drop_slot.name AND slot_type = 'logical';
  IF NOT FOUND THEN
    RAISE 'no logical replication slot has the name %', name;
  END IF;
END $$;

REVOKE EXECUTE ON FUNCTION pleiad.tune_login, pleiad.create_publication, pleiad.drop_publication, pleiad.drop_slot FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pleiad.tune_login, pleiad.create_publication, pleiad.drop_publication, pleiad.drop_slot TO writer;
