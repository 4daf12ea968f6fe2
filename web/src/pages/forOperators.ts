// Import these from ./later.
export { AuditEntryPage, AuditLog } from "./Audit";
export { default as FlavorForm } from "./FlavorForm";
export { default as HostForm } from "./hosts/HostForm";
export { default as Machines } from "./hosts/Machines";
export { default as Settings } from "./settings/Settings";
export { default as DeletedList } from "./Deleted";
export { OrphanDetail, OrphanList } from "./Orphans";
export { default as Contents } from "./Contents";
