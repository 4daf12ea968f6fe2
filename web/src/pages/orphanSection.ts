import { Ghost } from "lucide-preact";
import type { Schema } from "../api/client";
import { orphans } from "../api/store";
import { canOnSystem } from "../api/stream";
import { section, type Section } from "../parts/section";
import { t } from "../text";
import { OrphanDetail, OrphanList } from "./later";

export const orphanSection: Section<Schema["Orphan"]> = section({
  ...t.orphan,
  icon: Ghost,
  collection: orphans,
  allowed: () => canOnSystem("view"),
  List: OrphanList,
  Detail: OrphanDetail,
});
