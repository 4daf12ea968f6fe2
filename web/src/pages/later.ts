// The parts that only operators need. They load together, because each further download also
// splits the code that the first page loads.
import { lazy } from "../ui/lazy";

const load = () => import("./forOperators");

export const FlavorForm = lazy(async () => ({ default: (await load()).FlavorForm }));
export const HostForm = lazy(async () => ({ default: (await load()).HostForm }));
export const Machines = lazy(async () => ({ default: (await load()).Machines }));
export const Outbound = lazy(async () => ({ default: (await load()).Outbound }));
