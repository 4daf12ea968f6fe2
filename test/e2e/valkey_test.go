package e2e

import (
	"strings"
	"testing"
)

// Shell code for the nodes of Valkey.
const (
	valkeyAdmin = `export VALKEYCLI_AUTH=$(cat /etc/valkey/password); cd /etc/valkey/tls; valkey-cli --tls --cacert ca.pem --cert cert.pem --key key.pem `
	valkeyLog   = `"$(ls -v /data/appendonlydir/*.incr.aof | tail -n 1)"`
	valkeyPID   = `$(systemctl show --property MainPID --value valkey)`
)

// crashValkey returns code that changes the files of a server and kills it. systemd starts it again.
func crashValkey(change string) string {
	return "kill -STOP " + valkeyPID + "; " + change + "; kill -KILL " + valkeyPID
}

func blockValkey(t *testing.T, d database) {
	primary := d.holder(t)
	d.expect(t, "OK", `cli eval "local s = redis.call('time')[1]; while redis.call('time')[1] - s < 8 do end; return redis.call('set', 'slow', 'kept')" 0`)
	d.client.write(t, "after")
	d.expect(t, "kept", "cli get slow")
	if got := d.on(t, primary, "grep 'sentinel current-epoch' /var/lib/valkey/sentinel.conf"); !strings.HasSuffix(got, " 0") {
		t.Errorf("got %s, want no election", got)
	}
}

func emptyValkey(t *testing.T, d database) {
	primary := d.holder(t)
	d.on(t, primary, crashValkey("rm -r /data/appendonlydir"))
	d.awaitOn(t, primary, valkeyAdmin+"get created | grep '^[A-Z0-9]*.$'")
}

func damageValkey(t *testing.T, d database) {
	primary := d.holder(t)
	d.on(t, primary, crashValkey("printf garbage | dd conv=notrunc status=none of="+valkeyLog))
	d.awaitFailover(t, primary)
	d.awaitOn(t, primary, "grep -rl garbage /data/.pleiad/damaged")
}

func tearValkeyLog(t *testing.T, d database) {
	primary := d.holder(t)
	d.on(t, primary, crashValkey("head -c 12 /dev/zero >>"+valkeyLog))
	d.client.readAll(t)
	if got := d.on(t, primary, "cat /data/torn-* | wc -c"); got != "12" {
		t.Errorf("got a copy of %s bytes, want 12", got)
	}
}

// partitionValkey cuts the primary off from the other servers, but not from its clients.
func partitionValkey(t *testing.T, d database) {
	primary := d.holder(t)
	others := d.others(t, primary)
	route := func(verb string) {
		for _, other := range others {
			d.on(t, primary, "ip route "+verb+" blackhole "+other.Networks[0].IPAddress)
		}
	}
	route("add")
	d.repeat(t, "NOREPLICAS", "VALKEY_URL=rediss://"+primary.Networks[0].IPAddress+":6379; cli set doomed 1")
	d.awaitOn(t, others[0], valkeyAdmin+"info replication | grep -E 'role:master|^master_host' | grep -vwF "+primary.Networks[0].IPAddress)
	route("del")
	d.awaitOn(t, primary, valkeyAdmin+"info replication | grep master_link_status:up")
}

// restartAllValkeys leaves the data only in the files of one replica.
func restartAllValkeys(t *testing.T, d database) {
	primary := d.holder(t)
	all := append(d.others(t, primary), primary)
	for _, node := range all {
		d.on(t, node, "systemctl stop sentinel valkey")
	}
	for _, node := range all[1:] {
		d.on(t, node, "rm -r /data/appendonlydir; systemctl start valkey sentinel")
	}
	d.awaitOn(t, primary, "journalctl -u sentinel --since -60s | grep +odown")
	d.on(t, all[0], "systemctl start valkey sentinel")
	d.awaitFailover(t, primary)
}

func fillValkey(t *testing.T, d database) {
	d.on(t, d.holder(t), "fallocate --length 700M /data/other")
	d.repeat(t, "NOPERM", `for _ in 1 2 3 4; do head -c 10M /dev/urandom | cli -x rpush large; done`)
	d.awaitSymptom(t, "its data disk is full")
	d.client.readAll(t)
	d.repeat(t, "deleted", "cli del large && echo deleted")
	d.client.write(t, "freed")
	d.on(t, d.holder(t), "rm /data/other")
}

// loadValkeySlowly takes 100 seconds to load. A delay for each key stands in for gigabytes.
func loadValkeySlowly(t *testing.T, d database) {
	primary := d.holder(t)
	d.expect(t, "OK", `cli eval "for i = 1, 100000 do redis.call('set', i, i) end; return 'OK'" 0`)
	d.on(t, primary, valkeyAdmin+"bgrewriteaof")
	d.awaitOn(t, primary, valkeyAdmin+"info persistence | grep aof_rewrite_in_progress:0")
	started := d.on(t, primary, `systemctl stop valkey
printf 'key-load-delay 1000\nloading-process-events-interval-bytes 1024\n' >>/var/lib/valkey/valkey.conf
systemctl start valkey; echo `+valkeyPID)
	d.awaitSymptom(t, "it is loading its data")
	d.client.write(t, "loaded")
	if got := d.on(t, primary, "echo "+valkeyPID); got != started {
		t.Errorf("got the process %s, want %s, which began to load", got, started)
	}
}
