import { ScrollText } from "lucide-preact";
import { auditEntries, type AuditEntry } from "../api/store";
import { canOnSystem } from "../api/stream";
import { section, type Section } from "../parts/section";
import { t } from "../text";
import { AuditEntryPage, AuditLog } from "./later";

export const auditSection: Section<AuditEntry> = section({
  ...t.audit,
  icon: ScrollText,
  collection: auditEntries,
  allowed: () => canOnSystem("audit"),
  List: AuditLog,
  Detail: AuditEntryPage,
});
