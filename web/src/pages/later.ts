// The parts that only operators need, and others that are rarely opened. They load together, because each further download also
// splits the code that the first page loads.
import { lazy } from "../ui/lazy";

const load = () => import("./forOperators");

export const AuditEntryPage = lazy(async () => ({ default: (await load()).AuditEntryPage }));
export const AuditLog = lazy(async () => ({ default: (await load()).AuditLog }));
export const FlavorForm = lazy(async () => ({ default: (await load()).FlavorForm }));
export const HostForm = lazy(async () => ({ default: (await load()).HostForm }));
export const HostMap = lazy(async () => ({ default: (await load()).HostMap }));
export const CheckHost = lazy(async () => ({ default: (await load()).CheckHost }));
export const Machines = lazy(async () => ({ default: (await load()).Machines }));
export const Settings = lazy(async () => ({ default: (await load()).Settings }));
export const DeletedList = lazy(async () => ({ default: (await load()).DeletedList }));
export const OrphanList = lazy(async () => ({ default: (await load()).OrphanList }));
export const OrphanDetail = lazy(async () => ({ default: (await load()).OrphanDetail }));
export const Contents = lazy(async () => ({ default: (await load()).Contents }));
export const BackupSchedule = lazy(async () => ({ default: (await load()).BackupSchedule }));
export const ParameterField = lazy(async () => ({ default: (await load()).ParameterField }));
export const ChangePool = lazy(async () => ({ default: (await load()).ChangePool }));
export const UpdateCluster = lazy(async () => ({ default: (await load()).UpdateCluster }));
export const Logins = lazy(async () => ({ default: (await load()).Logins }));
export const Keys = lazy(async () => ({ default: (await load()).Keys }));
export const AllowedSources = lazy(async () => ({ default: (await load()).AllowedSources }));
export const Hours = lazy(async () => ({ default: (await load()).Hours }));
export const Rules = lazy(async () => ({ default: (await load()).Rules }));
export const CreateVM = lazy(async () => ({ default: (await load()).CreateVM }));
export const ResizeVM = lazy(async () => ({ default: (await load()).ResizeVM }));
