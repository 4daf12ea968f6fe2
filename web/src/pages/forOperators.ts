// Import these from ./later.
export { AuditEntryPage, AuditLog } from "./Audit";
export { default as FlavorForm } from "./FlavorForm";
export { default as HostForm } from "./hosts/HostForm";
export { default as Machines } from "./hosts/Machines";
export { default as Settings } from "./settings/Settings";
export { default as DeletedList } from "./Deleted";
export { OrphanDetail, OrphanList } from "./Orphans";
export { default as Contents } from "./Contents";
export { BackupSchedule } from "./BackupSchedule";
export { ParameterField } from "./clusters/parameters";
export { ChangePool } from "./clusters/ChangePool";
export { UpdateCluster } from "./clusters/Update";
export { Logins } from "./clusters/Logins";
export { Keys } from "./clusters/Keys";
export { AllowedSources } from "./vms/AllowedSources";
export { Hours } from "./tenancy/Hours";
export { Rules } from "./tenancy/Rules";
export { CreateVM, ResizeVM } from "./vms/forms";
