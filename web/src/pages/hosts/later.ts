// The parts of the hosts' pages that load when they are needed.
import { lazy } from "../../ui/lazy";

export const HostForm = lazy(() => import("./HostForm"));
export const Machines = lazy(() => import("./Machines"));
