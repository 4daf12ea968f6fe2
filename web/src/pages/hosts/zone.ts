import { zones, type Host } from "../../api/store";
import { t } from "../../text";

export const zoneOf = (host: Host) => zones.get(host.availabilityZone)?.name ?? t.host.noZone;
