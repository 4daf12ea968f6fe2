#!/bin/sh
# Prepares the databases and the files of all services in the current directory. MariaDB is running.
set -eu
sql() { mariadb --no-defaults --socket mariadb.sock "$@"; }
until sql --execute 'select 1' >/dev/null 2>&1; do sleep 0.2; done
for name in keystone glance placement neutron nova nova_api nova_cell0 cinder; do sql --execute "create database $name character set utf8"; done

# manage SERVICE MODULE ARGUMENT... runs the command that Debian puts into a package with system services.
manage() {
	service=$1 module=$2
	shift 2
	/usr/bin/python3 -c "import sys; from $module import main; sys.exit(main())" --config-file services.conf --config-file "$service.conf" "$@"
}

for package in "$PACKAGES"/*.deb; do dpkg-deb --extract "$package" .; done

(
	manage neutron neutron.db.migration.cli upgrade heads
	# Neutron binds a port only to a hypervisor with a living agent.
	sql neutron --execute "insert into agents (id, agent_type, \`binary\`, topic, host, admin_state_up, created_at, started_at, heartbeat_timestamp, configurations)
		values (uuid(), 'Open vSwitch agent', 'none', 'none', 'lab', 1, now(), now(), now() + interval 1 year, '{\"tunnel_types\": [\"vxlan\"]}')"
	manage glance glance.cmd.manage db sync
	manage cinder cinder.cmd.manage db sync
	manage placement placement.cmd.manage db sync
) &
others=$!
manage keystone keystone.cmd.manage db_sync
manage keystone keystone.cmd.manage fernet_setup --keystone-user root --keystone-group root
OS_BOOTSTRAP_PASSWORD=$PASSWORD manage keystone keystone.cmd.manage bootstrap --bootstrap-region-id one \
	--bootstrap-internal-url "http://127.0.0.1:$KEYSTONE/v3" --bootstrap-public-url "http://127.0.0.1:$KEYSTONE/v3"
manage nova nova.cmd.manage api_db sync
manage nova nova.cmd.manage cell_v2 map_cell0
manage nova nova.cmd.manage cell_v2 create_cell --name cell
manage nova nova.cmd.manage db sync
wait $others
