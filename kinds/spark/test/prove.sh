#!/bin/sh
# A query must give the right result, with tasks on every worker. A driver is slow to start, so most stages only look for the master.
set -e
endpoint=$(sed -n 's|^spark.master spark://\(.*\):7077$|\1|p' "$SPARK_CONF_DIR/spark-defaults.conf")

reachable() {
	timeout 3 bash -c "exec 3<>/dev/tcp/$1/$2" 2>/dev/null
}

reachable "$endpoint" 7077 || { echo "the master does not answer"; exit 1; }
case $PLEIAD_TEST_STAGE in
grown) want=2 ;;
replaced) want=1 ;;
*) exit 0 ;;
esac

address=$(getent ahostsv4 "$endpoint" | awk '{ print $1; exit }')
SPARK_LOCAL_IP=$(ip -json route get "$address" | jq -r '.[0].prefsrc')
export SPARK_LOCAL_IP SPARK_HOME=/opt/spark
cd "$(mktemp -d)"

# The master spreads the cores over the workers, and the driver waits for all executors before it starts a task.
rows=$("$SPARK_HOME/bin/spark-sql" --silent --total-executor-cores "$want" \
	--conf spark.scheduler.minRegisteredResourcesRatio=1 --conf spark.scheduler.maxRegisteredResourcesWaitingTime=5m \
	--conf spark.sql.catalogImplementation=in-memory --conf spark.ui.enabled=false \
	-e "SELECT worker, sum(id) FROM (
		SELECT reflect('java.lang.System', 'getenv', 'SPARK_LOCAL_IP') AS worker, id FROM range(0, 1000, 1, 8)
	) GROUP BY worker")
echo "$rows"

got=$(echo "$rows" | awk '{ sum += $2 } END { print NR, sum }')
[ "$got" = "$want 499500" ] || { echo "workers and sum: got $got, want $want 499500"; exit 1; }

for worker in $(echo "$rows" | cut -f1); do
	if reachable "$worker" 8081; then
		echo "the web UI of $worker is reachable from outside"
		exit 1
	fi
done
