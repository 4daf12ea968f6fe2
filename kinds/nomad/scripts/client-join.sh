#!/bin/sh
# Makes the servers know the client. Its tasks survive a restart of the agent.
. scripts/api.sh
if has_consul; then
  systemctl start consul
  within 60 consul GET acl/token/self
  systemctl restart nomad-client # or it notices Consul only after 15 seconds
fi

# A client that has failed to register waits for up to 30 seconds, and one that the servers have
# forgotten never tries again.
registered() { nomad GET "node/$(cat /var/lib/nomad/client/client-id)" --max-time 3; }
for _ in 1 2 3; do
  within 60 agent_answers
  if within 4 registered; then exit 0; fi
  systemctl restart nomad-client
done
exit 1
