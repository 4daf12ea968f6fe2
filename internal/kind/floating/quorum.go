package floating

import "fmt"

// yieldScript makes the kernel send an ARP request for the address, which only other nodes answer. The entry
// need not be reachable: it turns stale if a further node announces the address meanwhile.
const yieldScript = `( %s
) || exit
( %s
) && exit
interface=$(ip -o -4 address show to %s | awk '{ print $2; exit }')
ip neighbor delete %[4]s dev "$interface" 2>/dev/null
ip neighbor replace %[4]s dev "$interface" use
sleep 0.3
! ip neighbor show to %[4]s | grep -q lladdr`

// YieldToQuorum extends the code of a check, for the node with the address own. Nodes that miss each other's
// adverts both take the endpoint, so the check also fails while quorum fails and another node has the
// endpoint. A cluster that has lost its quorum altogether keeps the endpoint, for whatever still works.
func YieldToQuorum(check, quorum, own, endpoint string) string {
	return fmt.Sprintf(yieldScript, check, quorum, own, endpoint)
}

// RequireQuorum is like YieldToQuorum for a node whose address is routed. Such a node cannot find out whether
// another one has the endpoint, so a cluster without a quorum loses it.
func RequireQuorum(check, quorum string) string {
	return fmt.Sprintf("( %s\n) && ( %s\n)", check, quorum)
}
